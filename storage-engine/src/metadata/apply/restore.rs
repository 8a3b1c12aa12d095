//! Versions that come back from a backup.

use super::attributes::Extras;
use super::version::{self, Change};
use super::{LogPoint, Tables, extent, upload};
use crate::metadata::MetadataError;
use crate::metadata::command::{Outcome, RestoreVersion, Restored};
use crate::metadata::tables::{VERSIONS, parse_version_key, version_prefix};
use crate::model::Versioning;

/// Adds the version, unless it would hide or replace one that the restore has not seen.
pub(super) fn version(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    restore: &RestoreVersion,
    extras: Extras<'_>,
) -> Result<Outcome, MetadataError> {
    let (bucket, key) = restore.version.place();
    if let Some(row) = tables.open_bucket(bucket)? {
        let newest = tables.first_key(VERSIONS, &version_prefix(bucket, key.as_bytes()))?;
        let newest = newest.and_then(|(key, _)| parse_version_key(&key)).map(|(_, seq)| seq);
        let newest = newest.filter(|seq| seq.0 > row.floor(key));
        if newest != restore.after || (newest.is_some() && row.versioning != Versioning::Enabled) {
            if let Restored::Whole(put) = &restore.version {
                extent::refuse(tables, at, &put.extents);
            }
            return Ok(Outcome::PreconditionFailed("newest version"));
        }
    }
    let extras = Extras { saved_date: Some(restore.modified), ..extras };
    match &restore.version {
        Restored::Whole(put) => version::put(tables, at, put, extras),
        Restored::Parts(completion) => upload::complete(tables, at, completion, extras),
        Restored::Marker(..) => match Change::begin(tables, at, bucket, key)? {
            Some(change) => version::delete_current(tables, change, restore.modified),
            None => Ok(Outcome::NoBucket),
        },
    }
}
