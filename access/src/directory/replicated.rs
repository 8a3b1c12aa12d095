//! The directory on a member of a cluster, where it follows the log.
//!
//! Only a refresh changes it, on the leader too. Each refresh reads one view, so the directory
//! always shows one log position, and never half of a command.

use std::fmt;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, OnceLock, PoisonError};

use coffer_storage_engine::Engine;
use coffer_storage_engine::documents::{Document, DocumentError, DocumentKind, DocumentView};
use coffer_storage_engine::replica::LeaderTerm;
use coffer_types::Timestamp;

use super::load::{DocumentSource, Patch};
use super::{Access, Directory};
use crate::record::ACCOUNT;
use crate::{AccessError, DocumentStore};

/// How far the directory has followed the log.
pub(super) struct Replicated {
    engine: Engine,
    /// The position that the directory shows.
    position: AtomicU64,
    /// Held while the directory is replaced.
    reloading: Mutex<()>,
    /// The creation time of keys whose documents have none yet.
    key_date: OnceLock<Timestamp>,
}

impl Access {
    pub(super) fn load_replicated(engine: Engine) -> Result<Self, AccessError> {
        let view = engine.document_view();
        let mut access = Self::new(Directory::read(&view)?, engine.lookup());
        access.replicated = Some(Replicated {
            engine,
            position: view.position().into(),
            reloading: Mutex::default(),
            key_date: OnceLock::new(),
        });
        Ok(access)
    }

    /// Catches up with what this node has applied. In a cluster, call it between a request's read
    /// barrier and its authentication, and reject the request if it fails.
    pub fn refresh(&self) -> Result<(), AccessError> {
        self.replicated.as_ref().map_or(Ok(()), |replicated| replicated.refresh(self))
    }

    /// Whether the store is a member of a cluster.
    pub fn is_replicated(&self) -> bool {
        self.replicated.is_some()
    }

    /// The term as whose leader the calling task runs; always the same without peers. A lock, or a
    /// cache that writers invalidate, is reliable only within one term. The number also grows when
    /// another site has written meanwhile.
    pub fn task_term(&self) -> Option<u64> {
        let term = if self.is_replicated() { LeaderTerm::current()?.0 } else { 0 };
        Some(term + self.role_changes.load(Ordering::Acquire))
    }

    /// Runs one round of periodic work with a current directory, if this node is the leader.
    pub async fn if_leader<T>(&self, work: impl Future<Output = T>) -> Option<T> {
        let Some(replicated) = &self.replicated else { return Some(work.await) };
        let term = replicated.engine.leader_term()?;
        self.refresh().ok()?;
        Some(term.scope(work).await)
    }
}

impl Replicated {
    fn refresh(&self, access: &Access) -> Result<(), AccessError> {
        if self.engine.document_changes() <= self.position.load(Ordering::Acquire) {
            return Ok(());
        }
        let _reloading = self.lock();
        // Taken under the lock, so that an older view never replaces a newer one.
        let view = self.engine.document_view();
        let loaded = self.position.load(Ordering::Acquire);
        if view.position() <= loaded {
            return Ok(());
        }
        let mut directory = Directory::clone(&access.glance());
        let changes = ChangesSince { view: &view, position: loaded };
        if directory.update(&changes, |kind| view.changed_since(kind, loaded))? {
            let has_undated =
                directory.keys.values().any(|key| key.created == Timestamp::default());
            if has_undated && let Some(date) = self.key_date.get() {
                directory.date_keys(*date);
            }
            access.publish(directory);
            tracing::debug!(position = view.position(), "reloaded users and policies");
        }
        self.position.store(view.position(), Ordering::Release);
        Ok(())
    }

    pub(super) fn date_keys(&self, access: &Access, now: Timestamp) {
        let _reloading = self.lock();
        let mut directory = Directory::clone(&access.glance());
        directory.date_keys(*self.key_date.get_or_init(|| now));
        access.publish(directory);
    }

    fn lock(&self) -> MutexGuard<'_, ()> {
        self.reloading.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl fmt::Debug for Replicated {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Replicated").field("position", &self.position).finish_non_exhaustive()
    }
}

impl DocumentSource for DocumentView {
    fn read_kind(&self, kind: DocumentKind) -> Result<Vec<Document>, DocumentError> {
        self.documents(kind)
    }
}

/// A view, for a directory that shows an earlier position.
struct ChangesSince<'a> {
    view: &'a DocumentView,
    position: u64,
}

impl DocumentSource for ChangesSince<'_> {
    fn read_kind(&self, kind: DocumentKind) -> Result<Vec<Document>, DocumentError> {
        self.view.documents(kind)
    }

    fn read_changes(&self, kind: DocumentKind) -> Result<Option<Patch>, DocumentError> {
        // Every user and key holds its account.
        if self.view.changed_since(ACCOUNT, self.position) {
            return Ok(None);
        }
        let Some(names) = self.view.names_changed_since(kind, self.position) else {
            return Ok(None);
        };
        tracing::debug!(
            kind = kind.name(),
            count = names.len(),
            "reloading only changed documents"
        );
        let mut patch = Patch::default();
        for name in names {
            match self.view.document(kind, &name)? {
                Some(document) => patch.written.push(document),
                None => patch.removed.push(name),
            }
        }
        Ok(Some(patch))
    }
}
