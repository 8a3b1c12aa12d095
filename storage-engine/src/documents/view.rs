//! All documents as of one moment, for caches that follow the log.

use std::collections::BTreeSet;

use coffer_types::GroupId;

use super::access::{open, rows};
use super::{Document, DocumentError, DocumentKind};
use crate::index::IndexView;
use crate::metadata::query;
use crate::metadata::tables::document_key;
use crate::store::Store;

/// A consistent view of the documents.
pub struct DocumentView {
    store: Store,
    system: IndexView,
}

impl DocumentView {
    pub(crate) fn of(store: &Store) -> Self {
        Self { system: store.view(GroupId::SYSTEM), store: store.clone() }
    }

    /// The index of the last command that it shows.
    pub fn position(&self) -> u64 {
        self.system.position().index
    }

    /// A document, if there is one.
    pub fn document(
        &self,
        kind: DocumentKind,
        name: &str,
    ) -> Result<Option<Document>, DocumentError> {
        let row = query::get(&self.system, &document_key(kind, name))?;
        row.map(|row| open(&self.store, kind, name.to_owned(), row)).transpose()
    }

    /// All documents of a kind, by name.
    pub fn documents(&self, kind: DocumentKind) -> Result<Vec<Document>, DocumentError> {
        let rows = rows(&self.system, kind)?;
        rows.into_iter().map(|(name, row)| open(&self.store, kind, name, row)).collect()
    }

    /// Whether documents of a kind may differ from those in an earlier view of this engine. Changes
    /// are tracked only in a cluster: without peers, whoever writes also updates the caches.
    pub fn changed_since(&self, kind: DocumentKind, position: u64) -> bool {
        self.store.document_kind_changed_at(kind.name()) > position
    }

    /// The names of the documents that may differ; `None` if any of them may.
    pub fn names_changed_since(
        &self,
        kind: DocumentKind,
        position: u64,
    ) -> Option<BTreeSet<String>> {
        self.store.member()?.documents.names_since(kind.name(), position)
    }
}
