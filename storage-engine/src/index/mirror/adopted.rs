//! Copies that a clean stop left identical, and that a start uses without writing them again.
//!
//! Any of them may have rotted since, and [`crate::index::pages`] believes the first bytes that it
//! sees. So a page that does not match its parent is repaired from another copy, and the copies are
//! compared only after the first one has passed a full check. A copy that differs is dropped and
//! written again. Its drive stays in service, as it would have if the start had replaced the copy.

use std::io::{self, IoSlice};
use std::path::PathBuf;
use std::sync::Arc;

use redb::ReadableTableMetadata;

use super::{Copy, Mirror};
use crate::format::roster::Slot;
use crate::index::files::Place;
use crate::index::{Index, IndexError, IndexOptions, IndexWriter, OpenIndexError, TableId};
use crate::ports::{FileSystem, OpenMode};
use crate::sync::lock;

/// A copy of an index on a drive.
pub(crate) struct IndexCopy {
    pub(crate) slot: Slot,
    pub(crate) file_system: Arc<dyn FileSystem>,
    pub(crate) path: PathBuf,
}

impl Index {
    /// Like [`Self::open_checked`], on one or more identical copies. The stop has flushed them, so
    /// their cached pages are kept until they are checked.
    pub(crate) fn adopt(
        copies: &[IndexCopy],
        options: &IndexOptions,
        check_max: u64,
    ) -> Result<(Self, IndexWriter), OpenIndexError> {
        let mut opened = Vec::new();
        for IndexCopy { slot, file_system, path } in copies {
            let place = Place::new(file_system, path);
            place.remove_replacement();
            let file = file_system.open(path, OpenMode::ReadWrite).map_err(OpenIndexError::Io)?;
            opened.push(Copy { file, place, slot: Some(*slot), is_whole: true });
        }
        let mirror = Mirror { is_adopted: true, ..Mirror::new(opened) };
        Self::open_mirror(Arc::new(mirror), options, check_max)
    }

    /// How many rows a table had at the last checkpoint. Reads none of them.
    pub(crate) fn stored_rows(&self, table: TableId) -> Result<u64, IndexError> {
        self.shared().snapshot().base.table(table)?.len().map_err(IndexError::read)
    }
}

impl Mirror {
    pub(crate) fn is_adopted(&self) -> bool {
        self.is_adopted
    }

    /// Reads from the first copy whose bytes are intact, and repairs the copies before it. Returns
    /// whether there is one.
    pub(in crate::index) fn read_intact(
        &self,
        buffer: &mut [u8],
        offset: u64,
        is_intact: impl Fn(&[u8]) -> bool,
    ) -> bool {
        // A write between the read and the note would leave an outdated checksum.
        let _writes_wait = lock(&self.writing);
        let copies = self.copies.load_full();
        let Some(intact) = copies.iter().position(|copy| {
            copy.is_whole && copy.file.read_exact_at(buffer, offset).is_ok() && is_intact(buffer)
        }) else {
            return false;
        };
        copies[..intact].iter().for_each(|copy| self.repair(copy, buffer, offset));
        self.pages.note(offset, buffer);
        true
    }

    /// Drops the copies that differ from the first one, which must have passed a check. Blocks.
    pub(crate) fn compare_copies(&self, goes_on: impl Fn() -> bool) -> io::Result<()> {
        self.read_copies(goes_on, |copy, _| self.drop_differing(copy))
    }

    /// Overwrites a corrupt page. The copy is kept if possible, because it may be the only one in
    /// which some other page is intact.
    fn repair(&self, copy: &Copy, page: &[u8], offset: u64) {
        let written = copy.file.write_all_at(&mut [IoSlice::new(page)], offset);
        if written.and_then(|()| copy.file.sync_data()).is_err() {
            return self.drop_differing(copy);
        }
        let index_file = copy.place.path.display();
        tracing::warn!(%index_file, offset, "a corrupt index page was repaired: check the drive");
    }

    fn drop_differing(&self, dropped: &Copy) {
        let index_file = dropped.place.path.display();
        tracing::warn!(%index_file, "the copies of an index differ; this one is written again");
        self.leave_where(|copy| Arc::ptr_eq(&copy.file, &dropped.file));
    }
}
