//! The rows of all extents, beside the shards that the drives of all nodes really have.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use coffer_storage_engine::engine::inspection::{DriveShards, ExtentPlacement};
use coffer_storage_engine::replica::Topology;
use coffer_types::{DriveId, NodeId};

/// Where shards should be and where they are, at one moment.
pub(super) struct Inventory {
    pub(super) topology: Arc<Topology>,
    pub(super) extents: Vec<ExtentPlacement>,
    /// The drives that can be read now.
    pub(super) drives: BTreeMap<DriveId, DriveShards>,
}

impl Inventory {
    /// Whether a drive has its shard of an extent; `None` if the drive cannot be read.
    pub(super) fn has_shard(&self, extent: &ExtentPlacement, slot: u16) -> Option<bool> {
        let shards = self.drives.get(&self.topology.drives[&slot].drive)?;
        Some(shards.get(&extent.id).into_iter().flatten().any(|held| {
            held.shard == extent.shards[&slot]
                && held.is_whole
                && held.len == Some(extent.shard_len)
        }))
    }

    /// Whether an extent can be read without any one node. Drives that cannot be read are assumed
    /// to have their shards: they are the fault that the redundancy is for.
    pub(super) fn survives_a_node(&self, extent: &ExtentPlacement) -> bool {
        let mut by_node = BTreeMap::<NodeId, usize>::new();
        for slot in
            extent.shards.keys().filter(|slot| self.has_shard(extent, **slot) != Some(false))
        {
            *by_node.entry(self.topology.drives[slot].node).or_default() += 1;
        }
        let most = by_node.values().copied().max().unwrap_or_default();
        by_node.values().sum::<usize>() - most >= extent.needed
    }

    /// An extent that is new since an earlier inventory, in which its writer epoch was closed already.
    pub(super) fn late_extent(&self, earlier: &Self) -> Option<&ExtentPlacement> {
        let known: BTreeSet<_> = earlier.extents.iter().map(|extent| extent.id).collect();
        let mut new = self.extents.iter().filter(|extent| !known.contains(&extent.id));
        new.find(|extent| earlier.topology.is_closed(extent.id.epoch))
    }

    pub(super) fn describe_slot(&self, slot: u16) -> String {
        let node = self.topology.nodes.get(&self.topology.drives[&slot].node);
        format!("slot {slot} of {}", node.map_or("a removed node", |node| &node.address))
    }

    pub(super) fn describe(&self, extent: &ExtentPlacement) -> String {
        let shard = |slot: &u16| {
            let state = match self.has_shard(extent, *slot) {
                Some(true) => "present",
                Some(false) => "MISSING",
                None => "offline",
            };
            format!("{} {state}", self.describe_slot(*slot))
        };
        let shards: Vec<_> = extent.shards.keys().map(shard).collect();
        format!("{:?} needs {} of: {}", extent.id, extent.needed, shards.join(", "))
    }
}
