//! The entries of all caches, with their expiry and eviction. It has no clock and no lock of its own.
//!
//! An entry counts twice: its `size` against the limit of its pool (one cache of one repository), and
//! its `memory` against the limit of the server. Each limit evicts its least recently used entries.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::time::Duration;

use coffer_repo_schema::CacheKind;

use crate::sized_lru::SizedLru;

/// A hash that stands for a name.
pub(super) type Id = u128;

/// The field order makes the entries of a repository, and those of a package, a range.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Key {
    pub(super) repository: Id,
    pub(super) package: Id,
    pub(super) entry: Id,
}

/// What a caller supplies about an entry.
pub(super) struct Entry<V> {
    pub(super) value: V,
    pub(super) kind: CacheKind,
    /// The size of the value, including the blobs that it refers to.
    pub(super) size: u64,
    pub(super) memory: u64,
    pub(super) ttl: Duration,
    /// Whether a hit restarts the TTL.
    pub(super) is_renewed: bool,
}

#[derive(Clone, Copy)]
pub(super) struct Capacity {
    pub(super) pool_size: u64,
    pub(super) memory: u64,
}

/// The contents of one cache of one repository.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Usage {
    pub(crate) entries: u64,
    /// Including the blobs that the entries refer to.
    pub(crate) bytes: u64,
}

struct Stored<V> {
    entry: Entry<V>,
    expires: Duration,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct PoolId {
    repository: Id,
    kind: CacheKind,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Expiry {
    time: Duration,
    key: Key,
}

pub(super) struct Store<V> {
    entries: BTreeMap<Key, Stored<V>>,
    /// The keys of each pool, with their `size`.
    pools: BTreeMap<PoolId, SizedLru<Key, ()>>,
    /// All keys, with their `memory`.
    by_use: SizedLru<Key, ()>,
    by_expiry: BTreeSet<Expiry>,
}

impl<V> Default for Store<V> {
    fn default() -> Self {
        let (entries, pools, by_use, by_expiry) = Default::default();
        Self { entries, pools, by_use, by_expiry }
    }
}

impl<V: Clone> Store<V> {
    pub(super) fn get(&mut self, key: Key, now: Duration) -> Option<V> {
        let stored = self.entries.get_mut(&key)?;
        if stored.expires <= now {
            self.remove(key);
            return None;
        }
        self.by_use.get(&key);
        let pool = PoolId { repository: key.repository, kind: stored.entry.kind };
        self.pools.get_mut(&pool).expect("every entry is in its pool").get(&key);
        if stored.entry.is_renewed {
            self.by_expiry.remove(&Expiry { time: stored.expires, key });
            stored.expires = now.saturating_add(stored.entry.ttl);
            self.by_expiry.insert(Expiry { time: stored.expires, key });
        }
        Some(stored.entry.value.clone())
    }

    /// Replaces the entry at `key`. One that can never fit only removes the old one.
    pub(super) fn put(&mut self, key: Key, entry: Entry<V>, capacity: Capacity, now: Duration) {
        self.remove(key);
        self.expire(now);
        let (Some(pool_size), Some(memory)) =
            (capacity.pool_size.checked_sub(entry.size), capacity.memory.checked_sub(entry.memory))
        else {
            return;
        };
        let pool = PoolId { repository: key.repository, kind: entry.kind };
        while let Some(oldest) = self.pools.get(&pool).and_then(|it| it.next_to_evict(pool_size)) {
            self.remove(oldest);
        }
        while let Some(oldest) = self.by_use.next_to_evict(memory) {
            self.remove(oldest);
        }
        let expires = now.saturating_add(entry.ttl);
        self.pools.entry(pool).or_default().insert(key, (), entry.size);
        self.by_use.insert(key, (), entry.memory);
        self.by_expiry.insert(Expiry { time: expires, key });
        self.entries.insert(key, Stored { entry, expires });
    }

    /// Removes the entries of a repository whose package is in this range.
    pub(super) fn remove_packages(&mut self, repository: Id, packages: RangeInclusive<Id>) {
        let first = Key { repository, package: *packages.start(), entry: Id::MIN };
        let last = Key { repository, package: *packages.end(), entry: Id::MAX };
        while let Some((&key, _)) = self.entries.range(first..=last).next() {
            self.remove(key);
        }
    }

    pub(super) fn expire(&mut self, now: Duration) {
        while let Some(key) = self.by_expiry.first().filter(|it| it.time <= now).map(|it| it.key) {
            self.remove(key);
        }
    }

    pub(super) fn usage(&self, repository: Id, kind: CacheKind) -> Usage {
        let usage =
            |pool: &SizedLru<Key, ()>| Usage { entries: pool.len() as u64, bytes: pool.size() };
        self.pools.get(&PoolId { repository, kind }).map(usage).unwrap_or_default()
    }

    pub(super) fn memory(&self) -> u64 {
        self.by_use.size()
    }

    pub(super) fn remove(&mut self, key: Key) {
        let Some(stored) = self.entries.remove(&key) else { return };
        let id = PoolId { repository: key.repository, kind: stored.entry.kind };
        let pool = self.pools.get_mut(&id).expect("every entry is in its pool");
        pool.remove(&key);
        if pool.is_empty() {
            self.pools.remove(&id);
        }
        self.by_use.remove(&key);
        self.by_expiry.remove(&Expiry { time: stored.expires, key });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const CAPACITY: Capacity = Capacity { pool_size: 30, memory: 4 };
    const START: Duration = Duration::ZERO;

    fn key(repository: Id, number: Id) -> Key {
        Key { repository, package: number, entry: number }
    }

    fn entry() -> Entry<()> {
        let ttl = Duration::from_secs(10);
        Entry { value: (), kind: CacheKind::Response, size: 10, memory: 1, ttl, is_renewed: false }
    }

    fn filled(keys: &[Key]) -> Store<()> {
        let mut store = Store::default();
        for key in keys {
            store.put(*key, entry(), CAPACITY, START);
        }
        store
    }

    fn keys(store: &Store<()>) -> Vec<Key> {
        store.entries.keys().copied().collect()
    }

    #[test]
    fn a_full_pool_evicts_its_own_least_recently_used_entry() {
        let mut store = filled(&[key(2, 1), key(1, 1), key(1, 2), key(1, 3)]);
        store.get(key(1, 1), START);
        store.put(key(1, 4), entry(), CAPACITY, START);
        assert_eq!(keys(&store), [key(1, 1), key(1, 3), key(1, 4), key(2, 1)]);
        assert_eq!(store.usage(1, CacheKind::Response), Usage { entries: 3, bytes: 30 });
    }

    #[test]
    fn eviction_follows_the_order_of_hits() {
        let mut store = filled(&[key(1, 1), key(1, 2), key(1, 3)]);
        for number in [2, 3, 1] {
            store.get(key(1, number), START);
        }
        store.put(key(1, 4), entry(), CAPACITY, START);
        assert_eq!(keys(&store), [key(1, 1), key(1, 3), key(1, 4)]);
        store.put(key(1, 5), entry(), CAPACITY, START);
        assert_eq!(keys(&store), [key(1, 1), key(1, 4), key(1, 5)]);
    }

    #[test]
    fn the_memory_limit_evicts_across_repositories() {
        let store = filled(&[key(1, 1), key(2, 1), key(3, 1), key(4, 1), key(5, 1)]);
        assert_eq!(keys(&store), [key(2, 1), key(3, 1), key(4, 1), key(5, 1)]);
    }

    #[test]
    fn an_entry_that_cannot_fit_evicts_only_the_one_that_it_replaces() {
        let mut store = filled(&[key(1, 1), key(1, 2)]);
        store.put(key(1, 1), Entry { size: 31, ..entry() }, CAPACITY, START);
        store.put(key(1, 3), Entry { memory: 5, ..entry() }, CAPACITY, START);
        assert_eq!(keys(&store), [key(1, 2)]);
    }

    #[test]
    fn a_hit_restarts_the_ttl_only_of_a_renewed_entry() {
        let mut store = filled(&[key(1, 1)]);
        store.put(key(1, 2), Entry { is_renewed: true, ..entry() }, CAPACITY, START);
        let mut hits = |at| [1, 2].map(|n| store.get(key(1, n), Duration::from_secs(at)).is_some());
        assert_eq!([hits(9), hits(10), hits(20)], [[true, true], [false, true], [false, false]]);
    }

    #[test]
    fn removed_and_expired_entries_leave_nothing_behind() {
        let mut store = filled(&[key(1, 1), key(1, 2), key(2, 1)]);
        store.remove_packages(1, 1..=1);
        assert_eq!(keys(&store), [key(1, 2), key(2, 1)]);
        store.expire(Duration::from_secs(10));
        assert!(store.pools.is_empty() && store.by_use.is_empty() && store.by_expiry.is_empty());
        assert_eq!(store.memory(), 0);
    }
}
