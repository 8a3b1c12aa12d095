//! The file of an index, which nobody waits for once its drive hangs and others can stand in.
//!
//! redb calls its file on the caller's thread: that of a checkpoint, which serves all copies, or that
//! of a request. So calls that may wait for the device are made on another thread, and abandoned when
//! the drive is given up. Writes are gathered first, so that few of them pay for a thread.
//!
//! An abandoned write may still happen. So the file takes no call after it, and it keeps the lock of
//! the drive until it ends. To the file, that is a power cut.

use std::io::{self, IoSlice};
use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, Weak};

use crate::drive::health::{DriveHealth, Fault, SILENT_MAX};
use crate::ports::{File, FileLock, World};
use crate::sync::lock;
use crate::tasks::abandonable;

/// So many writes are gathered, or so many bytes.
const GATHERED_WRITES: usize = 256;
const GATHERED_BYTES: usize = 1 << 20;

/// What the index files of one drive share.
#[derive(Debug)]
pub(super) struct Waiting {
    pub(super) world: World,
    pub(super) health: DriveHealth,
    pub(super) lock: Weak<dyn FileLock>,
}

#[derive(Debug)]
pub(super) struct IndexFile {
    file: Arc<dyn File>,
    drive: Arc<Waiting>,
    /// Offsets and bytes. They stay here until the file has them, so that reads know to wait.
    gathered: Mutex<Vec<(u64, Arc<[u8]>)>>,
    /// Locked while they are written. It has their error if only a read has seen that: the next
    /// flush must fail, too.
    writing: Mutex<Option<io::ErrorKind>>,
    is_abandoned: AtomicBool,
}

impl IndexFile {
    pub(super) fn new(file: Arc<dyn File>, drive: Arc<Waiting>) -> Self {
        let (gathered, writing, is_abandoned) = Default::default();
        Self { file, drive, gathered, writing, is_abandoned }
    }

    /// Makes a call that may wait for the device.
    fn call<T: Send + 'static>(
        &self,
        call: impl FnOnce(&dyn File) -> io::Result<T> + Send + 'static,
    ) -> io::Result<T> {
        let Waiting { world, health, lock } = &*self.drive;
        if !health.may_be_given_up() {
            return call(&*self.file);
        }
        let (file, lock, began) = (Arc::clone(&self.file), lock.upgrade(), world.clock.monotonic());
        let work = move || {
            let _lock = lock;
            call(&*file)
        };
        let waits = || {
            health.review();
            // A drive that has failed in another way may have the last copy.
            let is_patient = || world.clock.monotonic() < began + SILENT_MAX;
            health.fault().is_none_or(|fault| fault != Fault::Hung && is_patient())
        };
        if !self.is_abandoned.load(Ordering::Acquire)
            && let Some(answer) = abandonable(&*world.runtime, work, waits)
        {
            return answer;
        }
        self.is_abandoned.store(true, Ordering::Release);
        Err(io::Error::new(io::ErrorKind::TimedOut, "its drive does not respond"))
    }

    /// Writes what was gathered.
    fn write_out(&self, for_read: bool) -> io::Result<()> {
        let mut unseen = lock(&self.writing);
        if let Some(kind) = unseen.take_if(|_| !for_read) {
            lock(&self.gathered).clear();
            return Err(io::Error::new(kind, format!("an earlier write has failed: {kind}")));
        }
        let writes = lock(&self.gathered).clone();
        let count = writes.len();
        if count == 0 {
            return Ok(());
        }
        let written = self.call(move |file| {
            writes.iter().try_for_each(|(at, it)| file.write_all_at(&mut [IoSlice::new(it)], *at))
        });
        lock(&self.gathered).drain(..count);
        written.inspect_err(|error| *unseen = for_read.then(|| error.kind()))
    }

    /// Lets a read of a range see the writes before it.
    fn before_read(&self, offset: u64, len: u64) -> io::Result<()> {
        let meets = |(at, bytes): &(u64, Arc<[u8]>)| {
            *at < offset.saturating_add(len) && offset < at + bytes.len() as u64
        };
        if lock(&self.gathered).iter().any(meets) { self.write_out(true) } else { Ok(()) }
    }
}

impl File for IndexFile {
    fn write_all_at(&self, slices: &mut [IoSlice<'_>], mut offset: u64) -> io::Result<()> {
        if !self.drive.health.may_be_given_up() {
            return self.file.write_all_at(slices, offset);
        }
        let mut gathered = lock(&self.gathered);
        for slice in slices {
            gathered.push((offset, slice[..].into()));
            offset += slice.len() as u64;
        }
        let is_due = gathered.len() >= GATHERED_WRITES
            || gathered.iter().map(|(_, bytes)| bytes.len()).sum::<usize>() >= GATHERED_BYTES;
        drop(gathered);
        if is_due { self.write_out(false) } else { Ok(()) }
    }

    fn read_exact_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<()> {
        let Waiting { world, health, .. } = &*self.drive;
        if !health.may_be_given_up() {
            return self.file.read_exact_at(buffer, offset);
        }
        let cached = self.try_read_at(buffer, offset)?;
        if cached < buffer.len() {
            // Not so for writes and flushes: those of a large checkpoint take long on a sound disk.
            let _asked = health.ask(world.clock.monotonic());
            let (mut rest, at) = (vec![0; buffer.len() - cached], offset + cached as u64);
            let rest = self.call(move |file| file.read_exact_at(&mut rest, at).map(|()| rest))?;
            buffer[cached..].copy_from_slice(&rest);
        }
        Ok(())
    }

    fn try_read_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<usize> {
        self.before_read(offset, buffer.len() as u64)?;
        self.file.try_read_at(buffer, offset)
    }

    fn prefetch(&self, range: Range<u64>) {
        let Waiting { world, health, .. } = &*self.drive;
        // It can wait for the device like a read, so a hung drive must be noticed here, too.
        let _asked = health.may_be_given_up().then(|| health.ask(world.clock.monotonic()));
        let _ = self.call(move |file| {
            file.prefetch(range);
            Ok(())
        });
    }

    fn sync_data(&self) -> io::Result<()> {
        self.write_out(false)?;
        self.call(|file| file.sync_data())
    }

    fn len(&self) -> io::Result<u64> {
        self.before_read(0, u64::MAX)?;
        self.file.len()
    }

    fn set_len(&self, len: u64) -> io::Result<()> {
        self.write_out(false)?;
        self.call(move |file| file.set_len(len))
    }

    fn drop_cached_range(&self, range: Range<u64>) -> io::Result<()> {
        self.call(move |file| file.drop_cached_range(range))
    }

    fn drop_cache(&self) -> io::Result<()> {
        self.call(|file| file.drop_cache())
    }
}
