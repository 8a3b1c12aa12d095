//! Tells a search index which packages to read again.
//!
//! Commits only leave a name here, so they never wait for the index. A name stays until the index
//! acknowledges it, so a search that is cancelled loses nothing.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Duration;

use coffer_access::Repository;
use coffer_types::{RepositoryName, Timestamp};

/// A commit can take effect after its request has gone, and then nothing reports it. So its
/// package is checked before every search for this long.
const COMMIT_TIMEOUT: Duration = Duration::from_secs(30);

/// Distinguishes a repository from an earlier one with the same name.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct RepositoryKey {
    name: RepositoryName,
    created: Timestamp,
}

impl RepositoryKey {
    pub(crate) fn of(repository: &Repository) -> Self {
        Self { name: repository.name.clone(), created: repository.created }
    }
}

/// The change lists of the repositories that have an index.
#[derive(Default)]
pub(crate) struct Watchers(Mutex<BTreeMap<RepositoryKey, Weak<Changes>>>);

impl Watchers {
    /// Collects changes until the result is dropped.
    pub(crate) fn watch(&self, repository: &Repository) -> Arc<Changes> {
        let changes = Arc::default();
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        all.retain(|_, changes| changes.strong_count() > 0);
        all.insert(RepositoryKey::of(repository), Arc::downgrade(&changes));
        changes
    }

    pub(crate) fn invalidate_all(&self) {
        let all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        all.values().filter_map(Weak::upgrade).for_each(|changes| changes.invalidate());
    }

    pub(crate) fn of(&self, repository: &Repository) -> Option<Arc<Changes>> {
        let all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        all.get(&RepositoryKey::of(repository))?.upgrade()
    }
}

/// The packages of one repository that may differ from its index.
#[derive(Default)]
pub(crate) struct Changes(Mutex<State>);

#[derive(Default)]
struct State {
    packages: BTreeMap<Box<str>, Mark>,
    sequence: u64,
    epoch: u64,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Mark {
    sequence: u64,
    keep_until: Timestamp,
}

impl Changes {
    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Reports that a commit is about to be submitted.
    pub(crate) fn committing(&self, package: &str, now: Timestamp) {
        self.mark(package, now.plus(COMMIT_TIMEOUT));
    }

    /// Reports a change that can be read already.
    pub(crate) fn changed(&self, package: &str) {
        self.mark(package, Timestamp::default());
    }

    fn mark(&self, package: &str, keep_until: Timestamp) {
        let state = &mut *self.state();
        state.sequence += 1;
        state.packages.insert(package.into(), Mark { sequence: state.sequence, keep_until });
    }

    /// Reports that any package may have changed.
    pub(crate) fn invalidate(&self) {
        self.state().epoch += 1;
    }

    /// Counts the calls of [`Self::invalidate`].
    pub(crate) fn epoch(&self) -> u64 {
        self.state().epoch
    }

    pub(crate) fn len(&self) -> usize {
        self.state().packages.len()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.state().packages.is_empty()
    }

    pub(crate) fn pending(&self) -> BTreeMap<Box<str>, Mark> {
        self.state().packages.clone()
    }

    /// Removes a package that was read after `read_at`, unless it has changed again.
    pub(crate) fn acknowledge(&self, package: &str, mark: Mark, read_at: Timestamp) {
        let packages = &mut self.state().packages;
        if mark.keep_until <= read_at && packages.get(package) == Some(&mark) {
            packages.remove(package);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: Timestamp = Timestamp::from_millis(1_000);

    #[test]
    fn a_change_during_a_read_stays_pending() {
        let changes = Changes::default();
        changes.changed("a");
        let mark = changes.pending()["a"];
        changes.changed("a");
        changes.acknowledge("a", mark, NOW);
        changes.acknowledge("a", changes.pending()["a"], NOW);
        assert!(changes.is_empty());
    }

    #[test]
    fn an_unfinished_commit_stays_pending_until_its_timeout() {
        let changes = Changes::default();
        changes.committing("a", NOW);
        let mark = changes.pending()["a"];
        changes.acknowledge("a", mark, NOW);
        assert!(!changes.is_empty());
        changes.acknowledge("a", mark, NOW.plus(COMMIT_TIMEOUT));
        assert!(changes.is_empty());
    }
}
