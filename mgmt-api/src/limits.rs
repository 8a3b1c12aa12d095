//! Bucket quotas and rate limits.

use coffer_types::{BucketName, Timestamp};
use serde::{Deserialize, Serialize};

/// Lists the quotas and rate limits of all accounts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ListLimits {}

/// The quotas and rate limits of all accounts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Limits {
    /// The buckets that have a quota.
    pub quotas: Vec<BucketQuota>,
    /// The rate limits.
    pub rates: Vec<RateLimit>,
    /// Up to 100 callers who were throttled in the last 15 minutes, most recent first.
    pub throttled: Vec<ThrottledCaller>,
}

/// The quota of a bucket, and its usage.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct BucketQuota {
    /// The bucket.
    pub bucket: BucketName,
    /// The most bytes that it may hold; null if there is no quota.
    pub bytes: Option<u64>,
    /// The bytes of all versions, and of the parts of unfinished uploads.
    pub used_bytes: u64,
}

/// Gets the quota of the bucket in the path.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct GetBucketQuota {}

/// Sets the quota of the bucket in the path, which may belong to any account.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SetBucketQuota {
    /// The most bytes that it may hold. A quota below its usage deletes nothing.
    pub bytes: u64,
}

/// Removes the quota of the bucket in the path.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct DeleteBucketQuota {}

/// A rate limit.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct RateLimit {
    /// Whom it limits.
    pub subject: String,
    /// 0 is unlimited.
    pub requests_per_second: u64,
    /// Uploads and downloads together; 0 is unlimited.
    pub bytes_per_second: u64,
}

/// Sets or replaces a rate limit.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SetRateLimit {
    /// `key:ID`, `user:NAME`, `account:NAME`, or `address:IP` for anonymous requests. The name `*`
    /// means each one without a limit of its own.
    pub subject: String,
    /// 0 is unlimited.
    pub requests_per_second: u64,
    /// Uploads and downloads together; 0 is unlimited.
    pub bytes_per_second: u64,
}

/// Removes a rate limit.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct DeleteRateLimit {
    /// Whom it limits.
    pub subject: String,
}

/// A caller who was throttled recently.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct ThrottledCaller {
    /// The key, user, account or address whose limit was reached.
    pub subject: String,
    /// When it last happened.
    pub last_at: Timestamp,
    /// Requests that were rejected.
    pub rejected_requests: u64,
    /// Bytes that had to wait.
    pub delayed_bytes: u64,
}
