//! Why a key was not replicated.

use coffer_connectors::s3::S3Error;
use coffer_s3_gateway::replication::protocol::HAS_NEWER;
use coffer_storage_engine::feed::BucketFeedError;
use coffer_storage_engine::metadata::MetadataError;
use coffer_storage_engine::object::ObjectError;

use crate::source::explained;

pub(super) type Result<T> = std::result::Result<T, ReplicationError>;

#[derive(Debug, thiserror::Error)]
pub(super) enum ReplicationError {
    #[error("{}", explained(.0))]
    Remote(S3Error),
    #[error("the target's key cannot read there: {0}")]
    Unreadable(S3Error),
    #[error("the destination takes no replicas: {0:.200}")]
    Declined(String),
    #[error(
        "the user or role that saved the rule {0} is gone or disabled, or may no longer use the target or read all that the rule covers: delete the rule, or take it over by disabling and enabling it"
    )]
    Revoked(String),
    #[error("this bucket has versions, so the destination bucket needs versioning enabled")]
    NeedsVersioning,
    #[error(
        "a version is encrypted with a customer's key (SSE-C), so only a Coffer store can take it: copy it with a client that has the key, or delete it here"
    )]
    CustomerKey,
    #[error(
        "the destination has a newer object under this key, and keeps it: get it with `coffer bucket replication fetch`, or write the key again here"
    )]
    Newer,
    #[error(
        "another account owns a version, and does not let the bucket's owner read it: have it grant that, or set the bucket's ownership to BucketOwnerEnforced"
    )]
    OtherOwner,
    #[error(
        "the destination does not confirm that it encrypts, so encrypted versions stay here until a retry is requested"
    )]
    Unencrypted,
    #[error("the destination has the version, but does not keep its `{0}`")]
    NotKept(&'static str),
    #[error(
        "the lock of the replica cannot be confirmed: allow the target's key s3:GetObjectRetention and s3:GetObjectLegalHold"
    )]
    HiddenLock,
    #[error(
        "the destination lacks a version below newer ones, and cannot insert it: delete the key's versions there, and all are sent again"
    )]
    OutOfOrder,
    #[error("MinIO would store this key without its leading slash")]
    LeadingSlash,
    #[error("cannot read it here: {0}")]
    Object(#[from] ObjectError),
    #[error("cannot store the progress here: {0}")]
    Feed(#[from] BucketFeedError),
    #[error(transparent)]
    Metadata(#[from] MetadataError),
}

impl From<S3Error> for ReplicationError {
    fn from(error: S3Error) -> Self {
        let has_newer = error.rejection().is_some_and(|it| it.message == HAS_NEWER);
        if has_newer { Self::Newer } else { Self::Remote(error) }
    }
}

impl ReplicationError {
    /// The status and the code of the destination's response.
    pub(super) fn rejection(&self) -> Option<(u16, &str)> {
        let Self::Remote(error) = self else { return None };
        error.rejection().map(|it| (it.status, it.code.as_str()))
    }

    /// Whether the version was deleted or replaced here meanwhile, which has its own event.
    pub(super) fn is_obsolete(&self) -> bool {
        use ObjectError::{Conflict, IsDeleteMarker, NoSuchBucket, NoSuchVersion};
        matches!(
            self,
            Self::Object(Conflict | IsDeleteMarker { .. } | NoSuchBucket(_) | NoSuchVersion(_))
        )
    }
}
