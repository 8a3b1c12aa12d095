//! The background work of declarative repositories: health checks, sweeps and following.
//!
//! Each repository has its own task, so a slow source or a long sweep delays no other.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use coffer_access::Repository;
use coffer_storage_engine::replica::LeaderTerm;
use coffer_types::{PackageFormat, RepositoryName};
use futures::FutureExt;
use futures::future::{AbortHandle, abortable, join3};

use crate::declarative::loaded::{self, Loaded};
use crate::declarative::retention::Scheduler;
use crate::declarative::{replication, upstream};
use crate::failure::Failure;
use crate::shared::Shared;
use crate::store::Writer;

/// How often the list of repositories, and the schedules of each, are checked.
const INTERVAL: Duration = Duration::from_millis(500);

/// Dropping it ends the task.
struct Task {
    repository: Arc<Repository>,
    handle: AbortHandle,
}

impl Drop for Task {
    fn drop(&mut self) {
        self.handle.abort();
    }
}

/// Keeps a task running for each declarative repository. Dropping the future ends them all.
pub(super) async fn supervise(shared: &Arc<Shared>) {
    let mut tasks: BTreeMap<RepositoryName, Task> = BTreeMap::new();
    let mut revision = None;
    loop {
        let latest = shared.access.revision();
        if revision.replace(latest) != Some(latest) {
            tasks.retain(|_, task| current(shared, &task.repository).is_some());
            for repository in shared.access.repositories() {
                if repository.format == PackageFormat::Declarative {
                    let name = repository.name.clone();
                    tasks.entry(name).or_insert_with(|| start(shared, repository));
                }
            }
        }
        shared.config.world.runtime.sleep(INTERVAL).await;
    }
}

fn start(shared: &Arc<Shared>, repository: Arc<Repository>) -> Task {
    let (work, handle) =
        abortable(LeaderTerm::inherit(work(Arc::clone(shared), Arc::clone(&repository))));
    shared.config.world.runtime.spawn("declarative upkeep", Box::pin(work.map(drop)));
    Task { repository, handle }
}

async fn work(shared: Arc<Shared>, repository: Arc<Repository>) {
    let (shared, repository) = (&shared, &*repository);
    let follow = replication::follow(shared, repository);
    let sweep = sweep_when_due(shared, repository);
    Box::pin(join3(check_health(shared, repository), sweep, follow)).await;
}

async fn check_health(shared: &Arc<Shared>, repository: &Repository) {
    loop {
        if let Ok(Some(open)) = Open::new(shared, repository).await {
            upstream::check_health(shared, open.writer.repository(), &open.loaded);
        }
        shared.config.world.runtime.sleep(INTERVAL).await;
    }
}

async fn sweep_when_due(shared: &Arc<Shared>, repository: &Repository) {
    let mut scheduler = Scheduler::default();
    loop {
        // If the schema cannot be read, every request to the repository reports that.
        if let Ok(Some(open)) = Open::new(shared, repository).await
            && let Err(error) = scheduler.poll(&open.writer, &open.loaded).await
        {
            let repository = repository.name.as_str();
            tracing::info!(repository, %error, "a sweep failed and is retried later");
        }
        shared.config.world.runtime.sleep(INTERVAL).await;
    }
}

/// The repository with its present settings; `None` once it is deleted.
fn current(shared: &Shared, repository: &Repository) -> Option<Arc<Repository>> {
    shared.access.repository(repository.name.as_str()).filter(|it| it.created == repository.created)
}

struct Open {
    writer: Writer,
    loaded: Arc<Loaded>,
}

impl Open {
    async fn new(shared: &Arc<Shared>, repository: &Repository) -> Result<Option<Self>, Failure> {
        let Some(repository) = current(shared, repository) else { return Ok(None) };
        let writer = Writer::new(shared, shared.store.tidy_repository(&repository)?, None);
        let loaded = loaded::current(shared, &writer).await?;
        Ok(Some(Self { writer, loaded }))
    }
}
