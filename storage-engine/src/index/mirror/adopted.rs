//! Copies that hold the same commit, and that a start uses without writing them again.
//!
//! Any of them may have rotted since, and [`crate::index::pages`] believes the first bytes that it
//! sees. So a page that does not match its parent is repaired from another copy, and the copies are
//! compared only after the first one has passed a full check. Pages that differ are then overwritten.
//! They need not be corrupt: an interrupted checkpoint leaves other unused pages in each copy.

use std::io::{self, IoSlice};
use std::path::PathBuf;
use std::sync::Arc;

use super::{Copy, Mirror, Mismatch};
use crate::format::roster::Slot;
use crate::index::files::{Place, sync_parent};
use crate::index::open::settle_header;
use crate::index::tree::{HEADER_LEN, current_slot};
use crate::index::{Index, IndexError, IndexOptions, IndexWriter, OpenIndexError, TableId};
use crate::limits::PAGE_LEN;
use crate::ports::{FileSystem, OpenMode};
use crate::sync::lock;

/// A copy of an index on a drive.
pub(crate) struct IndexCopy {
    pub(crate) slot: Slot,
    pub(crate) file_system: Arc<dyn FileSystem>,
    pub(crate) path: PathBuf,
}

/// Identifies the contents of an index file.
#[derive(PartialEq, Eq)]
pub(crate) struct LastCommit {
    pub(crate) file_len: u64,
    slot: Vec<u8>,
}

impl IndexCopy {
    /// Makes the file and its name durable, and reads its header. `None` after any error. Blocks.
    pub(crate) fn last_commit(&self) -> Option<LastCommit> {
        let file = self.file_system.open(&self.path, OpenMode::ReadWrite).ok()?;
        settle_header(&*file).ok()?;
        sync_parent(&self.file_system, &self.path).ok()?;
        let mut header = [0; HEADER_LEN];
        file.read_exact_at(&mut header, 0).ok()?;
        Some(LastCommit { file_len: file.len().ok()?, slot: current_slot(&header)?.to_vec() })
    }
}

impl Index {
    /// Like [`Self::open_checked`], on flushed copies with the same commit. Their cached pages are
    /// kept until they are checked.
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

    /// About how many rows a table had at the last checkpoint. Reads none of them.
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
        for copy in &copies[..intact] {
            self.report_corruption(copy, offset);
            self.repair(copy, buffer, offset);
        }
        self.pages.note(offset, buffer);
        true
    }

    /// Makes all copies equal to the first one, which must have passed a check. Blocks.
    pub(crate) fn compare_copies(&self, goes_on: impl Fn() -> bool) -> io::Result<()> {
        self.read_copies(goes_on, |copy, Mismatch { offset, expected, is_corrupt, .. }| {
            if is_corrupt {
                self.report_corruption(copy, offset);
            }
            // Nothing here verifies the header, and redb writes it to all copies when it opens them.
            let skipped = if offset == 0 { PAGE_LEN.min(expected.len()) } else { 0 };
            self.repair(copy, &expected[skipped..], offset + skipped as u64);
        })
    }

    /// Hands over the drives with repaired pages. Each counts as an error until `request_scrub` returns.
    pub(crate) fn drain_corrupt(&self, request_scrub: impl Fn(Slot)) {
        let slots = lock(&self.corrupt).clone();
        for slot in slots {
            request_scrub(slot);
            lock(&self.corrupt).remove(&slot);
        }
    }

    fn report_corruption(&self, copy: &Copy, offset: u64) {
        if copy.slot.is_some_and(|slot| lock(&self.corrupt).insert(slot)) {
            let index_file = copy.place.path.display();
            tracing::warn!(%index_file, offset, "a corrupt index page is repaired: check the drive");
        }
    }

    /// Overwrites the pages that differ. The copy is kept if possible, because
    /// it may be the only one in which some other page is intact. Equal pages are not written, since a
    /// power cut could tear them.
    fn repair(&self, copy: &Copy, bytes: &[u8], offset: u64) {
        let mut found = [0; PAGE_LEN];
        let written =
            (offset..).step_by(PAGE_LEN).zip(bytes.chunks(PAGE_LEN)).try_for_each(|(at, page)| {
                let is_equal = copy.file.read_exact_at(&mut found, at).is_ok() && found == *page;
                if is_equal {
                    Ok(())
                } else {
                    copy.file.write_all_at(&mut [IoSlice::new(page)], at)
                }
            });
        if written.and_then(|()| copy.file.sync_data()).is_err() {
            self.drop_differing(copy);
        }
    }

    fn drop_differing(&self, dropped: &Copy) {
        let index_file = dropped.place.path.display();
        tracing::warn!(%index_file, "the copies of an index differ; this one is written again");
        self.leave_where(|copy| Arc::ptr_eq(&copy.file, &dropped.file));
    }
}
