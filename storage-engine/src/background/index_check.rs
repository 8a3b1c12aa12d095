//! Checks index files while they are in use: the long ones that a start has left unchecked, and all
//! for the scrub. One that is damaged is set aside, so that the next start rebuilds it.
//!
//! Until the first check has ended, requests are served from rows that may have rotted. Whatever
//! would make that last has to wait: dumps, backups, jobs that delete and, while memory lasts,
//! checkpoints.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use coffer_types::GroupId;

use crate::commit::group_name;
use crate::drive::LocalDrive;
use crate::error::chain;
use crate::index::{Index, OpenIndexError, set_aside};
use crate::model::all_groups;
use crate::store::Store;

/// The name of a drive index.
const SHARDS: &str = "shards";
/// The wait before a check that could not be finished begins again. It doubles each time.
const PAUSES: [Duration; 2] = [Duration::from_secs(1), Duration::from_mins(10)];

/// The result of a check.
enum Verdict {
    Intact,
    /// With what to tell.
    Damaged(String),
    /// It could not be finished.
    Unknown,
}

/// Begins to check what the start has not.
pub(crate) fn start(store: &Store) {
    let mut groups: Vec<_> = all_groups().filter(|it| store.index(*it).was_unchecked()).collect();
    let mut drives = store.drives().serving();
    drives.retain(|drive| drive.shards().index().was_unchecked());
    if groups.is_empty() && drives.is_empty() {
        return store.checkpoints().checked.turn(true);
    }
    let own = store.clone();
    let check = async move {
        let mut pause = PAUSES[0];
        while !own.is_closing() {
            groups.retain(|group| !of_group(&own, *group));
            drives.retain(|drive| !of_drive(&own, drive) && !drive.pool().has_failed());
            if groups.is_empty() && drives.is_empty() {
                own.checkpoints().checked.turn(true);
                return tracing::info!("the long index files have been checked");
            }
            own.tasks().until_closing(own.world().runtime.sleep(pause)).await;
            pause = PAUSES[1].min(2 * pause);
        }
    };
    store.world().runtime.spawn_writer("index-check", Box::pin(check));
}

/// Waits for that. Returns whether the indexes of the groups can be trusted.
pub(crate) async fn passed(store: &Store) -> bool {
    let checked = store.clone();
    let wait = async move { checked.checkpoints().checked.until(true).await };
    store.tasks().until_closing(Box::pin(wait)).await;
    store.checkpoints().checked.is_on() && store.local().damaged_index.get().is_none()
}

/// Checks the index of a group, unless it has copies to be compared with. Returns whether that is
/// done. Blocks.
pub(super) fn of_group(store: &Store, group: GroupId) -> bool {
    let index = store.index(group);
    if let ([slot], None) = (&index.mirror().slots()[..], store.local().damaged_index.get())
        && let Some(drive) = store.drives().get(*slot)
    {
        match check(store, &drive, index, &group_name(group)) {
            Verdict::Intact => {}
            Verdict::Damaged(why) => drop(store.local().damaged_index.set(why)),
            Verdict::Unknown => return false,
        }
    }
    true
}

/// The same for a drive index. The drive fails if that is damaged: opening it again rebuilds it.
pub(super) fn of_drive(store: &Store, drive: &LocalDrive) -> bool {
    match check(store, drive, drive.shards().index(), SHARDS) {
        Verdict::Intact => {}
        Verdict::Damaged(why) => drive.pool().health().fail(why),
        Verdict::Unknown => return false,
    }
    true
}

fn check(store: &Store, drive: &LocalDrive, index: &Index, name: &str) -> Verdict {
    let (fs, path) = (&drive.pool().world().file_system, drive.paths().index(name));
    let (own, pool, space) = (store.clone(), Arc::clone(drive.pool()), Arc::clone(drive.pool()));
    let goes_on = move || !own.is_closing() && !pool.has_failed();
    // The pages that it saves must not take the room of checkpoints.
    let Err(error) = index.check((fs, &path), goes_on, move || space.can_checkpoint()) else {
        return Verdict::Intact;
    };
    let (index_file, why) = (path.display(), chain(&error));
    match error {
        OpenIndexError::Damaged(_) => index.condemn(),
        // The page is known, and its reads fail.
        OpenIndexError::Io(error) if error.kind() == io::ErrorKind::InvalidData => {}
        OpenIndexError::Io(error) if error.kind() == io::ErrorKind::Interrupted => {
            return Verdict::Unknown;
        }
        _ => {
            tracing::warn!(%index_file, why, "an index could not be checked; this will be retried");
            return Verdict::Unknown;
        }
    }
    tracing::error!(%index_file, why, "an index is damaged: check the drive");
    Verdict::Damaged(match set_aside(fs, &path) {
        Ok(_) if drive.pool().is_one_of_many() && name == SHARDS => {
            "its drive index is damaged, and will be rebuilt".to_owned()
        }
        Ok(_) => format!("the index {name} is damaged: restart the server, which rebuilds it"),
        Err(_) => {
            format!("the index {name} is damaged: stop the server, and run `coffer rebuild-index`")
        }
    })
}
