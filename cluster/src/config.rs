//! How a node finds its cluster, and what it tells the others about itself.

use std::time::Duration;

use coffer_storage_engine::replica::LEVEL;

/// The fewest nodes that survive the loss of one.
pub(crate) const NODES_MIN: usize = 3;

/// The cluster settings of one node.
#[derive(Clone, Debug)]
pub struct NodeConfig {
    /// The addresses for first contact. Only the first may found a cluster.
    pub peers: Vec<String>,
    /// The address at which the others reach this node.
    pub advertise: String,
    /// The group of nodes that may fail together with this one.
    pub zone: Option<String>,
    /// The version of the program, for status.
    pub version: String,
    /// The highest cluster level that the program supports.
    pub max_level: u32,
    /// A digest of the settings that must be equal on all nodes. `None` compares nothing.
    pub settings_digest: Option<[u8; 32]>,
    /// This node's `encryption.by_default`. All nodes encrypt if any has it.
    pub encrypts_by_default: bool,
    /// The length of a lifecycle day, which a founder records in a new store.
    pub lifecycle_day: Option<Duration>,
    /// What shows that this empty node has had a store. It then joins, but does not found.
    pub earlier_store: Option<String>,
}

impl NodeConfig {
    /// A node of this version.
    pub fn new(peers: Vec<String>, advertise: String) -> Self {
        let version = env!("CARGO_PKG_VERSION").to_owned();
        Self {
            peers,
            advertise,
            zone: None,
            version,
            max_level: LEVEL,
            settings_digest: None,
            encrypts_by_default: false,
            lifecycle_day: None,
            earlier_store: None,
        }
    }

    pub(crate) fn is_first_peer(&self) -> bool {
        self.peers.first() == Some(&self.advertise)
    }

    pub(crate) fn other_peers(&self) -> impl Iterator<Item = String> {
        self.peers.iter().filter(|peer| **peer != self.advertise).cloned()
    }
}
