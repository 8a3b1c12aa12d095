//! The scrub, which reads all that is stored to find damage. The overview names what it has found.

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
#[serde(deny_unknown_fields)]
pub struct BeginScrub {}

/// Cancels the running scrub.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct CancelScrub {}

/// The scrub status.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Scrub {
    /// The last completed scrub.
    pub last: Option<ScrubPass>,
    /// The running scrub.
    pub running: Option<ScrubPass>,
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
