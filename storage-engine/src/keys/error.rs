//! Why an object cannot be encrypted or decrypted, and why a key cannot be changed.

use coffer_types::{BucketName, Timestamp};

use super::{DELETION_DAYS, KeyName};
use crate::error::ErrorKind;
use crate::metadata::MetadataError;
use crate::ports::KeyServiceError;

/// Why an object cannot be encrypted or decrypted.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum EncryptionError {
    /// The version or upload is encrypted with the client's key, and none was sent.
    #[error("the object is encrypted with a customer key, which the request must include")]
    CustomerKeyRequired,
    /// It is encrypted with another key than the one that was sent.
    #[error("the object is encrypted with a different customer key")]
    WrongCustomerKey,
    /// A key was sent for a version or upload that is not encrypted with the client's key.
    #[error("the request includes a customer key, but the object is not encrypted with one")]
    CustomerKeyNotExpected,
    /// The bucket's owner has no key of this name, or not the one that encrypted the version.
    #[error("the encryption key {0:?} does not exist, or was deleted")]
    KeyMissing(String),
    /// The key of this name is disabled.
    #[error("the encryption key {0:?} is disabled")]
    KeyDisabled(String),
    /// The key of this name is scheduled for deletion.
    #[error("the encryption key {0:?} is scheduled for deletion")]
    KeyPendingDeletion(String),
    /// The key service rejects the key of this name.
    #[error("the key service rejects the encryption key {0:?}; it may have been revoked there")]
    KeyRevoked(String),
    /// The key of this name needs the key service, which cannot be used now.
    #[error("the encryption key {0:?} needs the key service, which is unavailable")]
    KeyServiceUnavailable(String),
    /// A part or a completion asks for another encryption than its upload was begun with.
    #[error("the upload was started with different encryption settings")]
    DiffersFromUpload,
}

impl EncryptionError {
    /// What the caller can do.
    pub fn kind(&self) -> ErrorKind {
        match self {
            Self::CustomerKeyRequired
            | Self::WrongCustomerKey
            | Self::CustomerKeyNotExpected
            | Self::KeyMissing(_)
            | Self::KeyDisabled(_)
            | Self::KeyPendingDeletion(_)
            | Self::KeyRevoked(_)
            | Self::DiffersFromUpload => ErrorKind::Invalid,
            Self::KeyServiceUnavailable(_) => ErrorKind::Unavailable,
        }
    }

    /// Whether a stored key is missing or out of use.
    pub fn is_unavailable_key(&self) -> bool {
        matches!(
            self,
            Self::KeyMissing(_)
                | Self::KeyDisabled(_)
                | Self::KeyPendingDeletion(_)
                | Self::KeyRevoked(_)
                | Self::KeyServiceUnavailable(_)
        )
    }
}

/// Why the key of a body cannot be obtained.
#[derive(Debug, thiserror::Error)]
pub(crate) enum KeyAccessError {
    #[error(transparent)]
    Encryption(#[from] EncryptionError),
    #[error(transparent)]
    Metadata(#[from] MetadataError),
}

/// Why a key cannot be listed or changed.
#[derive(Debug, thiserror::Error)]
pub enum KeyError {
    /// The account has no such key.
    #[error("there is no encryption key {0}")]
    NotFound(KeyName),
    /// The account has a key of this name.
    #[error("the encryption key {0} already exists")]
    Exists(KeyName),
    /// The managed key can only be rotated.
    #[error("the key {0} is managed by the server and can only be rotated")]
    Managed(KeyName),
    /// The change needs an enabled key.
    #[error("the encryption key {0} is disabled; enable it first")]
    Disabled(KeyName),
    /// The change needs a key that is not scheduled for deletion.
    #[error("the encryption key {0} is scheduled for deletion; cancel the deletion first")]
    PendingDeletion(KeyName),
    /// The change needs a key that is scheduled for deletion.
    #[error("the encryption key {0} is not scheduled for deletion")]
    NotScheduled(KeyName),
    /// The waiting period of a deletion is out of range.
    #[error("the waiting period must be {} to {} days", DELETION_DAYS.start(), DELETION_DAYS.end())]
    InvalidWaitingPeriod,
    /// The waiting period has not ended.
    #[error("the waiting period of the encryption key {name} has not ended")]
    NotDue {
        /// The key.
        name: KeyName,
        /// When it ends.
        after: Timestamp,
    },
    /// A bucket encrypts new objects with the key.
    #[error("the encryption key {name} is the default of the bucket {bucket}; change that first")]
    IsDefault {
        /// The key.
        name: KeyName,
        /// The first such bucket.
        bucket: BucketName,
    },
    /// Deleting the key would destroy versions in a bucket with object lock.
    #[error(
        "the encryption key {name} encrypts versions in the bucket {bucket}, which has object \
         lock; delete them first"
    )]
    ProtectsLocked {
        /// The key.
        name: KeyName,
        /// The first such bucket.
        bucket: BucketName,
    },
    /// The account has as many keys as it may have.
    #[error("an account can have at most {0} encryption keys")]
    TooManyKeys(usize),
    /// The key has as many versions as it may have.
    #[error("an encryption key can have at most {0} versions")]
    TooManyVersions(usize),
    /// The key would need a key service, and the account has none.
    #[error(
        "no key service is available: it needs key_service.url, and serves only the root account"
    )]
    NoService,
    /// The key service has failed or rejected a call.
    #[error(transparent)]
    Service(#[from] KeyServiceError),
    /// Other requests changed keys during every attempt.
    #[error("other requests are changing the encryption keys; try again")]
    Conflict,
    /// The metadata could not be read or written.
    #[error(transparent)]
    Metadata(#[from] MetadataError),
}

impl KeyError {
    /// What the caller can do.
    pub fn kind(&self) -> ErrorKind {
        match self {
            Self::NotFound(_) => ErrorKind::NotFound,
            Self::Managed(_)
            | Self::InvalidWaitingPeriod
            | Self::TooManyKeys(_)
            | Self::TooManyVersions(_)
            | Self::NoService
            | Self::Service(KeyServiceError::Rejected(_)) => ErrorKind::Invalid,
            Self::Service(KeyServiceError::Unavailable(_)) => ErrorKind::Unavailable,
            Self::Exists(_)
            | Self::Disabled(_)
            | Self::PendingDeletion(_)
            | Self::NotScheduled(_)
            | Self::NotDue { .. }
            | Self::IsDefault { .. }
            | Self::ProtectsLocked { .. }
            | Self::Conflict => ErrorKind::Conflict,
            Self::Metadata(error) => error.kind(),
        }
    }
}
