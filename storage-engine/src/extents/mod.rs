//! Extents on drives: writing, reading and releasing them.
//!
//! Use cases know extents and runs of them. How those become shards, fragments and lanes, and on
//! which drives, is decided here. Drives are reached only through the [`Drive`] port, or in a
//! cluster through [`ClusterDrives`].

mod census;
mod cluster;
mod code;
mod layout;
mod leases;
mod member;
mod nodes;
mod pieces;
mod place;
mod read;
mod reinforce;
mod stripes;
mod supply;
#[cfg(test)]
mod tests;
mod tiered;
mod write;

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock};

use coffer_types::{ExtentId, GroupId, WriterEpoch};
use futures::future::join_all;

use self::leases::Leases;
use self::supply::Supply;
use self::tiered::TierLink;
use crate::drive::port_set::DrivePorts;
use crate::format::geometry::Geometry;
use crate::index::{Index, IndexView};
use crate::limits::Limits;
use crate::ports::{Drive, DriveError, Runtime, WriteClass};
use crate::remote::ClusterDrives;
use crate::sync::lock;

pub(crate) use census::{Census, ExtentSet};
pub use census::{Moved, Moving, Redundancy, Tally};
pub(crate) use layout::{Extent, Layout, Targets};
pub(crate) use pieces::Pieces;
pub(crate) use place::Place;
pub(crate) use read::{Opened, RunReader};
pub(crate) use reinforce::large_extents;
pub(crate) use stripes::Stripes;
pub(crate) use tiered::Observed;
pub(crate) use write::{ExtentWriter, Written};

/// The length of a unit, unless fragments are shorter.
const UNIT_MAX: usize = 256 << 10;
/// How many releases are remembered for drives that are away. The next start finds the others.
const MISSED_MAX: usize = 1 << 20;

/// The extents of a store.
#[derive(Debug)]
pub(crate) struct Extents {
    /// The drives of this node, by the slots of its roster.
    drives: DrivePorts,
    cluster: OnceLock<Arc<ClusterDrives>>,
    /// By group number.
    indexes: Vec<Index>,
    limits: Limits,
    runtime: Arc<dyn Runtime>,
    epoch: WriterEpoch,
    next: AtomicU64,
    leases: Arc<Leases>,
    missed: Mutex<Vec<ExtentId>>,
    census: Mutex<Census>,
    supply: Mutex<Option<Supply>>,
    /// Extents with a lower counter may have been placed for other drives than the census knows.
    doubtful_before: AtomicU64,
    needs_count: AtomicBool,
    had_request: AtomicBool,
    /// Without peers, the free bytes of each drive that uploads leave to packing.
    headroom: AtomicU64,
    tiers: TierLink,
}

impl Extents {
    /// New extents get the ids from `first` on.
    pub(crate) fn new(
        drives: DrivePorts,
        indexes: &[Index],
        limits: &Limits,
        runtime: &Arc<dyn Runtime>,
        first: ExtentId,
    ) -> Arc<Self> {
        Arc::new(Self {
            drives,
            cluster: OnceLock::new(),
            indexes: indexes.to_vec(),
            limits: limits.clone(),
            runtime: Arc::clone(runtime),
            epoch: first.epoch,
            next: first.counter.into(),
            leases: Arc::default(),
            missed: Mutex::default(),
            census: Mutex::default(),
            supply: Mutex::default(),
            doubtful_before: 0.into(),
            needs_count: false.into(),
            had_request: false.into(),
            headroom: 0.into(),
            tiers: TierLink::default(),
        })
    }

    pub(crate) fn drive_ports(&self) -> &DrivePorts {
        &self.drives
    }

    fn view(&self, group: GroupId) -> IndexView {
        self.indexes[usize::from(group.0)].view()
    }

    fn row(&self, group: GroupId, id: ExtentId) -> Option<Extent> {
        Extent::get(&self.view(group), group, id).ok()?
    }

    /// An id that is higher than those of all extents so far.
    pub(crate) fn next_id(&self) -> ExtentId {
        ExtentId { epoch: self.epoch, counter: self.next.fetch_add(1, Ordering::SeqCst) }
    }

    /// The id that this start gave to its first extent, or to a later one.
    #[cfg(test)]
    pub(crate) fn of_this_start(&self, number: u64) -> ExtentId {
        let first = self.next.load(Ordering::Relaxed) >> 32 << 32;
        ExtentId { epoch: self.epoch, counter: first + number }
    }

    /// Fails if new extents would be refused now.
    pub(crate) fn admit(&self) -> Result<(), DriveError> {
        let members = self.drives.members();
        members.admit(WriteClass::Normal)?;
        if self.headroom() > 0 && !members.are_enough(|pool| pool.room() >= self.headroom()) {
            return Err(DriveError::Full);
        }
        self.cluster().map_or(Ok(()), |cluster| self.admit_in(&cluster.view()))
    }

    /// The free bytes of each drive that only urgent writers may use. A cluster's nodes have their own.
    pub(crate) fn headroom(&self) -> u64 {
        self.headroom.load(Ordering::Relaxed)
    }

    pub(crate) fn set_headroom(&self, bytes: u64) {
        self.headroom.store(bytes, Ordering::Relaxed);
    }

    /// The geometry that a pack would get if all drives had room; `None` if nothing can be written.
    pub(crate) fn pack_geometry(&self) -> Option<Geometry> {
        Some(self.targets().ok()?.widest())
    }

    /// Whether all drives are in service, and none is joining or leaving.
    pub(crate) fn has_all_drives(&self) -> bool {
        match self.cluster().map(|cluster| cluster.view()) {
            Some(view) => {
                view.topology.is_formed
                    && view.drives.values().all(|it| it.is_serving && !it.is_draining)
            }
            None => self.drives.members().is_stable(),
        }
    }

    /// Where shards may go now.
    pub(crate) fn targets(&self) -> Result<Targets, DriveError> {
        if let Some(cluster) = self.cluster() {
            return self.targets_with(&cluster.view(), &[]);
        }
        let members = self.drives.members();
        let (parity, all) = (members.parity(), members.target_slots().collect::<Vec<_>>());
        let open = all.iter().filter_map(|slot| self.drives.get(*slot));
        let roomy = open.filter(|drive| drive.accepts_shards());
        let rooms = roomy.map(|drive| (drive.slot(), drive.free_bytes())).collect();
        // Last, because the parity is too low if drives have failed meanwhile.
        members.may_write()?;
        Ok(Targets::new(parity, all, rooms, &self.limits))
    }

    /// Whether somebody is still reading the extent. Code that releases extents must check this,
    /// after waiting for all readers that may not have their leases yet.
    pub(crate) fn is_leased(&self, extent: ExtentId) -> bool {
        self.leases.is_held(extent)
    }

    /// Gives back the space of extents that no row refers to.
    pub(crate) async fn release(&self, extents: &[ExtentId]) -> Result<(), DriveError> {
        if self.drives.members().away().next().is_some() {
            let mut missed = lock(&self.missed);
            let room = MISSED_MAX - missed.len();
            missed.extend(extents.iter().take(room));
        }
        for drive in self.drives.serving() {
            self.unless_alone(&*drive, drive.release(extents).await)?;
        }
        Ok(())
    }

    /// Releases on a drive that has returned what was released without it.
    pub(crate) async fn catch_up(&self, drive: &dyn Drive) {
        let is_last = self.drives.members().away().next().is_none();
        let missed = if is_last {
            std::mem::take(&mut *lock(&self.missed))
        } else {
            lock(&self.missed).clone()
        };
        for some in missed.chunks(self.limits.sweep_rows as usize) {
            // An error fails the drive.
            let _ = drive.release(some).await;
        }
    }

    /// Makes durable where extents are, and which were released.
    pub(crate) async fn checkpoint(&self) -> Result<(), DriveError> {
        let drives = self.drives.serving();
        let all: Vec<_> = drives.iter().map(|drive| drive.checkpoint()).collect();
        drives
            .iter()
            .zip(join_all(all).await)
            .try_for_each(|(drive, done)| self.unless_alone(&**drive, done))
    }

    /// One of several drives holds nobody up: it is searched for what it missed when it is opened.
    fn unless_alone(
        &self,
        drive: &dyn Drive,
        done: Result<(), DriveError>,
    ) -> Result<(), DriveError> {
        if let (Err(error), true) = (&done, self.drives.is_many()) {
            tracing::debug!(%error, slot = drive.slot(), "a drive has missed a release");
            return Ok(());
        }
        done
    }

    /// The bytes that all shards take.
    pub(crate) fn live_bytes(&self) -> u64 {
        self.drives.serving().iter().map(|drive| drive.live_bytes()).sum()
    }

    pub(crate) fn census(&self) -> MutexGuard<'_, Census> {
        lock(&self.census)
    }

    /// Whether the census holds for the drives as they are now.
    pub(crate) fn is_counted(&self) -> bool {
        !self.needs_count.load(Ordering::SeqCst)
            && self.census().stamp == Some(self.drives.members().stamp())
    }

    /// Whether all copies of the metadata were read since the drives last changed.
    pub(crate) fn is_metadata_verified(&self) -> bool {
        self.census().metadata_verified == Some(self.drives.members().stamp())
    }

    /// Something is not as it was counted.
    pub(crate) fn count_again(&self) {
        self.needs_count.store(true, Ordering::SeqCst);
    }

    pub(crate) fn begin_count(&self) {
        if !self.is_counted() {
            self.census().stamp = None;
            self.needs_count.store(false, Ordering::SeqCst);
        }
    }

    /// Asks for another count as soon as one of the extents that are being written gets its row.
    pub(crate) fn doubt_unfinished(&self) {
        self.doubtful_before.fetch_max(self.next.load(Ordering::SeqCst), Ordering::SeqCst);
    }

    /// An extent has got its row.
    pub(crate) fn committed(&self, extent: ExtentId) {
        if self.is_doubtful(extent) {
            self.count_again();
        }
    }

    /// Whether the drives have changed since an extent of this start was begun.
    fn is_doubtful(&self, extent: ExtentId) -> bool {
        extent.counter < self.doubtful_before.load(Ordering::SeqCst)
    }

    fn note_request(&self) {
        // Read first, so that cores do not take the line of the cache from each other.
        if !self.had_request.load(Ordering::Relaxed) {
            self.had_request.store(true, Ordering::Relaxed);
        }
    }

    /// Whether anybody has begun to read or write since the last call.
    pub(crate) fn is_in_demand(&self) -> bool {
        self.had_request.swap(false, Ordering::Relaxed)
    }
}
