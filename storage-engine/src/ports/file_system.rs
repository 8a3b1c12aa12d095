//! Files of a drive. All calls block; callers that must not block run them through
//! [`super::Runtime`].

use std::fmt::Debug;
use std::io::{self, IoSlice};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use bytes::Bytes;

/// How a file is opened.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OpenMode {
    /// An existing file, to read.
    Read,
    /// An existing file, to read and write.
    ReadWrite,
    /// A new file of mode 0600, to read and write; an error if the name exists.
    CreateNew,
}

/// Bytes of the file system that a path is on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Space {
    /// Size of the file system.
    pub total: u64,
    /// What an unprivileged writer may still use.
    pub available: u64,
}

/// Identifies a folder, whatever path leads to it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FolderId {
    /// The file system that it is on.
    pub device: u64,
    /// Its number there.
    pub number: u64,
}

/// The storage that a directory is on. The numbers are only good for comparing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Device {
    /// Directories on the same file system share their free space.
    pub file_system: u64,
    /// Directories on the same disk fail together.
    pub disk: u64,
}

/// Whether writing over existing bytes of a file takes new space.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Overwrite {
    /// Never, as far as is known: ext4, tmpfs.
    InPlace,
    /// Only where a reflink copy shares the blocks: XFS.
    UnlessShared,
    /// Always: Btrfs, ZFS. At best, the first write to an allocated range takes none.
    CopyOnWrite,
}

/// Whether an error only says that there is no space, on the device or within a quota.
pub(crate) fn is_full(error: &io::Error) -> bool {
    matches!(error.kind(), io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded)
}

/// A file system. Names are durable only after [`FileSystem::sync_dir`] of their folder, contents
/// and lengths only after [`File::sync_data`]. An implementation may lose anything else in a power
/// cut.
///
/// An error of kind [`io::ErrorKind::ResourceBusy`] does not mean that the drive failed: the
/// process or the system has too many open files. Nothing was done, and the same call may succeed
/// later.
pub trait FileSystem: Send + Sync + Debug + 'static {
    /// Opens a file.
    fn open(&self, path: &Path, mode: OpenMode) -> io::Result<Arc<dyn File>>;

    /// Creates a folder of mode 0700; succeeds if it exists already.
    fn create_dir(&self, path: &Path) -> io::Result<()>;

    /// Names in a folder, in byte order, without `.` and `..`.
    fn list_dir(&self, path: &Path) -> io::Result<Vec<String>>;

    /// Makes creations, renames and removals in a folder durable.
    fn sync_dir(&self, path: &Path) -> io::Result<()>;

    /// Renames a file over whatever has the new name, atomically.
    fn rename(&self, from: &Path, to: &Path) -> io::Result<()>;

    /// Removes a file.
    fn remove_file(&self, path: &Path) -> io::Result<()>;

    /// Durably removes a file with a secret. Where possible its bytes are overwritten too, unless it
    /// has another name.
    fn erase_file(&self, path: &Path) -> io::Result<()> {
        self.remove_file(path)?;
        path.parent().map_or(Ok(()), |directory| self.sync_dir(directory))
    }

    /// Whether a file or folder has this name.
    fn exists(&self, path: &Path) -> io::Result<bool>;

    /// Whether this process may write to an existing file, or create and remove files in a folder.
    /// Only checks the permission, and changes nothing.
    fn is_writable(&self, path: &Path) -> io::Result<bool>;

    /// Whether the folder is the root of a mounted file system.
    fn is_mount_point(&self, path: &Path) -> io::Result<bool>;

    /// The id of the folder that the path leads to. While a folder is locked, no other folder can
    /// get its id, even if the locked one is deleted.
    fn folder_id(&self, path: &Path) -> io::Result<FolderId>;

    /// The storage that a directory is on; `None` if that is not known.
    fn device(&self, _path: &Path) -> Option<Device> {
        None
    }

    /// When a file's contents or attributes last changed, in nanoseconds; `None` if that is not
    /// known. It is only good for comparing.
    fn change_time(&self, _path: &Path) -> io::Result<Option<i128>> {
        Ok(None)
    }

    /// The same path, independent of the working folder. It need not exist.
    fn absolute(&self, path: &Path) -> PathBuf {
        path.to_owned()
    }

    /// Size and free bytes of the file system that the path is on.
    fn space(&self, path: &Path) -> io::Result<Space>;

    /// Takes the exclusive lock of an existing file or folder; `None` if it is already locked. The
    /// lock belongs to the file itself, so it stays when the file is renamed or deleted. It is
    /// released when it is dropped, and when the process ends.
    fn try_lock(&self, path: &Path) -> io::Result<Option<Box<dyn FileLock>>>;
}

/// A held lock.
pub trait FileLock: Send + Sync + Debug {}

/// An open file.
pub trait File: Send + Sync + Debug {
    /// Writes all the slices one after the other at an offset, growing the file where needed.
    fn write_all_at(&self, slices: &mut [IoSlice<'_>], offset: u64) -> io::Result<()>;

    /// Fills a new file with bytes that will not be read soon: past the page cache if possible, so
    /// that they displace nothing there. They still have to be flushed.
    fn write_uncached(&self, bytes: &[u8]) -> io::Result<()> {
        self.write_all_at(&mut [IoSlice::new(bytes)], 0)
    }

    /// Allocates the space of a range that was never written, so that no later write to it fails
    /// for lack of space. The file grows to the end of the range, which reads as zeros. Zeros are
    /// only written if the file system cannot allocate space without that.
    fn allocate(&self, range: Range<u64>) -> io::Result<()> {
        write_zeros(self, range)
    }

    /// Makes sure that the whole file has space, so that no write inside it fails for lack of it.
    /// A copy may have holes where the original had none, and a reflink copy shares blocks with it.
    /// Contents and length stay as they are. With [`Overwrite::CopyOnWrite`] this is not possible.
    fn fill_holes(&self) -> io::Result<()> {
        Ok(())
    }

    /// How its file system writes over existing bytes.
    fn overwrite(&self) -> Overwrite {
        Overwrite::InPlace
    }

    /// Fills the buffer from an offset; `UnexpectedEof` if the file is shorter.
    fn read_exact_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<()>;

    /// Reads from the device, past the page cache if possible: a cached page hides what has rotted
    /// below it. Nobody else may be using this handle. `UnexpectedEof` if the file is shorter.
    fn read_uncached(&self, offset: u64, len: usize) -> io::Result<Bytes> {
        let mut bytes = vec![0; len];
        self.read_exact_at(&mut bytes, offset).map(|()| bytes.into())
    }

    /// Fills as much of the buffer as is already cached in memory, without waiting for a device.
    /// Returns the number of bytes read. If that is less than the buffer, the rest must be read
    /// with [`Self::read_exact_at`], where blocking is allowed.
    fn try_read_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<usize>;

    /// Asks the system to load a range into the page cache. It is only a hint, so failures are left
    /// to the reads that follow. May block.
    fn prefetch(&self, _range: Range<u64>) {}

    /// Makes written bytes durable, and the new length if they made the file longer. After an
    /// error, it is unknown which bytes since the last success are durable, and calling this again
    /// does not help. If there was only no space, the file can be used again after
    /// [`Self::drop_cache`]: reads then show what the device has.
    fn sync_data(&self) -> io::Result<()>;

    /// Whether its path now leads to another file. Writes to this one go on succeeding.
    fn is_replaced(&self) -> bool {
        false
    }

    /// Current length in bytes.
    fn len(&self) -> io::Result<u64>;

    /// Whether the file is empty.
    fn is_empty(&self) -> io::Result<bool> {
        Ok(self.len()? == 0)
    }

    /// Cuts or extends the file; an extension reads as zeros.
    fn set_len(&self, len: u64) -> io::Result<()>;

    /// Asks the system to drop cached pages, so that the next read comes from the device.
    fn drop_cache(&self) -> io::Result<()>;

    /// Drops at least the cached pages of a range. Evicting a whole file takes time in proportion to its
    /// size. Unlike [`Self::drop_cache`], this does not make a file usable after a failed flush.
    fn drop_cached_range(&self, _range: Range<u64>) -> io::Result<()> {
        self.drop_cache()
    }
}

/// Bytes of zeros written at once. Linux caches them in folios of this size, and each later write
/// and flush of a few KiB visits every block of its folio.
const ZEROS: usize = 64 << 10;

/// Writes zeros to a range, instead of only allocating it.
pub(crate) fn write_zeros<F: File + ?Sized>(file: &F, range: Range<u64>) -> io::Result<()> {
    let zeros = vec![0; ZEROS];
    let mut at = range.start;
    while at < range.end {
        let len = usize::try_from(range.end - at).map_or(ZEROS, |left| left.min(ZEROS));
        file.write_all_at(&mut [IoSlice::new(&zeros[..len])], at)?;
        at += len as u64;
    }
    Ok(())
}
