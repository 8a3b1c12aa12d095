//! Drops: one command deletes everything below a prefix, however much it is.
//!
//! A drop is a mark in the bucket's row: versions and uploads that are older than the mark no
//! longer exist, for reads and for commands, and their rows are swept ([`super::sweep`]). A drop up
//! to an earlier position keeps what was written after that position, so a request that is sent
//! again deletes nothing newer. Usually nothing was written since. Then the drop covers everything:
//! listings skip it in one step, and if it covers the whole bucket, the counters are reset at once.
//! Otherwise the counters shrink row by row with the sweep, because the total is not known in
//! advance.
//!
//! A drop does not look at what it hides, so a bucket with object lock rejects it. A drop from
//! before the lock was enabled is swept as usual: nothing that it hides can get a lock.

use coffer_types::{BucketId, ObjectKey};

use super::{LogPoint, Tables, sweep};
use crate::metadata::MetadataError;
use crate::metadata::command::{DropUpTo, Outcome};
use crate::metadata::rows::{BucketRow, DropMark, Left, ObjectRow, StatsRow, SweepRow};
use crate::metadata::tables::sweep_key;
use crate::planted::PlantedBug;

/// The most drops of a bucket that may be waiting for their sweeps.
const DROPS_MAX: usize = 16;

/// Deletes everything below a prefix that is older than this command.
pub(super) fn prefix(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    bucket: BucketId,
    prefix: &str,
) -> Result<Outcome, MetadataError> {
    let key = bucket.to_bytes();
    let Some(mut row) = tables.open_bucket(bucket)? else {
        return Ok(Outcome::NoBucket);
    };
    if row.lock.is_some() {
        return Ok(Outcome::BucketLocked);
    }
    if prefix.is_empty() {
        // This drop covers everything that earlier ones cover, and resets the counters.
        for mark in row.drops.drain(..) {
            tables.remove::<SweepRow>(&sweep_key(mark.at, 0));
        }
        let written = tables.get::<StatsRow>(&key)?.unwrap_or_default().written;
        tables.put(&key, &StatsRow { written, ..StatsRow::default() });
    }
    if row.drops.len() >= DROPS_MAX {
        return Ok(Outcome::TooManyDrops);
    }
    row.drops.push(DropMark { at: at.index, prefix: prefix.to_owned(), left: Left::Nothing });
    tables.put(&key, &row);
    sweep::begin(tables, at, (bucket, prefix, at.index), !prefix.is_empty());
    Ok(Outcome::Done)
}

/// Deletes everything below a prefix that is not newer than a position.
pub(super) fn up_to(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    asked: &DropUpTo,
) -> Result<Outcome, MetadataError> {
    let key = asked.bucket.to_bytes();
    let Some(mut row) = tables.open_bucket(asked.bucket)? else {
        return Ok(Outcome::NoBucket);
    };
    if row.lock.is_some() {
        return Ok(Outcome::BucketLocked);
    }
    // A drop reaches at most up to the command before it, whatever was requested.
    let last = at.index.saturating_sub(1);
    let is_planted = tables.planted.is(PlantedBug::DropBeyondMoment);
    let position = if is_planted { last } else { asked.up_to.min(last) };
    let mark =
        DropMark { at: at.index, prefix: asked.prefix.clone(), left: Left::Behind(position) };
    let is_gone = |other: &DropMark| other.covers(&mark.prefix) && other.before() >= mark.before();
    if row.drops.iter().any(is_gone) {
        return Ok(Outcome::Done);
    }
    let written = tables.get::<StatsRow>(&key)?.unwrap_or_default().written;
    if mark.before() == at.index || (asked.nothing_newer && written <= position) {
        return prefix(tables, at, asked.bucket, &asked.prefix);
    }
    if row.drops.len() >= DROPS_MAX {
        return Ok(Outcome::TooManyDrops);
    }
    sweep::begin(tables, at, (asked.bucket, &mark.prefix, mark.before()), true);
    row.drops.push(mark);
    tables.put(&key, &row);
    Ok(Outcome::Done)
}

/// Notes the first write below a dropped prefix. Listings can then no longer skip all that the drop
/// covers in one step.
pub(super) fn mark_written(
    tables: &mut Tables<'_, '_>,
    bucket: BucketId,
    row: &mut BucketRow,
    key: &ObjectKey,
) {
    let mut has_changed = false;
    let covering = row.drops.iter_mut().filter(|mark| mark.covers(key.as_str()));
    for mark in covering.filter(|mark| mark.left == Left::Nothing) {
        (mark.left, has_changed) = (Left::Newer, true);
    }
    if has_changed {
        tables.put(&bucket.to_bytes(), row);
    }
}

/// Whether a row of `objects` was deleted by a drop that keeps newer versions. Such a row is
/// counted as long as it exists, so a command that replaces it has to correct the counter.
pub(super) fn counts_row(row: &BucketRow, key: &ObjectKey, shown: Option<&ObjectRow>) -> bool {
    let mark = shown.and_then(|shown| row.hidden_by(key.as_str(), shown.version.0));
    mark.is_some_and(|mark| matches!(mark.left, Left::Behind(_)))
}

/// Removes the mark of a drop when its sweep is finished.
pub(super) fn unmark(
    tables: &mut Tables<'_, '_>,
    bucket: BucketId,
    at: u64,
) -> Result<(), MetadataError> {
    let key = bucket.to_bytes();
    if let Some(mut row) = tables.get::<BucketRow>(&key)? {
        row.drops.retain(|mark| mark.at != at);
        tables.put(&key, &row);
    }
    Ok(())
}
