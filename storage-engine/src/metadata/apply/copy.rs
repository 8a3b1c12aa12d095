//! Copies: a version that refers to the extents of another one. References are added before any is
//! removed, so a key can be copied onto itself.

use coffer_types::{PartNumber, VersionSeq};

use super::attributes::Extras;
use super::{LogPoint, Tables, extent};
use crate::metadata::MetadataError;
use crate::metadata::apply::version::Change;
use crate::metadata::command::{CopyVersion, Outcome, SourceVersion};
use crate::metadata::rows::{ExtentRun, Owner, PartRow, PartsRef, VersionRow, cut};
use crate::metadata::tables::{part_key, version_key};
use crate::metadata::tier::has_pieces;
use crate::planted::PlantedBug;

/// The row of the version to copy; `None` if it no longer exists.
fn existing(
    tables: &Tables<'_, '_>,
    source: &SourceVersion,
) -> Result<Option<VersionRow>, MetadataError> {
    let SourceVersion { bucket, key, version } = source;
    let bucket_row = tables.open_bucket(*bucket)?;
    if bucket_row.is_none_or(|row| version.0 <= row.floor(key)) {
        return Ok(None);
    }
    let row = tables.get::<VersionRow>(&version_key(*bucket, key.as_bytes(), *version))?;
    Ok(row.filter(|row| !row.delete_marker))
}

/// The same, unless it has begun to move to a tier. The copy may have another class, so it must not
/// depend on that tier.
fn source(
    tables: &Tables<'_, '_>,
    source: &SourceVersion,
) -> Result<Option<VersionRow>, MetadataError> {
    let Some(row) = existing(tables, source)? else { return Ok(None) };
    if row.class != 0 {
        let mut runs = row.extents.clone();
        if let Some(parts) = &row.parts {
            for place in parts.layout.iter() {
                runs.extend(part(tables, source, parts, place.number)?.extents);
            }
        }
        if has_pieces(&*tables.tx, &runs)? {
            return Ok(None);
        }
    }
    Ok(Some(row))
}

fn part(
    tables: &Tables<'_, '_>,
    source: &SourceVersion,
    parts: &PartsRef,
    number: PartNumber,
) -> Result<PartRow, MetadataError> {
    let row = tables.get::<PartRow>(&part_key(source.bucket, parts.holder, number.get()))?;
    row.ok_or(MetadataError::Row { table: "parts" })
}

/// The runs that hold some bytes of a version.
pub(super) fn range(
    tables: &Tables<'_, '_>,
    from: &SourceVersion,
    first: u64,
    len: u64,
) -> Result<Result<Vec<ExtentRun>, Outcome>, MetadataError> {
    let Some(row) = source(tables, from)? else {
        return Ok(Err(Outcome::SourceGone));
    };
    let Some(parts) = &row.parts else {
        return Ok(Ok(cut(&row.extents, 0, first, len)));
    };
    let mut runs = Vec::new();
    for place in parts.layout.covering(first, len) {
        let part = part(tables, from, parts, place.number)?;
        runs.extend(cut(&part.extents, place.offset, first, len));
    }
    Ok(Ok(runs))
}

/// Commits a copy of a version. It has only the attributes of `extras`, none of the source.
pub(super) fn version(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    copy: &CopyVersion,
    extras: Extras<'_>,
) -> Result<Outcome, MetadataError> {
    let from = source(tables, &copy.source)?;
    commit(tables, at, copy, from, extras)
}

/// The same for a copy that takes the place of its source, and so may depend on its tier.
pub(super) fn moved(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    copy: &CopyVersion,
) -> Result<Outcome, MetadataError> {
    let from = existing(tables, &copy.source)?;
    commit(tables, at, copy, from, Extras::default())
}

fn commit(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    copy: &CopyVersion,
    from: Option<VersionRow>,
    extras: Extras<'_>,
) -> Result<Outcome, MetadataError> {
    let Some(change) = Change::begin(tables, at, copy.bucket, &copy.key)? else {
        return Ok(Outcome::NoBucket);
    };
    let Some(from) = from else { return Ok(Outcome::SourceGone) };
    if let Err(outcome) = change.admit(&copy.condition, extras) {
        return Ok(outcome);
    }
    if let Some(outcome) = change.over_quota(tables, from.size)? {
        return Ok(outcome);
    }
    let position = VersionSeq(at.index);
    let holder = |part| Owner { bucket: copy.bucket, version: position, part };
    if !tables.planted.is(PlantedBug::CopyWithoutReference) {
        extent::hold(tables, &from.extents, holder(0))?;
    }
    let parts = match &from.parts {
        None => None,
        Some(parts) => {
            for place in parts.layout.iter() {
                let part = part(tables, &copy.source, parts, place.number)?;
                let number = place.number.get();
                extent::hold(tables, &part.extents, holder(number))?;
                tables.put(&part_key(copy.bucket, position.0, number), &part);
            }
            Some(PartsRef { holder: position.0, layout: parts.layout.clone() })
        }
    };
    let row = VersionRow {
        class: copy.class,
        size: from.size,
        stored_size: from.stored_size,
        etag: from.etag,
        headers: copy.headers.clone(),
        user_metadata: copy.user_metadata.clone(),
        checksums: copy.checksums.clone(),
        checksum_kind: copy.checksum_kind,
        parts,
        extents: from.extents,
        transform: from.transform,
        key_envelope: from.key_envelope,
        ..VersionRow::empty(at.times.clock)
    };
    change.commit(tables, row, extras.row(at), Extras { is_copy: true, ..extras })
}
