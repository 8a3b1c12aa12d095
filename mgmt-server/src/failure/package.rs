//! Errors of the package registries, as problems.

use hyper::StatusCode;

use super::Failure;

impl From<coffer_package_registries::Failure> for Failure {
    fn from(error: coffer_package_registries::Failure) -> Self {
        let (status, kind) = error.kind.parts();
        let failure = Self::new(status, kind, status.canonical_reason().unwrap_or_default(), "");
        let failure = match (error.denied, kind) {
            (Some(denied), _) => denied.into(),
            (None, "invalid") => failure.specifically("InvalidParameter", "Invalid parameter"),
            (None, "exists") => failure.specifically("AlreadyExists", "Already exists"),
            // The kind that the console shows for every edit of a stale version.
            (None, "precondition-failed") => {
                Self::new(StatusCode::CONFLICT, "changed-meanwhile", "Modified by another user", "")
                    .code("ConcurrentModification")
            }
            (None, "internal") => failure.specifically("InternalError", "Internal error"),
            (None, _) => failure,
        };
        Self { detail: error.message, cause: error.cause, ..failure }
    }
}
