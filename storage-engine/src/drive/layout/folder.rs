//! The folder of an open drive, and whether its path still leads to it.
//!
//! Files are opened by path, and the path may start to lead elsewhere while the drive is open: the
//! folder can be moved, deleted, unmounted or replaced by another store. Files that are already
//! open keep working. So without a check, writes would be acknowledged although they go to files
//! that no path leads to any more, and files would be created, renamed or removed in the wrong
//! folder.
//!
//! - [`Folder::look`] checks whether the drive is still in its folder. The store does this once a
//!   second, and before it activates a segment.
//! - Its [`FileSystem`] implementation works only in this folder: an opened file is known to belong
//!   to this drive, and nothing is changed in another folder.
//!
//! While the folder is locked, no other folder can get its id. If a check fails with an error,
//! nothing is known, and it is repeated. If a check finds another drive, or none, that is final,
//! even if the folder returns: only the next start can find out what happened to it in the
//! meantime.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use coffer_types::DriveId;

use super::index_file::{IndexFile, Waiting};
use super::{DrivePaths, named_drive};
use crate::drive::health::DriveHealth;
use crate::ports::{File, FileLock, FileSystem, FolderId, OpenMode, Space, World};

/// The folder of a drive that this process has locked.
#[derive(Clone, Debug)]
pub struct Folder {
    below: Arc<dyn FileSystem>,
    paths: DrivePaths,
    id: FolderId,
    drive: DriveId,
    indexes: Option<Arc<Waiting>>,
}

/// Why a check did not find the drive.
#[derive(Debug, thiserror::Error)]
pub(crate) enum LookError {
    /// The check itself failed; the next one may succeed.
    #[error("cannot check whether the drive is still in its directory: {0}")]
    Unclear(io::Error),
    /// The drive is not in its folder any more.
    #[error("{0}")]
    Gone(String),
}

impl Folder {
    /// The folder that the path leads to now, with this drive in it.
    pub(super) fn of(
        below: &Arc<dyn FileSystem>,
        paths: &DrivePaths,
        drive: DriveId,
    ) -> io::Result<Self> {
        let id = below.folder_id(paths.root())?;
        Ok(Self { below: Arc::clone(below), paths: paths.clone(), id, drive, indexes: None })
    }

    /// The same folder, whose index files are not waited for once the drive is given up.
    pub(crate) fn watched(
        &self,
        world: &World,
        health: &DriveHealth,
        lock: &Arc<dyn FileLock>,
    ) -> Self {
        let (world, health, lock) = (world.clone(), health.clone(), Arc::downgrade(lock));
        Self { indexes: Some(Arc::new(Waiting { world, health, lock })), ..self.clone() }
    }

    /// Checks that the path leads to this folder, that this drive is still in it, and that what is
    /// `in_use` still exists.
    pub(in crate::drive) fn look(&self, in_use: &[PathBuf]) -> Result<(), LookError> {
        self.find()?;
        let root = self.paths.root().display();
        let named = named_drive(&*self.below, &self.paths).map_err(LookError::Unclear)?;
        let mut has_files = true;
        for path in in_use {
            has_files &= self.below.exists(path).map_err(LookError::Unclear)?;
        }
        match named {
            Some(drive) if drive != self.drive => Err(LookError::Gone(format!(
                "{root} now holds another drive than when the server started: put the original \
                 files back, then start again"
            ))),
            Some(_) if has_files => Ok(()),
            _ => Err(LookError::Gone(format!(
                "files of the store in {root} were deleted while it was in use: restore them from \
                 a copy, then start again"
            ))),
        }
    }

    /// Checks that the path leads to this folder.
    fn find(&self) -> Result<(), LookError> {
        let root = self.paths.root().display();
        let what = match self.below.folder_id(self.paths.root()) {
            Ok(id) if id == self.id => return Ok(()),
            Ok(id) if id.device != self.id.device => {
                "leads to another file system than when it was opened: the drive was unmounted, or \
                 something was mounted over it; mount it again"
            }
            Ok(_) => {
                "is another directory than the one that was opened, which was moved or deleted: put \
                 that one back"
            }
            Err(error) => match error.kind() {
                io::ErrorKind::NotFound | io::ErrorKind::NotADirectory => {
                    "is gone: it was moved, deleted or unmounted while it was in use; put it back"
                }
                _ => return Err(LookError::Unclear(error)),
            },
        };
        Err(LookError::Gone(format!("{root} {what}, then start again")))
    }

    /// The same as [`Self::find`], with the error type of file operations.
    fn reach(&self) -> io::Result<()> {
        self.find().map_err(|error| match error {
            LookError::Unclear(error) => error,
            LookError::Gone(why) => io::Error::new(io::ErrorKind::NotFound, why),
        })
    }
}

impl FileSystem for Folder {
    fn open(&self, path: &Path, mode: OpenMode) -> io::Result<Arc<dyn File>> {
        if mode == OpenMode::CreateNew {
            self.reach()?;
        }
        let file = self.below.open(path, mode)?;
        // Checked after opening, which proves that the file was opened in this folder.
        self.reach()?;
        Ok(match self.indexes.as_ref().filter(|_| path.starts_with(self.paths.indexes())) {
            Some(waiting) => Arc::new(IndexFile::new(file, Arc::clone(waiting))),
            None => file,
        })
    }

    fn create_dir(&self, path: &Path) -> io::Result<()> {
        self.reach()?;
        self.below.create_dir(path)
    }

    fn list_dir(&self, path: &Path) -> io::Result<Vec<String>> {
        let names = self.below.list_dir(path)?;
        self.reach()?;
        Ok(names)
    }

    fn sync_dir(&self, path: &Path) -> io::Result<()> {
        self.below.sync_dir(path)?;
        self.reach()
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        self.reach()?;
        self.below.rename(from, to)
    }

    fn remove_file(&self, path: &Path) -> io::Result<()> {
        self.reach()?;
        self.below.remove_file(path)
    }

    fn exists(&self, path: &Path) -> io::Result<bool> {
        self.below.exists(path)
    }

    fn is_writable(&self, path: &Path) -> io::Result<bool> {
        self.below.is_writable(path)
    }

    fn is_mount_point(&self, path: &Path) -> io::Result<bool> {
        self.below.is_mount_point(path)
    }

    fn folder_id(&self, path: &Path) -> io::Result<FolderId> {
        self.below.folder_id(path)
    }

    fn space(&self, path: &Path) -> io::Result<Space> {
        self.below.space(path)
    }

    fn try_lock(&self, path: &Path) -> io::Result<Option<Box<dyn FileLock>>> {
        self.below.try_lock(path)
    }
}
