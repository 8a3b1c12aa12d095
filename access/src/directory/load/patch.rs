//! Applies changed documents to a map of the directory. In a cluster, requests on every node wait
//! for that, so a change of one user must not decrypt and decode all the others.

use std::collections::BTreeMap;
use std::sync::Arc;

use coffer_storage_engine::documents::{Document, DocumentKind};

use super::DocumentSource;
use crate::AccessError;
use crate::record::RecordError;

/// The documents of one kind that differ from the directory's.
#[derive(Default)]
pub struct Patch {
    pub(crate) written: Vec<Document>,
    /// The names of removed documents, sorted.
    pub(crate) removed: Vec<String>,
    /// Whether `written` has all documents of the kind.
    is_complete: bool,
}

impl Patch {
    /// The changes if they are known, or else all documents.
    pub(super) fn read(
        store: &impl DocumentSource,
        kind: DocumentKind,
    ) -> Result<Self, AccessError> {
        store.read_changes(kind)?.map_or_else(|| Self::complete(store, kind), Ok)
    }

    pub(super) fn complete(
        store: &impl DocumentSource,
        kind: DocumentKind,
    ) -> Result<Self, AccessError> {
        Ok(Self { written: store.read_kind(kind)?, removed: Vec::new(), is_complete: true })
    }

    pub(super) fn is_complete(&self) -> bool {
        self.is_complete
    }

    /// A changed copy of a map. `name_of` returns the name of an entry's document.
    pub(super) fn apply<K: Ord + Clone, V: Clone>(
        &self,
        known: &BTreeMap<K, V>,
        name_of: impl Fn(&K) -> String,
        decode: impl Fn(&Document) -> Result<(K, V), AccessError>,
    ) -> Result<Arc<BTreeMap<K, V>>, AccessError> {
        let mut map = if self.is_complete { BTreeMap::new() } else { known.clone() };
        if !self.removed.is_empty() {
            map.retain(|key, _| self.removed.binary_search(&name_of(key)).is_err());
        }
        for document in &self.written {
            let (key, value) = decode(document)?;
            map.insert(key, value);
        }
        Ok(Arc::new(map))
    }
}

/// Reads the patch of a kind, and applies it.
pub(super) fn patched<K: Ord + Clone, V: Clone>(
    store: &impl DocumentSource,
    kind: DocumentKind,
    known: &BTreeMap<K, V>,
    name_of: impl Fn(&K) -> String,
    decode: impl Fn(&Document) -> Result<(K, V), RecordError>,
) -> Result<Arc<BTreeMap<K, V>>, AccessError> {
    let decode = |document: &Document| decode(document).map_err(invalid(kind, document));
    Patch::read(store, kind)?.apply(known, name_of, decode)
}

/// Names the document in a decoding error.
pub(super) fn invalid(
    kind: DocumentKind,
    document: &Document,
) -> impl Fn(RecordError) -> AccessError {
    move |source| AccessError::Record { kind, name: document.name.clone(), source }
}
