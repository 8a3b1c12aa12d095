//! What the handles of one index share: the current snapshot, the database, and the order in which
//! snapshots are published.

use std::fmt;
use std::io;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use arc_swap::ArcSwap;
use redb::Database;

use super::Position;
use super::backend::BackendState;
use super::database::{Base, Loaded};
use super::error::CheckpointError;
use super::mirror::Mirror;
use super::open::IndexOptions;
use super::overlay::Overlay;
use super::view::IndexView;
use super::writer::IndexWriter;
use crate::ports::File;

/// A handle to read an index, to get its status and to close it. Cheap to clone. Only
/// [`IndexWriter`] changes rows.
///
/// Dropping the last handle without [`Index::close`] leaves the file as the last checkpoint left
/// it, as a crash would.
#[derive(Clone, Debug)]
pub struct Index {
    shared: Arc<Shared>,
}

/// How large an overlay is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct OverlaySize {
    /// The number of rows, including removals.
    pub rows: usize,
    /// Memory, roughly.
    pub bytes: usize,
}

/// The state of an index.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct IndexStatus {
    /// The position up to which commands are applied and visible.
    pub applied: Position,
    /// The position up to which the database is durable: a start replays the log from here.
    pub checkpointed: Position,
    /// What the next checkpoint will write.
    pub active: OverlaySize,
    /// What the checkpoint under way writes.
    pub frozen: OverlaySize,
    /// A checkpoint failed; no further one is taken.
    pub failed: bool,
    /// redb walked the whole file when the index was opened, which it never should.
    pub repaired: bool,
}

impl IndexStatus {
    /// Commands that are applied but not in a durable checkpoint yet.
    pub fn pending_commands(&self) -> u64 {
        self.applied.index - self.checkpointed.index
    }
}

/// An overlay that a checkpoint writes, and the position up to which the index is durable after it.
#[derive(Debug)]
pub(super) struct Frozen {
    pub(super) overlay: Overlay,
    pub(super) position: Position,
}

/// One state of an index. It never changes.
#[derive(Debug)]
pub(super) struct Snapshot {
    pub(super) active: Overlay,
    pub(super) frozen: Option<Arc<Frozen>>,
    pub(super) base: Arc<Base>,
    /// The position up to which commands are applied.
    pub(super) position: Position,
    /// The position up to which the file is known to be durable. `base` may be newer if its flush
    /// failed.
    pub(super) durable: Position,
}

impl Snapshot {
    /// The same snapshot with another base.
    pub(super) fn over(base: Arc<Base>, now: &Self) -> Self {
        let Self { position, durable, .. } = *now;
        let (active, frozen) = (now.active.clone(), now.frozen.clone());
        Self { active, frozen, base, position, durable }
    }
}

/// Whether a checkpoint may be taken.
///
/// ```text
/// Idle ──freeze──► UnderWay ──run──► Idle
///   ▲                │    └──error, panic──► Failed
///   ├── dropped ─────┘                         │      any of them ──close──► Closed
///   └── resume, if the drive was only full ────┘
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Phase {
    Idle,
    UnderWay,
    Failed,
    Closed,
}

/// The parts of an index that was just opened.
pub(super) struct Opened {
    pub(super) file: Arc<Mirror>,
    pub(super) state: Arc<BackendState>,
    pub(super) loaded: Loaded,
    pub(super) repaired: bool,
    pub(super) is_unchecked: bool,
    /// The drive is so full that the database could only be opened for reading. `state` has that
    /// error, as after a checkpoint that failed.
    pub(super) is_full: bool,
}

/// The database, and the fence around its file.
pub(super) struct Store {
    /// `None` after closing, and after a failure if not even reading works.
    pub(super) database: Option<Database>,
    /// The state of the backend that writes to the file. After a failure it is kept, although
    /// another backend serves the reads.
    pub(super) state: Arc<BackendState>,
    /// While a compaction runs: the checkpoints that it has not seen yet.
    pub(super) journal: Option<Vec<Arc<Frozen>>>,
}

/// Locks: `store`, then [`Base::change`], then `phase`; `phase` also orders the publishing of snapshots and is held only
/// briefly. Readers take neither.
pub(super) struct Shared {
    pub(super) options: Arc<IndexOptions>,
    current: ArcSwap<Snapshot>,
    phase: Mutex<Phase>,
    /// Held while a checkpoint writes.
    store: Mutex<Store>,
    pub(super) file: ArcSwap<Mirror>,
    repaired: bool,
    is_unchecked: bool,
}

impl Shared {
    pub(super) fn start(opened: Opened) -> (Index, IndexWriter) {
        let Opened { file, state, loaded, repaired, is_unchecked, is_full } = opened;
        file.report_damage_from_now();
        let Loaded { database, base } = loaded;
        let (options, position) = (Arc::clone(&base.options), base.position);
        let active = Overlay::new(options.tables.len());
        let snapshot =
            Snapshot { active, frozen: None, base: Arc::new(base), position, durable: position };
        let database = Some(database);
        let shared = Arc::new(Self {
            options,
            current: ArcSwap::from_pointee(snapshot),
            phase: Mutex::new(if is_full { Phase::Failed } else { Phase::Idle }),
            store: Mutex::new(Store { database, state, journal: None }),
            file: ArcSwap::new(file),
            repaired,
            is_unchecked,
        });
        (Index { shared: Arc::clone(&shared) }, IndexWriter::new(shared))
    }

    pub(super) fn snapshot(&self) -> Arc<Snapshot> {
        self.current.load_full()
    }

    pub(super) fn phase(&self) -> MutexGuard<'_, Phase> {
        // Poison is ignored: changing the phase is always one step, so a panic cannot leave it half
        // changed.
        self.phase.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn store(&self) -> MutexGuard<'_, Store> {
        // Poison is ignored: after a panic of redb the phase is `Failed`, and nothing more is
        // written.
        self.store.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Replaces the current snapshot. The guard ensures that no other thread does so at the same
    /// time.
    pub(super) fn publish(
        &self,
        _order: &MutexGuard<'_, Phase>,
        change: impl FnOnce(&Snapshot) -> Snapshot,
    ) {
        let next = change(&self.current.load());
        self.current.store(Arc::new(next));
    }
}

impl Drop for Shared {
    fn drop(&mut self) {
        // The database is dropped next, and would commit and trim the file. Only [`Index::close`]
        // may cause that, and the drive may have failed.
        self.store().state.fence();
    }
}

impl fmt::Debug for Shared {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Index").field("name", &self.options.name).finish_non_exhaustive()
    }
}

impl Index {
    pub(super) fn shared(&self) -> &Shared {
        &self.shared
    }

    /// The index as it is now. Takes no lock.
    pub fn view(&self) -> IndexView {
        IndexView::new(self.shared.snapshot())
    }

    /// The copies of its file, until a compaction replaces them.
    pub(crate) fn mirror(&self) -> Arc<Mirror> {
        self.shared.file.load_full()
    }

    /// Whether its file was too long to be checked when it was opened.
    pub(crate) fn was_unchecked(&self) -> bool {
        self.shared.is_unchecked
    }

    /// Its state.
    pub fn status(&self) -> IndexStatus {
        let snapshot = self.shared.snapshot();
        let size = |overlay: &Overlay| OverlaySize { rows: overlay.len(), bytes: overlay.bytes() };
        IndexStatus {
            applied: snapshot.position,
            checkpointed: snapshot.durable,
            active: size(&snapshot.active),
            frozen: snapshot.frozen.as_ref().map(|it| size(&it.overlay)).unwrap_or_default(),
            failed: *self.shared.phase() == Phase::Failed,
            repaired: self.shared.repaired,
        }
    }

    /// Its name, tables and cache.
    pub fn options(&self) -> &IndexOptions {
        &self.shared.options
    }

    /// Length of its file. redb extends the file before it writes to the new part, so the file may
    /// take less space on the drive than this.
    pub fn file_len(&self) -> io::Result<u64> {
        self.mirror().len()
    }

    /// Closes the database: waits for a checkpoint that is being written, trims the file and marks
    /// it as cleanly closed. Changes that are only in an overlay are not written: take a checkpoint
    /// first. Views that are still in use can read from memory, and fail with
    /// [`super::IndexError::Closed`] where they need the file.
    pub fn close(&self) -> Result<(), CheckpointError> {
        let mut store = self.shared.store();
        let before = std::mem::replace(&mut *self.shared.phase(), Phase::Closed);
        match before {
            Phase::Closed => return Err(CheckpointError::Closed),
            Phase::Failed => store.state.fence(),
            Phase::Idle | Phase::UnderWay => {}
        }
        store.database = None;
        match store.state.drive_error() {
            Some(error) => Err(CheckpointError::Write(redb::Error::Io(error))),
            None => Ok(()),
        }
    }
}
