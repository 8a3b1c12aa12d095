//! Folders of the simulated disk as drives: each has a size and a speed, and fails by itself.

use std::collections::BTreeMap;
use std::io::{self, IoSlice};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use coffer_storage_engine::ports::{
    File, FileLock, FileSystem, FolderId, OpenMode, Overwrite, Space,
};

use crate::disk::Disk;

/// What is wrong with a drive.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fate {
    /// Its folder is not there, and open files give errors.
    Gone,
    /// Every call gives an I/O error.
    Dead,
    ReadOnly,
    /// Writes reach its cache, and flushes fail.
    Unflushed,
    /// Another program has filled its file system: no file grows. That is no failure.
    Full,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Call {
    Read,
    Write,
    /// A write that needs more space.
    Grow,
    Flush,
}

/// The fates of the drives that have one, by their folders.
#[derive(Clone, Debug)]
pub(crate) struct Fates(Arc<Mutex<BTreeMap<PathBuf, Fate>>>, Disk);

/// A number below `count` that stays the same for a drive: `/drive-0/seg` has that of `/drive-0`.
fn trait_of(path: &Path, count: u8) -> u8 {
    path.iter().nth(1).and_then(|it| it.as_encoded_bytes().last()).map_or(0, |it| it % count)
}

impl Fates {
    pub(crate) fn on(disk: &Disk) -> Self {
        Self(Arc::default(), disk.clone())
    }

    pub(crate) fn lock(&self) -> MutexGuard<'_, BTreeMap<PathBuf, Fate>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn of(&self, path: &Path) -> Option<Fate> {
        self.lock().iter().find(|(root, _)| path.starts_with(root)).map(|(_, fate)| *fate)
    }

    fn allow(&self, path: &Path, call: Call) -> io::Result<()> {
        if call == Call::Flush {
            self.1.delay(Duration::from_micros([0, 100, 0, 1_000][usize::from(trait_of(path, 4))]));
        }
        match self.of(path) {
            Some(Fate::Full) if call == Call::Grow => Err(io::ErrorKind::StorageFull.into()),
            Some(Fate::Gone) => Err(io::ErrorKind::NotFound.into()),
            Some(Fate::Dead) => Err(io::Error::other("the drive is dead")),
            Some(Fate::ReadOnly) if call != Call::Read => {
                Err(io::ErrorKind::ReadOnlyFilesystem.into())
            }
            Some(Fate::Unflushed) if call == Call::Flush => {
                Err(io::Error::other("the flush failed"))
            }
            _ => Ok(()),
        }
    }
}

#[derive(Debug)]
pub(crate) struct FatedFileSystem(pub(crate) Arc<dyn FileSystem>, pub(crate) Fates);

impl FatedFileSystem {
    fn below(&self, path: &Path, call: Call) -> io::Result<&dyn FileSystem> {
        self.1.allow(path, call).map(|()| &*self.0)
    }
}

impl FileSystem for FatedFileSystem {
    fn open(&self, path: &Path, mode: OpenMode) -> io::Result<Arc<dyn File>> {
        let call = if mode == OpenMode::Read { Call::Read } else { Call::Write };
        let file = self.below(path, call)?.open(path, mode)?;
        Ok(Arc::new(FatedFile(file, self.1.clone(), path.to_owned())))
    }

    fn create_dir(&self, path: &Path) -> io::Result<()> {
        self.below(path, Call::Write)?.create_dir(path)
    }

    fn list_dir(&self, path: &Path) -> io::Result<Vec<String>> {
        self.below(path, Call::Read)?.list_dir(path)
    }

    fn sync_dir(&self, path: &Path) -> io::Result<()> {
        self.below(path, Call::Flush)?.sync_dir(path)
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        self.below(from, Call::Write)?.rename(from, to)
    }

    fn remove_file(&self, path: &Path) -> io::Result<()> {
        self.below(path, Call::Write)?.remove_file(path)
    }

    fn exists(&self, path: &Path) -> io::Result<bool> {
        match self.below(path, Call::Read) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(false),
            below => below?.exists(path),
        }
    }

    fn is_writable(&self, path: &Path) -> io::Result<bool> {
        self.below(path, Call::Read)?.is_writable(path)
    }

    fn is_mount_point(&self, path: &Path) -> io::Result<bool> {
        self.below(path, Call::Read)?.is_mount_point(path)
    }

    fn folder_id(&self, path: &Path) -> io::Result<FolderId> {
        self.below(path, Call::Read)?.folder_id(path)
    }

    /// All, a half or a third of the disk, by the name of the folder. A volume has its own size.
    fn space(&self, path: &Path) -> io::Result<Space> {
        let Space { total, available } = self.below(path, Call::Read)?.space(path)?;
        let available = if self.1.of(path) == Some(Fate::Full) { 0 } else { available };
        let is_volume = self.1.1.volume_space(path).is_some();
        let part = if is_volume { 1 } else { 1 + u64::from(trait_of(path, 3)) };
        Ok(Space { total: total / part, available: available / part })
    }

    fn try_lock(&self, path: &Path) -> io::Result<Option<Box<dyn FileLock>>> {
        self.below(path, Call::Read)?.try_lock(path)
    }
}

#[derive(Debug)]
struct FatedFile(Arc<dyn File>, Fates, PathBuf);

impl FatedFile {
    fn below(&self, call: Call) -> io::Result<&dyn File> {
        self.1.allow(&self.2, call).map(|()| &*self.0)
    }

    fn for_write(&self, end: u64) -> io::Result<&dyn File> {
        self.below(if self.0.len()? < end { Call::Grow } else { Call::Write })
    }
}

impl File for FatedFile {
    fn write_all_at(&self, slices: &mut [IoSlice<'_>], offset: u64) -> io::Result<()> {
        let len: usize = slices.iter().map(|slice| slice.len()).sum();
        self.for_write(offset + len as u64)?.write_all_at(slices, offset)
    }

    fn allocate(&self, range: Range<u64>) -> io::Result<()> {
        self.for_write(range.end)?.allocate(range)
    }

    fn fill_holes(&self) -> io::Result<()> {
        self.below(Call::Write)?.fill_holes()
    }

    fn overwrite(&self) -> Overwrite {
        self.0.overwrite()
    }

    fn read_exact_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<()> {
        self.below(Call::Read)?.read_exact_at(buffer, offset)
    }

    fn try_read_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<usize> {
        self.below(Call::Read)?.try_read_at(buffer, offset)
    }

    fn sync_data(&self) -> io::Result<()> {
        self.below(Call::Flush)?.sync_data()
    }

    fn len(&self) -> io::Result<u64> {
        self.below(Call::Read)?.len()
    }

    fn set_len(&self, len: u64) -> io::Result<()> {
        self.below(Call::Write)?.set_len(len)
    }

    fn drop_cached_range(&self, range: Range<u64>) -> io::Result<()> {
        self.below(Call::Read)?.drop_cached_range(range)
    }

    fn drop_cache(&self) -> io::Result<()> {
        self.below(Call::Read)?.drop_cache()
    }
}
