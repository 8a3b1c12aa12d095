//! Why a share could not be created, listed, revoked or used.

use std::time::Duration;

use coffer_access::{AccessError, ActionDenied, Denied};
use coffer_storage_engine::bucket::BucketError;
use coffer_storage_engine::documents::DocumentError;
use coffer_storage_engine::object::ObjectError;

use super::manage::{PASSWORD_BYTES_MAX, SHARES_PER_ACCOUNT, SHARES_PER_USER};
use super::upload::NAME_BYTES_MAX;

/// Why a share or a presigned URL could not be created, listed or revoked.
#[derive(Debug, thiserror::Error)]
pub enum ShareError {
    /// The request is anonymous.
    #[error(transparent)]
    Denied(#[from] Denied),
    /// The caller may not read or write what would be shared, or may not manage the share.
    #[error(transparent)]
    ActionDenied(#[from] ActionDenied),
    /// A statement denies `coffer:CreateShare`.
    #[error("a policy denies coffer:CreateShare here")]
    SharingDenied,
    /// The prefix is not that of a folder.
    #[error("a folder must end in / and be shorter than 1,024 bytes, or be empty for the bucket")]
    InvalidPrefix,
    /// The password is empty or too long.
    #[error("the password must have 1 to {PASSWORD_BYTES_MAX} bytes")]
    InvalidPassword,
    /// The user has too many shares.
    #[error("a user can have at most {SHARES_PER_USER} share links: revoke some first")]
    TooManyForUser,
    /// The account has too many shares.
    #[error("an account can have at most {SHARES_PER_ACCOUNT} share links: revoke some first")]
    TooManyForAccount,
    /// There is no such share, or the caller may not know of it.
    #[error("the share link does not exist: it may have expired or been revoked")]
    NotFound,
    /// No access key of the caller could sign the URL.
    #[error("you have no active access key that may read this object")]
    NoSigningKey,
    /// Too many passwords are being hashed.
    #[error("the server is busy")]
    Busy,
    /// The bucket could not be looked up.
    #[error(transparent)]
    Bucket(#[from] BucketError),
    /// The object could not be looked up.
    #[error(transparent)]
    Object(#[from] ObjectError),
    /// The share could not be read or written.
    #[error(transparent)]
    Store(#[from] DocumentError),
}

/// Why a visitor's request was rejected. Visitors see these messages, so they name no user, bucket
/// or policy.
#[derive(Debug, thiserror::Error)]
pub enum VisitError {
    /// No share has this secret.
    #[error("This link was revoked, has expired or is incomplete.")]
    Unknown,
    /// The share has expired.
    #[error("This link has expired.")]
    Expired,
    /// The creator or the bucket is gone.
    #[error("This link is no longer available.")]
    Unavailable,
    /// The shared file was deleted or replaced.
    #[error("This link has ended, because its file was deleted or replaced.")]
    FileGone,
    /// The creator may not do this.
    #[error("The owner of this link is not allowed to share this, or not with your network.")]
    Denied,
    /// The scope does not include the operation.
    #[error("This link does not allow that.")]
    OutOfScope,
    /// The download limit is reached.
    #[error("This link has reached its download limit.")]
    DownloadLimit,
    /// The limit on files or bytes is reached.
    #[error("This link has reached its upload limit.")]
    UploadLimit,
    /// The upload would exceed the limit on bytes.
    #[error("This file is larger than the {remaining} bytes that the link still accepts.")]
    UploadTooLarge {
        /// The bytes that are left.
        remaining: u64,
    },
    /// The name of an upload is not acceptable.
    #[error(
        "A file name must have 1 to {NAME_BYTES_MAX} bytes, without slashes or control characters."
    )]
    InvalidName,
    /// There is no such object or folder.
    #[error("The file or folder was not found. It may have been moved or deleted.")]
    NotFound,
    /// The request has neither the password nor a valid token.
    #[error("This link requires a password.")]
    PasswordRequired,
    /// The password is wrong.
    #[error("The password is incorrect.")]
    WrongPassword,
    /// There were too many wrong passwords for this share or from this address.
    #[error("Too many incorrect passwords. Try again in a minute.")]
    Throttled {
        /// When to try again.
        retry_after: Duration,
    },
    /// The server has no capacity, or cannot check permissions at present.
    #[error("The server is busy. Try again in a moment.")]
    Busy,
    /// An object could not be read or written.
    #[error(transparent)]
    Object(ObjectError),
    /// The share could not be read or written.
    #[error(transparent)]
    Store(#[from] DocumentError),
}

impl From<Denied> for VisitError {
    fn from(_: Denied) -> Self {
        Self::Denied
    }
}

impl From<ObjectError> for VisitError {
    fn from(error: ObjectError) -> Self {
        match error {
            ObjectError::NoSuchBucket(_) => Self::Unavailable,
            ObjectError::NoSuchKey { .. }
            | ObjectError::NoSuchVersion(_)
            | ObjectError::IsDeleteMarker { .. } => Self::NotFound,
            // The checks at the end of an upload report through its body.
            ObjectError::Body(error) if error.is::<Denied>() => Self::Denied,
            ObjectError::Body(error) if error.is::<AccessError>() => Self::Busy,
            ObjectError::Body(error) => match error.downcast::<Self>() {
                Ok(error) => *error,
                Err(error) => Self::Object(ObjectError::Body(error)),
            },
            other => Self::Object(other),
        }
    }
}
