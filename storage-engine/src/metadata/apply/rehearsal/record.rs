//! Records what the commands of a rehearsal do. For other commands, nothing here reads or writes.

use coffer_types::{BucketId, ObjectKey, VersionSeq};

use super::changes;
use crate::metadata::MetadataError;
use crate::metadata::apply::events::Changed;
use crate::metadata::apply::{LogPoint, Tables, tier};
use crate::metadata::rehearsal::{ChangesRow, SavedAttributes, UndoRow};
use crate::metadata::rows::Row;
use crate::metadata::tables::{ATTRIBUTES, EVENTS, version_key};

/// A bucket is opened.
pub(in crate::metadata::apply) fn opened(tables: &mut Tables<'_, '_>, bucket: BucketId) {
    if tables.rehearsed_since.is_some() {
        tables.put(&ChangesRow::key(bucket), &ChangesRow { is_new: true, ..ChangesRow::default() });
    }
}

/// An upload begins.
pub(in crate::metadata::apply) fn begun(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    bucket: BucketId,
    key: &ObjectKey,
) {
    if tables.rehearsed_since.is_some() {
        let row_key = version_key(bucket, key.as_bytes(), VersionSeq(at.index));
        tables.put(&UndoRow::key(&row_key), &UndoRow::Begun);
    }
}

/// A version or a delete marker is added.
pub(in crate::metadata::apply) fn written(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    bucket: BucketId,
    key: &ObjectKey,
) -> Result<(), MetadataError> {
    if tables.rehearsed_since.is_none() {
        return Ok(());
    }
    let row_key = version_key(bucket, key.as_bytes(), VersionSeq(at.index));
    replace(tables, bucket, &row_key, None, Some(&UndoRow::Written))
}

/// The attributes of a version are about to change.
pub(in crate::metadata::apply) fn changing(
    tables: &mut Tables<'_, '_>,
    version: Changed<'_>,
) -> Result<(), MetadataError> {
    if tables.rehearsed_since.is_none_or(|since| version.seq.0 > since) {
        return Ok(());
    }
    let row_key = version_key(version.bucket, version.key.as_bytes(), version.seq);
    if tables.get::<UndoRow>(&UndoRow::key(&row_key))?.is_some() {
        return Ok(());
    }
    let row = UndoRow::Changed(attributes(tables, &row_key, version)?);
    replace(tables, version.bucket, &row_key, None, Some(&row))
}

/// A version is about to be removed. Returns whether it must go on holding its bytes.
pub(in crate::metadata::apply) fn keeps_removed(
    tables: &mut Tables<'_, '_>,
    version: Changed<'_>,
) -> Result<bool, MetadataError> {
    let Some(since) = tables.rehearsed_since else { return Ok(false) };
    let row_key = version_key(version.bucket, version.key.as_bytes(), version.seq);
    let old = tables.get::<UndoRow>(&UndoRow::key(&row_key))?;
    if version.seq.0 > since {
        return replace(tables, version.bucket, &row_key, old.as_ref(), None).map(|()| false);
    }
    let new = UndoRow::Removed {
        version: version.row.encode(),
        attributes: match &old {
            Some(UndoRow::Changed(saved)) => saved.clone(),
            _ => attributes(tables, &row_key, version)?,
        },
        has_tier_work: tier::has_work(tables, version.row.class, &row_key)?,
    };
    replace(tables, version.bucket, &row_key, old.as_ref(), Some(&new)).map(|()| true)
}

fn attributes(
    tables: &Tables<'_, '_>,
    row_key: &[u8],
    version: Changed<'_>,
) -> Result<SavedAttributes, MetadataError> {
    let read = |table, key: &[u8]| tables.tx.get(table, key).map(|row| row.map(|it| it.to_vec()));
    let (attributes, times) = (read(ATTRIBUTES, row_key)?, read(EVENTS, &version.times_key())?);
    Ok(SavedAttributes { attributes, times })
}

/// Replaces the row for a key of `versions`, and keeps the bucket's counters in step.
pub(super) fn replace(
    tables: &mut Tables<'_, '_>,
    bucket: BucketId,
    row_key: &[u8],
    old: Option<&UndoRow>,
    new: Option<&UndoRow>,
) -> Result<(), MetadataError> {
    let mut counts = changes(tables, bucket)?.unwrap_or_default();
    if let Some(counter) = old.and_then(|row| counts.counter(row)) {
        *counter = counter.saturating_sub(1);
    }
    if let Some(counter) = new.and_then(|row| counts.counter(row)) {
        *counter += 1;
    }
    tables.put(&ChangesRow::key(bucket), &counts);
    match new {
        Some(row) => tables.put(&UndoRow::key(row_key), row),
        None => tables.remove::<UndoRow>(&UndoRow::key(row_key)),
    }
    Ok(())
}
