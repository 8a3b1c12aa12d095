//! Versions that keep their date: restored from a backup, or imported from another store.

use super::attributes::{self, Extras};
use super::version::{self, Change};
use super::{LogPoint, Tables, extent, upload};
use crate::metadata::MetadataError;
use crate::metadata::command::{
    Completion, Outcome, RestoreVersion, Restored, SetAttribute, staging_key,
};
use crate::metadata::rows::{AttributesRow, VersionRow};
use crate::metadata::tables::{VERSIONS, parse_version_key, version_key, version_prefix};
use crate::model::Versioning;

/// Adds the version, unless it would hide or replace one that its proposer has not seen.
pub(super) fn version(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    restore: &RestoreVersion,
    extras: Extras<'_>,
) -> Result<Outcome, MetadataError> {
    if let Some(outcome) = rejection(tables, at, restore, extras)? {
        if let Restored::Whole(put) = &restore.version {
            extent::refuse(tables, at, &put.extents);
        }
        return Ok(outcome);
    }
    add(tables, at, restore, extras)
}

/// Adds it as the newest version.
pub(super) fn add(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    restore: &RestoreVersion,
    extras: Extras<'_>,
) -> Result<Outcome, MetadataError> {
    let (bucket, key) = restore.version.place();
    let extras = Extras { saved_date: Some(restore.modified), ..extras };
    match &restore.version {
        Restored::Whole(put) => version::put(tables, at, put, extras),
        Restored::Parts(completion) if extras.imported.is_some() => {
            let staged = Completion { key: staging_key(), ..completion.clone() };
            upload::complete_as(tables, at, &staged, key, extras)
        }
        Restored::Parts(completion) => upload::complete(tables, at, completion, extras),
        Restored::Marker(..) => match Change::begin(tables, at, bucket, key)? {
            Some(change) => {
                version::delete_current(tables, change.named(extras.imported), restore.modified)
            }
            None => Ok(Outcome::NoBucket),
        },
    }
}

fn rejection(
    tables: &Tables<'_, '_>,
    at: LogPoint,
    restore: &RestoreVersion,
    extras: Extras<'_>,
) -> Result<Option<Outcome>, MetadataError> {
    let (bucket, key) = restore.version.place();
    let Some(row) = tables.open_bucket(bucket)? else { return Ok(None) };
    let newest = tables.first_key(VERSIONS, &version_prefix(bucket, key.as_bytes()))?;
    let newest = newest.and_then(|(key, _)| parse_version_key(&key)).map(|(_, seq)| seq);
    let newest = newest.filter(|seq| seq.0 > row.floor(key));
    let replaces = newest.is_some() && row.versioning != Versioning::Enabled;
    if newest != restore.after || (replaces && extras.imported.is_none()) {
        return Ok(Some(Outcome::PreconditionFailed("newest version")));
    }
    if let Some(name) = extras.imported
        && let Some(change) = Change::begin(tables, at, bucket, key)?
    {
        let is_marker = matches!(restore.version, Restored::Marker(..));
        return change.admit_import(tables, name, is_marker, |_, row| row.imported.is_some());
    }
    Ok(None)
}

/// Changes an attribute of an imported version, unless a client has changed any since.
pub(super) fn attribute(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    set: &SetAttribute,
) -> Result<Outcome, MetadataError> {
    let row_key = version_key(set.bucket, set.key.as_bytes(), set.position);
    let revision = |tables: &Tables<'_, '_>| {
        tables.get::<AttributesRow>(&row_key).map(|row| row.map_or(0, |row| row.revision))
    };
    let Some(mut row) = tables.get::<VersionRow>(&row_key)? else {
        return Ok(Outcome::VersionGone);
    };
    if row.imported != Some(revision(tables)?) {
        return Ok(Outcome::PreconditionFailed("attributes"));
    }
    let outcome = attributes::set(tables, at, set)?;
    if outcome.took_effect() {
        row.imported = Some(revision(tables)?);
        tables.put(&row_key, &row);
    }
    Ok(outcome)
}
