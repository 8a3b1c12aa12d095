//! Whether a drive has the same history as the others. One that was written to without them is
//! refused: taking it in would delete what only it has, or what only they have.

use std::io;
use std::path::Path;

use crate::drive::layout;
use crate::drive::log::recovery;
use crate::drive::pool::SegmentPool;
use crate::format::identity::Identity;
use crate::format::roster::Roster;

/// Whether the roster of a drive shows that it went on without the drives of this one.
pub(super) fn has_parted(roster: &Roster, own: &Identity) -> bool {
    let is_foreign = roster.is_foreign(&own.roster);
    let Some(slot) = roster.slot(own.drive).filter(|slot| roster.has(*slot)) else {
        return is_foreign;
    };
    let own_slot = own.roster.slot(own.drive);
    let is_from_before = !own.roster.is_many() && own_slot.is_some() && roster.parity > 0;
    let went_on = if roster.counts(slot) {
        own.roster.has_left_one_of(roster)
    } else {
        own_slot.is_some_and(|slot| own.roster.counts(slot)) && roster.has_parted_from(&own.roster)
    };
    is_foreign || is_from_before || went_on
}

/// Whether the log of a member goes beyond the place at which the store went on without it. That
/// includes a store that was copied while it ran: both have the same starts up to there. Blocks.
pub(super) fn goes_beyond(roster: &Roster, pool: &SegmentPool) -> Result<bool, String> {
    let left_at = roster.seat(pool.slot()).and_then(|seat| seat.left_at);
    let own_epoch = pool.identity().roster.epoch;
    let seen = own_epoch.term;
    if left_at.is_none() && seen >= roster.epoch.term {
        return Ok(false);
    }
    // A drive gets the roster that says where it was left only after it has passed this check, so
    // any later log on it is the store's own.
    if own_epoch == roster.epoch {
        return Ok(false);
    }
    // It may have had no copy of the log, but a stop tells every drive where that ends.
    let end = layout::known_end(&*pool.world().file_system, pool.paths()).unwrap_or(0);
    if roster.starts.after(seen).any(|start| end > start.sequence) {
        return Ok(true);
    }
    let unread =
        |error: io::Error| format!("cannot read {}: {error}", pool.paths().root().display());
    let (term, stated) = recovery::stated_by(pool).map_err(unread)?;
    let missed = roster.starts.after(term).map(|start| start.sequence);
    Ok(left_at == Some(0) || missed.chain(left_at).any(|sequence| stated > sequence))
}

/// Refuses drives if some of them have parted from the others, and says which belong together.
pub(super) fn check<'a>(drives: impl IntoIterator<Item = (&'a Path, bool)>) -> Result<(), String> {
    let mut sides = [Vec::new(), Vec::new()];
    for (root, has_parted) in drives {
        sides[usize::from(has_parted)].push(root.display().to_string());
    }
    let [others, some] = sides.map(|side| side.join(", "));
    if some.is_empty() { Ok(()) } else { Err(refusal(&some, &others)) }
}

pub(super) fn refusal(some: &str, others: &str) -> String {
    format!(
        "the drives ({some}) and the drives ({others}) have each been used without the other, and \
         cannot be merged: move those away that are not to count, and name empty directories in their \
         place"
    )
}
