//! What should happen to one extent of a cluster, given its row and what the drives hold.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::nodes::Nodes;
use crate::background::cluster::MemberStore;
use crate::background::cluster::tolerance::{self, Tolerance};
use crate::background::mover::budget::{Reserve, SpaceBudget};
use crate::background::mover::plan::{Balance, Plan, Shards, Urgency};
use crate::extents::{Extent, Layout, Targets};
use crate::format::roster::Slot;
use crate::remote::DriveView;

/// The drives at one moment.
pub(super) struct Planner {
    /// In it, only the drives that respond serve.
    view: DriveView,
    /// `None` if nothing can be written.
    targets: Option<Targets>,
    /// Drives that have failed, and may return soon.
    awaited_drives: BTreeSet<Slot>,
    /// The drives of nodes that are silent, and may return soon.
    awaited_nodes: BTreeSet<Slot>,
    /// Whether a drive is silent that was neither replaced nor given up.
    pub(super) lacks_drives: bool,
    pub(super) budget: SpaceBudget,
}

impl Planner {
    pub(super) fn new(
        member: &MemberStore,
        nodes: &Nodes<'_>,
        silent_since: &BTreeMap<Slot, Duration>,
    ) -> Self {
        let mut view = DriveView::clone(&member.drives.view());
        let responding_nodes: BTreeSet<_> =
            nodes.responding.iter().filter_map(|slot| view.node_of(*slot)).collect();
        let mut awaited_drives = BTreeSet::new();
        let mut awaited_nodes = BTreeSet::new();
        let mut lacks_drives = false;
        let mut budget = SpaceBudget::default();
        for (slot, drive) in &mut view.drives {
            if nodes.responding.contains(slot) {
                budget.add_drive(*slot, drive.live_bytes, drive.free_bytes);
                continue;
            }
            drive.is_serving = false;
            drive.accepts_shards = false;
            let is_replaced = !member.cluster.is_up(drive.node)
                && view
                    .topology
                    .sharing_address(drive.node)
                    .any(|it| responding_nodes.contains(&it));
            if is_replaced || drive.is_draining {
                continue;
            }
            lacks_drives = true;
            let is_overdue = silent_since.get(slot).is_some_and(|since| {
                member.now().saturating_sub(*since) >= member.store.local().heal_after
            });
            if is_overdue {
                continue;
            }
            if responding_nodes.contains(&drive.node) {
                awaited_drives.insert(*slot);
            } else {
                awaited_nodes.insert(*slot);
            }
        }
        // Until three nodes vote, only the founder takes shards. Those on others must not go there.
        let may_move = view.topology.is_formed || view.topology.nodes.len() == 1;
        let targets = member.store.extents().targets_with(&view, &[]).ok().filter(|_| may_move);
        Self { view, targets, awaited_drives, awaited_nodes, lacks_drives, budget }
    }

    /// Repairs that add `growth` bytes may use the clients' reserve only if no missing drive can
    /// return, and they fit as a whole. In a full cluster there is no reserve to protect.
    pub(super) fn reserve_for(&self, growth: u64) -> Reserve {
        let Some(targets) = &self.targets else { return Reserve::Kept };
        let fits = growth <= targets.rooms.iter().map(|(_, free)| free).sum();
        if !self.lacks_drives && (fits || targets.is_full()) {
            Reserve::Usable
        } else {
            Reserve::Kept
        }
    }

    /// How many bytes repairs can add before they reach the clients' reserve.
    pub(super) fn space_beside_reserve(&self) -> u64 {
        let slots = self.targets.iter().flat_map(|targets| &targets.rooms);
        slots.map(|(slot, _)| self.budget.left(*slot, Reserve::Kept)).sum()
    }

    /// `None` if too few shards are whole.
    pub(super) fn tolerance(&self, shards: &Shards) -> Option<Tolerance> {
        let slots = shards.whole.iter().map(|(slot, _)| *slot);
        Some(Tolerance::new(&self.view, slots, shards.spare?))
    }

    fn tolerance_of(&self, layout: &Layout) -> Tolerance {
        Tolerance::new(&self.view, layout.drives.iter().copied(), layout.geometry.parity.into())
    }

    /// How many nodes the extents that are written from now on can lose.
    pub(super) fn nodes_tolerated_by_uploads(&self) -> usize {
        self.targets.as_ref().map_or(0, |targets| tolerance::of_uploads(&self.view, targets))
    }

    fn is_full(&self, tolerance: Tolerance) -> bool {
        tolerance.domains > 0 && tolerance.drives >= self.view.topology.parity.into()
    }

    pub(super) fn urgency(&self, shards: &Shards) -> Urgency {
        match self.tolerance(shards) {
            Some(tolerance) if self.is_full(tolerance) => Urgency::Safe,
            Some(Tolerance { drives: 1.., .. }) => Urgency::Reduced,
            _ => Urgency::LastCopy,
        }
    }

    /// How many shards of an extent are on drives that do not respond, but are still members.
    pub(super) fn out_of_reach(&self, extent: &Extent) -> usize {
        let drives = extent.layout.drives.iter().filter_map(|slot| self.view.drives.get(slot));
        drives.filter(|drive| !drive.is_serving).count()
    }

    pub(super) fn plan(
        &self,
        extent: &Extent,
        shards: &Shards,
        balance: &mut Balance,
        reserve: Reserve,
    ) -> Plan {
        let Some(targets) = self.targets.as_ref().filter(|_| !self.waits(extent, shards)) else {
            return Plan::Stay;
        };
        let is_whole = shards.whole.len() == extent.layout.drives.len();
        let fit = |layout| self.budget.fit(targets, extent, shards, &layout, reserve);
        let otherwise = match targets.mend(extent, &shards.whole).and_then(fit) {
            Some(same) if same == extent.layout && is_whole => Plan::Stay,
            Some(layout) if self.is_gain(extent, shards, &layout) => return Plan::Move(layout),
            Some(_) => Plan::Stay,
            None => Plan::NoRoom,
        };
        if !is_whole {
            return otherwise;
        }
        if !shards.strays.is_empty() {
            return Plan::Move(extent.layout.clone());
        }
        let keeps_tolerance = |layout: &Layout, to: Slot| {
            targets.rooms.iter().any(|(slot, _)| *slot == to)
                && self.budget.left(to, reserve) >= extent.shard_len()
                && targets.allows(layout)
                && self.tolerance_of(layout) >= self.tolerance_of(&extent.layout)
        };
        balance.shift_if(extent, keeps_tolerance).map_or(otherwise, Plan::Move)
    }

    /// Whether an extent is left alone until drives are back.
    fn waits(&self, extent: &Extent, shards: &Shards) -> bool {
        let drives = &extent.layout.drives;
        let count = |set: &BTreeSet<Slot>| drives.iter().filter(|slot| set.contains(slot)).count();
        let lacking = drives.len() - shards.whole.len();
        if lacking == 0 {
            // A layout that is chosen without a node may have to change again when it is back.
            return !self.awaited_nodes.is_empty() && self.urgency(shards) == Urgency::Safe;
        }
        // Even a last copy waits for a node. Otherwise a restart would recode everything.
        let on_nodes = count(&self.awaited_nodes);
        lacking == on_nodes
            || (lacking == on_nodes + count(&self.awaited_drives) && shards.spare > Some(0))
    }

    /// While too few drives respond for full redundancy, a move must not give up any.
    fn is_gain(&self, extent: &Extent, shards: &Shards, layout: &Layout) -> bool {
        let is_draining = |slot| self.view.drives.get(slot).is_some_and(|drive| drive.is_draining);
        let before = self.tolerance(shards);
        let after = self.tolerance_of(layout);
        self.is_full(after)
            || Some(after) > before
            || (Some(after) == before && extent.layout.drives.iter().any(is_draining))
    }
}
