//! Undoes a rehearsal in bounded steps: its versions and uploads, then the completions that it
//! remembers, then its buckets. All invariants hold after each step.

use std::ops::Bound;

use coffer_types::{BucketId, UploadId};

use super::record;
use crate::metadata::MetadataError;
use crate::metadata::apply::events::Changed;
use crate::metadata::apply::version::Change;
use crate::metadata::apply::{LogPoint, Tables, bucket, drop, tier, upload};
use crate::metadata::rehearsal::{
    ChangesRow, RehearsalRow, SavedAttributes, UndoRow, changes, place, undo_rows,
};
use crate::metadata::rows::{BucketRow, CompletionDueRow, CompletionRow, Row, VersionRow};
use crate::metadata::tables::{ATTRIBUTES, COMPLETIONS_DUE, EVENTS, completion_key};

/// About how many rows change when one is undone, without those of extents.
const ROWS_OF_CHANGE: usize = 8;

/// Returns whether the rehearsal is over.
pub(super) fn step(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    since: u64,
    limit: usize,
) -> Result<bool, MetadataError> {
    let has_worked = undo_changes(tables, at, limit)?
        || forget_completions(tables, since, limit)?
        || forget_buckets(tables, at, limit)?;
    if !has_worked {
        tables.remove::<RehearsalRow>(RehearsalRow::KEY);
    }
    Ok(!has_worked)
}

/// Returns whether there were any, as do the two other phases.
fn undo_changes(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    limit: usize,
) -> Result<bool, MetadataError> {
    let page = undo_rows(&*tables.tx).take(limit / ROWS_OF_CHANGE + 1);
    let (page, mut changed) = (page.collect::<Result<Vec<_>, _>>()?, 0);
    for (row_key, row) in &page {
        changed += ROWS_OF_CHANGE + 2 * undo(tables, at, row_key, row)?;
        if changed >= limit {
            break;
        }
    }
    Ok(!page.is_empty())
}

/// Returns how many runs of extents it has released.
fn undo(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    row_key: &[u8],
    row: &UndoRow,
) -> Result<usize, MetadataError> {
    let (bucket, key, seq) = place(row_key)?;
    record::replace(tables, bucket, row_key, Some(row), None)?;
    // The rehearsal may have dropped what it wrote, and deleted its bucket.
    let Some(change) = Change::begin(tables, at, bucket, &key)? else { return Ok(0) };
    let stored = tables.get::<VersionRow>(row_key)?;
    match row {
        UndoRow::Written => {
            change.erase(tables, seq)?;
            return Ok(stored.map_or(0, |row| row.extents.len()));
        }
        UndoRow::Begun => _ = upload::abort(tables, at, bucket, &key, UploadId(seq.0))?,
        UndoRow::Changed(saved) => {
            if let Some(row) = &stored {
                restore(tables, row_key, Changed { bucket, key: &key, seq, row }, saved);
                change.finish(tables)?;
            }
        }
        UndoRow::Removed { version, attributes, has_tier_work } => {
            let row = &VersionRow::decode(version)?;
            restore(tables, row_key, Changed { bucket, key: &key, seq, row }, attributes);
            change.reinstate(tables, seq, row)?;
            if *has_tier_work {
                tier::resume(tables, at, row.class, row_key)?;
            }
        }
    }
    Ok(0)
}

fn restore(
    tables: &mut Tables<'_, '_>,
    row_key: &[u8],
    version: Changed<'_>,
    SavedAttributes { attributes, times }: &SavedAttributes,
) {
    let times_key = version.times_key();
    for (table, key, row) in [(ATTRIBUTES, row_key, attributes), (EVENTS, &*times_key, times)] {
        match row {
            Some(bytes) => tables.tx.put(table, key, bytes),
            None => tables.tx.remove(table, key),
        }
    }
}

/// A repeated request must not be told that its version exists.
fn forget_completions(
    tables: &mut Tables<'_, '_>,
    since: u64,
    limit: usize,
) -> Result<bool, MetadataError> {
    let page = tables.page(COMPLETIONS_DUE, Bound::Excluded(&since.to_be_bytes()), None, limit)?;
    for (key, value) in &page {
        let CompletionDueRow { bucket, upload, .. } = CompletionDueRow::decode(value)?;
        tables.remove::<CompletionDueRow>(key);
        tables.remove::<CompletionRow>(&completion_key(bucket, upload));
    }
    Ok(!page.is_empty())
}

fn forget_buckets(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    limit: usize,
) -> Result<bool, MetadataError> {
    let page = changes(&*tables.tx).take(limit).collect::<Result<Vec<_>, _>>()?;
    for (bucket, row) in &page {
        tables.remove::<ChangesRow>(&ChangesRow::key(*bucket));
        if row.is_new {
            // A command can begin only one sweep of a prefix.
            return seal(tables, at, *bucket).map(|()| true);
        }
    }
    Ok(!page.is_empty())
}

/// Seals a bucket that has no versions left, but may still count some that await their sweep.
fn seal(tables: &mut Tables<'_, '_>, at: LogPoint, id: BucketId) -> Result<(), MetadataError> {
    if let Some(row) = tables.open_bucket(id)?.filter(|row| !row.drops.is_empty()) {
        tables.put(&id.to_bytes(), &BucketRow { lock: None, ..row });
        drop::prefix(tables, at, id, "")?;
    }
    bucket::seal(tables, at, id).map(|_| ())
}
