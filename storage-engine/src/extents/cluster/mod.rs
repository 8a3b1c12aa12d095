//! Extents whose shards are spread over the nodes of a cluster.

mod read;
mod sources;
mod write;

use std::collections::BTreeMap;
use std::sync::Arc;

use super::nodes::{DomainMap, Position};
use super::{Extents, Targets};
use crate::format::roster::Slot;
use crate::planted::PlantedBug;
use crate::ports::DriveError;
use crate::remote::{ClusterDrives, DriveInfo, DriveView};

pub(super) use read::ClusterReader;

impl Extents {
    /// From now on, rows name the slots of the topology. Called once, before the first request.
    pub(crate) fn attach(&self, cluster: Arc<ClusterDrives>) {
        self.cluster.set(cluster).expect("a store is opened once");
    }

    /// The drives of all nodes; `None` without peers.
    pub(crate) fn cluster(&self) -> Option<&Arc<ClusterDrives>> {
        self.cluster.get()
    }

    /// Where shards may go. They may also stay on `awaited` drives, although those are away.
    pub(crate) fn targets_with(
        &self,
        view: &DriveView,
        awaited: &[Slot],
    ) -> Result<Targets, DriveError> {
        self.targets_where(view, awaited, |drive| drive.accepts_shards)
    }

    fn targets_where(
        &self,
        view: &DriveView,
        awaited: &[Slot],
        has_space: impl Fn(&DriveInfo) -> bool,
    ) -> Result<Targets, DriveError> {
        let topology = &view.topology;
        let usable = view.drives.iter().filter(|(slot, drive)| {
            (drive.is_serving || awaited.contains(slot))
                && !drive.is_draining
                && (topology.is_formed || drive.node == topology.founder)
        });
        let nodes: BTreeMap<_, _> = usable
            .clone()
            .map(|(slot, it)| (*slot, Position { domain: it.domain, node: it.node }))
            .collect();
        let all: Vec<_> = nodes.keys().copied().collect();
        let free = usable.filter(|(_, it)| has_space(it)).map(|(slot, it)| (*slot, it.free_bytes));
        let nodes = DomainMap::new(nodes);
        if nodes.node_count() < if topology.is_formed { 2 } else { 1 } {
            return Err(DriveError::TooFew(
                "too few nodes have drives in service to write safely; `coffer node list` shows \
                 which are offline"
                    .to_owned(),
            ));
        }
        let parity = topology.parity.min(u8::try_from(all.len() - 1).unwrap_or(u8::MAX));
        // The leader raises the parity only a moment after the second node has registered its drives.
        let parity = parity.max(topology.is_formed.into());
        let is_spread =
            topology.is_formed && !self.limits.planted.is(PlantedBug::TooManyShardsOnNode);
        let targets = Targets::new(parity, all, free.collect(), &self.limits);
        Ok(targets.in_cluster(is_spread.then_some(nodes), view.fragment_len()))
    }

    /// Fails if too few nodes have space. Nodes that are away may be back in time for the write.
    pub(super) fn admit_in(&self, view: &DriveView) -> Result<(), DriveError> {
        let is_any_full = view.drives.values().any(|it| it.is_serving && !it.accepts_shards);
        if is_any_full && self.targets_with(view, &[]).is_ok_and(|targets| targets.is_full()) {
            return Err(DriveError::Full);
        }
        Ok(())
    }
}
