//! Errors of the package registries, as problems.

use super::Failure;

impl From<coffer_package_registries::Failure> for Failure {
    fn from(error: coffer_package_registries::Failure) -> Self {
        let (status, kind) = error.kind.parts();
        let title = status.canonical_reason().unwrap_or_default();
        let failure = error.denied.map_or_else(|| Self::new(status, kind, title, ""), Self::from);
        Self { detail: error.message, cause: error.cause, ..failure }
    }
}
