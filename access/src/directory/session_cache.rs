//! Verified session tokens, so that a request neither decodes a JWT nor compiles a policy.

use std::collections::HashMap;
use std::sync::{Arc, PoisonError, RwLock};

use crate::model::identity::TemporaryKey;

const ENTRIES_MAX: usize = 4096;

/// By access key ID. An entry is valid only for the revision of the directory that verified it.
#[derive(Debug, Default)]
pub(crate) struct SessionCache(RwLock<Entries>);

#[derive(Debug, Default)]
struct Entries {
    revision: u64,
    keys: HashMap<Box<str>, Arc<TemporaryKey>>,
}

impl SessionCache {
    pub(crate) fn get(&self, id: &str, revision: u64) -> Option<Arc<TemporaryKey>> {
        let entries = self.0.read().unwrap_or_else(PoisonError::into_inner);
        entries.keys.get(id).filter(|_| entries.revision == revision).cloned()
    }

    pub(crate) fn insert(&self, key: Arc<TemporaryKey>, revision: u64) {
        let mut entries = self.0.write().unwrap_or_else(PoisonError::into_inner);
        if revision < entries.revision {
            return;
        }
        if revision > entries.revision || entries.keys.len() >= ENTRIES_MAX {
            entries.revision = revision;
            entries.keys.clear();
        }
        entries.keys.insert(key.id.as_str().into(), key);
    }
}
