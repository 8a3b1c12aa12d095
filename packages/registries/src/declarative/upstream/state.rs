//! What the server keeps in memory about upstreams: the client, counters, and for each repository
//! its request slots, its downloads and the results of its health checks.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, Weak};
use std::time::Duration;

use coffer_access::{Repository, RepositoryConnections};
use coffer_connectors::guarded::GuardedClient;
use coffer_repo_schema::UpstreamId;
use coffer_storage_engine::object::ETag;
use coffer_types::{RepositoryName, Timestamp};
use tokio::sync::Semaphore;

use crate::outbound::Attempts;
use crate::shared::{Shared, lock};

/// The most upstream responses that a repository may have open. Each takes a socket.
pub(super) const OPEN_RESPONSES_MAX: usize = 64;

#[derive(Default)]
pub(crate) struct Upstreams {
    /// Attempts by pipelines and followers. Health checks are not counted.
    pub(crate) attempts: Attempts,
    pub(super) client: Arc<GuardedClient>,
    repositories: Mutex<BTreeMap<RepositoryName, Arc<RepositoryState>>>,
}

pub(super) struct RepositoryState {
    created: Timestamp,
    pub(super) slots: Arc<Semaphore>,
    pub(super) downloads: Downloads,
    checks: Mutex<Option<Checks>>,
}

/// The downloads of one repository. The leader holds the lock, and adds one when it is done.
#[derive(Default)]
pub(super) struct Downloads(Mutex<BTreeMap<DownloadKey, Weak<tokio::sync::Mutex<u8>>>>);

#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct DownloadKey {
    pub(super) upstream: UpstreamId,
    pub(super) path: String,
    /// A request that comes back in a loop must not wait for itself.
    pub(super) hops: u32,
}

/// The health checks of one schema with one set of connections. A change of either starts over.
pub(super) struct Checks {
    pub(super) schema_etag: ETag,
    pub(super) connections: Arc<RepositoryConnections>,
    /// In the order of the schema's upstreams.
    pub(super) upstreams: Vec<Arc<Mutex<Check>>>,
}

#[derive(Default)]
pub(super) struct Check {
    /// On the monotonic clock.
    pub(super) due: Duration,
    pub(super) is_running: bool,
    pub(super) last: Option<Health>,
}

/// The result of a health check.
#[derive(Clone, Debug)]
pub(crate) struct Health {
    pub(crate) checked_at: Timestamp,
    /// Why the upstream is down; `None` if it is up.
    pub(crate) problem: Option<String>,
}

impl RepositoryState {
    pub(super) fn of(shared: &Shared, repository: &Repository) -> Arc<Self> {
        let mut all = lock(&shared.state::<Upstreams>().repositories);
        if let Some(state) = all.get(&repository.name).filter(|it| it.created == repository.created)
        {
            return Arc::clone(state);
        }
        // The map grows only here, so this is enough to keep deleted repositories from piling up.
        all.retain(|name, _| shared.access.repository(name.as_str()).is_some());
        let state = Arc::new(Self {
            created: repository.created,
            slots: Arc::new(Semaphore::new(OPEN_RESPONSES_MAX)),
            downloads: Downloads::default(),
            checks: Mutex::default(),
        });
        all.insert(repository.name.clone(), Arc::clone(&state));
        state
    }

    pub(super) fn checks(&self) -> MutexGuard<'_, Option<Checks>> {
        lock(&self.checks)
    }
}

impl Downloads {
    pub(super) fn join(&self, key: DownloadKey) -> Arc<tokio::sync::Mutex<u8>> {
        let mut all = lock(&self.0);
        all.get(&key).and_then(Weak::upgrade).unwrap_or_else(|| {
            all.retain(|_, download| download.strong_count() > 0);
            let download = Arc::default();
            all.insert(key, Arc::downgrade(&download));
            download
        })
    }
}
