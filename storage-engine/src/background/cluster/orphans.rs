//! Searches one drive of a member for shards without a row, and proposes them for collection.
//!
//! This deletes nothing, because the node's rows may be behind. The leader checks that the epoch of
//! each extent is closed, so that no command can name it any more, and `apply` checks that none
//! has. All shards are searched when the drive is opened, and then each epoch when it closes.

use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use coffer_types::{ExtentId, GroupId, WriterEpoch};

use super::epochs::ClosedEpochs;
use super::{MemberStore, extents_per_command};
use crate::background::JobError;
use crate::background::orphans::rest;
use crate::drive::LocalDrive;
use crate::error::{ErrorKind, chain};
use crate::jobs::Step;
use crate::metadata::query;
use crate::metadata::{Command, MetadataError};
use crate::planted::PlantedBug;
use crate::store::Store;

/// How many rows of the drive index are read at once.
const PAGE: usize = 1_000;
/// How often to look for epochs that have closed, and to repeat a proposal.
const PAUSE: Duration = Duration::from_secs(2);
/// How long to wait after an index could not be read.
const RETRY_AFTER: Duration = Duration::from_mins(1);

/// Searches until it is dropped.
pub(in crate::background) async fn run(member: MemberStore, drive: Arc<LocalDrive>) {
    loop {
        if let Err(error) = search_until_missed(&member, &drive).await {
            let error = chain(&*error);
            tracing::warn!(error, "the search for orphaned shards failed; this will be retried");
            Step::begin().fail(&error);
            member.store.sleep(RETRY_AFTER).await;
        }
    }
}

/// Returns when releases were missed, so that all shards have to be searched again.
async fn search_until_missed(member: &MemberStore, drive: &LocalDrive) -> Result<(), JobError> {
    let store = &member.store;
    let missed = || store.maintenance().missed_releases.load(Ordering::Relaxed);
    let missed_before = missed();
    // With old rows, every extent that was written meanwhile would be proposed in vain.
    while store.barrier().await.is_err() {
        store.sleep(PAUSE).await;
    }
    // The drive may also have missed releases of epochs that are still open.
    store.maintenance().raise_epoch_floor(member.cluster.topology().next_epoch);
    clear_suspects(drive)?;
    let mut searched = ClosedEpochs::through(drive.shards().kept_epoch()?);
    while missed() == missed_before {
        let step = Step::begin();
        let closed = ClosedEpochs::of(&member.cluster.topology());
        let ranges = closed.since(&searched);
        if !ranges.is_empty() && !store.limits().planted.is(PlantedBug::OrphansKept) {
            member.drives.settle_closed_epochs().await;
            for epochs in ranges {
                search(store, drive, epochs).await?;
            }
            searched = closed;
        }
        step.succeed();
        store.sleep(PAUSE).await;
    }
    Ok(())
}

/// A member searches all shards after each start, so it has no use for this list.
fn clear_suspects(drive: &LocalDrive) -> Result<(), JobError> {
    loop {
        let listed = drive.shards().suspects(PAGE)?.listed;
        if listed.is_empty() {
            return Ok(());
        }
        drive.shards().clear_suspects(&listed)?;
    }
}

async fn search(
    store: &Store,
    drive: &LocalDrive,
    epochs: Range<WriterEpoch>,
) -> Result<(), JobError> {
    let last = WriterEpoch(epochs.end.0 - 1);
    let mut after = None;
    loop {
        let began = store.world().clock.monotonic();
        let page = drive.shards().extents_of_epochs(after, epochs.start..=last, PAGE)?;
        for group in store.data_groups() {
            let mut orphans = Vec::new();
            for (extent, _) in page.extents.iter().filter(|(_, owner)| *owner == group) {
                if !query::has_shards(&store.view(group), *extent)? {
                    orphans.push(*extent);
                }
            }
            for some in orphans.chunks(extents_per_command(store)) {
                propose(store, group, some).await?;
            }
        }
        store.world().runtime.pause().await;
        after = page.next;
        if after.is_none() {
            return Ok(());
        }
        rest(store, began).await;
    }
}

/// Repeats the command until it is committed. A duplicate only has them collected twice.
async fn propose(store: &Store, group: GroupId, orphans: &[ExtentId]) -> Result<(), MetadataError> {
    tracing::debug!(group = group.0, extents = orphans.len(), "orphaned shards were found");
    loop {
        match store.propose(group, Command::Orphans(orphans.to_vec())).await {
            Err(error) if matches!(error.kind(), ErrorKind::Unavailable | ErrorKind::Full) => {
                store.sleep(PAUSE).await;
            }
            result => return result.map(drop),
        }
    }
}
