//! The names of packages that a search has read, kept in memory for the next one. Changes to them
//! are passed on to the full-text indexes.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use coffer_access::{Repository, RepositoryReader};
use coffer_types::{RepositoryName, Timestamp};

use crate::changes::Watchers;
use crate::failure::Failure;

/// How long a list is believed: objects may have been restored from a backup meanwhile.
const KEPT: Duration = Duration::from_mins(5);
/// The least time between two listings of a replica.
const REPLICA_INTERVAL: Duration = Duration::from_secs(1);

/// The lists of the repositories that were searched lately.
#[derive(Default)]
pub(crate) struct Names {
    lists: Mutex<BTreeMap<RepositoryName, (Timestamp, Arc<List>)>>,
    pub(crate) watchers: Watchers,
    /// The latest term in which this node has searched as the leader.
    term: Mutex<u64>,
    /// When each replica was last invalidated, and at which log position.
    replicas: Mutex<BTreeMap<RepositoryName, (Timestamp, u64)>>,
}

/// `None` until it is read.
pub(crate) type List = tokio::sync::Mutex<Option<BTreeSet<Box<str>>>>;

impl Names {
    fn all(&self) -> std::sync::MutexGuard<'_, BTreeMap<RepositoryName, (Timestamp, Arc<List>)>> {
        self.lists.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn of(&self, repository: &Repository, now: Timestamp) -> Arc<List> {
        let new = || (now, Arc::default());
        Arc::clone(&self.all().entry(repository.name.clone()).or_insert_with(new).1)
    }

    /// Call it before a search. Commits of other leaders were not noted here, so the first search of
    /// each term reads everything again.
    pub(crate) fn enter_term(&self, term: Option<u64>) {
        let mut latest = self.term.lock().unwrap_or_else(PoisonError::into_inner);
        if term != Some(*latest) {
            self.all().clear();
            self.watchers.invalidate_all();
            *latest = term.unwrap_or_default().max(*latest);
        }
    }

    /// Call it before a search. Replicated changes are not noted here, so a replica is listed again
    /// when the log has moved.
    pub(crate) fn follow_replica(
        &self,
        reader: &RepositoryReader,
        now: Timestamp,
    ) -> Result<(), Failure> {
        if !reader.is_replica()? {
            return Ok(());
        }
        let (repository, position) = (reader.repository(), reader.log_position()?);
        let mut replicas = self.replicas.lock().unwrap_or_else(PoisonError::into_inner);
        let (time, seen) = replicas.entry(repository.name.clone()).or_default();
        if *seen != position && !(*time..time.plus(REPLICA_INTERVAL)).contains(&now) {
            (*time, *seen) = (now, position);
            self.forget(repository);
        }
        Ok(())
    }

    /// Forgets the lists that are too old.
    pub(crate) fn expire(&self, now: Timestamp) {
        self.all().retain(|_, (read, _)| (*read..read.plus(KEPT)).contains(&now));
    }

    pub(crate) fn forget(&self, repository: &Repository) {
        self.all().remove(&repository.name);
        if let Some(changes) = self.watchers.of(repository) {
            changes.invalidate();
        }
    }

    pub(crate) async fn note(&self, repository: &Repository, package: &str, exists: bool) {
        if let Some(changes) = self.watchers.of(repository) {
            changes.changed(package);
        }
        let list = self.all().get(&repository.name).map(|(_, list)| Arc::clone(list));
        if let Some(list) = list
            && let Some(names) = &mut *list.lock().await
        {
            let _changed =
                if exists { names.insert(package.into()) } else { names.remove(package) };
        }
    }
}
