//! Adds up the redundancy of extents, and the work that they need.

use std::collections::BTreeMap;

use coffer_types::{ExtentId, GroupId, WriterEpoch};

use super::nodes::Nodes;
use super::plan::Planner;
use crate::background::damaged;
use crate::background::mover::budget::Reserve;
use crate::background::mover::plan::{Balance, Plan, Shards, Urgency};
use crate::background::mover::tally::{Content, Level, Tallies};
use crate::background::mover::{bytes, is_readable};
use crate::extents::{Extent, ExtentSet, Layout, Redundancy, Tally};
use crate::format::redundancy_mark::ClusterMark;
use crate::metadata::MetadataError;
use crate::store::Store;
use crate::store::maintenance::ClusterCount;

#[derive(Default)]
pub(super) struct Count {
    pub(super) result: ClusterCount,
    /// Bytes to write.
    pub(super) work: BTreeMap<Urgency, u64>,
    /// The first extents that are unreadable although all their drives respond, or were removed.
    pub(super) lost: BTreeMap<ExtentId, GroupId>,
    /// All that cannot be read now.
    pub(super) unreadable: ExtentSet,
    /// The lowest epoch with an extent that lacks redundancy.
    pub(super) oldest_degraded: Option<WriterEpoch>,
    /// Whether a drive has stopped responding during the count.
    pub(super) has_gaps: bool,
    /// Whether the extents under a mark were skipped.
    pub(super) relies_on_mark: bool,
    /// What is left to shift between drives after the moves so far.
    pub(super) balance: Balance,
    /// Whether repairs have to leave the clients' reserve free.
    pub(super) reserve: Reserve,
    /// Bytes of the repairs that fit only into that reserve.
    beyond_reserve: BTreeMap<Urgency, u64>,
    /// What all repairs together add to the drives.
    growth: u64,
    tallies: Tallies,
}

impl Count {
    pub(super) fn new(nodes: &Nodes<'_>, planner: &Planner) -> Self {
        let result = ClusterCount {
            topology_epoch: nodes.topology.epoch,
            nodes: nodes.revisions.clone(),
            serving: nodes.responding.clone(),
            tolerates: planner.nodes_tolerated_by_uploads(),
            ..ClusterCount::default()
        };
        Self { result, balance: nodes.balance(), ..Self::default() }
    }

    pub(super) async fn add(
        &mut self,
        store: &Store,
        planner: &Planner,
        extent: &Extent,
        shards: &Shards,
        plan: Plan,
    ) -> Result<(), MetadataError> {
        let out_of_reach = planner.out_of_reach(extent);
        // `None` if that is unknown. Shards that are damaged in different stripes may suffice.
        let readable = match shards.spare {
            Some(_) => Some(true),
            None if out_of_reach > extent.layout.geometry.parity.into() => None,
            None => is_readable(store, extent).await.ok(),
        };
        let mut contents = Content::of(&store.view(extent.group), extent.id)?;
        if readable != Some(true) {
            let respond = out_of_reach <= extent.layout.geometry.parity.into();
            Content::find_survivors(&mut contents, store, extent, &shards.whole, respond).await;
        }
        if contents.is_empty() {
            return Ok(());
        }
        let urgency = planner.urgency(shards);
        match plan {
            Plan::Move(to) if readable == Some(true) => self.add_work(planner, extent, shards, &to),
            Plan::NoRoom => self.result.lacks_space = true,
            Plan::Move(_) | Plan::Stay => {}
        }
        let level = match urgency {
            _ if readable != Some(true) => Level::Unreadable,
            Urgency::LastCopy => Level::LastCopy,
            Urgency::Reduced => Level::Reduced,
            Urgency::Safe => Level::Full,
        };
        if !matches!(level, Level::Full)
            && self.oldest_degraded.is_none_or(|it| extent.id.epoch < it)
        {
            self.oldest_degraded = Some(extent.id.epoch);
        }
        let unreadable = self.tallies.add_contents(level, extent, contents);
        let tolerates = planner.tolerance(shards).map_or(0, |tolerance| tolerance.nodes);
        self.result.tolerates = self.result.tolerates.min(tolerates);
        self.result.needs_rescue |= readable == Some(true) && shards.spare.is_none();
        self.result.named.extend(&extent.layout.drives);
        if readable != Some(true) {
            self.unreadable.insert(extent.id);
        }
        for id in unreadable {
            self.unreadable.insert(id);
            if readable == Some(false) && out_of_reach == 0 && self.lost.len() < damaged::SHARDS_MAX
            {
                self.lost.insert(id, extent.group);
            }
        }
        Ok(())
    }

    fn add_work(&mut self, planner: &Planner, extent: &Extent, shards: &Shards, to: &Layout) {
        let urgency = planner.urgency(shards);
        let mut work = &mut self.work;
        if urgency != Urgency::Safe {
            let before = (shards.whole.len() + shards.strays.len()) as u64 * extent.shard_len();
            let after = to.drives.len() as u64 * to.geometry.shard_len(extent.len);
            self.growth += after.saturating_sub(before);
            let cautious = planner.plan(extent, shards, &mut Balance::default(), Reserve::Kept);
            // A shift for the balance adds nothing, and makes space for the repair.
            if after > before && matches!(cautious, Plan::NoRoom) {
                work = &mut self.beyond_reserve;
            }
        }
        *work.entry(urgency).or_default() += bytes(extent, to, shards);
    }

    pub(super) fn finish(mut self, nodes: &Nodes<'_>, planner: &Planner) -> Self {
        self.reserve = planner.reserve_for(self.growth);
        for (urgency, bytes) in std::mem::take(&mut self.beyond_reserve) {
            match self.reserve {
                Reserve::Usable => *self.work.entry(urgency).or_default() += bytes,
                Reserve::Kept => self.result.lacks_space = true,
            }
        }
        // Each extent was planned alone, so all may seem to fit where only the first few do.
        self.result.lacks_space |=
            self.reserve == Reserve::Kept && self.growth > planner.space_beside_reserve();
        self.result.redundancy = self.tallies.sum();
        self.has_gaps = self.result.serving != nodes.responding;
        self
    }

    /// Adds what is known of the extents that were skipped because of a mark.
    pub(super) fn add_marked(&mut self, mark: ClusterMark, last: &ClusterCount) {
        self.relies_on_mark = true;
        let result = &mut self.result;
        result.tolerates = result.tolerates.min(mark.tolerates.into());
        result.named.extend(&result.serving);
        // Only a full count adds up the totals, so those of the last one stay.
        let now = result.redundancy;
        let full = |field: fn(Tally) -> u64| {
            let degraded =
                |it: Redundancy| field(it.reduced) + field(it.last_copy) + field(it.unreadable);
            let total = field(last.redundancy.full) + degraded(last.redundancy);
            total.saturating_sub(degraded(now)).max(field(now.full))
        };
        result.redundancy.full = Tally {
            objects: full(|it| it.objects),
            extents: full(|it| it.extents),
            bytes: full(|it| it.bytes),
        };
        result.lacks_space |= last.lacks_space && last.redundancy.is_full();
    }

    /// Whether nothing is left to do for these extents.
    pub(super) fn is_settled(&self) -> bool {
        self.work.is_empty()
            && self.result.redundancy.is_full()
            && !self.result.lacks_space
            && !self.has_gaps
    }
}
