//! Refusals about backups, as problems.

use hyper::StatusCode;

use super::Failure;
use crate::BackupRequestError;

impl From<BackupRequestError> for Failure {
    fn from(refusal: BackupRequestError) -> Self {
        match refusal {
            BackupRequestError::InvalidField(name, why) => {
                Self::malformed_body(why).at(Some(name.to_owned()))
            }
            BackupRequestError::Unavailable(why) => {
                Self::new(StatusCode::CONFLICT, "backup-not-now", "This cannot be done now", why)
            }
        }
    }
}
