//! Refusals about packages, as problems.

use super::Failure;
use crate::PackageRefusal;

impl From<PackageRefusal> for Failure {
    fn from(refusal: PackageRefusal) -> Self {
        let PackageRefusal { status, kind, detail, denied, cause } = refusal;
        let title = status.canonical_reason().unwrap_or_default();
        let failure = denied.map_or_else(|| Self::new(status, kind, title, ""), Self::from);
        Self { detail: detail.into(), cause, ..failure }
    }
}
