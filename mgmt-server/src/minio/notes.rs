//! Collects the notes of an import's report.

use std::collections::BTreeSet;

use coffer_mgmt_api::IamImportNote;
pub(super) use coffer_mgmt_api::IamImportNoteKind as Kind;

/// Adds notes about one entry to a report.
pub(super) struct Notes<'a> {
    all: &'a mut BTreeSet<IamImportNote>,
    entry: String,
}

impl<'a> Notes<'a> {
    pub(super) fn about(all: &'a mut BTreeSet<IamImportNote>, kind: &str, name: &str) -> Self {
        Self { all, entry: format!("{kind}/{name:.200}") }
    }

    pub(super) fn add(&mut self, kind: Kind, message: impl Into<String>) {
        self.all.insert(IamImportNote { kind, entry: self.entry.clone(), message: message.into() });
    }
}

/// A part of a statement that has no safe equivalent.
#[derive(Debug, thiserror::Error)]
pub(super) enum Untranslatable {
    #[error("{0} has no equivalent")]
    NoEquivalent(String),
    #[error("MinIO evaluates {0} differently")]
    Differs(String),
    #[error("{0} has another value in MinIO for the users of this policy")]
    OtherValue(String),
    #[error(transparent)]
    Invalid(#[from] coffer_access::policy::Problem),
}
