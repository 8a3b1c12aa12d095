//! Making the drive index durable.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::oneshot;

use super::table::{ShardIndex, ShardIndexError, State};
use crate::index::{Checkpoint, CheckpointError};
use crate::jobs::Step;
use crate::ports::Runtime;
use crate::tasks::spawn_on_fresh_thread;

/// How long to wait before a checkpoint that found the drive full is retried.
const RETRY: Duration = Duration::from_millis(500);

impl ShardIndexError {
    /// Whether the drive was only full: then another attempt can succeed once there is space.
    pub fn is_full(&self) -> bool {
        match self {
            Self::Checkpoint(error) => error.is_full(),
            Self::Resume(error) => error.is_full(),
            _ => false,
        }
    }
}

impl ShardIndex {
    /// Makes everything durable that was changed before this call. Concurrent calls run one after
    /// the other.
    pub async fn checkpoint(
        self: &Arc<Self>,
        runtime: &Arc<dyn Runtime>,
    ) -> Result<(), ShardIndexError> {
        let turn = Arc::clone(&self.turn).lock_owned().await;
        let (done, result) = oneshot::channel();
        let index = Arc::clone(self);
        // The background work holds the lock and records its own result, so that a caller who stops
        // waiting leaves nothing half done.
        spawn_on_fresh_thread(
            runtime,
            "drive-index-checkpoint",
            Box::new(move || {
                let result = index.checkpoint_now();
                drop(turn);
                if result.as_ref().is_err_and(|error| !error.is_full()) {
                    // The index is unusable now, whatever the caller does with the error. The next
                    // checkpoint fails too, and its job takes the drive out of service.
                    index.due.notify_one();
                }
                // The caller may have stopped waiting.
                let _ = done.send(result);
            }),
        );
        result.await.map_err(|_| ShardIndexError::Stopped)?
    }

    /// Makes everything durable. Blocks. Call it directly only while the store does not serve.
    pub fn checkpoint_now(&self) -> Result<(), ShardIndexError> {
        loop {
            let begun = self.lock().begin_checkpoint();
            let begun = match begun {
                Err(CheckpointError::FailedBefore) => {
                    // It can be resumed if the drive was only full.
                    self.index.resume()?;
                    self.lock().begin_checkpoint()?
                }
                other => other?,
            };
            if let Some(checkpoint) = begun.checkpoint {
                checkpoint.run()?;
            }
            if begun.is_all {
                self.lock().durably_empty = begun.empty;
                return Ok(());
            }
        }
    }

    /// Takes a checkpoint whenever one is due, until one fails for another reason than a full
    /// drive. Returns that reason.
    pub async fn keep_checkpointed(self: Arc<Self>, runtime: Arc<dyn Runtime>) -> ShardIndexError {
        loop {
            self.due.notified().await;
            let step = Step::begin();
            match self.checkpoint(&runtime).await {
                Ok(()) => step.succeed(),
                Err(error) if error.is_full() => {
                    step.postpone();
                    runtime.sleep(RETRY).await;
                    self.due.notify_one();
                }
                Err(error) => return error,
            }
        }
    }

    /// Takes a checkpoint if the overlay has grown to the size at which one is due. A full drive is
    /// not an error here. Blocks.
    pub(super) fn relieve(&self) -> Result<(), ShardIndexError> {
        if self.index.status().active.bytes < self.limits.checkpoint_bytes {
            return Ok(());
        }
        match self.checkpoint_now() {
            Err(error) if error.is_full() => Ok(()),
            done => done,
        }
    }

    pub(crate) fn is_checkpoint_due(&self) -> bool {
        let status = self.index.status();
        status.active.bytes >= self.limits.checkpoint_bytes
            || status.active.rows as u64 >= self.limits.checkpoint_commands
    }

    pub(super) fn notice_size(&self) {
        if self.is_checkpoint_due() {
            self.due.notify_one();
        }
    }

    /// Closes the index file. What was not checkpointed is found again by scanning.
    pub fn close(&self) -> Result<(), ShardIndexError> {
        Ok(self.index.close()?)
    }
}

/// A checkpoint that was begun.
struct Begun {
    /// The checkpoint to run; `None` if everything is durable already.
    checkpoint: Option<Checkpoint>,
    /// Segments, with their generations, into which no row points now.
    empty: BTreeSet<(u32, u64)>,
    /// Whether it covers all changes so far. One that failed before, or was never run, is resumed
    /// as it was, without later changes.
    is_all: bool,
}

impl State {
    fn begin_checkpoint(&mut self) -> Result<Begun, CheckpointError> {
        let empty = self.segments.iter().filter(|(_, row)| row.live_records == 0);
        let empty = empty.map(|(segment, row)| (*segment, row.generation)).collect();
        let checkpoint = self.writer.freeze()?;
        let now = self.writer.position().index;
        let is_all = checkpoint.as_ref().is_none_or(|it| it.position().index == now);
        Ok(Begun { checkpoint, empty, is_all })
    }
}
