//! Deletes shards that a crash left without a command that names them.
//!
//! A shard is written before the command that names it. Once the writer epoch it was written in is
//! closed in the log, no command can name it for the first time, and each group's `extents` table
//! shows whether one did. No clock is involved, so an upload that takes two days is safe.

use std::sync::Arc;
use std::time::Duration;

use coffer_types::{ExtentId, GroupId, WriterEpoch};

use crate::drive::LocalDrive;
use crate::error::chain;
use crate::jobs::Step;
use crate::metadata::MetadataError;
use crate::metadata::query;
use crate::ports::Drive;
use crate::store::Store;

/// How many rows of the drive index to read between two rests.
const PAGE: usize = 1_000;
/// Even the shortest rest has to yield the thread.
const REST_MIN: Duration = Duration::from_millis(1);
/// A page that takes longer than this has mostly waited.
const REST_MAX: Duration = Duration::from_secs(1);

/// The newest closed writer epoch while `epoch` is current: no command of it, or of an earlier one,
/// can still arrive.
pub(crate) fn closed_before(epoch: WriterEpoch) -> WriterEpoch {
    WriterEpoch(epoch.0.saturating_sub(1))
}

/// Looks once through everything that earlier starts may have left. It blocks on index reads, one
/// for each shard that those starts wrote, so it needs its own thread.
pub(crate) async fn run(store: Store, drive: Arc<LocalDrive>) {
    let step = Step::begin();
    let Err(error) = reconcile(&store, &drive).await else { return step.succeed() };
    tracing::warn!(error, "the search for orphaned shards failed; the next start repeats it");
    step.fail(&error);
}

/// Deletes the shards that nothing refers to, and records how far it has looked.
async fn reconcile(store: &Store, drive: &LocalDrive) -> Result<(), String> {
    let shards = drive.shards();
    let closed = closed_before(store.epoch());
    let mut after = None;
    while !store.is_closing() {
        let began = store.world().clock.monotonic();
        let page = shards.questions(after, closed, PAGE).map_err(|error| chain(&error))?;
        drop_unknown(store, drive, &page.extents).await.map_err(|error| chain(&error))?;
        store.world().runtime.pause().await;
        match page.next {
            Some(next) => after = Some(next),
            None => break,
        }
        rest(store, began).await;
    }
    loop {
        let suspects = shards.suspects(PAGE).map_err(|error| chain(&error))?;
        if suspects.listed.is_empty() || store.is_closing() {
            break;
        }
        drop_unknown(store, drive, &suspects.extents).await.map_err(|error| chain(&error))?;
        shards.clear_suspects(&suspects.listed).map_err(|error| chain(&error))?;
    }
    if store.is_closing() {
        return Ok(());
    }
    shards.set_reconciled(closed).map_err(|error| chain(&error))
}

/// Sleeps after a page, so that the searches of all drives together use less than one core.
pub(super) async fn rest(store: &Store, page_began: Duration) {
    let worked = store.world().clock.monotonic().saturating_sub(page_began);
    let drives = u32::try_from(store.drives().members().open_count()).unwrap_or(u32::MAX);
    store.sleep(worked.saturating_mul(drives).clamp(REST_MIN, REST_MAX)).await;
}

async fn drop_unknown(
    store: &Store,
    drive: &LocalDrive,
    extents: &[(ExtentId, GroupId)],
) -> Result<(), MetadataError> {
    let mut unknown = Vec::new();
    for (extent, group) in extents {
        if !query::has_shards(&store.view(*group), *extent)? {
            unknown.push(*extent);
        }
    }
    if !unknown.is_empty() {
        // An extent that was deleted since a running backup began looks like an orphan.
        while store.hold().as_ref().is_some_and(|hold| hold.released().is_none()) {
            store.sleep(Duration::from_secs(1)).await;
        }
        // One that was deleted a moment ago may still be read; it has its row in `gc`.
        store.read_gate().passed().await;
        unknown.retain(|extent| !store.extents().is_leased(*extent));
        tracing::debug!(extents = unknown.len(), "orphaned shards are being deleted");
        drive.release(&unknown).await?;
    }
    Ok(())
}
