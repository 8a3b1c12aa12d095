//! Which versions damaged bytes belong to, and how reports name them.

use std::collections::BTreeMap;

use coffer_types::{BucketId, BucketName, ExtentId};

use super::{bucket_name, get, parts_after, stored_runs, with_prefix};
use crate::damage::DamagedVersion;
use crate::index::IndexView;
use crate::metadata::MetadataError;
use crate::metadata::rehearsal::{UndoRow, undo_rows};
use crate::metadata::rows::{
    ExtentRow, ExtentRun, NameRow, Packing, RefRow, Row, UploadRow, VersionRow,
};
use crate::metadata::tables::{parse_ref_key, parse_upload_key, parse_version_key};

/// The names of all buckets.
pub(crate) type BucketNames = BTreeMap<BucketId, BucketName>;

/// Reads the names of all buckets from the index of the system group.
pub(crate) fn bucket_names(system: &IndexView) -> Result<BucketNames, MetadataError> {
    let mut names = BucketNames::new();
    for row in with_prefix(system, NameRow::TABLE, &[]) {
        let (key, value) = row?;
        names.insert(NameRow::decode(&value)?.bucket, bucket_name(&key)?);
    }
    Ok(names)
}

/// The bucket of a row of `versions`, and how reports name the version.
pub(crate) fn named_version(
    names: &BucketNames,
    key: &[u8],
    row: &VersionRow,
) -> Result<(BucketId, DamagedVersion), MetadataError> {
    let parsed = key.first_chunk::<12>().zip(parse_version_key(key));
    let (bucket, (key, seq)) = parsed.ok_or(MetadataError::Row { table: "versions" })?;
    let bucket = BucketId::from_bytes(*bucket);
    let version = row.name(seq).into();
    Ok((bucket, DamagedVersion { bucket: names.get(&bucket).cloned(), key, version, seq }))
}

/// Who refers to an extent: each bucket with the position of the version, or of the upload or copy
/// that the parts of a version are kept under.
pub(crate) fn holders(
    view: &IndexView,
    extent: ExtentId,
) -> Result<Vec<(BucketId, u64)>, MetadataError> {
    let Some(row) = get::<ExtentRow>(view, &extent.to_bytes())? else { return Ok(Vec::new()) };
    holders_of_row(view, extent, &row)
}

/// The same, given the extent's row. Nothing refers to a pack itself.
pub(crate) fn holders_of_row(
    view: &IndexView,
    extent: ExtentId,
    row: &ExtentRow,
) -> Result<Vec<(BucketId, u64)>, MetadataError> {
    if row.packing == Packing::Pack {
        return Ok(Vec::new());
    }
    let mut holders = vec![(row.owner.bucket, row.owner.version.0)];
    if row.shared == 0 {
        return Ok(holders);
    }
    for reference in with_prefix(view, RefRow::TABLE, &extent.to_bytes()) {
        let parsed = parse_ref_key(&reference?.0);
        let (bucket, version, _) = parsed.ok_or(MetadataError::Row { table: "refs" })?;
        holders.push((bucket, version.0));
    }
    Ok(holders)
}

/// Visits every part of every open upload: how reports name it, and its runs.
pub(crate) fn open_parts(
    names: &BucketNames,
    view: &IndexView,
    mut visit: impl FnMut(&str, &[ExtentRun]),
) -> Result<(), MetadataError> {
    for row in with_prefix(view, UploadRow::TABLE, &[]) {
        let (key, _) = row?;
        let parsed =
            key.first_chunk().copied().map(BucketId::from_bytes).zip(parse_upload_key(&key));
        let (bucket, (key, upload)) = parsed.ok_or(MetadataError::Row { table: "uploads" })?;
        let name = names.get(&bucket).map_or("", BucketName::as_str);
        for part in parts_after(view, bucket, upload.0, 0) {
            let ((number, row), key) = (part?, key.as_str().escape_debug());
            visit(
                &format!("{name}/{key} (part {number} of the open upload {upload})"),
                &row.extents,
            );
        }
    }
    Ok(())
}

/// Visits every version that the end of a rehearsal will put back: how reports name it, and its runs.
pub(crate) fn rehearsal_removals(
    names: &BucketNames,
    view: &IndexView,
    mut visit: impl FnMut(&str, &[ExtentRun]),
) -> Result<(), MetadataError> {
    for row in undo_rows(view) {
        if let (key, UndoRow::Removed { version, .. }) = row? {
            let version = VersionRow::decode(&version)?;
            let (bucket, name) = named_version(names, &key, &version)?;
            let runs = stored_runs(view, bucket, &version)?;
            visit(&format!("{name} (deleted in a rehearsal)"), &runs);
        }
    }
    Ok(())
}
