//! The errors for uploads in parts and for the ranges that parts are copied from. Sentences
//! are those of Amazon S3 where they are known, without a full stop where they have none.

use coffer_storage_engine::multipart::UploadChecksum;
use coffer_storage_engine::object::{ChecksumKind, ETag, ObjectError};
use coffer_types::{ChecksumAlgorithm, PartNumber};

use super::{Code, Failure, encryption};
use crate::wire;

/// The failure for an error of an operation on an upload.
pub(crate) fn of_upload(error: ObjectError) -> Failure {
    match error {
        ObjectError::Encryption(error) => encryption::of_upload(error),
        other => other.into(),
    }
}

/// The upload does not exist, or its id does not parse.
pub(crate) fn no_such_upload() -> Failure {
    Failure::of(Code::NoSuchUpload)
}

pub(super) fn invalid_part(number: PartNumber) -> Failure {
    Failure::of(Code::InvalidPart).element("PartNumber", number.to_string())
}

pub(super) fn invalid_part_order() -> Failure {
    Failure::of(Code::InvalidPartOrder)
}

pub(super) fn no_parts() -> Failure {
    Failure::of(Code::MalformedXml)
}

pub(super) fn part_too_small(number: PartNumber, size: u64, min: u64, etag: &ETag) -> Failure {
    Failure::of(Code::EntityTooSmall)
        .element("ProposedSize", size.to_string())
        .element("MinSizeAllowed", min.to_string())
        .element("PartNumber", number.to_string())
        .element("ETag", etag.as_str())
}

pub(super) fn part_without_checksum(number: PartNumber, algorithm: ChecksumAlgorithm) -> Failure {
    let algorithm = lower_name(algorithm);
    let message = format!(
        "The upload was created using a {algorithm} checksum. The complete request must include \
         the checksum for each part. It was missing for part {number} in the request."
    );
    Failure::new(Code::InvalidRequest, message)
}

pub(super) fn other_checksum(
    expected: Option<UploadChecksum>,
    actual: Option<ChecksumAlgorithm>,
) -> Failure {
    let name = |algorithm: Option<ChecksumAlgorithm>| {
        algorithm.map_or_else(|| "null".to_owned(), lower_name)
    };
    let message = format!(
        "Checksum Type mismatch occurred, expected checksum Type: {}, actual checksum Type: {}",
        name(expected.map(|expected| expected.algorithm)),
        name(actual)
    );
    Failure::new(Code::InvalidRequest, message)
}

/// A completion names another kind of checksum than the upload was begun with.
pub(crate) fn checksum_mode(expected: ChecksumKind) -> Failure {
    let message = format!(
        "The upload was created using the {} checksum mode. The complete request must use the same \
         checksum mode.",
        wire::kind_name(expected)
    );
    Failure::new(Code::InvalidRequest, message)
}

pub(super) fn wrong_size(expected: u64, actual: u64) -> Failure {
    let message = format!(
        "The provided 'x-amz-mp-object-size' header value {expected} does not match what was \
         computed: {actual}"
    );
    Failure::new(Code::InvalidRequest, message)
}

pub(super) fn no_such_part(count: u16) -> Failure {
    Failure::of(Code::InvalidPartNumber).element("ActualPartCount", count.to_string())
}

/// A range that ends after the end of the source.
pub(crate) fn source_range(size: u64) -> Failure {
    let message = format!("Range specified is not valid for source object of size: {size}");
    Failure::new(Code::InvalidArgument, message).element("ArgumentName", "x-amz-copy-source-range")
}

/// The source has more bytes than one request can copy.
pub(crate) fn source_too_large(limit: u64) -> Failure {
    let message = format!(
        "The specified copy source is larger than the maximum allowable size for a copy source: \
         {limit}"
    );
    Failure::new(Code::InvalidRequest, message)
}

fn lower_name(algorithm: ChecksumAlgorithm) -> String {
    algorithm.name().to_ascii_lowercase()
}
