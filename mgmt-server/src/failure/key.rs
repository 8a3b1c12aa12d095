//! Errors about encryption keys.

use coffer_storage_engine::keys::{EncryptionError, KeyError};
use coffer_storage_engine::ports::KeyServiceError;
use hyper::StatusCode;

use super::Failure;

impl From<EncryptionError> for Failure {
    fn from(error: EncryptionError) -> Self {
        match error {
            EncryptionError::CustomerKeyRequired => {
                let detail = "the object is encrypted with a customer key (SSE-C), so only an S3 \
                              client that has the key can read or copy it";
                Self::bad_request("customer-key-required", "Customer key required", detail)
            }
            EncryptionError::KeyMissing(_)
            | EncryptionError::KeyDisabled(_)
            | EncryptionError::KeyRevoked(_)
            | EncryptionError::KeyPendingDeletion(_) => {
                let title = "Encryption key unavailable";
                Self::new(StatusCode::CONFLICT, "key-unavailable", title, error.to_string())
            }
            EncryptionError::KeyServiceUnavailable(_) => Self::unavailable(error.to_string()),
            // This API never sends a customer key.
            other => Self::bad_request("invalid-request", "Invalid request", other.to_string()),
        }
    }
}

impl From<KeyError> for Failure {
    fn from(error: KeyError) -> Self {
        let detail = error.to_string();
        let conflict = |kind, title| Self::new(StatusCode::CONFLICT, kind, title, detail.clone());
        match error {
            KeyError::NotFound(_) => {
                Self::new(StatusCode::NOT_FOUND, "no-such-kms-key", "Key not found", detail)
            }
            KeyError::Exists(_) => Self::name_taken(&detail),
            KeyError::Managed(_) => conflict("managed-key", "Key is managed by the server"),
            KeyError::Disabled(_) | KeyError::PendingDeletion(_) | KeyError::NotScheduled(_) => {
                conflict("invalid-key-state", "Not possible in the key's state")
            }
            KeyError::NotDue { .. } => conflict("deletion-not-due", "Waiting period has not ended")
                .hinting("`coffer kms list` shows when it ends"),
            KeyError::InvalidWaitingPeriod => Self::invalid_field("days", detail),
            KeyError::IsDefault { .. } | KeyError::ProtectsLocked { .. } => {
                conflict("key-in-use", "Key in use")
            }
            KeyError::TooManyKeys(_) | KeyError::TooManyVersions(_) => {
                conflict("too-many", "Limit exceeded").code("LimitExceeded")
            }
            KeyError::NoService | KeyError::Service(KeyServiceError::Rejected(_)) => {
                Self::invalid_field("serviceKey", detail)
            }
            KeyError::Service(KeyServiceError::Unavailable(_)) => {
                let status = StatusCode::SERVICE_UNAVAILABLE;
                Self::new(status, "key-service-unavailable", "Key service unavailable", detail)
            }
            KeyError::Conflict => Self::conflict(detail),
            KeyError::Metadata(error) => error.into(),
        }
    }
}
