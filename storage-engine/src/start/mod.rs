//! Starts a store: opens the drive, applies the commands of the log that the indexes lack, and
//! begins to serve.
//!
//! ```text
//! load     drive.id, lock, store key ─► segment headers ─► drive index ─► indexes (or their dumps)
//!          ─► log after the checkpoints ─► bulk segments after their scanned offsets
//! open     a new log segment with `Start` and an `EpochStart` per group, flushed; on a nearly
//!          full drive only with the first command
//!          ─► buckets that a crash left half created or half deleted ─► background work
//! ```
//!
//! [`load`] changes neither the log nor object data: the offline check stops there.

mod accepted;
mod clock;
mod config;
pub(crate) mod indexes;
mod lineage;
pub(crate) mod loss;
mod replay;
mod room;
#[cfg(test)]
mod tests;
mod versions;

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::sync::{Arc, Mutex};

use coffer_types::{ExtentId, GroupId, NodeId};
use tokio::sync::OnceCell;

use crate::background;
use crate::bucket::BucketError;
use crate::commit::{self, Checkpoints, DumpBook, LocalLog, LogApplier, Machines, Released};
use crate::damage::FailedReads;
use crate::documents;
use crate::drive::health::DriveHealth;
use crate::drive::layout::{self, DrivePaths, OpenDrive, OpenedDrive, open_drive};
use crate::drive::log::{self, LogEnd, LogSegments, OpenLog, StartedLog};
use crate::drive::pool::SegmentPool;
use crate::drive::shards::ShardIndex;
use crate::drive::{DriveRefused, LocalDrive};
use crate::encryption::Sealer;
use crate::error::{OpenError, chain};
use crate::extents::Extents;
use crate::format::identity::KNOWN_INCOMPATIBLE;
use crate::index::CheckpointError;
use crate::limits::Limits;
use crate::md5::Md5Pool;
use crate::metadata::command::Command;
use crate::metadata::state_machine::{StateMachines, Ticket};
use crate::metadata::{MetadataError, query};
use crate::model::all_groups;
use crate::ports::World;
use crate::read_gate::ReadGate;
use crate::store::{Local, Shared, Store};
use crate::tasks::{Tasks, blocking};

pub use config::{EngineConfig, Sizes, StartReport, StoreKeySource};
pub use versions::CheckReport;

pub(crate) use versions::{check_bytes, check_uploads};

/// What a start has read, before it writes to the log.
pub(crate) struct Loaded {
    pub(crate) world: World,
    pub(crate) limits: Limits,
    pub(crate) drive: OpenedDrive,
    pub(crate) pool: Arc<SegmentPool>,
    pub(crate) shards: Arc<ShardIndex>,
    pub(crate) segments: Arc<LogSegments>,
    pub(crate) states: StateMachines,
    pub(crate) end: LogEnd,
    /// What the log has lost, if that was accepted.
    pub(crate) losses: Vec<loss::Loss>,
    pub(crate) report: StartReport,
}

/// How to load.
pub(crate) struct Load {
    pub(crate) world: World,
    pub(crate) config: EngineConfig,
    /// Indexes to rebuild from their dumps although they open.
    pub(crate) rebuild: BTreeSet<GroupId>,
    /// Whether the drive index is rebuilt from the segments, and the drive's identity if lost.
    pub(crate) rebuild_shards: bool,
    /// Whether this is the offline check: every page of every index file is verified, however long
    /// it is, and a loss is accepted only so that the check can continue: no index may skip it for
    /// good.
    pub(crate) only_checks: bool,
    /// What the folder may hold.
    pub(crate) expects: Expects,
}

/// What the folder of a drive may hold.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Expects {
    /// A store.
    Store,
    /// A store, or nothing: then it is formatted.
    StoreOrNothing,
    /// Only the mark of the restore that formats it.
    Restore,
}

impl Load {
    /// Loads the store as it is, without a requested rebuild.
    pub(crate) fn of(world: World, config: EngineConfig) -> Self {
        Self {
            world,
            config,
            rebuild: BTreeSet::new(),
            rebuild_shards: false,
            only_checks: false,
            expects: Expects::Store,
        }
    }
}

/// Opens a store and begins to serve.
pub(crate) async fn open(
    config: EngineConfig,
    world: World,
) -> Result<(Store, StartReport), OpenError> {
    let (tasks, world) = Tasks::of(&world);
    let load_world = world.clone();
    let load = move || {
        load_explained(Load {
            expects: Expects::StoreOrNothing,
            ..Load::of(load_world.clone(), config)
        })
    };
    let mut loaded = blocking(&world, load).await??;
    if !loaded.losses.is_empty() {
        loaded = blocking(&world, move || accepted::settle(loaded)).await??;
    }
    let started = blocking(&world, move || serve(loaded, tasks)).await?;
    let (store, mut report) = started?;
    match finish_buckets(&store, report.accepted_loss).await {
        Ok(unnamed) => report.unnamed_buckets = unnamed,
        Err(error) => {
            // Closing frees the drive for the next attempt. The start reports the first error, not
            // this one.
            let _ = close(&store).await;
            return Err(error);
        }
    }
    if let Some(doubt) = &report.clock {
        tracing::warn!("{doubt}");
    }
    background::start(&store, !report.accepted_loss);
    Ok((store, report))
}

/// Reads everything that a start needs. A loss that was not accepted is reported, with what would
/// be left. Blocks.
pub(crate) fn load_explained(how: Load) -> Result<Loaded, OpenError> {
    let accepting = EngineConfig { accept_loss: true, ..how.config.clone() };
    let anyway = Load { only_checks: true, ..Load::of(how.world.clone(), accepting) };
    match load(how) {
        Err(OpenError::Lost(lost)) => Err(accepted::explain(&lost, anyway)),
        other => other,
    }
}

/// Reads everything that a start needs. Blocks.
pub(crate) fn load(load: Load) -> Result<Loaded, OpenError> {
    let Load { world, config, rebuild, rebuild_shards, only_checks, expects } = load;
    let (root, given_key) = (config.only_drive()?, config.given_key());
    let limits = limits(&world, &config.sizes, root)?;
    if expects != Expects::Restore {
        layout::refuse_unfinished(&*world.file_system, root).map_err(|error| refused(&error))?;
    }
    let (may_format, may_rebuild) = (expects != Expects::Store, rebuild_shards);
    let open = OpenDrive { root, given_key, limits: &limits, may_format, may_rebuild };
    let mut drive = open_drive(&world, &open).map_err(|error| refused(&error))?;
    let world = World { file_system: Arc::new(drive.folder.clone()), ..world };
    make_folders(&world, &drive.paths)?;
    let segment_len = drive.identity.segment_len;
    let limits = match config.sizes {
        Sizes::Given(given) => Limits { segment_len, ..given },
        Sizes::ByDrive { .. } => limits.with_segments_of(segment_len),
    };
    limits.check().map_err(|error| refused(&error))?;
    let index_check_max = if only_checks { u64::MAX } else { limits.index_check_max };
    let limits = Limits { index_check_max, ..limits };
    let pool = SegmentPool::open(&world, &drive, &limits, DriveHealth::default());
    let pool = Arc::new(pool.map_err(|error| refused(&error))?);
    pool.reserve_bytes(limits.reserve_bytes());
    let mut report = StartReport { formatted: drive.formatted, ..StartReport::default() };
    let open_shards = replay::OpenShards {
        world: &world,
        pool: &pool,
        limits: &limits,
        rebuild: rebuild_shards,
        accept_loss: config.accept_loss,
        only_checks,
    };
    let (shards, later_life) = open_shards.run(&mut report)?;
    let segments = Arc::new(LogSegments::new(Arc::clone(&pool)));
    let replay = replay::Replay {
        world: &world,
        limits: &limits,
        pool: &pool,
        segments: &segments,
        shards: &shards.index,
        read_everything: shards.rebuild.is_some(),
        accept_loss: config.accept_loss,
        only_checks,
    };
    let mut replayed = replay.run(rebuild, &mut report)?;
    replayed.losses.extend(later_life);
    if !only_checks {
        drive.identity.incompatible |= KNOWN_INCOMPATIBLE;
    }
    keep_identity(&world, &drive, &replayed.states, &mut report)?;
    report.clock = clock::doubt(replayed.end.clock, world.clock.wall());
    Ok(Loaded {
        shards: shards.index,
        segments,
        states: replayed.states,
        end: replayed.end,
        losses: replayed.losses,
        world,
        limits,
        drive,
        pool,
        report,
    })
}

/// Gives a stopped store another key, if its own is lost: the configured one, or a new one on its
/// drive. What the lost key has sealed stays, and cannot be read. Blocks.
pub fn replace_lost_key(config: &EngineConfig, world: &World) -> Result<(), OpenError> {
    let (root, given_key) = (config.only_drive()?, config.given_key());
    let limits = &limits(world, &config.sizes, root)?;
    let open = OpenDrive { root, given_key, limits, may_format: false, may_rebuild: false };
    layout::replace_lost_key(world, &open).map_err(|error| refused(&error))
}

/// The limits for formatting a drive. A drive that exists keeps its segment length.
fn limits(world: &World, sizes: &Sizes, root: &Path) -> Result<Limits, OpenError> {
    let (segment_len, open_segments, memory) = match sizes {
        Sizes::Given(limits) => {
            // They are also checked here, before a drive is formatted with them.
            limits.check().map_err(|error| refused(&error))?;
            return Ok(limits.clone());
        }
        Sizes::ByDrive { segment_len, open_segments, memory } => {
            (*segment_len, *open_segments, *memory)
        }
    };
    let existing =
        root.ancestors().find(|folder| world.file_system.exists(folder).is_ok_and(|exists| exists));
    // A relative path of which nothing exists yet begins in the current folder.
    let existing = existing.unwrap_or(if root.is_relative() { Path::new(".") } else { root });
    let space = world.file_system.space(existing).map_err(|error| {
        OpenError::Refused(format!("cannot access {}: {error}", root.display()))
    })?;
    let limits = Limits::for_drive(space.total).within_memory(memory.unwrap_or(usize::MAX));
    let segment_len = segment_len.unwrap_or(limits.segment_len);
    Ok(Limits { segment_len, open_segments, ..limits })
}

/// Writes `drive.id` and its copy where they are missing or differ. By now every segment is known
/// to belong to this drive.
fn keep_identity(
    world: &World,
    drive: &OpenedDrive,
    states: &StateMachines,
    report: &mut StartReport,
) -> Result<(), OpenError> {
    // A rebuilt identity has taken over the key that was given, so that key has to be tried on a
    // stored secret.
    if drive.mended.is_some()
        && let Some((_, system)) = states.views().next()
        && !documents::access::open_with(&system, &Sealer::new(drive.store_key.as_bytes()))
            .map_err(|error| refused(&error))?
    {
        return Err(refused(&DriveRefused::WrongKey));
    }
    let kept = layout::keep(&*world.file_system, &drive.paths, &drive.identity);
    match (kept, &drive.mended) {
        (Ok(()), mended) => report.mended.extend(mended.clone()),
        (Err(error), Some(_)) => return Err(refused(&error)),
        // One of the two files is intact; the next start tries again.
        (Err(error), None) => tracing::warn!(%error, "drive.id or its copy could not be written"),
    }
    Ok(())
}

/// Creates the folders of indexes and dumps if they are missing: their contents can be rebuilt.
fn make_folders(world: &World, paths: &DrivePaths) -> Result<(), OpenError> {
    let fs = &world.file_system;
    for folder in [paths.indexes(), paths.dumps()] {
        if !fs.exists(&folder).map_err(|error| refused(&error))? {
            fs.create_dir(&folder).map_err(|error| refused(&error))?;
            fs.sync_dir(paths.root()).map_err(|error| refused(&error))?;
        }
    }
    Ok(())
}

/// A refusal to start that names the error and its causes.
pub(crate) fn refused(error: &dyn std::error::Error) -> OpenError {
    OpenError::Refused(chain(error))
}

/// Opens the log for writing and starts the writers.
fn serve(loaded: Loaded, tasks: Tasks) -> Result<(Store, StartReport), OpenError> {
    let Loaded { world, limits, drive, pool, shards, segments, mut states, end, report, .. } =
        loaded;
    let paths = DrivePaths::new(drive.paths.root());
    let dump_book = DumpBook::load(&world.file_system, &paths).map_err(|error| refused(&error))?;
    room::Room { world: &world, pool: &pool, shards: &shards, log: &segments, dumps: &dump_book }
        .make(&mut states);
    let indexes = states.indexes();
    let groups: Vec<_> = all_groups().collect();
    let runtime = Arc::clone(&world.runtime);
    let checkpoints = Checkpoints::new(runtime, limits.clone(), Arc::clone(&pool), &groups);
    let checkpoint_state = Arc::clone(&checkpoints.state);
    let machines = Arc::new(Mutex::new(Machines { states, checkpoints }));
    let applier = LogApplier { machines: Arc::clone(&machines), shards: Arc::clone(&shards) };
    let started: StartedLog<Ticket> = log::start(OpenLog {
        world: world.clone(),
        limits: limits.clone(),
        pool: Arc::clone(&pool),
        segments: Arc::clone(&segments),
        applier,
        node: NodeId::from_bytes(*drive.identity.node.as_bytes()),
        end,
    })
    .map_err(|error| refused(&error))?;
    let local_drive =
        LocalDrive::start(&world, &limits, &pool, &shards, &segments, started.start.term);
    pool.grow_in_background();
    let log = Arc::new(LocalLog {
        handle: started.handle,
        segments,
        machines,
        checkpoints: Arc::clone(&checkpoint_state),
        clock: Arc::clone(&world.clock),
        time: started.start.time,
        epoch: started.start.epoch,
        next_command: AtomicU64::new(0),
        runtime: Arc::clone(&world.runtime),
        makes_room: AtomicBool::new(false),
    });
    let first_extent = ExtentId { epoch: started.start.epoch, counter: first_counter(&world) };
    let store = Store::new(Shared {
        extents: Extents::new(Arc::new(local_drive.clone()), &limits, first_extent),
        next_bucket: AtomicU64::new(first_counter(&world)),
        sealer: Sealer::new(drive.store_key.as_bytes()),
        key: drive.store_key,
        identity: drive.identity,
        hold: Mutex::default(),
        md5_pool: Md5Pool::new(Arc::clone(&world.runtime)),
        world,
        limits,
        indexes,
        log: log.clone(),
        local: Local { drive: local_drive, log },
        checkpoints: checkpoint_state,
        dump_book,
        read_gate: ReadGate::new(),
        failed_reads: FailedReads::default(),
        epoch: started.start.epoch,
        dumps: AtomicU64::new(0),
        tasks,
        closed: OnceCell::new(),
        lock: Mutex::new(Some(drive.lock)),
    });
    Ok((store, report))
}

/// Where the counters in ids begin in this start. If this store was copied, the other copy goes on
/// with the same epochs, but its ids must differ: when files of both are mixed, an id has to lead to
/// the right bytes or to none.
fn first_counter(world: &World) -> u64 {
    (world.rand.next_u64() >> 33) << 32
}

/// Finishes what a crash interrupted: sealed buckets and empty ones without a name are deleted.
/// Returns the number of buckets without a name that hold something: no crash leaves these, only a
/// loss of log.
async fn finish_buckets(store: &Store, accepted_loss: bool) -> Result<usize, OpenError> {
    let leftovers =
        crate::bucket::unfinished::unfinished(store).map_err(|error| refused(&error))?;
    let is_there = |group, bucket| {
        let row = query::bucket(&store.view(group), bucket).map_err(|error| refused(&error));
        row.map(|row| row.is_some())
    };
    let mut unnamed = 0;
    for (group, bucket, name) in leftovers {
        let done = match name {
            // The command that opened the bucket may be lost: the name gets an empty bucket.
            Some(_) if accepted_loss && !is_there(group, bucket)? => {
                let opened = store.propose(group, Command::OpenBucket { bucket }).await;
                opened.map(drop).map_err(Into::into)
            }
            Some(ref name) => crate::bucket::remove::finish(store, name, group, bucket).await,
            None => crate::bucket::create::drop_unnamed(store, group, bucket).await,
        };
        match done {
            Err(BucketError::Metadata(MetadataError::DriveFull)) => {
                tracing::warn!("the drive is full; a later start finishes the removal of a bucket");
            }
            done => done.map_err(|error| refused(&error))?,
        }
        unnamed += usize::from(name.is_none() && is_there(group, bucket)?);
    }
    Ok(unnamed)
}

/// Stops a store: refuses new writes, flushes the waiting ones, ends all tasks, checkpoints the
/// indexes and releases the lock. Further callers wait for the same result.
pub(crate) async fn close(store: &Store) -> Result<(), MetadataError> {
    store.closed().get_or_init(|| stop(store)).await.clone()
}

async fn stop(store: &Store) -> Result<(), MetadataError> {
    let tasks = store.tasks();
    tasks.close();
    if let Some(hold) = &mut *store.hold() {
        hold.release(Released::Closing);
    }
    // The writers are closed before the tasks end, because they may still need new segments, which
    // tasks prepare.
    store.log().close().await;
    store.local().drive.close().await;
    tasks.end().await;
    let machines = Arc::clone(&store.local().log.machines);
    let shards = Arc::clone(store.local().drive.shards());
    let (fs, paths) = (Arc::clone(&store.world().file_system), store.local().drive.paths().clone());
    let last = move || {
        let end = checkpoint_last(&machines, &shards)?;
        if let Some(sequence) = end
            && let Err(error) = layout::note_end(&*fs, &paths, sequence)
        {
            // The next start can do without this additional evidence. The cause of the failure was
            // reported before.
            tracing::info!(%error, "the end of the log could not be recorded");
        }
        Ok(())
    };
    let last = blocking(tasks.below(), last).await;
    // Even after an error: no task of this store touches a file any more.
    store.unlock();
    last.map_err(|_| MetadataError::Unavailable)?
}

/// Makes everything durable, so that the next start replays nothing, and closes all indexes, even
/// if one of them fails. A full drive is not an error: the log has what the indexes lack. Returns
/// the last sequence of the log before its final mark, if anything was written. Blocks.
fn checkpoint_last(
    machines: &commit::SharedMachines,
    shards: &ShardIndex,
) -> Result<Option<u64>, MetadataError> {
    let shards = shards.checkpoint_now().and(shards.close());
    let mut machines = commit::lock(machines);
    machines.reach_end();
    let groups = commit::checkpoint_all(machines.states.groups_mut());
    let is_full = |error: &CheckpointError| {
        let failed = machines.checkpoints.state.failure.get().is_some();
        error.is_full() || (matches!(error, CheckpointError::FailedBefore) && !failed)
    };
    match (shards, groups) {
        (Err(error), _) if !error.is_full() => Err(chain(&error)),
        (_, Err(error)) if !is_full(&error) => Err(chain(&error)),
        _ => Ok(()),
    }
    .map_err(MetadataError::DriveFailed)?;
    // The last record is a mark: losing it alone loses nothing.
    Ok(machines.checkpoints.end.map(|end| end.sequence.saturating_sub(2)))
}
