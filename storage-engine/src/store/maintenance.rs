//! What the background jobs of a cluster member share with status reports. Only in memory.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, Ordering};
use std::time::Duration;

use coffer_types::{NodeId, WriterEpoch};
use serde::{Deserialize, Serialize};

use super::Store;
use crate::extents::{Moved, Moving, Redundancy};
use crate::format::redundancy_mark::ClusterMark;
use crate::format::roster::Slot;

/// The maintenance state of an open store. Unused without peers.
#[derive(Default)]
pub(crate) struct MaintenanceState {
    /// The last summary from a leader. It outlives that leader's term.
    pub(crate) summary: Mutex<Option<ReceivedSummary>>,
    /// How often this node has found that its shards are not as they were counted.
    pub(crate) findings: AtomicU64,
    /// How often this node has missed releases, and had to search all its shards again.
    pub(crate) missed_releases: AtomicU64,
    /// Whether this node's last count as a leader skipped the extents under a mark.
    pub(crate) relies_on_mark: AtomicBool,
    /// How many extents this node has moved into packs.
    pub(crate) packed: AtomicU64,
    epoch_floor: AtomicU32,
}

impl Store {
    pub(crate) fn maintenance(&self) -> &MaintenanceState {
        &self.shared.maintenance
    }

    /// The mark on one of this node's drives. It is valid only if all drives of the cluster hold it.
    pub(crate) fn cluster_mark(&self) -> Option<ClusterMark> {
        self.drives().serving().first()?.shards().cluster_mark()
    }
}

impl MaintenanceState {
    /// Asks all nodes to stop using the writer epochs below `floor`. Then that range of ids stops
    /// growing, so that a job can get through it. Nothing relies on this for safety.
    pub(crate) fn raise_epoch_floor(&self, floor: WriterEpoch) {
        self.epoch_floor.fetch_max(floor.0, Ordering::Relaxed);
    }

    pub(crate) fn epoch_floor(&self) -> WriterEpoch {
        WriterEpoch(self.epoch_floor.load(Ordering::Relaxed))
    }
}

/// Changes whenever a count may have become wrong because of one node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct NodeRevision {
    /// The node's start number.
    pub(crate) start: u32,
    /// Changes with the drives that the node reaches.
    pub(crate) drives: u64,
    /// See [`MaintenanceState::findings`].
    pub(crate) findings: u64,
}

/// The result of counting all extents of a cluster.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct ClusterCount {
    /// The topology's epoch when the count began.
    pub(crate) topology_epoch: u64,
    /// The nodes that responded at that time.
    pub(crate) nodes: BTreeMap<NodeId, NodeRevision>,
    /// The drives whose shards were counted.
    pub(crate) serving: BTreeSet<Slot>,
    /// The drives that rows name.
    pub(crate) named: BTreeSet<Slot>,
    pub(crate) redundancy: Redundancy,
    /// How many nodes may fail before an extent is unreadable.
    pub(crate) tolerates: usize,
    /// Whether some extent should move, and no drive has space for it.
    pub(crate) lacks_space: bool,
    /// Whether some extent has too few whole shards on drives in service.
    pub(crate) needs_rescue: bool,
}

/// What the leader tells all nodes about the cluster's shards.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Summary {
    pub(crate) term: u64,
    pub(crate) count: ClusterCount,
    /// Whether no node has changed since the count began.
    pub(crate) is_current: bool,
    /// Whether all nodes respond, reach all drives, and have all copies of their metadata.
    pub(crate) are_nodes_sound: bool,
    pub(crate) moving: Option<Moving>,
    /// The last passes, also those of earlier leaders.
    pub(crate) history: Vec<Moved>,
}

pub(crate) struct ReceivedSummary {
    pub(crate) summary: Summary,
    /// By this node's monotonic clock.
    pub(crate) received_at: Duration,
}
