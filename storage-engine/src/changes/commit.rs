//! Turns changes into one command.

use coffer_types::{ObjectKey, UploadId};

use super::copy::read_from_tier;
use super::{Change, CommitError, Reference, Staged};
use crate::bucket::BucketRef;
use crate::extents::Written;
use crate::limits::ROWS_MAX;
use crate::metadata::command::{
    Command, CopyVersion, NewExtent, NewPart, Outcome, PartBytes, PutVersion, SourceVersion, Write,
    WriteExtras,
};
use crate::metadata::query;
use crate::model::EncryptionInfo;
use crate::multipart::{UploadRef, complete};
use crate::object::copy::NewMetadata;
use crate::object::copy::source::in_source;
use crate::object::find::{self, Target};
use crate::object::intake::{Recorded, Taken};
use crate::object::{self, ETag, ObjectError, WriteCondition};
use crate::ports::SmallShard;
use crate::store::Store;

/// About how many rows one change writes, apart from those of parts and extents.
const ROWS_OF_CHANGE: usize = 4;
/// What a change takes in the log besides its part of the command and its small body: the heads of
/// two records, and the drives of its extent.
const BYTES_OF_CHANGE: usize = 256;

/// The command so far.
#[derive(Default)]
struct Plan {
    writes: Vec<Write>,
    small: Vec<SmallShard>,
    written: Vec<Written>,
    rows: usize,
}

/// A commit with new bytes, or with a copy that was staged, ends an upload.
pub(crate) async fn commit(
    store: &Store,
    bucket: &BucketRef,
    changes: Vec<Change>,
) -> Result<(), CommitError> {
    let is_upload = changes
        .iter()
        .any(|it| matches!(it, Change::Put { .. } | Change::Part { .. } | Change::Refer { .. }));
    let result = propose(store, bucket, changes).await;
    match &result {
        Ok(()) if is_upload => store.count_upload(None),
        Err(CommitError::Failed(error)) if is_upload => store.count_upload(Some(error.kind())),
        _ => {}
    }
    result
}

async fn propose(
    store: &Store,
    bucket: &BucketRef,
    mut changes: Vec<Change>,
) -> Result<(), CommitError> {
    for (number, change) in changes.iter_mut().enumerate() {
        read_from_tier(store, bucket, change).await.map_err(|why| refused(number, why))?;
    }
    spill(store, &mut changes).await?;
    let (target, mut plan) = (find::target(store, bucket)?, Plan::default());
    for (number, change) in changes.into_iter().enumerate() {
        let write = plan.write((store, bucket, &target), change);
        plan.writes.push(write.map_err(|why| refused(number, why))?);
    }
    let group = target.group;
    drop(target);
    let Plan { writes, small, written, rows } = plan;
    let rows = rows + ROWS_OF_CHANGE * Write::positions(&writes);
    let beside: usize = small.iter().map(|shard| shard.bytes.len()).sum();
    let beside = beside + BYTES_OF_CHANGE * writes.len();
    let command = store.with_entry(Command::WriteBatch(writes));
    if rows > ROWS_MAX as usize || command.encode().len() + beside > store.limits().command_max() {
        return Err(CommitError::TooLarge);
    }
    let _epochs: Vec<_> = written.into_iter().filter_map(Written::hand_over).collect();
    match store.propose_with(group, command, small).await? {
        Outcome::Batch { .. } => Ok(()),
        Outcome::WriteRefused { write, why } => Err(refused(write, refusal(*why, bucket))),
        other => unreachable!("a batch of objects has no outcome {other:?}"),
    }
}

/// Small bodies may take half of a command. The others cost a flush of their own.
async fn spill(store: &Store, changes: &mut [Change]) -> Result<(), CommitError> {
    let mut room = store.limits().command_max() / 2;
    for change in changes {
        if let Change::Put { body, .. } | Change::Part { body, .. } = change {
            let len = body.taken.small.first().map_or(0, |shard| shard.bytes.len());
            match room.checked_sub(len) {
                Some(left) => room = left,
                None => body.taken.spill(store, body.group).await?,
            }
        }
    }
    Ok(())
}

impl Plan {
    fn write(
        &mut self,
        (store, named, target): (&Store, &BucketRef, &Target),
        change: Change,
    ) -> Result<Write, ObjectError> {
        let bucket = target.bucket;
        Ok(match change {
            Change::Put { key, body, metadata, condition } => {
                let Kept { size, extents, recorded } = self.keep(of_group(body, target));
                let NewMetadata { headers, user_metadata } = metadata;
                Write::Put(PutVersion {
                    bucket,
                    key,
                    size,
                    etag: recorded.etag,
                    headers,
                    user_metadata,
                    checksums: recorded.checksums,
                    extents,
                    condition,
                    class: 0,
                })
                .with_extras(WriteExtras { attributes: None, encoded: recorded.encoded })
            }
            Change::Part { upload: (key, upload), number, body } => {
                let taken = of_group(body, target);
                check_encryption(target, &key, upload, &taken)?;
                let Kept { size, extents, recorded } = self.keep(taken);
                Write::Part(NewPart {
                    bucket,
                    key,
                    upload,
                    number,
                    size,
                    etag: recorded.etag,
                    crc64: recorded.crc64,
                    checksums: recorded.checksums,
                    bytes: PartBytes::New(extents),
                })
                .with_extras(WriteExtras { attributes: None, encoded: recorded.encoded })
            }
            Change::Copy { key, from, etag, metadata, condition } => {
                let copy = self.copy(target, (from, etag), (key, metadata, condition));
                Write::Copy(copy.map_err(in_source)?)
            }
            Change::Move { key, from } => {
                let copy = self.copy(target, (from, None), (key, None, WriteCondition::default()));
                Write::Move(copy.map_err(in_source)?)
            }
            Change::Refer { key, source, metadata, condition } => {
                Write::Copy(self.refer(target, source, (key, metadata, condition)))
            }
            Change::Complete { key, upload: (begun_for, upload), size } => {
                let upload =
                    UploadRef { bucket: named.clone(), key: begun_for, upload, customer_key: None };
                let plan = complete::plan_all(store, target, upload, size)?;
                Write::Complete(plan.completion, key).with_extras(plan.extras)
            }
            Change::Delete { key, condition } => Write::Delete(bucket, key, condition),
            Change::Require { key, condition } => Write::Require(bucket, key, condition),
            Change::RequireEmpty { prefix } => Write::RequireEmpty(bucket, prefix),
        })
    }

    fn keep(&mut self, taken: Taken) -> Kept {
        let recorded = taken.recorded();
        let Taken { size, extents, small, written, .. } = taken;
        self.rows += extents.len();
        self.small.extend(small);
        self.written.push(written);
        Kept { size, extents, recorded }
    }

    fn refer(
        &mut self,
        target: &Target,
        Reference { group, source, checksums, checksum_kind, rows }: Reference,
        (key, metadata, condition): (ObjectKey, NewMetadata, WriteCondition),
    ) -> CopyVersion {
        assert_eq!(group, target.group, "a copy is committed to the bucket it was staged for");
        self.rows += rows;
        let NewMetadata { headers, user_metadata } = metadata;
        CopyVersion {
            bucket: target.bucket,
            key,
            source,
            headers,
            user_metadata,
            checksums,
            checksum_kind,
            condition,
            class: 0,
        }
    }

    fn copy(
        &mut self,
        target: &Target,
        (from, etag): (ObjectKey, Option<ETag>),
        (key, metadata, condition): (ObjectKey, Option<NewMetadata>, WriteCondition),
    ) -> Result<CopyVersion, ObjectError> {
        let find::Found { seq, row, .. } = find::version(target, &from, None)?;
        if etag.is_some_and(|etag| etag != row.etag.to_etag()) {
            return Err(ObjectError::PreconditionFailed("If-Match"));
        }
        let runs = query::stored_runs(&target.view, target.bucket, &row)?;
        let parts = row.parts.as_ref().map_or(0, |parts| parts.layout.count());
        self.rows += usize::from(parts) + 2 * runs.len();
        let own = NewMetadata { headers: row.headers, user_metadata: row.user_metadata };
        let NewMetadata { headers, user_metadata } = metadata.unwrap_or(own);
        Ok(CopyVersion {
            bucket: target.bucket,
            key,
            source: SourceVersion { bucket: target.bucket, key: from, version: seq },
            headers,
            user_metadata,
            checksums: row.checksums,
            checksum_kind: row.checksum_kind,
            condition,
            class: row.class,
        })
    }
}

/// What a write needs of a body that the plan has taken over.
struct Kept {
    size: u64,
    extents: Vec<NewExtent>,
    recorded: Recorded,
}

/// A staged body is encrypted as its bucket's default was then. If that has changed since the upload
/// began, the upload cannot be continued. It counts as gone, so that its client starts again.
fn check_encryption(
    target: &Target,
    key: &ObjectKey,
    upload: UploadId,
    part: &Taken,
) -> Result<(), ObjectError> {
    let row = query::upload(target.key(key), upload)?.ok_or(ObjectError::NoSuchUpload)?;
    let of_upload = row.key_envelope.as_deref().and_then(EncryptionInfo::of_envelope);
    if of_upload == part.encryption() { Ok(()) } else { Err(ObjectError::NoSuchUpload) }
}

fn of_group(body: Staged, target: &Target) -> Taken {
    // Otherwise the next start would take its shards for orphans.
    assert_eq!(body.group, target.group, "a body is committed to the bucket it was staged for");
    *body.taken
}

fn refused(change: usize, why: ObjectError) -> CommitError {
    match why {
        ObjectError::Source(why) if matches!(*why, ObjectError::Metadata(_)) => (*why).into(),
        ObjectError::Metadata(_) | ObjectError::NoSuchBucket(_) | ObjectError::QuotaExceeded => {
            why.into()
        }
        why => CommitError::Refused { change, why },
    }
}

fn refusal(outcome: Outcome, bucket: &BucketRef) -> ObjectError {
    match outcome {
        Outcome::NotEmpty => ObjectError::PreconditionFailed("empty prefix"),
        Outcome::NoUpload => ObjectError::NoSuchUpload,
        Outcome::SourceGone | Outcome::UploadChanged => ObjectError::Conflict,
        other => object::refusal(other, bucket),
    }
}
