//! Generated indexes. Earlier ones stay for a while, for clients that are halfway through reading one.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::{Arc, Weak};
use std::time::Duration;

use bytes::Bytes;
use coffer_types::Timestamp;
use sha2::{Digest, Sha256};

use crate::changes::RepositoryKey;
use crate::shared::lock;

const BYTES_MAX: usize = 256 << 20;
const GENERATIONS_MAX: usize = 256;
/// How long an index is kept after its last use, and after it was replaced.
const IDLE: Duration = Duration::from_hours(1);
const REPLACED: Duration = Duration::from_mins(5);

/// The files of an index, by their paths in the repository.
pub(crate) type Files = BTreeMap<String, IndexFile>;

#[derive(Clone)]
pub(crate) struct IndexFile {
    pub(crate) bytes: Bytes,
    pub(crate) sha256: [u8; 32],
}

impl IndexFile {
    pub(crate) fn new(bytes: Vec<u8>) -> Self {
        Self { sha256: Sha256::digest(&bytes).into(), bytes: bytes.into_boxed_slice().into() }
    }

    pub(crate) fn hex(&self) -> String {
        crate::text::hex(&self.sha256)
    }
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Key {
    pub(super) repository: RepositoryKey,
    pub(super) directory: String,
}

pub(super) struct Generation {
    pub(super) key: Key,
    /// A hash of the settings and the hosted packages that it was made from.
    pub(super) stamp: Vec<u8>,
    /// The upstreams' lists.
    pub(super) lists: Vec<coffer_storage_engine::object::ETag>,
    /// When a hidden release is old enough to appear.
    pub(super) until: Option<Timestamp>,
    pub(super) files: Files,
}

struct Entry {
    generation: Arc<Generation>,
    bytes: usize,
    /// On the monotonic clock.
    expires: Duration,
}

#[derive(Default)]
pub(crate) struct Indexes {
    entries: Mutex<Vec<Entry>>,
    locks: Mutex<BTreeMap<Key, Weak<tokio::sync::Mutex<()>>>>,
}

impl Indexes {
    /// Held while an index is generated.
    pub(super) fn lock_of(&self, key: &Key) -> Arc<tokio::sync::Mutex<()>> {
        let mut locks = lock(&self.locks);
        locks.retain(|_, it| it.strong_count() > 0);
        let found = locks.get(key).and_then(Weak::upgrade).unwrap_or_default();
        locks.insert(key.clone(), Arc::downgrade(&found));
        found
    }

    /// The newest generation. Clients reject one that is older than what they have seen.
    pub(super) fn newest(&self, key: &Key, now: Duration) -> Option<Arc<Generation>> {
        let mut entries = lock(&self.entries);
        let entry = entries.iter_mut().rfind(|it| it.generation.key == *key)?;
        entry.expires = now + IDLE;
        Some(Arc::clone(&entry.generation))
    }

    pub(super) fn file(&self, key: &Key, path: &str) -> Option<IndexFile> {
        lock(&self.entries)
            .iter()
            .rev()
            .filter(|it| it.generation.key == *key)
            .find_map(|it| it.generation.files.get(path).cloned())
    }

    pub(super) fn insert(&self, generation: Arc<Generation>, now: Duration) {
        let sizes: BTreeMap<_, _> =
            generation.files.values().map(|it| (it.sha256, it.bytes.len())).collect();
        let (bytes, mut entries) = (sizes.values().sum(), lock(&self.entries));
        for replaced in entries.iter_mut().filter(|it| it.generation.key == generation.key) {
            replaced.expires = replaced.expires.min(now + REPLACED);
        }
        while (entries.len() >= GENERATIONS_MAX
            || entries.iter().map(|it| it.bytes).sum::<usize>() + bytes > BYTES_MAX)
            && let Some(first) = (0..entries.len()).min_by_key(|index| entries[*index].expires)
        {
            entries.remove(first);
        }
        entries.push(Entry { generation, bytes, expires: now + IDLE });
    }

    pub(crate) fn expire(&self, now: Duration) {
        lock(&self.entries).retain(|it| it.expires > now);
    }
}
