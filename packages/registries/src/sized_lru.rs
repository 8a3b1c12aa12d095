//! A map in the order of use that sums the sizes of its entries.

use std::hash::Hash;

use lru::LruCache;

/// Its owner evicts, because an entry may have to leave other indexes too.
pub(crate) struct SizedLru<K, V> {
    entries: LruCache<K, Entry<V>>,
    size: u64,
}

struct Entry<V> {
    value: V,
    size: u64,
}

impl<K: Hash + Eq, V> Default for SizedLru<K, V> {
    fn default() -> Self {
        Self { entries: LruCache::unbounded(), size: 0 }
    }
}

impl<K: Copy + Hash + Eq, V> SizedLru<K, V> {
    /// Returns a value, and marks it as the most recently used.
    pub(crate) fn get(&mut self, key: &K) -> Option<&V> {
        self.entries.get(key).map(|entry| &entry.value)
    }

    pub(crate) fn insert(&mut self, key: K, value: V, size: u64) {
        let replaced = self.entries.put(key, Entry { value, size });
        self.size = self.size - replaced.map_or(0, |entry| entry.size) + size;
    }

    pub(crate) fn remove(&mut self, key: &K) {
        self.size -= self.entries.pop(key).map_or(0, |entry| entry.size);
    }

    /// The least recently used key, if the entries are larger than `limit` in total.
    pub(crate) fn next_to_evict(&self, limit: u64) -> Option<K> {
        self.entries.peek_lru().filter(|_| self.size > limit).map(|(key, _)| *key)
    }

    pub(crate) fn size(&self) -> u64 {
        self.size
    }

    pub(crate) fn len(&self) -> usize {
        self.entries.len()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }
}
