//! The state of each drive, and what they protect together. Nothing here waits for one of several.

use std::time::Duration;

use coffer_types::{ExtentId, Timestamp};

use crate::background::cluster::{self, space, throttle};
use crate::background::mover::budget::rebuild_limit;
use crate::background::{index_check, keepers, scrub};
use crate::drive::health::Fault;
use crate::drive::{LocalDrive, capacity, placement};
use crate::extents::{Moved, Moving, Redundancy};
use crate::format::roster::Slot;
use crate::metadata::query;
use crate::ports::{Device, Drive};
use crate::store::Store;
use crate::sync::lock;

/// Damaged fragments of one drive are counted up to here.
const DAMAGED_MAX: usize = 1_000;

/// A drive is slow if its flushes take so long, and so many times as long as those of most others.
const SLOW: (Duration, u32) = (Duration::from_millis(100), 10);

/// What a drive does.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum DriveState {
    /// It is read and written.
    #[default]
    InService,
    /// It is read and written, but has not got all that it should have.
    CatchingUp,
    /// It is out of service.
    Failed(Fault),
}

/// One drive. Its figures are zero while it is out of service beside others.
#[derive(Clone, Debug, Default)]
pub struct DriveReport {
    /// Its place in the roster.
    pub slot: Slot,
    /// Its folder.
    pub path: String,
    /// What it does.
    pub state: DriveState,
    /// Why it is out of service.
    pub why: Option<String>,
    /// When it went out of service, or when this process started without it.
    pub offline_since: Option<Timestamp>,
    /// When the rebuild of its data starts, or started. `None` if none is scheduled.
    pub rebuild_at: Option<Timestamp>,
    /// Whether it is being drained, or replaced.
    pub is_leaving: bool,
    /// Bytes of its file system.
    pub total: u64,
    /// Free bytes there.
    pub available: u64,
    /// Bytes of its free segments.
    pub reusable: u64,
    /// Bytes of its shards.
    pub live: u64,
    /// Fragments that are known to be damaged, up to a thousand, and segments without a header.
    pub damaged: u64,
    /// Whether damage was found on it, and no scrub has read all of it since.
    pub needs_scrub: bool,
    /// How long its flushes have taken lately, or how long it has not answered, if that is longer.
    pub latency: Duration,
    /// Whether that is far longer than on the other drives. Writes wait for it.
    pub is_slow: bool,
    /// The storage that it is on, if that is known.
    pub device: Option<Device>,
}

/// How well the drives protect what is stored.
#[derive(Clone, Debug, Default)]
#[allow(clippy::struct_excessive_bools)] // independent facts
pub struct Safety {
    /// How many drives the store is meant to be able to lose.
    pub parity: u8,
    /// Whether it can: every drive is in service and needs no scrub, and everything has all its
    /// shards and copies.
    pub is_safe: bool,
    /// How many more drives may fail before writes stop. It can be less than `parity`.
    pub write_tolerance: usize,
    /// The parity that so many drives usually have, if the store is too full for it.
    pub withheld_parity: Option<u8>,
    /// Whether the data of any one drive, or in a cluster node, could be rebuilt on the others.
    /// `None` if there are too few for that, or some are missing or leaving.
    pub rebuild_fits: Option<bool>,
    /// Whether `redundancy` holds for the drives as they are now.
    pub is_counted: bool,
    /// The last count; `None` with one drive.
    pub redundancy: Option<Redundancy>,
    /// Whether shards have to move, and no drive has room for them.
    pub lacks_room: bool,
    /// Whether long index files are still being checked after the start.
    pub is_unchecked: bool,
    /// How far their check is; `None` once it has ended. Scrubs wait for that.
    pub checked_percent: Option<u8>,
    /// The size of those whose check has not ended.
    pub unchecked_bytes: u64,
    /// The bytes that checks have read from the index files in use.
    pub checked_bytes: u64,
    /// Whether writes are being slowed down, because checkpoints are behind.
    pub is_throttled: bool,
    /// Whether too few drives are in service to write.
    pub lacks_drives: bool,
    /// Whether so many are out of service that acknowledged changes may be missing.
    pub lacks_changes: bool,
    /// Whether a new drive would be accepted.
    pub accepts_drives: bool,
    /// The share of its time that the mover works while clients are served, in percent.
    pub pace: u8,
    /// Its last passes since the start, the newest first.
    pub history: Vec<Moved>,
    /// What it is doing.
    pub moving: Option<Moving>,
    /// Bytes that it has written since the start.
    pub moved: u64,
    /// Bytes of large objects that still fit.
    pub usable: u64,
}

pub(super) fn reports(store: &Store) -> Vec<DriveReport> {
    let members = store.drives().members();
    let (roster, absences) = (&members.roster, store.drives().absences().clone());
    let now = store.world().clock.monotonic();
    let report = |slot| {
        let (drive, is_leaving) = (store.drives().get(slot), roster.is_draining(slot));
        let mut report =
            DriveReport { slot, path: roster.names([slot]), is_leaving, ..DriveReport::default() };
        if !members.serves(slot) {
            let health = drive.as_ref().map(|drive| drive.pool().health());
            let noted = absences.get(&slot).map(|absence| (absence.fault, absence.why.as_str()));
            let (fault, why) =
                noted.or_else(|| health?.fault().zip(drive.as_ref()?.failure())).unzip();
            (report.state, report.why) =
                (DriveState::Failed(fault.unwrap_or(Fault::Gone)), why.map(Into::into));
            report.offline_since = absences.get(&slot).map(|it| wall_time(store, it.since));
            let awaited_since = report.offline_since.filter(|_| !is_leaving);
            report.rebuild_at =
                awaited_since.and_then(|since| Some(since.plus(rebuild_delay(store)?)));
        } else if !roster.counts(slot) && !is_leaving {
            report.state = DriveState::CatchingUp;
        }
        let Some(drive) = drive.filter(|_| members.serves(slot) || !roster.is_many()) else {
            return report;
        };
        let space =
            if roster.is_many() { Some(drive.pool().space()) } else { drive.status().space };
        (report.total, report.available) = space.map_or((0, 0), |it| (it.total, it.available));
        let headless = if roster.is_many() { drive.pool().headless().len() as u64 } else { 0 };
        let free = drive.pool().segments().into_iter().filter(|info| info.free);
        DriveReport {
            path: store.world().file_system.absolute(drive.paths().root()).display().to_string(),
            reusable: free.map(|info| info.header.map_or(0, |header| header.len)).sum(),
            live: drive.shards().live_bytes(),
            damaged: damaged_fragments(store, &drive) + headless,
            needs_scrub: scrub::is_needed_on(store, &drive),
            latency: drive.pool().latency().max(drive.pool().health().silence(now)),
            device: drive.pool().device(),
            ..report
        }
    };
    let mut all: Vec<_> = roster.slots().map(report).collect();
    mark_slow(&mut all);
    all
}

/// The time of day, in whole seconds, at which the monotonic clock showed `then`.
fn wall_time(store: &Store, then: Duration) -> Timestamp {
    let clock = &store.world().clock;
    let elapsed = clock.monotonic().saturating_sub(then).as_millis();
    let millis = clock.wall().as_millis().saturating_sub(elapsed.try_into().unwrap_or(u64::MAX));
    Timestamp::from_millis(millis / 1_000 * 1_000)
}

/// How long the rebalancer waits for an offline drive. `None` if it would not rebuild the drive's
/// data afterwards: the other drives are too few for the parity, or it is paused.
fn rebuild_delay(store: &Store) -> Option<Duration> {
    let members = store.drives().members();
    let (parity, percent) = if let Some(cluster) = store.extents().cluster() {
        (cluster.view().topology.parity, throttle::percent(store))
    } else {
        let parity = members.parity_for(&members.roster);
        if members.may_write().is_err() || members.parity() < parity {
            return None;
        }
        (parity, members.pace())
    };
    match parity {
        0 => None,
        // What the drive held has no redundancy left, so neither the delay nor a pause applies.
        1 => Some(Duration::ZERO),
        _ => (percent > 0).then_some(store.local().heal_after),
    }
}

/// Counts the damaged fragments that something refers to. A crash can tear those of an upload that
/// was never committed. After an accepted loss such orphans are kept, and nothing can heal them.
fn damaged_fragments(store: &Store, drive: &LocalDrive) -> u64 {
    let Ok(listed) = drive.shards().damaged(DAMAGED_MAX) else { return 1 };
    let is_orphan = |extent: ExtentId, group| {
        store.cluster().map_or(extent.epoch < store.epoch(), |cluster| {
            cluster.topology().is_closed(extent.epoch)
        }) && query::has_shards(&store.view(group), extent).is_ok_and(|has| !has)
    };
    listed.iter().filter(|(key, location)| !is_orphan(key.extent, location.group)).count() as u64
}

fn mark_slow(drives: &mut [DriveReport]) {
    let mut known: Vec<_> = drives.iter().map(|it| it.latency).filter(|it| !it.is_zero()).collect();
    known.sort_unstable();
    let Some(usual) = known.get(known.len().saturating_sub(1) / 2) else { return };
    for drive in drives {
        drive.is_slow = drive.latency >= SLOW.0.max(*usual * SLOW.1);
    }
}

pub(super) fn safety(store: &Store, drives: &[DriveReport]) -> Safety {
    let local = local_safety(store, drives);
    let Some((shards, all)) = cluster::safety::read(store).zip(store.extents().cluster()) else {
        return local;
    };
    // What concerns shards holds for the whole cluster, the rest for this node's metadata.
    let view = all.view();
    let redundancy = Some(store.extents().census().redundancy);
    let write_tolerance = cluster::safety::write_tolerance(&view);
    Safety {
        parity: view.topology.parity,
        is_safe: shards.is_full && drives.iter().all(|drive| drive.damaged == 0),
        write_tolerance: write_tolerance.unwrap_or(0),
        lacks_drives: local.lacks_drives || write_tolerance.is_none(),
        withheld_parity: None,
        rebuild_fits: space::rebuild_fits(&view),
        is_counted: shards.is_counted,
        redundancy,
        pace: throttle::percent(store),
        usable: space::usable(&view),
        ..local
    }
}

fn rebuild_fits(store: &Store, parity: u8) -> Option<bool> {
    let members = store.drives().members();
    let drives = store.drives().serving();
    let has_spare = drives.len() > usize::from(parity) + 1;
    if !has_spare || members.away().next().is_some() || members.is_draining() {
        return None;
    }
    let mut limits: Vec<_> = capacity::sizes(&drives).into_iter().map(rebuild_limit).collect();
    // The loss of the largest drive is the worst.
    limits.sort_unstable();
    limits.pop();
    Some(capacity::max_object_bytes(&drives, parity) <= placement::usable(limits, parity))
}

fn local_safety(store: &Store, drives: &[DriveReport]) -> Safety {
    let (members, is_many) = (store.drives().members(), store.drives().is_many());
    let (census, parity) = (store.extents().census().clone(), members.parity_for(&members.roster));
    let free = capacity::free_space(members.targets().map(|pool| &**pool)).into_iter();
    let free = free.map(|bytes| bytes.saturating_sub(store.extents().headroom())).collect();
    let is_counted =
        !is_many || (census.stamp == Some(members.stamp()) && store.extents().is_counted());
    let is_sound = |drive: &DriveReport| {
        drive.state == DriveState::InService && drive.damaged == 0 && !drive.needs_scrub
    };
    let unchecked_bytes = lock(&store.checkpoints().check_progress).unfinished_bytes();
    let is_spread = || members.roster.parity >= parity && keepers::have_all(store);
    Safety {
        parity,
        is_safe: is_counted
            && drives.iter().all(is_sound)
            && census.redundancy.is_full()
            && (!is_many || is_spread()),
        write_tolerance: members.write_tolerance(),
        withheld_parity: members.withheld_parity(&members.roster),
        rebuild_fits: rebuild_fits(store, parity),
        is_counted,
        redundancy: is_many.then_some(census.redundancy),
        lacks_room: census.lacks_room,
        // A restored count relies on drive indexes that this process may not have read yet.
        is_unchecked: store.is_unchecked()
            || (census.is_restored && !store.checkpoints().checked.is_on()),
        checked_percent: index_check::percent_done(store),
        unchecked_bytes,
        checked_bytes: index_check::bytes_read(store),
        is_throttled: store.checkpoints().crowded.is_on()
            || store.checkpoints().throttle.is_active(store.world().clock.monotonic()),
        lacks_drives: is_many && !members.can_spare(&[]),
        lacks_changes: is_many && !members.have_all_changes(),
        accepts_drives: members.may_grow().is_ok(),
        pace: members.pace(),
        history: census.history,
        moving: census.moving,
        moved: census.moved,
        usable: placement::usable(free, parity),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_drive_is_slow_only_beside_fast_ones() {
        for (millis, slow) in [
            (&[900][..], &[false][..]),
            (&[1, 900], &[false, true]),
            (&[1, 90, 1], &[false; 3]),
            (&[500, 900, 0, 400], &[false; 4]),
        ] {
            let report = |it: &u64| DriveReport {
                latency: Duration::from_millis(*it),
                ..DriveReport::default()
            };
            let mut drives: Vec<_> = millis.iter().map(report).collect();
            mark_slow(&mut drives);
            assert_eq!(drives.iter().map(|it| it.is_slow).collect::<Vec<_>>(), slow);
        }
    }
}
