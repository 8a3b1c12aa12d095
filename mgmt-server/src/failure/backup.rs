//! Refusals about backups, as problems.

use hyper::StatusCode;

use super::Failure;
use crate::BackupRefusal;

impl From<BackupRefusal> for Failure {
    fn from(refusal: BackupRefusal) -> Self {
        match refusal {
            BackupRefusal::Field(name, why) => Self::malformed_body(why).at(Some(name.to_owned())),
            BackupRefusal::NotNow(why) => {
                Self::new(StatusCode::CONFLICT, "backup-not-now", "This cannot be done now", why)
            }
        }
    }
}
