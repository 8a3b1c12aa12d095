//! The background work of a declarative repository: health checks, sweeps and following.

use std::sync::Arc;
use std::time::Duration;

use coffer_access::Repository;
use futures::future::join3;

use super::loaded::{self, Loaded};
use super::retention::Scheduler;
use super::{replication, upstream};
use crate::failure::Failure;
use crate::problems::{EndOnDrop, Subject};
use crate::shared::Shared;
use crate::store::Writer;

/// How often the schedules are checked.
const INTERVAL: Duration = Duration::from_millis(500);

pub(super) async fn work(shared: Arc<Shared>, repository: Arc<Repository>) {
    let (shared, repository) = (&shared, &*repository);
    let _problems = EndOnDrop {
        shared,
        is_ended: |it: &Repository, subject: &Subject| {
            (&it.name, it.created) == (&repository.name, repository.created)
                && matches!(subject, Subject::HealthChecks | Subject::Sweep)
        },
    };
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
            && open.writer.objects.require_primary().is_ok()
            && !shared.access.is_standby()
            && let Err(error) = scheduler.poll(&open.writer, &open.loaded).await
        {
            let repository = repository.name.as_str();
            tracing::info!(repository, %error, "a sweep failed and is retried later");
        }
        shared.config.world.runtime.sleep(INTERVAL).await;
    }
}

struct Open {
    writer: Writer,
    loaded: Arc<Loaded>,
}

impl Open {
    async fn new(shared: &Arc<Shared>, repository: &Repository) -> Result<Option<Self>, Failure> {
        let Some(repository) = shared.current(repository) else { return Ok(None) };
        let writer = Writer::new(shared, shared.store.tidy_repository(&repository)?, None);
        let loaded = loaded::current(shared, &writer).await?;
        Ok(Some(Self { writer, loaded }))
    }
}
