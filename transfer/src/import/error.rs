//! Why a step of an import failed, and how much of the import that affects.

use coffer_access::RulesError;
use coffer_connectors::guarded::{GuardedError, InvalidRoute};
use coffer_connectors::http::HttpError;
use coffer_connectors::s3::S3Error;
use coffer_control_plane::IamError;
use coffer_control_plane::feeds::FeedError;
use coffer_control_plane::job::{DelegateError, StartError};
use coffer_control_plane::targets::TargetError;
use coffer_s3_gateway::foreign::Unsupported;
use coffer_storage_engine::ErrorKind;
use coffer_storage_engine::attributes::InvalidTags;
use coffer_storage_engine::bucket::BucketError;
use coffer_storage_engine::documents::DocumentError;
use coffer_storage_engine::keys::KeyError;
use coffer_storage_engine::object::ObjectError;
use coffer_types::BucketName;

use crate::minio::ExportError;
use crate::source::explained;

pub(super) type Result<T, E = ImportError> = std::result::Result<T, E>;

/// Why an import, or a part of it, failed.
#[derive(Debug, thiserror::Error)]
#[allow(missing_docs)] // each variant is its message
pub enum ImportError {
    #[error("at the source: {}", explained(.0))]
    Source(#[from] S3Error),
    #[error("the source keeps failing; its last error: {0}")]
    Outage(Box<Self>),
    #[error("it changed at the source while it was read")]
    Changed,
    #[error("the source does not return the parts or ranges that were requested")]
    WrongRange,
    #[error(
        "its bytes do not match its ETag; if the source's ETags are not MD5 digests, use --ignore-etags"
    )]
    WrongEtag,
    #[error("its bytes do not match its checksum")]
    WrongChecksum,
    #[error("the download failed: {0}")]
    Download(String),
    #[error("a bucket of that name belongs to another account here")]
    NotOwner,
    #[error(
        "its earlier import came from {0}: run once without --delete if that is the same store"
    )]
    OtherSource(String),
    #[error(
        "another MinIO deployment responds at this address than the one that {0} was imported from: check its volumes"
    )]
    OtherDeployment(BucketName),
    #[error(
        "{0} was imported from this source too: name it as well, or name no bucket, because --finish ends the whole move"
    )]
    LeftBehind(BucketName),
    #[error("that preview is used up, or is not the last dry run: start another dry run")]
    UnknownPreview,
    #[error("{}", super::consent::NOT_SHOWN)]
    NotShown,
    #[error("it has imports from several sources, so --delete cannot tell which versions to keep")]
    SeveralSources,
    #[error(
        "the rules would remove {0} at once: review them, and run again with --apply-lifecycle"
    )]
    WouldRemove(String),
    #[error("the bandwidth limit must be at least 64 KiB per second")]
    TooSlow,
    #[error("a fetch reads one bucket, and neither deletes nor verifies")]
    InvalidFetch,
    #[error(
        "buckets come from a target of the kind s3, and packages from one of the kind registry"
    )]
    WrongKind,
    #[error(transparent)]
    Packages(#[from] coffer_package_registries::Failure),
    #[error("{0}")]
    InvalidOptions(&'static str),
    #[error(
        "the move from this source was finished at {0}, so another import would undo what applications \
         have written since"
    )]
    Finished(jiff::Timestamp),
    #[error("{from} was imported as {to}: repeat --rename {from}={to}, or give it another name")]
    OtherName { from: BucketName, to: BucketName },
    #[error("the source does not have it, but object lock protects it here")]
    Locked,
    #[error("{0}")]
    Policy(String),
    #[error("the source's users cannot be read: {0}")]
    Export(#[from] ExportError),
    #[error(transparent)]
    Iam(#[from] IamError),
    #[error(transparent)]
    Feed(#[from] FeedError),
    #[error(transparent)]
    Access(#[from] DelegateError),
    #[error(transparent)]
    Start(#[from] StartError),
    #[error(transparent)]
    Target(#[from] TargetError),
    #[error(transparent)]
    Route(#[from] InvalidRoute),
    #[error(transparent)]
    Unsupported(#[from] Unsupported),
    #[error(transparent)]
    Tags(#[from] InvalidTags),
    #[error(transparent)]
    Object(ObjectError),
    #[error(transparent)]
    Bucket(#[from] BucketError),
    #[error(transparent)]
    Rules(#[from] RulesError),
    #[error(transparent)]
    Key(#[from] KeyError),
    #[error(transparent)]
    Document(#[from] DocumentError),
}

impl From<ObjectError> for ImportError {
    fn from(error: ObjectError) -> Self {
        match error {
            ObjectError::Md5Mismatch => Self::WrongEtag,
            ObjectError::Body(cause) => Self::Download(cause.to_string()),
            ObjectError::WrongLength { .. } => Self::Download("its length is wrong".to_owned()),
            ObjectError::ChecksumMismatch { .. } => Self::WrongChecksum,
            other => Self::Object(other),
        }
    }
}

impl ImportError {
    /// Whether every further step would fail too.
    pub(super) fn ends_import(&self) -> bool {
        match self {
            Self::Access(DelegateError::Revoked) | Self::Outage(_) => true,
            Self::Source(S3Error::Guarded { error, .. }) => matches!(
                error,
                GuardedError::Blocked(_)
                    | GuardedError::ConnectTimeout(_)
                    | GuardedError::Http(HttpError::Unreachable(_) | HttpError::Untrusted(_))
            ),
            Self::Object(error) => error.kind() == ErrorKind::Full,
            _ => self.source_code() == "InvalidAccessKeyId",
        }
    }

    /// The same for the steps in its bucket.
    pub(super) fn ends_bucket(&self) -> bool {
        self.ends_import()
            || self.lacks_bucket()
            || matches!(self, Self::Object(ObjectError::NoSuchBucket(_) | ObjectError::Metadata(_)))
    }

    /// How often the step is worth trying. Requests to the source have been retried already.
    pub(super) fn attempts(&self) -> u32 {
        match self {
            Self::Changed | Self::Download(_) => 5,
            Self::WrongEtag | Self::WrongChecksum | Self::Object(ObjectError::Conflict) => 3,
            // About a minute, for a node or a drive to be replaced by the others.
            Self::Object(error) if error.kind() == ErrorKind::Unavailable => 9,
            _ => 1,
        }
    }

    /// Whether the source failed in a way that usually passes.
    pub(super) fn is_outage(&self) -> bool {
        matches!(self, Self::Source(error) if error.kind() == std::io::ErrorKind::Other)
    }

    /// Whether the target is at fault, and not this store or the name of a bucket.
    pub(super) fn is_of_target(&self) -> bool {
        matches!(self, Self::Source(_) | Self::Outage(_)) && !self.lacks_bucket()
    }

    /// Whether the source says that the bucket does not exist.
    pub(super) fn lacks_bucket(&self) -> bool {
        self.source_code() == "NoSuchBucket"
    }

    /// Whether the source says that the version does not exist. A bare 404 could be a proxy's.
    pub(super) fn is_gone(&self) -> bool {
        matches!(self.source_code(), "NoSuchKey" | "NoSuchVersion")
    }

    /// Whether the version is encrypted with a key that only its client has.
    pub(super) fn needs_customer_key(&self) -> bool {
        matches!(self, Self::Source(S3Error::Rejected(it))
            if it.status == 400 && it.code.starts_with("Invalid") && it.message.to_lowercase().contains("encrypt"))
    }

    pub(super) fn source_status(&self) -> u16 {
        if let Self::Source(S3Error::Rejected(rejection)) = self { rejection.status } else { 0 }
    }

    fn source_code(&self) -> &str {
        if let Self::Source(S3Error::Rejected(rejection)) = self { &rejection.code } else { "" }
    }
}
