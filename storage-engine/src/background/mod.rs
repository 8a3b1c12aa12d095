//! The background jobs: dumps, sweeping of deleted rows, collection of extents that nothing refers
//! to, compaction of indexes,
//! the scrub, naming of damaged objects, checks that the drives are still there, and with several
//! drives the copies of indexes and the mover. In a [`cluster`], the jobs that delete or move shards
//! work differently.
//!
//! Every job can be interrupted anywhere and continues after the next start: what remains to be
//! done is recorded in tables and in the log, never only in memory.

pub(crate) mod cluster;
pub(crate) mod damaged;
pub(crate) mod dump;
pub(crate) mod gc;
mod headless;
pub(crate) mod index_check;
mod index_compaction;
pub(crate) mod keepers;
mod marks;
pub(crate) mod mover;
pub(crate) mod orphans;
pub(crate) mod presence;
mod reclaim;
mod roster;
pub(crate) mod scrub;
pub(crate) mod sweep;
pub(crate) mod unreadable;

use std::sync::Arc;
use std::sync::atomic::Ordering;

use crate::drive::LocalDrive;
use crate::error::chain;
use crate::ports::Task;
use crate::store::Store;

/// Why a turn of a job has failed. It is only logged, and the turn is repeated.
type JobError = Box<dyn std::error::Error + Send + Sync>;

/// Starts all jobs but the scrub, and garbage collection only if `collects` is set. When the store
/// closes, each job is dropped at the point where it waits; blocking work that it has begun still
/// runs to its end.
pub(crate) fn start(store: &Store, collects: bool) {
    let runtime = &store.world().runtime;
    let member = cluster::MemberStore::of(store);
    if !store.drives().set().is_read_only() {
        store.local().log.makes_room.store(true, Ordering::Relaxed);
        if collects && member.is_none() {
            runtime.spawn("gc", until_closing(store, gc::run(store.clone())));
        }
        if member.is_none() {
            runtime.spawn("sweep", until_closing(store, sweep::run(store.clone())));
        }
        runtime.spawn("dump", until_closing(store, dump::run(store.clone())));
        runtime
            .spawn("index-compaction", until_closing(store, index_compaction::run(store.clone())));
    }
    if let Some(member) = member {
        cluster::start(&member);
        return when_many(store, "drives", presence::watch_all(store.clone()));
    }
    runtime.spawn("damaged", until_closing(store, damaged::run(store.clone())));
    let job = store.clone();
    when_many(store, "drives", async move {
        job.world().runtime.spawn_writer("mover", until_closing(&job, mover::run(job.clone())));
        job.world().runtime.spawn("marks", until_closing(&job, marks::run(job.clone())));
        presence::watch_all(job).await;
    });
}

/// Starts a job once the store has several drives.
pub(crate) fn when_many(
    store: &Store,
    name: &'static str,
    job: impl Future<Output = ()> + Send + 'static,
) {
    let set = Arc::clone(store.drives().set());
    let job = async move {
        set.until_many().await;
        job.await;
    };
    store.world().runtime.spawn(name, until_closing(store, job));
}

/// Starts the jobs of one drive. They end when it fails.
pub(crate) fn start_drive(store: &Store, drive: &Arc<LocalDrive>) {
    let (runtime, pool) = (&store.world().runtime, Arc::clone(drive.pool()));
    let own = |job: Task| {
        let health = drive.pool().health().clone();
        until_closing(store, async move { health.unless_failed(job).await.unwrap_or(()) })
    };
    let watch = presence::watch(Arc::clone(&pool), Arc::clone(runtime), store.limits().look_every);
    runtime.spawn("presence", own(Box::pin(watch)));
    if store.drives().set().is_read_only() {
        return;
    }
    pool.grow_in_background();
    if let Some(member) = cluster::MemberStore::of(store) {
        runtime.spawn("orphans", own(Box::pin(cluster::orphans::run(member, Arc::clone(drive)))));
    } else {
        let search = orphans::run(store.clone(), Arc::clone(drive));
        runtime.spawn_writer("orphans", own(Box::pin(search)));
    }
    let (compactor, closing) = (drive.compactor(), store.clone());
    runtime.spawn_writer("compaction", own(Box::pin(compactor.run(move || closing.is_closing()))));
    let checkpoints = Arc::clone(drive.shards()).keep_checkpointed(Arc::clone(runtime));
    let checkpoint = async move {
        let why = checkpoints.await;
        pool.health().fail(format!("the drive index: {}", chain(&why)));
    };
    runtime.spawn("drive-index", own(Box::pin(checkpoint)));
}

/// Spreads a store that is still empty over its drives, so that it is safe from its first request on.
pub(crate) async fn spread(store: &Store) -> Result<(), JobError> {
    assert!(store.cluster().is_none(), "this mover would take cluster slots for local ones");
    let mut mover = mover::Mover::new(store.clone());
    mover.turn().await?;
    dump::turn(store).await?;
    mover.turn().await?;
    mover.turn().await
}

pub(crate) fn until_closing(store: &Store, job: impl Future<Output = ()> + Send + 'static) -> Task {
    let (tasks, job) = (store.tasks().clone(), Box::pin(job));
    Box::pin(async move { tasks.until_closing(job).await })
}
