//! What outlives the processes of a scenario: the drives, their faults, the ledger and the counts.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use coffer_storage_engine::Limits;
use coffer_storage_engine::ports::{Overwrite, Space, World};

use super::ledger::{Blob, Ledger};
use super::tiers::Remote;
use crate::disk::{Disk, DiskFaults, VolumeOptions};
use crate::fleet::fates::{Fate, FatedFileSystem, Fates};
use crate::limits;
use crate::options::RunOptions;
use crate::rng::Rng;
use crate::world::SimWorld;

pub(super) struct Site {
    pub(super) world: SimWorld,
    pub(super) limits: Limits,
    /// The size of an ordinary drive.
    pub(super) capacity: u64,
    pub(super) ledger: RefCell<Ledger>,
    /// The drives that a start names.
    pub(super) named: RefCell<Vec<PathBuf>>,
    /// Whether no drive ever fails, so that the store must not report a failure.
    pub(super) drives_are_sound: Cell<bool>,
    /// The storage class of new objects.
    pub(super) class: Cell<u8>,
    /// The server that every process reaches its tiers through.
    pub(super) tier: RefCell<Option<Remote>>,
    pub(super) operations: Cell<u64>,
    pub(super) events: RefCell<BTreeMap<&'static str, u64>>,
    history: RefCell<Vec<String>>,
    drives_made: Cell<u64>,
    fates: Fates,
    rng: RefCell<Rng>,
}

impl Site {
    pub(super) fn new(seed: u64, options: &RunOptions) -> Self {
        let mut rng = Rng::new(seed, "scenario");
        let faults = DiskFaults {
            garbage_pages: rng.chance(1, 2),
            capacity: 1 << 40,
            ..DiskFaults::default()
        };
        let world = SimWorld::new(seed, faults);
        if options.trace {
            world.print_trace();
        }
        let (capacity, limits) = if options.real_sizes {
            let capacity = rng.between(100, 300) << 20;
            (capacity, Limits { part_min: 0, ..Limits::for_drive(capacity) })
        } else {
            let capacity = rng.between(6, 12) << 20;
            (capacity, limits::draw_for_drive(capacity, &mut rng))
        };
        #[cfg(feature = "planted-bugs")]
        let limits = Limits { planted: options.planted, ..limits };
        Self {
            fates: Fates::on(world.disk()),
            world,
            limits,
            capacity,
            ledger: RefCell::default(),
            named: RefCell::default(),
            drives_are_sound: Cell::new(false),
            class: Cell::new(0),
            tier: RefCell::default(),
            operations: Cell::new(0),
            events: RefCell::default(),
            history: RefCell::default(),
            drives_made: Cell::new(0),
            rng: RefCell::new(rng),
        }
    }

    pub(super) fn disk(&self) -> &Disk {
        self.world.disk()
    }

    /// The ports of the current process.
    pub(super) fn ports(&self) -> World {
        let ports = self.world.ports();
        let file_system = Arc::new(FatedFileSystem(ports.file_system, self.fates.clone()));
        World { file_system, ..ports }
    }

    pub(super) fn draw<T>(&self, choose: impl FnOnce(&mut Rng) -> T) -> T {
        choose(&mut self.rng.borrow_mut())
    }

    pub(super) fn chance(&self, of: u64, out_of: u64) -> bool {
        self.draw(|rng| rng.chance(of, out_of))
    }

    pub(super) fn between(&self, low: u64, high: u64) -> u64 {
        self.draw(|rng| rng.between(low, high))
    }

    pub(super) fn pick<T: Clone>(&self, from: &[T]) -> T {
        self.draw(|rng| rng.pick(from).clone())
    }

    /// Up to `count` different items, in random order.
    pub(super) fn sample<T>(&self, mut from: Vec<T>, count: usize) -> Vec<T> {
        let take = |_| from.len().checked_sub(1).map(|_| self.take_one(&mut from));
        (0..count).map_while(take).collect()
    }

    fn take_one<T>(&self, from: &mut Vec<T>) -> T {
        from.swap_remove(self.draw(|rng| rng.index(from.len())))
    }

    /// A delay up to `2^bits` microseconds, with every order of magnitude equally likely.
    pub(super) fn delay(&self, bits: u64) -> Duration {
        let longest = 1 << self.between(0, bits);
        Duration::from_micros(self.between(longest / 2, longest))
    }

    /// An object that is stored in the log.
    pub(super) fn small_blob(&self) -> Blob {
        self.blob(self.between(1, self.limits.small_max as u64))
    }

    /// An object that is stored in bulk segments.
    pub(super) fn large_blob(&self) -> Blob {
        self.blob(self.between(self.limits.small_max as u64 + 1, self.limits.segment_len))
    }

    pub(super) fn any_blob(&self) -> Blob {
        if self.chance(1, 2) { self.small_blob() } else { self.large_blob() }
    }

    pub(super) fn blob(&self, size: u64) -> Blob {
        Blob { number: self.draw(Rng::any), size, metadata: 0 }
    }

    /// Counts an event for the summary.
    pub(super) fn count(&self, event: &'static str) {
        *self.events.borrow_mut().entry(event).or_default() += 1;
    }

    /// Records a step, for the trace and for the description of a failure.
    pub(super) fn note(&self, text: impl Into<String>) {
        let text = text.into();
        self.world.watch().tell("scenario", 0, || text.clone());
        self.history.borrow_mut().push(text);
    }

    pub(super) fn history(&self) -> String {
        self.history.borrow().join("; ")
    }

    /// An ordinary drive of this size.
    pub(super) fn plain(capacity: u64) -> VolumeOptions {
        VolumeOptions { capacity, overwrite: Overwrite::InPlace, fails_at_flush: false }
    }

    /// Creates an empty drive that no start names yet.
    pub(super) fn new_drive(&self, options: VolumeOptions) -> PathBuf {
        let number = self.drives_made.replace(self.drives_made.get() + 1);
        let root = PathBuf::from(format!("/drive-{number}"));
        self.disk().make_volume(&root, options);
        root
    }

    /// Creates a drive that no scenario fills. Sizes differ, because they decide placement.
    pub(super) fn new_roomy_drive(&self) -> PathBuf {
        self.new_drive(Self::plain(self.capacity * self.pick(&[4, 4, 8, 16])))
    }

    pub(super) fn drives(&self) -> Vec<PathBuf> {
        self.named.borrow().clone()
    }

    pub(super) fn space(&self, root: &Path) -> Space {
        self.disk().volume_space(root).expect("every drive is a volume")
    }

    /// The bytes in use on all drives, as `df` shows them.
    pub(super) fn used(&self) -> u64 {
        self.drives().iter().map(|root| self.space(root)).map(|it| it.total - it.available).sum()
    }

    /// Lets a drive fail in one of the ways that a running store notices.
    pub(super) fn fail(&self, root: &Path) {
        let fate = self.pick(&[Fate::Gone, Fate::Dead, Fate::ReadOnly, Fate::Unflushed]);
        self.set_fate(root, fate);
    }

    /// Makes a drive unreadable.
    pub(super) fn lose(&self, root: &Path) {
        self.set_fate(root, self.pick(&[Fate::Gone, Fate::Dead]));
    }

    fn set_fate(&self, root: &Path, fate: Fate) {
        self.note(format!("{} {fate:?}", root.display()));
        self.fates.lock().insert(root.to_owned(), fate);
    }

    pub(super) fn bring_back(&self, root: &Path) {
        self.note(format!("{} returns", root.display()));
        self.fates.lock().remove(root);
    }

    pub(super) fn has_failed(&self, root: &Path) -> bool {
        self.fates.lock().contains_key(root)
    }
}
