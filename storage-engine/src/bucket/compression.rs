//! Setting the compression of a bucket, and reading what it saves.

use super::{BucketError, BucketRef, read, settings};
use crate::metadata::command::BucketSetting;
use crate::metadata::query;
use crate::model::Compression;
use crate::store::Store;

/// How a bucket compresses new objects, and what compression saves in it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CompressionUsage {
    /// Its own setting; `None` if it follows the default.
    pub setting: Option<Compression>,
    /// The store's default.
    pub default: Compression,
    /// The plain bytes of all versions.
    pub bytes: u64,
    /// How many fewer bytes are stored, before copies and parity.
    pub saved_bytes: u64,
}

pub(crate) async fn set(
    store: &Store,
    bucket: &BucketRef,
    setting: Option<Compression>,
) -> Result<(), BucketError> {
    settings::set(store, bucket, BucketSetting::Compression(setting)).await
}

pub(crate) fn get(store: &Store, bucket: &BucketRef) -> Result<CompressionUsage, BucketError> {
    let (id, group) = read::place(store, bucket)?;
    let view = store.view(group);
    let row = query::bucket(&view, id)?;
    let row = row.ok_or_else(|| BucketError::NotFound(bucket.name().clone()))?;
    let stats = query::stats(&view, id)?;
    Ok(CompressionUsage {
        setting: row.compression,
        default: store.codec().default_setting(),
        bytes: stats.counts.bytes,
        saved_bytes: stats.saved_bytes,
    })
}
