//! Putting back the changes that a site has kept, because only it had them.

use coffer_types::BucketName;
use serde::{Deserialize, Serialize};

/// Begins to put kept changes back at this site, which must be the primary. Only root may do that.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
pub struct PutBackKept {
    /// Only find out what would be put back.
    pub dry_run: bool,
    /// Put nothing back, and delete these kept buckets with their saved settings.
    pub discard: Vec<BucketName>,
}

/// Shows how far the last request to put changes back is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct GetPutBack {}

/// What has been put back so far. In a dry run, the numbers say what would be.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct PutBack {
    /// Tells it from other requests.
    pub id: String,
    /// Whether it changes nothing.
    pub dry_run: bool,
    /// Whether it goes on.
    pub running: bool,
    /// Why it has ended early.
    pub error: Option<String>,
    /// The kept buckets that it reads, or has discarded.
    pub kept: Vec<BucketName>,
    /// Versions that are added.
    pub versions: u64,
    /// Their bytes.
    pub bytes: u64,
    /// Deletions and delete markers that are repeated.
    pub deletions: u64,
    /// Versions whose tags, lock or ACL change.
    pub attributes: u64,
    /// Users, keys, buckets and other settings that are added.
    pub settings: u64,
    /// Changes that the primary has already, or has had.
    pub present: u64,
    /// Changes that are left out, because they could undo something at the primary.
    pub left: u64,
    /// Changes that have failed.
    pub failed: u64,
    /// The first 200 of each of the deletions, settings, omissions and failures.
    pub items: Vec<PutBackItem>,
}

/// One kept change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct PutBackItem {
    /// `deletion`, `setting`, `left` or `failed`.
    pub outcome: String,
    /// The version or the setting.
    pub subject: String,
    /// Why it was left, or has failed.
    pub reason: Option<String>,
}
