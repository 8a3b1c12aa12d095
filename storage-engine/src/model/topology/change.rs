//! The changes of a topology, and the conditions under which they apply.
//!
//! Every node evaluates them in log order, so what they do must not change within a level. Except
//! for a recovery, each adds or removes at most one voter.

use coffer_types::{ClusterId, DriveId, NodeId, WriterEpoch};
use serde::{Deserialize, Serialize};

use super::{ClusterDrive, DrivePhase, NODES_MAX, NODES_MIN, NodeInfo, Phase, Role, Topology};

/// How many epochs and raft ids a recovery skips, because the lost majority may have used some.
const LEAP: u32 = 1 << 20;

/// A drive as its node reports it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeDrive {
    /// The drive.
    pub drive: DriveId,
    /// Whether it takes shards.
    pub phase: DrivePhase,
}

/// A change of the topology.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TopologyChange {
    /// Adds a joining learner, unless it is a member already.
    AddNode {
        /// The node.
        node: NodeId,
        /// Its address. A wiped node shares it with its former id.
        address: String,
    },
    /// Changes the address of a node.
    SetAddress {
        /// The node.
        node: NodeId,
        /// Its new address.
        address: String,
    },
    /// Gives a vote to a node, or takes it away.
    SetRole {
        /// The node.
        node: NodeId,
        /// The raft id that it must still have.
        raft_id: u64,
        /// Its new role.
        role: Role,
    },
    /// Completes a join, or begins or cancels a drain.
    SetPhase {
        /// The node.
        node: NodeId,
        /// Its new phase.
        phase: Phase,
    },
    /// Makes a node that may have lost log a learner with a new raft id, and closes its epochs.
    NewRaftId {
        /// The node.
        node: NodeId,
        /// If it has another raft id by now, nothing changes.
        old: u64,
    },
    /// Removes a node with its drives, and closes its epochs.
    RemoveNode {
        /// The node.
        node: NodeId,
    },
    /// Updates drives of a node. An active one without a slot gets one, unless the node is draining.
    SetDrives {
        /// The node.
        node: NodeId,
        /// Drives that are not listed stay as they are.
        drives: Vec<NodeDrive>,
    },
    /// Removes slots that were found to be empty.
    RemoveDrives {
        /// The slots.
        slots: Vec<u16>,
        /// The [`Topology::epoch`] at which they were; it must still be current.
        epoch: u64,
    },
    /// Sets the parity of new extents.
    SetParity(u8),
    /// Raises the level to at least this.
    RaiseLevel(u32),
    /// Opens the next writer epoch.
    OpenEpoch {
        /// The node that writes in it.
        node: NodeId,
    },
    /// Closes writer epochs.
    CloseEpochs(Vec<WriterEpoch>),
    /// Continues as a new cluster after the majority was lost.
    Recover {
        /// The new id.
        cluster: ClusterId,
        /// The only voter.
        survivor: NodeId,
        /// These become learners with new raft ids. All others are removed.
        keep: Vec<NodeId>,
    },
    /// Removes a node at the end of its drain, unless that was cancelled.
    RemoveDrained {
        /// The node.
        node: NodeId,
    },
    /// Sets or clears the zone of a node.
    SetZone {
        /// The node.
        node: NodeId,
        /// Its zone.
        zone: Option<String>,
    },
    /// Chooses the parity to have whenever there are enough drives for it.
    ChooseParity {
        /// The parity.
        parity: u8,
        /// The [`Topology::epoch`] for which it was chosen; it must still be current.
        epoch: u64,
    },
    /// Makes a removed node a joining learner, whose drives get their old slots back.
    Readmit {
        /// The node.
        node: NodeId,
        /// Its address.
        address: String,
    },
    /// Removes the former id of a wiped node, once no shard is left on its drives.
    RemoveReplaced {
        /// The node.
        node: NodeId,
        /// The [`Topology::epoch`] at which none was; it must still be current.
        epoch: u64,
    },
}

impl TopologyChange {
    /// Whether it can change the voters or learners.
    pub fn changes_members(&self) -> bool {
        matches!(
            self,
            Self::AddNode { .. }
                | Self::SetRole { .. }
                | Self::NewRaftId { .. }
                | Self::RemoveNode { .. }
                | Self::RemoveDrained { .. }
                | Self::Recover { .. }
                | Self::Readmit { .. }
                | Self::RemoveReplaced { .. }
        )
    }

    /// The [`Topology::level`] from which it applies. Old entries must replay as they first did.
    fn level(&self) -> u32 {
        match self {
            Self::SetZone { .. }
            | Self::ChooseParity { .. }
            | Self::Readmit { .. }
            | Self::RemoveReplaced { .. } => 3,
            _ => 1,
        }
    }
}

/// Why a change was rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum TopologyError {
    /// The node has never been a member.
    #[error("the node is not a member of this cluster; `coffer node list` shows the members")]
    UnknownNode,
    /// The node was a member once.
    #[error("the node was removed from the cluster; it can join again with empty drives")]
    RemovedNode,
    /// The cluster is at its largest.
    #[error("a cluster has at most {NODES_MAX} nodes; drain or remove one first")]
    TooManyNodes,
    /// The remaining nodes would not survive a failure.
    #[error("fewer than three nodes would remain; add a node first")]
    TooFewNodes,
    /// No voter would remain.
    #[error("the node is the only voter; wait until other nodes have joined")]
    LastVoter,
    /// The node has another raft id by now.
    #[error("the node has rejoined in the meantime; try again")]
    StaleRaftId,
    /// The topology has another epoch by now.
    #[error("the cluster has changed in the meantime; try again")]
    StaleEpoch,
    /// Another node has a drive with this id.
    #[error("the drive belongs to another node; return it, or empty it")]
    ForeignDrive,
    /// No number is left.
    #[error("the cluster has used all drive slots or writer epochs; copy its data to a new one")]
    Exhausted,
    /// The cluster's level is too low.
    #[error("this needs a newer version: upgrade all nodes, and remove dead ones")]
    NotUpgraded,
    /// The node is a member, or never was one.
    #[error("no removed node has this id")]
    NotRemoved,
}

impl Topology {
    /// Makes a change. One that is rejected changes nothing.
    pub fn apply(&mut self, change: &TopologyChange) -> Result<(), TopologyError> {
        if change.level() > self.level {
            return Err(TopologyError::NotUpgraded);
        }
        let mut next = self.clone();
        next.change(change)?;
        let voters = next.voters().count();
        if voters == 0 {
            return Err(TopologyError::LastVoter);
        }
        let has_shrunk = next.active_nodes() < self.active_nodes();
        if next.is_formed && has_shrunk && next.active_nodes() < NODES_MIN {
            return Err(TopologyError::TooFewNodes);
        }
        next.is_formed |= voters >= NODES_MIN;
        if next.nodes != self.nodes
            || next.drives != self.drives
            || next.parity != self.parity
            || next.policy != self.policy
        {
            next.epoch += 1;
        }
        *self = next;
        Ok(())
    }

    fn active_nodes(&self) -> usize {
        self.nodes.values().filter(|info| info.phase == Phase::Active).count()
    }

    fn change(&mut self, change: &TopologyChange) -> Result<(), TopologyError> {
        let next_epoch = self.next_epoch;
        match *change {
            TopologyChange::AddNode { node, ref address } => self.add_node(node, address)?,
            TopologyChange::SetAddress { node, ref address } => {
                self.member(node)?.address.clone_from(address);
            }
            TopologyChange::SetRole { node, raft_id, role } => match self.member(node)? {
                info if info.raft_id == raft_id => info.role = role,
                _ => return Err(TopologyError::StaleRaftId),
            },
            TopologyChange::SetPhase { node, phase } => {
                let info = self.member(node)?;
                let since = info.drain_epoch.unwrap_or(next_epoch);
                info.drain_epoch = (phase == Phase::Draining).then_some(since);
                info.phase = phase;
            }
            TopologyChange::NewRaftId { node, old } => {
                if self.member(node)?.raft_id == old {
                    self.renew(node)?;
                }
            }
            TopologyChange::RemoveNode { node } => self.remove_node(node)?,
            TopologyChange::RemoveDrained { node } => self.remove_drained(node)?,
            TopologyChange::SetDrives { node, ref drives } => {
                drives.iter().try_for_each(|drive| self.set_drive(node, *drive))?;
            }
            TopologyChange::RemoveDrives { ref slots, epoch } if epoch == self.epoch => {
                self.remove_drives(|slot, _| slots.contains(&slot));
            }
            TopologyChange::ChooseParity { parity, epoch } if epoch == self.epoch => {
                self.policy.parity = Some(parity);
            }
            TopologyChange::RemoveReplaced { node, epoch } if epoch == self.epoch => {
                self.remove_node(node)?;
            }
            TopologyChange::RemoveDrives { .. }
            | TopologyChange::ChooseParity { .. }
            | TopologyChange::RemoveReplaced { .. } => return Err(TopologyError::StaleEpoch),
            TopologyChange::SetZone { node, ref zone } => self.set_zone(node, zone.clone())?,
            TopologyChange::Readmit { node, ref address } => self.readmit(node, address)?,
            TopologyChange::SetParity(parity) => self.parity = parity,
            TopologyChange::RaiseLevel(level) => self.level = self.level.max(level),
            TopologyChange::OpenEpoch { node } => {
                self.member(node)?;
                self.open_epochs.insert(next_epoch, node);
                self.advance_epoch(1)?;
            }
            TopologyChange::CloseEpochs(ref epochs) => {
                self.open_epochs.retain(|epoch, _| !epochs.contains(epoch));
            }
            TopologyChange::Recover { cluster, survivor, ref keep } => {
                self.cluster = cluster;
                self.recover(survivor, keep)?;
            }
        }
        Ok(())
    }

    fn member(&mut self, node: NodeId) -> Result<&mut NodeInfo, TopologyError> {
        if self.removed.contains(&node) {
            return Err(TopologyError::RemovedNode);
        }
        self.nodes.get_mut(&node).ok_or(TopologyError::UnknownNode)
    }

    fn take_raft_id(&mut self) -> u64 {
        self.next_raft_id += 1;
        self.next_raft_id - 1
    }

    fn advance_epoch(&mut self, by: u32) -> Result<(), TopologyError> {
        self.next_epoch.0 = self.next_epoch.0.checked_add(by).ok_or(TopologyError::Exhausted)?;
        Ok(())
    }

    fn add_node(&mut self, node: NodeId, address: &str) -> Result<(), TopologyError> {
        match self.member(node) {
            Err(TopologyError::UnknownNode) => {}
            known => return known.map(drop),
        }
        if self.nodes.len() >= NODES_MAX {
            return Err(TopologyError::TooManyNodes);
        }
        let info = NodeInfo {
            address: address.to_owned(),
            raft_id: self.take_raft_id(),
            role: Role::Learner,
            phase: Phase::Joining,
            drain_epoch: None,
        };
        self.nodes.insert(node, info);
        Ok(())
    }

    fn readmit(&mut self, node: NodeId, address: &str) -> Result<(), TopologyError> {
        if !self.removed.remove(&node) {
            return Err(TopologyError::NotRemoved);
        }
        self.add_node(node, address)?;
        // A drive that had several slots gets its newest. If it had left the node before, the node
        // reports it as draining, and it leaves again.
        for (slot, entry) in self.drives.clone().into_iter().rev() {
            if entry.node == node && self.slot_of(entry.drive).is_none() {
                self.drives.insert(slot, ClusterDrive { phase: DrivePhase::Active, ..entry });
            }
        }
        Ok(())
    }

    fn set_zone(&mut self, node: NodeId, zone: Option<String>) -> Result<(), TopologyError> {
        self.member(node)?;
        match zone {
            Some(zone) => self.policy.zones.insert(node, zone),
            None => self.policy.zones.remove(&node),
        };
        Ok(())
    }

    fn renew(&mut self, node: NodeId) -> Result<(), TopologyError> {
        let raft_id = self.take_raft_id();
        let info = self.member(node)?;
        info.raft_id = raft_id;
        info.role = Role::Learner;
        self.open_epochs.retain(|_, owner| *owner != node);
        Ok(())
    }

    fn remove_node(&mut self, node: NodeId) -> Result<(), TopologyError> {
        if self.removed.insert(node) {
            self.nodes.remove(&node).ok_or(TopologyError::UnknownNode)?;
            self.policy.zones.remove(&node);
            self.open_epochs.retain(|_, owner| *owner != node);
            self.remove_drives(|_, drive| drive.node == node);
        }
        Ok(())
    }

    fn remove_drained(&mut self, node: NodeId) -> Result<(), TopologyError> {
        if self.member(node)?.phase != Phase::Draining || self.slots_of(node).next().is_some() {
            return Err(TopologyError::StaleEpoch);
        }
        self.remove_node(node)
    }

    fn remove_drives(&mut self, is_removed: impl Fn(u16, &ClusterDrive) -> bool) {
        for (slot, drive) in &mut self.drives {
            if is_removed(*slot, drive) {
                drive.phase = DrivePhase::Removed;
                drive.drain_epoch = None;
            }
        }
    }

    fn set_drive(&mut self, node: NodeId, reported: NodeDrive) -> Result<(), TopologyError> {
        let NodeDrive { drive, phase } = reported;
        let is_leaving = self.member(node)?.phase == Phase::Draining;
        match self.slot_of(drive).and_then(|slot| self.drives.get_mut(&slot)) {
            Some(entry) if entry.node != node => return Err(TopologyError::ForeignDrive),
            Some(entry) => {
                let since = entry.drain_epoch.unwrap_or(self.next_epoch);
                entry.drain_epoch = (phase == DrivePhase::Draining).then_some(since);
                entry.phase = phase;
            }
            // A late report must not bring back a drive whose drain has just ended.
            None if phase != DrivePhase::Active || is_leaving => {}
            None => {
                let slot = u16::try_from(self.drives.len()).or(Err(TopologyError::Exhausted))?;
                self.drives.insert(slot, ClusterDrive { node, drive, phase, drain_epoch: None });
            }
        }
        Ok(())
    }

    fn recover(&mut self, survivor: NodeId, keep: &[NodeId]) -> Result<(), TopologyError> {
        let info = self.member(survivor)?;
        info.role = Role::Voter;
        info.phase = Phase::Active;
        info.drain_epoch = None;
        self.next_raft_id += u64::from(LEAP);
        self.epoch += u64::from(LEAP);
        let others: Vec<_> = self.nodes.keys().copied().filter(|node| *node != survivor).collect();
        for node in others {
            if keep.contains(&node) { self.renew(node) } else { self.remove_node(node) }?;
        }
        self.founder = survivor;
        self.is_formed = false;
        self.open_epochs.clear();
        self.advance_epoch(LEAP)
    }
}
