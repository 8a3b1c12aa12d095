//! Copies of objects of any bucket, prepared for a commit.

use std::pin::pin;

use coffer_types::{ChecksumValue, GroupId, ObjectKey, VersionSeq};

use super::{Change, Staged, stage};
use crate::bucket::BucketRef;
use crate::keys::{self, Span};
use crate::metadata::command::SourceVersion;
use crate::metadata::tier::is_tiered;
use crate::model::topology::LEVEL;
use crate::object::copy::source::{Source, from_source};
use crate::object::copy::{CopySource, NewMetadata};
use crate::object::{ChecksumKind, ObjectError, ReadCondition, ReadOptions, WriteCondition, find};
use crate::store::Store;

/// A copy that has no key yet. It has the metadata of its source, and is encrypted as a new body of
/// its bucket would be.
#[derive(Debug)]
pub struct StagedCopy {
    metadata: NewMetadata,
    bytes: CopiedBytes,
}

#[derive(Debug)]
enum CopiedBytes {
    Shared(Reference),
    Rewritten(Staged),
}

/// A version whose bytes a copy can share. It is not held: if the version is deleted before the
/// commit, the commit is rejected.
#[derive(Debug)]
pub struct Reference {
    pub(super) group: GroupId,
    pub(super) source: SourceVersion,
    /// As they are stored.
    pub(super) checksums: Vec<ChecksumValue>,
    pub(super) checksum_kind: ChecksumKind,
    /// The rows of its parts and extents.
    pub(super) rows: usize,
}

pub(crate) async fn stage_copy(
    store: &Store,
    from: &CopySource,
    bucket: &BucketRef,
) -> Result<StagedCopy, ObjectError> {
    store.admit_upload()?;
    let (source, target) = (Source::find(store, from)?, find::target(store, bucket)?);
    let (group, encryption) = (target.group, keys::effective(store, &target.row, None));
    let compression = store.compression_of(&target.row);
    drop(target);
    let key = keys::for_write(store, bucket, encryption.clone()).await?;
    let (size, metadata) = (source.size(), source.metadata());
    let content = source.content(store, Span { first: 0, len: size })?;
    let bytes = if source.is_shareable(store, &content, group)
        && source.is_stored_like(encryption.as_ref(), key.as_deref(), compression)
    {
        let (mut checksums, checksum_kind) = source.own_checksums();
        if let Some(key) = source.key() {
            key.toggle_checksums(&mut checksums, checksum_kind, &source.etag());
        }
        let (rows, source) = (source.rows_of_bytes(&content), source.version());
        CopiedBytes::Shared(Reference { group, source, checksums, checksum_kind, rows })
    } else {
        let algorithms = source.algorithms(None);
        let body = pin!(source.open(store, content, algorithms).await?);
        let staged = stage(store, bucket, Some(size), None, body).await;
        CopiedBytes::Rewritten(staged.map_err(from_source)?)
    };
    Ok(StagedCopy { metadata, bytes })
}

/// Only a [`Change::Move`] shares bytes in a tier, so a [`Change::Copy`] of them becomes a put.
pub(super) async fn read_from_tier(
    store: &Store,
    bucket: &BucketRef,
    change: &mut Change,
) -> Result<(), ObjectError> {
    let Some(version) = tiered_source(store, bucket, change)? else { return Ok(()) };
    let Change::Copy { key, from, metadata, condition, .. } = change else { return Ok(()) };
    let from = CopySource {
        bucket: bucket.clone(),
        key: from.clone(),
        version: None,
        condition: ReadCondition::default(),
        options: ReadOptions { expected: Some(version), ..ReadOptions::default() },
    };
    // Few commits come here, and all would carry this future.
    let mut copy = Box::pin(stage_copy(store, &from, bucket)).await?;
    copy.metadata = metadata.take().unwrap_or(copy.metadata);
    *change = copy.into_change(key.clone(), condition.clone());
    Ok(())
}

/// The source of a copy, if it is in a tier and has the entity tag. A move that need not or may not
/// share any bytes there becomes a copy first.
fn tiered_source(
    store: &Store,
    bucket: &BucketRef,
    change: &mut Change,
) -> Result<Option<VersionSeq>, ObjectError> {
    let (Change::Move { key, from } | Change::Copy { key, from, .. }) = &*change else {
        return Ok(None);
    };
    let target = find::target(store, bucket)?;
    let found = find::version(&target, from, None).ok();
    if matches!(&*change, Change::Move { .. }) {
        // The previous release cannot apply a move.
        if let Some(find::Found { row, .. }) = &found
            && row.class != 0
            && store.cluster().is_none_or(|cluster| cluster.topology().level >= LEVEL)
            && !store.residents()?.has(target.bucket, key, row)
        {
            return Ok(None);
        }
        let (key, from, condition) = (key.clone(), from.clone(), WriteCondition::default());
        *change = Change::Copy { key, from, etag: None, metadata: None, condition };
    }
    let Some(find::Found { seq, row, .. }) = found else { return Ok(None) };
    let is_other =
        matches!(&*change, Change::Copy { etag: Some(etag), .. } if *etag != row.etag.to_etag());
    Ok((!is_other && is_tiered(&target.view, target.bucket, &row)?).then_some(seq))
}

impl StagedCopy {
    /// How many bytes were written for it: none if it refers to those of its source.
    pub fn written(&self) -> u64 {
        match &self.bytes {
            CopiedBytes::Shared(_) => 0,
            CopiedBytes::Rewritten(body) => body.size(),
        }
    }

    /// The change that stores it under a key.
    pub fn into_change(self, key: ObjectKey, condition: WriteCondition) -> Change {
        let metadata = self.metadata;
        match self.bytes {
            CopiedBytes::Shared(source) => Change::Refer { key, source, metadata, condition },
            CopiedBytes::Rewritten(body) => Change::Put { key, body, metadata, condition },
        }
    }
}
