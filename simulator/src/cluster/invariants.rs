//! What must hold at every moment, whatever the faults are. The checks read the nodes' indexes
//! directly, and believe no status.

use std::collections::BTreeMap;
use std::sync::Arc;

use coffer_storage_engine::Engine;
use coffer_storage_engine::engine::inspection::{DriveShards, ExtentPlacement, GroupDigest};
use coffer_storage_engine::replica::Topology;
use coffer_types::{DriveId, NodeId};

use super::testbed::Testbed;
use crate::failure::{Failure, FailureKind};
use crate::scenario::{Checked, wrong};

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

/// The first digest that was seen at each index of a group.
type Digests = BTreeMap<u64, GroupDigest>;

impl Testbed {
    pub(super) fn inventory(&self, engine: &Engine) -> Option<Inventory> {
        let intact =
            self.members().into_iter().filter(|number| !self.machine(*number).is_rolled_back);
        let nodes = intact.filter_map(|number| self.node(number));
        Some(Inventory {
            topology: engine.topology()?,
            extents: engine.inspect_extents().ok()?,
            drives: nodes
                .filter_map(|node| node.engine().inspect_drives().ok())
                .flatten()
                .collect(),
        })
    }

    /// Ends only with a violation.
    pub(super) async fn watch_invariants(&self) -> Checked {
        let mut leaders = BTreeMap::new();
        let mut groups = BTreeMap::new();
        let mut checked_at = 0;
        loop {
            self.sleep_millis(500..=3_000).await;
            for number in self.members() {
                let term = self.node(number).and_then(|node| node.engine().leader_term());
                if term.is_some_and(|term| *leaders.entry(term.0).or_insert(number) != number) {
                    return wrong(format!("n{number} is the second leader of {term:?}"));
                }
            }
            let Some(leader) = self.leader() else { continue };
            if self.applied(leader) != checked_at {
                checked_at = self.applied(leader);
                self.compare_tables(leader, &mut groups)?;
                self.compare_tables(self.pick(&self.members_except(&[leader])), &mut groups)?;
                self.check_redundancy().await?;
            }
        }
    }

    fn applied(&self, number: usize) -> u64 {
        let replica = self.node(number).and_then(|node| node.engine().replica());
        replica.map_or(0, |replica| replica.applied().index)
    }

    /// Nodes that have applied the same commands must have the same tables.
    fn compare_tables(&self, number: usize, groups: &mut BTreeMap<usize, Digests>) -> Checked {
        let digests = self.node(number).and_then(|node| node.engine().inspect_tables().ok());
        for (group, digest) in digests.into_iter().flatten().enumerate() {
            let known = groups.entry(group).or_default();
            let first = &known.entry(digest.index).or_insert_with(|| digest.clone()).tables;
            let mut names = first.keys().chain(digest.tables.keys());
            if let Some(name) = names.find(|name| first.get(**name) != digest.tables.get(**name)) {
                let index = digest.index;
                return wrong(format!(
                    "table {name} of group {group} differs on n{number} at {index}"
                ));
            }
        }
        Ok(())
    }

    /// Every extent that has a row must survive the loss of any one node.
    pub(super) async fn check_redundancy(&self) -> Checked {
        // Old rows name shards that were rightly released. The newest rows are on a node that runs
        // if a barrier passes and no process ends meanwhile.
        let Some(leader) = self.leader() else { return Ok(()) };
        let Some(node) = self.node(leader) else { return Ok(()) };
        let running = || self.members().into_iter().filter(|number| self.node(*number).is_some());
        let before: Vec<_> = running().collect();
        let barrier = self.spawn_on(leader, async move { node.engine().barrier().await.is_ok() });
        if self.within(100, barrier).await != Some(Some(true)) || !running().eq(before) {
            return Ok(());
        }
        let newest = running().max_by_key(|number| self.applied(*number));
        let newest = newest.and_then(|number| self.node(number));
        let Some(inventory) = newest.and_then(|node| self.inventory(node.engine())) else {
            return Ok(());
        };
        self.ledger.count("shards inspected");
        for extent in &inventory.extents {
            if inventory.survives_a_node(extent) {
                self.unspread.borrow_mut().remove(&extent.id);
            } else if !self.unspread.borrow().contains(&extent.id) {
                let extent = inventory.describe(extent);
                let text = format!(
                    "at {:.3?}, one node's loss would lose data: {extent}",
                    self.world.now()
                );
                return Err(Failure::new(FailureKind::Lost, text));
            }
        }
        Ok(())
    }
}
