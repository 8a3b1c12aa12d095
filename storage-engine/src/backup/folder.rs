//! A folder as the target of backups.

use std::future::poll_fn;
use std::io;
use std::io::ErrorKind::{IsADirectory, NotFound, PermissionDenied};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::task::Poll;

use bytes::Bytes;
use futures::future::BoxFuture;

use crate::ports::{FileSystem, OpenMode, Target};

/// A folder of this machine.
pub struct FolderTarget {
    fs: Arc<dyn FileSystem>,
    root: PathBuf,
}

impl FolderTarget {
    /// The folder at this absolute path. It is created with the first file at its top.
    pub fn new(fs: Arc<dyn FileSystem>, root: PathBuf) -> Self {
        Self { fs, root }
    }

    fn names(&self, folder: &str) -> io::Result<Vec<(String, u64)>> {
        let path = self.root.join(folder);
        let Some(names) = if_there(self.fs.list_dir(&path))? else { return Ok(Vec::new()) };
        // A process that was killed may have left names that a power cut would still take away. On
        // a read-only file system this fails, and there are none.
        let _ = (self.fs.sync_dir(&path), self.fs.sync_dir(parent(&path)));
        let mut files = Vec::with_capacity(names.len());
        for name in names {
            let len = self.fs.open(&path.join(&name), OpenMode::Read).and_then(|file| file.len());
            // Folders and the files of other users may not open, and others may be gone by now.
            let len = len.or_else(|error| match error.kind() {
                NotFound | IsADirectory | PermissionDenied => Ok(0),
                _ if folder.is_empty() => Ok(0),
                _ => Err(error),
            });
            files.push((name, len?));
        }
        Ok(files)
    }

    fn read(&self, name: &str, range: Range<u64>) -> io::Result<Bytes> {
        let file = self.fs.open(&self.root.join(name), OpenMode::Read)?;
        let mut bytes =
            vec![0; usize::try_from(range.end - range.start).map_err(io::Error::other)?];
        file.read_exact_at(&mut bytes, range.start)?;
        Ok(bytes.into())
    }

    fn write(&self, name: &str, bytes: &[u8]) -> io::Result<()> {
        let (fs, path) = (&self.fs, self.root.join(name));
        if !fs.exists(parent(&path))? {
            fs.create_dir(parent(&path))?;
            fs.sync_dir(parent(parent(&path)))?;
        }
        let temporary = path.with_added_extension("tmp");
        if_there(fs.remove_file(&temporary))?;
        let file = fs.open(&temporary, OpenMode::CreateNew)?;
        if let Err(error) = file.write_uncached(bytes).and_then(|()| file.sync_data()) {
            // A full target needs the room. If this fails, too, a later backup removes the file.
            let _ = fs.remove_file(&temporary);
            return Err(error);
        }
        // So that a verification reads the device.
        file.drop_cache()?;
        fs.rename(&temporary, &path)?;
        fs.sync_dir(parent(&path))
    }
}

impl Target for FolderTarget {
    fn list<'a>(&'a self, folder: &'a str) -> BoxFuture<'a, io::Result<Vec<(String, u64)>>> {
        yielding(move || self.names(folder))
    }

    fn get<'a>(&'a self, name: &'a str, range: Range<u64>) -> BoxFuture<'a, io::Result<Bytes>> {
        yielding(move || self.read(name, range))
    }

    fn put<'a>(&'a self, name: &'a str, bytes: Bytes) -> BoxFuture<'a, io::Result<()>> {
        yielding(move || self.write(name, &bytes))
    }

    fn remove<'a>(&'a self, name: &'a str) -> BoxFuture<'a, io::Result<()>> {
        yielding(move || {
            let path = self.root.join(name);
            let removed = if_there(self.fs.remove_file(&path))?;
            removed.map_or(Ok(()), |()| self.fs.sync_dir(parent(&path)))
        })
    }
}

/// Yields once before blocking work, so that a job can be dropped between any two files.
fn yielding<'a, T>(work: impl FnOnce() -> T + Send + 'a) -> BoxFuture<'a, T> {
    let mut has_yielded = false;
    let once = poll_fn(move |context| {
        if std::mem::replace(&mut has_yielded, true) {
            return Poll::Ready(());
        }
        context.waker().wake_by_ref();
        Poll::Pending
    });
    Box::pin(async {
        once.await;
        work()
    })
}

fn parent(path: &Path) -> &Path {
    path.parent().unwrap_or(path)
}

fn if_there<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if error.kind() == NotFound => Ok(None),
        other => other.map(Some),
    }
}
