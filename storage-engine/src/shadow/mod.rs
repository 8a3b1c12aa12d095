//! A file system that keeps all writes in memory and leaves the real files and folders unchanged.
//! It is for code that has to write in order to read, on a drive that must not or cannot be
//! written: redb cannot open a database without writing, and a check applies the log to the
//! indexes, as a start does.
//!
//! The memory is not bounded: everything written stays there until the shadow is dropped. Folders
//! can be created, but not renamed or removed, because the engine never renames or removes a
//! folder.

mod file;

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

pub(crate) use self::file::ShadowFile;
use self::file::Written;
use crate::ports::{File, FileLock, FileSystem, FolderId, OpenMode, Space};

/// What a path leads to.
#[derive(Clone, Debug)]
enum Node {
    /// A folder of the file system below.
    Folder,
    /// A folder that exists only in the shadow, with its number and its lock.
    MadeFolder(u64, Arc<AtomicBool>),
    /// A file. All its handles share what is written.
    File(Arc<Source>),
    /// Nothing has this name, or it was removed.
    Nothing,
}

#[derive(Debug)]
struct Source {
    /// Its path in the file system below; `None` if it was created in the shadow.
    below: Option<PathBuf>,
    written: Arc<Mutex<Written>>,
    /// Whether a file that was created in the shadow is locked.
    locked: Arc<AtomicBool>,
}

#[derive(Debug, Default)]
struct State {
    names: BTreeMap<PathBuf, Node>,
    /// How many folders were created in the shadow; the next one gets the next number.
    made: u64,
    unlocked: Option<String>,
}

/// A file system. Writes only change a copy in memory.
#[derive(Debug)]
pub(crate) struct ShadowFileSystem {
    below: Arc<dyn FileSystem>,
    state: Mutex<State>,
}

/// An error that names its path, as those of every file system do.
fn refuse(kind: ErrorKind, path: &Path) -> io::Error {
    io::Error::new(kind, format!("{}: {kind}", path.display()))
}

impl ShadowFileSystem {
    /// A shadow of this file system.
    pub(crate) fn over(below: Arc<dyn FileSystem>) -> Self {
        Self { below, state: Mutex::default() }
    }

    /// The first error of a lock that could not be taken. The shadow continues without such a lock,
    /// because some file systems only lock files that can be written.
    pub(crate) fn unlocked(&self) -> Option<String> {
        self.state().unlocked.clone()
    }

    fn state(&self) -> MutexGuard<'_, State> {
        // A panic cannot leave a change half done, so poison is ignored.
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn find(&self, state: &mut State, path: &Path) -> io::Result<Node> {
        if let Some(node) = state.names.get(path) {
            return Ok(node.clone());
        }
        if !self.below.exists(path)? {
            return Ok(Node::Nothing);
        }
        if self.below.folder_id(path).is_ok() {
            return Ok(Node::Folder);
        }
        let len = self.below.open(path, OpenMode::Read)?.len()?;
        let node = Node::File(Arc::new(Source {
            below: Some(path.to_owned()),
            written: Written::over(len),
            locked: Arc::default(),
        }));
        state.names.insert(path.to_owned(), node.clone());
        Ok(node)
    }

    fn find_folder(&self, state: &mut State, path: &Path) -> io::Result<Node> {
        match self.find(state, path)? {
            Node::Nothing => Err(refuse(ErrorKind::NotFound, path)),
            Node::File(_) => Err(refuse(ErrorKind::NotADirectory, path)),
            folder => Ok(folder),
        }
    }

    fn find_file(&self, state: &mut State, path: &Path) -> io::Result<Arc<Source>> {
        match self.find(state, path)? {
            Node::File(source) => Ok(source),
            Node::Nothing => Err(refuse(ErrorKind::NotFound, path)),
            _ => Err(refuse(ErrorKind::IsADirectory, path)),
        }
    }

    /// Gives something a name, in a folder that must exist.
    fn name(&self, state: &mut State, path: &Path, node: Node) -> io::Result<()> {
        let parent = path.parent().unwrap_or(Path::new(""));
        self.find_folder(state, parent).map_err(|error| refuse(error.kind(), path))?;
        state.names.insert(path.to_owned(), node);
        Ok(())
    }
}

impl FileSystem for ShadowFileSystem {
    fn open(&self, path: &Path, mode: OpenMode) -> io::Result<Arc<dyn File>> {
        let mut state = self.state();
        let source = if mode == OpenMode::CreateNew {
            if !matches!(self.find(&mut state, path)?, Node::Nothing) {
                return Err(refuse(ErrorKind::AlreadyExists, path));
            }
            let (written, locked) = (Written::over(0), Arc::default());
            let source = Arc::new(Source { below: None, written, locked });
            self.name(&mut state, path, Node::File(Arc::clone(&source)))?;
            source
        } else {
            self.find_file(&mut state, path)?
        };
        let open = |path: &PathBuf| self.below.open(path, OpenMode::Read);
        Ok(Arc::new(ShadowFile {
            path: path.to_owned(),
            below: source.below.as_ref().map(open).transpose()?,
            written: Arc::clone(&source.written),
            writable: mode != OpenMode::Read,
        }))
    }

    fn create_dir(&self, path: &Path) -> io::Result<()> {
        let mut state = self.state();
        match self.find(&mut state, path)? {
            Node::Nothing => {
                state.made += 1;
                let made = Node::MadeFolder(state.made, Arc::default());
                self.name(&mut state, path, made)
            }
            Node::File(_) => Err(refuse(ErrorKind::NotADirectory, path)),
            _ => Ok(()),
        }
    }

    fn list_dir(&self, path: &Path) -> io::Result<Vec<String>> {
        let mut state = self.state();
        let below = match self.find_folder(&mut state, path)? {
            Node::Folder => self.below.list_dir(path)?,
            _ => Vec::new(),
        };
        let mut names: BTreeSet<_> = below.into_iter().collect();
        for (name, node) in state.names.iter().filter(|(name, _)| name.parent() == Some(path)) {
            // As the file system below returns them.
            let name = name.file_name().unwrap_or_default().to_string_lossy().into_owned();
            match node {
                Node::Nothing => names.remove(&name),
                _ => names.insert(name),
            };
        }
        Ok(names.into_iter().collect())
    }

    fn sync_dir(&self, path: &Path) -> io::Result<()> {
        self.find_folder(&mut self.state(), path).map(drop)
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        let mut state = self.state();
        let source = self.find_file(&mut state, from)?;
        self.name(&mut state, to, Node::File(source))?;
        state.names.insert(from.to_owned(), Node::Nothing);
        Ok(())
    }

    fn remove_file(&self, path: &Path) -> io::Result<()> {
        let mut state = self.state();
        self.find_file(&mut state, path)?;
        state.names.insert(path.to_owned(), Node::Nothing);
        Ok(())
    }

    fn exists(&self, path: &Path) -> io::Result<bool> {
        match self.state().names.get(path) {
            Some(node) => Ok(!matches!(node, Node::Nothing)),
            None => self.below.exists(path),
        }
    }

    fn is_writable(&self, _: &Path) -> io::Result<bool> {
        Ok(true)
    }

    fn is_mount_point(&self, path: &Path) -> io::Result<bool> {
        match self.find_folder(&mut self.state(), path)? {
            Node::Folder => self.below.is_mount_point(path),
            _ => Ok(false),
        }
    }

    fn absolute(&self, path: &Path) -> PathBuf {
        self.below.absolute(path)
    }

    fn folder_id(&self, path: &Path) -> io::Result<FolderId> {
        match self.find_folder(&mut self.state(), path)? {
            Node::MadeFolder(number, _) => Ok(FolderId { device: u64::MAX, number }),
            _ => self.below.folder_id(path),
        }
    }

    fn space(&self, path: &Path) -> io::Result<Space> {
        self.below.space(path)
    }

    fn try_lock(&self, path: &Path) -> io::Result<Option<Box<dyn FileLock>>> {
        let mut state = self.state();
        let below = match self.find(&mut state, path)? {
            Node::Nothing => return Err(refuse(ErrorKind::NotFound, path)),
            Node::MadeFolder(_, locked) => return Ok(MadeLock::take(&locked)),
            Node::File(source) => match &source.below {
                None => return Ok(MadeLock::take(&source.locked)),
                Some(below) => below.clone(),
            },
            Node::Folder => path.to_owned(),
        };
        self.below.try_lock(&below).or_else(|error| {
            state.unlocked.get_or_insert(error.to_string());
            Ok(MadeLock::take(&Arc::default()))
        })
    }
}

/// A lock that exists only in the shadow.
#[derive(Debug)]
struct MadeLock(Arc<AtomicBool>);

impl MadeLock {
    fn take(locked: &Arc<AtomicBool>) -> Option<Box<dyn FileLock>> {
        let is_free = !locked.swap(true, Ordering::AcqRel);
        is_free.then(|| Box::new(Self(Arc::clone(locked))) as Box<dyn FileLock>)
    }
}

impl FileLock for MadeLock {}

impl Drop for MadeLock {
    fn drop(&mut self) {
        self.0.store(false, Ordering::Release);
    }
}

#[cfg(test)]
#[allow(clippy::disallowed_methods, reason = "what is below a shadow is looked at as it is")]
mod tests {
    use std::fs;
    use std::io::IoSlice;

    use super::*;
    use crate::drive::OsFileSystem;
    use crate::ports::suite;

    #[test]
    fn passes_the_suite_and_leaves_nothing_behind() {
        let folder = tempfile::tempdir().expect("a folder");
        suite::file_system(&ShadowFileSystem::over(Arc::new(OsFileSystem)), folder.path());
        assert_eq!(fs::read_dir(folder.path()).expect("there").count(), 0);
    }

    #[test]
    fn what_is_there_is_seen_and_stays() {
        let folder = tempfile::tempdir().expect("a folder");
        let (old, new) = (folder.path().join("old"), folder.path().join("new"));
        fs::write(&old, "as it was").expect("written");
        fs::write(folder.path().join("beside"), "").expect("written");
        let shadow = ShadowFileSystem::over(Arc::new(OsFileSystem));
        let file = shadow.open(&old, OpenMode::ReadWrite).expect("there");
        file.write_all_at(&mut [IoSlice::new(b"AS")], 0).expect("written");
        shadow.rename(&old, &new).expect("renamed");
        assert_eq!(shadow.list_dir(folder.path()).expect("there"), ["beside", "new"]);
        let mut bytes = [0; 9];
        let renamed = shadow.open(&new, OpenMode::Read).expect("there");
        renamed.read_exact_at(&mut bytes, 0).expect("read");
        assert_eq!(&bytes, b"AS it was");
        assert_eq!(fs::read(&old).expect("there"), b"as it was");
        assert!(!new.exists());
    }

    #[test]
    fn a_lock_that_somebody_holds_is_missed() {
        let folder = tempfile::tempdir().expect("a folder");
        let held = OsFileSystem.try_lock(folder.path()).expect("lock").expect("free");
        let shadow = ShadowFileSystem::over(Arc::new(OsFileSystem));
        assert!(shadow.try_lock(folder.path()).expect("look").is_none());
        drop(held);
        assert!(shadow.try_lock(folder.path()).expect("look").is_some());
        assert_eq!(shadow.unlocked(), None);
    }
}
