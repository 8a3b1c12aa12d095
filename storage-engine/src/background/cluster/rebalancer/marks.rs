//! The redundancy mark of a cluster, which spares a leader the count of older extents (decision 53).
//!
//! ```text
//! confirm or reset the mark ─► count ─► advance it on the drives that still hold it
//! ```
//!
//! A drive that loses shards drops or withholds its mark, and all drop it before covered extents move.

use coffer_types::{GroupId, WriterEpoch};

use super::nodes::Nodes;
use super::{PassError, Rebalancer};
use crate::background::cluster::protocol::Operation;
use crate::format::redundancy_mark::ClusterMark;
use crate::planted::PlantedBug;
use crate::remote::DriveInfo;
use crate::store::Store;
use crate::sync::lock;

/// The mark that all drives hold. If they disagree, they get an empty one. `None` if a drive is away.
pub(super) async fn confirm(store: &Store, nodes: &Nodes<'_>) -> Option<ClusterMark> {
    let all = nodes.view.drives.len();
    if !nodes.are_all_targets() {
        return None;
    }
    let topology_epoch = nodes.topology.epoch;
    let own = store.cluster_mark().filter(|it| it.topology_epoch == topology_epoch);
    // A failed check looks like a timeout, and a node that is catching up must not cost the cluster its mark.
    for _ in 0..2 {
        if let Some(mark) = own
            && send_to_all(nodes, |_| Operation::CheckMark(mark)).await == all
        {
            return own;
        }
        if send_to_all(nodes, |_| Operation::List(Vec::new())).await < all {
            return None;
        }
    }
    let empty = ClusterMark { topology_epoch, ..ClusterMark::default() };
    (send_to_all(nodes, |_| Operation::ResetMark(empty)).await == all).then_some(empty)
}

/// Invalidates the mark if it covers an epoch, and returns whether that is certain.
pub(super) async fn remove(store: &Store, nodes: &Nodes<'_>, epoch: WriterEpoch) -> bool {
    if store.limits().planted.is(PlantedBug::ClusterMarkKeptAcrossMoves) {
        return true;
    }
    // One drive might be rolled back, and waiting for all would let a full one block repairs.
    send_to_all(nodes, |_| Operation::Unmark(epoch)).await >= nodes.responding.len().min(2)
}

/// Returns how many drives have executed their operation.
async fn send_to_all(nodes: &Nodes<'_>, operation: impl Fn(&DriveInfo) -> Operation) -> usize {
    let operations =
        nodes.responding.iter().map(|slot| (*slot, operation(&nodes.view.drives[slot])));
    nodes.send(GroupId(1), operations.collect(), std::convert::identity).await.len()
}

impl Rebalancer<'_> {
    /// Asks the nodes for new epochs when enough was written, and marks the old ones once they are counted.
    pub(super) async fn advance_mark(&mut self) -> Result<(), PassError> {
        let Some(from) = self.mark else { return Ok(()) };
        let (store, topology) = (&self.member.store, self.member.cluster.topology());
        let commands: u64 =
            store.data_groups().map(|group| store.view(group).position().index).sum();
        let per_node = commands.saturating_sub(from.commands) / topology.nodes.len() as u64;
        if per_node < store.limits().marked_extents_min {
            return Ok(());
        }
        let wanted = *self.next_floor.get_or_insert(topology.next_epoch);
        store.maintenance().raise_epoch_floor(wanted);
        let floor = self.counted_epochs.first_open();
        if floor < wanted {
            return Ok(());
        }
        let nodes = self.connect().await?;
        let count = lock(&self.monitor.count).clone();
        let count = count.filter(|it| it.nodes == nodes.revisions && nodes.are_all_targets());
        let tolerates =
            count.ok_or(PassError::Interrupted)?.tolerates.try_into().unwrap_or(u8::MAX);
        let to = ClusterMark { tolerates, floor, commands, ..from };
        let advance = |drive: &DriveInfo| Operation::AdvanceMark {
            from,
            to,
            drives: nodes.revisions[&drive.node].drives,
        };
        self.mark = (send_to_all(&nodes, advance).await == nodes.view.drives.len()).then_some(to);
        self.next_floor = None;
        tracing::debug!(mark = ?self.mark, "the redundancy mark was advanced");
        if self.mark.is_none() {
            // Only a pass can begin a new mark.
            self.retry_at.get_or_insert(self.member.now() + self.retry_delay);
        }
        Ok(())
    }
}
