//! The pages of an [image](super::image) that its index has overwritten since.

use std::io::{self, IoSlice};
use std::sync::{Arc, Mutex};

use roaring::RoaringTreemap;

use crate::limits::PAGE_LEN;
use crate::ports::File;
use crate::sync::lock;

const PAGE: u64 = PAGE_LEN as u64;

/// Says whether something may go on.
pub(super) type GoesOn = Box<dyn Fn() -> bool + Send + Sync>;

/// Each lies at its own offset in a file that has holes elsewhere.
pub(super) struct SavedPages {
    /// `None` if it could not be created. As long as no page changes, none is needed.
    file: Option<Arc<dyn File>>,
    has_room: GoesOn,
    /// The length of the image.
    pub(super) len: u64,
    /// `None` once one could not be saved: the image is lost, and the index goes on.
    pages: Mutex<Option<RoaringTreemap>>,
}

impl std::fmt::Debug for SavedPages {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.file.fmt(f)
    }
}

impl SavedPages {
    pub(super) fn new(file: Option<Arc<dyn File>>, has_room: GoesOn, len: u64) -> Self {
        Self { file, has_room, len, pages: Mutex::new(Some(RoaringTreemap::new())) }
    }

    /// Saves the pages of a range that is about to change.
    pub(super) fn save(
        &self,
        (offset, len): (u64, u64),
        read: impl Fn(&mut [u8], u64) -> io::Result<()>,
    ) {
        let (mut guard, mut bytes) = (lock(&self.pages), [0; PAGE_LEN]);
        let Some(pages) = &mut *guard else { return };
        let all = offset / PAGE..offset.saturating_add(len).min(self.len).div_ceil(PAGE);
        let saved = all.filter(|page| pages.insert(*page)).try_for_each(|page| {
            let file = self.file.as_ref().filter(|_| (self.has_room)());
            read(&mut bytes, page * PAGE)?;
            file.ok_or(io::ErrorKind::StorageFull)?
                .write_all_at(&mut [IoSlice::new(&bytes)], page * PAGE)
        });
        if saved.is_err() {
            *guard = None;
        }
    }

    /// Reads from the image: the pages that are not saved are still in the `index`.
    pub(super) fn read(
        &self,
        index: &dyn File,
        mut buffer: &mut [u8],
        mut offset: u64,
    ) -> io::Result<()> {
        // A write that would save one of these pages waits meanwhile.
        let guard = lock(&self.pages);
        let pages = guard.as_ref().ok_or_else(|| io::Error::other("a page could not be saved"))?;
        while !buffer.is_empty() {
            let left = usize::try_from(PAGE - offset % PAGE).unwrap_or(PAGE_LEN);
            let (piece, rest) = buffer.split_at_mut(left.min(buffer.len()));
            let saved = self.file.as_deref().filter(|_| pages.contains(offset / PAGE));
            saved.unwrap_or(index).read_exact_at(piece, offset)?;
            (buffer, offset) = (rest, offset + piece.len() as u64);
        }
        Ok(())
    }
}
