//! The background jobs: dumps, sweeping of deleted rows, collection of extents that nothing refers
//! to, compaction of indexes,
//! the scrub, naming of damaged objects, checks that the drives are still there, and with several
//! drives the copies of indexes, the mover and the packer. In a [`cluster`], the jobs that delete or move shards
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
pub(crate) mod packer;
pub(crate) mod presence;
mod reclaim;
mod roster;
pub(crate) mod scrub;
pub(crate) mod sweep;
pub(crate) mod unreadable;

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use crate::drive::LocalDrive;
use crate::error::chain;
use crate::jobs::JobSpec;
use crate::ports::Task;
use crate::store::Store;

/// Why a turn of a job has failed. It is reported, and the turn is repeated.
type JobError = Box<dyn std::error::Error + Send + Sync>;

/// For a job whose step waits for one blocking call that reads or writes a whole index.
const STALL_AFTER_WHOLE_INDEX: Duration = Duration::from_hours(12);

/// Starts all jobs but the scrub, and garbage collection only if `collects` is set. When the store
/// closes, each job is dropped at the point where it waits; blocking work that it has begun still
/// runs to its end.
pub(crate) fn start(store: &Store, collects: bool) {
    let member = cluster::MemberStore::of(store);
    if !store.drives().set().is_read_only() {
        store.local().log.makes_room.store(true, Ordering::Relaxed);
        if collects && member.is_none() {
            store.spawn_job(JobSpec::leader("garbage-collection"), gc::run);
        }
        store.spawn_job(JobSpec::leader("sweep"), sweep::run);
        // The list of snapshots decides which log is recycled.
        let snapshots = JobSpec::every_node("index-snapshots").stops_server_on_panic();
        store.spawn_job(snapshots.stalls_after(STALL_AFTER_WHOLE_INDEX), dump::run);
        let compaction = JobSpec::every_node("index-compaction");
        store.spawn_job(compaction.stalls_after(STALL_AFTER_WHOLE_INDEX), index_compaction::run);
    }
    let failures = JobSpec::every_node("drive-failures");
    if let Some(member) = member {
        cluster::start(&member);
        return when_many(store, move |store| store.job(failures, presence::watch_all));
    }
    let naming = JobSpec::every_node("damage-report");
    store.spawn_job(naming.stalls_after(STALL_AFTER_WHOLE_INDEX), damaged::run);
    when_many(store, move |store| {
        store.spawn_job(rebalancer_spec(), mover::run);
        store.spawn_job(JobSpec::every_node("redundancy-marks"), marks::run);
        if !store.drives().set().is_read_only() {
            store.spawn_job(packer_spec(), move |store| packer::run(store, collects));
        }
        store.job(failures, presence::watch_all)
    });
}

/// Its count decides whether the store is safe, and when a drained drive may leave.
fn rebalancer_spec() -> JobSpec {
    let spec = JobSpec::leader("rebalancer").blocking().stops_server_on_panic();
    spec.stalls_after(STALL_AFTER_WHOLE_INDEX)
}

/// Most of its turns only find that no round is due.
fn packer_spec() -> JobSpec {
    JobSpec::leader("packing").blocking().event_driven()
}

/// Starts a job once the store has several drives.
pub(crate) fn when_many(store: &Store, job: impl FnOnce(&Store) -> Task + Send + 'static) {
    let own = store.clone();
    let job = async move {
        own.drives().set().until_many().await;
        job(&own).await;
    };
    store.world().runtime.spawn("drives", until_closing(store, job));
}

/// Starts the jobs of one drive. They end when it fails.
pub(crate) fn start_drive(store: &Store, drive: &Arc<LocalDrive>) {
    spawn_for_drive(store, drive, JobSpec::every_node("drive-check"), |store, drive| {
        let (pool, runtime) = (Arc::clone(drive.pool()), Arc::clone(&store.world().runtime));
        presence::watch(pool, runtime, store.limits().look_every)
    });
    if store.drives().set().is_read_only() {
        return;
    }
    drive.pool().grow_in_background();
    let search = JobSpec::every_node("orphan-search").event_driven();
    if let Some(member) = cluster::MemberStore::of(store) {
        let body = move |_: &Store, drive: &Arc<LocalDrive>| {
            cluster::orphans::run(member.clone(), Arc::clone(drive))
        };
        spawn_for_drive(store, drive, search, body);
    } else {
        spawn_for_drive(store, drive, search.blocking(), |store, drive| {
            orphans::run(store.clone(), Arc::clone(drive))
        });
    }
    // Both change the drive index, which says where each shard is.
    let compaction = JobSpec::every_node("segment-compaction").blocking().stops_server_on_panic();
    spawn_for_drive(store, drive, compaction, |store, drive| {
        let store = store.clone();
        drive.compactor().run(move || store.is_closing())
    });
    let checkpoints = JobSpec::every_node("drive-index-checkpoints").stops_server_on_panic();
    spawn_for_drive(store, drive, checkpoints, |store, drive| {
        let (pool, runtime) = (Arc::clone(drive.pool()), Arc::clone(&store.world().runtime));
        let checkpoints = Arc::clone(drive.shards()).keep_checkpointed(runtime);
        async move {
            let why = checkpoints.await;
            pool.health().fail(format!("the drive index: {}", chain(&why)));
        }
    });
}

fn spawn_for_drive<F: Future<Output = ()> + Send + 'static>(
    store: &Store,
    drive: &Arc<LocalDrive>,
    spec: JobSpec,
    body: impl Fn(&Store, &Arc<LocalDrive>) -> F + Send + Sync + 'static,
) {
    // A drive that hangs is reported as such, and its threads may never return.
    let spec = spec.instance(drive.paths().root().display().to_string());
    let spec = spec.stalls_after(Duration::MAX);
    let (drive, health) = (Arc::clone(drive), drive.pool().health().clone());
    let job = store.job(spec.clone(), move |store| body(&store, &drive));
    store.spawn_as(&spec, Box::pin(async move { health.unless_failed(job).await.unwrap_or(()) }));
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
