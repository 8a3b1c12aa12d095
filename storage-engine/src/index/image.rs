//! Checking an index that is in use, on an *image*: its file as it was between two checkpoints.
//!
//! That is what a crash would have left, so [`super::check`] can read it. Checkpoints go on
//! meanwhile: a page is saved before it is first overwritten, in a file without a name.

use std::io::{self, IoSlice};
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use super::database::Base;
use super::error::OpenIndexError;
use super::files::{replace, with_suffix};
use super::mirror::Mirror;
use super::open::{IndexOptions, check_file};
use super::saved::{GoesOn, SavedPages};
use super::shared::{Index, Phase, Snapshot};
use crate::ports::{File, FileSystem};

/// A check reads each leaf only once or twice, so it needs a cache only for the pages above them.
const CACHE_BYTES: usize = 1 << 20;

impl Index {
    /// Reads its whole file at `path` from the device, and verifies every page. Ends with an error
    /// of the kind `Interrupted` when `goes_on` says no, and with another one if a page has to be
    /// saved while `has_room` says no. Blocks.
    pub(crate) fn check(
        &self,
        (fs, path): (&Arc<dyn FileSystem>, &Path),
        goes_on: impl Fn() -> bool + Send + Sync + 'static,
        has_room: impl Fn() -> bool + Send + Sync + 'static,
    ) -> Result<(), OpenIndexError> {
        let path = with_suffix(path, ".old.tmp");
        let file = replace(fs, &path).and_then(|file| fs.remove_file(&path).map(|()| file));
        let image = self.image(file.ok(), Box::new(goes_on), Box::new(has_room));
        let options = IndexOptions { cache_bytes: CACHE_BYTES, ..self.options().clone() };
        let image = image.map_err(OpenIndexError::Io)?;
        let copies = Arc::clone(&image.mirror);
        check_file(Arc::new(image), Some(copies), &options).map(drop)
    }

    fn image(
        &self,
        file: Option<Arc<dyn File>>,
        goes_on: GoesOn,
        has_room: GoesOn,
    ) -> io::Result<Image> {
        let _no_checkpoint = self.shared().store();
        let mirror = self.mirror();
        if matches!(*self.shared().phase(), Phase::Failed | Phase::Closed) {
            return Err(io::Error::other("its last checkpoint has failed"));
        }
        mirror.drop_cache()?;
        let saved = Arc::new(SavedPages::new(file, has_room, mirror.len()?));
        mirror.save_in(&saved);
        Ok(Image { mirror, saved, goes_on })
    }

    /// Sets it aside after a check has found damage, and lets all further reads and checkpoints fail.
    pub(crate) fn condemn(&self, why: &str) {
        let shared = self.shared();
        let mut store = shared.store();
        self.mirror().report_damage(why);
        store.state.fence();
        store.database = None;
        let mut phase = shared.phase();
        *phase = Phase::Closed;
        shared.publish(&phase, |now| Snapshot::over(Arc::new(Base::damaged(&now.base)), now));
    }
}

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
    fn read_exact_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<()> {
        if !(self.goes_on)() {
            return Err(io::ErrorKind::Interrupted.into());
        }
        self.mirror.checked_bytes.fetch_add(buffer.len() as u64, Ordering::Relaxed);
        self.saved.read(&*self.mirror, buffer, offset)
    }

    fn try_read_at(&self, _: &mut [u8], _: u64) -> io::Result<usize> {
        Ok(0)
    }

    fn prefetch(&self, range: Range<u64>) {
        self.mirror.prefetch(range);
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
