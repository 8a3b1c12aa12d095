//! Attributes: each row belongs to a version and can be found, and no lock can be circumvented.

use super::{Walk, bucket_of};
use crate::metadata::MetadataError;
use crate::metadata::query;
use crate::metadata::rows::{AttributesRow, Row, VersionRow};
use crate::metadata::tables::parse_version_key;
use crate::model::Versioning;

pub(super) fn check(walk: &mut Walk<'_>) -> Result<(), MetadataError> {
    for (bucket, row) in &walk.settings {
        if row.lock.is_some() && row.versioning != Versioning::Enabled {
            walk.findings.push(format!("bucket {bucket:?} has object lock without versioning"));
        }
    }
    for row in query::with_prefix(walk.view, AttributesRow::TABLE, &[]) {
        let (row_key, value) = row?;
        let (row, bucket) = (AttributesRow::decode(&value)?, bucket_of(&row_key)?);
        let damaged = MetadataError::Row { table: "attributes" };
        let (key, seq) = parse_version_key(&row_key).ok_or(damaged)?;
        let version = query::get::<VersionRow>(walk.view, &row_key)?;
        let settings = walk.settings.get(&bucket);
        let is_dropped = walk.hidden_by(bucket, &key, seq.0).is_some();
        let problem = if version.is_none_or(|version| version.delete_marker) {
            "it has attributes of a version that does not exist"
        } else if row.is_empty() {
            "it has an empty row of attributes"
        } else if settings.is_some_and(|settings| !settings.has_attributes) {
            "it has attributes, but its bucket is not marked as having any"
        } else if row.attributes.has_lock() && settings.is_none_or(|it| it.lock.is_none()) {
            "it has a lock in a bucket without object lock"
        } else if row.attributes.has_lock() && is_dropped {
            "it has a lock, but was dropped"
        } else {
            continue;
        };
        walk.findings.push(format!("{key:?}: {problem}"));
    }
    Ok(())
}
