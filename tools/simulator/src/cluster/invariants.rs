//! What must hold at every moment, whatever the faults are. The checks read the nodes' indexes
//! directly, and believe no status.

use std::collections::BTreeMap;

use coffer_storage_engine::Engine;
use coffer_storage_engine::engine::inspection::{DriveShards, ExtentPlacement, GroupDigest};
use coffer_types::DriveId;

use super::inventory::Inventory;
use super::testbed::Testbed;
use crate::failure::{Failure, FailureKind};
use crate::scenario::{Checked, wrong};

/// The first digest that was seen at each index of a group.
type Digests = BTreeMap<u64, GroupDigest>;

impl Testbed {
    pub(super) fn inventory(&self, engine: &Engine) -> Option<Inventory> {
        let intact =
            self.members().into_iter().filter(|number| !self.machine(*number).has_lost_shards);
        Some(Inventory {
            topology: engine.topology()?,
            extents: engine.inspect_extents().ok()?,
            drives: intact.filter_map(|number| self.stored_shards(number)).flatten().collect(),
        })
    }

    fn stored_shards(&self, number: usize) -> Option<BTreeMap<DriveId, DriveShards>> {
        let mut drives = self.node(number)?.engine().inspect_drives().ok()?;
        if self.machine(number).state.lock().may_fail {
            // A read from a dead drive rightly lists its shard as damaged. It must still be indexed.
            let shards = drives.values_mut().flat_map(BTreeMap::values_mut).flatten();
            shards.for_each(|shard| shard.is_whole = true);
        }
        Some(drives)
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

    /// Every extent must have all the shards that its row names, and survive the loss of any one node.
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
        inventory.extents.iter().try_for_each(|extent| self.check_extent(&inventory, extent))?;
        let earlier = self.last_inventory.take();
        if let Some(late) = earlier.and_then(|earlier| inventory.late_extent(&earlier)) {
            return wrong(format!(
                "committed after its epoch was closed: {}",
                inventory.describe(late)
            ));
        }
        self.last_inventory.replace(Some(inventory));
        Ok(())
    }

    fn check_extent(&self, inventory: &Inventory, extent: &ExtentPlacement) -> Checked {
        let mut unspread = self.unspread.borrow_mut();
        let problem =
            if extent.shards.keys().any(|slot| inventory.has_shard(extent, *slot) == Some(false)) {
                "a row names a shard that its drive does not have"
            } else if inventory.survives_a_node(extent) {
                unspread.remove(&extent.id);
                return Ok(());
            } else if unspread.contains(&extent.id) {
                return Ok(());
            } else {
                "the loss of one node would lose data"
            };
        let text =
            format!("at {:.3?}, {problem}: {}", self.world.now(), inventory.describe(extent));
        Err(Failure::new(FailureKind::Lost, text))
    }
}
