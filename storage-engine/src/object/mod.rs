//! Objects and versions: put, get, delete, list. One use case per file.

pub mod body;
pub mod copy;
pub(crate) mod crc;
pub mod delete;
pub(crate) mod digest;
pub(crate) mod find;
pub mod get;
pub(crate) mod intake;
pub mod list;
pub mod put;
mod quota;

use coffer_types::{BucketName, ChecksumAlgorithm, ChecksumValue, PartNumber, Timestamp};

use crate::error::ErrorKind;
use crate::keys::EncryptionError;
use crate::metadata::MetadataError;
use crate::metadata::command::Outcome;
use crate::model::{BucketRef, LockReason, TierReadError, UploadChecksum};
use crate::ports::ReadError;

pub use self::digest::checksum_of;
pub use crate::model::{
    ChecksumKind, ChecksumSet, ETag, ForeignId, InvalidLayout, InvalidVersionId, PartLayout,
    PartPlace, RangeCondition, ReadCondition, ReadOptions, StoredHeader, TagCondition, VersionId,
    VersionInfo, WriteCondition, WriteOptions,
};

/// Why an object call failed.
#[derive(Debug, thiserror::Error)]
pub enum ObjectError {
    /// No bucket has this name.
    #[error("there is no bucket {0}")]
    NoSuchBucket(BucketName),
    /// The key has no version that a read without a version id would find.
    #[error("there is no object with this key")]
    NoSuchKey {
        /// The delete marker that hides the key, if that is why.
        delete_marker: Option<VersionId>,
    },
    /// The key has no version of this id.
    #[error("the key has no version {0}")]
    NoSuchVersion(VersionId),
    /// The named version is a delete marker, which has no bytes.
    #[error("the version {version} is a delete marker")]
    IsDeleteMarker {
        /// The marker.
        version: VersionId,
        /// When it was made.
        modified: Timestamp,
    },
    /// A condition did not hold; its name is given.
    #[error("the condition {0} does not hold")]
    PreconditionFailed(&'static str),
    /// A write with a condition on an existing version found none.
    #[error("there is no current version to match")]
    NothingToMatch,
    /// The reader has this version already.
    #[error("not modified")]
    NotModified {
        /// The version the reader has.
        info: Box<VersionInfo>,
    },
    /// The range lies outside the object of this size.
    #[error("the range lies outside the {size} bytes of the object")]
    RangeNotSatisfiable {
        /// Size of the object.
        size: u64,
    },
    /// The body is shorter or longer than announced.
    #[error("the body has {actual} bytes, but {expected} were announced")]
    WrongLength {
        /// What was announced.
        expected: u64,
        /// How many bytes were received.
        actual: u64,
    },
    /// The bytes do not have the MD5 that the sender named.
    #[error("the body does not have the MD5 that was sent with it")]
    Md5Mismatch,
    /// The bytes do not have the checksum that the sender named.
    #[error("the body does not have the checksum that was sent with it")]
    ChecksumMismatch {
        /// What the bytes have.
        actual: ChecksumValue,
    },
    /// The sender's stream failed before its end.
    #[error("the body could not be read to its end")]
    Body(#[source] body::BodyError),
    /// Larger than one object may be.
    #[error("an object has at most {limit} bytes")]
    TooLarge {
        /// The most bytes an object may have.
        limit: u64,
    },
    /// Stored bytes do not match their checksum, and no copy does.
    #[error("stored bytes of this object are damaged")]
    Corrupt,
    /// The object is known, but the drive has no bytes of it.
    #[error("stored bytes of this object are missing")]
    Missing,
    /// The drive could not read the bytes.
    #[error("stored bytes of this object cannot be read: {0}")]
    Unreadable(String),
    /// The bytes are out of reach, for example on nodes that do not respond. Nothing shows damage.
    #[error("stored bytes of this object cannot be read for now: {0}")]
    OutOfReach(String),
    /// The key has no open upload of this id: it never had, or it was completed or aborted.
    #[error("there is no such upload")]
    NoSuchUpload,
    /// A part that a completion lists was not uploaded, is known to be damaged, or has another
    /// entity tag or checksum.
    #[error("part {number} was not uploaded, or its entity tag or checksum differs")]
    InvalidPart {
        /// Its number.
        number: PartNumber,
    },
    /// The list of a completion is not in ascending order of part numbers.
    #[error("the list of parts is not in ascending order")]
    InvalidPartOrder,
    /// The list of a completion has no part.
    #[error("the list of parts is empty")]
    NoParts,
    /// A part other than the last is too small.
    #[error("part {number} has {size} bytes, but only the last may have less than {min}")]
    PartTooSmall {
        /// Its number.
        number: PartNumber,
        /// Its size.
        size: u64,
        /// The minimum size.
        min: u64,
        /// Its entity tag.
        etag: ETag,
    },
    /// A listed part does not name the checksum that the upload was begun with.
    #[error("part {number} is listed without its checksum")]
    PartWithoutChecksum {
        /// Its number.
        number: PartNumber,
        /// The algorithm of the upload.
        algorithm: ChecksumAlgorithm,
    },
    /// A part or a completion names another kind of checksum than the upload was begun with.
    #[error("the upload was started with another kind of checksum")]
    ChecksumMismatchesUpload {
        /// What the upload was begun with.
        expected: Option<UploadChecksum>,
        /// The algorithm that was sent, if any.
        actual: Option<ChecksumAlgorithm>,
    },
    /// The sum of the parts is not the size that was announced.
    #[error("the parts have {actual} bytes in total, but {expected} were announced")]
    WrongUploadSize {
        /// What was announced.
        expected: u64,
        /// What the parts have.
        actual: u64,
    },
    /// The version has no part of this number.
    #[error("the object has no such part")]
    NoSuchPart {
        /// How many parts it has.
        count: u16,
    },
    /// The version or the parts of the upload were changed by other requests during the call.
    #[error("the object or the upload was changed by other requests; try again")]
    Conflict,
    /// Something is wrong with the source of a copy.
    #[error("the source of the copy: {0}")]
    Source(#[source] Box<Self>),
    /// Object lock protects the version from removal, or its retention from this change.
    #[error("the version is protected by object lock: {0}")]
    Locked(LockReason),
    /// A retention or a legal hold was requested in a bucket without object lock.
    #[error("the bucket does not have object lock enabled")]
    LockNotEnabled,
    /// The requested retention has already ended.
    #[error("the end of a retention must be in the future")]
    RetentionInPast,
    /// The write would take the bucket beyond its quota.
    #[error(
        "the quota of the bucket would be exceeded: delete objects, old versions or unfinished \
         uploads, or ask an administrator to raise it"
    )]
    QuotaExceeded,
    /// The caller may not do this to the version that was found. Only callers of the engine return
    /// it, because the engine knows no permissions.
    #[error("access denied for {0}")]
    NotPermitted(&'static str),
    /// The version cannot be encrypted or decrypted as requested.
    #[error(transparent)]
    Encryption(#[from] EncryptionError),
    /// The bytes are in a tier, which does not return them.
    #[error(transparent)]
    Tier(Box<TierReadError>),
    /// The metadata could not be read or written.
    #[error(transparent)]
    Metadata(#[from] MetadataError),
}

impl ObjectError {
    /// What the caller can do.
    pub fn kind(&self) -> ErrorKind {
        match self {
            Self::NoSuchBucket(_)
            | Self::NoSuchKey { .. }
            | Self::NoSuchVersion(_)
            | Self::NoSuchUpload
            | Self::NothingToMatch => ErrorKind::NotFound,
            Self::PreconditionFailed(_) | Self::NotModified { .. } => ErrorKind::Precondition,
            Self::IsDeleteMarker { .. }
            | Self::RangeNotSatisfiable { .. }
            | Self::WrongLength { .. }
            | Self::Md5Mismatch
            | Self::ChecksumMismatch { .. }
            | Self::Body(_)
            | Self::TooLarge { .. }
            | Self::InvalidPart { .. }
            | Self::InvalidPartOrder
            | Self::NoParts
            | Self::PartTooSmall { .. }
            | Self::PartWithoutChecksum { .. }
            | Self::ChecksumMismatchesUpload { .. }
            | Self::WrongUploadSize { .. }
            | Self::NotPermitted(_)
            | Self::LockNotEnabled
            | Self::RetentionInPast
            | Self::NoSuchPart { .. } => ErrorKind::Invalid,
            Self::Conflict | Self::Locked(_) | Self::QuotaExceeded => ErrorKind::Conflict,
            Self::Encryption(error) => error.kind(),
            Self::Source(error) => error.kind(),
            Self::Corrupt | Self::Missing => ErrorKind::Corrupt,
            Self::Tier(error) if error.problem.is_damage() => ErrorKind::Corrupt,
            Self::Unreadable(_) | Self::OutOfReach(_) | Self::Tier(_) => ErrorKind::Unavailable,
            Self::Metadata(error) => error.kind(),
        }
    }
}

impl From<ReadError> for ObjectError {
    fn from(error: ReadError) -> Self {
        match error {
            ReadError::Absent { .. } => Self::Missing,
            ReadError::Corrupt { .. } => Self::Corrupt,
            ReadError::Tier(error) => Self::Tier(error),
            ReadError::Io { why, .. } | ReadError::Index(why) => Self::Unreadable(why),
            ReadError::NotNow { why, .. } => Self::OutOfReach(why),
        }
    }
}

/// The error for a refused command.
pub(crate) fn refusal(outcome: Outcome, bucket: &BucketRef) -> ObjectError {
    match outcome {
        Outcome::NoBucket => ObjectError::NoSuchBucket(bucket.name().clone()),
        Outcome::PreconditionFailed(name) => ObjectError::PreconditionFailed(name),
        Outcome::NothingToMatch => ObjectError::NothingToMatch,
        Outcome::Locked(reason) => ObjectError::Locked(*reason),
        Outcome::LockNotEnabled => ObjectError::LockNotEnabled,
        Outcome::QuotaExceeded => ObjectError::QuotaExceeded,
        other => unreachable!("an object command has no outcome {other:?}"),
    }
}
