//! Sweeps: the rows of what was deleted are removed in bounded steps.
//!
//! Drops ([`super::drop`]) are swept one after the other, oldest first, so that everything that an
//! earlier drop covers is gone before a later one is counted.
//!
//! A drop hides the oldest versions of a key. If it hides all of them, the newest one was the
//! current version, and the bucket counts it as an object, unless it is a delete marker. If newer
//! versions stayed, the table `objects` decides: a dropped version counts as an object as long as
//! it has a row there.

use std::ops::Bound;

use coffer_types::{BucketId, ObjectKey, PartNumber, UploadId, VersionSeq};

use super::events::Changed;
use super::version::release_bytes;
use super::{LogPoint, Tables, drop, extent, key_changed, upload};
use crate::metadata::MetadataError;
use crate::metadata::command::Outcome;
use crate::metadata::rows::{
    AliasRow, AttributesRow, BucketRow, NullRow, ObjectRow, Owner, PartRow, PartsSweep,
    PrefixSweep, Row, StatsRow, SweepRow, UploadRow, VersionRow,
};
use crate::metadata::tables::{
    PARTS, UPLOADS, VERSIONS, alias_key, object_key, parse_part_key, parse_sweep_key,
    parse_upload_key, parse_version_key, part_key, parts_prefix, sweep_key, upload_key,
    version_key, version_key_stem,
};
use crate::model::{BucketStats, EventKind, PartLayout};
use crate::planted::PlantedBug;

/// About how many rows change when one version is removed.
const ROWS_OF_VERSION: usize = 5;

/// Begins a sweep of everything below a prefix that is older than `before`, which is at most the
/// position of this command.
pub(super) fn begin(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    (bucket, prefix, before): (BucketId, &str, u64),
    counted: bool,
) {
    let sweep = SweepRow::Prefix(PrefixSweep {
        bucket,
        prefix: prefix.to_owned(),
        before,
        counted,
        after: None,
        versions_done: false,
        swept: BucketStats::default(),
    });
    tables.put(&sweep_key(at.index, 0), &sweep);
}

/// Begins a sweep of the parts that are kept under a position, except those in `keep`.
pub(super) fn begin_parts(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    bucket: BucketId,
    holder: u64,
    keep: PartLayout,
) {
    let sweep = SweepRow::Parts(PartsSweep { bucket, holder, keep, after: 0 });
    tables.put(&sweep_key(at.index, holder), &sweep);
}

/// One step of the oldest sweep.
pub(super) fn step(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    limit: u32,
) -> Result<Outcome, MetadataError> {
    let Some((key, row)) = tables.first::<SweepRow>(&[])? else {
        return Ok(Outcome::Swept { idle: true, prefix: None });
    };
    let limit = limit as usize;
    match row {
        SweepRow::Parts(mut sweep) => {
            let done = sweep_parts(tables, at, &mut sweep, limit)?;
            put_or_remove(tables, &key, (!done).then_some(SweepRow::Parts(sweep)));
            Ok(Outcome::Swept { idle: false, prefix: None })
        }
        SweepRow::Prefix(mut sweep) => {
            let asked = parse_sweep_key(&key).ok_or(MetadataError::Row { table: "sweeps" })?;
            let done = sweep_prefix(tables, at, &mut sweep, asked, limit)?;
            let prefix = Some((sweep.bucket, sweep.prefix.clone(), sweep.swept));
            if done {
                drop::unmark(tables, sweep.bucket, asked)?;
            }
            put_or_remove(tables, &key, (!done).then_some(SweepRow::Prefix(sweep)));
            Ok(Outcome::Swept { idle: false, prefix })
        }
    }
}

fn put_or_remove(tables: &mut Tables<'_, '_>, key: &[u8], row: Option<SweepRow>) {
    match row {
        Some(row) => tables.put(key, &row),
        None => tables.remove::<SweepRow>(key),
    }
}

/// Removes parts; returns whether none is left.
fn sweep_parts(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    sweep: &mut PartsSweep,
    limit: usize,
) -> Result<bool, MetadataError> {
    let PartsSweep { bucket, holder, .. } = *sweep;
    let from = part_key(bucket, holder, sweep.after);
    let prefix = parts_prefix(bucket, holder);
    let page = tables.page(PARTS, Bound::Excluded(&from), Some(&prefix), limit)?;
    let done = page.len() < limit;
    let mut changed = 0;
    for (key, value) in page {
        let damaged = MetadataError::Row { table: "parts" };
        let (.., number) = parse_part_key(&key).ok_or(damaged)?;
        if changed >= limit {
            return Ok(false);
        }
        sweep.after = number.get();
        if sweep.keep.find(number).is_none() {
            let row = PartRow::decode(&value)?;
            release_part(tables, at, sweep, number, &row)?;
            tables.remove::<PartRow>(&key);
            changed += 1 + 2 * row.extents.len();
        }
    }
    Ok(done)
}

fn release_part(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    sweep: &PartsSweep,
    number: PartNumber,
    row: &PartRow,
) -> Result<(), MetadataError> {
    let version = VersionSeq(sweep.holder);
    let holder = Owner { bucket: sweep.bucket, version, part: number.get() };
    extent::release(tables, at, &row.extents, holder)
}

/// Removes versions, then uploads; returns whether none is left. `asked` is the position of the
/// drop.
fn sweep_prefix(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    sweep: &mut PrefixSweep,
    asked: u64,
    limit: usize,
) -> Result<bool, MetadataError> {
    // The bucket may have been deleted since the drop, and then nothing says what it had.
    let settings = tables.get::<BucketRow>(&sweep.bucket.to_bytes())?;
    if sweep.versions_done {
        return sweep_uploads(tables, at, sweep, settings.as_ref(), limit);
    }
    let limit = limit.div_ceil(ROWS_OF_VERSION);
    let (mut gone, mut saved_bytes) = (BucketStats::default(), 0);
    let page = page(tables, VERSIONS, sweep, limit, version_key)?;
    if page.len() < limit {
        sweep.versions_done = true;
    }
    let has_attributes = settings.as_ref().is_none_or(|row| row.has_attributes);
    let (mut changed, mut last) = (0, sweep.after.take());
    for (row_key, value) in page {
        let damaged = MetadataError::Row { table: "versions" };
        let (key, seq) = parse_version_key(&row_key).ok_or(damaged)?;
        if seq.0 < sweep.before || tables.planted.is(PlantedBug::SweepBeyondDrop) {
            let row = VersionRow::decode(&value)?;
            let before = last.as_ref().filter(|(other, _)| *other == key);
            let was_newest = before.is_none_or(|(_, newer)| newer.0 > sweep.before);
            let was_shown = sweep_version(tables, at, sweep.bucket, &key, seq, &row)?;
            if has_attributes && tables.get::<AttributesRow>(&row_key)?.is_some() {
                tables.remove::<AttributesRow>(&row_key);
            }
            if let Some(settings) = &settings {
                key_changed(tables, at, sweep.bucket, settings, &key)?;
            }
            let hid_all = sweep.before == asked;
            note(&mut gone, &row, if hid_all { was_newest } else { was_shown });
            saved_bytes += row.saved_bytes();
            changed += row.extents.len();
        }
        last = Some((key, seq));
        if changed > limit * ROWS_OF_VERSION {
            // Many extents: the rest of the page is for the next step.
            sweep.versions_done = false;
            break;
        }
    }
    sweep.after = last.filter(|_| !sweep.versions_done);
    add(&mut sweep.swept, gone);
    if sweep.counted
        && let Some(mut stats) = tables.get::<StatsRow>(&sweep.bucket.to_bytes())?
    {
        subtract(&mut stats.counts, gone);
        stats.saved_bytes = stats.saved_bytes.saturating_sub(saved_bytes);
        tables.put(&sweep.bucket.to_bytes(), &stats);
    }
    Ok(false)
}

/// The next rows below the prefix, after those that the sweep has already done.
fn page(
    tables: &Tables<'_, '_>,
    table: crate::index::TableId,
    sweep: &PrefixSweep,
    limit: usize,
    key_of: impl Fn(BucketId, &[u8], VersionSeq) -> Vec<u8>,
) -> Result<Vec<super::Pair>, MetadataError> {
    let stem = version_key_stem(sweep.bucket, sweep.prefix.as_bytes());
    match &sweep.after {
        None => tables.page(table, Bound::Included(&stem), Some(&stem), limit),
        Some((key, seq)) => {
            let from = key_of(sweep.bucket, key.as_bytes(), *seq);
            tables.page(table, Bound::Excluded(&from), Some(&stem), limit)
        }
    }
}

/// Removes a version; returns whether it was the one that `objects` shows.
fn sweep_version(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    bucket: BucketId,
    key: &ObjectKey,
    seq: VersionSeq,
    row: &VersionRow,
) -> Result<bool, MetadataError> {
    release_bytes(tables, at, bucket, seq, row)?;
    tables.remove::<VersionRow>(&version_key(bucket, key.as_bytes(), seq));
    // The same id may have been imported again since the drop.
    if let Some(alias) = row.foreign_version.map(|name| alias_key(bucket, key.as_bytes(), name))
        && tables.get::<AliasRow>(&alias)?.is_some_and(|named| named.version == seq)
    {
        tables.remove::<AliasRow>(&alias);
    }
    let changed = Changed { bucket, key, seq, row };
    let key = object_key(bucket, key.as_bytes());
    let shown = tables.get::<ObjectRow>(&key)?;
    // If the key was written again since the drop, this event would seem to remove the new object.
    if !(row.null && shown.as_ref().is_some_and(|shown| shown.null && shown.version != seq)) {
        changed.record(tables, at, EventKind::Removed)?;
        changed.forget_times(tables)?;
    }
    let was_shown = shown.is_some_and(|shown| shown.version == seq);
    if was_shown {
        tables.remove::<ObjectRow>(&key);
    }
    if row.null && tables.get::<NullRow>(&key)?.is_some_and(|named| named.version == seq) {
        tables.remove::<NullRow>(&key);
    }
    Ok(was_shown)
}

fn note(gone: &mut BucketStats, row: &VersionRow, was_object: bool) {
    if row.delete_marker {
        gone.delete_markers += 1;
    } else {
        gone.objects += u64::from(was_object);
        gone.versions += 1;
        gone.bytes += row.size;
    }
}

fn add(sum: &mut BucketStats, more: BucketStats) {
    sum.objects += more.objects;
    sum.versions += more.versions;
    sum.delete_markers += more.delete_markers;
    sum.bytes += more.bytes;
}

fn subtract(sum: &mut BucketStats, less: BucketStats) {
    sum.objects = sum.objects.saturating_sub(less.objects);
    sum.versions = sum.versions.saturating_sub(less.versions);
    sum.delete_markers = sum.delete_markers.saturating_sub(less.delete_markers);
    sum.bytes = sum.bytes.saturating_sub(less.bytes);
}

/// Removes uploads that are older than the drop; returns whether none is left.
fn sweep_uploads(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    sweep: &mut PrefixSweep,
    settings: Option<&BucketRow>,
    limit: usize,
) -> Result<bool, MetadataError> {
    let as_upload = |bucket, key: &[u8], seq: VersionSeq| upload_key(bucket, key, UploadId(seq.0));
    let page = page(tables, UPLOADS, sweep, limit, as_upload)?;
    let done = page.len() < limit;
    for (row_key, value) in page {
        let damaged = MetadataError::Row { table: "uploads" };
        let (key, upload) = parse_upload_key(&row_key).ok_or(damaged)?;
        if upload.0 < sweep.before {
            let row = UploadRow::decode(&value)?;
            tables.remove::<UploadRow>(&row_key);
            begin_parts(tables, at, sweep.bucket, upload.0, PartLayout::default());
            if let Some(settings) = settings {
                key_changed(tables, at, sweep.bucket, settings, &key)?;
            }
            if sweep.counted {
                upload::count(tables, sweep.bucket, |bytes| bytes - row.bytes)?;
            }
        }
        sweep.after = Some((key, VersionSeq(upload.0)));
    }
    Ok(done)
}
