//! Targets: other servers that this one connects to.

use coffer_types::TargetName;
use serde::{Deserialize, Serialize};

use crate::Hidden;

/// The protocol of a target.
#[derive(Clone, Debug, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub enum TargetKind {
    /// An S3 store.
    S3,
}

/// A target, without its secrets.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct TargetInfo {
    /// Its name.
    pub name: TargetName,
    /// Its name in policies.
    pub arn: String,
    /// Its protocol.
    pub kind: TargetKind,
    /// Where it is.
    pub url: String,
    /// The region that requests are signed for.
    pub region: String,
    /// The ID of its access key.
    pub access_key: String,
    /// Whether the bucket goes into the host name instead of the path.
    pub virtual_host: bool,
    /// Where backups are stored: `BUCKET` or `BUCKET/PREFIX`.
    pub bucket: Option<String>,
    /// Whether it has its own CA.
    pub has_ca: bool,
    /// Its proxy, without user and password.
    pub proxy: Option<String>,
}

/// Lists the targets.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ListTargets {}

/// All targets.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Targets {
    /// By name.
    pub targets: Vec<TargetInfo>,
}

/// Gets a target.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct GetTarget {}

/// Creates a target. It is not contacted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct CreateTarget {
    /// Its name.
    pub name: TargetName,
    /// Its protocol.
    pub kind: TargetKind,
    /// `url`, `accessKey` and `secret` are required.
    pub settings: UpdateTarget,
}

/// Changes the settings that are given. An empty text removes an optional one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct UpdateTarget {
    /// Scheme, host and port.
    #[serde(default)]
    pub url: Option<String>,
    /// The region to sign for; `us-east-1` by default.
    #[serde(default)]
    pub region: Option<String>,
    /// The ID of the access key.
    #[serde(default)]
    pub access_key: Option<String>,
    /// Its secret, which is never returned.
    #[serde(default)]
    pub secret: Option<Hidden>,
    /// Whether the bucket goes into the host name instead of the path.
    #[serde(default)]
    pub virtual_host: Option<bool>,
    /// `BUCKET` or `BUCKET/PREFIX`, for backups. Requires `coffer:SetBackupRemote`.
    #[serde(default)]
    pub bucket: Option<String>,
    /// PEM certificates to trust in place of the machine's.
    #[serde(default)]
    pub ca: Option<String>,
    /// The URL of an HTTP proxy. Its user and password are never returned.
    #[serde(default)]
    pub proxy: Option<Hidden>,
}

/// Deletes a target. An import that uses it stops.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct DeleteTarget {}

/// Connects to a target with its credentials.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct TestTarget {}

/// The result of a test.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct TargetTest {
    /// What went wrong; null if the target works.
    pub error: Option<String>,
    /// The buckets that its key can list.
    pub buckets: Vec<String>,
}
