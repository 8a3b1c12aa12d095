//! The count of a start after a crash, for the extents that no redundancy mark covers.

use coffer_types::{ExtentId, GroupId};

use super::plan::{Situation, Urgency};
use crate::extents::{Census, Extent, Redundancy, Tally};
use crate::planted::PlantedBug;
use crate::store::Store;

/// Publishes full redundancy if these extents have it, and returns whether it did. No request or
/// background job may have begun. Blocks.
pub(crate) async fn count_unmarked(store: &Store, mut extents: Vec<(GroupId, ExtentId)>) -> bool {
    let members = store.drive_ports().members().clone();
    // Taken first, so that a drive that fails from here on invalidates the count.
    let stamp = members.stamp();
    if !members.is_stable() {
        return false;
    }
    if store.limits().planted.is(PlantedBug::ExtentsAfterMarkSkipped) {
        extents.clear();
    }
    let situation = Situation::of(store);
    for (group, id) in extents {
        let Ok(extent) = Extent::get(&store.view(group), group, id) else { return false };
        if let Some(extent) = extent
            && situation.urgency(&situation.shards(&extent).await) != Urgency::Safe
        {
            return false;
        }
    }
    let Ok(extents) = store.stored_extents() else { return false };
    *store.extents().census() = Census {
        stamp: Some(stamp),
        redundancy: Redundancy {
            full: Tally { extents, ..Tally::default() },
            ..Redundancy::default()
        },
        // No drive may leave before a full count has shown that no row names it.
        named: members.roster.slots().collect(),
        // A pass in the background completes the totals, and finds what an interrupted move has left.
        has_work: true,
        is_restored: true,
        ..Census::default()
    };
    true
}
