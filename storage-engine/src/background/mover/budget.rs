//! The space that moves may take. Pure, and shared by the rebalancers of a machine and a cluster.
//!
//! A rebuild puts the data of missing drives on the others, mostly with a less efficient geometry.
//! It stops at a reserve for clients: if it filled the drives, the repair would cause the outage.

use std::collections::BTreeMap;

use super::plan::{Move, Shards};
use crate::extents::{Extent, Layout, Targets};
use crate::format::roster::Slot;

/// A drive is close to its limit if this many steps like the last one would reach it.
const CLOSE_STEPS: u64 = 32;

/// How much of a drive's space for shards a rebuild may fill.
pub(crate) fn rebuild_limit(size: u64) -> u64 {
    size - size / 5
}

/// Whether a move leaves the clients' reserve free.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Reserve {
    Kept,
    #[default]
    Usable,
}

impl Reserve {
    /// While missing drives may return, a restore from a backup can wait for their space.
    pub(crate) fn for_restore(lacks_drives: bool) -> Self {
        if lacks_drives { Self::Kept } else { Self::Usable }
    }
}

#[derive(Clone, Copy)]
struct DriveBudget {
    live: u64,
    free: u64,
    spent: u64,
}

impl DriveBudget {
    fn left(self, reserve: Reserve) -> u64 {
        let size = self.live + self.free;
        let limit = if reserve == Reserve::Kept { rebuild_limit(size) } else { size };
        limit.saturating_sub(self.live + self.spent)
    }
}

/// The space of all drives during one step. What a move releases counts only once it is compacted.
#[derive(Default)]
pub(crate) struct SpaceBudget(BTreeMap<Slot, DriveBudget>);

impl SpaceBudget {
    pub(crate) fn add_drive(&mut self, slot: Slot, live: u64, free: u64) {
        self.0.insert(slot, DriveBudget { live, free, spent: 0 });
    }

    pub(crate) fn left(&self, slot: Slot, reserve: Reserve) -> u64 {
        self.0.get(&slot).map_or(0, |drive| drive.left(reserve))
    }

    /// `wanted` if its new shards fit, or else the same geometry on other drives. If a better geometry
    /// does not fit, the extent is still repaired or moved in the one that it has.
    pub(crate) fn fit(
        &self,
        targets: &Targets,
        extent: &Extent,
        shards: &Shards,
        wanted: &Layout,
        reserve: Reserve,
    ) -> Option<Layout> {
        self.fit_geometry(targets, extent, shards, wanted, reserve).or_else(|| {
            let old = Some(extent.layout.geometry).filter(|old| old.parity == targets.parity)?;
            let layout = targets.fill(old, extent.id, &shards.whole)?;
            self.fit_geometry(targets, extent, shards, &layout, reserve)
                .filter(|layout| layout.shards().any(|shard| !shards.whole.contains(&shard)))
        })
    }

    fn fit_geometry(
        &self,
        targets: &Targets,
        extent: &Extent,
        shards: &Shards,
        wanted: &Layout,
        reserve: Reserve,
    ) -> Option<Layout> {
        let has_space = |slot| {
            // A drive that releases an outdated shard afterwards only borrows from the reserve.
            let has_stray = shards.strays.iter().any(|(holder, _)| *holder == slot);
            let reserve = if has_stray { Reserve::Usable } else { reserve };
            self.left(slot, reserve) >= wanted.geometry.shard_len(extent.len)
        };
        if growing_drives(extent, wanted).all(has_space) {
            return Some(wanted.clone());
        }
        let mut targets = targets.clone();
        targets.rooms.retain(|(slot, _)| has_space(*slot));
        targets.fill(wanted.geometry, extent.id, &shards.whole)
    }

    /// Places an extent whose bytes come from a backup, and spends the space. `None` if it does not fit.
    pub(crate) fn plan_restore<'a>(
        &mut self,
        targets: &Targets,
        extent: &'a Extent,
        shards: Shards,
        reserve: Reserve,
    ) -> Option<Move<'a>> {
        let wanted = targets.mend(extent, &shards.whole)?;
        let to = self.fit(targets, extent, &shards, &wanted, reserve)?;
        self.spend(extent, &to);
        Some(Move { extent, to, shards })
    }

    pub(crate) fn spend(&mut self, extent: &Extent, to: &Layout) {
        for slot in growing_drives(extent, to) {
            self.0.entry(slot).and_modify(|drive| drive.spent += to.geometry.shard_len(extent.len));
        }
    }

    /// Whether the next step needs figures that include this one.
    pub(crate) fn is_close_to_limit(&self, reserve: Reserve) -> bool {
        self.0.values().any(|drive| drive.left(reserve) < CLOSE_STEPS * drive.spent)
    }
}

/// The drives that gain a shard. One that is repaired in place takes no additional space.
fn growing_drives(extent: &Extent, to: &Layout) -> impl Iterator<Item = Slot> {
    to.shards().filter(|new| extent.layout.shards().all(|old| old != *new)).map(|(slot, _)| slot)
}

#[cfg(test)]
mod tests {
    use coffer_types::{ExtentId, GroupId, WriterEpoch};

    use super::*;
    use crate::format::geometry::Geometry;
    use crate::limits::Limits;

    #[test]
    fn a_copy_is_rebuilt_if_a_wider_geometry_does_not_fit() {
        let copies = |other| Layout { geometry: Geometry::new(1, 1, 64), drives: vec![0, other] };
        let id = ExtentId { epoch: WriterEpoch(1), counter: 1 };
        let extent = Extent { group: GroupId(1), id, len: 4 << 20, crc64: 0, layout: copies(9) };
        let whole = extent.layout.shards().take(1).collect();
        let shards = Shards { whole, strays: Vec::new(), spare: Some(0) };
        let free = vec![(0, 1 << 20), (1, 1 << 20), (2, 200 << 20)];
        let targets = Targets::new(1, vec![0, 1, 2], free, &Limits::for_drive(1 << 40));
        let mut budget = SpaceBudget::default();
        for (slot, free) in &targets.rooms {
            budget.add_drive(*slot, 0, *free);
        }

        let wider = targets.mend(&extent, &shards.whole).expect("all drives take shards");
        assert_eq!(budget.fit_geometry(&targets, &extent, &shards, &wider, Reserve::Usable), None);
        assert_eq!(
            budget.fit(&targets, &extent, &shards, &wider, Reserve::Usable),
            Some(copies(2))
        );
    }

    #[test]
    fn a_rebuild_uses_other_drives_and_then_stops_at_the_reserve() {
        let copies = |other| Layout { geometry: Geometry::new(1, 1, 64), drives: vec![0, other] };
        let id = ExtentId { epoch: WriterEpoch(1), counter: 1 };
        let extent = Extent { group: GroupId(1), id, len: 10, crc64: 0, layout: copies(1) };
        let whole = extent.layout.shards().take(1).collect();
        let shards = Shards { whole, strays: Vec::new(), spare: Some(0) };
        let free = vec![(2, 40), (3, 35)];
        let targets = Targets::new(1, vec![0, 2, 3], free, &Limits::for_drive(1 << 40));
        let mut budget = SpaceBudget::default();
        budget.add_drive(2, 60, 40);
        budget.add_drive(3, 65, 35);

        let mut receivers = Vec::new();
        while let Some(to) = budget.fit(&targets, &extent, &shards, &copies(2), Reserve::Kept) {
            budget.spend(&extent, &to);
            receivers.push(to.drives[1]);
        }
        assert_eq!(receivers, [2, 2, 3]);
        let fit = |to, reserve| budget.fit(&targets, &extent, &shards, &copies(to), reserve);
        assert_eq!(fit(2, Reserve::Usable), Some(copies(2)));
        assert_eq!(fit(1, Reserve::Kept), Some(copies(1)), "a repair in place");
        let returned = Shards { strays: vec![(2, 7)], ..shards };
        assert!(budget.fit(&targets, &extent, &returned, &copies(2), Reserve::Kept).is_some());
    }
}
