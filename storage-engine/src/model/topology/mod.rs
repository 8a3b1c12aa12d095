//! The topology of a cluster: its nodes, their drives, and the writer epochs that are open.
//!
//! It is one row of group 0, and changes only by commands, so all nodes see the same sequence of
//! topologies.

mod change;
mod policy;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use coffer_types::{ClusterId, DriveId, NodeId, WriterEpoch};
use serde::{Deserialize, Serialize};

pub use change::{NodeDrive, TopologyChange, TopologyError};
pub use policy::{FailureDomain, PlacementPolicy};

/// The [`Topology::level`] of a cluster whose nodes all run this release.
pub const LEVEL: u32 = 11;
/// The level of the previous release, whose nodes can serve beside this one's. At a lower level, this
/// release proposes nothing but the rise to this one, which shuts older nodes out.
pub const PREVIOUS_LEVEL: u32 = 10;
/// The fewest nodes that survive the failure of one.
pub const NODES_MIN: usize = 3;
/// The most nodes of a cluster.
pub const NODES_MAX: usize = 32;

/// The position of an entry in the consensus log.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct RaftPosition {
    /// Counts the entries of all groups.
    pub index: u64,
    /// The term of the leader that appended it.
    pub term: u64,
}

impl RaftPosition {
    /// The position of all that a store held when it founded its cluster.
    pub const FOUNDING: Self = Self { index: 1, term: 1 };
}

/// The members of a cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Topology {
    /// The cluster.
    pub cluster: ClusterId,
    /// Counts changes of members, roles, addresses and drives.
    pub epoch: u64,
    /// Decides which format is written. It rises once all nodes support the next.
    pub level: u32,
    /// The parity shards of a new extent while all nodes are up.
    pub parity: u8,
    /// The most payload bytes of a fragment, on every node.
    pub fragment_len: u32,
    /// The node that founded or recovered the cluster.
    pub founder: NodeId,
    /// Whether there have been three voters. Until then the founder keeps all bytes.
    pub is_formed: bool,
    /// The members.
    pub nodes: BTreeMap<NodeId, NodeInfo>,
    /// Former members, which must not return unless an operator readmits them.
    pub removed: BTreeSet<NodeId>,
    /// Raft ids are never reused.
    pub next_raft_id: u64,
    /// By cluster slot. Rows name drives by their slot, so entries are never removed.
    pub drives: BTreeMap<u16, ClusterDrive>,
    /// The epochs whose extents can still get rows, and the node that writes in each.
    pub open_epochs: BTreeMap<WriterEpoch, NodeId>,
    /// Higher than the epoch of every extent.
    pub next_epoch: WriterEpoch,
    /// Zones and the chosen parity. The row stores it after the other fields.
    #[serde(skip)]
    pub policy: PlacementPolicy,
}

/// One member.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeInfo {
    /// `host:port`, as its peers reach it.
    pub address: String,
    /// Its identity in the consensus log. A node that may have lost log gets a new one.
    pub raft_id: u64,
    /// Whether it votes.
    pub role: Role,
    /// Whether it is joining or leaving.
    pub phase: Phase,
    /// While it is draining: uploads of lower epochs may still place shards on it.
    pub drain_epoch: Option<WriterEpoch>,
}

/// A node's part in consensus.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Role {
    /// It counts for the majority, and can lead.
    Voter,
    /// It only receives the log.
    Learner,
}

/// The stage of a node's membership.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Phase {
    /// It has not caught up yet.
    Joining,
    /// It is a full member.
    Active,
    /// Its shards move to other nodes.
    Draining,
}

/// The drive in a cluster slot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClusterDrive {
    /// Its node.
    pub node: NodeId,
    /// Its id in that node's roster.
    pub drive: DriveId,
    /// Whether it takes shards.
    pub phase: DrivePhase,
    /// While it is draining: uploads of lower epochs may still place shards on it.
    pub drain_epoch: Option<WriterEpoch>,
}

/// The stage of a drive's membership.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum DrivePhase {
    /// It takes shards.
    Active,
    /// Its shards move to other drives.
    Draining,
    /// No other drive ever gets the slot.
    Removed,
}

impl Topology {
    /// A new cluster without drives, whose founder votes alone.
    pub fn founded_by(cluster: ClusterId, founder: NodeId, address: String) -> Self {
        let info = NodeInfo {
            address,
            raft_id: 1,
            role: Role::Voter,
            phase: Phase::Active,
            drain_epoch: None,
        };
        Self {
            cluster,
            epoch: 1,
            level: PREVIOUS_LEVEL,
            parity: 0,
            fragment_len: 0,
            founder,
            is_formed: false,
            nodes: BTreeMap::from([(founder, info)]),
            removed: BTreeSet::new(),
            next_raft_id: 2,
            drives: BTreeMap::new(),
            open_epochs: BTreeMap::new(),
            next_epoch: WriterEpoch(1),
            policy: PlacementPolicy::default(),
        }
    }

    /// The nodes that vote.
    pub fn voters(&self) -> impl Iterator<Item = NodeId> + Clone {
        self.nodes.iter().filter(|(_, info)| info.role == Role::Voter).map(|(node, _)| *node)
    }

    /// The node that has this raft id now.
    pub fn node_of_raft_id(&self, raft_id: u64) -> Option<NodeId> {
        self.nodes.iter().find(|(_, info)| info.raft_id == raft_id).map(|(node, _)| *node)
    }

    /// The other members at a node's address. A wiped node shares it with its former id.
    pub fn sharing_address(&self, node: NodeId) -> impl Iterator<Item = NodeId> {
        let address = self.nodes.get(&node).map(|info| &info.address);
        let sharing = self.nodes.iter().filter(move |(_, info)| Some(&info.address) == address);
        sharing.map(|(other, _)| *other).filter(move |other| *other != node)
    }

    /// The slot of a drive, unless it was removed.
    pub fn slot_of(&self, drive: DriveId) -> Option<u16> {
        self.current_drives().find(|(_, entry)| entry.drive == drive).map(|(slot, _)| *slot)
    }

    /// The slots of a node that were not removed.
    pub fn slots_of(&self, node: NodeId) -> impl Iterator<Item = u16> + Clone {
        self.current_drives().filter(move |(_, entry)| entry.node == node).map(|(slot, _)| *slot)
    }

    fn current_drives(&self) -> impl Iterator<Item = (&u16, &ClusterDrive)> + Clone {
        self.drives.iter().filter(|(_, entry)| entry.phase != DrivePhase::Removed)
    }

    /// Whether no more extents of an epoch can get a row. This is final.
    pub fn is_closed(&self, epoch: WriterEpoch) -> bool {
        epoch < self.next_epoch && !self.open_epochs.contains_key(&epoch)
    }

    /// The lowest epoch that is not closed.
    pub fn lowest_open_epoch(&self) -> WriterEpoch {
        self.open_epochs.keys().next().copied().unwrap_or(self.next_epoch)
    }

    /// The open epochs of a node, in ascending order.
    pub fn epochs_of(&self, node: NodeId) -> impl Iterator<Item = WriterEpoch> {
        self.open_epochs.iter().filter(move |(_, owner)| **owner == node).map(|(epoch, _)| *epoch)
    }
}
