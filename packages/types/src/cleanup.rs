//! Clean-up rules and their reports. This JSON is also a stored format.

use coffer_types::Timestamp;
use serde::{Deserialize, Serialize};

/// What a repository deletes by itself. 0 turns a rule off.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
pub struct CleanupRules {
    /// Keep this many of the newest releases of each package, and as many prereleases.
    pub keep_last: u32,
    /// Delete versions that were not read for this many days, except those of `keepLast`.
    pub unread_days: u32,
    /// Delete prereleases that are older than this many days.
    pub prerelease_days: u32,
    /// Delete untagged images that were neither pushed nor pulled for this many days.
    pub untagged_days: u32,
    /// Keep a cache below this size, by deleting what was read least recently.
    pub max_bytes: u64,
}

/// What a clean-up deleted, or would delete.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default, rename_all = "camelCase")]
pub struct CleanupReport {
    /// When it started.
    pub time: Timestamp,
    /// Whether nothing was really deleted.
    pub dry_run: bool,
    /// The number of versions.
    pub versions: u64,
    /// Their size, without the layers of hosted images.
    pub bytes: u64,
    /// The size of what stays, counted likewise.
    pub kept_bytes: u64,
    /// The first 1,000 versions.
    pub listed: Vec<CleanedVersion>,
    /// The first 100 packages that could not be cleaned, each with the reason.
    pub problems: Vec<String>,
}

/// A version in a clean-up report.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default, rename_all = "camelCase")]
pub struct CleanedVersion {
    /// The name of its package.
    pub package: String,
    /// The version, tag or digest.
    pub version: String,
    /// Its size.
    pub bytes: u64,
    /// The rule that selects it.
    pub reason: String,
}
