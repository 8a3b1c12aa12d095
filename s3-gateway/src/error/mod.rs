//! The one table that maps internal errors to what a client of S3 gets: code, status and a
//! sentence that names what was wrong and what to do.
//!
//! The matches over the engine's errors have no wildcard arm (objects: [`object`]), so a new kind
//! of failure does not compile until it has its line here. Codes: "Error responses" of the S3 API
//! reference, <https://docs.aws.amazon.com/AmazonS3/latest/API/ErrorResponses.html>.

mod body;
mod code;
mod encryption;
mod feed;
mod object;
mod upload;

use std::borrow::Cow;
use std::error::Error;

use coffer_access::{Denied, RulesError};
use coffer_storage_engine::bucket::{BucketError, BucketInfo};
use coffer_storage_engine::documents::DocumentError;
use coffer_storage_engine::metadata::MetadataError;
use coffer_storage_engine::object::{InvalidVersionId, VersionId};
use coffer_types::{InvalidBucketName, InvalidObjectKey};
use hyper::header::{HeaderMap, HeaderName, HeaderValue, RETRY_AFTER};

pub(crate) use self::body::{BodyFailure, content_sha256_mismatch, too_large};
pub(crate) use self::code::Code;
pub(crate) use self::upload::{checksum_mode, no_such_upload, of_upload, source_range};
use crate::wire;

/// The answer to a request that failed.
#[derive(Debug)]
pub(crate) struct Failure {
    /// The code.
    pub(crate) code: Code,
    /// The sentence.
    pub(crate) message: Cow<'static, str>,
    /// Further elements of the answer, by name.
    pub(crate) elements: Vec<(&'static str, String)>,
    /// Further headers of the answer.
    pub(crate) headers: Option<Box<HeaderMap>>,
    /// The cause, for the log and not for the client.
    pub(crate) source: Option<Box<dyn Error + Send + Sync>>,
}

impl Failure {
    /// A failure without further elements.
    pub(crate) fn new(code: Code, message: impl Into<Cow<'static, str>>) -> Self {
        let message = message.into();
        Self { code, message, elements: Vec::new(), headers: None, source: None }
    }

    /// A failure with the fixed sentence of its code.
    pub(crate) fn of(code: Code) -> Self {
        Self::new(code, code.sentence().unwrap_or(code.name()))
    }

    /// An argument and what is wrong with it.
    pub(crate) fn argument(
        name: &'static str,
        value: &str,
        message: impl Into<Cow<'static, str>>,
    ) -> Self {
        Self::new(Code::InvalidArgument, message)
            .element("ArgumentName", name)
            .element("ArgumentValue", value)
    }

    /// A bucket does not have the setting that `code` is about.
    pub(crate) fn missing_setting(code: Code, bucket: &BucketInfo) -> Self {
        Self::of(code).element("BucketName", bucket.name.as_str())
    }

    /// The request needs something that is not supported.
    pub(crate) fn not_implemented(what: &str) -> Self {
        let message = format!("{what} is not implemented here; send the request without it.");
        Self::new(Code::NotImplemented, message)
    }

    /// A header that requests something that is not supported. The message is that of S3, followed
    /// by what is not supported.
    pub(crate) fn header_not_implemented(header: &str, what: &str) -> Self {
        let message = format!(
            "A header you provided implies functionality that is not implemented: {header}. {what} \
             is not supported here; send the request without it."
        );
        Self::new(Code::NotImplemented, message).element("Header", header)
    }

    /// With a further element.
    pub(crate) fn element(mut self, name: &'static str, value: impl Into<String>) -> Self {
        self.elements.push((name, value.into()));
        self
    }

    /// With a further header.
    pub(crate) fn header(mut self, name: HeaderName, value: HeaderValue) -> Self {
        self.headers.get_or_insert_default().insert(name, value);
        self
    }

    /// Adds the key, if the failure is that the key or the version does not exist.
    pub(crate) fn about_key(self, key: &str) -> Self {
        match self.code {
            _ if self.elements.iter().any(|(name, _)| *name == "Key") => self,
            Code::NoSuchKey | Code::NoSuchVersion => self.element("Key", key),
            _ => self,
        }
    }

    fn caused_by(mut self, source: impl Error + Send + Sync + 'static) -> Self {
        self.source = Some(Box::new(source));
        self
    }

    fn delete_marker(self, version: VersionId) -> Self {
        self.header(wire::DELETE_MARKER, HeaderValue::from_static("true"))
            .header(wire::VERSION_ID, wire::version_header(version))
    }
}

/// The message of an internal error, written as a sentence.
pub(crate) fn as_sentence(error: &impl Error) -> String {
    let mut text = format!("{error}.");
    if let Some(first) = text.get_mut(..1) {
        first.make_ascii_uppercase();
    }
    text
}

impl From<Denied> for Failure {
    fn from(denied: Denied) -> Self {
        match denied {
            Denied::Anonymous
            | Denied::NotOwner
            | Denied::NotRoot
            | Denied::ByPolicy
            | Denied::NotAllowed => Self::of(Code::AccessDenied),
            Denied::Repository | Denied::Temporary => {
                Self::new(Code::AccessDenied, format!("Access Denied: {denied}."))
            }
        }
    }
}

impl From<InvalidBucketName> for Failure {
    fn from(_: InvalidBucketName) -> Self {
        Self::of(Code::InvalidBucketName)
    }
}

impl From<InvalidObjectKey> for Failure {
    fn from(invalid: InvalidObjectKey) -> Self {
        match invalid {
            InvalidObjectKey::Empty => Self::argument("Key", "", "An object key must not be empty"),
            InvalidObjectKey::TooLong(len) => {
                let failure = Self::of(Code::KeyTooLong).element("Size", len.to_string());
                failure.element("MaxSizeAllowed", "1024")
            }
        }
    }
}

impl From<InvalidVersionId> for Failure {
    fn from(_: InvalidVersionId) -> Self {
        Self::new(Code::InvalidArgument, "Invalid version id specified")
            .element("ArgumentName", "versionId")
    }
}

impl From<MetadataError> for Failure {
    fn from(error: MetadataError) -> Self {
        let (code, message) = match &error {
            MetadataError::Fenced(_) => return Self::new(Code::AccessDenied, as_sentence(&error)),
            MetadataError::Switching(_) => {
                return Self::new(Code::ServiceUnavailable, as_sentence(&error))
                    .header(RETRY_AFTER, HeaderValue::from_static("1"));
            }
            MetadataError::DriveFull => (
                Code::ServiceUnavailable,
                "The drive is full: delete objects or add space, then try again.",
            ),
            MetadataError::DriveFailed(_) => (
                Code::ServiceUnavailable,
                "The drive takes no more writes until the server is restarted: a write failed, or \
                 its folder was moved, deleted or unmounted. The server's log says which.",
            ),
            MetadataError::TooFewDrives(_) => (
                Code::ServiceUnavailable,
                "Too few drives are in service to write safely. Reads go on. `coffer status` names \
                 the drives that have to come back.",
            ),
            MetadataError::Unavailable => (Code::SlowDown, "Please reduce your request rate."),
            MetadataError::Index(_) | MetadataError::Row { .. } | MetadataError::NoGroup { .. } => {
                (
                    Code::InternalError,
                    "The store could not read its index; the server's log names the cause under this \
                 request id.",
                )
            }
        };
        Self::new(code, message).caused_by(error)
    }
}

impl From<RulesError> for Failure {
    fn from(error: RulesError) -> Self {
        match error {
            RulesError::Policy(error) => Self::new(Code::MalformedPolicy, error.to_string()),
            RulesError::Public => Self::new(Code::AccessDenied, error.to_string()),
            RulesError::Changed => Self::new(Code::PreconditionFailed, error.to_string()),
            RulesError::Repository(_) => Self::new(Code::InvalidBucketState, as_sentence(&error)),
            RulesError::OldPath(_) | RulesError::KeptName => {
                Self::new(Code::BucketAlreadyExists, as_sentence(&error))
            }
            RulesError::TooManyInventories => {
                Self::new(Code::TooManyConfigurations, as_sentence(&error))
            }
            RulesError::Acl(error) => error.into(),
            RulesError::Bucket(error) => error.into(),
            RulesError::Store(error) => error.into(),
        }
    }
}

impl From<DocumentError> for Failure {
    fn from(error: DocumentError) -> Self {
        match error {
            DocumentError::Metadata(error) => error.into(),
            error @ (DocumentError::Conflict { .. }
            | DocumentError::Sealed(_)
            | DocumentError::TooLarge(_)) => Self::of(Code::InternalError).caused_by(error),
        }
    }
}

impl From<BucketError> for Failure {
    fn from(error: BucketError) -> Self {
        match error {
            BucketError::NotFound(name) => {
                Self::of(Code::NoSuchBucket).element("BucketName", name.as_str())
            }
            BucketError::Exists { name, owner: _ } => {
                Self::of(Code::BucketAlreadyExists).element("BucketName", name.as_str())
            }
            BucketError::NotEmpty(name) => {
                Self::of(Code::BucketNotEmpty).element("BucketName", name.as_str())
            }
            // No S3 operation names a moment.
            BucketError::NoSuchMoment(name) => {
                let message = "The given log position does not belong to the bucket.";
                Self::new(Code::InvalidRequest, message).element("BucketName", name.as_str())
            }
            BucketError::TooManyDrops(name) => Self::new(
                Code::SlowDown,
                "Too many deletions from the bucket are still in progress: try again later.",
            )
            .element("BucketName", name.as_str()),
            BucketError::LockNeedsVersioning(_) => Self::new(
                Code::InvalidBucketState,
                "Versioning must be 'Enabled' on the bucket to apply a Object Lock configuration",
            ),
            BucketError::LockKeepsVersioning(_) => Self::new(
                Code::InvalidBucketState,
                "An Object Lock configuration is present on this bucket, so the versioning state \
                 cannot be changed.",
            ),
            BucketError::Locked(_) => Self::new(Code::InvalidBucketState, as_sentence(&error)),
            BucketError::InvalidRetentionPeriod => {
                Self::new(Code::InvalidRetentionPeriod, as_sentence(&error))
            }
            BucketError::Metadata(error) => error.into(),
        }
    }
}

#[cfg(test)]
mod tests;
