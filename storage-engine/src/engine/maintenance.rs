//! The calls about the shards of a cluster.

use coffer_types::NodeId;

use super::{DriveChangeError, Engine, ShardSafety};
use crate::background::cluster::safety;
use crate::start::life;

impl Engine {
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

    /// Fails if the other nodes lack the space for this node's shards.
    pub fn check_node_drain(&self, node: NodeId) -> Result<(), DriveChangeError> {
        life::check_node_drain(&self.store, node)
    }
}
