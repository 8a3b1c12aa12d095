//! Writes the records of a clean stop. Everything here blocks.

use std::io;
use std::sync::Arc;

use coffer_types::WriterEpoch;

use super::{FILE_NAME, digest};
use crate::background::keepers;
use crate::drive::{LocalDrive, layout};
use crate::format::clean_stop::{StopRecord, StopSummary};
use crate::index::Index;
use crate::model::all_groups;
use crate::ports::{File, FileSystem, OpenMode};
use crate::store::Store;

/// The records as far as they have to be collected while the indexes are open.
pub(in crate::start) struct Draft(Vec<(Arc<LocalDrive>, StopRecord)>);

impl Draft {
    /// `None` unless the store is healthy. All its tasks must have ended.
    pub(in crate::start) fn of(store: &Store) -> Option<Self> {
        if !is_healthy(store) {
            return None;
        }
        let census = store.extents().census().clone();
        let summary = StopSummary {
            id: store.rand().next_u64(),
            parity: store.drives().members().parity(),
            has_work: census.has_work,
            objects: census.redundancy.full.objects,
            bytes: census.redundancy.full.bytes,
        };
        let mut records = Vec::new();
        for drive in store.drives().serving() {
            let segments_digest = digest::of_segments(drive.pool(), drive.shards())?;
            // An interrupted move may have left shards of a deleted extent of any epoch.
            let reconciled =
                if census.has_begun_moves { WriterEpoch(0) } else { drive.shards().reconciled() };
            let record =
                StopRecord { summary, groups: 0, files_digest: 0, segments_digest, reconciled };
            records.push((drive, record));
        }
        Some(Self(records))
    }

    /// Writes the records. Every index must have been checkpointed and closed without an error.
    pub(in crate::start) fn write(self, store: &Store) -> io::Result<()> {
        let fs = &*store.world().file_system;
        all_groups().try_for_each(|group| store.index(group).mirror().sync_data())?;
        if !is_healthy(store) {
            return Err(io::Error::other("a drive has failed or filled up during the stop"));
        }
        for (drive, mut record) in self.0 {
            drive.shards().index().mirror().sync_data()?;
            check_copy(fs, &drive, drive.shards().index())?;
            for group in all_groups() {
                if store.index(group).mirror().slots().contains(&drive.slot()) {
                    check_copy(fs, &drive, store.index(group))?;
                    record.groups |= 1 << group.0;
                }
            }
            record.files_digest = digest::of_files(fs, drive.paths(), &record)?;
            let drive_fs = &*drive.pool().world().file_system;
            layout::replace_file(drive_fs, &drive.paths().indexes(), FILE_NAME, &record.encode())?;
        }
        Ok(())
    }
}

/// In a cluster the count is the leader's, and other nodes go on while this one is stopped.
fn is_healthy(store: &Store) -> bool {
    let census = store.extents().census().clone();
    store.cluster().is_none()
        && store.drives().members().is_stable()
        && store.is_settled()
        && store.extents().is_counted()
        && census.redundancy.is_full()
        && !census.lacks_room
        && keepers::have_all(store)
}

/// Fails unless the file on a drive has all of the index. It may have been replaced while open.
fn check_copy(fs: &dyn FileSystem, drive: &LocalDrive, index: &Index) -> io::Result<()> {
    let path = drive.paths().index(&index.options().name);
    let file = fs.open(&path, OpenMode::Read)?;
    let status = index.status();
    let is_current = status.active.rows + status.frozen.rows == 0
        && index.mirror().damage().is_none()
        && digest::of_index(&*file)? == digest::of_index(&*index.mirror())?;
    if is_current {
        return Ok(());
    }
    Err(io::Error::other(format!("{} is not up to date", path.display())))
}
