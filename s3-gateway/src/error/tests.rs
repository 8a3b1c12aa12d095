//! Cases of the error table.

use coffer_storage_engine::multipart::UploadChecksum;
use coffer_storage_engine::object::{ChecksumKind, ETag, ObjectError};
use coffer_types::{
    BucketName, ChecksumAlgorithm, ChecksumValue, PartNumber, Timestamp, VersionSeq,
};
use hyper::header::{ALLOW, LAST_MODIFIED};
use s3s::stream::aws_chunked_stream::AwsChunkedStreamError;
use s3s::stream::upload_stream::UploadStreamError;
use s3s::{BodySizeLimitExceeded, S3ErrorCode};

use super::code::ALL_CODES;
use super::*;

fn told(error: impl Into<Failure>) -> (&'static str, u16) {
    let failure = error.into();
    assert!(failure.message.contains(' '), "a sentence: {}", failure.message);
    (failure.code.name(), failure.code.status().as_u16())
}

#[test]
fn statuses_are_those_of_the_protocol_where_it_knows_the_code() {
    for code in ALL_CODES {
        // The table of the API reference says 400, but S3 answers 404 (measured:
        // crossplane-contrib/provider-aws#380, crossplane-contrib/provider-aws#400).
        if *code == Code::EncryptionConfigurationNotFound {
            continue;
        }
        let known = S3ErrorCode::from_bytes(code.name().as_bytes()).and_then(|c| c.status_code());
        if let Some(status) = known {
            assert_eq!(code.status(), status, "{}", code.name());
        }
    }
}

#[test]
fn object_errors_have_their_codes() {
    let version = VersionId::Seq(VersionSeq(7));
    let sum = ChecksumValue::new(ChecksumAlgorithm::Crc32, &[0; 4]).expect("four bytes");
    let modified = Timestamp::from_millis(0);
    let name = || BucketName::parse("photos").expect("valid");
    let unreadable = coffer_access::AccessError::KeyTaken("key".to_owned());
    let switching = MetadataError::Switching("this site is being promoted".into());
    let cases: [(ObjectError, &str, u16); 19] = [
        (ObjectError::NoSuchBucket(name()), "NoSuchBucket", 404),
        (ObjectError::NoSuchKey { delete_marker: None }, "NoSuchKey", 404),
        (ObjectError::NoSuchVersion(version), "NoSuchVersion", 404),
        (ObjectError::IsDeleteMarker { version, modified }, "MethodNotAllowed", 405),
        (ObjectError::PreconditionFailed("If-Match"), "PreconditionFailed", 412),
        (ObjectError::NothingToMatch, "NoSuchKey", 404),
        (ObjectError::RangeNotSatisfiable { size: 3 }, "InvalidRange", 416),
        (ObjectError::WrongLength { expected: 4, actual: 3 }, "IncompleteBody", 400),
        (ObjectError::Md5Mismatch, "BadDigest", 400),
        (ObjectError::ChecksumMismatch { actual: sum }, "BadDigest", 400),
        (ObjectError::Body(Box::new(BodyFailure::Slow)), "RequestTimeout", 400),
        (ObjectError::Body("anything".into()), "IncompleteBody", 400),
        (ObjectError::Body(Box::new(unreadable)), "ServiceUnavailable", 503),
        (ObjectError::TooLarge { limit: 1 }, "EntityTooLarge", 400),
        (ObjectError::Corrupt, "InternalError", 500),
        (ObjectError::Metadata(MetadataError::DriveFull), "ServiceUnavailable", 503),
        (ObjectError::Metadata(MetadataError::Unavailable), "SlowDown", 503),
        (ObjectError::Metadata(switching), "ServiceUnavailable", 503),
        (ObjectError::Metadata(MetadataError::Row { table: "t" }), "InternalError", 500),
    ];
    for (error, code, status) in cases {
        let words = error.to_string();
        assert_eq!(told(error), (code, status), "{words}");
    }
}

#[test]
fn uploads_in_parts_have_their_codes() {
    let number = PartNumber::new(2).expect("within bounds");
    let algorithm = ChecksumAlgorithm::Sha256;
    let checksum = UploadChecksum { algorithm, kind: ChecksumKind::Composite };
    let etag = ETag::new("abc");
    let cases: [(ObjectError, &str, u16); 11] = [
        (ObjectError::NoSuchUpload, "NoSuchUpload", 404),
        (ObjectError::OutOfReach("a node is away".to_owned()), "ServiceUnavailable", 503),
        (ObjectError::InvalidPart { number }, "InvalidPart", 400),
        (ObjectError::InvalidPartOrder, "InvalidPartOrder", 400),
        (ObjectError::NoParts, "MalformedXML", 400),
        (ObjectError::PartTooSmall { number, size: 1, min: 2, etag }, "EntityTooSmall", 400),
        (ObjectError::PartWithoutChecksum { number, algorithm }, "InvalidRequest", 400),
        (
            ObjectError::ChecksumMismatchesUpload { expected: Some(checksum), actual: None },
            "InvalidRequest",
            400,
        ),
        (ObjectError::WrongUploadSize { expected: 1, actual: 2 }, "InvalidRequest", 400),
        (ObjectError::NoSuchPart { count: 3 }, "InvalidPartNumber", 416),
        (ObjectError::Conflict, "OperationAborted", 409),
    ];
    for (error, code, status) in cases {
        let words = error.to_string();
        assert_eq!(told(error), (code, status), "{words}");
    }
    let mismatch = ObjectError::ChecksumMismatchesUpload { expected: Some(checksum), actual: None };
    let sentence = "Checksum Type mismatch occurred, expected checksum Type: sha256, actual checksum \
        Type: null";
    assert_eq!(Failure::from(mismatch).message, sentence);
}

#[test]
fn sources_of_copies_are_told_apart_from_what_is_read() {
    let source = |error: ObjectError| ObjectError::Source(Box::new(error));
    let version = VersionId::Seq(VersionSeq(7));
    let modified = Timestamp::from_millis(0);
    let marker = source(ObjectError::IsDeleteMarker { version, modified });
    assert_eq!(told(marker), ("InvalidRequest", 400));
    let missing = source(ObjectError::NoSuchKey { delete_marker: None });
    assert_eq!(told(missing), ("NoSuchKey", 404));
    assert_eq!(told(source(ObjectError::NoSuchVersion(version))), ("NoSuchVersion", 404));
    let range = source(ObjectError::RangeNotSatisfiable { size: 3 });
    assert_eq!(told(range), ("InvalidArgument", 400));
    assert_eq!(told(source(ObjectError::TooLarge { limit: 3 })), ("InvalidRequest", 400));
    let failed = Failure::from(source(ObjectError::PreconditionFailed("If-Match")));
    assert_eq!(failed.elements, [("Condition", "x-amz-copy-source-If-Match".to_owned())]);
}

fn headers(failure: &Failure) -> &HeaderMap {
    failure.headers.as_deref().expect("some")
}

#[test]
fn delete_markers_are_named_in_headers() {
    let version = VersionId::Seq(VersionSeq(7));
    let hidden = Failure::from(ObjectError::NoSuchKey { delete_marker: Some(version) });
    assert_eq!(headers(&hidden)[wire::DELETE_MARKER], "true");
    assert_eq!(headers(&hidden)[wire::VERSION_ID], version.to_string());
    let missing = Failure::from(ObjectError::NoSuchKey { delete_marker: None });
    assert!(missing.headers.is_none());
    let modified = Timestamp::from_millis(0);
    let named = Failure::from(ObjectError::IsDeleteMarker { version, modified });
    assert_eq!(headers(&named)[ALLOW], "DELETE");
    assert_eq!(headers(&named)[LAST_MODIFIED], "Thu, 01 Jan 1970 00:00:00 GMT");
}

#[test]
fn failures_of_bodies_are_found_below_every_layer() {
    let chunked = |error: AwsChunkedStreamError| told(ObjectError::Body(Box::new(error)));
    let upload = |error: UploadStreamError| told(ObjectError::Body(Box::new(error)));
    let slow = || Box::new(BodyFailure::Slow);
    assert_eq!(chunked(AwsChunkedStreamError::Underlying(slow())).0, "RequestTimeout");
    assert_eq!(upload(UploadStreamError::Underlying(slow())).0, "RequestTimeout");
    assert_eq!(upload(UploadStreamError::Sha256Mismatch).0, "XAmzContentSHA256Mismatch");
    assert_eq!(upload(UploadStreamError::Incomplete).0, "IncompleteBody");
    assert_eq!(chunked(AwsChunkedStreamError::SignatureMismatch).0, "SignatureDoesNotMatch");
    assert_eq!(chunked(AwsChunkedStreamError::ChunkDataTooLarge(2, 1)).0, "EntityTooLarge");
    let nested = AwsChunkedStreamError::ChunkMetaTooLarge(2, 1);
    assert_eq!(chunked(AwsChunkedStreamError::Underlying(Box::new(nested))).0, "InvalidRequest");
    let limit = BodySizeLimitExceeded { size: 2, limit: 1 };
    assert_eq!(told(ObjectError::Body(Box::new(limit))).0, "EntityTooLarge");
}

#[test]
fn bucket_and_name_errors_have_their_codes() {
    let name = || BucketName::parse("photos").expect("valid");
    let owner = coffer_types::AccountId::from_bytes([0; 32]);
    assert_eq!(told(BucketError::NotFound(name())), ("NoSuchBucket", 404));
    assert_eq!(told(BucketError::Exists { name: name(), owner }), ("BucketAlreadyExists", 409));
    assert_eq!(told(BucketError::NotEmpty(name())), ("BucketNotEmpty", 409));
    assert_eq!(told(InvalidBucketName::Label), ("InvalidBucketName", 400));
    assert_eq!(told(InvalidObjectKey::TooLong(1025)), ("KeyTooLongError", 400));
    assert_eq!(told(InvalidObjectKey::Empty), ("InvalidArgument", 400));
    assert_eq!(told(Denied::Anonymous), ("AccessDenied", 403));
}
