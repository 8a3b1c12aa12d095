//! Putting a part, and creating one from stored bytes.

use std::pin::{Pin, pin};

use coffer_types::{BucketId, ChecksumAlgorithm, GroupId, PartNumber};

use super::{CopyPart, PartDone, PutPart, UploadChecksum, UploadRef};
use crate::limits::{OBJECT_MAX, ROWS_MAX};
use crate::metadata::command::{Command, NewPart, Outcome, PartBytes};
use crate::metadata::query;
use crate::model::TagRow;
use crate::object::body::Body;
use crate::object::copy::source::{Source, from_source, in_source};
use crate::object::copy::{CopySource, TRIES};
use crate::object::digest::Verified;
use crate::object::intake::{self, Taken};
use crate::object::{ChecksumKind, ObjectError, find};
use crate::ports::SmallShard;
use crate::store::Store;

/// An upload that was open a moment ago.
#[derive(Clone, Copy)]
struct Open {
    bucket: BucketId,
    group: GroupId,
    checksum: Option<UploadChecksum>,
}

fn find_open(store: &Store, upload: &UploadRef) -> Result<Open, ObjectError> {
    let target = find::target(store, &upload.bucket)?;
    let row = query::upload(target.key(&upload.key), upload.upload)?;
    let checksum = row.ok_or(ObjectError::NoSuchUpload)?.checksum;
    Ok(Open { bucket: target.bucket, group: target.group, checksum })
}

/// Puts a part. Its bytes are durable before the command or, if they are few, with it in the same
/// flush.
pub(crate) async fn put(
    store: &Store,
    put: PutPart,
    body: Pin<&mut (dyn Body + '_)>,
) -> Result<PartDone, ObjectError> {
    store.refuse_if_full()?;
    let open = find_open(store, &put.upload)?;
    let algorithms = algorithms(open.checksum, body.algorithms())?;
    let taken = intake::take_with(store, open.group, put.length, algorithms, body).await?;
    commit_taken(store, open, &put.upload, put.number, taken).await
}

/// The checksums to compute for a part. The client must send one with the algorithm of the upload,
/// except where the checksum of the whole object is combined from those of the parts: then it may
/// send none.
fn algorithms(
    expected: Option<UploadChecksum>,
    sent: Vec<ChecksumAlgorithm>,
) -> Result<Vec<ChecksumAlgorithm>, ObjectError> {
    match expected {
        None => Ok(sent),
        Some(UploadChecksum { algorithm, .. }) if sent.contains(&algorithm) => Ok(sent),
        Some(UploadChecksum { algorithm, kind: ChecksumKind::FullObject }) if sent.is_empty() => {
            Ok(vec![algorithm])
        }
        Some(_) => {
            let actual = sent.first().copied();
            Err(ObjectError::ChecksumMismatchesUpload { expected, actual })
        }
    }
}

async fn commit_taken(
    store: &Store,
    open: Open,
    upload: &UploadRef,
    number: PartNumber,
    taken: Taken,
) -> Result<PartDone, ObjectError> {
    let Taken { size, verified, extents, small, written } = taken;
    let part = new_part(open, upload, number, size, verified, PartBytes::New(extents));
    written.hand_over();
    commit(store, open, upload, part, small).await?.ok_or(ObjectError::Conflict)
}

fn new_part(
    open: Open,
    upload: &UploadRef,
    number: PartNumber,
    size: u64,
    verified: Verified,
    bytes: PartBytes,
) -> NewPart {
    NewPart {
        bucket: open.bucket,
        key: upload.key.clone(),
        upload: upload.upload,
        number,
        size,
        etag: TagRow::Md5(verified.md5),
        crc64: verified.crc64,
        checksums: verified.checksums,
        bytes,
    }
}

/// Commits a part; `None` if it is a copy and its source was deleted.
async fn commit(
    store: &Store,
    open: Open,
    upload: &UploadRef,
    part: NewPart,
    small: Vec<SmallShard>,
) -> Result<Option<PartDone>, ObjectError> {
    let (etag, size, checksums) = (part.etag.to_etag(), part.size, part.checksums.clone());
    match store.propose_with(open.group, Command::PutPart(part), small).await? {
        Outcome::PartPut { modified } => Ok(Some(PartDone {
            etag,
            size,
            modified,
            checksums,
            source_version: None,
            encryption: None,
        })),
        Outcome::SourceGone => Ok(None),
        refused => Err(super::refusal(refused, &upload.bucket)),
    }
}

/// Creates a part from stored bytes. They are read unless their MD5, which is the entity tag of the
/// part, is known already. They are rewritten only where they cannot be shared.
pub(crate) async fn copy(
    store: &Store,
    from: CopySource,
    copy: CopyPart,
) -> Result<PartDone, ObjectError> {
    store.refuse_if_full()?;
    for _ in 0..TRIES {
        if let Some(done) = try_copy(store, &from, &copy).await? {
            return Ok(done);
        }
    }
    Err(ObjectError::Conflict)
}

/// One try; `None` if the source was replaced meanwhile.
async fn try_copy(
    store: &Store,
    from: &CopySource,
    copy: &CopyPart,
) -> Result<Option<PartDone>, ObjectError> {
    let open = find_open(store, &copy.upload)?;
    let source = Source::find(store, from)?;
    let (first, len) = source.range(copy.range)?;
    if len > OBJECT_MAX {
        return Err(in_source(ObjectError::TooLarge { limit: OBJECT_MAX }));
    }
    let runs = source.runs(first, len)?;
    let algorithms = open.checksum.map(|checksum| checksum.algorithm).into_iter().collect();
    let (version, source_version) = (source.version(), source.shown_version());
    let can_share = source.group() == open.group && 2 * runs.len() < ROWS_MAX as usize / 2;
    let done = if can_share && !source.is_doubtful(store) {
        let verified = match source.known(first, len, open.checksum) {
            Some(verified) => verified,
            None => source.open(store, &runs, algorithms).await?.digest(store).await?,
        };
        let bytes = PartBytes::Copied { source: version, first };
        let part = new_part(open, &copy.upload, copy.number, len, verified, bytes);
        commit(store, open, &copy.upload, part, Vec::new()).await?
    } else {
        let body = pin!(source.open(store, &runs, algorithms).await?);
        let taken = intake::take(store, open.group, Some(len), body).await.map_err(from_source)?;
        Some(commit_taken(store, open, &copy.upload, copy.number, taken).await?)
    };
    Ok(done.map(|done| PartDone { source_version, ..done }))
}
