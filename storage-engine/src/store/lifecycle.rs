//! What the calls about lifecycle rules and their background job share in memory.

use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

use coffer_types::{AccountId, BucketName};
use tokio::sync::Notify;

use super::resident::ResidentPrefixes;
use crate::metadata::command::RuleContext;
use crate::model::{Day, RemovalCounts};

/// Returns the prefixes of a bucket, given by its name and owner, below which current versions and
/// uploads belong to another service, and never expire. It is called often, and must not block.
pub type ProtectedPrefixes = Arc<dyn Fn(&BucketName, AccountId) -> Vec<String> + Send + Sync>;

/// What lifecycle rules have done since the start.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LifecycleCounters {
    /// What they removed.
    pub removed: RemovalCounts,
    /// How often a version was due, but locked.
    pub locked: u64,
    /// Steps of the job that failed, and were repeated later.
    pub failures: u64,
}

/// The lifecycle state of an open store.
#[derive(Default)]
pub(crate) struct LifecycleState {
    /// Whether this start has created the store.
    pub(crate) is_new_store: bool,
    /// Set if the day is shortened.
    pub(crate) day: OnceLock<Day>,
    /// Set when the job starts.
    pub(crate) protected: OnceLock<ProtectedPrefixes>,
    /// Set before the jobs of rules and tiers start.
    pub(crate) resident: OnceLock<ResidentPrefixes>,
    /// Tells the job that rules have changed.
    pub(crate) changed: Notify,
    counters: Mutex<LifecycleCounters>,
}

impl LifecycleState {
    pub(crate) fn new(is_new_store: bool) -> Self {
        Self { is_new_store, ..Self::default() }
    }

    pub(crate) fn day(&self) -> Day {
        self.day.get().copied().unwrap_or(Day::CALENDAR)
    }

    /// What the rules of a bucket depend on at the moment.
    pub(crate) fn context(&self, name: &BucketName, owner: AccountId) -> RuleContext {
        let mut protected = self.protected.get().map(|of| of(name, owner)).unwrap_or_default();
        protected.sort_unstable();
        RuleContext { day: self.day(), protected }
    }

    pub(crate) fn counters(&self) -> MutexGuard<'_, LifecycleCounters> {
        self.counters.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
