//! A page of versions: keys ascending, each key's versions newest first.

use coffer_types::{BucketId, ObjectKey, VersionSeq};

use super::{
    Drops, KeyView, Look, attributes, common_prefix, is_common_prefix, next_row, seek_behind,
    with_prefix,
};
use crate::index::{IndexView, Range};
use crate::metadata::MetadataError;
use crate::metadata::rows::{AttributesRow, BucketRow, Row, VersionRow};
use crate::metadata::tables::{
    ALIASES, parse_version_key, version_key, version_key_stem, version_prefix,
};
use crate::model::{
    EncryptionInfo, ListEntry, ListVersions, ReplicationStatus, VersionId, VersionInfo, VersionPage,
};

/// Lists one page.
pub(crate) fn list_versions(
    view: &IndexView,
    bucket: BucketId,
    settings: &BucketRow,
    list: &ListVersions,
) -> Result<VersionPage, MetadataError> {
    let mut page = VersionPage { entries: Vec::new(), next: None };
    if list.limit == 0 {
        return Ok(page);
    }
    let stem = version_key_stem(bucket, list.prefix.as_bytes());
    let mut rows = with_prefix(view, VersionRow::TABLE, &stem);
    let mut last_key = skip_to_start(view, &mut rows, bucket, settings, list)?;
    let mut drops = Drops::new(settings);
    while let Some((row_key, row)) = next_row::<VersionRow>(&mut rows)? {
        let damaged = MetadataError::Row { table: "versions" };
        let (key, seq) = parse_version_key(&row_key).ok_or(damaged)?;
        let dropped = match drops.look(key.as_str(), seq.0) {
            Look::Show => None,
            // Older versions of the key were dropped as well.
            Look::Skip => Some(version_prefix(bucket, key.as_bytes())),
            Look::SkipAll(prefix) => Some(version_key_stem(bucket, prefix.as_bytes())),
            Look::Stop => {
                page.next = Some((key.as_str().to_owned(), None));
                return Ok(page);
            }
        };
        if let Some(stem) = dropped {
            if !seek_behind(&mut rows, &stem) {
                return Ok(page);
            }
            continue;
        }
        if page.entries.len() == list.limit {
            page.next = page.entries.last().map(place_of);
            return Ok(page);
        }
        if let Some(common) = common_prefix(key.as_str(), &list.prefix, &list.delimiter) {
            page.entries.push(ListEntry::CommonPrefix(common.to_owned()));
            if !seek_behind(&mut rows, &version_key_stem(bucket, common.as_bytes())) {
                return Ok(page);
            }
            continue;
        }
        let is_latest = last_key.as_ref() != Some(&key);
        last_key = Some(key.clone());
        let attributes = attributes(KeyView::new(view, bucket, settings, &key), seq)?;
        page.entries.push(ListEntry::Item(info(key, seq, row, attributes, is_latest)));
    }
    Ok(page)
}

/// Moves to the start of the page. If the page continues a key whose newest version was on an
/// earlier page, returns that key.
fn skip_to_start(
    view: &IndexView,
    rows: &mut Range<'_>,
    bucket: BucketId,
    settings: &BucketRow,
    list: &ListVersions,
) -> Result<Option<ObjectKey>, MetadataError> {
    let Some((after, version)) = &list.after else {
        return Ok(None);
    };
    if after.as_bytes() < list.prefix.as_bytes() {
        return Ok(None);
    }
    if is_common_prefix(after, &list.prefix, &list.delimiter) {
        seek_behind(rows, &version_key_stem(bucket, after.as_bytes()));
        return Ok(None);
    }
    let Ok(key) = ObjectKey::parse(after.as_str()) else {
        return Ok(None);
    };
    let all = version_prefix(bucket, key.as_bytes());
    let at = KeyView::new(view, bucket, settings, &key);
    let seq = match version {
        None => {
            seek_behind(rows, &all);
            return Ok(None);
        }
        // A position still says where to go on after its version was deleted.
        Some(VersionId::Seq(seq)) if with_prefix(view, ALIASES, &all).next().is_none() => {
            Some(*seq)
        }
        Some(id) => super::version(at, (*id).into())?.map(|(seq, _)| seq),
    };
    match seq {
        Some(seq) => {
            let mut from = version_key(bucket, key.as_bytes(), seq);
            from.push(0);
            rows.seek(&from);
            let newest_lies_before = super::newest(at)?.is_some_and(|(newest, _)| newest >= seq);
            Ok(newest_lies_before.then_some(key))
        }
        // The version after which the page should start no longer exists: list the key from
        // its first version again rather than miss one.
        None => {
            rows.seek(&all);
            Ok(None)
        }
    }
}

/// What is known of a version from its rows.
pub(crate) fn info(
    key: ObjectKey,
    seq: VersionSeq,
    row: VersionRow,
    attributes: Option<AttributesRow>,
    is_latest: bool,
) -> VersionInfo {
    VersionInfo {
        key,
        version: row.name(seq).into(),
        replication: row.is_replica().then_some(ReplicationStatus::Replica),
        is_latest,
        is_delete_marker: row.delete_marker,
        modified: row.modified,
        size: row.size,
        etag: row.etag.to_etag(),
        class: row.class,
        headers: row.headers,
        user_metadata: row.user_metadata,
        checksums: row.checksums,
        checksum_kind: row.checksum_kind,
        parts: row.parts.map(|parts| parts.layout).unwrap_or_default(),
        position: seq,
        attributes: attributes.map(|row| row.attributes).filter(|it| !it.is_empty()).map(Box::new),
        encryption: row.key_envelope.as_deref().and_then(EncryptionInfo::of_envelope),
        expiration: None,
        restore: None,
    }
}

fn place_of(entry: &ListEntry<VersionInfo>) -> (String, Option<VersionId>) {
    match entry {
        ListEntry::Item(info) => (info.key.as_str().to_owned(), Some(info.version)),
        ListEntry::CommonPrefix(prefix) => (prefix.clone(), None),
    }
}
