//! Changing an index: one writer, transactions that see their own changes, and freezing.

use std::ops::Bound;
use std::sync::{Arc, Weak};

use super::changed_keys::{ChangedKeys, KeyList};
use super::checkpoint::Checkpoint;
use super::error::{CheckpointError, IndexError};
use super::overlay::Overlay;
use super::range::{Range, Sources};
use super::shared::{Frozen, Phase, Shared, Snapshot};
use super::value::Value;
use super::{Position, TableId};

/// The one writer of an index.
#[derive(Debug)]
pub struct IndexWriter {
    shared: Arc<Shared>,
    trackers: Vec<Weak<ChangedKeys>>,
}

impl IndexWriter {
    pub(super) fn new(shared: Arc<Shared>) -> Self {
        Self { shared, trackers: Vec::new() }
    }

    /// Records the keys of all later transactions, up to `bytes_max`. None can be open now, because
    /// it would borrow the writer.
    pub(crate) fn track_changes(&mut self, bytes_max: usize) -> Arc<ChangedKeys> {
        let changed = Arc::new(ChangedKeys::new(bytes_max));
        self.trackers.retain(|tracker| tracker.strong_count() > 0);
        self.trackers.push(Arc::downgrade(&changed));
        changed
    }

    /// The position up to which commands are applied: the next command is the one after it.
    pub fn position(&self) -> Position {
        self.shared.snapshot().position
    }

    /// Begins a transaction over everything committed so far.
    pub fn begin(&mut self) -> Transaction<'_> {
        let snapshot = self.shared.snapshot();
        let working = snapshot.active.clone();
        Transaction { writer: self, snapshot, working, written: KeyList::default() }
    }

    /// Freezes what was committed since the last checkpoint, so that a new checkpoint can write it.
    /// This only moves a few pointers. `None` if there is nothing to write.
    ///
    /// If the last [`Checkpoint`] was dropped without being run, or failed and was resumed, this
    /// begins the same one again.
    pub fn freeze(&mut self) -> Result<Option<Checkpoint>, CheckpointError> {
        let mut phase = self.shared.phase();
        match *phase {
            Phase::Idle => {}
            Phase::UnderWay => return Err(CheckpointError::UnderWay),
            Phase::Failed => return Err(CheckpointError::FailedBefore),
            Phase::Closed => return Err(CheckpointError::Closed),
        }
        let now = self.shared.snapshot();
        let frozen = match &now.frozen {
            Some(frozen) => Arc::clone(frozen),
            None if now.active.is_empty() && now.position == now.durable => return Ok(None),
            None => {
                let overlay = now.active.clone();
                let frozen = Arc::new(Frozen { overlay, position: now.position });
                self.shared.publish(&phase, |now| Snapshot {
                    active: Overlay::new(self.shared.options.tables.len()),
                    frozen: Some(Arc::clone(&frozen)),
                    base: Arc::clone(&now.base),
                    position: now.position,
                    durable: now.durable,
                });
                frozen
            }
        };
        *phase = Phase::UnderWay;
        Ok(Some(Checkpoint::new(Arc::clone(&self.shared), frozen)))
    }
}

/// Changes that become visible together. One transaction holds a whole batch of commands, and each
/// command sees the changes of earlier ones.
///
/// [`Self::put`] and [`Self::remove`] only write to memory and cannot fail. If a read fails, drop
/// the transaction: then none of its changes take effect.
#[derive(Debug)]
pub struct Transaction<'w> {
    writer: &'w mut IndexWriter,
    /// The layers below the working overlay. A checkpoint that ends meanwhile makes no difference:
    /// this frozen overlay over this base holds the same rows as the new base.
    snapshot: Arc<Snapshot>,
    working: Overlay,
    /// Empty unless changes are tracked.
    written: KeyList,
}

/// The changes of a transaction up to some point.
#[derive(Debug)]
pub struct Savepoint(Overlay);

impl Transaction<'_> {
    /// A point to go back to. It shares all rows with the transaction.
    pub fn savepoint(&self) -> Savepoint {
        Savepoint(self.working.clone())
    }

    /// Undoes all changes since a savepoint of this transaction.
    pub fn roll_back(&mut self, to: Savepoint) {
        self.working = to.0;
    }

    fn sources(&self) -> Sources<'_> {
        Sources::of(&self.snapshot).below(&self.working)
    }

    /// The position up to which commands were applied when it began.
    pub fn position(&self) -> Position {
        self.snapshot.position
    }

    /// The value of a key, as changed so far.
    pub fn get(&self, table: TableId, key: &[u8]) -> Result<Option<Value<'_>>, IndexError> {
        self.sources().get(table, key)
    }

    /// The rows between two bounds, as changed so far, in order of their keys.
    pub fn range(&self, table: TableId, from: Bound<&[u8]>, to: Bound<&[u8]>) -> Range<'_> {
        self.sources().range(table, from, to)
    }

    /// Sets the value of a key.
    pub fn put(&mut self, table: TableId, key: &[u8], value: &[u8]) {
        self.set(table, key, Some(value));
    }

    /// Removes a key, which need not exist.
    pub fn remove(&mut self, table: TableId, key: &[u8]) {
        self.set(table, key, None);
    }

    fn set(&mut self, table: TableId, key: &[u8], value: Option<&[u8]>) {
        if !self.writer.trackers.is_empty() {
            self.written.push(table, key);
        }
        self.working.set(table, key, value);
    }

    /// Makes the changes visible. `position` is that of the last command of the batch, and says
    /// where the log continues after the batch.
    pub fn commit(self, position: Position) {
        let Self { writer, snapshot, working, written } = self;
        assert!(position.index >= snapshot.position.index, "a log is applied forwards");
        writer.trackers.retain(|tracker| tracker.upgrade().is_some_and(|keys| keys.add(&written)));
        let order = writer.shared.phase();
        writer.shared.publish(&order, |now| Snapshot {
            active: working,
            frozen: now.frozen.clone(),
            base: Arc::clone(&now.base),
            position,
            durable: now.durable,
        });
    }
}
