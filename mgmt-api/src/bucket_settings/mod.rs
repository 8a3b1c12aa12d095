//! The settings of a bucket: one request reads them all, and each has its own PUT and DELETE.
//!
//! A PUT replaces the whole setting, and is validated by the same code as its S3 counterpart.

mod acl;
mod compression;
mod cors;
mod lifecycle;
mod lock;
mod prefix;
mod reports;
mod tags;
mod website;

use serde::{Deserialize, Serialize};

pub use self::acl::*;
pub use self::compression::*;
pub use self::cors::*;
pub use self::lifecycle::*;
pub use self::lock::*;
pub use self::prefix::*;
pub use self::reports::*;
pub use self::tags::*;
pub use self::website::*;
use crate::Encryption;

/// The most bytes of a request with a bucket's lifecycle, CORS or website rules, or its tags.
pub const RULES_BODY_MAX: usize = 2 << 20;

/// Gets all settings of the bucket in the path that the caller may read.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct GetBucketSettings {}

/// One of the settings in [`BucketSettings`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub enum BucketSettingName {
    /// The bucket's tags.
    Tags,
    /// The CORS rules.
    Cors,
    /// The static website.
    Website,
    /// Object ownership.
    Ownership,
    /// The bucket's ACL.
    Acl,
    /// The public access block.
    PublicAccessBlock,
    /// The lifecycle rules.
    Lifecycle,
    /// Object lock.
    ObjectLock,
    /// Default encryption.
    Encryption,
    /// The access log.
    Logging,
    /// The inventories.
    Inventory,
}

impl BucketSettingName {
    /// The policy action that allows reading it.
    pub const fn read_action(self) -> &'static str {
        match self {
            Self::Tags => "s3:GetBucketTagging",
            Self::Cors => "s3:GetBucketCORS",
            Self::Website => "s3:GetBucketWebsite",
            Self::Ownership => "s3:GetBucketOwnershipControls",
            Self::Acl => "s3:GetBucketAcl",
            Self::PublicAccessBlock => "s3:GetBucketPublicAccessBlock",
            Self::Lifecycle => "s3:GetLifecycleConfiguration",
            Self::ObjectLock => "s3:GetBucketObjectLockConfiguration",
            Self::Encryption => "s3:GetEncryptionConfiguration",
            Self::Logging => "s3:GetBucketLogging",
            Self::Inventory => "s3:GetInventoryConfiguration",
        }
    }
}

/// The settings of a bucket. One that is not in `readable` is returned as if it were not set.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct BucketSettings {
    /// The settings that the caller may read.
    pub readable: Vec<BucketSettingName>,
    /// The settings that the caller may change.
    pub editable: Vec<BucketSettingName>,
    /// The bucket's tags.
    pub tags: Vec<Tag>,
    /// The CORS rules. The first one that matches a request applies.
    pub cors: Vec<CorsRule>,
    /// The static website.
    pub website: Option<Website>,
    /// Object ownership, which decides whether ACLs are enabled.
    pub ownership: Option<ObjectOwnership>,
    /// The bucket's ACL.
    pub acl: Option<Acl>,
    /// The public access block.
    pub public_access_block: Option<PublicAccessBlock>,
    /// The lifecycle rules.
    pub lifecycle: Vec<LifecycleRule>,
    /// The object lock configuration; null if object lock is not enabled.
    pub object_lock: Option<ObjectLock>,
    /// The bucket's default encryption.
    pub encryption: Option<Encryption>,
    /// Whether writes with SSE-C are rejected. It belongs to the default encryption.
    pub block_customer_keys: bool,
    /// Server settings that affect the bucket.
    pub server: ServerDefaults,
    /// The access log; null if the caller may not read it.
    pub logging: Option<LoggingState>,
    /// The inventories; null if the caller may not read them.
    pub inventory: Option<InventoryList>,
}

impl BucketSettings {
    /// Whether the caller may read a setting.
    pub fn is_readable(&self, name: BucketSettingName) -> bool {
        self.readable.contains(&name)
    }

    /// Whether the caller may change a setting.
    pub fn is_editable(&self, name: BucketSettingName) -> bool {
        self.editable.contains(&name)
    }
}

/// Server settings that affect every bucket.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct ServerDefaults {
    /// `s3.cors_origins`: the origins that are allowed for buckets without CORS rules.
    pub cors_origins: Vec<String>,
    /// `s3.website_domains`: a website is served at `<bucket>.<domain>`. Without a domain, no
    /// website is served.
    pub website_domains: Vec<String>,
    /// Whether new objects are encrypted even in buckets without default encryption.
    pub encrypts: bool,
}
