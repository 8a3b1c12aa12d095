//! Starts a store: opens the drive, applies the commands of the log that the indexes lack, and
//! begins to serve.
//!
//! ```text
//! load     drive.id, lock, store key ─► segment headers ─► drive index ─► the marks of the format
//!          ─► indexes (or their dumps) ─► log after the checkpoints
//!          ─► bulk segments after their scanned offsets
//! open     a new log segment with `Start` and an `EpochStart` per group, flushed; on a nearly
//!          full drive only with the first command
//!          ─► buckets that a crash left half created or half deleted ─► background work
//! ```
//!
//! [`load`] changes neither the log nor object data: the offline check stops there.

mod accepted;
mod assemble;
mod clean_stop;
mod clock;
mod cluster;
mod config;
mod history;
mod indexes;
pub(crate) mod install;
pub(crate) mod life;
mod lineage;
pub(crate) mod loss;
mod member;
mod only;
mod progress;
mod replay;
mod restored;
mod retry;
mod room;
mod rotated_key;
mod stop;
#[cfg(test)]
pub(crate) mod tests;
mod unmarked;
mod versions;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::sync::{Arc, Mutex, OnceLock};

use coffer_types::{ExtentId, GroupId, WriterEpoch};
use tokio::sync::OnceCell;

use self::assemble::{Assembled, Folders};
use self::clean_stop::CleanStop;
use self::member::{DriveIndex, LoadMember};
use self::unmarked::Unmarked;
use crate::background;
use crate::bucket::BucketError;
use crate::commit::{self, Checkpoints, DumpBook, LocalLog, LogApplier, Machines, OrderedLog};
use crate::consensus_log::CopyLocations;
use crate::damage::FailedReads;
use crate::documents;
use crate::drive::drives::{Absence, Drives};
use crate::drive::layout::{self, OpenDrive, open_drive};
use crate::drive::log::{self, LogEnd, LogSegments, OpenLog, StartedLog};
use crate::drive::members::Members;
use crate::drive::port_set::DrivePorts;
use crate::drive::set::DriveSet;
use crate::drive::{DriveRefused, LocalDrive};
use crate::encryption::Keyring;
use crate::error::{OpenError, chain};
use crate::extents::Extents;
use crate::format::identity::{CLUSTER, FORMAT_5, FORMAT_6, Identity};
use crate::format::roster::Slot;
use crate::format::starts::{Start, Starts};
use crate::format::store_key::StoreKey;
use crate::jobs::JobSpec;
use crate::limits::Limits;
use crate::md5::Md5Pool;
use crate::metadata::command::Command;
use crate::metadata::state_machine::{StateMachines, Ticket};
use crate::metadata::{MetadataError, MetadataLog, query};
use crate::model::all_groups;
use crate::ports::World;
use crate::read_gate::ReadGate;
use crate::replica::ClusterLinks;
use crate::store::key_service::ExternalState;
use crate::store::lifecycle::LifecycleState;
use crate::store::maintenance::MaintenanceState;
use crate::store::rejections::Rejections;
use crate::store::store_keys::{self, CachedStoreKeys};
use crate::store::{Local, Shared, Store};
use crate::tasks::{Tasks, apart, blocking};

pub use config::{EngineConfig, Protection, Sizes, StartReport, StoreKeySource};
pub use progress::{StartPhase, StartProgress};
pub use versions::CheckReport;

pub(crate) use member::Member;
pub(crate) use restored::format_for_restore;
pub(crate) use retry::{open, open_with};
pub(crate) use stop::close;
pub(crate) use versions::{DrivesBySlot, check_bytes, check_uploads};

/// What a start has read, before it writes to the log.
pub(crate) struct Loaded {
    pub(crate) world: World,
    pub(crate) limits: Limits,
    pub(crate) identity: Identity,
    pub(crate) key: StoreKey,
    /// The drives that are there; one at least.
    pub(crate) members: Vec<Member>,
    absences: BTreeMap<Slot, Absence>,
    /// Folders that are to become drives.
    joining: Vec<PathBuf>,
    /// The last stop, if nothing has changed since.
    clean_stop: Option<CleanStop>,
    /// What is left to count after a crash.
    unmarked: Option<Unmarked>,
    pub(crate) segments: Arc<LogSegments>,
    pub(crate) states: StateMachines,
    pub(crate) end: LogEnd,
    /// What the log has lost, if that was accepted.
    pub(crate) losses: Vec<loss::Loss>,
    pub(crate) report: StartReport,
}

impl Loaded {
    /// Whether the indexes were complete as they were found, and the log is intact.
    fn is_unchanged(&self) -> bool {
        self.report.replayed_commands == 0
            && self.report.rebuilt_indexes.is_empty()
            && self.report.damage.is_empty()
            && self.losses.is_empty()
            && self.end.doubtful.is_none()
    }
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
    /// Whether the records of a clean stop may be used. Only a server without peers does that.
    pub(crate) may_resume: bool,
    /// What the folder may hold.
    pub(crate) expects: Expects,
}

/// What the folder of a drive may hold.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Expects {
    /// A store.
    Store,
    /// A store that is, or is to become, a member of a cluster.
    Member,
    /// A store, or nothing: then it is formatted.
    StoreOrNothing,
    /// Only the mark of the restore that formats it. Further folders are left to that.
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
            may_resume: false,
            expects: Expects::Store,
        }
    }
}

/// One attempt to open a store.
async fn open_once(
    mut config: EngineConfig,
    world: World,
    links: Option<ClusterLinks>,
) -> Result<(Store, StartReport), OpenError> {
    let (tasks, world) = Tasks::of(&world);
    // A member is loaded in any case. Whether it may write is decided by its cluster.
    config.protection.accept_degraded |= links.is_some();
    let (load_world, asked) = (world.clone(), config.clone());
    let (peers, progress) = (links.clone(), config.progress.clone());
    progress.enter(StartPhase::OpeningDrives);
    let expects = if peers.is_some() { Expects::Member } else { Expects::StoreOrNothing };
    let may_resume = peers.is_none() && !config.accept_loss;
    let load = move || {
        let loaded = load_explained(Load { may_resume, expects, ..Load::of(load_world, asked) })?;
        cluster::check_membership(&loaded, peers.as_ref()).map(|()| loaded)
    };
    let mut loaded = blocking(&world, load).await??;
    if !loaded.losses.is_empty() {
        loaded = blocking(&world, move || accepted::settle(loaded)).await??;
    }
    progress.enter(StartPhase::PreparingWrites);
    let joining = loaded.joining.clone();
    let clean_stop = loaded.clean_stop.take().filter(|_| loaded.is_unchanged());
    let unmarked = loaded.unmarked.take().and_then(|it| it.finish(&loaded));
    let serving = async move {
        let (store, mut report) = serve(loaded, config, tasks, links).await?;
        report.resumed = clean_stop.is_some_and(|stop| stop.restore(&store));
        if let Some(extents) = unmarked.filter(|_| !report.resumed) {
            report.counted_from_marks = background::mover::count_unmarked(&store, extents).await;
        }
        Ok::<_, OpenError>((store, report))
    };
    let (store, mut report) = apart(&world, serving).await??;
    if report.resumed {
        tracing::info!("the drives are unchanged since a clean stop");
    }
    let finished = match store.member() {
        Some(member) => {
            cluster::start_jobs(&store, member);
            Ok(0)
        }
        None => finish_buckets(&store, report.accepted_loss).await,
    };
    match finished {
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
    background::index_check::start(&store);
    store.drives().all().iter().for_each(|drive| background::start_drive(&store, drive));
    progress.enter(StartPhase::CopyingIndexes);
    complete_drives(&store, &joining, &mut report).await;
    progress.finish();
    background::start(&store, !report.accepted_loss);
    background::when_many(&store, |store| {
        store.job(JobSpec::every_node("drive-returns"), life::watch)
    });
    Ok((store, report))
}

/// Lets folders join, and copies the indexes: with one copy, the failure of its drive would end all
/// writes until the next start. The rest is left to the background jobs.
async fn complete_drives(store: &Store, joining: &[PathBuf], report: &mut StartReport) {
    // The server may have crashed as they left, or they were offline then.
    for (root, id) in report.departed.clone() {
        let own = store.clone();
        let _ = blocking(store.world(), move || life::erase_secrets(&own, &root, id)).await;
    }
    for root in joining {
        if let Err(error) = life::add(store, root).await {
            report.left_out.push(format!("{} has not joined: {error}", root.display()));
        }
    }
    if store.drives().is_many() && !store.drives().set().is_read_only() {
        background::keepers::copy_indexes(store).await;
        if report.formatted {
            // The jobs try again, and report what fails.
            let _ = background::spread(store).await;
        }
    }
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
    let mut report = StartReport::default();
    let Found { mut identity, drives, limits, joining, read_everything, loss, mended } =
        find(&load, &mut report)?;
    let Load { world, config, rebuild, only_checks, may_resume, expects, .. } = load;
    let Assembled { key, members, absences, stop_records } = drives;
    let pools: Vec<_> = members.iter().map(|member| Arc::clone(&member.pool)).collect();
    if !only_checks {
        mark_format(&mut identity, &members, expects);
    }
    let snapshot = install::apply_staged(&identity, &pools, only_checks)?;
    let set = DriveSet::new(identity.roster.clone(), &pools, config.protection.parity);
    let clean_stop = CleanStop::accept(stop_records, &set.members(), &members)
        .filter(|_| may_resume && snapshot.is_none());
    let (is_many, segments) = (set.is_many(), Arc::new(LogSegments::new(set)));
    let replay = replay::Replay {
        limits: &limits,
        members: &members,
        indexes: indexes::Indexes::find(&members, &limits, clean_stop.as_ref()),
        after_clean_stop: clean_stop.is_some(),
        segments: &segments,
        only: (!is_many).then(|| only::OnlyDrive::new(&members[0], read_everything)),
        accept_loss: config.accept_loss,
        only_checks,
        progress: &config.progress,
    };
    let replay::Replayed { states, mut end, mut losses, unmarked } =
        replay.run(rebuild, &mut report)?;
    losses.extend(loss);
    if !is_many {
        // Only now: the scan may have found copies that an interrupted compaction left.
        report.gone = members[0].shards.gone();
    }
    if !is_many && identity.incompatible & CLUSTER != 0 {
        // Otherwise the cluster counts these shards as whole, and does not rebuild them.
        member::list_cut_off(&members[0]).map_err(|error| refused(&error))?;
    }
    if let Some(indexes) = snapshot {
        // The log lacks what the snapshot has, so every metadata drive needs a dump of it.
        segments.note_retired(indexes);
        report.rebuilt_indexes.clear();
    }
    clock::recall_times(&mut end, &states).map_err(|error| refused(&error))?;
    report.clock = clock::doubt(end.clock, world.clock.wall());
    let mut loaded = Loaded {
        world,
        limits,
        identity,
        key,
        members,
        absences,
        joining,
        clean_stop,
        unmarked: unmarked.filter(|_| may_resume),
        segments,
        states,
        end,
        losses,
        report,
    };
    use_rotated_key(&mut loaded, &config, only_checks)?;
    if !is_many {
        keep_identity(&mut loaded, mended)?;
    }
    Ok(loaded)
}

/// Marks the drives before the replay, which may write rows and indexes that older versions would
/// misread. A member gets the marks of the newest format later, so that it can go back until then.
fn mark_format(identity: &mut Identity, members: &[Member], expects: Expects) {
    let is_member = expects == Expects::Member || identity.has_marks(CLUSTER);
    let marks = if is_member { FORMAT_5 } else { FORMAT_6 };
    identity.incompatible |= marks;
    for Member { pool, .. } in members {
        // A drive that has missed other marks gets them with the roster of this start.
        pool.add_marks(identity.incompatible & !CLUSTER);
        // Deletes must work on a drive without one free block. A background job tries again.
        if let Err(error) = pool.mark_format(marks) {
            let drive = pool.paths().root().display();
            tracing::warn!(%drive, %error, "drive.id could not be upgraded; this will be retried");
        }
    }
}

fn use_rotated_key(
    loaded: &mut Loaded,
    config: &EngineConfig,
    only_checks: bool,
) -> Result<(), OpenError> {
    if loaded.identity.may_have_rotated_key() {
        loaded.key = rotated_key::find(loaded, config)?;
        if config.given_key().is_none() && !only_checks {
            rotated_key::write_to_drives(loaded);
        }
    }
    Ok(())
}

/// The drives of a store, before its log is read.
struct Found {
    identity: Identity,
    drives: Assembled,
    limits: Limits,
    joining: Vec<PathBuf>,
    loss: Option<loss::Loss>,
    /// Of the only drive: whether its drive index is empty, and what was wrong with its identity.
    read_everything: bool,
    mended: Option<String>,
}

fn find(load: &Load, report: &mut StartReport) -> Result<Found, OpenError> {
    let &Load { ref world, ref config, rebuild_shards: rebuild, only_checks, expects, .. } = load;
    let drive_index = if rebuild { DriveIndex::Rebuild } else { DriveIndex::Recover };
    let of_new = limits(world, config)?;
    let fit = |Identity { segment_len, roster, .. }: &Identity| {
        let limits = match config.sizes.clone() {
            Sizes::Given(given) => Limits { segment_len: *segment_len, ..given },
            // The store may have more drives than were named.
            Sizes::ByDrive { memory, .. } => {
                within_memory(of_new.clone(), memory, roster.slots().count())
                    .with_segments_of(*segment_len)
            }
        };
        let index_check_max = if only_checks { u64::MAX } else { limits.index_check_max };
        limits.check().map(|()| Limits { index_check_max, ..limits }).map_err(|it| refused(&it))
    };
    let most = if expects == Expects::Restore { 1 } else { usize::MAX };
    let named = &config.drives[..config.drives.len().min(most)];
    let mut folders = Folders::look(world, &of_new, named)?;
    if let Some(mut identity) = folders.newest().filter(|newest| newest.roster.is_many()) {
        restored::hold_lowered_parity(&mut identity.roster);
        let (limits, joining) = (fit(&identity)?, folders.joining(&identity.roster, report));
        let how = LoadMember { world, limits: &limits, drive_index, only_checks };
        let drives = folders.load(&identity, config, how, report)?;
        let loss = assemble::check_quorum(&identity, &drives, config, only_checks)?;
        report.damage.extend(loss.iter().map(ToString::to_string));
        if identity.roster.counted().all(|slot| drives.absences.contains_key(&slot)) {
            // Only drives that were still catching up are left. They may not have received the
            // indexes that made the old log obsolete, so they still need their own copy of it.
            identity.roster.log_floor = 0;
        }
        return Ok(Found {
            identity,
            drives,
            limits,
            joining,
            loss,
            read_everything: false,
            mended: None,
        });
    }
    let may_format = matches!(expects, Expects::StoreOrNothing | Expects::Restore);
    let given_key = config.given_key();
    let root = &folders.only(named, may_format)?;
    if expects != Expects::Restore {
        layout::refuse_unfinished(&*world.file_system, root).map_err(|error| refused(&error))?;
    }
    let open = OpenDrive { root, given_key, limits: &of_new, may_format, may_rebuild: rebuild };
    let mut drive = open_drive(world, &open).map_err(|error| refused(&error))?;
    report.formatted = drive.formatted;
    let (identity, key, mended) =
        (drive.identity.clone(), drive.store_key.clone(), drive.mended.take());
    let (limits, joining) = (fit(&identity)?, folders.joining(&identity.roster, report));
    let how = LoadMember { world, limits: &limits, drive_index, only_checks };
    let (member, read_everything, loss) = how.unscanned(drive, 0, config.accept_loss, report)?;
    let drives = Assembled {
        key,
        members: vec![member],
        absences: BTreeMap::new(),
        stop_records: BTreeMap::new(),
    };
    Ok(Found { identity, drives, limits, joining, loss, read_everything, mended })
}

/// Whether a drive of a stopped store lacks the marks of the newest format. Blocks.
pub(crate) fn has_older_format(config: &EngineConfig, world: &World) -> bool {
    limits(world, config).is_ok_and(|limits| {
        Folders::look(world, &limits, &config.drives).is_ok_and(|it| !it.all_have_marks(FORMAT_6))
    })
}

/// Gives a stopped store another key, if its own is lost: the configured one, or a new one on its
/// drive. What the lost key has sealed stays, and cannot be read. Blocks.
pub fn replace_lost_key(config: &EngineConfig, world: &World) -> Result<(), OpenError> {
    let limits = &limits(world, config)?;
    let folders = Folders::look(world, limits, &config.drives)?;
    let may_have_rotated = folders.newest().is_some_and(|newest| newest.may_have_rotated_key());
    let roots = folders.for_new_key(config)?;
    if may_have_rotated && rotated_key::is_available(config, world) {
        return Ok(());
    }
    let open = |root| OpenDrive {
        root,
        given_key: config.given_key(),
        limits,
        may_format: false,
        may_rebuild: false,
    };
    let drives: Vec<_> = roots.iter().map(PathBuf::as_path).map(open).collect();
    layout::replace_lost_key(world, &drives).map_err(|error| refused(&error))
}

/// The limits for a new store, by its smallest drive. One that exists keeps its segment length.
fn limits(world: &World, config: &EngineConfig) -> Result<Limits, OpenError> {
    let (segment_len, open_segments, memory) = match &config.sizes {
        Sizes::Given(limits) => {
            // They are also checked here, before a drive is formatted with them.
            limits.check().map_err(|error| refused(&error))?;
            return Ok(limits.clone());
        }
        Sizes::ByDrive { segment_len, open_segments, memory } => {
            (*segment_len, *open_segments, *memory)
        }
    };
    let sizes = config.drives.iter().map(|root| size(world, root));
    let smallest = sizes.min_by_key(|size| *size.as_ref().unwrap_or(&u64::MAX)).unwrap_or(Ok(0))?;
    let limits = within_memory(Limits::for_drive(smallest), memory, config.drives.len());
    let segment_len = segment_len.unwrap_or(limits.segment_len);
    Ok(Limits { segment_len, open_segments, ..limits })
}

/// Each further drive has an index and a queue of its own, so each gets less of the memory.
fn within_memory(limits: Limits, memory: Option<usize>, drives: usize) -> Limits {
    limits.with_drives(drives).within_memory(memory.unwrap_or(usize::MAX) / (drives.max(1) + 3) * 4)
}

/// The size of the file system that a folder is on, or would be created on.
fn size(world: &World, root: &Path) -> Result<u64, OpenError> {
    let existing =
        root.ancestors().find(|folder| world.file_system.exists(folder).is_ok_and(|exists| exists));
    // A relative path of which nothing exists yet begins in the current folder.
    let existing = existing.unwrap_or(if root.is_relative() { Path::new(".") } else { root });
    let space = world.file_system.space(existing).map(|space| space.total);
    space.map_err(|error| OpenError::Refused(format!("cannot access {}: {error}", root.display())))
}

/// Writes `drive.id` of the only drive and its copy where they are missing or differ. By now every
/// segment is known to belong to this drive.
fn keep_identity(loaded: &mut Loaded, mended: Option<String>) -> Result<(), OpenError> {
    if mended.is_some() {
        cluster::check_identity(loaded)?;
    }
    // A rebuilt identity has taken over the key that was given, so that key has to be tried on a
    // stored secret.
    if mended.is_some()
        && let Some((_, system)) = loaded.states.views().next()
        && !store_keys::unlock(&system, &loaded.key)
            .and_then(|keys| documents::access::open_with(&system, &keys.sealer))
            .map_err(|error| refused(&error))?
    {
        return Err(refused(&DriveRefused::WrongKey));
    }
    let pool = &loaded.members[0].pool;
    match (layout::keep(&*pool.world().file_system, pool.paths(), &loaded.identity), mended) {
        (Ok(()), mended) => loaded.report.mended.extend(mended),
        (Err(error), Some(_)) => return Err(refused(&error)),
        // One of the two files is intact; the next start tries again.
        (Err(error), None) => tracing::warn!(%error, "drive.id or its copy could not be written"),
    }
    Ok(())
}

/// A refusal to start that names the error and its causes.
pub(crate) fn refused(error: &dyn std::error::Error) -> OpenError {
    OpenError::Refused(chain(error))
}

/// Opens the log for writing and starts the writers. Blocks.
async fn serve(
    mut loaded: Loaded,
    mut config: EngineConfig,
    tasks: Tasks,
    links: Option<ClusterLinks>,
) -> Result<(Store, StartReport), OpenError> {
    let member = cluster::prepare(&mut loaded, &mut config, links, &tasks)?;
    let (term, set) = (loaded.end.term + 1, Arc::clone(loaded.segments.set()));
    let epoch = WriterEpoch(u32::try_from(term).map_err(|error| refused(&error))?);
    begin_term(&loaded, term, &config).await;
    let dump_book = load_dumps(&loaded.segments)?;
    free_space_on_only_drive(&mut loaded, &dump_book).await;
    let Loaded { world, limits, identity, key, members, segments, states, end, .. } = loaded;
    let start = |it: Member| LocalDrive::start(&limits, &it.pool, &it.shards, &segments, term);
    let drives = Drives::new(Arc::clone(&set), members.into_iter().map(start), loaded.absences);
    let (indexes, first) = (states.indexes(), ExtentId { epoch, counter: first_counter(&world) });
    let extents = Extents::new(DrivePorts::new(&drives), &indexes, &limits, &world.runtime, first);
    let (groups, node) = (all_groups().collect::<Vec<_>>(), identity.node);
    let checkpoints = Checkpoints::new(Arc::clone(&world.runtime), limits.clone(), set, &groups);
    let machines = Arc::new(Mutex::new(Machines { states, checkpoints }));
    let applier = LogApplier {
        machines,
        drives: Arc::clone(&drives),
        extents: Arc::clone(&extents),
        member: member.clone(),
    };
    let open =
        OpenLog { world: world.clone(), limits: limits.clone(), segments, applier, node, end };
    let log = start_log(open, &drives).await?;
    let ordered = member.map(|member| OrderedLog::new(member, &log, limits.planted));
    let store = Store::new(Shared {
        extents,
        next_bucket: AtomicU64::new(first_counter(&world)),
        no_fence_at: AtomicU64::new(u64::MAX),
        keys: Mutex::new(CachedStoreKeys::new(key)),
        keyring: Keyring::default(),
        key_service: ExternalState::default(),
        frame_buffers: crate::keys::frame_buffers(),
        codec: Arc::default(),
        lifecycle: LifecycleState::new(loaded.report.formatted),
        identity,
        hold: Mutex::default(),
        baselines: Mutex::default(),
        maintenance: MaintenanceState::default(),
        rejections: Rejections::default(),
        md5_pool: Md5Pool::new(Arc::clone(&world.runtime)),
        world,
        limits,
        indexes,
        log: ordered.clone().map_or(log.clone() as Arc<dyn MetadataLog>, |ordered| ordered),
        ordered,
        checkpoints: Arc::clone(&log.checkpoints),
        local: local_state(drives, log, &config),
        dump_book,
        read_gate: ReadGate::new(),
        failed_reads: FailedReads::default(),
        epoch,
        dumps: AtomicU64::new(0),
        tasks,
        closed: OnceCell::new(),
    });
    crate::cluster_drives::start(&store);
    Ok((store, loaded.report))
}

fn local_state(drives: Arc<Drives>, log: Arc<LocalLog>, config: &EngineConfig) -> Local {
    Local {
        drives,
        log,
        heal_after: config.protection.heal_after,
        keeps_key: config.given_key().is_none(),
        has_scrub_job: AtomicBool::new(false),
        damaged_index: OnceLock::new(),
        consensus_copies: CopyLocations::default(),
    }
}

async fn free_space_on_only_drive(loaded: &mut Loaded, dumps: &DumpBook) {
    let is_many = loaded.segments.set().is_many();
    if let ([Member { pool, shards }], false) = (&loaded.members[..], is_many) {
        let room = room::Room { pool, shards, log: &loaded.segments, dumps };
        room.make(&mut loaded.states).await;
    }
}

/// Tells the drives of this start. If they are too few, the store only reads.
async fn begin_term(loaded: &Loaded, term: u64, config: &EngineConfig) {
    let (set, world) = (loaded.segments.set(), &loaded.world);
    let members = Arc::clone(&set.members());
    let mut roster = life::sit_all(world, &members, &config.drives);
    for pool in members.pools().filter(|_| set.is_many()) {
        roster.seats[usize::from(pool.slot())].left_at = None;
    }
    if loaded.report.accepted_loss {
        // The drives that are missing may have what was given up.
        roster.go_on_with(0, |slot| members.serves(slot));
        // The log of those that are there may state more than is left.
        roster.starts = Starts::default();
    } else if roster.is_many() && (members.is_left_alone() || members.may_write().is_err()) {
        if !config.protection.accept_degraded && !is_replacing_drives(loaded, &members) {
            let or_replace = if is_majority(&members) {
                "start with an empty directory in place of each, or "
            } else {
                ""
            };
            return set.only_read(&format!(
                "too few drives are there to write safely; bring the others back or, if they are \
                 lost for good, {or_replace}start once with --accept-degraded"
            ));
        }
        roster.go_on_with(loaded.end.sequence, |slot| members.serves(slot));
    }
    let start = Start { term, mark: world.rand.next_u64(), sequence: loaded.end.sequence };
    if let Err(error) = set.begin(start, roster).await {
        set.only_read(&error);
    }
}

/// Whether more than half of the drives that count are there, so that the others cannot have gone
/// on without them.
fn is_majority(members: &Members) -> bool {
    let counted = members.roster.counted();
    2 * counted.clone().filter(|slot| members.serves(*slot)).count() > counted.count()
}

/// Whether the operator has named a new drive for a store that lacks a minority of its drives. An
/// empty directory where a drive used to be mounted is not one.
fn is_replacing_drives(loaded: &Loaded, members: &Members) -> bool {
    let fs = &loaded.world.file_system;
    let is_new_drive = |root: &PathBuf| {
        fs.is_mount_point(root).is_ok_and(|is_mount| {
            is_mount || !life::was_mount_point(&members.roster, &fs.absolute(root))
        })
    };
    is_majority(members) && loaded.joining.iter().any(is_new_drive)
}

/// This fails only with a single drive, which is then freed for the next attempt.
async fn start_log(open: OpenLog<LogApplier>, drives: &Drives) -> Result<Arc<LocalLog>, OpenError> {
    let (machines, segments) = (Arc::clone(&open.applier.machines), Arc::clone(&open.segments));
    let checkpoints = Arc::clone(&commit::lock(&machines).checkpoints.state);
    let World { clock, runtime, .. } = open.world.clone();
    let StartedLog::<Ticket> { handle, start } = match log::start(open).await {
        Ok(started) => started,
        Err(error) => {
            let only = drives.first();
            only.close().await;
            only.pool().unlock();
            return Err(refused(&error));
        }
    };
    Ok(Arc::new(LocalLog {
        handle,
        segments,
        machines,
        checkpoints,
        clock,
        time: start.time,
        epoch: start.epoch,
        next_command: AtomicU64::new(0),
        runtime,
        makes_room: AtomicBool::new(false),
    }))
}

fn load_dumps(log: &Arc<LogSegments>) -> Result<DumpBook, OpenError> {
    let book = DumpBook::load(log).map_err(|error| refused(&error))?;
    for group in book.missing() {
        tracing::warn!(group = group.0, "the snapshots of an index are gone and are written again");
        log.set().members().keepers().iter().for_each(|pool| book.distrust(pool.slot(), group));
    }
    Ok(book)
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
            Err(BucketError::Metadata(
                why @ (MetadataError::DriveFull | MetadataError::TooFewDrives(_)),
            )) => {
                tracing::warn!(%why, "a later start finishes the removal of a bucket");
            }
            done => done.map_err(|error| refused(&error))?,
        }
        unnamed += usize::from(name.is_none() && is_there(group, bucket)?);
    }
    Ok(unnamed)
}
