//! The background jobs: dumps, sweeping of deleted rows, collection of extents that nothing refers
//! to, the scrub, naming of damaged objects, checks that the drive is still there.
//!
//! Every job can be interrupted anywhere and continues after the next start: what remains to be
//! done is recorded in tables and in the log, never only in memory.

mod damaged;
pub(crate) mod dump;
pub(crate) mod gc;
pub(crate) mod orphans;
mod presence;
pub(crate) mod scrub;
pub(crate) mod sweep;

use std::sync::Arc;
use std::sync::atomic::Ordering;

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
    let tasks = store.tasks();
    store.local().log.makes_room.store(true, Ordering::Relaxed);
    let until_closing = |job: Task| -> Task {
        let tasks = tasks.clone();
        Box::pin(async move { tasks.until_closing(job).await })
    };
    if collects {
        runtime.spawn("gc", until_closing(Box::pin(gc::run(store.clone()))));
    }
    runtime.spawn("sweep", until_closing(Box::pin(sweep::run(store.clone()))));
    runtime.spawn("dump", until_closing(Box::pin(dump::run(store.clone()))));
    runtime.spawn("orphans", until_closing(Box::pin(orphans::run(store.clone()))));
    runtime.spawn("damaged", until_closing(Box::pin(damaged::run(store.clone()))));
    let pool = Arc::clone(store.local().drive.pool());
    let every = store.limits().look_every;
    let watch = presence::watch(pool, Arc::clone(runtime), every);
    runtime.spawn("presence", until_closing(Box::pin(watch)));
    let compactor = store.local().drive.compactor();
    let closing = store.clone();
    let compact = async move { compactor.run(move || closing.is_closing()).await };
    runtime.spawn_writer("compaction", until_closing(Box::pin(compact)));
    let shards = Arc::clone(store.local().drive.shards());
    let world = store.world().clone();
    let pool = Arc::clone(store.local().drive.pool());
    let checkpoint = async move {
        let why = shards.keep_checkpointed(Arc::clone(&world.runtime)).await;
        pool.health().fail(format!("the drive index: {}", chain(&why)));
    };
    runtime.spawn("drive-index", until_closing(Box::pin(checkpoint)));
}
