//! Removing what has expired. Each commit that leaves something for later leaves a note under that
//! time, so a round reads only the notes that are due. A format may have work of its own.

mod tasks;

use std::sync::Arc;
use std::time::Duration;

use coffer_access::Repository;
use coffer_storage_engine::jobs::{self, JobSpec, Step};
use futures::FutureExt;
use futures::future::BoxFuture;

use crate::failure::{Failure, Kind};
use crate::registries::{Registries, format_of};
use crate::store::{Due, Writer};
use crate::{search, usage};

/// The least and the most time between two rounds.
const PAUSE: (Duration, Duration) = (Duration::from_millis(250), Duration::from_mins(1));

impl Registries {
    /// Does the background work of all repositories. It can be dropped at any moment.
    pub fn keep_up(self) -> BoxFuture<'static, ()> {
        Box::pin(async move {
            let store = &self.shared.store;
            let deleting = |name| JobSpec::leader(name).paused_after_restore();
            futures::future::join_all([
                store.run_job(deleting("package-expiry"), || self.expire()),
                store.run_job(JobSpec::every_node("package-memory"), || self.free_memory()),
                tasks::supervise(&self.shared).boxed(),
                store.run_job(deleting("package-cleanup"), || self.clean_up_periodically()),
                store.run_job(JobSpec::leader("package-advisories"), || self.watch_advisories()),
                search::keep_up(&self.shared).boxed(),
                usage::flush_periodically(&self.shared).boxed(),
            ])
            .await;
        })
    }

    /// The time between two rounds.
    pub(super) fn pause(&self) -> Duration {
        let config = &self.shared.config;
        (config.keep_deleted.min(config.keep_unused) / 4).clamp(PAUSE.0, PAUSE.1)
    }

    /// Drops the indexes and names that were not used for a while. Every node keeps some in memory,
    /// and so does a store that is paused.
    async fn free_memory(&self) {
        let world = &self.shared.config.world;
        loop {
            let step = Step::begin();
            self.shared.state::<crate::index::Indexes>().expire(world.clock.monotonic());
            self.shared.names.expire(self.shared.now());
            step.succeed();
            jobs::pause(world.runtime.sleep(self.pause())).await;
        }
    }

    /// Removes what is due, again and again.
    async fn expire(&self) {
        let world = &self.shared.config.world;
        loop {
            jobs::pause(world.runtime.sleep(self.pause())).await;
            let (step, mut failure) = (Step::begin(), None);
            for repository in self.shared.access.repositories() {
                if !self.shared.access.is_standby()
                    && !self.shared.is_replica(&repository)
                    && let Err(error) = self.round(&repository).await
                {
                    let repository = repository.name.as_str();
                    tracing::info!(repository, %error, "what has expired is removed later");
                    // The store is busy, as after a start, which says nothing about the job.
                    if error.kind != Kind::Unavailable {
                        failure = Some(format!("repository {repository}: {error}"));
                    }
                }
            }
            match failure {
                Some(failure) => step.fail(&failure),
                None => step.succeed(),
            }
        }
    }

    /// Goes on after a note that fails, and returns the last failure.
    async fn round(&self, repository: &Arc<Repository>) -> Result<(), Failure> {
        let writer =
            Writer::new(&self.shared, self.shared.store.tidy_repository(repository)?, None);
        let (now, config) = (self.shared.now(), &self.shared.config);
        let reached = carry_out_elapsed(&writer, None, Some(&Due::name(now))).await;
        // Only a clock that was ahead leaves notes for a later time than this.
        let horizon = Due::name(now.plus(config.keep_deleted.max(config.keep_unused)));
        carry_out_elapsed(&writer, Some(horizon), None).await.and(reached)
    }
}

/// Carries out those notes between two names whose period has passed since they were written.
async fn carry_out_elapsed(
    writer: &Writer,
    mut after: Option<String>,
    before: Option<&str>,
) -> Result<(), Failure> {
    let mut result = Ok(());
    // While the index is being checked, "nothing holds it" may be wrong.
    while writer.objects.is_settled() {
        let page = writer.list((Due::PREFIX, ""), after.as_deref(), 32).await?;
        for name in page.paths {
            if before.is_some_and(|before| name.as_str() >= before) {
                return result;
            }
            result = carry_out_if_elapsed(writer, &name).await.and(result);
        }
        after = page.next;
        if after.is_none() {
            break;
        }
    }
    result
}

async fn carry_out_if_elapsed(writer: &Writer, name: &str) -> Result<(), Failure> {
    let Some(note) = writer.head(&[Due::PREFIX, name].concat()).await? else { return Ok(()) };
    let clock = writer.shared.clock_history();
    if Due::time_of(name).is_none_or(|due| clock.has_ended(note.modified, due)) {
        carry_out(writer, name, false).await?;
    }
    Ok(())
}

/// Does what the note with this name says. A purge removes what was deleted before its time, but leaves
/// alone what a running push may need.
pub(super) async fn carry_out(writer: &Writer, name: &str, is_purge: bool) -> Result<(), Failure> {
    let note = &[Due::PREFIX, name].concat();
    let Some((due, _)) = writer.json(note).await? else { return Ok(()) };
    match &due {
        Due::Version { package, .. } if writer.format().profile().has_shared_files => {
            format_of(writer.repository().format).expire(writer, &due, note, is_purge).await?;
            usage::remove_if_purged(writer, package).await
        }
        Due::Version { package, id } => {
            writer.expire_version((package, id), note).await?;
            usage::remove_if_purged(writer, package).await
        }
        _ => format_of(writer.repository().format).expire(writer, &due, note, is_purge).await,
    }
}
