//! Gives an existing version another storage class.

use coffer_types::{BucketId, ObjectKey, VersionSeq};

use crate::metadata::MetadataError;
use crate::metadata::apply::events::Changed;
use crate::metadata::apply::{LogPoint, Tables, tier};
use crate::metadata::bucket_feed::state_key;
use crate::metadata::rows::{ObjectRow, VersionRow};
use crate::metadata::tables::{object_key, version_key};
use crate::metadata::tier::RestoreRow;
use crate::model::{EventKind, FeedState, Reader};

/// Returns whether the version still exists. It can get the standard class only while a restore keeps
/// all of its bytes on the drives.
pub(in crate::metadata::apply) fn set_class(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    bucket: BucketId,
    key: &ObjectKey,
    seq: VersionSeq,
    class: u8,
) -> Result<bool, MetadataError> {
    let row_key = version_key(bucket, key.as_bytes(), seq);
    let Some(version) = tables.get::<VersionRow>(&row_key)? else { return Ok(false) };
    let row = VersionRow { class, ..version };
    tables.put(&row_key, &row);
    tier::transitioned(tables, at, bucket, class, &row_key)?;
    if class == 0 {
        tables.remove::<RestoreRow>(&RestoreRow::key(&row_key));
    }
    let row_key = object_key(bucket, key.as_bytes());
    if let Some(current) = tables.get::<ObjectRow>(&row_key)?.filter(|it| it.version == seq) {
        tables.put(&row_key, &ObjectRow { class, ..current });
    }
    // Earlier releases record nothing here, and their logs must give the same events.
    let feed = tables.get::<FeedState>(&state_key(bucket))?;
    if feed.is_some_and(|feed| feed.readers.iter().any(Reader::follows_classes)) {
        Changed { bucket, key, seq, row: &row }.record(tables, at, EventKind::ClassChanged)?;
    }
    Ok(true)
}
