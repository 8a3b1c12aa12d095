//! What declarative repositories have done since startup, for metrics.

use std::sync::atomic::{AtomicU64, Ordering};

use super::cache::Caches;
use super::data::Counters;
use super::replication::Followers;
use super::retention::Sweeps;
use super::upstream::Upstreams;
use crate::shared::Shared;

/// Totals over all declarative repositories.
#[derive(Clone, Copy, Debug, Default)]
pub struct DeclarativeStats {
    /// Transactions that were committed.
    pub commits: u64,
    /// Transactions that conflicted with another one.
    pub conflicts: u64,
    /// Requests to upstreams.
    pub upstream_requests: u64,
    /// Those that failed.
    pub upstream_failures: u64,
    /// Cache lookups that found an entry.
    pub cache_hits: u64,
    /// Those that found none.
    pub cache_misses: u64,
    /// The memory that caches use now.
    pub cache_bytes: u64,
    /// Sweeps that completed.
    pub sweeps_completed: u64,
    /// Sweeps that failed.
    pub sweeps_failed: u64,
    /// Versions that sweeps deleted.
    pub swept_versions: u64,
    /// Blobs that sweeps deleted.
    pub swept_blobs: u64,
    /// Followers whose latest attempt failed.
    pub failing_followers: u64,
}

impl DeclarativeStats {
    pub(crate) fn of(shared: &Shared) -> Self {
        let read = |counter: &AtomicU64| counter.load(Ordering::Relaxed);
        let (transactions, upstreams) = (shared.state::<Counters>(), shared.state::<Upstreams>());
        let (caches, sweeps) = (shared.state::<Caches>(), shared.state::<Sweeps>());
        Self {
            commits: read(&transactions.commits),
            conflicts: read(&transactions.conflicts),
            upstream_requests: read(&upstreams.attempts.all),
            upstream_failures: read(&upstreams.attempts.failed),
            cache_hits: read(&caches.hits),
            cache_misses: read(&caches.misses),
            cache_bytes: caches.memory(),
            sweeps_completed: read(&sweeps.completed),
            sweeps_failed: read(&sweeps.failed),
            swept_versions: read(&sweeps.versions),
            swept_blobs: read(&sweeps.blobs),
            failing_followers: shared.state::<Followers>().failing() as u64,
        }
    }
}
