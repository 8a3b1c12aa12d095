//! Files of the operating system: the only system calls of the engine.
//!
//! - Files are created with mode 0600 and folders with 0700; the umask can only restrict that
//!   further.
//! - Every error says what was attempted on which path, and keeps the kind of its cause
//!   ([`io::ErrorKind::StorageFull`] and so on), so that callers can tell a full drive from a
//!   broken one, and both from a process with too many open files.
//! - After a failed flush the kernel may have dropped the dirty pages and marked them clean, so a
//!   second flush would succeed over lost bytes. An open file therefore remembers a failed flush
//!   and refuses every later one. If there was only no space, that ends when its cached pages are
//!   dropped.
//! - An exceeded quota has the same kind as a full device.
//! - Only interrupted calls are retried here.

#![allow(clippy::disallowed_methods, reason = "this is the shell that has the files")]

use std::fmt;
use std::io::{self, IoSlice, IoSliceMut};
use std::num::NonZeroU64;
use std::ops::Range;
use std::os::fd::OwnedFd;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use bytes::Bytes;
use rustix::fs::{Access, Advice, Dir, FallocateFlags, FileType, FlockOperation, Mode, OFlags};
use rustix::io::{Errno, ReadWriteFlags, retry_on_intr};

use super::mount_table;
use crate::limits::PAGE_LEN;
use crate::ports::{
    Device, File, FileLock, FileSystem, FolderId, OpenMode, Overwrite, Space, is_full, write_zeros,
};

/// Mode of files: the owner reads and writes.
const FILE_MODE: Mode = Mode::RUSR.union(Mode::WUSR);
/// Mode of folders: the owner lists, enters and changes.
const DIR_MODE: Mode = Mode::RWXU;
/// Bytes that are unshared with one call. XFS wants that much free space even if nothing is shared.
const UNSHARE_STEP: u64 = 1 << 20;
/// Bytes that are prefetched with one call. Linux cuts a longer request to the device's read-ahead
/// size, and this is its default.
const PREFETCH_STEP: usize = 128 << 10;

/// The largest unit of the page cache, with pages of 4 KiB.
const FOLIO_MAX: u64 = 2 << 20;

/// The types of file systems that do not overwrite in place, as `statfs` reports them.
const XFS: u32 = 0x5846_5342;
const BTRFS: u32 = 0x9123_683e;
const ZFS: u32 = 0x2fc1_2fc1;
const BCACHEFS: u32 = 0xca45_1a4e;

/// What was attempted, and why it failed.
#[derive(Debug)]
struct Failure {
    action: &'static str,
    path: PathBuf,
    cause: io::Error,
}

impl fmt::Display for Failure {
    /// One sentence that includes the cause: the text is often shown without its source, and
    /// "cannot sync /data" alone does not help.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "cannot {} {}: {}", self.action, self.path.display(), self.cause)
    }
}

impl std::error::Error for Failure {}

/// Adds the attempted action and the path to an error.
fn failure(action: &'static str, path: &Path, cause: impl Into<io::Error>) -> io::Error {
    let cause = cause.into();
    let kind = match Errno::from_io_error(&cause) {
        // `ErrorKind` has no kind of its own for these.
        Some(Errno::MFILE | Errno::NFILE) => io::ErrorKind::ResourceBusy,
        Some(Errno::DQUOT) => io::ErrorKind::StorageFull,
        _ => cause.kind(),
    };
    io::Error::new(kind, Failure { action, path: path.to_owned(), cause })
}

/// Whether the device has answered `EIO`, for which `ErrorKind` has no kind.
pub(crate) fn is_media_error(error: &io::Error) -> bool {
    let failure = error.get_ref().and_then(|inner| inner.downcast_ref::<Failure>());
    failure.is_some_and(|it| Errno::from_io_error(&it.cause) == Some(Errno::IO))
}

/// The file system of the operating system.
#[derive(Clone, Copy, Debug, Default)]
pub struct OsFileSystem;

impl OsFileSystem {
    fn open_dir(path: &Path, action: &'static str) -> io::Result<OwnedFd> {
        let flags = OFlags::RDONLY | OFlags::DIRECTORY | OFlags::CLOEXEC;
        retry_on_intr(|| rustix::fs::open(path, flags, Mode::empty()))
            .map_err(|errno| failure(action, path, errno))
    }
}

impl FileSystem for OsFileSystem {
    fn open(&self, path: &Path, mode: OpenMode) -> io::Result<Arc<dyn File>> {
        let (action, flags) = match mode {
            OpenMode::Read => ("open", OFlags::RDONLY),
            OpenMode::ReadWrite => ("open", OFlags::RDWR),
            OpenMode::CreateNew => ("create", OFlags::RDWR | OFlags::CREATE | OFlags::EXCL),
        };
        let fd = retry_on_intr(|| rustix::fs::open(path, flags | OFlags::CLOEXEC, FILE_MODE))
            .map_err(|errno| failure(action, path, errno))?;
        Ok(Arc::new(OsFile::new(fd, path.to_owned())))
    }

    fn create_dir(&self, path: &Path) -> io::Result<()> {
        let failed = |errno| failure("create directory", path, errno);
        match rustix::fs::mkdir(path, DIR_MODE) {
            Ok(()) => Ok(()),
            Err(Errno::EXIST) => {
                let stat = rustix::fs::stat(path).map_err(failed)?;
                match FileType::from_raw_mode(stat.st_mode) {
                    FileType::Directory => Ok(()),
                    _ => Err(failed(Errno::NOTDIR)),
                }
            }
            Err(errno) => Err(failed(errno)),
        }
    }

    fn list_dir(&self, path: &Path) -> io::Result<Vec<String>> {
        const ACTION: &str = "list directory";
        let fd = Self::open_dir(path, ACTION)?;
        let mut names = Vec::new();
        for entry in Dir::new(fd).map_err(|errno| failure(ACTION, path, errno))? {
            let entry = entry.map_err(|errno| failure(ACTION, path, errno))?;
            // A name that is not UTF-8 is not one of ours, and neither is its lossy form.
            let name = entry.file_name().to_string_lossy();
            if name != "." && name != ".." {
                names.push(name.into_owned());
            }
        }
        names.sort_unstable();
        Ok(names)
    }

    fn sync_dir(&self, path: &Path) -> io::Result<()> {
        const ACTION: &str = "sync directory";
        let fd = Self::open_dir(path, ACTION)?;
        retry_on_intr(|| rustix::fs::fsync(&fd)).map_err(|errno| failure(ACTION, path, errno))
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        rustix::fs::rename(from, to).map_err(|errno| failure("rename", from, errno))
    }

    fn remove_file(&self, path: &Path) -> io::Result<()> {
        rustix::fs::unlink(path).map_err(|errno| failure("remove", path, errno))
    }

    fn erase_file(&self, path: &Path) -> io::Result<()> {
        let writable = rustix::fs::open(path, OFlags::RDWR | OFlags::CLOEXEC, Mode::empty());
        // The name goes first, so that a crash leaves no damaged key file.
        self.remove_file(path)?;
        path.parent().map_or(Ok(()), |directory| self.sync_dir(directory))?;
        // Best effort: a full or copy-on-write file system keeps the old blocks anyway.
        if let Ok(fd) = writable
            && rustix::fs::fstat(&fd).is_ok_and(|stat| stat.st_nlink == 0)
        {
            let file = OsFile::new(fd, path.to_owned());
            let zeroed = file.len().and_then(|len| write_zeros(&file, 0..len));
            let _ = zeroed.and_then(|()| file.sync_data());
        }
        Ok(())
    }

    fn exists(&self, path: &Path) -> io::Result<bool> {
        match rustix::fs::lstat(path) {
            Ok(_) => Ok(true),
            Err(Errno::NOENT | Errno::NOTDIR) => Ok(false),
            Err(errno) => Err(failure("look up", path, errno)),
        }
    }

    fn is_writable(&self, path: &Path) -> io::Result<bool> {
        match rustix::fs::access(path, Access::WRITE_OK) {
            Ok(()) => Ok(true),
            Err(Errno::ROFS | Errno::ACCESS | Errno::PERM) => Ok(false),
            Err(errno) => Err(failure("look up", path, errno)),
        }
    }

    fn is_mount_point(&self, path: &Path) -> io::Result<bool> {
        let failed = |errno| failure("look up", path, errno);
        let own = rustix::fs::stat(path).map_err(failed)?;
        let parent = rustix::fs::stat(path.join("..")).map_err(failed)?;
        // The root folder `/` is its own parent.
        Ok(own.st_dev != parent.st_dev || own.st_ino == parent.st_ino)
    }

    fn absolute(&self, path: &Path) -> PathBuf {
        std::path::absolute(path).map_or_else(|_| path.to_owned(), |it| it.components().collect())
    }

    fn device(&self, path: &Path) -> Option<Device> {
        let path = std::fs::canonicalize(path).ok()?;
        let mounts = std::fs::read_to_string("/proc/self/mountinfo").unwrap_or_default();
        let Some(mount) = mount_table::containing(&mounts, &path) else {
            let number = self.folder_id(&path).ok()?.device;
            return Some(Device { file_system: number, disk: number });
        };
        // Subvolumes of btrfs each have a device number of their own, but the mount table has one
        // for the whole file system. That is no block device, so the disk is found by its name.
        let file_system = rustix::fs::makedev(mount.major, mount.minor);
        let source = mount.source.starts_with("/dev").then(|| rustix::fs::stat(&mount.source).ok());
        let block = source.flatten().map(|stat| stat.st_rdev).filter(|number| *number != 0);
        Some(Device { file_system, disk: whole_disk(block.unwrap_or(file_system)) })
    }

    fn change_time(&self, path: &Path) -> io::Result<Option<i128>> {
        let stat = rustix::fs::stat(path).map_err(|errno| failure("look up", path, errno))?;
        Ok(Some(i128::from(stat.st_ctime) * 1_000_000_000 + i128::from(stat.st_ctime_nsec)))
    }

    fn folder_id(&self, path: &Path) -> io::Result<FolderId> {
        let failed = |errno| failure("look up", path, errno);
        let stat = rustix::fs::stat(path).map_err(failed)?;
        match FileType::from_raw_mode(stat.st_mode) {
            FileType::Directory => Ok(FolderId { device: stat.st_dev, number: stat.st_ino }),
            _ => Err(failed(Errno::NOTDIR)),
        }
    }

    fn space(&self, path: &Path) -> io::Result<Space> {
        let stat = retry_on_intr(|| rustix::fs::statvfs(path))
            .map_err(|errno| failure("measure the space of", path, errno))?;
        Ok(Space {
            total: stat.f_blocks.saturating_mul(stat.f_frsize),
            available: stat.f_bavail.saturating_mul(stat.f_frsize),
        })
    }

    fn try_lock(&self, path: &Path) -> io::Result<Option<Box<dyn FileLock>>> {
        let failed = |errno| failure("lock", path, errno);
        let open = |flags| {
            retry_on_intr(|| rustix::fs::open(path, flags | OFlags::CLOEXEC, Mode::empty()))
        };
        // Folders can only be opened for reading, but some file systems lock a file only if it is
        // open for writing.
        let fd = match open(OFlags::RDWR) {
            Err(Errno::ISDIR) => open(OFlags::RDONLY | OFlags::DIRECTORY),
            // A user who may only read must still notice a running server.
            Err(Errno::ROFS | Errno::ACCESS) => open(OFlags::RDONLY),
            opened => opened,
        };
        let fd = fd.map_err(failed)?;
        let lock = FlockOperation::NonBlockingLockExclusive;
        match retry_on_intr(|| rustix::fs::flock(&fd, lock)) {
            Ok(()) => Ok(Some(Box::new(OsFileLock { _fd: fd }))),
            Err(Errno::WOULDBLOCK) => Ok(None),
            Err(errno) => Err(failed(errno)),
        }
    }
}

/// The disk below a partition, or below a volume (LVM, dm-crypt) that is on a single device.
fn whole_disk(device: u64) -> u64 {
    let (major, minor) = (rustix::fs::major(device), rustix::fs::minor(device));
    let entry = PathBuf::from(format!("/sys/dev/block/{major}:{minor}"));
    let below = if entry.join("partition").exists() {
        Some(entry.join(".."))
    } else {
        let mut devices = std::fs::read_dir(entry.join("slaves")).into_iter().flatten().flatten();
        devices.next().filter(|_| devices.next().is_none()).map(|only| only.path())
    };
    let number = below.and_then(|entry| std::fs::read_to_string(entry.join("dev")).ok());
    match number.and_then(|text| mount_table::device_number(text.trim())) {
        Some((major, minor)) => whole_disk(rustix::fs::makedev(major, minor)),
        None => device,
    }
}

/// A lock that is held until its descriptor is closed, so at most until its process ends.
#[derive(Debug)]
struct OsFileLock {
    _fd: OwnedFd,
}

impl FileLock for OsFileLock {}

/// An open file.
#[derive(Debug)]
struct OsFile {
    fd: OwnedFd,
    path: PathBuf,
    /// A flush of this file has failed: the bytes written before it may be gone.
    sync_failed: AtomicBool,
    /// The same for lack of space, until the cached pages are dropped.
    sync_lacked_space: AtomicBool,
}

impl OsFile {
    fn new(fd: OwnedFd, path: PathBuf) -> Self {
        Self { fd, path, sync_failed: false.into(), sync_lacked_space: false.into() }
    }

    /// Gives the file its own copy of the blocks that it shares with others.
    fn unshare(&self, len: u64) -> io::Result<()> {
        let mut at = 0;
        while at < len {
            let (flags, step) = (FallocateFlags::UNSHARE_RANGE, UNSHARE_STEP.min(len - at));
            match retry_on_intr(|| rustix::fs::fallocate(&self.fd, flags, at, step)) {
                Ok(()) => at += step,
                Err(Errno::OPNOTSUPP | Errno::NOSYS | Errno::INVAL) => break,
                Err(errno) => return Err(self.failed("take space for", errno)),
            }
        }
        Ok(())
    }

    fn failed(&self, action: &'static str, cause: impl Into<io::Error>) -> io::Error {
        failure(action, &self.path, cause)
    }

    /// Whether the file takes at least this much space on the file system, whatever its length.
    fn occupies(&self, bytes: u64) -> io::Result<bool> {
        let stat = rustix::fs::fstat(&self.fd).map_err(|errno| self.failed("measure", errno))?;
        // The unit is always 512 bytes.
        Ok(u64::try_from(stat.st_blocks).is_ok_and(|blocks| blocks * 512 >= bytes))
    }
}

impl File for OsFile {
    fn write_uncached(&self, bytes: &[u8]) -> io::Result<()> {
        let flags = rustix::fs::fcntl_getfl(&self.fd)?;
        let mut done = 0;
        if rustix::fs::fcntl_setfl(&self.fd, flags | OFlags::DIRECT).is_ok() {
            // A piece at a time, so that a flush of the log on the same device waits for little. If
            // the file system refuses, for the alignment of the buffer or for any other reason, the
            // ordinary write below does the rest, or has the error.
            for piece in bytes.as_chunks::<{ 1 << 20 }>().0 {
                if rustix::io::pwrite(&self.fd, piece, done as u64) != Ok(piece.len()) {
                    break;
                }
                done += piece.len();
            }
            rustix::fs::fcntl_setfl(&self.fd, flags)?;
        }
        self.write_all_at(&mut [IoSlice::new(&bytes[done..])], done as u64)
    }

    fn write_all_at(&self, slices: &mut [IoSlice<'_>], mut offset: u64) -> io::Result<()> {
        let mut rest = slices;
        // Skip leading empty slices: if all of them are empty, writing 0 bytes is not a failure.
        IoSlice::advance_slices(&mut rest, 0);
        while !rest.is_empty() {
            let written = retry_on_intr(|| rustix::io::pwritev(&self.fd, rest, offset))
                .map_err(|errno| self.failed("write", errno))?;
            if written == 0 {
                return Err(self.failed("write", io::ErrorKind::WriteZero));
            }
            offset += written as u64;
            IoSlice::advance_slices(&mut rest, written);
        }
        Ok(())
    }

    fn allocate(&self, range: Range<u64>) -> io::Result<()> {
        let len = range.end - range.start;
        let flags = FallocateFlags::empty();
        match retry_on_intr(|| rustix::fs::fallocate(&self.fd, flags, range.start, len)) {
            Ok(()) if self.occupies(len)? => Ok(()),
            // This file system cannot allocate space (for example NFS before 4.2), or only checks
            // that there is some now (ZFS).
            Ok(()) | Err(Errno::OPNOTSUPP | Errno::NOSYS) => write_zeros(self, range),
            Err(errno) => Err(self.failed("take space for", errno)),
        }
    }

    fn fill_holes(&self) -> io::Result<()> {
        let len = self.len()?;
        self.unshare(len)?;
        if len == 0 || self.occupies(len)? {
            return Ok(());
        }
        match retry_on_intr(|| rustix::fs::fallocate(&self.fd, FallocateFlags::empty(), 0, len)) {
            // Where space cannot be allocated, holes cannot be told from compressed contents either.
            Ok(()) | Err(Errno::OPNOTSUPP | Errno::NOSYS) => Ok(()),
            Err(errno) => Err(self.failed("take space for", errno)),
        }
    }

    fn overwrite(&self) -> Overwrite {
        // The width and the sign of the field differ between platforms.
        let kind = rustix::fs::fstatfs(&self.fd).map(|stat| i128::from(stat.f_type) & 0xffff_ffff);
        match kind.ok().and_then(|kind| u32::try_from(kind).ok()) {
            Some(XFS) => Overwrite::UnlessShared,
            Some(BTRFS | ZFS | BCACHEFS) => Overwrite::CopyOnWrite,
            _ => Overwrite::InPlace,
        }
    }

    fn read_exact_at(&self, buffer: &mut [u8], mut offset: u64) -> io::Result<()> {
        let mut rest = buffer;
        while !rest.is_empty() {
            let read = retry_on_intr(|| rustix::io::pread(&self.fd, &mut *rest, offset))
                .map_err(|errno| self.failed("read", errno))?;
            if read == 0 {
                return Err(self.failed("read", io::ErrorKind::UnexpectedEof));
            }
            offset += read as u64;
            rest = &mut rest[read..];
        }
        Ok(())
    }

    fn read_uncached(&self, offset: u64, len: usize) -> io::Result<Bytes> {
        // Offset, length and buffer have to be whole pages.
        let skip = usize::try_from(offset % PAGE_LEN as u64).expect("less than a page");
        let pages = (skip + len).next_multiple_of(PAGE_LEN);
        let mut buffer = vec![0; pages + PAGE_LEN];
        let start = buffer.as_ptr().align_offset(PAGE_LEN);
        let wanted = start + skip..start + skip + len;
        let flags = rustix::fs::fcntl_getfl(&self.fd)?;
        let read = rustix::fs::fcntl_setfl(&self.fd, flags | OFlags::DIRECT).and_then(|()| {
            let (pages, first) = (&mut buffer[start..start + pages], offset - skip as u64);
            retry_on_intr(|| rustix::io::pread(&self.fd, &mut *pages, first))
        });
        rustix::fs::fcntl_setfl(&self.fd, flags)?;
        match read {
            Ok(read) if read >= skip + len => {}
            // The file is too short, or its file system cannot do this.
            Ok(_) | Err(Errno::INVAL) => self.read_exact_at(&mut buffer[wanted.clone()], offset)?,
            Err(errno) => return Err(self.failed("read", errno)),
        }
        Ok(Bytes::from(buffer).slice(wanted))
    }

    fn try_read_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<usize> {
        if buffer.is_empty() {
            return Ok(0);
        }
        let mut slices = [IoSliceMut::new(buffer)];
        let read = retry_on_intr(|| {
            rustix::io::preadv2(&self.fd, &mut slices, offset, ReadWriteFlags::NOWAIT)
        });
        match read {
            Ok(read) => Ok(read),
            // Nothing is cached, or this file system (or kernel) cannot tell.
            Err(Errno::AGAIN | Errno::OPNOTSUPP | Errno::NOSYS) => Ok(0),
            Err(errno) => Err(self.failed("read", errno)),
        }
    }

    fn prefetch(&self, range: Range<u64>) {
        for offset in range.clone().step_by(PREFETCH_STEP) {
            let len = NonZeroU64::new((range.end - offset).min(PREFETCH_STEP as u64));
            let _ = rustix::fs::fadvise(&self.fd, offset, len, Advice::WillNeed);
        }
    }

    fn sync_data(&self) -> io::Result<()> {
        if self.sync_failed.load(Ordering::Acquire) {
            return Err(self.failed("sync", io::Error::other("an earlier sync of it failed")));
        }
        if self.sync_lacked_space.load(Ordering::Acquire) {
            return Err(self.failed("sync", Errno::NOSPC));
        }
        retry_on_intr(|| rustix::fs::fdatasync(&self.fd)).map_err(|errno| {
            let error = self.failed("sync", errno);
            let flag = if is_full(&error) { &self.sync_lacked_space } else { &self.sync_failed };
            flag.store(true, Ordering::Release);
            error
        })
    }

    fn is_replaced(&self) -> bool {
        let both = rustix::fs::fstat(&self.fd).ok().zip(rustix::fs::stat(&self.path).ok());
        both.is_some_and(|(open, named)| open.st_ino != named.st_ino)
    }

    fn len(&self) -> io::Result<u64> {
        let stat = rustix::fs::fstat(&self.fd).map_err(|errno| self.failed("measure", errno))?;
        u64::try_from(stat.st_size).map_err(|_| self.failed("measure", io::ErrorKind::InvalidData))
    }

    fn set_len(&self, len: u64) -> io::Result<()> {
        retry_on_intr(|| rustix::fs::ftruncate(&self.fd, len))
            .map_err(|errno| self.failed("set the length of", errno))
    }

    fn drop_cached_range(&self, range: Range<u64>) -> io::Result<()> {
        // Linux keeps a folio that the range covers only in part.
        let start = range.start - range.start % FOLIO_MAX;
        let len = NonZeroU64::new(range.end.next_multiple_of(FOLIO_MAX).saturating_sub(start));
        rustix::fs::fadvise(&self.fd, start, len, Advice::DontNeed)
            .map_err(|errno| self.failed("drop cached pages of", errno))
    }

    fn drop_cache(&self) -> io::Result<()> {
        rustix::fs::fadvise(&self.fd, 0, None, Advice::DontNeed)
            .map_err(|errno| self.failed("drop cached pages of", errno))?;
        self.sync_lacked_space.store(false, Ordering::Release);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use super::*;
    use crate::ports::suite;

    #[test]
    fn passes_the_suite() {
        let folder = tempfile::tempdir().expect("a folder");
        suite::file_system(&OsFileSystem, folder.path());
    }

    #[test]
    fn only_the_owner_may_read() {
        let folder = tempfile::tempdir().expect("a folder");
        let (dir, file) = (folder.path().join("dir"), folder.path().join("file"));
        OsFileSystem.create_dir(&dir).expect("create");
        OsFileSystem.open(&file, OpenMode::CreateNew).expect("create");
        let mode = |path: &Path| path.metadata().expect("there").permissions().mode() & 0o777;
        assert_eq!((mode(&dir), mode(&file)), (0o700, 0o600));
    }

    #[test]
    fn errors_name_action_path_and_cause() {
        let path = Path::new("/nowhere/at/all");
        let error = OsFileSystem.open(path, OpenMode::Read).expect_err("not there");
        assert_eq!(error.kind(), io::ErrorKind::NotFound);
        let text = error.to_string();
        assert!(text.starts_with("cannot open /nowhere/at/all: No such file"), "{text}");
    }

    #[test]
    fn the_root_is_a_mount_point() {
        assert!(OsFileSystem.is_mount_point(Path::new("/")).expect("look up"));
    }

    fn create(folder: &Path) -> OsFile {
        let path = folder.join("file");
        let fd = rustix::fs::open(&path, OFlags::RDWR | OFlags::CREATE, FILE_MODE).expect("open");
        OsFile::new(fd, path)
    }

    #[test]
    fn a_length_takes_no_space() {
        let folder = tempfile::tempdir().expect("a folder");
        let file = create(folder.path());
        file.set_len(1 << 20).expect("extend");
        assert!(!file.occupies(1 << 20).expect("measure"));
    }

    #[test]
    fn holes_get_space_and_contents_stay() {
        let folder = tempfile::tempdir().expect("a folder");
        let file = create(folder.path());
        file.write_all_at(&mut [IoSlice::new(b"ab")], 500_000).expect("write");
        file.set_len(1 << 20).expect("extend");
        file.fill_holes().expect("allocate");
        assert!(file.occupies(1 << 20).expect("measure"));
        assert_eq!(file.len().expect("length"), 1 << 20);
        let mut read = [1; 4];
        file.read_exact_at(&mut read, 499_999).expect("read");
        assert_eq!(read, *b"\0ab\0");
    }

    #[test]
    fn a_failed_flush_is_never_followed_by_a_good_one() {
        let folder = tempfile::tempdir().expect("a folder");
        let file = create(folder.path());
        file.sync_failed.store(true, Ordering::Release);
        let error = file.sync_data().expect_err("remembers");
        assert!(error.to_string().contains("an earlier sync of it failed"), "{error}");
        file.drop_cache().expect("dropped");
        file.sync_data().expect_err("still remembers");
    }

    #[test]
    fn a_flush_without_space_is_remembered_until_the_cache_is_dropped() {
        let folder = tempfile::tempdir().expect("a folder");
        let file = create(folder.path());
        file.sync_lacked_space.store(true, Ordering::Release);
        assert_eq!(file.sync_data().expect_err("remembers").kind(), io::ErrorKind::StorageFull);
        file.drop_cache().expect("dropped");
        file.sync_data().expect("usable again");
    }

    #[test]
    fn an_exceeded_quota_is_a_full_drive() {
        let error = failure("write", Path::new("file"), Errno::DQUOT);
        assert_eq!(error.kind(), io::ErrorKind::StorageFull);
        assert!(error.to_string().contains("uota"), "{error}");
    }
}
