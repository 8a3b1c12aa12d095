//! Compressed metadata documents, so that each is compressed once and not for every request.
//!
//! They cannot be stored with the renderings, because they contain the URL by which the client came.
//! A key names the exact bytes, so an entry is never stale; unused ones are evicted.

use std::io::Write;
use std::sync::{Mutex, MutexGuard, PoisonError};

use bytes::Bytes;
use flate2::Compression;
use flate2::write::GzEncoder;

use crate::sized_lru::SizedLru;

/// The bytes that the cache of a server holds.
pub(crate) const CAPACITY: u64 = 32 << 20;
/// What an entry is assumed to cost beside its body.
const ENTRY_OVERHEAD: u64 = 256;

/// A SHA-256 of the document, or of what identifies it.
pub(crate) type Key = [u8; 32];

pub(crate) struct GzipCache {
    capacity: u64,
    state: Mutex<SizedLru<Key, Bytes>>,
}

pub(crate) fn compress(plain: &[u8]) -> Bytes {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::new(4));
    encoder.write_all(plain).expect("in memory");
    encoder.finish().expect("in memory").into_boxed_slice().into()
}

impl GzipCache {
    pub(crate) fn new(capacity: u64) -> Self {
        Self { capacity, state: Mutex::default() }
    }

    fn state(&self) -> MutexGuard<'_, SizedLru<Key, Bytes>> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn get(&self, key: &Key) -> Option<Bytes> {
        self.state().get(key).cloned()
    }

    /// Adds a body, and evicts the least recently used others until it fits.
    pub(crate) fn insert(&self, key: Key, body: Bytes) {
        let mut state = self.state();
        state.remove(&key);
        let size = body.len() as u64 + ENTRY_OVERHEAD;
        while let Some(oldest) = state.next_to_evict(self.capacity.saturating_sub(size)) {
            state.remove(&oldest);
        }
        state.insert(key, body, size);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_least_recently_used_entry_is_evicted() {
        let cache = GzipCache::new(3 * (100 + ENTRY_OVERHEAD));
        let add = |n: u8| cache.insert([n; 32], vec![n; 100].into());
        [1, 2, 3, 3].into_iter().for_each(add);
        assert_eq!(cache.get(&[1; 32]).expect("cached"), vec![1; 100]);
        add(4);
        let cached: Vec<_> = (1..=4).filter(|n| cache.get(&[*n; 32]).is_some()).collect();
        assert_eq!(cached, [1, 3, 4]);
        assert_eq!(cache.state().size(), cache.capacity);
    }
}
