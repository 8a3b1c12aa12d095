//! Checking an index that is in use, on an *image*: its file as it was between two checkpoints.
//!
//! That is what a crash would have left, so [`super::check`] can read it. Checkpoints go on
//! meanwhile: a page is saved before it is first overwritten, in a file without a name.

use std::io::{self, IoSlice};
use std::path::Path;
use std::sync::{Arc, Mutex};

use roaring::RoaringTreemap;

use super::database::Base;
use super::error::OpenIndexError;
use super::mirror::Mirror;
use super::open::{IndexOptions, check_file, replace, with_suffix};
use super::shared::{Index, Phase, Snapshot};
use crate::limits::PAGE_LEN;
use crate::ports::{File, FileSystem};
use crate::sync::lock;

const PAGE: u64 = PAGE_LEN as u64;
/// A check reads each leaf only once or twice, so it needs a cache only for the pages above them.
const CACHE_BYTES: usize = 1 << 20;

impl Index {
    /// Reads its whole file at `path` from the device, and verifies every page. Ends with an error
    /// of the kind `Interrupted` when `goes_on` says no. Blocks.
    pub(crate) fn check(
        &self,
        (fs, path): (&Arc<dyn FileSystem>, &Path),
        goes_on: impl Fn() -> bool + Send + Sync + 'static,
    ) -> Result<(), OpenIndexError> {
        let image = self.image(fs, &with_suffix(path, ".old.tmp"), Box::new(goes_on));
        let options = IndexOptions { cache_bytes: CACHE_BYTES, ..self.options().clone() };
        check_file(Arc::new(image.map_err(OpenIndexError::Io)?), &options).map(drop)
    }

    fn image(&self, fs: &Arc<dyn FileSystem>, path: &Path, goes_on: GoesOn) -> io::Result<Image> {
        let file = replace(fs, path)?;
        fs.remove_file(path)?;
        let (mirror, _no_checkpoint) = (Arc::clone(self.mirror()), self.shared().store());
        if matches!(*self.shared().phase(), Phase::Failed | Phase::Closed) {
            return Err(io::Error::other("its last checkpoint has failed"));
        }
        mirror.drop_cache()?;
        let pages = Mutex::new(Some(RoaringTreemap::new()));
        let saved = Arc::new(SavedPages { file, len: mirror.len()?, pages });
        mirror.save_in(&saved);
        Ok(Image { mirror, saved, goes_on })
    }

    /// Lets all further reads and checkpoints fail: it is damaged, and nobody knows in which rows.
    pub(crate) fn condemn(&self) {
        let shared = self.shared();
        let mut store = shared.store();
        store.state.fence();
        store.database = None;
        let mut phase = shared.phase();
        *phase = Phase::Closed;
        shared.publish(&phase, |now| Snapshot::over(Base::damaged(&now.base), now));
    }
}

/// The pages of an image that the index has overwritten since, each at its own offset.
#[derive(Debug)]
pub(super) struct SavedPages {
    file: Arc<dyn File>,
    /// The length of the image.
    len: u64,
    /// `None` once one could not be saved: the image is lost, and the index goes on.
    pages: Mutex<Option<RoaringTreemap>>,
}

impl SavedPages {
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
}

type GoesOn = Box<dyn Fn() -> bool + Send + Sync>;

struct Image {
    mirror: Arc<Mirror>,
    saved: Arc<SavedPages>,
    goes_on: GoesOn,
}

impl std::fmt::Debug for Image {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.saved.fmt(f)
    }
}

impl File for Image {
    fn read_exact_at(&self, mut buffer: &mut [u8], mut offset: u64) -> io::Result<()> {
        if !(self.goes_on)() {
            return Err(io::ErrorKind::Interrupted.into());
        }
        // A write that would save one of these pages waits meanwhile.
        let guard = lock(&self.saved.pages);
        let pages = guard.as_ref().ok_or_else(|| io::Error::other("a page could not be saved"))?;
        while !buffer.is_empty() {
            let left = usize::try_from(PAGE - offset % PAGE).unwrap_or(PAGE_LEN);
            let (piece, rest) = buffer.split_at_mut(left.min(buffer.len()));
            let is_saved = pages.contains(offset / PAGE);
            let file: &dyn File = if is_saved { &*self.saved.file } else { &*self.mirror };
            file.read_exact_at(piece, offset)?;
            (buffer, offset) = (rest, offset + piece.len() as u64);
        }
        Ok(())
    }

    fn try_read_at(&self, _: &mut [u8], _: u64) -> io::Result<usize> {
        Ok(0)
    }

    fn len(&self) -> io::Result<u64> {
        Ok(self.saved.len)
    }

    fn write_all_at(&self, _: &mut [IoSlice<'_>], _: u64) -> io::Result<()> {
        Err(io::ErrorKind::PermissionDenied.into())
    }

    fn set_len(&self, _: u64) -> io::Result<()> {
        Err(io::ErrorKind::PermissionDenied.into())
    }

    fn sync_data(&self) -> io::Result<()> {
        Ok(())
    }

    fn drop_cache(&self) -> io::Result<()> {
        Ok(())
    }
}
