//! Whether a drive has the same history as the others. One that was written to without them is
//! refused: taking it in would delete what only it has, or what only they have.

use std::path::{Path, PathBuf};

use crate::drive::log::recovery;
use crate::drive::pool::SegmentPool;
use crate::format::identity::Identity;
use crate::format::roster::{Roster, Slot};

/// Refuses drives of which some are from a copy of the store, and says which belong together.
pub(super) fn check_starts(newest: &Roster, drives: &[(PathBuf, Identity)]) -> Result<(), String> {
    let names = |are_foreign| {
        let some = drives.iter().filter(|(_, it)| newest.is_foreign(&it.roster) == are_foreign);
        some.map(|(root, _)| root.display().to_string()).collect::<Vec<_>>().join(", ")
    };
    Some(names(true))
        .filter(|it| !it.is_empty())
        .map_or(Ok(()), |it| Err(parted(&it, &names(false))))
}

/// Refuses a drive that has been written to without the drives of this roster.
pub(super) fn check_roster(roster: &Roster, root: &Path, own: &Identity) -> Result<(), String> {
    let slot = roster.slot(own.drive);
    let is_from_before =
        !own.roster.is_many() && own.roster.slot(own.drive).is_some() && roster.parity > 0;
    let went_on = own.roster.slot(own.drive).is_some_and(|slot| own.roster.counts(slot));
    let has_parted = match slot.map(|slot| roster.counts(slot)) {
        Some(true) => own.roster.has_left_one_of(roster),
        Some(false) => went_on && roster.has_parted_from(&own.roster),
        None => false,
    };
    if is_from_before || has_parted || roster.is_foreign(&own.roster) {
        return Err(parted_from(roster, root, slot));
    }
    Ok(())
}

/// Refuses a member whose log goes beyond the place at which the store went on without it. That
/// includes a store that was copied while it ran: both have the same starts up to there.
pub(super) fn check_log(roster: &Roster, pool: &SegmentPool) -> Result<(), String> {
    let left_at = roster.seat(pool.slot()).and_then(|seat| seat.left_at);
    if left_at.is_none() && pool.identity().roster.epoch.term >= roster.epoch.term {
        return Ok(());
    }
    let root = pool.paths().root();
    let (term, stated) =
        recovery::stated_by(pool).map_err(|it| format!("cannot read {}: {it}", root.display()))?;
    let missed = roster.starts.after(term).map(|start| start.sequence);
    if left_at == Some(0) || missed.chain(left_at).any(|sequence| stated > sequence) {
        return Err(parted_from(roster, root, Some(pool.slot())));
    }
    Ok(())
}

fn parted_from(roster: &Roster, root: &Path, own: Option<Slot>) -> String {
    let others = roster.names(roster.counted().filter(|slot| own != Some(*slot)));
    parted(&root.display().to_string(), &others)
}

fn parted(some: &str, others: &str) -> String {
    format!(
        "{some} and {others} have each been used without the other, and cannot be merged: move the \
         drives away that are not to count, and name empty folders in their place"
    )
}
