//! Stopping a store.

use std::pin::pin;
use std::sync::Arc;

use futures::future::{Either, join_all, select};

use super::clean_stop::Draft;
use crate::commit::{self, Released};
use crate::drive::LocalDrive;
use crate::drive::health::SILENT_MAX;
use crate::drive::shards::{Scanned, ShardIndexError};
use crate::error::chain;
use crate::format::segment::Stream;
use crate::index::CheckpointError;
use crate::metadata::MetadataError;
use crate::store::Store;
use crate::tasks::blocking;

/// Stops a store: refuses new writes, flushes the waiting ones, ends all tasks, checkpoints the
/// indexes and releases the lock. Further callers wait for the same result.
pub(crate) async fn close(store: &Store) -> Result<(), MetadataError> {
    store.closed().get_or_init(|| stop(store)).await.clone()
}

async fn stop(store: &Store) -> Result<(), MetadataError> {
    let tasks = store.tasks();
    tasks.close();
    if let Some(hold) = &mut *store.hold() {
        hold.release(Released::Closing);
    }
    let end = async {
        // The writers are closed before the tasks end, because they may still need new segments,
        // which tasks prepare.
        store.log().close().await;
        join_all(store.drives().all().iter().map(|drive| drive.close())).await;
        tasks.end().await;
    };
    if let Either::Right(_) = select(pin!(end), pin!(until_one_hangs(store))).await {
        abandon(store);
        return Ok(());
    }
    let own = store.clone();
    let last = move || {
        let draft = Draft::of(&own);
        let closed = checkpoint_last(&own)?;
        if let Some(draft) = draft.filter(|_| closed.is_complete)
            && let Err(error) = draft.write(&own)
        {
            tracing::info!(%error, "the stop was not recorded; the next start takes longer");
        }
        let Some(sequence) = closed.sequence else { return Ok(()) };
        let roster = own.drives().members().roster.clone();
        for drive in own.drives().serving() {
            if let Err(error) = drive.pool().record_log_end(&roster, sequence) {
                // The next start can do without this additional evidence. The cause of the failure
                // was reported before.
                tracing::info!(%error, "the end of the log could not be recorded");
            }
        }
        Ok(())
    };
    let last = blocking(tasks.below(), last).await;
    // Even after an error: no task of this store touches a file any more.
    store.unlock();
    last.map_err(|_| MetadataError::Unavailable)?
}

/// Returns once a stop has waited for a while, and one of several drives hangs.
async fn until_one_hangs(store: &Store) {
    if !store.drives().is_many() {
        return std::future::pending().await;
    }
    loop {
        store.tasks().below().runtime.sleep(SILENT_MAX / 2).await;
        if store.drives().has_hung() {
            return;
        }
    }
}

/// Stops as a crash does, but unlocks the drives that answer. A thread that waits in the kernel
/// keeps all files of its process open, so the end of the process would not.
fn abandon(store: &Store) {
    tracing::warn!("a drive hangs and is not waited for; the next start replays the log");
    for drive in store.drives().serving() {
        drive.pool().health().fail("the store was stopped");
        drive.pool().unlock();
    }
}

/// The result of the last checkpoints.
#[derive(Default)]
struct Closed {
    /// The last sequence of the log before its final mark, if anything was written.
    sequence: Option<u64>,
    /// Whether every index was checkpointed and closed.
    is_complete: bool,
}

/// Makes everything durable, so that the next start replays nothing, and closes all indexes, even
/// if one of them fails. A full drive is not an error: the log has what the indexes lack. Blocks.
fn checkpoint_last(store: &Store) -> Result<Closed, MetadataError> {
    let last_generation = last_applied_generation(store).unwrap_or(0);
    let close = |drive: &Arc<LocalDrive>| {
        let marked = mark_log_scanned(drive, last_generation);
        marked.and(drive.shards().checkpoint_now()).and(drive.shards().close())
    };
    let shards: Vec<_> = store.drives().serving().iter().map(close).collect();
    let all_drives_closed = shards.iter().all(Result::is_ok);
    // One of several drives fails alone.
    let shards = shards.into_iter().reduce(Result::or).unwrap_or(Ok(()));
    if store.drives().set().is_read_only() {
        // The last batch that the indexes have may be on too few drives.
        return Ok(Closed::default());
    }
    let mut machines = commit::lock(&store.local().log.machines);
    machines.reach_end();
    let groups = commit::checkpoint_all(machines.states.groups_mut());
    let is_complete = all_drives_closed && groups.is_ok();
    let is_full = |error: &CheckpointError| {
        let failed = machines.checkpoints.state.failure.get().is_some();
        error.is_full() || (matches!(error, CheckpointError::FailedBefore) && !failed)
    };
    match (shards, groups) {
        (Err(error), _) if !error.is_full() => Err(chain(&error)),
        (_, Err(error)) if !is_full(&error) => Err(chain(&error)),
        _ => Ok(()),
    }
    .map_err(MetadataError::DriveFailed)?;
    // The last record is a mark: losing it alone loses nothing.
    let sequence = machines.checkpoints.end.map(|end| end.sequence.saturating_sub(2));
    Ok(Closed { sequence, is_complete })
}

/// The WAL segment of the last batch that this process has applied; `None` if applying has failed.
fn last_applied_generation(store: &Store) -> Option<u64> {
    let machines = commit::lock(&store.local().log.machines);
    machines.states.proceed().ok()?;
    machines.checkpoints.end.map(|end| end.generation)
}

/// Records that the drive index has all shards of the WAL segments before a generation. Otherwise
/// the next start would search every segment that this process wrote and did not retire.
fn mark_log_scanned(drive: &LocalDrive, before: u64) -> Result<(), ShardIndexError> {
    if drive.pool().has_failed() {
        return Ok(());
    }
    let in_use = drive.pool().segments().into_iter().filter(|info| !info.free);
    for header in in_use.filter_map(|info| info.header.ok()) {
        let (segment, generation) = (header.segment, header.generation.counter);
        if header.stream == Some(Stream::Log)
            && generation < before
            && drive.shards().scanned(segment, generation) < header.len
        {
            let to = Scanned { segment, generation, stream: Stream::Log, end: header.len };
            drive.shards().insert(&to, &[])?;
        }
    }
    Ok(())
}
