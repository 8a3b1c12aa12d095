//! Keeps the store keys in memory in step with the documents that a rotation writes.

use std::sync::Arc;

use coffer_types::GroupId;

use super::Store;
use crate::format::key_history::{KeyHistory, StoreKeys};
use crate::format::store_key::StoreKey;
use crate::index::IndexView;
use crate::metadata::rows::DocumentRow;
use crate::metadata::tables::document_key;
use crate::metadata::{MetadataError, query};
use crate::model::kinds::{self, DocumentKind};
use crate::sync::lock;

/// The kind of the documents [`HISTORY`] and [`HANDOVER`].
pub(crate) const KIND: DocumentKind = kinds::STORE_KEY;
pub(crate) const HISTORY: &str = "history";
pub(crate) const HANDOVER: &str = "handover";

/// The documents of the last rotation.
pub(crate) struct Rotation {
    /// Of the history, which every step of a rotation rewrites.
    pub(crate) revision: u64,
    pub(crate) history: KeyHistory,
    /// Exists during the overlap.
    pub(crate) handover: Option<Vec<u8>>,
}

impl Rotation {
    /// `None` if the key was never rotated.
    pub(crate) fn read(system: &IndexView) -> Result<Option<Self>, MetadataError> {
        let get = |name| query::get::<DocumentRow>(system, &document_key(KIND, name));
        let Some(row) = get(HISTORY)? else { return Ok(None) };
        let history =
            KeyHistory::decode(&row.bytes).ok_or(MetadataError::Row { table: "documents" })?;
        let handover = get(HANDOVER)?.map(|row| row.bytes);
        Ok(Some(Self { revision: row.revision, history, handover }))
    }

    pub(crate) fn unlock(&self, key: &StoreKey) -> Option<StoreKeys> {
        self.history.unlock(key, self.handover.as_deref())
    }

    /// A rotation that replaces an unfinished one is handed over from the previous key.
    fn unlock_after(&self, known: &StoreKeys) -> Option<StoreKeys> {
        known.all().take(2).find_map(|key| self.unlock(key))
    }
}

/// The keys that `key` gives access to in a stopped store.
pub(crate) fn unlock(system: &IndexView, key: &StoreKey) -> Result<StoreKeys, MetadataError> {
    let keys = Rotation::read(system)?.and_then(|rotation| rotation.unlock(key));
    Ok(keys.unwrap_or_else(|| StoreKeys::new(key.clone(), Vec::new())))
}

/// The keys, and when they were last found to be current.
pub(crate) struct CachedStoreKeys {
    position: Option<u64>,
    revision: u64,
    keys: Arc<StoreKeys>,
}

impl CachedStoreKeys {
    pub(crate) fn new(key: StoreKey) -> Self {
        Self { position: None, revision: 0, keys: Arc::new(StoreKeys::new(key, Vec::new())) }
    }
}

impl Store {
    /// The keys as they are now, which open every view that was taken before this call. While
    /// group 0 does not change, this reads no row.
    pub(crate) fn keys(&self) -> Result<Arc<StoreKeys>, MetadataError> {
        let mut cached = lock(&self.shared.keys);
        // Taken under the lock, so that the keys never go back.
        let system = self.view(GroupId::SYSTEM);
        let position = Some(system.position().index);
        if cached.position != position
            && let Some(rotation) = Rotation::read(&system)?
            && rotation.revision != cached.revision
            && let Some(keys) = rotation.unlock_after(&cached.keys)
        {
            cached.revision = rotation.revision;
            cached.keys = Arc::new(keys);
        }
        cached.position = position;
        Ok(Arc::clone(&cached.keys))
    }

    /// The same, or the last known keys if the index cannot be read. They are good enough for
    /// sealing, because what an earlier key has sealed stays readable.
    pub(crate) fn last_keys(&self) -> Arc<StoreKeys> {
        self.keys().unwrap_or_else(|_| Arc::clone(&lock(&self.shared.keys).keys))
    }

    pub(crate) fn key(&self) -> StoreKey {
        self.last_keys().current.clone()
    }
}
