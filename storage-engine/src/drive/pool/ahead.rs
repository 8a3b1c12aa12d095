//! The next segment of a writer, made ready in the background while the one before it fills.

use std::sync::Arc;

use tokio::sync::oneshot;

use super::{AcquireError, OpenSegment, SegmentPool};
use crate::format::segment::Stream;
use crate::ports::WriteClass;

/// What a writer takes its segments from.
#[derive(Debug)]
pub(crate) struct Ahead {
    pool: Arc<SegmentPool>,
    stream: Stream,
    class: WriteClass,
    ready: Option<oneshot::Receiver<Result<OpenSegment, AcquireError>>>,
}

impl Ahead {
    pub(crate) fn new(pool: &Arc<SegmentPool>, stream: Stream, class: WriteClass) -> Self {
        Self { pool: Arc::clone(pool), stream, class, ready: None }
    }

    /// Whether a segment was requested and not yet taken.
    pub(crate) fn is_asked(&self) -> bool {
        self.ready.is_some()
    }

    /// Requests the next segment, in which no batch begins below this sequence. Does not wait.
    pub(crate) fn ask(&mut self, first_sequence: u64) {
        self.ask_as(first_sequence, None);
    }

    /// The same, with the generation that the other copies of a log segment have.
    pub(crate) fn ask_as(&mut self, first_sequence: u64, generation: Option<u64>) {
        let (done, ready) = oneshot::channel();
        let (pool, stream, class) = (Arc::clone(&self.pool), self.stream, self.class);
        let work = move || {
            let acquired = pool.acquire_as(stream, class, first_sequence, generation);
            if let Err(Ok(unused)) = done.send(acquired) {
                // The writer has ended. If this fails, the next start finds the segment empty.
                let _ = pool.give_back(&unused);
            }
            pool.grow_in_background();
        };
        let name = match self.stream {
            Stream::Log => "log-segment",
            Stream::Bulk => "bulk-segment",
        };
        self.pool.world.runtime.spawn_blocking(name, Box::new(work));
        self.ready = Some(ready);
    }

    /// The segment that was made ready, or one that is made ready now.
    pub(crate) async fn take(&mut self, first_sequence: u64) -> Result<OpenSegment, AcquireError> {
        match self.wait().await {
            // Nothing was requested, or the error was temporary: request one now.
            None | Some(Err(AcquireError::Full | AcquireError::NotNow(_))) => {}
            Some(acquired) => return acquired,
        }
        self.ask(first_sequence);
        self.wait().await.unwrap_or(Err(AcquireError::Closing))
    }

    /// Gives a segment that was requested but not used back to the pool.
    pub(crate) async fn close(&mut self) {
        if let Some(Ok(unused)) = self.wait().await {
            // If this fails, the next start finds the segment empty.
            let _ = self.pool.give_back(&unused);
        }
    }

    /// The result of the last request; `None` if there was none, or the store is closing.
    pub(crate) async fn wait(&mut self) -> Option<Result<OpenSegment, AcquireError>> {
        self.ready.take()?.await.ok()
    }
}
