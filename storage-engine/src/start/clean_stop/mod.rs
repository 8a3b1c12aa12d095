//! Lets a start reuse what a healthy store of several drives knew when it was stopped: which copies
//! of the indexes are identical, and that every extent has all its shards (decision 45).
//!
//! ```text
//! stop    all indexes checkpointed and closed ─► a record on each drive
//! start   take: read, remove, compare with the files ─► accept: all drives agree
//!         ─► indexes open on all their copies ─► the WAL has nothing new ─► restore the count
//! ```
//!
//! If a step fails, the start continues as after a crash. The records never decide which commands
//! or shards exist: the WAL and the segments are searched for new batches either way.

mod digest;
mod write;

use std::collections::BTreeMap;

use coffer_types::GroupId;

use super::Member;
use crate::background::keepers;
use crate::drive::layout::{self, DrivePaths};
use crate::drive::members::Members;
use crate::drive::pool::SegmentPool;
use crate::drive::shards::ShardIndex;
use crate::extents::{Census, Redundancy, Tally};
use crate::format::clean_stop::{StopRecord, StopSummary};
use crate::format::roster::Slot;
use crate::planted::{Planted, PlantedBug};
use crate::ports::FileSystem;
use crate::store::Store;

pub(super) use write::Draft;

const FILE_NAME: &str = "clean.stop";

/// The records of all drives, from the same stop.
pub(super) struct CleanStop {
    summary: StopSummary,
    records: BTreeMap<Slot, StopRecord>,
}

/// Removes a drive's record durably, and returns it if the files are as it describes them. The
/// drive must be locked, and its indexes not yet open: opening changes them. Blocks.
pub(super) fn take(
    fs: &dyn FileSystem,
    paths: &DrivePaths,
    planted: Planted,
) -> Option<StopRecord> {
    let path = paths.indexes().join(FILE_NAME);
    let bytes = layout::read_small(fs, &path).ok()?;
    fs.remove_file(&path).and_then(|()| fs.sync_dir(&paths.indexes())).ok()?;
    let record = StopRecord::parse(&bytes).ok()?;
    let is_current = digest::of_files(fs, paths, &record).ok()? == record.files_digest;
    (is_current || planted.is(PlantedBug::StaleStopRecordTrusted)).then_some(record)
}

impl CleanStop {
    /// `None` unless every drive is there, with a record of the same stop and all its segments.
    pub(super) fn accept(
        records: BTreeMap<Slot, StopRecord>,
        members: &Members,
        drives: &[Member],
    ) -> Option<Self> {
        let stop = Self { summary: records.values().next()?.summary, records };
        let is_valid = stop.matches_members(members)
            && drives.iter().all(|drive| stop.matches_drive(&drive.pool, &drive.shards));
        is_valid.then_some(stop)
    }

    pub(super) fn has_copy(&self, slot: Slot, group: GroupId) -> bool {
        self.records.get(&slot).is_some_and(|record| record.has_copy_of(group))
    }

    /// Publishes the count of the last run, unless the start has found something new since
    /// [`Self::accept`]. Returns whether it did. No request or background job may have begun. Blocks.
    pub(super) fn restore(&self, store: &Store) -> bool {
        let members = store.drives().members().clone();
        // Taken first, so that a drive that fails from here on invalidates the count.
        let stamp = members.stamp();
        let drives = store.drives().serving();
        let is_valid = self.matches_members(&members)
            && drives.iter().all(|drive| self.matches_drive(drive.pool(), drive.shards()))
            && keepers::have_all(store);
        if !is_valid {
            return false;
        }
        let Ok(extents) = store.stored_extents() else { return false };
        for drive in &drives {
            if drive.shards().set_reconciled(self.records[&drive.slot()].reconciled).is_err() {
                return false;
            }
        }
        let StopSummary { has_work, objects, bytes, .. } = self.summary;
        let full = Tally { objects, extents, bytes };
        *store.extents().census() = Census {
            stamp: Some(stamp),
            redundancy: Redundancy { full, ..Redundancy::default() },
            // No drive may leave before a real count has shown that no row names it.
            named: members.roster.slots().collect(),
            has_work,
            is_restored: true,
            ..Census::default()
        };
        true
    }

    fn matches_members(&self, members: &Members) -> bool {
        members.is_stable() && members.parity() == self.summary.parity
    }

    fn matches_drive(&self, pool: &SegmentPool, shards: &ShardIndex) -> bool {
        self.records.get(&pool.slot()).is_some_and(|record| {
            record.summary == self.summary
                && (digest::of_segments(pool, shards) == Some(record.segments_digest)
                    || pool.planted().is(PlantedBug::StaleStopRecordTrusted))
        })
    }
}
