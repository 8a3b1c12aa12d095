//! The scrub, which reads all that is stored to find damage. And the objects that are damaged.

use coffer_types::Timestamp;
use serde::{Deserialize, Serialize};

/// Gets the scrub status.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct GetScrub {}

/// Starts a scrub, unless a requested one is already running.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct BeginScrub {
    /// In a cluster, also on the other nodes that are up.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub all_nodes: bool,
}

/// Cancels the running scrub.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct CancelScrub {
    /// In a cluster, also on the other nodes that are up.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub all_nodes: bool,
}

/// The scrub status.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Scrub {
    /// The last completed scrub.
    pub last: Option<ScrubPass>,
    /// The running scrub.
    pub running: Option<ScrubPass>,
    /// Present while the indexes are verified after startup. A scrub waits for that.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub index_verification_percent: Option<u8>,
}

/// Statistics of one scrub.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ScrubPass {
    /// When it started. It covers the data stored until then.
    pub began: Timestamp,
    /// Bytes verified.
    pub done: u64,
    /// The estimated total.
    pub expected: u64,
    /// Extents that are damaged or missing. An object has one for each part, or for each 64 MiB.
    pub damaged: u64,
}

/// Lists the object versions that are known to be unreadable, in all buckets and on all nodes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ListUnreadableObjects {
    /// The `next` of the previous page.
    pub after: Option<String>,
}

/// A page of unreadable versions. It can be empty although more follow.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct UnreadableObjects {
    /// Bucket by bucket, in the order of their keys.
    pub objects: Vec<UnreadableObject>,
    /// Where the next page begins; null on the last.
    pub next: Option<String>,
}

/// A version of which some bytes are damaged, lost, or on nodes and drives that are offline.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct UnreadableObject {
    /// Its bucket.
    pub bucket: String,
    /// Its key.
    pub key: String,
    /// Its version ID, as in S3.
    pub version_id: String,
    /// Its size in bytes.
    pub size: u64,
}
