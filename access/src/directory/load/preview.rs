//! Checks documents from another site before they are stored.

use std::sync::Arc;

use coffer_storage_engine::Engine;
use coffer_storage_engine::documents::{Document, DocumentError, DocumentKind, PutDocument};

use super::DocumentSource;
use crate::AccessError;
use crate::directory::{Access, Directory};

/// A store as it would be after some writes.
struct Preview<'a> {
    engine: &'a Engine,
    puts: &'a [PutDocument],
}

impl DocumentSource for Preview<'_> {
    fn read_kind(&self, kind: DocumentKind) -> Result<Vec<Document>, DocumentError> {
        let stored = self.engine.documents(kind)?.into_iter().map(|it| (it.name, Some(it.bytes)));
        let puts = self.puts.iter().filter(|put| put.kind == kind);
        let all: std::collections::BTreeMap<_, _> =
            stored.chain(puts.map(|put| (put.name.clone(), put.bytes.clone()))).collect();
        let document =
            |(name, bytes): (_, Option<_>)| Some(Document { name, revision: 0, bytes: bytes? });
        Ok(all.into_iter().filter_map(document).collect())
    }
}

impl Access {
    /// The directory after these writes. Fails if the store could not start with them, as with a record
    /// of a newer release.
    pub fn preview(
        &self,
        engine: &Engine,
        puts: &[PutDocument],
    ) -> Result<Arc<Directory>, AccessError> {
        if puts.is_empty() {
            return Ok(self.snapshot());
        }
        Directory::read(&Preview { engine, puts }).map(Arc::new)
    }
}
