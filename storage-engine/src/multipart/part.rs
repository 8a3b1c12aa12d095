//! Putting a part, and creating one from stored bytes.

use std::pin::{Pin, pin};

use coffer_types::{BucketId, ChecksumAlgorithm, ChecksumValue, GroupId, PartNumber};

use super::{CopyPart, PartDone, PutPart, UploadChecksum, UploadRef};
use crate::encryption::DataKey;
use crate::keys::{self, KeyAccessError, Span};
use crate::limits::{OBJECT_MAX, ROWS_MAX};
use crate::metadata::command::{Command, NewPart, Outcome, PartBytes, WriteExtras};
use crate::metadata::rows::PartRow;
use crate::metadata::{MetadataError, query};
use crate::model::{Compression, CustomerKey, EncryptionInfo};
use crate::object::body::Body;
use crate::object::copy::source::{Source, from_source, in_source};
use crate::object::copy::{CopySource, TRIES};
use crate::object::intake::{self, Reception, Recorded, Taken};
use crate::object::{ChecksumKind, ObjectError, find};
use crate::planted::PlantedBug;
use crate::ports::SmallShard;
use crate::store::Store;

/// An upload that was open a moment ago, and the number of the part to put into it.
#[derive(Clone, Copy)]
struct Open<'a> {
    upload: &'a UploadRef,
    number: PartNumber,
    bucket: BucketId,
    group: GroupId,
    checksum: Option<UploadChecksum>,
    compression: Compression,
}

/// Also returns a fresh key for the part, if the upload is encrypted.
fn find_open<'a>(
    store: &Store,
    upload: &'a UploadRef,
    number: PartNumber,
    size: Option<u64>,
) -> Result<(Open<'a>, Option<Box<DataKey>>), ObjectError> {
    let target = find::target(store, &upload.bucket)?;
    let row = query::upload(target.key(&upload.key), upload.upload)?;
    let row = row.ok_or(ObjectError::NoSuchUpload)?;
    target.check_part_quota(upload.upload, number, size)?;
    let key = keys::for_part(store, row.key_envelope.as_deref(), upload.customer_key.as_ref())?;
    let (bucket, group, checksum) = (target.bucket, target.group, row.checksum);
    let compression = store.compression_of(&target.row);
    Ok((Open { upload, number, bucket, group, checksum, compression }, key))
}

/// Puts a part. Its bytes are durable before the command or, if they are few, with it in the same
/// flush.
pub(crate) async fn put(
    store: &Store,
    put: PutPart,
    body: Pin<&mut (dyn Body + '_)>,
) -> Result<PartDone, ObjectError> {
    store.admit_upload()?;
    let (open, key) = find_open(store, &put.upload, put.number, put.length)?;
    let algorithms = algorithms(open.checksum, body.algorithms())?;
    let Open { group, compression, .. } = open;
    let how = Reception { group, announced: put.length, algorithms, key, compression };
    let taken = intake::take_with(store, how, body).await?;
    commit_taken(store, open, taken).await
}

/// Turns the stored checksums of a part into the real ones. Where its key hides them and is not
/// available, it is left without any, and its CRC64 means nothing.
pub(super) fn reveal_checksums(
    store: &Store,
    row: &mut PartRow,
    customer_key: Option<&CustomerKey>,
) -> Result<(), MetadataError> {
    let envelope = row.key_envelope.as_deref();
    if !envelope.and_then(EncryptionInfo::of_envelope).is_some_and(|it| it.hides_digests()) {
        return Ok(());
    }
    match keys::for_metadata(store, envelope, customer_key) {
        Ok(Some(key)) => toggle_digests(row, &key),
        // A wrong key was already rejected with the envelope of the upload or version.
        Ok(None) | Err(KeyAccessError::Encryption(_)) => row.checksums.clear(),
        Err(KeyAccessError::Metadata(error)) => return Err(error),
    }
    Ok(())
}

/// Turns the stored checksums of a part into the real ones, or back, given its key.
pub(crate) fn toggle_digests(row: &mut PartRow, key: &DataKey) {
    let etag = row.etag.to_etag();
    key.toggle_checksums(&mut row.checksums, ChecksumKind::FullObject, &etag);
    row.crc64 = key.toggle_crc64(row.crc64, &etag);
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
    open: Open<'_>,
    taken: Taken,
) -> Result<PartDone, ObjectError> {
    let (recorded, encryption) = (taken.recorded(), taken.encryption());
    let Taken { size, verified, extents, small, written, .. } = taken;
    let part = Part {
        size,
        recorded,
        checksums: verified.checksums,
        bytes: PartBytes::New(extents),
        small,
    };
    let _epoch = written.hand_over();
    let done = commit(store, open, part).await?.ok_or(ObjectError::Conflict)?;
    Ok(PartDone { encryption, ..done })
}

/// A part that is ready to be committed.
struct Part {
    size: u64,
    recorded: Recorded,
    /// As the client gets them.
    checksums: Vec<ChecksumValue>,
    bytes: PartBytes,
    small: Vec<SmallShard>,
}

/// Commits a part; `None` if it is a copy and its source was deleted.
async fn commit(
    store: &Store,
    open: Open<'_>,
    Part { size, recorded, checksums, bytes, small }: Part,
) -> Result<Option<PartDone>, ObjectError> {
    let etag = recorded.etag.to_etag();
    let command = Command::PutPart(NewPart {
        bucket: open.bucket,
        key: open.upload.key.clone(),
        upload: open.upload.upload,
        number: open.number,
        size,
        etag: recorded.etag,
        crc64: recorded.crc64,
        checksums: recorded.checksums,
        bytes,
    })
    .with_extras(WriteExtras { attributes: None, encoded: recorded.encoded });
    match store.propose_with(open.group, command, small).await? {
        Outcome::PartPut { modified } => {
            let (source_version, encryption) = (None, None);
            Ok(Some(PartDone { etag, size, modified, checksums, source_version, encryption }))
        }
        Outcome::SourceGone => Ok(None),
        refused => Err(super::refusal(refused, &open.upload.bucket)),
    }
}

/// Creates a part from stored bytes. They are read unless their MD5, which is the entity tag of the
/// part, is known already. They are rewritten only where they cannot be shared.
pub(crate) async fn copy(
    store: &Store,
    from: CopySource,
    copy: CopyPart,
) -> Result<PartDone, ObjectError> {
    store.admit_upload()?;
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
    let (open, key) = find_open(store, &copy.upload, copy.number, None)?;
    let source = Source::find(store, from)?;
    let (first, len) = source.range(copy.range)?;
    if len > OBJECT_MAX {
        return Err(in_source(ObjectError::TooLarge { limit: OBJECT_MAX }));
    }
    let content = source.content(store, Span { first, len })?;
    let algorithms: Vec<_> = open.checksum.map(|checksum| checksum.algorithm).into_iter().collect();
    let (version, source_version) = (source.version(), source.shown_version());
    // Frames are numbered from the start of their body, so a range of them is not a body.
    let can_share = key.is_none()
        && source.key().is_none()
        && (!source.is_compressed()
            || store.limits().planted.is(PlantedBug::CompressedRangeShared))
        && source.group() == open.group
        && 2 * content.runs.len() < ROWS_MAX as usize / 2;
    let done = if can_share && !source.must_be_read(store) {
        let verified = match source.known(first, len, open.checksum) {
            Some(verified) => verified,
            None => source.open(store, content, algorithms).await?.digest(store).await?,
        };
        let (recorded, bytes) =
            (Recorded::plain(&verified), PartBytes::Copied { source: version, first });
        let part =
            Part { size: len, recorded, checksums: verified.checksums, bytes, small: Vec::new() };
        commit(store, open, part).await?
    } else {
        let body = pin!(source.open(store, content, algorithms.clone()).await?);
        let Open { group, compression, .. } = open;
        let how = Reception { group, announced: Some(len), algorithms, key, compression };
        let taken = intake::take_with(store, how, body).await.map_err(from_source)?;
        Some(commit_taken(store, open, taken).await?)
    };
    Ok(done.map(|mut done| {
        // The source may have brought a checksum that the upload did not ask for.
        done.checksums.retain(|it| open.checksum.is_some_and(|of| of.algorithm == it.algorithm()));
        PartDone { source_version, ..done }
    }))
}
