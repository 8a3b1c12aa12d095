//! Compressed metadata documents, so that each is compressed once and not for every request.
//!
//! They cannot be stored with the renderings, because they contain the URL by which the client came.
//! A key names the exact bytes, so an entry is never stale; unused ones are evicted.

use std::collections::BTreeMap;
use std::io::Write;
use std::sync::{Mutex, MutexGuard, PoisonError};

use bytes::Bytes;
use flate2::Compression;
use flate2::write::GzEncoder;

/// The bytes that the cache of a server holds.
pub(crate) const CAPACITY: usize = 32 << 20;
/// What an entry is assumed to cost beside its body.
const ENTRY_OVERHEAD: usize = 256;

/// A SHA-256 of the document, or of what identifies it.
pub(crate) type Key = [u8; 32];

pub(crate) struct GzipCache {
    capacity: usize,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    entries: BTreeMap<Key, Entry>,
    /// The keys by `last_use`.
    by_use: BTreeMap<u64, Key>,
    uses: u64,
    bytes: usize,
}

struct Entry {
    body: Bytes,
    last_use: u64,
}

pub(crate) fn compress(plain: &[u8]) -> Bytes {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::new(4));
    encoder.write_all(plain).expect("in memory");
    encoder.finish().expect("in memory").into_boxed_slice().into()
}

impl GzipCache {
    pub(crate) fn new(capacity: usize) -> Self {
        Self { capacity, state: Mutex::default() }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn get(&self, key: &Key) -> Option<Bytes> {
        let mut state = self.state();
        let body = state.remove(key)?;
        state.insert(*key, body.clone());
        Some(body)
    }

    /// Adds a body, and evicts the least recently used others until it fits.
    pub(crate) fn insert(&self, key: Key, body: Bytes) {
        let mut state = self.state();
        state.remove(&key);
        while state.bytes + body.len() + ENTRY_OVERHEAD > self.capacity
            && let Some((_, oldest)) = state.by_use.pop_first()
        {
            state.remove(&oldest);
        }
        state.insert(key, body);
    }
}

impl State {
    fn insert(&mut self, key: Key, body: Bytes) {
        self.uses += 1;
        self.bytes += body.len() + ENTRY_OVERHEAD;
        self.by_use.insert(self.uses, key);
        self.entries.insert(key, Entry { body, last_use: self.uses });
    }

    fn remove(&mut self, key: &Key) -> Option<Bytes> {
        let Entry { body, last_use } = self.entries.remove(key)?;
        self.by_use.remove(&last_use);
        self.bytes -= body.len() + ENTRY_OVERHEAD;
        Some(body)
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
        assert_eq!(cache.state().bytes, cache.capacity);
    }
}
