//! The scrub, which reads all that is stored to find damage. The overview names what it has found.

use coffer_types::Timestamp;
use serde::{Deserialize, Serialize};

/// Asks how it stands.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct GetScrub {}

/// Begins a pass now. One that was asked for before goes on.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct BeginScrub {}

/// Ends the running pass.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct CancelScrub {}

/// How it stands.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Scrub {
    /// The last pass that has read everything.
    pub last: Option<ScrubPass>,
    /// The pass that is under way.
    pub running: Option<ScrubPass>,
}

/// A pass in figures.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct ScrubPass {
    /// When it began. It covers what was stored by then.
    pub began: Timestamp,
    /// Bytes that it has dealt with.
    pub done: u64,
    /// About how many that will be at its end.
    pub expected: u64,
    /// Extents that are damaged or missing. An object has one for each part, or for each 64 MiB.
    pub damaged: u64,
}
