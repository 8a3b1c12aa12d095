//! Object lock: a bucket's configuration, and the retention and legal hold of a version.

use coffer_types::{ObjectKey, Timestamp};
use serde::{Deserialize, Serialize};

/// Who can end a retention early.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub enum RetentionMode {
    /// Users with `s3:BypassGovernanceRetention` who ask to bypass it.
    Governance,
    /// Nobody.
    Compliance,
}

/// The object lock configuration of a bucket.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct ObjectLock {
    /// The retention of new versions that are written without one.
    pub default_retention: Option<DefaultRetention>,
}

/// The retention of new versions. Give either `days` or `years`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct DefaultRetention {
    /// Who can end it early.
    pub mode: RetentionMode,
    /// Its length in days.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub days: Option<u32>,
    /// Its length in years.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub years: Option<u32>,
}

/// Enables object lock for the bucket in the path, and replaces its default retention. Versioning
/// must be enabled. Object lock can never be disabled, and versioning can no longer be suspended.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SetObjectLock {
    /// The retention of new versions; null for none. Existing versions keep theirs.
    #[serde(deserialize_with = "Option::deserialize")] // required, so that `{}` enables nothing
    #[cfg_attr(feature = "openapi", schema(required))]
    pub default_retention: Option<DefaultRetention>,
}

/// Removes the default retention of the bucket in the path. Object lock stays enabled, and existing
/// versions keep their retention.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct DeleteDefaultRetention {}

/// Protects a version from deletion until a date.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Retention {
    /// Who can end it early.
    pub mode: RetentionMode,
    /// When it ends.
    pub until: Timestamp,
}

/// Protects a version from deletion for as long as it is on.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct LegalHold {
    /// Whether it is in force.
    pub on: bool,
    /// Who last placed or lifted it.
    pub by: String,
    /// When they did.
    pub since: Timestamp,
}

/// Sets or removes the retention of a version. It can always be extended. Shortening or removing it
/// takes governance mode and `bypassGovernance`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SetRetention {
    /// The object key.
    pub key: ObjectKey,
    /// A version ID; the latest version if absent.
    #[serde(default)]
    pub version_id: Option<String>,
    /// The new retention; null to remove it.
    #[serde(deserialize_with = "Option::deserialize")] // required: omitting it removes nothing
    #[cfg_attr(feature = "openapi", schema(required))]
    pub retention: Option<Retention>,
    /// Overrides a retention in governance mode. Requires `s3:BypassGovernanceRetention`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub bypass_governance: bool,
}

/// Places or lifts the legal hold of a version.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SetLegalHold {
    /// The object key.
    pub key: ObjectKey,
    /// A version ID; the latest version if absent.
    #[serde(default)]
    pub version_id: Option<String>,
    /// True to place the hold, false to lift it.
    pub on: bool,
}
