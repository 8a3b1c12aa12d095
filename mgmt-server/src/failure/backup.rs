//! Refusals about backups, as problems.

use hyper::StatusCode;

use super::Failure;
use crate::BackupRequestError;

impl From<BackupRequestError> for Failure {
    fn from(refusal: BackupRequestError) -> Self {
        match refusal {
            BackupRequestError::InvalidField(name, why) => Self::invalid_field(name, why),
            BackupRequestError::Denied(denied) => denied.into(),
            BackupRequestError::Unavailable(why) => Self::new(
                StatusCode::CONFLICT,
                "backup-not-now",
                "Backup operation unavailable",
                why,
            )
            .code("BackupUnavailable"),
        }
    }
}
