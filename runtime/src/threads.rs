//! Reusable threads for calls that may never return.
//!
//! Work never queues here, as it would on tokio's pool, whose threads may all be waiting for it. Callers
//! block, so the number of threads is bounded by theirs, and by the calls that hang.

use std::io;
use std::sync::mpsc::{self, SyncSender};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::{self, ThreadId};
use std::time::Duration;

use coffer_storage_engine::ports::BlockingTask;

/// An idle thread ends after this, which also returns the memory that the allocator keeps for it.
const IDLE_MAX: Duration = Duration::from_secs(2);

#[derive(Debug, Default)]
pub(crate) struct Threads {
    idle: Mutex<Vec<Idle>>,
}

#[derive(Debug)]
struct Idle {
    thread: ThreadId,
    inbox: SyncSender<BlockingTask>,
}

impl Threads {
    /// Starts work on an idle thread, or on a new one.
    pub(crate) fn start(self: &Arc<Self>, work: BlockingTask) -> io::Result<()> {
        let idle = self.idle().pop();
        if let Some(Idle { inbox, .. }) = idle {
            return inbox.send(work).map_err(|_| io::ErrorKind::BrokenPipe.into());
        }
        let pool = Arc::clone(self);
        thread::Builder::new()
            .name("drive-call".to_owned())
            .spawn(move || pool.serve(work))
            .map(drop)
    }

    fn serve(&self, first: BlockingTask) {
        let (thread, mut next) = (thread::current().id(), Some(first));
        while let Some(work) = next {
            work();
            let (inbox, received) = mpsc::sync_channel(1);
            self.idle().push(Idle { thread, inbox });
            next = received.recv_timeout(IDLE_MAX).ok().or_else(|| {
                // This drops the sender, unless a caller has just taken it and is about to send.
                self.idle().retain(|idle| idle.thread != thread);
                received.recv().ok()
            });
        }
    }

    fn idle(&self) -> MutexGuard<'_, Vec<Idle>> {
        self.idle.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn idle_threads_are_reused_and_busy_ones_delay_nothing() {
        let pool = Arc::<Threads>::default();
        let (_release, hung) = mpsc::sync_channel::<()>(0);
        pool.start(Box::new(move || _ = hung.recv())).unwrap();
        let threads: Vec<_> = (0..100)
            .map(|_| {
                let (sender, receiver) = mpsc::sync_channel(1);
                pool.start(Box::new(move || sender.send(thread::current().id()).unwrap())).unwrap();
                receiver.recv().unwrap()
            })
            .collect();
        assert!((1..100).any(|at| threads[..at].contains(&threads[at])));
    }
}
