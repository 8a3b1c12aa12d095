//! A folder into which a backup is being restored. A file says so, from before the first byte until
//! after the last. As long as it exists nothing serves the folder, and the next restore resumes or
//! empties it. While the restore can be resumed, the file names its job.

use std::io::{self, IoSlice};
use std::path::{Path, PathBuf};

use super::{
    DrivePaths, ID, ID_COPY, Identity, LITTER, RESTORING, STORE_KEY, StoreKey, create_root, keep,
    list_if_there, read_small, replace_file,
};
use crate::drive::refused::DriveRefused;
use crate::ports::{FileLock, FileSystem, OpenMode};

/// Refuses a folder that holds half a store.
pub(crate) fn refuse_unfinished(fs: &dyn FileSystem, root: &Path) -> Result<(), DriveRefused> {
    if fs.exists(&root.join(RESTORING)).map_err(DriveRefused::io("access", root))? {
        return Err(DriveRefused::Unfinished { folder: root.to_owned() });
    }
    Ok(())
}

/// The names in a folder that a restore may take.
fn names_in(fs: &dyn FileSystem, root: &Path) -> Result<Vec<String>, DriveRefused> {
    let names = list_if_there(fs, root)?;
    match names.iter().find(|name| !LITTER.contains(&name.as_str())) {
        Some(name) if !names.iter().any(|name| name == RESTORING) => {
            Err(DriveRefused::NotEmpty { folder: root.to_owned(), name: name.clone() })
        }
        _ => Ok(names),
    }
}

fn remove_in(
    fs: &dyn FileSystem,
    folder: &Path,
    goes: impl Fn(&str) -> bool,
) -> Result<(), DriveRefused> {
    for name in list_if_there(fs, folder)?.iter().filter(|name| goes(name)) {
        fs.remove_file(&folder.join(name)).map_err(DriveRefused::io("write to", folder))?;
    }
    Ok(())
}

/// Keeps other restores out of the folder.
pub(crate) struct Restoring {
    paths: DrivePaths,
    _lock: Box<dyn FileLock>,
}

impl Restoring {
    /// Takes folders that are missing, empty, or were left by an interrupted restore. If one has
    /// anything else, none is changed.
    pub(crate) fn begin_all(
        fs: &dyn FileSystem,
        roots: &[PathBuf],
    ) -> Result<Vec<Self>, DriveRefused> {
        for (at, root) in roots.iter().enumerate() {
            if roots[..at].iter().any(|other| fs.absolute(other) == fs.absolute(root)) {
                return Err(DriveRefused::NamedTwice { folder: root.clone() });
            }
            if matches!(fs.try_lock(root), Ok(None)) {
                return Err(DriveRefused::Locked { folder: root.clone() });
            }
            names_in(fs, root)?;
        }
        roots.iter().map(|root| Self::begin(fs, root)).collect()
    }

    fn begin(fs: &dyn FileSystem, root: &Path) -> Result<Self, DriveRefused> {
        let (paths, marker) = (DrivePaths::new(root), root.join(RESTORING));
        let failed = DriveRefused::io("write to", root);
        let lock = |path| {
            let lock = fs.try_lock(path).map_err(&failed)?;
            lock.ok_or_else(|| DriveRefused::Locked { folder: root.to_owned() })
        };
        create_root(fs, &paths)?;
        let _folder = lock(root)?;
        let names = names_in(fs, root)?;
        if !names.iter().any(|name| name == RESTORING) {
            fs.open(&marker, OpenMode::CreateNew).map_err(&failed)?;
        }
        let restoring = Self { _lock: lock(&marker)?, paths };
        super::sync_folders(fs, &restoring.paths)?;
        Ok(restoring)
    }

    pub(crate) fn root(&self) -> &Path {
        self.paths.root()
    }

    /// Whether an interrupted restore has left the folder with this job.
    pub(crate) fn has_job(&self, fs: &dyn FileSystem, job: &str) -> bool {
        read_small(fs, &self.root().join(RESTORING)).is_ok_and(|found| found == job.as_bytes())
    }

    /// Names the job that may resume with this folder; with `""`, none may. The file is changed in
    /// place, because it is locked. A torn write matches no job.
    pub(crate) fn set_job(&self, fs: &dyn FileSystem, job: &str) -> Result<(), DriveRefused> {
        let written = fs.open(&self.root().join(RESTORING), OpenMode::ReadWrite).and_then(|file| {
            file.set_len(0)?;
            if !job.is_empty() {
                file.write_all_at(&mut [IoSlice::new(job.as_bytes())], 0)?;
            }
            file.sync_data()
        });
        written.map_err(DriveRefused::io("write to", self.root()))
    }

    /// Removes all that an earlier restore has left.
    pub(crate) fn clear(&self, fs: &dyn FileSystem) -> Result<(), DriveRefused> {
        self.set_job(fs, "")?;
        for folder in [self.paths.segments(), self.paths.indexes(), self.paths.dumps()] {
            remove_in(fs, &folder, |_| true)?;
        }
        remove_in(fs, self.root(), |name| [ID, ID_COPY, STORE_KEY].contains(&name))?;
        super::sync_folders(fs, &self.paths)
    }

    /// Removes the indexes of the groups and their dumps. Segments and the drive index stay.
    pub(crate) fn clear_metadata(&self, fs: &dyn FileSystem) -> Result<(), DriveRefused> {
        remove_in(fs, &self.paths.indexes(), |name| !name.starts_with("shards."))?;
        remove_in(fs, &self.paths.dumps(), |_| true)?;
        super::sync_folders(fs, &self.paths)
    }

    /// The commit point of a restore. Everything else has to be durable, on all drives.
    pub(crate) fn finish(
        self,
        fs: &dyn FileSystem,
        paths: &DrivePaths,
        identity: &Identity,
        key: Option<&StoreKey>,
    ) -> io::Result<()> {
        let root = paths.root();
        if let Some(key) = key {
            replace_file(fs, root, STORE_KEY, &key.encode())?;
        }
        keep(fs, paths, identity)?;
        fs.remove_file(&root.join(RESTORING))?;
        drop(self);
        fs.sync_dir(root)
    }
}
