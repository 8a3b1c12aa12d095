//! Which documents a member has written since its start, so that caches can reload only those.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};

use crate::sync::lock;

/// How many writes of each kind are remembered.
const RECENT_MAX: usize = 1_024;

/// All indexes are those of group 0. Writes whose condition failed are included.
#[derive(Debug, Default)]
pub(crate) struct DocumentChanges {
    latest: AtomicU64,
    by_kind: Mutex<BTreeMap<String, History>>,
}

#[derive(Debug, Default)]
struct History {
    /// Oldest first.
    recent: VecDeque<Write>,
    /// The index of the last write that was dropped from `recent`.
    forgotten: u64,
}

#[derive(Debug)]
struct Write {
    index: u64,
    name: String,
}

impl DocumentChanges {
    pub(super) fn record(&self, kind: &str, name: &str, index: u64) {
        let mut by_kind = lock(&self.by_kind);
        let history = by_kind.entry(kind.to_owned()).or_default();
        if history.recent.len() == RECENT_MAX
            && let Some(oldest) = history.recent.pop_front()
        {
            history.forgotten = oldest.index;
        }
        history.recent.push_back(Write { index, name: name.to_owned() });
        self.latest.store(index, Ordering::SeqCst);
    }

    /// The index of the last write.
    pub(crate) fn latest(&self) -> u64 {
        self.latest.load(Ordering::SeqCst)
    }

    /// The index of the last write of a kind.
    pub(crate) fn of_kind(&self, kind: &str) -> u64 {
        let by_kind = lock(&self.by_kind);
        by_kind.get(kind).and_then(|history| history.recent.back()).map_or(0, |write| write.index)
    }

    /// The names that were written after an index; `None` if some of them are forgotten.
    pub(crate) fn names_since(&self, kind: &str, index: u64) -> Option<BTreeSet<String>> {
        let by_kind = lock(&self.by_kind);
        let Some(history) = by_kind.get(kind) else { return Some(BTreeSet::new()) };
        let later = history.recent.iter().rev().take_while(|write| write.index > index);
        (history.forgotten <= index).then(|| later.map(|write| write.name.clone()).collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_complete_or_unknown() {
        let changes = DocumentChanges::default();
        for name in 0..RECENT_MAX {
            changes.record("user", &name.to_string(), 5);
        }
        assert_eq!(changes.names_since("user", 4).map(|names| names.len()), Some(RECENT_MAX));

        changes.record("user", "new", 6);
        assert_eq!(changes.names_since("user", 4), None);
        assert_eq!(changes.names_since("user", 5), Some(BTreeSet::from(["new".to_owned()])));
        assert_eq!(changes.names_since("user", 6), Some(BTreeSet::new()));
        assert_eq!(changes.names_since("key", 0), Some(BTreeSet::new()));
    }
}
