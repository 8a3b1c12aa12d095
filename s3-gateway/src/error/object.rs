//! The part of the table that is about objects, their parts and the sources of copies.

use coffer_storage_engine::bucket::BucketError;
use coffer_storage_engine::object::{ObjectError, VersionId, VersionInfo};
use coffer_types::{ChecksumValue, Timestamp};
use hyper::header::{ALLOW, CONTENT_RANGE, HeaderMap, HeaderValue, LAST_MODIFIED};

use super::body::{body_failure, too_large};
use super::{Code, Failure, upload};
use crate::wire;

impl From<ObjectError> for Failure {
    fn from(error: ObjectError) -> Self {
        match error {
            ObjectError::NoSuchBucket(name) => BucketError::NotFound(name).into(),
            ObjectError::NoSuchKey { delete_marker } => no_such_key(delete_marker),
            ObjectError::NoSuchVersion(version) => {
                Self::of(Code::NoSuchVersion).element("VersionId", version.to_string())
            }
            ObjectError::IsDeleteMarker { version, modified } => hidden(version, modified),
            ObjectError::PreconditionFailed(condition) => precondition_failed(condition),
            ObjectError::NothingToMatch => Self::of(Code::NoSuchKey),
            ObjectError::NotModified { info } => not_modified(&info),
            ObjectError::RangeNotSatisfiable { size } => outside(size),
            ObjectError::WrongLength { expected, actual } => Self::new(
                Code::IncompleteBody,
                format!("The request announced {expected} bytes, but its body has {actual}."),
            ),
            ObjectError::Md5Mismatch => Self::of(Code::BadDigest),
            ObjectError::ChecksumMismatch { actual } => checksum_mismatch(&actual),
            ObjectError::Body(error) => body_failure(error.as_ref()),
            ObjectError::TooLarge { limit } => too_large(limit),
            ObjectError::NoSuchUpload => upload::no_such_upload(),
            ObjectError::InvalidPart { number } => upload::invalid_part(number),
            ObjectError::InvalidPartOrder => upload::invalid_part_order(),
            ObjectError::NoParts => upload::no_parts(),
            ObjectError::PartTooSmall { number, size, min, etag } => {
                upload::part_too_small(number, size, min, &etag)
            }
            ObjectError::PartWithoutChecksum { number, algorithm } => {
                upload::part_without_checksum(number, algorithm)
            }
            ObjectError::ChecksumMismatchesUpload { expected, actual } => {
                upload::other_checksum(expected, actual)
            }
            ObjectError::WrongUploadSize { expected, actual } => {
                upload::wrong_size(expected, actual)
            }
            ObjectError::NoSuchPart { count } => upload::no_such_part(count),
            ObjectError::Conflict => Self::of(Code::OperationAborted),
            ObjectError::Locked(reason) => Self::new(
                Code::AccessDenied,
                format!("Access Denied because object protected by object lock: {reason}."),
            ),
            ObjectError::LockNotEnabled => {
                Self::new(Code::InvalidRequest, "Bucket is missing Object Lock Configuration")
            }
            ObjectError::RetentionInPast => {
                Self::new(Code::InvalidArgument, "The retain until date must be in the future!")
            }
            ObjectError::QuotaExceeded => Self::of(Code::QuotaExceeded),
            ObjectError::NotPermitted(_) => Self::of(Code::AccessDenied),
            ObjectError::Encryption(error) => error.into(),
            ObjectError::Source(error) => of_source(*error),
            ObjectError::Tier(error) if !error.problem.is_damage() => {
                Self::new(Code::ServiceUnavailable, format!("The object cannot be read: {error}."))
            }
            error @ ObjectError::OutOfReach(_) => {
                Self::new(Code::ServiceUnavailable, format!("The object cannot be read: {error}."))
            }
            error @ (ObjectError::Corrupt
            | ObjectError::Missing
            | ObjectError::Unreadable(_)
            | ObjectError::Tier(_)) => unreadable(error),
            ObjectError::Metadata(error) => error.into(),
        }
    }
}

fn no_such_key(delete_marker: Option<VersionId>) -> Failure {
    let failure = Failure::of(Code::NoSuchKey);
    // "If false, this response header does not appear in the response": GetObject.
    match delete_marker {
        Some(version) => failure.delete_marker(version),
        None => failure,
    }
}

/// The request named a delete marker, which has no bytes.
fn hidden(version: VersionId, modified: Timestamp) -> Failure {
    Failure::of(Code::MethodNotAllowed)
        .element("ResourceType", "DeleteMarker")
        .delete_marker(version)
        .header(ALLOW, HeaderValue::from_static("DELETE"))
        .header(LAST_MODIFIED, wire::http_date_header(modified))
}

/// A condition of this name did not hold.
fn precondition_failed(condition: impl Into<String>) -> Failure {
    let condition: String = condition.into();
    let condition = match condition.as_str() {
        "if-size" => "x-amz-if-match-size",
        "if-modified-at" => "x-amz-if-match-last-modified-time",
        known => known,
    };
    Failure::of(Code::PreconditionFailed).element("Condition", condition)
}

fn not_modified(info: &VersionInfo) -> Failure {
    let mut headers = Box::<HeaderMap>::default();
    wire::add_validators(&mut headers, info);
    Failure { headers: Some(headers), ..Failure::of(Code::NotModified) }
}

fn outside(size: u64) -> Failure {
    let range = HeaderValue::try_from(format!("bytes */{size}")).expect("digits are valid");
    Failure::of(Code::InvalidRange)
        .element("ActualObjectSize", size.to_string())
        .header(CONTENT_RANGE, range)
}

fn checksum_mismatch(actual: &ChecksumValue) -> Failure {
    let algorithm = actual.algorithm().name();
    let text = format!("The {algorithm} you specified did not match the calculated checksum.");
    Failure::new(Code::BadDigest, text)
}

/// The failure for the source of a copy. It is the same as for a read, except where a read has a
/// status and headers of its own.
fn of_source(error: ObjectError) -> Failure {
    match error {
        ObjectError::IsDeleteMarker { .. } => Failure::new(
            Code::InvalidRequest,
            "The source of a copy request may not specifically refer to a delete marker by version \
             id.",
        ),
        ObjectError::PreconditionFailed(condition) => {
            precondition_failed(format!("x-amz-copy-source-{condition}"))
        }
        ObjectError::NotModified { .. } => precondition_failed("x-amz-copy-source-If-None-Match"),
        ObjectError::RangeNotSatisfiable { size } => upload::source_range(size),
        ObjectError::TooLarge { limit } => upload::source_too_large(limit),
        as_for_a_read => as_for_a_read.into(),
    }
}

/// The stored bytes cannot be read. An error is sent instead of them, never damaged data.
fn unreadable(error: ObjectError) -> Failure {
    let text = format!("The object cannot be read: {error}. Nothing of it was sent.");
    Failure::new(Code::InternalError, text).caused_by(error)
}
