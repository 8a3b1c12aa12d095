//! Rehearsals: clients write to a standby site, and the store later undoes that by itself.
//!
//! ```text
//! fence ─► begin ─► the rehearsal's fence ─► clients write ─► fence ─► discard
//! ```
//!
//! Each group has its own record. Group 0 is the first to begin and the last to end, so it is in
//! the rehearsal for as long as anything remains to be done.

use coffer_types::{BucketName, GroupId};

use crate::bucket::unfinished::unfinished;
use crate::metadata::command::{Command, RehearsalCommand};
use crate::metadata::rehearsal::{self, RehearsalRow};
use crate::metadata::rows::BucketState;
use crate::metadata::{MetadataError, Outcome, query};
use crate::model::all_groups;
use crate::model::topology::LEVEL;
use crate::store::Store;

/// What a rehearsal has done to a bucket. Delete markers count as versions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BucketChanges {
    /// The bucket.
    pub name: BucketName,
    /// Whether the rehearsal has created it.
    pub is_new: bool,
    /// Versions that it has written, and that still exist.
    pub written: u64,
    /// Earlier versions that it has deleted or overwritten.
    pub removed: u64,
    /// Other earlier versions, whose attributes it has changed.
    pub changed: u64,
}

/// The records of the groups that are in a rehearsal.
fn rows(store: &Store) -> Result<Vec<RehearsalRow>, MetadataError> {
    let row = |group| query::get(&store.view(group), RehearsalRow::KEY).transpose();
    all_groups().filter_map(row).collect()
}

pub(crate) fn is_on(store: &Store) -> Result<bool, MetadataError> {
    Ok(!rows(store)?.is_empty())
}

pub(crate) async fn begin(store: &Store) -> Result<(), MetadataError> {
    if store.cluster().is_some_and(|cluster| cluster.topology().level < LEVEL) {
        let reason = "a rehearsal needs this release on all nodes: finish the upgrade first";
        return Err(MetadataError::Fenced(reason.to_owned()));
    }
    store.barrier().await?;
    if rows(store)?.iter().any(|row| row.is_stopped) {
        discard(store).await?;
    }
    in_all_groups(store, RehearsalCommand::Begin).await
}

pub(crate) async fn discard(store: &Store) -> Result<(), MetadataError> {
    store.barrier().await?;
    if !is_on(store)? {
        return Ok(());
    }
    in_all_groups(store, RehearsalCommand::Stop).await?;
    for group in store.data_groups() {
        undo(store, group).await?;
    }
    // The new buckets are sealed by now, like those of any removal that was interrupted.
    for (group, bucket, name) in unfinished(store)? {
        let row = query::bucket(&store.view(group), bucket)?;
        if row.is_some_and(|row| row.state == BucketState::Open) {
            continue;
        }
        if let Some(name) = name {
            store.propose(GroupId::SYSTEM, Command::FreeName { name, bucket }).await?;
        }
        store.propose(group, Command::DropBucket { bucket }).await?;
        crate::jobs::progress();
    }
    undo(store, GroupId::SYSTEM).await
}

async fn in_all_groups(store: &Store, command: RehearsalCommand) -> Result<(), MetadataError> {
    for group in all_groups() {
        store.propose(group, Command::Rehearsal(command)).await?;
    }
    Ok(())
}

async fn undo(store: &Store, group: GroupId) -> Result<(), MetadataError> {
    let step = Command::Rehearsal(RehearsalCommand::Undo { limit: store.limits().sweep_rows });
    while let Outcome::Swept { idle: false, .. } = store.propose(group, step.clone()).await? {
        crate::jobs::progress();
    }
    Ok(())
}

/// The buckets with changes, by name.
pub(crate) fn changes(store: &Store) -> Result<Vec<BucketChanges>, MetadataError> {
    let (mut names, mut all) = (query::bucket_names(&store.view(GroupId::SYSTEM))?, Vec::new());
    for view in store.data_groups().map(|group| store.view(group)) {
        for row in rehearsal::changes(&view) {
            let (bucket, rehearsal::ChangesRow { is_new, mut written, removed, changed }) = row?;
            if is_new {
                // It may have dropped versions, which the record still has.
                let counts = query::stats(&view, bucket)?.counts;
                written = counts.versions + counts.delete_markers;
            }
            let name = names.remove(&bucket).filter(|_| is_new || written + removed + changed > 0);
            all.extend(name.map(|name| BucketChanges { name, is_new, written, removed, changed }));
        }
    }
    all.sort_by(|one, other| one.name.cmp(&other.name));
    Ok(all)
}
