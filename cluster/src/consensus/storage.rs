//! The log as the library reads it, including entries that are not flushed yet.
//!
//! ```text
//! trimmed ◄ base │ only on the drives │ cached: some applied entries, and all others │
//! ```
//!
//! Terms and sizes of all entries are in memory. Entries that are only on the drives are needed just
//! for followers that are behind, and are read in the background.

use std::cell::RefCell;
use std::collections::{BTreeMap, VecDeque};

use coffer_storage_engine::replica::RaftPosition;
use raft::eraftpb::{Entry, Snapshot};
use raft::{GetEntriesContext, Storage, StorageError};

/// About what an entry takes besides its command.
const ENTRY_OVERHEAD: u64 = 64;
/// Reads that wait at most; one per follower.
const WANTED_MAX: usize = 32;

#[derive(Debug)]
pub(super) struct LogView {
    /// What the library starts with.
    pub(super) initial: raft::RaftState,
    base: u64,
    /// The term of each run of entries, by its first index. The first run includes the base.
    terms: BTreeMap<u64, u64>,
    /// The running total of the sizes, at the base and at each entry.
    totals: VecDeque<u64>,
    /// The last entries.
    cache: VecDeque<Entry>,
    /// Entries that were just read from the drives.
    pub(super) fetched: Vec<Entry>,
    /// Indexes from which the library wanted entries that are not in memory.
    wanted: RefCell<VecDeque<u64>>,
}

impl LogView {
    /// An empty log that continues after this position.
    pub(super) fn after(base: RaftPosition) -> Self {
        Self {
            initial: raft::RaftState::default(),
            base: base.index,
            terms: [(base.index, base.term)].into(),
            totals: [0].into(),
            cache: VecDeque::new(),
            fetched: Vec::new(),
            wanted: RefCell::default(),
        }
    }

    pub(super) fn base(&self) -> RaftPosition {
        RaftPosition { index: self.base, term: self.terms[&self.base] }
    }

    pub(super) fn last(&self) -> u64 {
        self.base + self.totals.len() as u64 - 1
    }

    pub(super) fn contains(&self, position: RaftPosition) -> bool {
        self.term(position.index) == Ok(position.term)
    }

    /// The size of the entries after an index, which must be in the log or its base.
    pub(super) fn bytes_after(&self, index: u64) -> u64 {
        self.total_at(self.last()) - self.total_at(index)
    }

    /// The lowest index after which the entries fit into this size.
    pub(super) fn base_for(&self, bytes: u64) -> u64 {
        let excess = self.total_at(self.last()).saturating_sub(bytes);
        self.base + self.totals.partition_point(|total| *total < excess) as u64
    }

    /// Adds an entry, in place of all from its index on.
    pub(super) fn push(&mut self, entry: Entry) {
        if entry.index <= self.last() {
            self.cache.truncate(distance(self.first_cached(), entry.index));
            self.totals.truncate(distance(self.base, entry.index));
            self.terms.retain(|first, _| *first < entry.index);
        }
        if self.terms.values().next_back() != Some(&entry.term) {
            self.terms.insert(entry.index, entry.term);
        }
        self.totals.push_back(self.total_at(entry.index - 1) + size(&entry));
        self.cache.push_back(entry);
    }

    /// The entries from an index on, which must be cached.
    pub(super) fn cached_from(&self, index: u64) -> impl Iterator<Item = &Entry> {
        self.cache.range(distance(self.first_cached(), index)..)
    }

    /// Drops the entries up to an index from memory. They must be flushed and applied.
    pub(super) fn evict(&mut self, index: u64) {
        while self.cache.front().is_some_and(|entry| entry.index <= index) {
            self.cache.pop_front();
        }
    }

    /// Forgets the entries up to an index.
    pub(super) fn trim(&mut self, index: u64) {
        let Ok(term) = self.term(index) else { return };
        self.evict(index);
        self.totals.drain(..distance(self.base, index));
        self.terms = self.terms.split_off(&index);
        self.terms.insert(index, term);
        self.base = index;
    }

    /// The next index from which entries should be read from the drives.
    pub(super) fn take_wanted(&mut self) -> Option<u64> {
        self.wanted.get_mut().pop_front()
    }

    fn first_cached(&self) -> u64 {
        self.last() + 1 - self.cache.len() as u64
    }

    fn total_at(&self, index: u64) -> u64 {
        self.totals[distance(self.base, index)]
    }
}

fn distance(from: u64, to: u64) -> usize {
    usize::try_from(to - from).expect("both indexes are in a log that is tracked in memory")
}

fn size(entry: &Entry) -> u64 {
    entry.data.len() as u64 + ENTRY_OVERHEAD
}

/// The first of the entries below `end`: at least one, and about `max_bytes`.
fn take<'a>(entries: impl Iterator<Item = &'a Entry>, end: u64, max_bytes: u64) -> Vec<Entry> {
    let mut bytes = 0;
    let fits = |entry: &&Entry| {
        let is_first = bytes == 0;
        bytes += size(entry);
        entry.index < end && (is_first || bytes <= max_bytes)
    };
    entries.take_while(fits).cloned().collect()
}

impl Storage for LogView {
    fn initial_state(&self) -> raft::Result<raft::RaftState> {
        Ok(self.initial.clone())
    }

    fn entries(
        &self,
        low: u64,
        high: u64,
        max_size: impl Into<Option<u64>>,
        _: GetEntriesContext,
    ) -> raft::Result<Vec<Entry>> {
        let max_bytes = max_size.into().unwrap_or(u64::MAX);
        if low <= self.base {
            return Err(StorageError::Compacted.into());
        }
        if low >= self.first_cached() {
            return Ok(take(self.cached_from(low), high, max_bytes));
        }
        if self.fetched.first().is_some_and(|entry| entry.index == low) {
            return Ok(take(self.fetched.iter(), high, max_bytes));
        }
        let mut wanted = self.wanted.borrow_mut();
        if !wanted.contains(&low) && wanted.len() < WANTED_MAX {
            wanted.push_back(low);
        }
        Err(StorageError::LogTemporarilyUnavailable.into())
    }

    fn term(&self, index: u64) -> raft::Result<u64> {
        if index > self.last() {
            return Err(StorageError::Unavailable.into());
        }
        let run = self.terms.range(..=index).next_back();
        run.map(|(_, term)| *term).ok_or_else(|| StorageError::Compacted.into())
    }

    fn first_index(&self) -> raft::Result<u64> {
        Ok(self.base + 1)
    }

    fn last_index(&self) -> raft::Result<u64> {
        Ok(self.last())
    }

    /// Followers fetch snapshots themselves.
    fn snapshot(&self, _request_index: u64, _to: u64) -> raft::Result<Snapshot> {
        Err(StorageError::SnapshotTemporarilyUnavailable.into())
    }
}
