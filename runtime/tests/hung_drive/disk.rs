//! The real file system, in which the calls to the files of one folder can hang.

use std::io::{self, IoSlice};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Condvar, Mutex};

use coffer_storage_engine::drive::OsFileSystem;
use coffer_storage_engine::ports::{File, FileLock, FileSystem, FolderId, OpenMode, Space};

/// Clones are the same. Nothing is ever in its cache.
#[derive(Clone, Debug, Default)]
pub(crate) struct Disk(Arc<(Mutex<Option<PathBuf>>, Condvar)>);

impl Disk {
    pub(crate) fn hang(&self, folder: Option<&Path>) {
        *self.0.0.lock().expect("whole") = folder.map(Path::to_owned);
        self.0.1.notify_all();
    }
}

impl FileSystem for Disk {
    fn open(&self, path: &Path, mode: OpenMode) -> io::Result<Arc<dyn File>> {
        Ok(Arc::new(DiskFile(OsFileSystem.open(path, mode)?, self.clone(), path.to_owned())))
    }

    fn create_dir(&self, path: &Path) -> io::Result<()> {
        OsFileSystem.create_dir(path)
    }

    fn list_dir(&self, path: &Path) -> io::Result<Vec<String>> {
        OsFileSystem.list_dir(path)
    }

    fn sync_dir(&self, path: &Path) -> io::Result<()> {
        OsFileSystem.sync_dir(path)
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        OsFileSystem.rename(from, to)
    }

    fn remove_file(&self, path: &Path) -> io::Result<()> {
        OsFileSystem.remove_file(path)
    }

    fn exists(&self, path: &Path) -> io::Result<bool> {
        OsFileSystem.exists(path)
    }

    fn is_writable(&self, path: &Path) -> io::Result<bool> {
        OsFileSystem.is_writable(path)
    }

    fn is_mount_point(&self, path: &Path) -> io::Result<bool> {
        OsFileSystem.is_mount_point(path)
    }

    fn folder_id(&self, path: &Path) -> io::Result<FolderId> {
        OsFileSystem.folder_id(path)
    }

    /// The same for all drives, so that the first ones have the indexes.
    fn space(&self, _: &Path) -> io::Result<Space> {
        Ok(Space { total: 1 << 30, available: 1 << 30 })
    }

    fn try_lock(&self, path: &Path) -> io::Result<Option<Box<dyn FileLock>>> {
        OsFileSystem.try_lock(path)
    }
}

#[derive(Debug)]
struct DiskFile(Arc<dyn File>, Disk, PathBuf);

impl DiskFile {
    fn device(&self) -> &dyn File {
        let (hung, changed) = &*self.1.0;
        let hangs = |it: &mut Option<PathBuf>| it.as_ref().is_some_and(|it| self.2.starts_with(it));
        drop(changed.wait_while(hung.lock().expect("whole"), hangs));
        &*self.0
    }
}

impl File for DiskFile {
    fn write_all_at(&self, slices: &mut [IoSlice<'_>], offset: u64) -> io::Result<()> {
        self.device().write_all_at(slices, offset)
    }

    fn read_exact_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<()> {
        self.device().read_exact_at(buffer, offset)
    }

    fn try_read_at(&self, _: &mut [u8], _: u64) -> io::Result<usize> {
        Ok(0)
    }

    fn sync_data(&self) -> io::Result<()> {
        self.device().sync_data()
    }

    fn len(&self) -> io::Result<u64> {
        self.0.len()
    }

    fn set_len(&self, len: u64) -> io::Result<()> {
        self.device().set_len(len)
    }

    fn drop_cache(&self) -> io::Result<()> {
        Ok(())
    }
}
