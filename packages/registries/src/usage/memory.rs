//! What this process holds: counts that are not flushed yet, cached totals, and metrics.

use std::collections::{BTreeMap, HashMap, VecDeque};
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use coffer_access::Repository;
use coffer_types::{RepositoryName, Timestamp};
use hyper::http::Extensions;

use super::day::Day;
use super::tally::{Counts, PackageTally, QueryTally, Series};
use crate::shared::Shared;

const JOURNAL_MAX: usize = 1_024;

/// Events since startup, in all repositories, whether or not they keep statistics.
#[derive(Default)]
pub(crate) struct Counters {
    pub(crate) downloads: AtomicU64,
    pub(crate) searches: AtomicU64,
    pub(crate) flush_failures: AtomicU64,
    pub(crate) throttled: AtomicU64,
    pub(crate) mail_sent: AtomicU64,
    pub(crate) mail_failed: AtomicU64,
}

#[derive(Default)]
pub(super) struct State {
    repositories: Mutex<HashMap<RepositoryName, Arc<Usage>>>,
    /// Held during a flush, so that the one at shutdown waits for a periodic one.
    pub(super) flushing: tokio::sync::Mutex<()>,
    counters: Counters,
}

/// The counts of one repository.
pub(super) struct Usage {
    /// Identifies the repository. Its settings may be out of date.
    pub(super) repository: Arc<Repository>,
    /// Held exclusively while counts move from memory to objects. Readers of both share it, so
    /// they see each download exactly once.
    pub(super) transfer: tokio::sync::RwLock<()>,
    memory: Mutex<Memory>,
}

#[derive(Default)]
pub(super) struct Memory {
    /// Not flushed yet.
    pub(super) downloads: HashMap<String, PackageTally>,
    /// Not flushed yet.
    pub(super) queries: BTreeMap<Day, QueryTally>,
    pub(super) cache: Cache,
}

/// The sums of stored and unflushed downloads.
#[derive(Default)]
pub(super) struct Cache {
    /// `None` if it must be loaded before it is read.
    pub(super) loaded: Option<Timestamp>,
    /// Rises with every change.
    pub(super) generation: u64,
    pub(super) all: Series,
    pub(super) packages: HashMap<Box<str>, Cached>,
    /// The package of each of the latest generations, newest first. It spares frequent readers a
    /// scan of all packages.
    pub(super) journal: VecDeque<Box<str>>,
}

#[derive(Default)]
pub(super) struct Cached {
    pub(super) counts: Counts,
    /// The generation of its latest change.
    pub(super) changed: u64,
}

impl Cache {
    pub(super) fn add(&mut self, package: &str, counts: Counts) {
        self.generation += 1;
        self.journal.truncate(JOURNAL_MAX - 1);
        self.journal.push_front(package.into());
        let cached = self.packages.entry(package.into()).or_default();
        cached.counts.merge(counts);
        cached.changed = self.generation;
    }
}

impl Usage {
    pub(super) fn of(shared: &Shared, repository: &Arc<Repository>) -> Arc<Self> {
        let mut all = lock(&shared.state::<State>().repositories);
        if let Some(usage) = all.get(&repository.name).filter(|it| it.is_for(repository)) {
            return Arc::clone(usage);
        }
        let usage = Arc::new(Self {
            repository: Arc::clone(repository),
            transfer: tokio::sync::RwLock::default(),
            memory: Mutex::default(),
        });
        // A slow request to a deleted repository must not displace its successor.
        if usage.is_current(shared) {
            all.insert(repository.name.clone(), Arc::clone(&usage));
        }
        usage
    }

    /// Those of all repositories that still exist. The others are dropped.
    pub(super) fn all(shared: &Shared) -> Vec<Arc<Self>> {
        let mut all = lock(&shared.state::<State>().repositories);
        all.retain(|_, usage| usage.is_current(shared));
        all.values().cloned().collect()
    }

    pub(super) fn memory(&self) -> MutexGuard<'_, Memory> {
        lock(&self.memory)
    }

    fn is_for(&self, repository: &Repository) -> bool {
        self.repository.owner == repository.owner && self.repository.created == repository.created
    }

    fn is_current(&self, shared: &Shared) -> bool {
        shared.access.repository(self.repository.name.as_str()).is_some_and(|it| self.is_for(&it))
    }
}

pub(crate) fn add_state(states: &mut Extensions) {
    states.insert(Arc::new(State::default()));
}

pub(crate) fn counters(shared: &Shared) -> &Counters {
    &shared.state::<State>().counters
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
