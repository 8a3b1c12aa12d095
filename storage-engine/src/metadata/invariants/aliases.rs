//! Aliases: each leads to a version with that id.

use super::{Walk, bucket_of};
use crate::metadata::rows::{AliasRow, Row, VersionRow};
use crate::metadata::tables::{alias_key, parse_version_key};
use crate::metadata::{MetadataError, query};

pub(super) fn check(walk: &mut Walk<'_>) -> Result<(), MetadataError> {
    for row in query::with_prefix(walk.view, AliasRow::TABLE, &[]) {
        let (alias, value) = row?;
        // No id contains a zero byte, so the last one ends the object's key.
        let id_start = alias.iter().rposition(|byte| *byte == 0).map_or(0, |at| at + 1);
        let position = !AliasRow::decode(&value)?.version.0;
        let row_key = [&alias[..id_start], &position.to_be_bytes()].concat();
        let damaged = MetadataError::Row { table: "manifests" };
        let (bucket, (key, _)) = (bucket_of(&alias)?, parse_version_key(&row_key).ok_or(damaged)?);
        let name = query::get::<VersionRow>(walk.view, &row_key)?.and_then(|it| it.foreign_version);
        if name.is_none_or(|name| alias_key(bucket, key.as_bytes(), name) != *alias) {
            walk.findings.push(format!("{key:?}: it has the id of a version that does not exist"));
        }
    }
    Ok(())
}
