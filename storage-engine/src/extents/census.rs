//! What the last count of all extents has found, and how far the mover is.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use coffer_types::{ExtentId, Timestamp, WriterEpoch};
use roaring::RoaringTreemap;
use serde::{Deserialize, Serialize};

use super::Extents;
use crate::drive::members::Stamp;
use crate::format::roster::Slot;

/// What has one level of redundancy.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tally {
    /// Versions and open uploads whose weakest extent has it. Empty ones have no extent.
    pub objects: u64,
    /// Extents. An object has one for each part, and for each 64 MiB.
    pub extents: u64,
    /// The bytes of objects in them.
    pub bytes: u64,
}

/// All extents, by how many more drives each could lose.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Redundancy {
    /// As many as the store is meant to.
    pub full: Tally,
    /// Fewer, but one at least.
    pub reduced: Tally,
    /// None.
    pub last_copy: Tally,
    /// They cannot be read.
    pub unreadable: Tally,
}

impl Redundancy {
    /// Whether no extent has less than it should.
    pub fn is_full(&self) -> bool {
        *self == Self { full: self.full, ..Self::default() }
    }
}

/// The progress of the mover, in bytes of the shards that it writes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Moving {
    /// Written so far.
    pub done: u64,
    /// To be written in all.
    pub expected: u64,
    /// For how long it has worked.
    pub elapsed: Duration,
}

/// A pass of the mover that has written something.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Moved {
    /// When it ended.
    pub ended: Timestamp,
    /// How far it came. What is missing was deleted meanwhile, or is left to a later pass.
    pub progress: Moving,
}

/// Extents, in one or two bytes each.
#[derive(Clone, Debug, Default)]
pub(crate) struct ExtentSet(BTreeMap<WriterEpoch, RoaringTreemap>);

impl ExtentSet {
    /// Returns whether it is new.
    pub(crate) fn insert(&mut self, id: ExtentId) -> bool {
        self.0.entry(id.epoch).or_default().insert(id.counter)
    }

    pub(crate) fn contains(&self, id: ExtentId) -> bool {
        self.0.get(&id.epoch).is_some_and(|counters| counters.contains(id.counter))
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

#[derive(Clone, Debug, Default)]
#[allow(clippy::struct_excessive_bools, reason = "independent facts")]
pub(crate) struct Census {
    /// The members that it holds for; `None` while it is being taken again.
    pub(crate) stamp: Option<Stamp>,
    pub(crate) redundancy: Redundancy,
    /// The extents that cannot be read. In a cluster, only the leader knows them.
    pub(crate) unreadable: Arc<ExtentSet>,
    /// The drives that rows name.
    pub(crate) named: BTreeSet<Slot>,
    /// Whether some extent should move, and there is no room for it.
    pub(crate) lacks_room: bool,
    /// Whether some extent can be read only with shards that are damaged, or on failed drives.
    pub(crate) needs_rescue: bool,
    /// Whether some extent should move.
    pub(crate) has_work: bool,
    /// Whether the rebalancer has tried to move any since the start.
    pub(crate) has_begun_moves: bool,
    /// Whether it comes from the record of a clean stop or from redundancy marks, not from a full count.
    pub(crate) is_restored: bool,
    /// The members for which all copies of the metadata were last read.
    pub(crate) metadata_verified: Option<Stamp>,
    pub(crate) moving: Option<Moving>,
    /// Bytes that the mover has written since the start.
    pub(crate) moved: u64,
    /// Its last passes since the start, the newest first.
    pub(crate) history: Vec<Moved>,
}

impl Extents {
    /// Whether [`Self::count_again`] was called since the last call. A member of a cluster passes
    /// that on to the leader.
    pub(crate) fn take_count_request(&self) -> bool {
        let is_requested = self.needs_count.swap(false, Ordering::SeqCst);
        if is_requested {
            self.census().stamp = None;
        }
        is_requested
    }
}
