//! Making and naming the files of indexes and dumps.

use std::ffi::OsString;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use crate::ports::{File, FileSystem, OpenMode};

/// Where a copy of an index is.
#[derive(Clone, Debug)]
pub(super) struct Place {
    pub(super) file_system: Arc<dyn FileSystem>,
    pub(super) path: PathBuf,
}

impl Place {
    pub(super) fn new(file_system: &Arc<dyn FileSystem>, path: &Path) -> Self {
        Self { file_system: Arc::clone(file_system), path: path.to_owned() }
    }

    /// The file that a compaction writes.
    pub(super) fn replacement(&self) -> PathBuf {
        with_suffix(&self.path, ".new.tmp")
    }

    /// Removes what a compaction has left. That only takes space, so errors are ignored.
    pub(super) fn remove_replacement(&self) {
        let path = self.replacement();
        if self.file_system.exists(&path).unwrap_or(false) {
            let _ = self.file_system.remove_file(&path);
        }
    }
}

/// Creates a new file. Replaces an unfinished one that was left under that name.
pub(super) fn replace(file_system: &Arc<dyn FileSystem>, path: &Path) -> io::Result<Arc<dyn File>> {
    if file_system.exists(path)? {
        file_system.remove_file(path)?;
    }
    file_system.open(path, OpenMode::CreateNew)
}

/// Removes the damaged file that was set aside for an index, if a new one may not fit beside it.
pub fn make_room(file_system: &Arc<dyn FileSystem>, path: &Path) -> io::Result<()> {
    let aside = with_suffix(path, ".damaged");
    if file_system.exists(&aside)?
        && file_system.space(&aside)?.available / 2
            < file_system.open(&aside, OpenMode::Read)?.len()?
    {
        tracing::warn!(file = %aside.display(), "a damaged index is removed: the new one needs its space");
        file_system.remove_file(&aside)?;
    }
    Ok(())
}

pub(super) fn with_suffix(path: &Path, suffix: &str) -> PathBuf {
    let mut name = OsString::from(path);
    name.push(suffix);
    PathBuf::from(name)
}

pub(super) fn sync_parent(file_system: &Arc<dyn FileSystem>, path: &Path) -> io::Result<()> {
    file_system.sync_dir(path.parent().unwrap_or(Path::new("")))
}
