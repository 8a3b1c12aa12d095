//! Turns a store without peers into the first member of a cluster.

use coffer_types::{ClusterId, GroupId, WriterEpoch};

use super::{ClusterDrive, DrivePhase, RaftPosition, Topology};
use crate::metadata::command::Order;
use crate::metadata::{Command, MetadataError};
use crate::store::Store;

/// Longer fragments would fill the short segments of a node with small drives badly.
const FRAGMENT_MAX: u32 = 256 << 10;

/// Commits the first topology. From then on the store opens only as a member.
///
/// What it still writes before it is closed is part of the founding state, because other nodes begin
/// with a snapshot that is taken later.
pub(crate) async fn found(
    store: &Store,
    cluster: ClusterId,
    address: String,
) -> Result<(), MetadataError> {
    let topology = first_topology(store, cluster, address);
    let order = Order { position: RaftPosition::FOUNDING, level: topology.level };
    let command = Command::Ordered(order, Box::new(Command::FoundCluster(Box::new(topology))));
    store.propose(GroupId::SYSTEM, command).await.map(drop)
}

/// The founder's drives keep their slots, so the rows of its extents stay valid.
fn first_topology(store: &Store, cluster: ClusterId, address: String) -> Topology {
    let members = store.drives().members();
    let roster = &members.roster;
    let node = store.identity().node;
    let next_epoch = WriterEpoch(store.epoch().0 + 1);
    let drives = (0..).zip(&roster.drives).map(|(slot, &drive)| {
        let phase = if !roster.has(slot) {
            DrivePhase::Removed
        } else if roster.is_draining(slot) {
            DrivePhase::Draining
        } else {
            DrivePhase::Active
        };
        let drain_epoch = (phase == DrivePhase::Draining).then_some(next_epoch);
        (slot, ClusterDrive { node, drive, phase, drain_epoch })
    });
    let fragment_len = u32::try_from(store.limits().fragment_max).unwrap_or(u32::MAX);
    Topology {
        parity: members.parity_for(roster),
        fragment_len: fragment_len.min(FRAGMENT_MAX),
        drives: drives.collect(),
        next_epoch,
        ..Topology::founded_by(cluster, node, address)
    }
}
