//! The port through which accounts and keys are stored: documents of the engine.

use std::fmt::Display;
use std::sync::Arc;

use coffer_storage_engine::Engine;
use coffer_storage_engine::audit::AuditEntry;
use coffer_storage_engine::documents::{Document, DocumentError, DocumentKind, PutDocument};
use coffer_storage_engine::engine::{ClockHistory, CommandActor};
use coffer_storage_engine::replica::LEVEL;
use futures::future::BoxFuture;
use zeroize::Zeroizing;

use crate::lookup::Lookup;
use crate::model::entry::Entry;
use crate::record;

/// A shared handle to a [`DocumentStore`].
pub type Documents = Arc<dyn DocumentStore>;

/// A store for documents. In production it is the [`Engine`].
pub trait DocumentStore: Send + Sync + 'static {
    /// See [`Engine::urgent`].
    #[must_use]
    fn urgent(&self) -> Documents;

    /// See [`Engine::is_settled`].
    fn is_settled(&self) -> bool {
        true
    }

    /// See [`Engine::clock_history`]; `None` if this store keeps none.
    fn clock_history(&self) -> Option<ClockHistory> {
        None
    }

    /// The attributes of versions and uploads, if this store has any.
    fn lookup(&self) -> Option<Box<dyn Lookup>> {
        None
    }

    /// The engine, unless this store is a test's.
    fn engine(&self) -> Option<Engine> {
        None
    }

    /// The engine, if it is a member of a cluster.
    fn cluster_member(&self) -> Option<Engine> {
        self.engine().filter(Engine::is_member)
    }

    /// The newest level that all nodes can read.
    fn level(&self) -> u32 {
        self.engine().and_then(|engine| engine.topology()).map_or(LEVEL, |topology| topology.level)
    }

    /// The same store, whose log names `asker` with each change.
    #[must_use]
    fn asked_by(&self, asker: CommandActor) -> Documents;

    /// The same store, for one change that is committed together with this entry of the audit.
    #[must_use]
    fn audited(&self, entry: AuditEntry) -> Documents;

    /// All documents of a kind, by name.
    fn documents(&self, kind: DocumentKind) -> Result<Vec<Document>, DocumentError>;

    /// One document.
    fn document(&self, kind: DocumentKind, name: &str) -> Result<Option<Document>, DocumentError> {
        Ok(self.documents(kind)?.into_iter().find(|document| document.name == name))
    }

    /// Writes and removes documents: all of them, or none.
    fn put_documents(&self, puts: Vec<PutDocument>) -> BoxFuture<'_, Result<(), DocumentError>>;

    /// Writes or removes a document.
    fn put_document(&self, put: PutDocument) -> BoxFuture<'_, Result<(), DocumentError>> {
        self.put_documents(vec![put])
    }

    /// Writes and removes documents, and appends the entry that says so to the audit: all of that,
    /// or nothing.
    fn commit<'a>(
        &'a self,
        puts: Vec<PutDocument>,
        entry: &'a Entry,
    ) -> BoxFuture<'a, Result<(), DocumentError>> {
        Box::pin(async move {
            self.audited(record::encode_entry(entry)).put_documents(puts).await?;
            // A start tells what it does in words of its own.
            if entry.request.is_some() {
                entry.log();
            }
            Ok(())
        })
    }
}

impl DocumentStore for Engine {
    fn urgent(&self) -> Documents {
        Arc::new(Self::urgent(self))
    }

    fn is_settled(&self) -> bool {
        Engine::is_settled(self)
    }

    fn clock_history(&self) -> Option<ClockHistory> {
        Some(Engine::clock_history(self))
    }

    fn lookup(&self) -> Option<Box<dyn Lookup>> {
        Some(Box::new(self.clone()))
    }

    fn engine(&self) -> Option<Engine> {
        Some(self.clone())
    }

    fn asked_by(&self, asker: CommandActor) -> Documents {
        Arc::new(Self::asked_by(self, asker))
    }

    fn audited(&self, entry: AuditEntry) -> Documents {
        Arc::new(Self::audited(self, entry))
    }

    fn documents(&self, kind: DocumentKind) -> Result<Vec<Document>, DocumentError> {
        Self::documents(self, kind)
    }

    fn document(&self, kind: DocumentKind, name: &str) -> Result<Option<Document>, DocumentError> {
        Self::document(self, kind, name)
    }

    fn put_documents(&self, puts: Vec<PutDocument>) -> BoxFuture<'_, Result<(), DocumentError>> {
        Box::pin(async move { Self::put_documents(self, &puts).await.map(drop) })
    }
}

/// Writes a document, whatever was there before. What holds a secret is sealed.
pub fn write(kind: DocumentKind, name: impl Display, bytes: Zeroizing<Vec<u8>>) -> PutDocument {
    PutDocument { bytes: Some(bytes), ..remove(kind, name) }
}

/// Removes a document, if there is one.
pub fn remove(kind: DocumentKind, name: impl Display) -> PutDocument {
    PutDocument { kind, name: name.to_string(), expected_revision: None, bytes: None }
}
