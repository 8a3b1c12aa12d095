//! What follows for the roster once log, dumps and extents are where they should be.

use std::sync::Arc;

use super::plan::is_awaited;
use crate::background::keepers;
use crate::drive::members::Members;
use crate::format::roster::{Roster, Slot};
use crate::store::Store;

/// Drives that have caught up count again, and those that nothing needs any more leave. It has to be
/// asked while the roster is locked: until then the log could go on with fewer copies.
pub(super) fn update(store: &Store, members: &Members, roster: &mut Roster) {
    let mut new = roster.clone();
    for pool in members.targets() {
        new.seats[usize::from(pool.slot())].is_behind = false;
    }
    let parity = members.parity();
    new.parity = new.parity.max(parity);
    for slot in members.roster.slots() {
        if may_leave(store, members, &new, slot) {
            new.removed.push(new.drives[usize::from(slot)]);
        }
    }
    if new != *roster && keepers::have_all(store) && store.extents().is_counted() {
        *roster = new;
    }
}

fn may_leave(store: &Store, members: &Members, roster: &Roster, slot: Slot) -> bool {
    let is_written = store.drives().get(slot).is_some_and(|it| Arc::strong_count(&it.writers) > 1);
    // A backup may still need extents that have no row any more.
    let is_held = store.hold().as_ref().is_some_and(|hold| hold.released().is_none());
    let is_target = members.targets().any(|pool| pool.slot() == slot);
    if is_written || is_held || is_target || store.extents().census().named.contains(&slot) {
        return false;
    }
    // Only a person may decide that fewer drives can be lost from now on.
    let mut without = Roster { parity: 0, ..roster.clone() };
    without.seats[usize::from(slot)].is_draining = true;
    roster.is_draining(slot)
        || (!is_awaited(store, members, slot)
            && members.parity_for(&without) >= members.parity_for(roster))
}
