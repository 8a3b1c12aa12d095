//! The whole store at one position of the log.

use std::sync::Arc;

use coffer_types::{ExtentId, GroupId, Timestamp, WriterEpoch};

use super::BackupError;
use crate::commit::{self, Hold};
use crate::format::store_key::StoreKey;
use crate::index::{ChangedKeys, IndexView};
use crate::metadata::cluster::topology;
use crate::peers::LeaderTerm;
use crate::store::Store;

/// All groups between two batches of the log: it has every write that was acknowledged before it
/// was taken. What it needs is not recycled until it is dropped, or costs too much.
pub struct Snapshot {
    pub(super) store: Store,
    /// The store key at that position, which a rotation may replace during the backup.
    pub(super) key: StoreKey,
    pub(super) time: Timestamp,
    /// The first id that none of its extents has. In a cluster, whose nodes each have their own
    /// ids, this is only about where later ones begin.
    pub(super) newer: ExtentId,
    /// In a cluster, an epoch above all that its ids have.
    pub(super) next_epoch: Option<WriterEpoch>,
    /// The hold stops only this node's gc, so it is void when another node leads.
    pub(super) term: LeaderTerm,
    /// By group number: the keys written after it, for the next backup.
    pub(super) changed: Vec<Arc<ChangedKeys>>,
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
        let term = store.leader_term().ok_or(BackupError::LeaderChanged)?;
        let mut machines = commit::lock(&store.local().log.machines);
        let key = store.keys()?.current.clone();
        let mut newer = store.extents().next_id();
        let mut next_epoch = None;
        if store.cluster().is_some()
            && let Some(topology) = topology(&store.view(GroupId::SYSTEM))?
        {
            newer.epoch = topology.next_epoch;
            next_epoch = Some(topology.next_epoch);
            // Otherwise what is written and deleted during the backup would be held, too.
            store.maintenance().raise_epoch_floor(topology.next_epoch);
        }
        let unheld = next_epoch.map_or(newer, |epoch| ExtentId { epoch, counter: 0 });
        *hold = Some(Hold::of(&machines.states.indexes(), unheld, hold_max));
        // Under the same lock as the views, so every change is either in a view or recorded.
        let bytes_max = store.limits().changed_keys_max;
        let groups = machines.states.groups_mut();
        let changed = groups.map(|group| group.writer.track_changes(bytes_max)).collect();
        Ok(Self {
            store: store.clone(),
            key,
            time: store.world().clock.wall(),
            newer,
            next_epoch,
            term,
            changed,
        })
    }

    /// Fails unless this node has led until now. A deposed leader may not know it yet, and would
    /// take what its successor has collected for lost.
    pub(super) async fn confirm_term(&self) -> Result<(), BackupError> {
        match self.store.barrier().await {
            Ok(barrier) if barrier.term == self.term.0 => Ok(()),
            _ => Err(BackupError::LeaderChanged),
        }
    }

    /// Works on the hold, unless the store has ended it.
    pub(super) fn held<T>(&self, work: impl FnOnce(&mut Hold) -> T) -> Result<T, BackupError> {
        if self.store.leader_term() != Some(self.term) {
            return Err(BackupError::LeaderChanged);
        }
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
