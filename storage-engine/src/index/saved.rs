//! The pages of an [image](super::image) that its index has overwritten since.

use std::io::{self, IoSlice};
use std::sync::{Arc, Mutex};

use roaring::RoaringTreemap;

use crate::limits::PAGE_LEN;
use crate::ports::File;
use crate::sync::lock;

const PAGE: u64 = PAGE_LEN as u64;

/// Each lies at its own offset in a file that has holes elsewhere.
#[derive(Debug)]
pub(super) struct SavedPages {
    file: Arc<dyn File>,
    /// The length of the image.
    pub(super) len: u64,
    /// `None` once one could not be saved: the image is lost, and the index goes on.
    pages: Mutex<Option<RoaringTreemap>>,
}

impl SavedPages {
    pub(super) fn new(file: Arc<dyn File>, len: u64) -> Self {
        Self { file, len, pages: Mutex::new(Some(RoaringTreemap::new())) }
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
            read(&mut bytes, page * PAGE)?;
            self.file.write_all_at(&mut [IoSlice::new(&bytes)], page * PAGE)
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
            let file = if pages.contains(offset / PAGE) { &*self.file } else { index };
            file.read_exact_at(piece, offset)?;
            (buffer, offset) = (rest, offset + piece.len() as u64);
        }
        Ok(())
    }
}
