//! Uploads in parts: a row while one is open, a row for each part, and a version at the end.
//!
//! Parts hold their extents under the position of the upload. A completion leaves them there, so it
//! costs the same for every number of parts.

use std::ops::Bound;

use coffer_types::{BucketId, ObjectKey, Timestamp, UploadId, VersionSeq};

use super::attributes::Extras;
use super::{LogPoint, Tables, copy, drop, extent, key_changed, quota, rehearsal, sweep};
use crate::metadata::MetadataError;
use crate::metadata::apply::version::Change;
use crate::metadata::command::{Completion, NewPart, NewUpload, Outcome, PartBytes};
use crate::metadata::rows::{
    BucketRow, CompletionDueRow, CompletionRow, ExtentRun, Owner, PartRow, PartsRef, Row, StatsRow,
    UploadRow, VersionRow,
};
use crate::metadata::tables::{COMPLETIONS_DUE, completion_key, part_key, upload_key};
use crate::model::{PartLayout, VersionName};

/// An open upload with what its commands need.
struct Open {
    key: Vec<u8>,
    row: UploadRow,
    settings: BucketRow,
}

/// The open upload of an open bucket.
fn find(
    tables: &Tables<'_, '_>,
    bucket: BucketId,
    key: &ObjectKey,
    upload: UploadId,
) -> Result<Result<Open, Outcome>, MetadataError> {
    let Some(settings) = tables.open_bucket(bucket)? else {
        return Ok(Err(Outcome::NoBucket));
    };
    if upload.0 <= settings.floor(key) {
        return Ok(Err(Outcome::NoUpload));
    }
    let key = upload_key(bucket, key.as_bytes(), upload);
    let row = tables.get::<UploadRow>(&key)?;
    Ok(row.map(|row| Open { key, row, settings }).ok_or(Outcome::NoUpload))
}

/// Begins an upload.
pub(super) fn begin(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    new: &NewUpload,
    extras: Extras<'_>,
) -> Result<Outcome, MetadataError> {
    let Some(mut settings) = tables.open_bucket(new.bucket)? else {
        return Ok(Outcome::NoBucket);
    };
    if let Err(outcome) = extras.check(&settings) {
        return Ok(outcome);
    }
    drop::mark_written(tables, new.bucket, &mut settings, &new.key);
    change_stats(tables, new.bucket, |stats| stats.written = at.index)?;
    rehearsal::begun(tables, at, new.bucket, &new.key);
    let upload = UploadId(at.index);
    let row = UploadRow {
        initiated: at.times.clock,
        headers: new.headers.clone(),
        user_metadata: new.user_metadata.clone(),
        checksum: new.checksum,
        changed: at.index,
        bytes: 0,
        class: new.class,
        attributes: extras.row(at),
        key_envelope: extras.envelope(),
    };
    tables.put(&upload_key(new.bucket, new.key.as_bytes(), upload), &row);
    key_changed(tables, at, new.bucket, &settings, &new.key)?;
    Ok(Outcome::UploadBegun { upload })
}

/// Commits a part. It replaces an earlier part with the same number.
pub(super) fn put_part(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    part: &NewPart,
    extras: Extras<'_>,
) -> Result<Outcome, MetadataError> {
    let mut upload = match find(tables, part.bucket, &part.key, part.upload)? {
        Ok(open) => open,
        Err(outcome) => return Ok(refuse(tables, at, part, outcome)),
    };
    let runs = match runs(tables, part)? {
        Ok(runs) => runs,
        Err(outcome) => return Ok(refuse(tables, at, part, outcome)),
    };
    let key = part_key(part.bucket, part.upload.0, part.number.get());
    let replaced = tables.get::<PartRow>(&key)?;
    let gone = replaced.as_ref().map_or(0, |row| row.size);
    let growth = || Ok(part.size.saturating_sub(gone));
    if let Some(outcome) = quota::rejection(tables, part.bucket, &upload.settings, growth)? {
        return Ok(refuse(tables, at, part, outcome));
    }
    let holder =
        Owner { bucket: part.bucket, version: VersionSeq(part.upload.0), part: part.number.get() };
    let old = replaced.as_ref().map_or(&[][..], |row| &row.extents);
    match &part.bytes {
        PartBytes::New(extents) => {
            for new in extents {
                extent::adopt(tables, new, holder);
            }
            extent::release(tables, at, old, holder)?;
        }
        PartBytes::Copied { .. } => extent::exchange(tables, at, old, &runs, holder)?,
    }
    let row = PartRow {
        size: part.size,
        stored_size: extras.stored_size(part.size),
        modified: at.times.clock,
        etag: part.etag.clone(),
        crc64: part.crc64,
        checksums: part.checksums.clone(),
        extents: runs,
        transform: extras.transform(),
        key_envelope: extras.envelope(),
        frame_len: 0,
    };
    tables.put(&key, &row);
    upload.row.changed = at.index;
    upload.row.bytes = upload.row.bytes - gone + part.size;
    tables.put(&upload.key, &upload.row);
    count(tables, part.bucket, |bytes| bytes - gone + part.size)?;
    Ok(Outcome::PartPut { modified: at.times.clock })
}

fn refuse(tables: &mut Tables<'_, '_>, at: LogPoint, part: &NewPart, outcome: Outcome) -> Outcome {
    if let PartBytes::New(extents) = &part.bytes {
        extent::refuse(tables, at, extents);
    }
    outcome
}

fn runs(
    tables: &Tables<'_, '_>,
    part: &NewPart,
) -> Result<Result<Vec<ExtentRun>, Outcome>, MetadataError> {
    match &part.bytes {
        PartBytes::New(extents) => Ok(Ok(extents.iter().map(extent::whole).collect())),
        PartBytes::Copied { source, first } => copy::range(tables, source, *first, part.size),
    }
}

/// Changes the bytes that a bucket counts for its uploads.
pub(super) fn count(
    tables: &mut Tables<'_, '_>,
    bucket: BucketId,
    change: impl FnOnce(u64) -> u64,
) -> Result<(), MetadataError> {
    change_stats(tables, bucket, |stats| stats.multipart_bytes = change(stats.multipart_bytes))
}

fn change_stats(
    tables: &mut Tables<'_, '_>,
    bucket: BucketId,
    change: impl FnOnce(&mut StatsRow),
) -> Result<(), MetadataError> {
    let key = bucket.to_bytes();
    if let Some(mut stats) = tables.get::<StatsRow>(&key)? {
        change(&mut stats);
        tables.put(&key, &stats);
    }
    Ok(())
}

/// An upload becomes a version of its key, and the result is remembered.
pub(super) fn complete(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    completion: &Completion,
    extras: Extras<'_>,
) -> Result<Outcome, MetadataError> {
    let outcome = complete_as(tables, at, completion, &completion.key, extras)?;
    if let Outcome::Put { version, versioned, .. } = outcome {
        remember(tables, at, completion, extras, version, versioned);
    }
    Ok(outcome)
}

/// An upload becomes a version of any key.
pub(super) fn complete_as(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    completion: &Completion,
    key: &ObjectKey,
    extras: Extras<'_>,
) -> Result<Outcome, MetadataError> {
    let Completion { bucket, upload, .. } = completion;
    let open = match find(tables, *bucket, &completion.key, *upload)? {
        Ok(open) => open,
        Err(outcome) => return Ok(outcome),
    };
    if open.row.changed != completion.changed {
        return Ok(Outcome::UploadChanged);
    }
    let Some(mut change) = Change::begin(tables, at, *bucket, key)? else {
        return Ok(Outcome::NoBucket);
    };
    if let Err(outcome) = change.admit(&completion.condition, extras) {
        return Ok(outcome);
    }
    let size = completion.layout.size();
    change.stats.multipart_bytes -= open.row.bytes;
    tables.remove::<UploadRow>(&open.key);
    if *key != completion.key {
        key_changed(tables, at, *bucket, &open.settings, &completion.key)?;
    }
    if completion.leaves_parts {
        let keep = completion.layout.clone();
        sweep::begin_parts(tables, at, *bucket, upload.0, keep);
    }
    let row = VersionRow {
        class: open.row.class,
        size,
        stored_size: extras.stored_size(size),
        etag: completion.etag.clone(),
        headers: open.row.headers,
        user_metadata: open.row.user_metadata,
        checksums: completion.checksums.clone(),
        checksum_kind: completion.checksum_kind,
        parts: Some(PartsRef { holder: upload.0, layout: completion.layout.clone() }),
        transform: extras.transform(),
        key_envelope: extras.envelope(),
        ..VersionRow::empty(extras.date(at))
    };
    change.named(extras.imported).commit(
        tables,
        row,
        extras.row(at).or(open.row.attributes),
        extras,
    )
}

fn remember(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    completion: &Completion,
    extras: Extras<'_>,
    version: VersionName,
    versioned: bool,
) {
    let Completion { bucket, upload, .. } = *completion;
    let row = CompletionRow {
        key: completion.key.clone(),
        list: completion.list,
        version,
        versioned,
        etag: completion.etag.clone(),
        size: completion.layout.size(),
        checksums: completion.checksums.clone(),
        checksum_kind: completion.checksum_kind,
        parts: completion.layout.count(),
        key_envelope: extras.envelope(),
    };
    tables.put(&completion_key(bucket, upload), &row);
    let due =
        Timestamp::from_millis(at.times.log.as_millis().saturating_add(completion.remember_ms));
    tables.put(&at.index.to_be_bytes(), &CompletionDueRow { bucket, upload, due });
}

/// Forgets completions whose time has come.
pub(super) fn forget(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    limit: u32,
) -> Result<Outcome, MetadataError> {
    let rows = tables.page(COMPLETIONS_DUE, Bound::Unbounded, None, limit as usize)?;
    for (key, value) in rows {
        let due = CompletionDueRow::decode(&value)?;
        if due.due > at.times.log {
            break;
        }
        tables.remove::<CompletionDueRow>(&key);
        tables.remove::<CompletionRow>(&completion_key(due.bucket, due.upload));
    }
    Ok(Outcome::Done)
}

/// Removes an upload; its parts are swept.
pub(super) fn abort(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    bucket: BucketId,
    key: &ObjectKey,
    upload: UploadId,
) -> Result<Outcome, MetadataError> {
    match find(tables, bucket, key, upload)? {
        Ok(open) => {
            tables.remove::<UploadRow>(&open.key);
            count(tables, bucket, |bytes| bytes - open.row.bytes)?;
            sweep::begin_parts(tables, at, bucket, upload.0, PartLayout::default());
            key_changed(tables, at, bucket, &open.settings, key)?;
            Ok(Outcome::Done)
        }
        Err(outcome) => Ok(outcome),
    }
}
