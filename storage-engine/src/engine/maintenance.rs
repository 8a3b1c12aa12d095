//! The calls about the shards of a cluster.

use coffer_types::NodeId;

use super::{
    Drain, DriveChangeError, Engine, Moved, Moving, ParityError, ParityPreview, Redundancy,
    ShardSafety,
};
use crate::background::cluster::{parity, safety, space, throttle};
use crate::model::topology::Topology;
use crate::start::life;

/// The estimated effect of draining a node.
#[derive(Clone, Debug, Default)]
pub struct NodeDrain {
    /// What it holds, the parity, and what the other nodes gain.
    pub effect: Drain,
    /// Raw bytes that have to be written.
    pub to_write: u64,
}

/// What the leader has last reported about its rebalancer.
#[derive(Clone, Debug, Default)]
pub struct Rebalancing {
    /// The last count; `None` while a new one is due.
    pub redundancy: Option<Redundancy>,
    /// The running pass.
    pub moving: Option<Moving>,
    /// The last passes, the newest first.
    pub history: Vec<Moved>,
    /// Whether an operator has paused it.
    pub is_paused: bool,
    /// The node of each drive that this node cannot use now.
    pub offline_drives: Vec<NodeId>,
}

impl Engine {
    /// The state of a cluster's rebalancer. This needs no leader.
    pub fn rebalancing(&self) -> Rebalancing {
        let census = self.store.extents().census().clone();
        let view = self.store.extents().cluster().map(|cluster| cluster.view());
        let drives = view.iter().flat_map(|view| view.drives.values());
        Rebalancing {
            redundancy: self.shard_safety().is_counted.then_some(census.redundancy),
            moving: census.moving,
            history: census.history,
            is_paused: throttle::percent(&self.store) == 0,
            offline_drives: drives
                .filter(|drive| !drive.is_serving)
                .map(|drive| drive.node)
                .collect(),
        }
    }

    /// What draining a node would do. Without peers it is the default.
    pub fn estimate_node_drain(&self, node: NodeId) -> NodeDrain {
        let Some(cluster) = self.store.extents().cluster() else { return NodeDrain::default() };
        let view = cluster.view();
        let objects = crate::status::totals(&self.store);
        let estimate = space::estimate_drain(&view, objects, |drive| drive.node == node);
        let effect = Drain {
            bytes: estimate.leaving,
            parity_before: view.topology.parity,
            parity_after: estimate.parity,
            gains: estimate.gains,
        };
        NodeDrain { effect, to_write: estimate.to_write }
    }

    /// How well the shards of a cluster are protected, as far as this node knows. This does not
    /// wait, and needs no leader. Without peers it is the default.
    pub fn shard_safety(&self) -> ShardSafety {
        safety::read(&self.store).unwrap_or_default()
    }

    /// How many objects of a cluster cannot be read without the nodes and drives that are away.
    /// `None` until the leader has counted them.
    pub fn unreadable_objects(&self) -> Option<u64> {
        safety::unreadable_objects(&self.store)
    }

    /// Whether the leader's current count has found no shard on this node.
    pub fn holds_no_shards(&self, node: NodeId) -> bool {
        safety::holds_no_shards(&self.store, node)
    }

    /// Whether enough drives would have space for uploads without these nodes.
    pub fn accepts_uploads_without(&self, nodes: &[NodeId]) -> bool {
        let cluster = self.store.extents().cluster();
        cluster.is_some_and(|cluster| space::accepts_uploads_without(&cluster.view(), nodes))
    }

    /// Whether the data of any one node could be rebuilt on the others; `None` without peers, or
    /// while drives are missing or leaving.
    pub fn rebuild_fits(&self) -> Option<bool> {
        space::rebuild_fits(&self.store.extents().cluster()?.view())
    }

    /// Whether the data would fit with the zones of this topology.
    pub fn fits_zones(&self, zoned: &Topology) -> bool {
        self.store.extents().cluster().is_some_and(|it| space::fits_zones(&it.view(), zoned))
    }

    /// Checks a change of the cluster's parity, and estimates its effect.
    pub fn preview_parity(&self, parity: u8) -> Result<ParityPreview, ParityError> {
        parity::preview(&self.store, parity)
    }

    /// Fails if the other nodes lack the space for this node's shards.
    pub fn check_node_drain(&self, node: NodeId) -> Result<(), DriveChangeError> {
        life::check_node_drain(&self.store, node)
    }
}
