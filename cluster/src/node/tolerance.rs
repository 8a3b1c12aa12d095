//! Which nodes may stop without an outage: by votes, by shards, and by space for uploads.

use std::collections::BTreeMap;

use coffer_storage_engine::engine::ShardSafety;
use coffer_storage_engine::replica::{Phase, Topology};
use coffer_types::NodeId;

use crate::membership::member::Member;
use crate::membership::peers::PeerRecord;
use crate::membership::{voters, zones};

/// Why a node must not be stopped now. The messages name no node, because a probe shows them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum StopBlocker {
    /// Nothing is known about the others.
    #[error("the cluster has no leader")]
    NoLeader,
    /// Nodes stop one at a time.
    #[error("another node is stopping, or its drive hangs")]
    OtherStopping,
    /// The others could not elect a leader.
    #[error("the other nodes would have no majority of the votes")]
    Votes,
    /// The others may depend on this node to relay their log.
    #[error("some of the other nodes cannot reach each other")]
    Cut,
    /// The last count is out of date.
    #[error("redundancy is being verified")]
    Counting,
    /// Some extent needs all its remaining shards.
    #[error("some objects would not survive the loss of a node")]
    Shards,
    /// Uploads need this node's drives.
    #[error("too few other nodes have space for uploads")]
    Space,
}

/// One node's view of the cluster at one moment.
pub(super) struct Tolerance<'a> {
    pub(super) member: &'a Member,
    pub(super) topology: &'a Topology,
    pub(super) records: &'a BTreeMap<NodeId, PeerRecord>,
    pub(super) shards: ShardSafety,
    pub(super) has_leader: bool,
}

impl Tolerance<'_> {
    /// How many nodes may fail before reads do.
    pub(super) fn for_reads(&self) -> usize {
        self.spare_votes(&[]).unwrap_or(0).min(self.shards.tolerates)
    }

    /// How many nodes may fail before reads or uploads do.
    pub(super) fn nodes(&self) -> usize {
        let nodes: Vec<_> = self.topology.nodes.keys().copied().collect();
        (1..=self.for_reads()).take_while(|count| self.uploads_survive(&[], &nodes, *count)).count()
    }

    /// Whether uploads go on without the `failed` nodes, and any `count` of the `others`.
    fn uploads_survive(&self, failed: &[NodeId], others: &[NodeId], count: usize) -> bool {
        if count == 0 {
            return self.member.engine.accepts_uploads_without(failed);
        }
        others.iter().enumerate().all(|(at, next)| {
            self.uploads_survive(&[failed, &[*next]].concat(), &others[at + 1..], count - 1)
        })
    }

    /// Whether any one zone may fail; `None` if no node has a zone.
    pub(super) fn survives_zone(&self) -> Option<bool> {
        let zones = &self.topology.policy.zones;
        let may_fail = |zone: &String| {
            let inside = zones.iter().filter(|(_, other)| *other == zone);
            let nodes: Vec<_> = inside.map(|(node, _)| *node).collect();
            self.spare_votes(&nodes).is_some() && self.member.engine.accepts_uploads_without(&nodes)
        };
        // A node without a zone may be in any. With full redundancy, an extent survives a domain.
        (!zones.is_empty()).then(|| {
            self.topology.has_zones()
                && zones.len() == self.topology.nodes.len()
                && matches!(zones::next_change(self.member, self.topology, self.records), Ok(None))
                && self.shards.is_full
                && zones.values().all(may_fail)
        })
    }

    pub(super) fn stop_blocker(&self, node: NodeId) -> Option<StopBlocker> {
        let engine = &self.member.engine;
        Some(if !self.has_leader {
            StopBlocker::NoLeader
        } else if self.is_unused(node) {
            return None;
        } else if engine.stopping_nodes().iter().any(|other| *other != node) {
            StopBlocker::OtherStopping
        } else if self.spare_votes(&[node]).is_none() {
            StopBlocker::Votes
        } else if self.has_cut_without(node) {
            StopBlocker::Cut
        } else if !self.shards.is_counted {
            StopBlocker::Counting
        } else if self.shards.tolerates == 0 {
            StopBlocker::Shards
        } else if engine.accepts_uploads_without(&[]) && !engine.accepts_uploads_without(&[node]) {
            StopBlocker::Space
        } else {
            return None;
        })
    }

    /// Whether the cluster already does without a node's vote and drives.
    fn is_unused(&self, node: NodeId) -> bool {
        let record = &self.records[&node];
        if !record.is_up() {
            // Only this node may be cut off from it.
            let mut others = self.records.values().filter_map(PeerRecord::current);
            return others.all(|report| report.location.unreachable.contains(&node));
        }
        let offline_drives = || {
            let offline = self.member.engine.rebalancing().offline_drives;
            offline.iter().filter(|owner| **owner == node).count()
        };
        (record.out_since.is_some() || self.topology.nodes[&node].phase == Phase::Joining)
            && offline_drives() == self.topology.slots_of(node).count()
    }

    fn has_cut_without(&self, node: NodeId) -> bool {
        let others = || self.records.iter().filter(|(other, it)| **other != node && it.is_up());
        let mut reports = others().filter_map(|(_, record)| record.current());
        reports.any(|it| others().any(|(other, _)| it.location.unreachable.contains(other)))
    }

    /// The working voters beyond a majority, without these nodes; `None` without a majority.
    fn spare_votes(&self, without: &[NodeId]) -> Option<usize> {
        let works =
            |node: &NodeId| !without.contains(node) && self.records[node].out_since.is_none();
        let majority = voters::majority(self.topology.voters().count());
        let working = self.topology.voters().filter(works).count();
        working.checked_sub(majority).filter(|_| self.has_leader)
    }
}
