//! Completing an upload.

use coffer_types::{ChecksumAlgorithm, ChecksumValue, PartNumber};

use super::composite::Composite;
use super::list::revealed;
use super::{CompleteDone, CompleteUpload, ListedPart, UploadChecksum, UploadRef, part};
use crate::encryption::DataKey;
use crate::keys;
use crate::md5::Md5;
use crate::metadata::command::{Command, Completion, Encoded, Outcome, WriteExtras};
use crate::metadata::rows::{CompletionRow, PartRow, UploadRow};
use crate::metadata::{condition, query};
use crate::model::{Compressed, EncryptionInfo};
use crate::object::find::Target;
use crate::object::put::Destination;
use crate::object::{ObjectError, VersionId, find};
use crate::store::Store;

/// How often to try a completion while other requests keep changing the upload.
const TRIES: usize = 8;

/// Creates an object from the uploaded parts.
pub(crate) async fn complete(
    store: &Store,
    complete: CompleteUpload,
) -> Result<CompleteDone, ObjectError> {
    check_order(&complete.parts)?;
    let list = list_digest(&complete.parts);
    for _ in 0..TRIES {
        let target = find::target(store, &complete.upload.bucket)?;
        let at = target.key(&complete.upload.key);
        let Some(row) = query::upload(at, complete.upload.upload)? else {
            let before = query::completion(at, complete.upload.upload)?;
            let before = before.filter(|before| before.list == list);
            let before = before.ok_or(ObjectError::NoSuchUpload)?;
            return answer_again(store, &target, &complete.upload, before);
        };
        let current = query::current(at)?;
        condition::check(&complete.condition, current.as_ref())
            .map_err(|outcome| super::refusal(outcome, &complete.upload.bucket))?;
        let Plan { completion, extras, done } = plan(store, &target, &complete, &row, list)?;
        let to = Destination::of(&target);
        drop(target);
        let command = Command::CompleteUpload(completion).with_extras(extras);
        match store.commit(to.group, command).await? {
            Outcome::Put { version, versioned, .. } => {
                let UploadRef { bucket, key, .. } = &complete.upload;
                let expiration = to.expiration(store, bucket, key, version.into());
                let version = versioned.then(|| version.into());
                return Ok(CompleteDone { version, expiration, ..done });
            }
            // Another request completed or aborted the upload, or added a part: try again with its
            // current state.
            Outcome::NoUpload | Outcome::UploadChanged => {}
            refused => return Err(super::refusal(refused, &complete.upload.bucket)),
        }
    }
    Err(ObjectError::Conflict)
}

/// The command that completes an upload, and what is known of its result.
pub(crate) struct Plan {
    pub(crate) completion: Completion,
    pub(crate) extras: WriteExtras,
    pub(crate) done: CompleteDone,
}

/// Builds the command that completes an upload with all the parts that it has now.
pub(crate) fn plan_all(
    store: &Store,
    target: &Target,
    upload: UploadRef,
    size: u64,
) -> Result<Plan, ObjectError> {
    let row = query::upload(target.key(&upload.key), upload.upload)?;
    let row = row.ok_or(ObjectError::NoSuchUpload)?;
    let listed = |(number, row): (PartNumber, PartRow)| ListedPart {
        number,
        etag: row.etag.to_etag(),
        checksums: row.checksums,
    };
    let parts = query::parts_after(&target.view, target.bucket, upload.upload.0, 0);
    let parts = revealed(store, parts, upload.customer_key.as_ref());
    let parts: Vec<_> = parts.map(|part| part.map(listed)).collect::<Result<_, _>>()?;
    check_order(&parts)?;
    let (checksum, checksum_kind, condition) = Default::default();
    let size = Some(size);
    let complete = CompleteUpload {
        upload,
        parts,
        size,
        checksum,
        checksum_kind,
        small_parts: true,
        condition,
    };
    plan(store, target, &complete, &row, list_digest(&complete.parts))
}

fn check_order(parts: &[ListedPart]) -> Result<(), ObjectError> {
    if parts.is_empty() {
        return Err(ObjectError::NoParts);
    }
    let ascending = parts.is_sorted_by(|a, b| a.number < b.number);
    if ascending { Ok(()) } else { Err(ObjectError::InvalidPartOrder) }
}

/// A digest that identifies a list of parts.
fn list_digest(parts: &[ListedPart]) -> [u8; 16] {
    let mut md5 = Md5::new();
    for part in parts {
        md5.update(&part.number.get().to_be_bytes());
        md5.update(part.etag.as_str().as_bytes());
        md5.update(&[0]);
    }
    md5.finish()
}

/// Builds the command that completes the upload, from its current parts.
pub(crate) fn plan(
    store: &Store,
    target: &Target,
    complete: &CompleteUpload,
    upload_row: &UploadRow,
    list: [u8; 16],
) -> Result<Plan, ObjectError> {
    check_kind(complete, upload_row.checksum)?;
    let key = upload_key(store, complete, upload_row)?;
    let Listed { whole, leaves_parts, stored_size, compressed } =
        add_up(store, target, complete, upload_row, key.is_some())?;
    let (etag, checksum, checksum_kind, layout) = whole.finish();
    if let Some(expected) = complete.size.filter(|expected| *expected != layout.size()) {
        return Err(ObjectError::WrongUploadSize { expected, actual: layout.size() });
    }
    if compared_checksum(complete, upload_row.checksum).is_some_and(|it| *it != checksum) {
        return Err(ObjectError::ChecksumMismatch { actual: checksum });
    }
    let envelope = upload_row.key_envelope.clone();
    // Without the key, the checksums of the parts could not be read.
    let mut checksums =
        if envelope.is_some() && key.is_none() { Vec::new() } else { vec![checksum] };
    let done = CompleteDone {
        version: None,
        etag: etag.to_etag(),
        size: layout.size(),
        checksums: checksums.clone(),
        checksum_kind,
        parts: layout.count(),
        encryption: envelope.as_deref().and_then(EncryptionInfo::of_envelope),
        expiration: None,
    };
    if let Some(key) = key {
        key.toggle_checksums(&mut checksums, checksum_kind, &done.etag);
    }
    let completion = Completion {
        bucket: target.bucket,
        key: complete.upload.key.clone(),
        upload: complete.upload.upload,
        changed: upload_row.changed,
        layout,
        leaves_parts,
        etag,
        checksums,
        checksum_kind,
        list,
        remember_ms: u64::try_from(store.limits().remember_completion.as_millis())
            .unwrap_or(u64::MAX),
        condition: complete.condition.clone(),
    };
    let encoded = Encoded::new(stored_size, envelope, compressed);
    Ok(Plan { completion, extras: WriteExtras { attributes: None, encoded }, done })
}

/// The parts that a completion lists.
struct Listed {
    whole: Composite,
    /// Whether the upload has others.
    leaves_parts: bool,
    stored_size: u64,
    compressed: Option<Compressed>,
}

/// Checks the listed parts against the stored ones.
fn add_up(
    store: &Store,
    target: &Target,
    complete: &CompleteUpload,
    upload_row: &UploadRow,
    has_key: bool,
) -> Result<Listed, ObjectError> {
    let mut whole = Composite::new(upload_row.checksum.unwrap_or(UploadChecksum::DEFAULT));
    let mut listed = complete.parts.iter().peekable();
    let (mut leaves_parts, mut stored_size, mut compressed) = (false, 0, None);
    // All parts except the last have a minimum size.
    let mut small = None;
    let upload = complete.upload.upload;
    for part in query::parts_after(&target.view, target.bucket, upload.0, 0) {
        let (number, mut row) = part?;
        let Some(wanted) = listed.next_if(|wanted| wanted.number == number) else {
            if let Some(missing) = listed.peek().filter(|wanted| wanted.number < number) {
                return Err(ObjectError::InvalidPart { number: missing.number });
            }
            leaves_parts = true;
            continue;
        };
        // The client still has the bytes now, and may not once it is told that they are stored.
        if row.extents.iter().any(|run| store.failed_reads().parts().contains_key(&run.extent)) {
            return Err(ObjectError::InvalidPart { number });
        }
        let (envelope, customer_key) = (row.key_envelope.as_deref(), &complete.upload.customer_key);
        if has_key && let Some(key) = keys::for_read(store, envelope, customer_key.as_ref())? {
            part::toggle_digests(&mut row, &key);
        }
        whole.push(wanted, &row)?;
        stored_size += row.stored_size;
        compressed = compressed.or(row.transform.compressed().map(|_| Compressed::Parts));
        if let Some(error) = small {
            return Err(error);
        }
        let min = if complete.small_parts { 0 } else { store.limits().part_min };
        small = too_small(number, &row, min);
    }
    if let Some(missing) = listed.next() {
        return Err(ObjectError::InvalidPart { number: missing.number });
    }
    Ok(Listed { whole, leaves_parts, stored_size, compressed })
}

/// The data key of an encrypted upload. The client's key is needed only for checksums, so a
/// completion that involves none may come without it.
fn upload_key(
    store: &Store,
    complete: &CompleteUpload,
    row: &UploadRow,
) -> Result<Option<Box<DataKey>>, ObjectError> {
    let (envelope, customer_key) = (row.key_envelope.as_deref(), &complete.upload.customer_key);
    let has_checksums = row.checksum.is_some()
        || complete.checksum.is_some()
        || complete.parts.iter().any(|part| !part.checksums.is_empty());
    let encryption = envelope.and_then(EncryptionInfo::of_envelope);
    if encryption == Some(EncryptionInfo::Customer) && customer_key.is_none() && !has_checksums {
        return Ok(None);
    }
    Ok(keys::for_read(store, envelope, customer_key.as_ref())?)
}

fn too_small(number: PartNumber, row: &PartRow, min: u64) -> Option<ObjectError> {
    let (size, etag) = (row.size, &row.etag);
    let error = || ObjectError::PartTooSmall { number, size, min, etag: etag.to_etag() };
    (size < min).then(error)
}

/// The checksum of a completion, unless it is ignored. If the upload named no algorithm, these four
/// were not computed over its parts, and clients expect to be able to send them anyway.
fn compared_checksum(
    complete: &CompleteUpload,
    of_upload: Option<UploadChecksum>,
) -> Option<&ChecksumValue> {
    use ChecksumAlgorithm::{Crc32, Crc32c, Sha1, Sha256};
    let sent = complete.checksum.as_ref()?;
    let is_optional = matches!(sent.algorithm(), Crc32 | Crc32c | Sha1 | Sha256);
    (of_upload.is_some() || !is_optional).then_some(sent)
}

/// Checks that the sender and the upload use the same kind of checksum.
fn check_kind(
    complete: &CompleteUpload,
    expected: Option<UploadChecksum>,
) -> Result<(), ObjectError> {
    let actual = compared_checksum(complete, expected).map(ChecksumValue::algorithm);
    let UploadChecksum { algorithm, kind } = expected.unwrap_or(UploadChecksum::DEFAULT);
    let other_kind = complete.checksum_kind.is_some_and(|wanted| wanted != kind);
    if other_kind || actual.is_some_and(|actual| actual != algorithm) {
        return Err(ObjectError::ChecksumMismatchesUpload { expected, actual });
    }
    Ok(())
}

/// The result that the first completion returned.
fn answer_again(
    store: &Store,
    target: &Target,
    upload: &UploadRef,
    row: CompletionRow,
) -> Result<CompleteDone, ObjectError> {
    let (envelope, version) = (row.key_envelope.as_deref(), VersionId::from(row.version));
    let key = keys::for_metadata(store, envelope, upload.customer_key.as_ref())?;
    let mut done = CompleteDone {
        version: row.versioned.then_some(version),
        etag: row.etag.to_etag(),
        size: row.size,
        checksums: row.checksums,
        checksum_kind: row.checksum_kind,
        parts: row.parts,
        encryption: envelope.and_then(EncryptionInfo::of_envelope),
        expiration: Destination::of(target).expiration(store, &upload.bucket, &upload.key, version),
    };
    let CompleteDone { checksums, checksum_kind, etag, encryption, .. } = &mut done;
    keys::reveal(key.as_deref(), encryption.as_ref(), checksums, *checksum_kind, etag);
    Ok(done)
}
