//! Exact statistics, read without scanning the stored objects.

mod drives;

use std::collections::BTreeSet;
use std::sync::atomic::Ordering;

use coffer_types::GroupId;

use crate::background::{index_check, scrub};
use crate::format::scrub::Scrub;
use crate::format::segment::Stream;
use crate::metadata::MetadataError;
use crate::metadata::query;
use crate::metadata::rows::{Row, StatsRow};
use crate::model::{BucketStats, ClockJump, all_groups};
use crate::object::find;
use crate::ports::WriteClass;
use crate::store::Store;

pub use drives::{DriveReport, DriveState, Safety};

/// Exact statistics of the engine, for metrics and status.
#[derive(Clone, Debug, Default)]
pub struct EngineStatus {
    /// Why writes are refused or have to wait; `None` if they are accepted.
    pub write_refusal: Option<String>,
    /// Whether most of the latest uploads were rejected for lack of space. That may be due to one
    /// client's large uploads, so it does not mean that others would be.
    pub rejects_most_uploads: bool,
    /// Segment files that are missing, and damaged versions that were found since startup and still
    /// exist: one sentence each.
    pub damage: Vec<String>,
    /// Each drive of the roster.
    pub drives: Vec<DriveReport>,
    /// How well the drives protect what is stored.
    pub safety: Safety,
    /// Total bytes of the drives' file systems, each counted once.
    pub drive_total: u64,
    /// Bytes available on them.
    pub drive_available: u64,
    /// Bytes of free segments: the file system counts them as used.
    pub drive_reusable: u64,
    /// Free bytes that uploads may not take.
    pub drive_reserved: u64,
    /// Bytes of free segments that were deleted since the start.
    pub returned_bytes: u64,
    /// Segments of the log.
    pub segments_log: u64,
    /// Segments that hold fragments.
    pub segments_bulk: u64,
    /// Segments ready for use.
    pub segments_free: u64,
    /// Bytes in segments that something still refers to.
    pub live_bytes: u64,
    /// Bytes of the index files and dumps, and of the segments in use beyond `live_bytes`.
    pub overhead_bytes: u64,
    /// Commands applied since the start.
    pub commands_applied: u64,
    /// Log flushes since the start.
    pub log_flushes: u64,
    /// Checkpoints since the start.
    pub checkpoints: u64,
    /// Commands that were delayed since the start, because checkpoints were behind.
    pub delayed_commands: u64,
    /// Writes to a drive that have waited for compaction since the start.
    pub space_waits: u64,
    /// Small extents that this node has moved into packs since the start.
    pub packed_extents: u64,
    /// Dumps since the start.
    pub dumps: u64,
    /// How the scrub stands.
    pub scrub: Scrub,
    /// A recent jump of the clock that downtime does not explain.
    pub clock_jump: Option<ClockJump>,
    /// Buckets in the store.
    pub buckets: u64,
    /// Sum of the counters of all buckets.
    pub totals: BucketStats,
    /// How many fewer bytes than those of `totals` are stored because of compression.
    pub compression_saved_bytes: u64,
}

/// Why the engine accepts no writes until the next start.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EngineFailure {
    /// The reason in words.
    pub why: String,
    /// Whether a restart alone fixes it; if not, an operator has to repair or reconnect the drive
    /// first.
    pub restart_mends: bool,
}

/// Reads the statistics of a store. The cost grows with the number of buckets, not of objects.
pub(crate) fn read(store: &Store) -> Result<EngineStatus, MetadataError> {
    let mut status =
        EngineStatus { write_refusal: write_refusal(store), ..EngineStatus::default() };
    if !store.drives().is_many() {
        status.damage = store.drives().first().shards().gone();
    }
    status.damage.extend(store.failed_reads().sentences(|version| find::exists(store, version)));
    status.rejects_most_uploads = store.rejects_most_uploads();
    status.packed_extents = store.maintenance().packed.load(Ordering::Relaxed);
    status.clock_jump = store.clock_history().alert();
    status.drives = drives::reports(store);
    status.safety = drives::safety(store, &status.drives);
    let mut file_systems = BTreeSet::new();
    for drive in &status.drives {
        if drive.device.is_none_or(|device| file_systems.insert(device.file_system)) {
            status.drive_total += drive.total;
            status.drive_available += drive.available;
        }
        status.drive_reusable += drive.reusable;
        status.live_bytes += drive.live;
    }
    for drive in store.drives().serving() {
        status.drive_reserved += drive.pool().reserved_bytes() + store.extents().headroom();
        status.space_waits += drive.pool().delayed_writes();
        status.returned_bytes += drive.pool().returned_bytes();
    }
    status.scrub = match scrub::state(store) {
        Err(_) if store.drives().is_many() => Scrub::default(),
        scrub => scrub?,
    };
    let mut segment_bytes = 0;
    for info in store.drives().serving().iter().flat_map(|drive| drive.pool().segments()) {
        segment_bytes += if info.free { 0 } else { info.len };
        match info.header.map(|header| header.stream) {
            _ if info.free => status.segments_free += 1,
            Ok(Some(Stream::Log)) => status.segments_log += 1,
            Ok(Some(Stream::Bulk)) => status.segments_bulk += 1,
            Ok(None) => status.segments_free += 1,
            Err(_) => {}
        }
    }
    status.overhead_bytes = segment_bytes.saturating_sub(status.live_bytes) + metadata_bytes(store);
    let counted = crate::commit::lock(&store.local().log.machines);
    status.commands_applied = counted.states.applied();
    status.log_flushes = counted.checkpoints.batches();
    drop(counted);
    status.checkpoints = store.checkpoints().count.load(Ordering::Relaxed);
    status.delayed_commands = store.checkpoints().throttle.delayed();
    status.dumps = store.dumps().load(Ordering::Relaxed);
    for group in store.data_groups() {
        status.buckets += query::load(&store.view(GroupId::SYSTEM), group.0)?.buckets;
        for row in query::with_prefix(&store.view(group), StatsRow::TABLE, &[]) {
            let row = StatsRow::decode(&row?.1)?;
            add(&mut status.totals, row.counts);
            status.compression_saved_bytes += row.saved_bytes;
        }
    }
    Ok(status)
}

/// See [`EngineStatus::write_refusal`].
fn write_refusal(store: &Store) -> Option<String> {
    let failure = store.checkpoints().failure.get().cloned();
    let refusal = store.refuse_if_full().err().map(|error| match error {
        MetadataError::DriveFull if store.drives().is_many() => without_room(store),
        error => error.to_string(),
    });
    let hindrance = || {
        let why = store.drives().serving().iter().find_map(|it| it.pool().health().hindrance())?;
        Some(format!("some writes are delayed or rejected for now: {why}"))
    };
    failure.or(refusal).or_else(hindrance).or_else(|| large_refusal(store))
}

/// The size of all index files and dumps.
fn metadata_bytes(store: &Store) -> u64 {
    let mut bytes: u64 = all_groups().map(|it| store.index(it).mirror().size_of_copies()).sum();
    for drive in store.drives().serving() {
        let dumps = all_groups().map(|group| store.dump_book().on(drive.slot(), group));
        bytes += dumps.map(|kept| kept.bytes + kept.older_bytes).sum::<u64>();
        bytes += drive.shards().index().mirror().size_of_copies();
    }
    bytes
}

/// By their slots, because anybody may read this.
fn without_room(store: &Store) -> String {
    let members = store.drives().members();
    let full = members.targets().filter(|pool| {
        !pool.admits(WriteClass::Normal) || pool.room() < store.extents().headroom()
    });
    format!(
        "too few drives have space; these are full: {}. Delete something or add a drive",
        full.map(|pool| pool.slot().to_string()).collect::<Vec<_>>().join(", ")
    )
}

/// Says that only small objects are accepted, if that is so.
fn large_refusal(store: &Store) -> Option<String> {
    let most = store.limits().small_max >> 10;
    let takes = |slot| store.drives().get(slot).is_some_and(|drive| !drive.refuses_uploads());
    (!store.drives().members().are_enough(|pool| takes(pool.slot()))).then(|| {
        format!("the drive is full for objects above {most} KiB; smaller ones are still accepted")
    })
}

/// Why the store accepts no writes until the next start; `None` if it accepts them. A full drive is
/// not a failure: it still accepts deletions, and after them writes.
pub(crate) fn failure(store: &Store) -> Option<EngineFailure> {
    let (local, first) = (store.local(), store.drives().first());
    if local.drives.needs_restart.load(Ordering::Relaxed) {
        let why = "the last drive in service has failed, and is back".to_owned();
        return Some(EngineFailure { why, restart_mends: true });
    }
    if let Some(why) = index_check::damage(store) {
        return Some(EngineFailure { why, restart_mends: true });
    }
    let members = local.drives.members();
    if members.roster.is_many() && !members.have_all_changes() {
        // This ends without a restart when enough drives are back.
        let why = members.may_write().err().map(|error| error.to_string()).unwrap_or_default();
        return Some(EngineFailure { why, restart_mends: false });
    }
    let health = first.pool().health();
    // Several drives come and go without a restart.
    let failed = health.failure().filter(|_| !local.drives.is_many()).map(str::to_owned);
    let writes = || local.drives.all().iter().all(|it| it.is_running() || it.pool().has_failed());
    let failed = failed.or_else(|| store.checkpoints().failure.get().cloned());
    let runs = || store.is_closing() || (local.log.handle.is_running() && writes());
    let ended = || "a writer of the drive has stopped unexpectedly".to_owned();
    let why = failed.or_else(|| (!runs()).then(ended))?;
    Some(EngineFailure { why, restart_mends: !health.is_lost() })
}

/// About how many bytes all extents have, without their copies and their parity.
pub(crate) fn object_bytes(store: &Store) -> u64 {
    let stored = |status: EngineStatus| status.totals.bytes - status.compression_saved_bytes;
    if store.cluster().is_some() {
        return read(store).map_or(0, stored);
    }
    let counted = store.drives().is_many().then(|| read(store).ok()).flatten();
    store.extents().live_bytes().min(counted.map_or(u64::MAX, stored))
}

/// The counters of all buckets together; `None` if they cannot be read.
pub(crate) fn totals(store: &Store) -> Option<BucketStats> {
    read(store).ok().map(|status| status.totals)
}

fn add(sum: &mut BucketStats, counts: BucketStats) {
    sum.objects += counts.objects;
    sum.versions += counts.versions;
    sum.delete_markers += counts.delete_markers;
    sum.bytes += counts.bytes;
}
