//! Completing an upload.

use coffer_types::{ChecksumValue, PartNumber};

use super::composite::Composite;
use super::{CompleteDone, CompleteUpload, ListedPart, UploadChecksum, UploadRef};
use crate::md5::Md5;
use crate::metadata::command::{Command, Completion, Outcome};
use crate::metadata::rows::{CompletionRow, PartRow, UploadRow};
use crate::metadata::{condition, query};
use crate::object::find::Target;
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
            return before.map(answer_again).ok_or(ObjectError::NoSuchUpload);
        };
        let current = query::current(at)?;
        condition::check(&complete.condition, current.as_ref())
            .map_err(|outcome| super::refusal(outcome, &complete.upload.bucket))?;
        let completion = plan(store, &target, &complete, &row, list)?;
        let group = target.group;
        drop(target);
        let done = done(&completion);
        match store.propose(group, Command::CompleteUpload(completion)).await? {
            Outcome::Put { version, versioned, .. } => {
                return Ok(CompleteDone { version: versioned.then(|| version.into()), ..done });
            }
            // Another request completed or aborted the upload, or added a part: try again with its
            // current state.
            Outcome::NoUpload | Outcome::UploadChanged => {}
            refused => return Err(super::refusal(refused, &complete.upload.bucket)),
        }
    }
    Err(ObjectError::Conflict)
}

/// Builds the command that completes an upload with all the parts that it has now.
pub(crate) fn plan_all(
    store: &Store,
    target: &Target,
    upload: UploadRef,
    size: u64,
) -> Result<Completion, ObjectError> {
    let row = query::upload(target.key(&upload.key), upload.upload)?;
    let row = row.ok_or(ObjectError::NoSuchUpload)?;
    let listed = |(number, row): (PartNumber, PartRow)| ListedPart {
        number,
        etag: row.etag.to_etag(),
        checksums: row.checksums,
    };
    let parts = query::parts_after(&target.view, target.bucket, upload.upload.0, 0);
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
fn plan(
    store: &Store,
    target: &Target,
    complete: &CompleteUpload,
    upload_row: &UploadRow,
    list: [u8; 16],
) -> Result<Completion, ObjectError> {
    check_kind(complete, upload_row.checksum)?;
    let mut whole = Composite::new(upload_row.checksum.unwrap_or(UploadChecksum::DEFAULT));
    let mut listed = complete.parts.iter().peekable();
    let mut leaves_parts = false;
    // All parts except the last have a minimum size.
    let mut small = None;
    let upload = complete.upload.upload;
    for part in query::parts_after(&target.view, target.bucket, upload.0, 0) {
        let (number, row) = part?;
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
        whole.push(wanted, &row)?;
        if let Some(error) = small {
            return Err(error);
        }
        let min = if complete.small_parts { 0 } else { store.limits().part_min };
        small = too_small(number, &row, min);
    }
    if let Some(missing) = listed.next() {
        return Err(ObjectError::InvalidPart { number: missing.number });
    }
    let (etag, checksum, checksum_kind, layout) = whole.finish();
    if let Some(expected) = complete.size.filter(|expected| *expected != layout.size()) {
        return Err(ObjectError::WrongUploadSize { expected, actual: layout.size() });
    }
    if complete.checksum.as_ref().is_some_and(|expected| *expected != checksum) {
        return Err(ObjectError::ChecksumMismatch { actual: checksum });
    }
    Ok(Completion {
        bucket: target.bucket,
        key: complete.upload.key.clone(),
        upload,
        changed: upload_row.changed,
        layout,
        leaves_parts,
        etag,
        checksums: vec![checksum],
        checksum_kind,
        list,
        remember_ms: u64::try_from(store.limits().remember_completion.as_millis())
            .unwrap_or(u64::MAX),
        condition: complete.condition.clone(),
    })
}

fn too_small(number: PartNumber, row: &PartRow, min: u64) -> Option<ObjectError> {
    let (size, etag) = (row.size, &row.etag);
    let error = || ObjectError::PartTooSmall { number, size, min, etag: etag.to_etag() };
    (size < min).then(error)
}

/// Checks that the sender and the upload use the same kind of checksum.
fn check_kind(
    complete: &CompleteUpload,
    expected: Option<UploadChecksum>,
) -> Result<(), ObjectError> {
    let actual = complete.checksum.as_ref().map(ChecksumValue::algorithm);
    let UploadChecksum { algorithm, kind } = expected.unwrap_or(UploadChecksum::DEFAULT);
    let other_kind = complete.checksum_kind.is_some_and(|wanted| wanted != kind);
    if other_kind || actual.is_some_and(|actual| actual != algorithm) {
        return Err(ObjectError::ChecksumMismatchesUpload { expected, actual });
    }
    Ok(())
}

fn done(completion: &Completion) -> CompleteDone {
    CompleteDone {
        encryption: None,
        expiration: None,
        version: None,
        etag: completion.etag.to_etag(),
        size: completion.layout.size(),
        checksums: completion.checksums.clone(),
        checksum_kind: completion.checksum_kind,
        parts: completion.layout.count(),
    }
}

/// The result that the first completion returned.
fn answer_again(row: CompletionRow) -> CompleteDone {
    CompleteDone {
        encryption: None,
        expiration: None,
        version: row.versioned.then(|| VersionId::from(row.version)),
        etag: row.etag.to_etag(),
        size: row.size,
        checksums: row.checksums,
        checksum_kind: row.checksum_kind,
        parts: row.parts,
    }
}
