//! The open drives of a running store, by slot, and why the others are away.

use std::collections::BTreeMap;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use arc_swap::{ArcSwap, Guard};

use super::LocalDrive;
use super::health::Fault;
use super::members::Members;
use super::set::DriveSet;
use crate::format::roster::Slot;
use crate::ports::DriveError;

/// Why a drive is out of service, and since which monotonic time.
#[derive(Clone, Debug)]
pub(crate) struct Absence {
    pub(crate) fault: Fault,
    pub(crate) why: String,
    pub(crate) since: Duration,
}

#[derive(Debug)]
pub(crate) struct Drives {
    set: Arc<DriveSet>,
    /// Never empty. A drive that has failed stays until it is opened again.
    open: ArcSwap<BTreeMap<Slot, Arc<LocalDrive>>>,
    absences: Mutex<BTreeMap<Slot, Absence>>,
    /// Locked while a drive is added or opened again.
    pub(crate) opening: tokio::sync::Mutex<()>,
    /// The one drive that the store went on with has failed, and is back. Only a start opens it.
    pub(crate) needs_restart: AtomicBool,
}

impl Drives {
    pub(crate) fn new(
        set: Arc<DriveSet>,
        open: impl Iterator<Item = LocalDrive>,
        absences: BTreeMap<Slot, Absence>,
    ) -> Arc<Self> {
        let open = ArcSwap::from_pointee(open.map(|it| (it.slot(), Arc::new(it))).collect());
        let (opening, needs_restart) = Default::default();
        Arc::new(Self { set, open, absences: absences.into(), opening, needs_restart })
    }

    pub(crate) fn set(&self) -> &Arc<DriveSet> {
        &self.set
    }

    pub(crate) fn members(&self) -> Guard<Arc<Members>> {
        self.set.members()
    }

    pub(crate) fn is_many(&self) -> bool {
        self.set.is_many()
    }

    pub(crate) fn get(&self, slot: Slot) -> Option<Arc<LocalDrive>> {
        self.open.load().get(&slot).cloned()
    }

    pub(crate) fn all(&self) -> Vec<Arc<LocalDrive>> {
        self.open.load().values().cloned().collect()
    }

    /// Those that have not failed. The only drive of a store serves reads even then.
    pub(crate) fn serving(&self) -> Vec<Arc<LocalDrive>> {
        let (mut all, members) = (self.all(), self.members());
        all.retain(|drive| !members.roster.is_many() || members.serves(drive.slot()));
        all
    }

    /// The only drive, or else the first one that serves, if any does.
    pub(crate) fn first(&self) -> Arc<LocalDrive> {
        let open = self.open.load();
        let first = open.values().min_by_key(|drive| drive.pool().has_failed());
        Arc::clone(first.expect("the last drive stays open"))
    }

    /// Whether a drive is given up because it does not answer.
    pub(crate) fn has_hung(&self) -> bool {
        let hangs = |drive: &Arc<LocalDrive>| {
            drive.pool().health().review();
            drive.pool().health().fault() == Some(Fault::Hung)
        };
        self.all().iter().any(hangs)
            || self.absences().values().any(|absence| absence.fault == Fault::Hung)
    }

    /// A drive can be found here before anything is placed on it.
    pub(crate) async fn insert(&self, drive: &Arc<LocalDrive>) -> Result<(), DriveError> {
        let open = || self.edit(|open| drop(open.insert(drive.slot(), Arc::clone(drive))));
        self.set.insert(drive.pool(), open).await?;
        self.absences().remove(&drive.slot());
        Ok(())
    }

    /// Forgets a drive that has failed, unless it is the last one.
    pub(crate) fn remove(&self, slot: Slot) {
        self.set.remove(slot);
        self.edit(|open| drop((open.len() > 1).then(|| open.remove(&slot))));
    }

    fn edit(&self, edit: impl Fn(&mut BTreeMap<Slot, Arc<LocalDrive>>)) {
        self.open.rcu(|open| {
            let mut open = BTreeMap::clone(open);
            edit(&mut open);
            open
        });
    }

    pub(crate) fn absences(&self) -> MutexGuard<'_, BTreeMap<Slot, Absence>> {
        self.absences.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
