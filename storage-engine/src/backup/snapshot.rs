//! The whole store at one position of the log.

use coffer_types::{ExtentId, GroupId, Timestamp};

use super::BackupError;
use crate::commit::{self, Hold};
use crate::index::IndexView;
use crate::store::Store;

/// All groups between two batches of the log: it has every write that was acknowledged before it
/// was taken. What it needs is not recycled until it is dropped, or costs too much.
pub struct Snapshot {
    pub(super) store: Store,
    pub(super) time: Timestamp,
    /// The first id that none of its extents has.
    pub(super) newer: ExtentId,
}

impl Snapshot {
    pub(crate) fn take(store: &Store, hold_max: u64) -> Result<Self, BackupError> {
        let mut hold = store.hold();
        if store.is_closing() {
            return Err(BackupError::Stopped);
        }
        if hold.is_some() {
            return Err(BackupError::Running);
        }
        let machines = commit::lock(&store.local().log.machines);
        let newer = store.extents().next_id();
        *hold = Some(Hold::of(&machines.states.indexes(), newer, hold_max));
        Ok(Self { store: store.clone(), time: store.world().clock.wall(), newer })
    }

    /// Works on the hold, unless the store has ended it.
    pub(super) fn held<T>(&self, work: impl FnOnce(&mut Hold) -> T) -> Result<T, BackupError> {
        let mut hold = self.store.hold();
        let hold = hold.as_mut().expect("only dropping the snapshot takes its hold away");
        hold.released().map_or_else(|| Ok(work(hold)), |why| Err(why.into()))
    }

    /// Never keep it while waiting for the target: the store could not take it away.
    pub(super) fn view(&self, group: GroupId) -> Result<IndexView, BackupError> {
        self.held(|hold| hold.view(group).expect("rows are read before they count as copied"))
    }
}

impl Drop for Snapshot {
    fn drop(&mut self) {
        *self.store.hold() = None;
    }
}
