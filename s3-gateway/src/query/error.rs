//! The errors of IAM and STS, with the codes that AWS gives them.

use std::fmt::Display;

use coffer_access::ActionDenied;
use coffer_access::policy::PolicyError;
use coffer_control_plane::{EntityError, IamError};
use coffer_storage_engine::ErrorKind;
use coffer_storage_engine::documents::DocumentError;
use coffer_storage_engine::metadata::MetadataError;
use coffer_types::{InvalidText, RequestId};
use hyper::StatusCode;

use super::xml::Xml;

#[derive(Debug)]
pub(super) struct QueryError {
    pub(super) status: StatusCode,
    pub(super) code: &'static str,
    pub(super) message: String,
}

impl QueryError {
    /// The message is cut short, because it may quote a parameter.
    pub(super) fn new(status: StatusCode, code: &'static str, message: impl Display) -> Self {
        Self { status, code, message: format!("{message}").chars().take(1_000).collect() }
    }

    pub(super) fn validation(message: impl Display) -> Self {
        Self::new(StatusCode::BAD_REQUEST, "ValidationError", message)
    }

    pub(super) fn denied(message: impl Display) -> Self {
        Self::new(StatusCode::FORBIDDEN, "AccessDenied", message)
    }

    pub(super) fn not_found(message: impl Display) -> Self {
        Self::new(StatusCode::NOT_FOUND, "NoSuchEntity", message)
    }

    pub(super) fn document(&self, namespace: &str, id: RequestId) -> String {
        let mut out = Xml::default();
        out.element("Error", |out| {
            out.text("Type", if self.status.is_server_error() { "Receiver" } else { "Sender" });
            out.text("Code", self.code);
            out.text("Message", &self.message);
        });
        out.text("RequestId", id);
        out.into_document("ErrorResponse", namespace)
    }
}

impl From<IamError> for QueryError {
    fn from(error: IamError) -> Self {
        let conflict = |code| Self::new(StatusCode::CONFLICT, code, &error);
        let invalid = |code| Self::new(StatusCode::BAD_REQUEST, code, &error);
        let unavailable =
            || Self::new(StatusCode::SERVICE_UNAVAILABLE, "ServiceUnavailable", &error);
        match &error {
            IamError::Missing(_) => Self::not_found(&error),
            IamError::NameTaken(..) | IamError::NameGranted(_) => conflict("EntityAlreadyExists"),
            IamError::Changed => conflict("ConcurrentModification"),
            IamError::InUse => conflict("DeleteConflict"),
            IamError::TooMany(..) => conflict("LimitExceeded"),
            IamError::Fixed(_) | IamError::LastAdministrator => invalid("UnmodifiableEntity"),
            IamError::Policy(_) | IamError::UnknownPrincipal(_) => {
                invalid("MalformedPolicyDocument")
            }
            IamError::Password(_) => invalid("PasswordPolicyViolation"),
            IamError::Denied(_)
            | IamError::Wider(_)
            | IamError::NeedsAllow(_)
            | IamError::LockedOut => Self::denied(&error),
            IamError::Store(DocumentError::Metadata(MetadataError::Fenced(reason))) => {
                Self::denied(reason)
            }
            IamError::Store(DocumentError::Metadata(MetadataError::Switching(reason))) => {
                Self::new(StatusCode::SERVICE_UNAVAILABLE, "ServiceUnavailable", reason)
            }
            IamError::Busy => unavailable(),
            IamError::Store(cause)
                if matches!(cause.kind(), ErrorKind::Full | ErrorKind::Unavailable) =>
            {
                unavailable()
            }
            IamError::Store(_) | IamError::History(_) => {
                tracing::error!(%error, "cannot read or store users and policies");
                Self::new(
                    StatusCode::INTERNAL_SERVER_ERROR,
                    "ServiceFailure",
                    "the server's log names the cause",
                )
            }
            _ => Self::validation(&error),
        }
    }
}

impl From<EntityError> for QueryError {
    fn from(error: EntityError) -> Self {
        match error {
            EntityError::NotFound(_) => Self::not_found(error),
            EntityError::DeleteConflict(_) => {
                Self::new(StatusCode::CONFLICT, "DeleteConflict", error)
            }
            EntityError::Iam(error) => error.into(),
        }
    }
}

impl From<ActionDenied> for QueryError {
    fn from(denied: ActionDenied) -> Self {
        Self::denied(denied)
    }
}

impl From<PolicyError> for QueryError {
    fn from(error: PolicyError) -> Self {
        IamError::Policy(error).into()
    }
}

impl From<InvalidText> for QueryError {
    fn from(error: InvalidText) -> Self {
        Self::validation(error)
    }
}
