//! Generated indexes. Earlier ones stay for a while, for clients that are halfway through reading one.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::{Arc, Weak};
use std::time::Duration;

use bytes::Bytes;
use coffer_types::Timestamp;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use super::hosted::Pools;
use super::pieces::IndexFile;
use super::selector::UpstreamPart;
use super::trust::Trust;
use super::usage::Usage;
use crate::changes::RepositoryKey;
use crate::shared::lock;

const BYTES_MAX: usize = 256 << 20;
const GENERATIONS_MAX: usize = 256;
/// How long an index is kept after its last use, and after it was replaced.
const IDLE: Duration = Duration::from_hours(1);
const REPLACED: Duration = Duration::from_mins(5);

/// The files of an index, by their paths in the repository.
pub(crate) type Files = BTreeMap<String, IndexFile>;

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
    pub(super) trust: Trust,
    pub(super) upstream: Option<Arc<UpstreamPart>>,
    pub(super) files: Files,
}

/// A file that a client is reading.
pub(super) struct Download {
    pub(super) key: Key,
    pub(super) path: String,
    pub(super) sha256: [u8; 32],
}

struct Entry {
    generation: Arc<Generation>,
    bytes: usize,
    /// On the monotonic clock.
    expires: Duration,
}

struct UsageEntry {
    usage: Arc<tokio::sync::Mutex<Usage>>,
    expires: Duration,
}

struct PoolsEntry {
    stamp: Vec<u8>,
    pools: Pools,
    expires: Duration,
}

pub(crate) struct Indexes {
    entries: Mutex<Vec<Entry>>,
    locks: Mutex<BTreeMap<Key, Weak<tokio::sync::Mutex<()>>>>,
    usage: Mutex<BTreeMap<RepositoryKey, UsageEntry>>,
    pools: Mutex<BTreeMap<RepositoryKey, PoolsEntry>>,
    /// One hosted and one merged index are generated at a time. Merging takes far longer.
    threads: [Arc<Semaphore>; 2],
}

impl Default for Indexes {
    fn default() -> Self {
        let (entries, locks, usage, pools) = Default::default();
        Self {
            entries,
            locks,
            usage,
            pools,
            threads: [1, 1].map(|it| Arc::new(Semaphore::new(it))),
        }
    }
}

impl Indexes {
    pub(super) async fn thread(&self, is_merged: bool) -> OwnedSemaphorePermit {
        let threads = Arc::clone(&self.threads[usize::from(is_merged)]);
        threads.acquire_owned().await.expect("it is never closed")
    }

    pub(super) fn usage_of(
        &self,
        repository: RepositoryKey,
        now: Duration,
    ) -> Arc<tokio::sync::Mutex<Usage>> {
        let mut all = lock(&self.usage);
        let usage = all.get(&repository).map(|it| Arc::clone(&it.usage)).unwrap_or_default();
        all.insert(repository, UsageEntry { usage: Arc::clone(&usage), expires: now + IDLE });
        usage
    }

    /// What is known about the records of a repository while they have this stamp.
    pub(super) fn pools_of(
        &self,
        repository: &RepositoryKey,
        stamp: &[u8],
        now: Duration,
    ) -> Pools {
        let mut all = lock(&self.pools);
        let known = all.get(repository).filter(|it| it.stamp == stamp);
        let pools = known.map(|it| Arc::clone(&it.pools)).unwrap_or_default();
        let entry =
            PoolsEntry { stamp: stamp.to_vec(), pools: Arc::clone(&pools), expires: now + IDLE };
        all.insert(repository.clone(), entry);
        pools
    }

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

    /// A piece of a file that is being sent, whose generation is then kept for a while longer. A
    /// response must not hold the whole file, or slow clients could pin any number of generations.
    pub(super) fn piece(&self, download: &Download, number: usize, now: Duration) -> Option<Bytes> {
        let Download { key, path, sha256 } = download;
        let mut entries = lock(&self.entries);
        entries.iter_mut().rev().filter(|it| it.generation.key == *key).find_map(|entry| {
            let file = entry.generation.files.get(path).filter(|it| it.sha256 == *sha256)?;
            entry.expires = entry.expires.max(now + REPLACED);
            file.pieces.get(number).cloned()
        })
    }

    pub(super) fn insert(&self, generation: Arc<Generation>, now: Duration) {
        // Files share pieces, also with earlier generations. Those count for the newest.
        let sizes = |of: &Generation| -> BTreeMap<_, _> {
            let pieces = of.files.values().flat_map(|it| it.pieces.iter());
            pieces.map(|it| (it.as_ptr(), it.len())).collect()
        };
        let own = sizes(&generation);
        let (bytes, mut entries) = (own.values().sum(), lock(&self.entries));
        for replaced in entries.iter_mut().filter(|it| it.generation.key == generation.key) {
            let rest =
                sizes(&replaced.generation).into_iter().filter(|it| !own.contains_key(&it.0));
            replaced.bytes = rest.map(|it| it.1).sum();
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
        lock(&self.usage).retain(|_, it| it.expires > now);
        lock(&self.pools).retain(|_, it| it.expires > now);
    }
}
