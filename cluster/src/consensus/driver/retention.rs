//! Which entries are kept for members that are behind, and how they get them.

use std::time::Duration;

use raft::eraftpb::Entry;

use super::Driver;

/// Bytes of the last entries that stay in memory.
const CACHE_BYTES: u64 = 4 << 20;
/// The capacity while only the reserve is left on a drive.
const CAPACITY_WHEN_FULL: u64 = 256 << 10;
/// How long the log stays held after a snapshot was sent, while its receiver installs it.
const HOLD_FOR: Duration = Duration::from_secs(60);
/// A held log may grow to this many times its capacity.
const HELD_FACTOR: u64 = 8;
/// Trimming writes pages of its own, so it waits for this many entries unless the log is too large.
const TRIM_MIN: u64 = 256;
/// Entries that one flush removes, beyond as many as it may add.
const TRIM_MAX: u64 = 4096;

#[derive(Default)]
pub(super) struct Retention {
    capacity: u64,
    is_short_of_space: bool,
    hold: Option<Hold>,
    is_reading: bool,
}

#[derive(Clone, Copy)]
struct Hold {
    /// No snapshot that is on its way is older.
    index: u64,
    until: Duration,
}

impl Retention {
    pub(super) fn new(capacity: u64) -> Self {
        Self { capacity, ..Self::default() }
    }
}

impl Driver {
    /// Keeps the entries that are not applied yet, for the receiver of a snapshot that is taken from
    /// now on. Further calls prolong this.
    pub(crate) fn hold_log(&mut self) {
        let index = self.retention.hold.map_or(self.applied.index, |hold| hold.index);
        self.retention.hold = Some(Hold { index, until: self.now + HOLD_FOR });
    }

    pub(crate) fn set_short_of_space(&mut self, is_short: bool) {
        self.retention.is_short_of_space = is_short;
    }

    pub(super) fn tick_retention(&mut self) {
        self.retention.hold.take_if(|hold| self.now >= hold.until);
        let cached = CACHE_BYTES.min(self.retention.capacity / 8);
        let log = self.node.mut_store();
        log.evict(log.base_for(cached).min(self.applied.index));
        if self.trim_target().is_some() {
            self.flushes.request();
        }
    }

    /// Trims the log in memory. The flush that begins now does the same on the drives.
    pub(super) fn trim(&mut self) {
        if let Some(index) = self.trim_target() {
            self.node.mut_store().trim(index);
        }
    }

    fn trim_target(&self) -> Option<u64> {
        let log = self.node.store();
        let base = log.base().index;
        let Retention { mut capacity, is_short_of_space, hold, .. } = self.retention;
        if is_short_of_space {
            capacity = (capacity / 4).min(CAPACITY_WHEN_FULL);
        }
        // An eighth goes at once, so that not every flush trims.
        let fitting = |bytes: u64| {
            if log.bytes_after(base) > bytes { log.base_for(bytes - bytes / 8) } else { base }
        };
        let mut target = fitting(capacity);
        if let Some(hold) = hold {
            // The receiver of a snapshot is a member, so what all have applied is of no use to it.
            let unheld = hold.index.max(self.progress.applied_by_all);
            target = target.min(unheld).max(fitting(capacity.saturating_mul(HELD_FACTOR)));
        }
        if self.progress.applied_by_all >= base + TRIM_MIN {
            target = target.max(self.progress.applied_by_all);
        }
        let most = base + TRIM_MAX + (log.last() - self.applied.index);
        Some(target.min(most).min(self.applied.index)).filter(|target| *target > base)
    }

    pub(super) fn begin_read(&mut self) {
        while !self.retention.is_reading
            && let Some(index) = self.node.mut_store().take_wanted()
        {
            if !self.followers_at(index).is_empty() {
                self.retention.is_reading = true;
                self.output.read = Some(index);
            }
        }
    }

    /// The result of the last read; empty if it has failed. The next heartbeat then causes another.
    pub(crate) fn fetched(&mut self, mut entries: Vec<Entry>) {
        self.retention.is_reading = false;
        // The drives may still have had entries that were replaced in memory.
        let log = &self.node.raft.raft_log;
        let valid = entries.iter().take_while(|entry| log.match_term(entry.index, entry.term));
        entries.truncate(valid.count());
        let Some(first) = entries.first() else { return };
        let followers = self.followers_at(first.index);
        self.node.mut_store().fetched = entries;
        for id in followers {
            self.node.raft.send_append(id);
        }
        self.node.mut_store().fetched = Vec::new();
    }

    /// The followers that are to be sent the entry at this index next.
    fn followers_at(&self, index: u64) -> Vec<u64> {
        let next = |id: u64| self.node.raft.prs().get(id).map(|progress| progress.next_idx);
        let ids = self.members.keys().copied();
        ids.filter(|id| self.leads() && *id != self.id() && next(*id) == Some(index)).collect()
    }
}
