//! Checks regularly that the drive is still in its folder and responds: writes must not be
//! acknowledged into a folder that was moved, deleted or unmounted, and a drive that hangs must be
//! reported.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::oneshot::{self, error::TryRecvError};

use crate::drive::LocalDrive;
use crate::drive::drives::Absence;
use crate::drive::health::{Fault, SILENT_MAX};
use crate::drive::pool::SegmentPool;
use crate::model::all_groups;
use crate::ports::Runtime;
use crate::store::Store;

/// Checks until the drive has failed, for this or any other reason. This does not wait for a check
/// that takes long, but begins no other one until it has ended.
pub(crate) async fn watch(pool: Arc<SegmentPool>, runtime: Arc<dyn Runtime>, every: Duration) {
    let mut last: Option<oneshot::Receiver<()>> = None;
    while pool.health().failure().is_none() {
        runtime.sleep(every).await;
        pool.listen();
        if last.as_mut().is_some_and(|last| last.try_recv() == Err(TryRecvError::Empty)) {
            continue;
        }
        let (done, looked) = oneshot::channel::<()>();
        last = Some(looked);
        let pool = Arc::clone(&pool);
        let look = move || {
            let asked = pool.ask();
            // The result is recorded in the drive's health.
            let _ = pool.look();
            drop((asked, done));
        };
        runtime.spawn_blocking("presence", Box::new(look));
    }
}

/// Draws the consequences when one of several drives fails or hangs.
pub(super) async fn watch_all(store: Store) {
    loop {
        fail_hung(&store);
        for (slot, error) in all_groups().flat_map(|it| store.index(it).mirror().take_errors()) {
            store.drives().members().pool(slot).inspect(|pool| pool.judge("an index", &error));
        }
        store.drives().all().iter().for_each(|drive| note_failure(&store, drive));
        store.sleep(store.limits().look_every / 4).await;
    }
}

/// Gives up the drives that do not answer, if enough others do. If most are slow, the machine is.
fn fail_hung(store: &Store) {
    let (members, now) = (store.drives().members(), store.world().clock.monotonic());
    let silent = |least| members.in_service().filter(move |it| it.health().silence(now) >= least);
    if members.can_spare(&silent(SILENT_MAX / 4).map(|pool| pool.slot()).collect::<Vec<_>>()) {
        let why = format!("it has not answered for {} s", SILENT_MAX.as_secs());
        silent(SILENT_MAX).for_each(|pool| pool.health().fail_as(Fault::Hung, why.clone()));
    }
}

/// Stops relying on a drive if it has failed, and says so once.
pub(crate) fn note_failure(store: &Store, drive: &Arc<LocalDrive>) {
    let (health, slot, mut absences) =
        (drive.pool().health(), drive.slot(), store.drives().absences());
    let Some((fault, why)) = health.fault().zip(health.failure()) else { return };
    let is_current = store.drives().get(slot).is_some_and(|now| Arc::ptr_eq(&now, drive));
    if !is_current {
        return;
    }
    all_groups().for_each(|group| store.index(group).mirror().leave(slot));
    store.dump_book().forget(slot);
    if store.drives().members().roster.has(slot) && !absences.contains_key(&slot) {
        let why = if health.is_lost() { "its folder was moved, deleted or unmounted" } else { why };
        tracing::error!(drive = %drive.paths().root().display(), why, "a drive is out of service");
        let since = store.world().clock.monotonic();
        absences.insert(slot, Absence { fault, why: why.to_owned(), since });
    }
}
