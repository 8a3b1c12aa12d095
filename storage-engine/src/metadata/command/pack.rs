//! The command that moves small extents into a pack.

use coffer_types::ExtentId;
use serde::{Deserialize, Serialize};

use super::NewExtent;

/// A pack whose shards are durable.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewPack {
    /// The pack.
    pub extent: NewExtent,
    /// Its bytes are theirs, in this order and without gaps.
    pub members: Vec<NewMember>,
}

/// A small extent whose bytes are in a new pack.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewMember {
    /// The extent.
    pub id: ExtentId,
    /// Its length.
    pub len: u64,
    /// The pack that it must still be in; `None` if it must still have shards of its own.
    pub from: Option<ExtentId>,
}
