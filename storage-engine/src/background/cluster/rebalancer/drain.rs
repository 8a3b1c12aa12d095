//! Ends drains: removes the drives from the topology that nothing names, or can come to name.

use std::collections::BTreeSet;

use crate::format::roster::Slot;
use crate::model::topology::{ClusterDrive, DrivePhase, Topology, TopologyChange};
use crate::store::Store;

/// `topology` is from before the count that has found only the drives in `named`.
pub(super) async fn remove_drained(store: &Store, topology: &Topology, named: &BTreeSet<Slot>) {
    // A backup may still need extents that have no row any more.
    if store.hold().as_ref().is_some_and(|hold| hold.released().is_none()) {
        return;
    }
    let slots: Vec<_> = topology
        .drives
        .iter()
        .filter(|(slot, drive)| !named.contains(slot) && is_closed_to_uploads(topology, drive))
        .map(|(slot, _)| *slot)
        .collect();
    if slots.is_empty() {
        return;
    }
    // Conditional, because the drain may have been cancelled during the count. If it does not take
    // effect, the next pass tries again.
    let change = TopologyChange::RemoveDrives { epoch: topology.epoch, slots: slots.clone() };
    let result = store.change_topology(change).await;
    tracing::debug!(?slots, ?result, "drained drives leave the cluster");
}

/// Whether the drive or its node is draining, and all writer epochs from before that are closed.
fn is_closed_to_uploads(topology: &Topology, drive: &ClusterDrive) -> bool {
    let of_node = topology.nodes.get(&drive.node).and_then(|node| node.drain_epoch);
    let mut drains = drive.drain_epoch.into_iter().chain(of_node);
    drive.phase != DrivePhase::Removed && drains.any(|since| topology.lowest_open_epoch() >= since)
}
