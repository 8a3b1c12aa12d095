//! Connects a member's drives to its cluster, and keeps the topology in step with them: each node
//! registers its own drives, and the leader sets the parity.

use std::sync::Arc;

use crate::format::roster::Roster;
use crate::jobs::{JobSpec, Step};
use crate::model::topology::{DrivePhase, NodeDrive, Topology, TopologyChange};
use crate::remote::{ClusterDrives, Context, DriveView, ParityRule, first};
use crate::store::Store;
use crate::store::cluster::ChangeError;

/// Does nothing without peers. On a member it must precede everything that touches extents.
pub(crate) fn start(store: &Store) {
    let Some(cluster) = store.cluster() else { return };
    let drives = ClusterDrives::start(Context {
        cluster: Arc::clone(cluster),
        drives: Arc::clone(&store.local().drives),
        world: store.world().clone(),
        tasks: store.tasks().clone(),
        limits: store.limits().clone(),
    });
    store.extents().attach(Arc::clone(&drives));
    let spec = JobSpec::every_node("drive-registration");
    store.spawn_job(spec, move |store| follow(store, Arc::clone(&drives)));
}

async fn follow(store: Store, drives: Arc<ClusterDrives>) {
    let mut topologies = drives.peers().watch_topology();
    let mut stamp = drives.view().stamp;
    let mut last_resorts = 0;
    let mut last_rejection = None;
    loop {
        let step = Step::begin();
        // Pings refresh this node's report too, but a node that is alone sends none.
        drives.report();
        let view = drives.view();
        let avoided = view.drives.values().filter(|drive| drive.is_last_resort).count()
            + drives.slow_links().len();
        // The rebalancer then counts what was placed without the drives that are back.
        if view.stamp != stamp || avoided < last_resorts {
            drives.request_cleanup();
        }
        stamp = view.stamp;
        last_resorts = avoided;

        let listed = node_drives(&store.drives().members().roster);
        let registration = TopologyChange::SetDrives { node: drives.node(), drives: listed };
        let mut registered = Topology::clone(&view.topology);
        let rejection = registered.apply(&registration).err();
        if let Some(error) = rejection
            && last_rejection != rejection
            && view.topology.nodes.contains_key(&drives.node())
        {
            tracing::error!(%error, "the drives of this node cannot join the cluster");
        }
        last_rejection = rejection;

        let proposed = if registered != *view.topology {
            propose(&store, registration).await
        } else if let Some(term) = store.leader_term()
            && let Some(change) = parity_change(&view)
        {
            term.scope(propose(&store, change)).await
        } else {
            Ok(())
        };
        match proposed {
            Ok(()) => step.succeed(),
            Err(ChangeError::Metadata(error)) => step.fail_unless_transient(error.kind(), &error),
            // The topology has changed meanwhile.
            Err(ChangeError::Rejected(_)) => step.postpone(),
        }
        first(topologies.changed(), store.sleep(store.limits().look_every)).await;
    }
}

fn parity_change(view: &DriveView) -> Option<TopologyChange> {
    let topology = &view.topology;
    let rule = ParityRule::of(view);
    // The choice is recorded first, so that a drain that is cancelled loses no parity.
    if topology.policy.parity != Some(rule.chosen()) {
        return Some(TopologyChange::ChooseParity { parity: rule.chosen(), epoch: topology.epoch });
    }
    (rule.wanted() != topology.parity).then(|| TopologyChange::SetParity(rule.wanted()))
}

async fn propose(store: &Store, change: TopologyChange) -> Result<(), ChangeError> {
    tracing::debug!(?change, "the topology is behind the drives");
    store.change_topology(change).await.inspect_err(|error| {
        tracing::debug!(%error, "the topology could not be updated; this will be retried");
    })
}

/// A drive that has left the roster counts as draining: only the rebalancer knows when no row names
/// its slot any more.
fn node_drives(roster: &Roster) -> Vec<NodeDrive> {
    let listed = |(slot, drive)| {
        let stays = roster.has(slot) && !roster.is_draining(slot);
        NodeDrive { drive, phase: if stays { DrivePhase::Active } else { DrivePhase::Draining } }
    };
    (0..).zip(roster.drives.iter().copied()).map(listed).collect()
}
