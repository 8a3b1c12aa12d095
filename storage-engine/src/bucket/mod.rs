//! Buckets: create, look up, list, configure, delete.

pub(crate) mod adopt;
pub(crate) mod compression;
pub(crate) mod create;
pub(crate) mod empty;
pub(crate) mod quota;
pub(crate) mod read;
pub(crate) mod remove;
pub(crate) mod settings;
#[cfg(test)]
mod tests;
pub(crate) mod unfinished;
pub(crate) mod versioning;

use coffer_types::{AccountId, BucketName};

use crate::error::ErrorKind;
use crate::metadata::MetadataError;
use crate::model::RetentionPeriod;

pub use crate::model::{BucketInfo, BucketRef, BucketStats, Compression, ListBuckets, Versioning};
pub use compression::CompressionUsage;
pub use empty::{BucketMoment, DropOnceOutcome, SweepProgress};
pub use quota::QuotaUsage;

/// What to create.
#[derive(Clone, Debug)]
pub struct CreateBucket {
    /// The requested name.
    pub name: BucketName,
    /// Who will own it.
    pub owner: AccountId,
    /// The location that the owner requested. It is stored and returned, and has no other effect.
    pub location: Option<String>,
    /// Whether it has object lock, and therefore versioning, from the start.
    pub object_lock: bool,
}

/// A page of buckets.
#[derive(Clone, Debug)]
pub struct BucketPage {
    /// The buckets, in name order.
    pub buckets: Vec<BucketInfo>,
    /// Whether more follow the last one.
    pub truncated: bool,
}

/// Why a bucket call failed.
#[derive(Debug, thiserror::Error)]
pub enum BucketError {
    /// No bucket has this name.
    #[error("there is no bucket {0}")]
    NotFound(BucketName),
    /// The name is taken; the owner of the bucket that has it is given.
    #[error("the bucket name {name} is taken")]
    Exists {
        /// The name.
        name: BucketName,
        /// Who owns the bucket of this name.
        owner: AccountId,
    },
    /// The bucket still holds versions or delete markers.
    #[error("the bucket {0} is not empty")]
    NotEmpty(BucketName),
    /// Too many drops from the bucket are still being swept.
    #[error("too many deletions from the bucket {0} are still in progress")]
    TooManyDrops(BucketName),
    /// The given moment belongs to another bucket that had this name, or is in the future.
    #[error("the given log position does not belong to the bucket {0}")]
    NoSuchMoment(BucketName),
    /// Object lock was requested for a bucket whose versioning is not enabled.
    #[error("versioning must be enabled on the bucket {0} before object lock can be")]
    LockNeedsVersioning(BucketName),
    /// Versioning cannot be suspended, because the bucket has object lock.
    #[error("the bucket {0} has object lock, so its versioning cannot be suspended")]
    LockKeepsVersioning(BucketName),
    /// A prefix cannot be dropped, because the bucket has object lock.
    #[error("the bucket {0} has object lock, so its versions can only be deleted one by one")]
    Locked(BucketName),
    /// The period of a default retention is zero or too long.
    #[error(
        "a default retention must be 1 to {} days, or 1 to {} years",
        RetentionPeriod::DAYS_MAX,
        RetentionPeriod::YEARS_MAX
    )]
    InvalidRetentionPeriod,
    /// The metadata could not be read or written.
    #[error(transparent)]
    Metadata(#[from] MetadataError),
}

impl BucketError {
    /// What the caller can do.
    pub fn kind(&self) -> ErrorKind {
        match self {
            Self::NotFound(_) => ErrorKind::NotFound,
            Self::Exists { .. }
            | Self::NotEmpty(_)
            | Self::TooManyDrops(_)
            | Self::LockNeedsVersioning(_)
            | Self::LockKeepsVersioning(_)
            | Self::Locked(_)
            | Self::NoSuchMoment(_) => ErrorKind::Conflict,
            Self::InvalidRetentionPeriod => ErrorKind::Invalid,
            Self::Metadata(error) => error.kind(),
        }
    }
}
