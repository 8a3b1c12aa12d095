//! What follows for the roster once log, dumps and extents are where they should be.

use super::keepers;
use crate::drive::capacity;
use crate::drive::members::Members;
use crate::format::roster::{Roster, Slot};
use crate::ports::DriveError;
use crate::store::Store;

/// Applies [`update`] and makes the result durable.
pub(super) async fn commit_update(store: &Store) -> Result<(), DriveError> {
    let changed = store.drives().set().change(|members, roster| {
        update(store, members, roster);
        Ok(())
    });
    changed.await
}

/// Drives that have caught up count again, and those that nothing needs any more leave. It has to be
/// asked while the roster is locked: until then the log could go on with fewer copies.
fn update(store: &Store, members: &Members, roster: &mut Roster) {
    let mut new = roster.clone();
    for pool in members.targets() {
        new.seats[usize::from(pool.slot())].is_behind = false;
    }
    new.is_parity_held &= !may_release_parity(store, members);
    let parity = members.parity();
    new.parity = new.parity.max(parity);
    for slot in members.roster.slots() {
        let drive = new.drives[usize::from(slot)];
        if !may_leave(store, members, &new, slot) {
            continue;
        }
        if store.cluster().is_none_or(|cluster| cluster.topology().slot_of(drive).is_none()) {
            new.removed.push(drive);
        } else if store.extents().is_counted() {
            // Only the leader can tell that no upload names it. It ends the drain with the slot.
            new.seats[usize::from(slot)].is_draining = true;
        }
    }
    // A member's roster protects only its metadata, whatever the state of the shards.
    let is_counted = || store.cluster().is_some() || store.extents().is_counted();
    if new != *roster && keepers::have_all(store) && is_counted() {
        *roster = new;
    }
}

/// Whether a drive that is away is still waited for.
pub(super) fn is_awaited(store: &Store, members: &Members, slot: Slot) -> bool {
    let (now, since) =
        (store.world().clock.monotonic(), store.drives().absences().get(&slot).map(|it| it.since));
    !members.roster.is_draining(slot)
        && since.is_none_or(|since| now.saturating_sub(since) < store.local().heal_after)
}

/// Whether the store now has the space for the parity that was held back, or no longer wants it.
fn may_release_parity(store: &Store, members: &Members) -> bool {
    let Some(parity) = members.withheld_parity(&members.roster) else { return true };
    if members.away().next().is_some()
        || members.is_draining()
        || !store.extents().census().redundancy.is_full()
    {
        return false;
    }
    let drives = store.drives().serving();
    let stored = capacity::max_object_bytes(&drives, members.parity());
    capacity::affords_parity(&drives, stored, parity)
}

fn may_leave(store: &Store, members: &Members, roster: &Roster, slot: Slot) -> bool {
    let is_written = store.drive_ports().is_pinned(slot);
    // A backup may still need extents that have no row any more.
    let is_held = store.hold().as_ref().is_some_and(|hold| hold.released().is_none());
    let is_target = members.targets().any(|pool| pool.slot() == slot);
    let is_unverified = members.serves(slot) && !store.extents().is_metadata_verified();
    if is_written
        || is_held
        || is_target
        || is_unverified
        || store.extents().census().named.contains(&slot)
    {
        return false;
    }
    // Only a person may decide that fewer drives can be lost from now on.
    let mut without = Roster { parity: 0, ..roster.clone() };
    without.seats[usize::from(slot)].is_draining = true;
    roster.is_draining(slot)
        || (!is_awaited(store, members, slot)
            && members.parity_for(&without) >= members.parity_for(roster))
}
