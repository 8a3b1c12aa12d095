//! Runs the background work that formats have for their repositories.
//!
//! Each repository has its own task, so a slow source or a long sweep delays no other.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::sync::Arc;
use std::time::Duration;

use coffer_access::Repository;
use coffer_storage_engine::jobs::{self, JobSpec, Step};
use coffer_storage_engine::replica::LeaderTerm;
use coffer_types::RepositoryName;
use futures::FutureExt;
use futures::future::{AbortHandle, OptionFuture, abortable};

use crate::registries::format_of;
use crate::shared::Shared;

/// How often the list of repositories is checked.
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

/// Keeps a task running for each repository with work. Dropping the future ends them all.
pub(super) async fn supervise(shared: &Arc<Shared>) {
    let spec = JobSpec::leader("repository-list").paused_after_restore();
    shared.store.run_job(spec, || follow_list(shared)).await;
}

async fn follow_list(shared: &Arc<Shared>) {
    let mut tasks: BTreeMap<RepositoryName, Task> = BTreeMap::new();
    let mut revision = None;
    loop {
        let step = Step::begin();
        let latest = shared.access.revision();
        if revision.replace(latest) != Some(latest) {
            // A standby contacts no source, and a promoted site begins with new tasks.
            let is_primary = !shared.access.is_standby();
            tasks.retain(|_, task| is_primary && shared.current(&task.repository).is_some());
            for repository in shared.access.repositories().into_iter().filter(|_| is_primary) {
                if let Entry::Vacant(entry) = tasks.entry(repository.name.clone())
                    && let Some(task) = start(shared, repository)
                {
                    entry.insert(task);
                }
            }
        }
        step.succeed();
        shared.config.world.runtime.sleep(INTERVAL).await;
    }
}

fn start(shared: &Arc<Shared>, repository: Arc<Repository>) -> Option<Task> {
    let (own, of) = (Arc::clone(shared), Arc::clone(&repository));
    let work = move || format_of(of.format).background_work(&own, &of);
    // Most formats have none.
    drop(work()?);
    let spec = JobSpec::leader("repository-upkeep").instance(repository.name.to_string());
    let work = jobs::nested(spec.event_driven(), move || OptionFuture::from(work()).map(drop));
    let (work, handle) = abortable(LeaderTerm::inherit(work));
    shared.config.world.runtime.spawn("repository upkeep", Box::pin(work.map(drop)));
    Some(Task { repository, handle })
}
