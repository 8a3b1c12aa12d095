//! Versions: what is shown, what is counted, what a drop hides.

use coffer_types::{BucketId, ObjectKey, VersionSeq};

use super::{VersionParts, Walk, bucket_of};
use crate::index::TableId;
use crate::metadata::MetadataError;
use crate::metadata::query;
use crate::metadata::rows::{AliasRow, BucketState, NullRow, ObjectRow, Owner, Row, VersionRow};
use crate::metadata::tables::{alias_key, object_key, parse_version_key};
use crate::model::ChecksumSet;

/// The version before the one that is checked, in the order of the table.
struct Before {
    bucket: BucketId,
    key: ObjectKey,
    hidden_by: Option<u64>,
}

/// The version that is checked.
struct Seen<'s> {
    bucket: BucketId,
    key: &'s ObjectKey,
    seq: VersionSeq,
    /// Position of the drop whose sweep will remove it.
    hidden_by: Option<u64>,
    /// Whether it is the newest version of its key with the same `hidden_by`.
    newest: bool,
    row: &'s VersionRow,
}

/// How many visible rows `objects` and `nulls` must have.
#[derive(Default)]
struct Shown {
    objects: u64,
    nulls: u64,
}

pub(super) fn check(walk: &mut Walk<'_>) -> Result<(), MetadataError> {
    let (mut before, mut shown): (Option<Before>, _) = (None, Shown::default());
    for row in query::with_prefix(walk.view, VersionRow::TABLE, &[]) {
        let (row_key, value) = row?;
        let version = VersionRow::decode(&value)?;
        let bucket = bucket_of(&row_key)?;
        let damaged = MetadataError::Row { table: "versions" };
        let (key, seq) = parse_version_key(&row_key).ok_or(damaged)?;
        let hidden_by = walk.hidden_by(bucket, &key, seq.0).map(|(at, _)| at);
        let newest = before.as_ref().is_none_or(|before| {
            before.bucket != bucket || before.key != key || before.hidden_by != hidden_by
        });
        let seen = Seen { bucket, key: &key, seq, hidden_by, newest, row: &version };
        count(walk, &seen)?;
        if hidden_by.is_none() {
            check_shown(walk, &mut shown, &seen)?;
        }
        check_bytes(walk, bucket, &key, seq, &version);
        before = Some(Before { bucket, key, hidden_by });
    }
    let expected =
        [(ObjectRow::TABLE, "objects", shown.objects), (NullRow::TABLE, "nulls", shown.nulls)];
    for (table, name, expected) in expected {
        let actual = visible(walk, table)?;
        if actual != expected {
            let text = format!("table {name} has {actual} rows where {expected} belong");
            walk.findings.push(text);
        }
    }
    Ok(())
}

fn count(walk: &mut Walk<'_>, seen: &Seen<'_>) -> Result<(), MetadataError> {
    let Seen { bucket, key, seq, hidden_by, newest, row } = *seen;
    let sweep = hidden_by.and_then(|at| Some((at, walk.dropped.get(&at)?)));
    let is_object = match sweep {
        None => newest,
        Some((_, sweep)) if !sweep.counted => return Ok(()),
        // Newer versions may have stayed: what `objects` still has is counted.
        Some((at, sweep)) if sweep.before < at => {
            let shown = query::get::<ObjectRow>(walk.view, &object_key(bucket, key.as_bytes()))?;
            shown.is_some_and(|shown| shown.version == seq)
        }
        // The newest one that the drop hides may be swept already.
        Some((at, sweep)) => {
            let last = sweep.after.as_ref();
            newest && last.is_none_or(|(last, seq)| last != key || seq.0 > at)
        }
    };
    if !walk.settings.contains_key(&bucket) {
        walk.findings.push(format!("bucket {bucket:?} has versions but no row"));
    }
    let counts = walk.counts.entry(bucket).or_default();
    if row.delete_marker {
        counts.delete_markers += 1;
    } else {
        counts.versions += 1;
        counts.bytes += row.size;
        *walk.saved_bytes.entry(bucket).or_default() += row.saved_bytes();
        counts.objects += u64::from(is_object);
    }
    Ok(())
}

fn check_shown(
    walk: &mut Walk<'_>,
    shown: &mut Shown,
    seen: &Seen<'_>,
) -> Result<(), MetadataError> {
    let Seen { bucket, key, seq, newest, row, .. } = *seen;
    let floor = walk.settings.get(&bucket).map_or(0, |settings| settings.floor(key));
    let raw = object_key(bucket, key.as_bytes());
    let is_shown = newest && !row.delete_marker;
    if newest {
        let actual = query::get::<ObjectRow>(walk.view, &raw)?;
        let mut actual = actual.filter(|actual| actual.version.0 > floor);
        let summary = is_shown.then(|| row.summary(seq));
        // A row in the format of version 1 does not say which checksums there are.
        if let (Some(actual), Some(summary)) = (&mut actual, &summary)
            && actual.checksums == ChecksumSet::UNTOLD
        {
            actual.checksums = summary.checksums;
        }
        if actual != summary {
            walk.findings.push(format!("{key:?}: the current object is not its newest version"));
        }
        shown.objects += u64::from(is_shown);
    }
    if let Some(name) = row.foreign_version {
        let alias = query::get(walk.view, &alias_key(bucket, key.as_bytes(), name))?;
        if alias != Some(AliasRow { version: seq }) {
            walk.findings.push(format!("{key:?}: an imported version cannot be found by its id"));
        }
    }
    if row.null {
        shown.nulls += u64::from(!is_shown);
        let named = query::get::<NullRow>(walk.view, &raw)?.map(|null| null.version);
        if named.filter(|named| named.0 > floor) != (!is_shown).then_some(seq) {
            let text = format!("{key:?}: its null version is not where it is looked for");
            walk.findings.push(text);
        }
    }
    Ok(())
}

pub(super) fn check_bytes(
    walk: &mut Walk<'_>,
    bucket: BucketId,
    key: &ObjectKey,
    seq: VersionSeq,
    row: &VersionRow,
) {
    let sum: u64 = row.extents.iter().map(|run| run.len).sum();
    walk.hold(&row.extents, Owner { bucket, version: seq, part: 0 });
    if let Some(parts) = &row.parts {
        let stated = VersionParts { layout: parts.layout.clone(), stored_size: row.stored_size };
        if walk.layouts.insert((bucket, parts.holder), stated).is_some() {
            walk.findings.push(format!("{key:?}: another version is made of its parts"));
        }
    }
    let (is_encrypted, is_compressed) =
        (row.key_envelope.is_some(), row.transform.compressed().is_some());
    if !is_encrypted && !is_compressed && row.size != row.stored_size {
        walk.findings.push(format!("{key:?}: it is not encrypted, but has two sizes"));
    }
    let expected = || super::expected_stored_size(row.size, &row.transform, is_encrypted);
    if is_compressed && row.parts.is_none() && expected() != Some(row.stored_size) {
        walk.findings.push(format!("{key:?}: its index of frames does not match its sizes"));
    }
    if sum != if row.parts.is_some() { 0 } else { row.stored_size } {
        let text = format!("{key:?}: its extents have {sum} of {} bytes", row.stored_size);
        walk.findings.push(text);
    }
}

/// Rows of `objects` or `nulls` that no drop hides.
fn visible(walk: &Walk<'_>, table: TableId) -> Result<u64, MetadataError> {
    let mut visible = 0;
    for row in query::with_prefix(walk.view, table, &[]) {
        let (row_key, value) = row?;
        let bucket = bucket_of(&row_key)?;
        let version = if table == ObjectRow::TABLE {
            ObjectRow::decode(&value)?.version
        } else {
            NullRow::decode(&value)?.version
        };
        let damaged = || MetadataError::Row { table: "objects" };
        let key = std::str::from_utf8(&row_key[BucketId::LEN..]).map_err(|_| damaged())?;
        let key = ObjectKey::parse(key).map_err(|_| damaged())?;
        let open = walk.settings.get(&bucket).filter(|row| row.state == BucketState::Open);
        visible += u64::from(open.is_some_and(|row| version.0 > row.floor(&key)));
    }
    Ok(visible)
}
