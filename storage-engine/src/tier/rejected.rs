//! The versions whose uploads have failed although their tier responds. They stay in the queue, which
//! passes over them, and are retried in turn. Only the leader's memory has them.

use std::collections::BTreeMap;
use std::ops::Bound;
use std::time::Duration;

use coffer_types::GroupId;

use crate::backoff::Backoff;
use crate::metadata::command::VersionKey;

const VERSIONS_MAX: usize = 10_000;

/// Those of one tier. Times are monotonic.
pub(super) struct Rejected {
    /// Each with its group, and with what went wrong.
    versions: BTreeMap<VersionKey, (GroupId, String)>,
    /// The last one that was retried.
    retried: VersionKey,
    retry_at: Duration,
    backoff: Backoff,
}

impl Rejected {
    pub(super) fn new(backoff: Backoff) -> Self {
        let (versions, retried) = (BTreeMap::new(), VersionKey::new());
        Self { versions, retried, retry_at: Duration::ZERO, backoff }
    }

    pub(super) fn add(&mut self, group: GroupId, version: VersionKey, why: String, now: Duration) {
        if self.versions.len() == VERSIONS_MAX {
            // The queue brings that one back.
            self.versions.pop_last();
        }
        self.versions.insert(version, (group, why));
        // Further failures must not put the retry off for ever.
        if self.retry_at <= now {
            self.retry_at = now + self.backoff.next_pause();
        }
    }

    pub(super) fn contains(&self, version: &[u8]) -> bool {
        self.versions.contains_key(version)
    }

    /// For a version that has left the queue.
    pub(super) fn remove(&mut self, version: &[u8]) {
        self.versions.remove(version);
    }

    /// Takes out the next one, if a retry is due and it is in this group.
    pub(super) fn take_due(&mut self, group: GroupId, now: Duration) -> Option<VersionKey> {
        if self.versions.is_empty() {
            self.backoff.reset();
        }
        let later = (Bound::Excluded(&self.retried[..]), Bound::Unbounded);
        let next = self.versions.range::<[u8], _>(later).next();
        let (version, (own_group, _)) = next.or_else(|| self.versions.first_key_value())?;
        let version = (*own_group == group && self.retry_at <= now).then(|| version.clone())?;
        self.versions.remove(&version);
        self.retried.clone_from(&version);
        Some(version)
    }

    /// What to report, unless there are none.
    pub(super) fn problem(&self) -> Option<String> {
        let (_, why) = self.versions.values().next()?;
        Some(match self.versions.len() {
            1 => why.clone(),
            count => format!("{count} versions wait for another attempt; {why}"),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_are_retried_in_turn_after_growing_pauses() {
        let (at, group) = (Duration::from_secs, GroupId(1));
        let mut rejected = Rejected::new(Backoff::new(at(1), at(60)));
        for version in [b"a", b"b"] {
            rejected.add(group, version.to_vec(), "too large".to_owned(), at(0));
        }
        assert!(rejected.problem().is_some_and(|it| it.starts_with("2 versions")));
        assert_eq!(rejected.take_due(group, at(0)), None);
        assert_eq!(rejected.take_due(GroupId(2), at(1)), None);
        assert_eq!(rejected.take_due(group, at(1)), Some(b"a".to_vec()));
        rejected.add(group, b"a".to_vec(), "too large".to_owned(), at(1));
        assert_eq!(rejected.take_due(group, at(2)), None);
        // After a retry that succeeds, the next one is due at once.
        for version in [b"b", b"a"] {
            assert_eq!(rejected.take_due(group, at(3)), Some(version.to_vec()));
        }
        assert_eq!(rejected.problem(), None);
    }
}
