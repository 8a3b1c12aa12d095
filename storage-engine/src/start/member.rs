//! Loading one drive: its segments and its drive index. Everything here blocks.

use std::path::PathBuf;
use std::sync::Arc;

use super::loss::{self, Loss};
use super::{StartReport, clean_stop, refused};
use crate::drive::bulk::scan;
use crate::drive::health::DriveHealth;
use crate::drive::layout::{DrivePaths, OpenedDrive};
use crate::drive::pool::SegmentPool;
use crate::drive::shards::{OpenedShards, ShardIndex, ShardIndexError};
use crate::error::OpenError;
use crate::format::clean_stop::StopRecord;
use crate::format::roster::Slot;
use crate::format::segment::Stream;
use crate::index::IndexCopy;
use crate::limits::Limits;
use crate::planted::PlantedBug;
use crate::ports::World;

/// A drive whose writers have not started.
pub(crate) struct Member {
    pub(crate) pool: Arc<SegmentPool>,
    pub(crate) shards: Arc<ShardIndex>,
}

/// How a drive is loaded.
#[derive(Clone, Copy)]
pub(super) struct LoadMember<'a> {
    pub(super) world: &'a World,
    pub(super) limits: &'a Limits,
    pub(super) drive_index: DriveIndex,
    pub(super) only_checks: bool,
}

/// What to do with the file of a drive index.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum DriveIndex {
    /// Open it as after a crash.
    Recover,
    /// Open it as a clean stop left it.
    Adopt,
    /// Replace it by reading all segments.
    Rebuild,
}

impl LoadMember<'_> {
    /// Takes the record of a clean stop from a drive. If there is one, the drive index is adopted.
    pub(super) fn after_stop(mut self, paths: &DrivePaths) -> (Self, Option<StopRecord>) {
        if self.only_checks {
            return (self, None);
        }
        let record = clean_stop::take(&*self.world.file_system, paths, self.limits.planted);
        if record.is_some() && self.drive_index == DriveIndex::Recover {
            self.drive_index = DriveIndex::Adopt;
        }
        (self, record)
    }

    /// Also returns whether the drive index is empty, and the loss that the old one has proved.
    pub(super) fn unscanned(
        self,
        drive: OpenedDrive,
        slot: Slot,
        accept_loss: bool,
        report: &mut StartReport,
    ) -> Result<(Member, bool, Option<Loss>), OpenError> {
        let Self { limits, drive_index, only_checks, .. } = self;
        let health = DriveHealth::default();
        let folder = drive.folder.watched(self.world, &health, &drive.lock);
        let world = World { file_system: Arc::new(folder), ..self.world.clone() };
        make_folders(&world, &drive.paths)?;
        let pool = SegmentPool::open(&world, &drive, limits, health);
        let pool = pool.map_err(|error| refused(&error))?.seated(slot, drive.lock);
        let pool = Arc::new(pool.on_device(self.world.file_system.device(drive.paths.root())));
        pool.reserve_bytes(limits.reserve_bytes());
        if !only_checks {
            // On a copy-on-write file system even opening an index takes space.
            pool.keep_checkpoint_room();
        }
        let (shards, loss) =
            OpenShards { pool: &pool, limits, drive_index, accept_loss, only_checks }
                .run(report)?;
        Ok((Member { pool, shards: shards.index }, shards.rebuild.is_some(), loss))
    }

    /// Loads one of several drives. What it has lost is for the mover to find.
    pub(super) fn scanned(
        self,
        drive: OpenedDrive,
        slot: Slot,
        report: &mut StartReport,
    ) -> Result<Member, OpenError> {
        let mut own = StartReport { formatted: drive.formatted, ..StartReport::default() };
        report.mended.extend(drive.mended.clone());
        let (member, ..) = self.unscanned(drive, slot, true, &mut own)?;
        let Member { pool, shards } = &member;
        let root = pool.paths().root().display();
        report
            .rebuilt_indexes
            .extend(own.rebuilt_indexes.iter().map(|it| format!("{it} of {root}")));
        if !self.limits.planted.is(PlantedBug::ReturnedDriveBelieved) {
            shards.doubt_all().map_err(|error| refused(&error))?;
        }
        let found = scan::streams(pool, shards, &[Stream::Log, Stream::Bulk]);
        pool.release(&found.map_err(|error| refused(&error))?.unused);
        let cut_off = list_cut_off(&member).map_err(|error| refused(&error))?;
        if cut_off > 0 {
            tracing::warn!(
                drive = %root,
                shards = cut_off,
                "segment files are truncated; the damaged shards will be rebuilt from other drives"
            );
        }
        if !self.only_checks {
            shards.set_filled().map_err(|error| refused(&error))?;
        }
        Ok(member)
    }
}

/// Lists the shards as damaged that lie past the end of a truncated file, and returns their number.
/// All shards of a file without a header are listed too, but not counted: they may be intact.
pub(super) fn list_cut_off(Member { pool, shards }: &Member) -> Result<u64, ShardIndexError> {
    let mut cut_off = 0;
    for info in pool.segments().iter().filter(|info| info.missing > 0 || info.header.is_err()) {
        let Some(row) = shards.segment(info.id).filter(|row| row.live_records > 0) else {
            continue;
        };
        for (key, location) in shards.rows_in(info.id, row.generation)? {
            // Without a header nothing in the file is certain. The mover reads what is listed.
            if info.header.is_err() || location.offset + u64::from(location.len) > info.len {
                shards.note_damaged(key, &location)?;
                cut_off += u64::from(info.header.is_ok());
            }
        }
    }
    Ok(cut_off)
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

/// How the drive index is opened.
struct OpenShards<'a> {
    pool: &'a SegmentPool,
    limits: &'a Limits,
    drive_index: DriveIndex,
    accept_loss: bool,
    only_checks: bool,
}

impl OpenShards<'_> {
    /// Opens the drive index, or creates an empty one that has to be filled. Also returns the loss
    /// that the old file has proved, if there was one and it was accepted.
    fn run(&self, report: &mut StartReport) -> Result<(OpenedShards, Option<Loss>), OpenError> {
        let mut opened = match self.drive_index {
            DriveIndex::Recover => self.open()?,
            DriveIndex::Adopt => self.adopt()?,
            DriveIndex::Rebuild => self.anew()?,
        };
        let loss = loss::later_life(self.pool, &opened.index);
        if let Some(loss) = &loss {
            if !self.accept_loss {
                return Err(OpenError::Lost(loss.to_string()));
            }
            drop(opened);
            opened = self.anew()?;
        }
        if let Some(why) = opened.rebuild.as_ref().filter(|_| !report.formatted) {
            report.rebuilt_indexes.push(format!("shards: {why}; rebuilt by reading all segments"));
        }
        if let Some((last, _)) = opened.index.segments().last() {
            self.pool.number_after(*last);
        }
        opened.index.keep_in_use(&self.pool.segments()).map_err(|error| refused(&error))?;
        Ok((opened, loss))
    }

    fn path(&self) -> PathBuf {
        self.pool.paths().index("shards")
    }

    fn open(&self) -> Result<OpenedShards, OpenError> {
        let opened = ShardIndex::open(&self.pool.world().file_system, &self.path(), self.limits);
        opened.map_err(|error| refused(&error))
    }

    fn adopt(&self) -> Result<OpenedShards, OpenError> {
        let file_system = Arc::clone(&self.pool.world().file_system);
        // A drive index has one copy, which is always number 0.
        let copy = IndexCopy { slot: 0, file_system, path: self.path() };
        ShardIndex::adopt(&copy, self.limits).map_err(|error| refused(&error))
    }

    /// Creates a new drive index in place of the old one. A check then gives the old file its name
    /// back, and uses the new one as an open file without a name.
    fn anew(&self) -> Result<OpenedShards, OpenError> {
        let (fs, path) = (&self.pool.world().file_system, self.path());
        let was_there = fs.exists(&path).map_err(|error| refused(&error))?;
        if was_there {
            crate::index::set_aside(fs, &path).map_err(|error| refused(&error))?;
        }
        let opened = self.open()?;
        if was_there && self.only_checks {
            crate::index::put_back(fs, &path).map_err(|error| refused(&error))?;
        }
        Ok(opened)
    }
}
