//! Why a request was not carried out: a kind, and one sentence that says what to do. Each format
//! writes it in the form that its clients print ([`crate::format`]).

use std::borrow::Cow;
use std::error::Error;

use coffer_access::{Denied, RulesError, WriteError};
use coffer_control_plane::{IamError, RegistrationError, RepositoryError, SignInError};
use coffer_storage_engine::bucket::BucketError;
use coffer_storage_engine::changes::CommitError;
use coffer_storage_engine::documents::DocumentError;
use coffer_storage_engine::keys::EncryptionError;
use coffer_storage_engine::metadata::MetadataError;
use coffer_storage_engine::object::ObjectError;
use hyper::StatusCode;
use hyper::header::HeaderName;

use crate::text::cut;

/// What kind of failure it is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// The request is wrong.
    Invalid,
    /// It has no key, or a wrong one.
    Unauthenticated,
    /// The sender may not do it.
    Denied,
    /// There is no such thing.
    NotFound,
    /// The path has no such method.
    WrongMethod,
    /// The version exists, with other bytes.
    Exists,
    /// It does not fit what is there.
    Conflict,
    /// A condition of the request does not hold.
    Precondition,
    /// Something is larger than allowed.
    TooLarge,
    /// The body is in an encoding that is not read.
    Encoding,
    /// The range is not there.
    Range,
    /// A pipeline cannot process it.
    Unprocessable,
    /// An upstream server has failed.
    BadGateway,
    /// An upstream server has not responded in time.
    GatewayTimeout,
    /// Too many requests or wrong passwords.
    TooMany,
    /// An operator has to act.
    Internal,
    /// It is not built.
    Unsupported,
    /// It may work in a moment.
    Unavailable,
    /// The drive is full.
    Full,
}

impl Kind {
    /// The status of its answer, and its name in logs.
    pub fn parts(self) -> (StatusCode, &'static str) {
        match self {
            Self::Invalid => (StatusCode::BAD_REQUEST, "invalid"),
            Self::Unauthenticated => (StatusCode::UNAUTHORIZED, "unauthenticated"),
            Self::Denied => (StatusCode::FORBIDDEN, "denied"),
            Self::NotFound => (StatusCode::NOT_FOUND, "not-found"),
            Self::WrongMethod => (StatusCode::METHOD_NOT_ALLOWED, "wrong-method"),
            Self::Exists => (StatusCode::CONFLICT, "exists"),
            Self::Conflict => (StatusCode::CONFLICT, "conflict"),
            Self::Precondition => (StatusCode::PRECONDITION_FAILED, "precondition-failed"),
            Self::TooLarge => (StatusCode::PAYLOAD_TOO_LARGE, "too-large"),
            Self::Encoding => (StatusCode::UNSUPPORTED_MEDIA_TYPE, "encoding"),
            Self::Range => (StatusCode::RANGE_NOT_SATISFIABLE, "range"),
            Self::Unprocessable => (StatusCode::UNPROCESSABLE_ENTITY, "unprocessable"),
            Self::BadGateway => (StatusCode::BAD_GATEWAY, "bad-gateway"),
            Self::GatewayTimeout => (StatusCode::GATEWAY_TIMEOUT, "gateway-timeout"),
            Self::TooMany => (StatusCode::TOO_MANY_REQUESTS, "too-many"),
            Self::Internal => (StatusCode::INTERNAL_SERVER_ERROR, "internal"),
            Self::Unsupported => (StatusCode::NOT_IMPLEMENTED, "unsupported"),
            Self::Unavailable => (StatusCode::SERVICE_UNAVAILABLE, "unavailable"),
            Self::Full => (StatusCode::INSUFFICIENT_STORAGE, "full"),
        }
    }
}

/// Why a request was not carried out.
#[derive(Debug, thiserror::Error)]
#[error("{message}")]
pub struct Failure {
    /// What kind it is.
    pub kind: Kind,
    /// What is wrong, and what to do.
    pub message: Cow<'static, str>,
    /// Why it was denied, if that is the kind.
    pub denied: Option<Denied>,
    /// The code for formats whose errors have one, if the kind does not imply it.
    pub(crate) code: Option<&'static str>,
    pub(crate) headers: Vec<(HeaderName, String)>,
    /// Whether a bearer token was sent and is not valid. The challenge then says so.
    pub(crate) is_token_invalid: bool,
    /// For the log, not for the client.
    #[source]
    pub cause: Option<Box<dyn Error + Send + Sync>>,
}

impl Failure {
    pub(crate) fn new(kind: Kind, message: impl Into<Cow<'static, str>>) -> Self {
        let (denied, code, headers, is_token_invalid, cause) = Default::default();
        Self { kind, message: message.into(), denied, code, headers, is_token_invalid, cause }
    }

    pub(crate) fn invalid(message: impl Into<Cow<'static, str>>) -> Self {
        Self::new(Kind::Invalid, message)
    }

    pub(crate) fn not_found(message: impl Into<Cow<'static, str>>) -> Self {
        Self::new(Kind::NotFound, message)
    }

    /// What has an invalid name does not exist: clients look for any name in all their registries.
    pub(crate) fn into_not_found(self) -> Self {
        Self { kind: Kind::NotFound, ..self }
    }

    /// Whether an upstream has failed.
    pub(crate) fn is_outage(&self) -> bool {
        matches!(self.kind, Kind::BadGateway | Kind::GatewayTimeout)
    }

    /// The same failure for another request that has waited for it.
    pub(crate) fn duplicate(&self) -> Self {
        Self { code: self.code, ..Self::new(self.kind, self.message.clone()) }
    }

    pub(crate) fn no_path() -> Self {
        Self::not_found("this repository has nothing at this path: see `coffer registry show`")
    }

    pub(crate) fn wrong_method(allowed: &str) -> Self {
        Self::new(Kind::WrongMethod, format!("this path accepts only {allowed}"))
            .with(hyper::header::ALLOW, allowed.to_owned())
    }

    pub(crate) fn coded(self, code: &'static str) -> Self {
        Self { code: Some(code), ..self }
    }

    pub(crate) fn with(mut self, name: HeaderName, value: String) -> Self {
        self.headers.push((name, value));
        self
    }

    pub(crate) fn caused_by(self, cause: impl Error + Send + Sync + 'static) -> Self {
        Self { cause: Some(Box::new(cause)), ..self }
    }

    /// Whether no drive has an intact copy of an object. A drive that is only out of reach does not
    /// count, because its copy may come back.
    pub(crate) fn is_damage(&self) -> bool {
        matches!(self.cause.as_ref().and_then(|it| it.downcast_ref()), Some(ObjectError::Corrupt))
    }

    fn is_out_of_reach(&self) -> bool {
        let cause = self.cause.as_ref().and_then(|it| it.downcast_ref::<ObjectError>());
        matches!(cause, Some(ObjectError::OutOfReach(_)))
    }

    fn changed() -> Self {
        Self::new(
            Kind::Unavailable,
            "another request has changed this at the same moment: try again",
        )
    }
}

/// `None` instead of [`Kind::NotFound`].
pub(crate) fn if_found<T>(result: Result<T, Failure>) -> Result<Option<T>, Failure> {
    match result {
        Err(failure) if failure.kind == Kind::NotFound => Ok(None),
        other => other.map(Some),
    }
}

/// `None` if stored data cannot be read, for extras whose loss must not make a response fail.
pub(crate) fn if_readable<T>(result: Result<T, Failure>) -> Result<Option<T>, Failure> {
    match result {
        Err(error) if error.kind == Kind::Internal || error.is_out_of_reach() => {
            tracing::warn!(%error, "a response omits data that could not be read");
            Ok(None)
        }
        other => other.map(Some),
    }
}

/// What a client has sent, to be repeated in a sentence.
pub(crate) fn quoted(text: &str) -> String {
    let start = cut(text, 100);
    format!("{start:?}{}", if start.len() < text.len() { "…" } else { "" })
}

impl From<Denied> for Failure {
    fn from(denied: Denied) -> Self {
        let failure = match denied {
            Denied::Anonymous => Self::new(
                Kind::Unauthenticated,
                "this needs a valid access key: send the token ACCESS-KEY:SECRET, as `coffer \
                 registry show` says",
            ),
            Denied::NotOwner => {
                Self::new(Kind::Denied, "the repository belongs to another account")
            }
            other => Self::new(Kind::Denied, other.to_string()),
        };
        Self { denied: Some(denied), ..failure }
    }
}

impl From<MetadataError> for Failure {
    fn from(error: MetadataError) -> Self {
        match error {
            MetadataError::DriveFull => Self::new(
                Kind::Full,
                "the drive is full: add one, or delete something; deleted packages take their space \
                 until their time is over, or until `coffer registry purge`",
            ),
            MetadataError::Unavailable => Self::new(Kind::Unavailable, error.to_string()),
            MetadataError::Fenced(reason) => Self::new(Kind::Denied, reason),
            MetadataError::Switching(reason) => Self::new(Kind::Unavailable, reason),
            MetadataError::DriveFailed(_) | MetadataError::TooFewDrives(_) => {
                let message = "the store takes no writes at the moment: see `coffer status`";
                Self::new(Kind::Unavailable, message).caused_by(error)
            }
            _ => Self::new(Kind::Internal, "the store could not read its index: see its log")
                .caused_by(error),
        }
    }
}

impl From<ObjectError> for Failure {
    fn from(error: ObjectError) -> Self {
        let kind = match error {
            ObjectError::Metadata(error) => return error.into(),
            ObjectError::Source(error) => return (*error).into(),
            ObjectError::NoSuchBucket(name) => return BucketError::NotFound(name).into(),
            ObjectError::Conflict => return Self::changed(),
            ObjectError::Body(error) => {
                return error.downcast().map_or_else(|it| Self::invalid(it.to_string()), |it| *it);
            }
            ObjectError::RangeNotSatisfiable { size } => {
                let failure = Self::new(Kind::Range, error.to_string());
                return failure.with(hyper::header::CONTENT_RANGE, format!("bytes */{size}"));
            }
            ObjectError::Tier(ref tier) if !tier.problem.is_damage() => Kind::Unavailable,
            ObjectError::OutOfReach(_) => {
                let message = "the stored bytes are out of reach for now: see `coffer status`";
                return Self::new(Kind::Unavailable, message).caused_by(error);
            }
            ObjectError::Corrupt
            | ObjectError::Missing
            | ObjectError::Unreadable(_)
            | ObjectError::Tier(_) => {
                let message = "the stored bytes are damaged or missing: see `coffer status`";
                return Self::new(Kind::Internal, message).caused_by(error);
            }
            ObjectError::NoSuchKey { .. } | ObjectError::NoSuchUpload => Kind::NotFound,
            ObjectError::PreconditionFailed(_) | ObjectError::NothingToMatch => Kind::Precondition,
            ObjectError::TooLarge { .. } | ObjectError::QuotaExceeded => Kind::TooLarge,
            ObjectError::NotPermitted(_) => Kind::Denied,
            ObjectError::Encryption(EncryptionError::KeyServiceUnavailable(_)) => Kind::Unavailable,
            // Only an operator can resolve these, for example by enabling the bucket's key.
            ObjectError::Encryption(_) | ObjectError::Locked(_) => Kind::Conflict,
            _ => Kind::Invalid,
        };
        Self::new(kind, error.to_string())
    }
}

impl From<BucketError> for Failure {
    fn from(error: BucketError) -> Self {
        match error {
            BucketError::Metadata(error) => error.into(),
            BucketError::NotFound(name) => Self::new(
                Kind::Conflict,
                format!("the bucket {name} of this repository is gone: restore it from a backup"),
            ),
            other => Self::new(Kind::Conflict, other.to_string()),
        }
    }
}

impl From<WriteError> for Failure {
    fn from(error: WriteError) -> Self {
        match error {
            WriteError::Denied(denied) => denied.into(),
            // Not a conflict, which some clients take for "already published".
            WriteError::Replica => Self::new(Kind::Denied, error.to_string()),
            WriteError::Gone => Self::not_found(error.to_string()),
            WriteError::Commit(CommitError::Failed(error)) => error.into(),
            WriteError::Commit(CommitError::TooLarge) => Self::new(
                Kind::TooLarge,
                "this changes too many files at once: do it for one version or file after the other",
            ),
            WriteError::Commit(CommitError::Refused { change: 0, .. }) => Self::new(
                Kind::Conflict,
                "the objects of this repository were deleted: restore its bucket, or delete the \
                 repository and create it again",
            ),
            WriteError::Commit(CommitError::Refused { .. }) => Self::changed(),
        }
    }
}

impl From<DocumentError> for Failure {
    fn from(error: DocumentError) -> Self {
        match error {
            DocumentError::Metadata(error) => error.into(),
            other => {
                Self::new(Kind::Internal, "it could not be stored: see the log").caused_by(other)
            }
        }
    }
}

impl From<RepositoryError> for Failure {
    fn from(error: RepositoryError) -> Self {
        match error {
            RepositoryError::Store(error) => error.into(),
            other @ RepositoryError::NoAccount(_) => Self::not_found(other.to_string()),
            other => Self::new(Kind::Conflict, other.to_string()),
        }
    }
}

impl From<RulesError> for Failure {
    fn from(error: RulesError) -> Self {
        match error {
            RulesError::Bucket(error) => error.into(),
            RulesError::Store(error) => error.into(),
            other => Self::new(Kind::Conflict, other.to_string()),
        }
    }
}

impl From<IamError> for Failure {
    fn from(error: IamError) -> Self {
        match error {
            IamError::Store(error) => error.into(),
            IamError::Denied(denied) => denied.cause.into(),
            IamError::NeedsAllow(_) => Self::new(Kind::Denied, error.to_string()),
            IamError::Password(_) => Self::invalid(error.to_string()),
            IamError::Busy => Self::new(Kind::Unavailable, error.to_string()),
            IamError::Missing(_) => Self::not_found(error.to_string()),
            other => Self::new(Kind::Conflict, other.to_string()),
        }
    }
}

impl From<RegistrationError> for Failure {
    fn from(error: RegistrationError) -> Self {
        let kind = match error {
            RegistrationError::Iam(error) => return error.into(),
            RegistrationError::Closed => Kind::Denied,
            RegistrationError::NameTaken => Kind::Conflict,
            RegistrationError::WrongCode => Kind::Invalid,
        };
        Self::new(kind, error.to_string())
    }
}

impl From<SignInError> for Failure {
    fn from(error: SignInError) -> Self {
        match error {
            SignInError::Store(error) => error.into(),
            SignInError::TooMany { retry_after } | SignInError::TooManyCodes { retry_after } => {
                Self::new(Kind::TooMany, error.to_string())
                    .with(hyper::header::RETRY_AFTER, (retry_after.as_secs() + 1).to_string())
            }
            // At this challenge, npm prompts for the code.
            SignInError::CodeRequired => Self::new(Kind::Unauthenticated, error.to_string())
                .with(hyper::header::WWW_AUTHENTICATE, "OTP".to_owned()),
            SignInError::NotMapped | SignInError::GroupsUnknown | SignInError::NotCreated(_) => {
                Self::new(Kind::Denied, error.to_string())
            }
            SignInError::Busy | SignInError::ProviderDown => {
                Self::new(Kind::Unavailable, error.to_string())
            }
            SignInError::Wrong | SignInError::WrongCode | SignInError::LinkOver => {
                Self::new(Kind::Unauthenticated, error.to_string())
            }
        }
    }
}
