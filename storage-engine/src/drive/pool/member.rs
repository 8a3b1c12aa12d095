//! What a pool knows of its drive as one of several: slot, identity, lock, size and speed.

use std::io;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use tokio::sync::oneshot;

use super::SegmentPool;
use crate::drive::layout;
use crate::format::identity::{FORMAT, FORMAT_6, Identity};
use crate::format::roster::{Roster, Slot};
use crate::ports::{Device, File, FileLock, Space, World, is_full};
use crate::sync::lock;

#[derive(Debug)]
pub(super) struct Membership {
    slot: Slot,
    is_mount: bool,
    device: Option<Device>,
    is_one_of_many: AtomicBool,
    /// Locked while `drive.id` is written.
    identity: Mutex<Identity>,
    /// The term of the roster in `drive.id`. It is older than that of `identity` if the drive was
    /// too full for the write.
    durable_term: AtomicU64,
    /// The marks in `drive.id`, which can lag behind those of `identity` for the same reason.
    durable_marks: AtomicU64,
    key_file: Mutex<()>,
    /// As long as anybody has the pool, the drive cannot be opened again: not even by this process,
    /// and not while a call to it hangs.
    lock: Mutex<Option<Arc<dyn FileLock>>>,
    space: Mutex<Space>,
    /// A moving average.
    latency_micros: AtomicU64,
    /// What was last written to the file `probe`; 0 if that is not known.
    probed: AtomicU64,
}

impl Membership {
    pub(super) fn of(identity: &Identity) -> Self {
        Self {
            slot: 0,
            is_mount: identity.mount_point,
            device: None,
            is_one_of_many: identity.roster.is_many().into(),
            identity: Mutex::new(identity.clone()),
            durable_term: AtomicU64::new(identity.roster.epoch.term),
            durable_marks: AtomicU64::new(identity.incompatible),
            key_file: Mutex::default(),
            lock: Mutex::default(),
            space: Mutex::new(Space { total: 0, available: 0 }),
            latency_micros: AtomicU64::new(0),
            probed: AtomicU64::new(0),
        }
    }
}

impl SegmentPool {
    /// Gives the pool its slot, and the lock of its folder.
    pub(crate) fn seated(mut self, slot: Slot, lock: Arc<dyn FileLock>) -> Self {
        (self.membership.slot, self.membership.lock) = (slot, Mutex::new(Some(lock)));
        self
    }

    /// Records which device the drive is on.
    pub(crate) fn on_device(mut self, device: Option<Device>) -> Self {
        self.membership.device = device;
        self
    }

    /// `None` if the system does not say.
    pub(crate) fn device(&self) -> Option<Device> {
        self.membership.device
    }

    pub(crate) fn slot(&self) -> Slot {
        self.membership.slot
    }

    pub(crate) fn is_mount(&self) -> bool {
        self.membership.is_mount
    }

    pub(crate) fn is_one_of_many(&self) -> bool {
        self.membership.is_one_of_many.load(Ordering::Relaxed)
    }

    pub(crate) fn has_failed(&self) -> bool {
        self.health.failure().is_some()
    }

    /// The world whose file system works only in this drive's folder.
    pub(crate) fn world(&self) -> &World {
        &self.world
    }

    /// Lets other processes open the drive.
    pub(crate) fn unlock(&self) {
        *lock(&self.membership.lock) = None;
    }

    pub(crate) fn identity(&self) -> Identity {
        lock(&self.membership.identity).clone()
    }

    /// Held while `store.key` is written.
    pub(crate) fn lock_key_file(&self) -> MutexGuard<'_, ()> {
        lock(&self.membership.key_file)
    }

    /// Adds marks, which are written with the next roster.
    pub(crate) fn add_marks(&self, marks: u64) {
        lock(&self.membership.identity).incompatible |= marks;
    }

    /// Whether `drive.id` lacks one of these marks.
    pub(crate) fn lacks_marks(&self, marks: u64) -> bool {
        self.membership.durable_marks.load(Ordering::Relaxed) & marks != marks
    }

    /// Writes the marks of a format into `drive.id`, unless they are there. Blocks.
    pub(crate) fn mark_format(&self, marks: u64) -> io::Result<()> {
        if !self.lacks_marks(marks) {
            return Ok(());
        }
        let mut identity = lock(&self.membership.identity);
        identity.incompatible |= marks;
        self.write_identity(&identity)?;
        if marks == FORMAT_6 {
            tracing::info!(
                drive = %self.paths.root().display(),
                "upgraded the drive to format {FORMAT}: older versions of Coffer can no longer open it"
            );
        }
        Ok(())
    }

    /// Writes a roster into `drive.id`, unless that has a newer one. Blocks.
    pub(crate) fn write_roster(&self, roster: &Roster) -> io::Result<()> {
        let mut identity = lock(&self.membership.identity);
        if identity.roster.epoch <= roster.epoch {
            identity.roster = roster.clone();
        }
        self.membership.is_one_of_many.store(roster.is_many(), Ordering::Relaxed);
        self.files.share_among(identity.roster.slots().count());
        self.write_identity(&identity)
    }

    fn write_identity(&self, identity: &Identity) -> io::Result<()> {
        let keep = || layout::keep(&*self.world.file_system, &self.paths, identity);
        keep().or_else(
            |error| if is_full(&error) && self.give_up_one() { keep() } else { Err(error) },
        )?;
        self.membership.durable_term.store(identity.roster.epoch.term, Ordering::Relaxed);
        self.membership.durable_marks.store(identity.incompatible, Ordering::Relaxed);
        Ok(())
    }

    /// Records how far the log is durable. Blocks.
    ///
    /// The record has no term, so a start attributes it to the term of the drive's roster. A drive
    /// that missed the current roster gets that first: otherwise it would seem to have been written
    /// to without the others, and the start would be refused.
    pub(crate) fn record_log_end(&self, roster: &Roster, sequence: u64) -> io::Result<()> {
        let durable_term = self.membership.durable_term.load(Ordering::Relaxed);
        if roster.is_many() && durable_term < roster.epoch.term {
            self.write_roster(roster)?;
        }
        layout::note_end(&*self.world.file_system, &self.paths, sequence)
    }

    /// Tries whether the drive takes a write, and perhaps a flush, and leaves a number there. Blocks.
    pub(crate) fn probe(&self, flushes: bool) {
        let (fs, number) = (&*self.world.file_system, self.world.rand.next_u64());
        self.membership.probed.store(0, Ordering::Relaxed);
        let flush =
            |file: Arc<dyn File>| if flushes { self.timed(|| file.sync_data()) } else { Ok(()) };
        match layout::probe(fs, &self.paths, Some(number)).and_then(flush) {
            Ok(()) => self.membership.probed.store(number, Ordering::Relaxed),
            Err(error) => self.judge("a test write", &error),
        }
    }

    /// Fails the drive if the number of the last probe is gone: older files were copied over its
    /// own, which no open file shows. Blocks.
    pub(crate) fn check_probe(&self) {
        let number = self.membership.probed.load(Ordering::Relaxed);
        if number != 0 && layout::has_other_probe(&*self.world.file_system, &self.paths, number) {
            self.health.fail("its files were overwritten with older ones while it was in use");
        }
    }

    /// The newest generation counter of the drive.
    pub(crate) fn generation(&self) -> u64 {
        self.state().counter
    }

    /// Goes on after a generation that the whole store has reached, without a leap of its own.
    pub(crate) fn pass_generation(&self, counter: u64) {
        let mut state = self.state();
        (state.counter, state.leaped) = (state.counter.max(counter), true);
    }

    /// The bytes that uploads may still take.
    pub(crate) fn room(&self) -> u64 {
        self.state().space.room()
    }

    /// Whether the file system has room for a checkpoint.
    pub(crate) fn can_checkpoint(&self) -> bool {
        self.state().space.can_checkpoint()
    }

    /// What the file system said last. Does not block.
    pub(crate) fn space(&self) -> Space {
        *lock(&self.membership.space)
    }

    pub(super) fn note_space(&self, space: Space) {
        *lock(&self.membership.space) = space;
    }

    /// How long [`Self::timed`] calls have taken lately.
    pub(crate) fn latency(&self) -> Duration {
        Duration::from_micros(self.membership.latency_micros.load(Ordering::Relaxed))
    }

    /// Makes a short call to the drive, which counts as unanswered meanwhile.
    pub(crate) fn timed<T>(&self, call: impl FnOnce() -> T) -> T {
        let began = self.world.clock.monotonic();
        let _asked = self.health.ask(began);
        let result = call();
        let average = (self.latency() * 7 + self.world.clock.monotonic().saturating_sub(began)) / 8;
        let micros = u64::try_from(average.as_micros()).unwrap_or(u64::MAX);
        self.membership.latency_micros.store(micros, Ordering::Relaxed);
        result
    }

    /// Begins blocking work on the drive at once. `None` if the drive fails, or the store closes,
    /// before it is done.
    pub(crate) fn run<T: Send + 'static, W: FnOnce(&Self) -> T + Send + 'static>(
        self: &Arc<Self>,
        name: &'static str,
        work: W,
    ) -> impl Future<Output = Option<T>> + use<T, W> {
        let ((done, result), pool) = (oneshot::channel(), Arc::clone(self));
        self.world.runtime.spawn_blocking(name, Box::new(move || drop(done.send(work(&pool)))));
        let health = self.health.clone();
        async move { health.unless_failed(result).await?.ok() }
    }

    /// The id of the drive and the inode number of its directory, which a copy of the files lacks.
    pub(crate) fn directory_name(&self) -> Option<String> {
        let directory = self.world().file_system.folder_id(self.paths().root()).ok()?;
        Some(format!("{}-{}", self.drive(), directory.number))
    }

    /// Fails the drive if an error in `what` is its fault.
    pub(crate) fn judge(&self, what: &str, error: &io::Error) {
        if is_fault(error) {
            self.health.fail_in(what, error);
        }
    }
}

/// Whether an error says more than that the drive is full, or the process busy.
pub(super) fn is_fault(error: &io::Error) -> bool {
    use io::ErrorKind::{OutOfMemory, QuotaExceeded, ResourceBusy, StorageFull};
    !matches!(error.kind(), OutOfMemory | QuotaExceeded | ResourceBusy | StorageFull)
}
