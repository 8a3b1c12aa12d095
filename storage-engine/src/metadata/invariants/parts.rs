//! Uploads and parts: each part belongs to an upload, to a version or to a sweep.

use std::collections::{BTreeMap, BTreeSet};

use coffer_types::{BucketId, PartNumber, VersionSeq};

use super::{VersionParts, Walk, bucket_of, rows};
use crate::metadata::MetadataError;
use crate::metadata::query;
use crate::metadata::rows::{
    CompletionDueRow, CompletionRow, Owner, PartRow, PartsSweep, Row, UploadRow,
};
use crate::metadata::tables::{completion_key, parse_part_key, parse_upload_key};

pub(super) fn check(walk: &mut Walk<'_>) -> Result<(), MetadataError> {
    let mut uploads = uploads(walk)?;
    // The stored size of each part, by holder and number.
    let mut found: BTreeMap<(BucketId, u64), BTreeMap<PartNumber, u64>> = BTreeMap::new();
    for row in query::with_prefix(walk.view, PartRow::TABLE, &[]) {
        let (key, value) = row?;
        let row = PartRow::decode(&value)?;
        let damaged = MetadataError::Row { table: "parts" };
        let (bucket, holder, number) = parse_part_key(&key).ok_or(damaged)?;
        let sum: u64 = row.extents.iter().map(|run| run.len).sum();
        if sum != row.stored_size {
            let text = format!("part {number} of {holder}: its extents have {sum} bytes");
            walk.findings.push(text);
        }
        let expected =
            || super::expected_stored_size(row.size, &row.transform, row.key_envelope.is_some());
        if row.transform.compressed().is_some() && expected() != Some(row.stored_size) {
            let text = format!("part {number} of {holder}: its index does not match its sizes");
            walk.findings.push(text);
        }
        let owner = Owner { bucket, version: VersionSeq(holder), part: number.get() };
        walk.hold(&row.extents, owner);
        match uploads.get_mut(&(bucket, holder)) {
            Some((_, found)) => *found += row.size,
            None if !belongs(walk, bucket, holder, number) => {
                walk.findings.push(format!("part {number} of {holder} belongs to nothing"));
            }
            None => {}
        }
        found.entry((bucket, holder)).or_default().insert(number, row.stored_size);
    }
    for ((_, upload), (said, found)) in uploads {
        if said != found {
            walk.findings.push(format!("upload {upload} says {said} bytes, it has {found}"));
        }
    }
    for (at, VersionParts { layout, stored_size }) in &walk.layouts {
        let size = |number| found.get(at).and_then(|parts| parts.get(&number)).ok_or(number);
        match layout.iter().map(|place| size(place.number)).sum::<Result<u64, _>>() {
            Ok(sum) if sum == *stored_size => {}
            Ok(sum) => walk
                .findings
                .push(format!("the parts of {} have {sum} of {stored_size} bytes", at.1)),
            Err(missing) => walk.findings.push(format!("part {missing} of {} is missing", at.1)),
        }
    }
    check_completions(walk)
}

/// Open uploads, each with the number of bytes that its row states, and 0 for the bytes found so
/// far.
#[allow(clippy::type_complexity)] // upload, stated bytes, found bytes
fn uploads(walk: &mut Walk<'_>) -> Result<BTreeMap<(BucketId, u64), (u64, u64)>, MetadataError> {
    let mut uploads = BTreeMap::new();
    for (row_key, row) in rows::<UploadRow>(walk.view)? {
        let bucket = bucket_of(&row_key)?;
        let damaged = MetadataError::Row { table: "uploads" };
        let (key, upload) = parse_upload_key(&row_key).ok_or(damaged)?;
        uploads.insert((bucket, upload.0), (row.bytes, 0));
        let hidden_by = walk.hidden_by(bucket, &key, upload.0);
        if hidden_by.is_none_or(|(_, sweep)| sweep.counted) {
            *walk.upload_bytes.entry(bucket).or_default() += row.bytes;
        }
    }
    Ok(uploads)
}

/// Whether a part belongs to a version, or waits to be swept.
fn belongs(walk: &Walk<'_>, bucket: BucketId, holder: u64, number: PartNumber) -> bool {
    let of_version = walk.layouts.get(&(bucket, holder));
    let of_sweep = |sweep: &PartsSweep| {
        (sweep.bucket, sweep.holder) == (bucket, holder)
            && sweep.after < number.get()
            && sweep.keep.find(number).is_none()
    };
    of_version.is_some_and(|parts| parts.layout.find(number).is_some())
        || walk.sweeps.iter().any(of_sweep)
}

/// Checks that there is a time for each remembered completion at which it is forgotten.
fn check_completions(walk: &mut Walk<'_>) -> Result<(), MetadataError> {
    let due = rows::<CompletionDueRow>(walk.view)?;
    let due: BTreeSet<_> =
        due.iter().map(|(_, due)| completion_key(due.bucket, due.upload)).collect();
    let known = rows::<CompletionRow>(walk.view)?;
    if !known.iter().map(|(key, _)| key).eq(due.iter()) {
        let text = format!("{} completions are remembered, {} are due", known.len(), due.len());
        walk.findings.push(text);
    }
    Ok(())
}
