//! The writes that are in progress on this node's drives.
//!
//! A fragment becomes findable only with a later flush. So whoever removes shards that have no row
//! must first end the writes of those extents, or fragments would appear afterwards and leak.

use std::collections::BTreeMap;
use std::pin::pin;
use std::sync::{Arc, Mutex};

use coffer_types::ExtentId;
use tokio::sync::{Notify, oneshot};

use crate::sync::lock;

#[derive(Default)]
pub(super) struct ActiveWrites {
    state: Mutex<State>,
    ended: Notify,
}

#[derive(Default)]
struct State {
    next_number: u64,
    writes: BTreeMap<u64, Write>,
}

struct Write {
    extent: ExtentId,
    /// Dropped to interrupt a write that waits for its sender.
    interrupt: Option<oneshot::Sender<()>>,
}

/// Held until everything that a write has appended is flushed or lost.
pub(super) struct WriteGuard {
    all: Arc<ActiveWrites>,
    number: u64,
}

impl Drop for WriteGuard {
    fn drop(&mut self) {
        lock(&self.all.state).writes.remove(&self.number);
        self.all.ended.notify_waiters();
    }
}

impl ActiveWrites {
    pub(super) fn begin(
        self: &Arc<Self>,
        extent: ExtentId,
        interrupt: Option<oneshot::Sender<()>>,
    ) -> WriteGuard {
        let mut state = lock(&self.state);
        let number = state.next_number;
        state.next_number += 1;
        state.writes.insert(number, Write { extent, interrupt });
        WriteGuard { all: Arc::clone(self), number }
    }

    /// Interrupts the writes of some extents, and waits until they have ended.
    pub(super) async fn end(&self, is_affected: impl Fn(ExtentId) -> bool) {
        loop {
            let mut ended = pin!(self.ended.notified());
            ended.as_mut().enable();
            let mut is_any_left = false;
            for write in lock(&self.state).writes.values_mut() {
                if is_affected(write.extent) {
                    write.interrupt = None;
                    is_any_left = true;
                }
            }
            if !is_any_left {
                return;
            }
            ended.await;
        }
    }
}

#[cfg(test)]
mod tests {
    use coffer_types::WriterEpoch;
    use futures::FutureExt;
    use tokio::sync::oneshot::error::TryRecvError;

    use super::*;

    #[test]
    fn only_affected_writes_are_interrupted_and_awaited() {
        let writes = Arc::new(ActiveWrites::default());
        let begin = |epoch| {
            let (interrupt, interrupted) = oneshot::channel();
            let extent = ExtentId { epoch: WriterEpoch(epoch), counter: 0 };
            (writes.begin(extent, Some(interrupt)), interrupted)
        };
        let (old, mut old_interrupted) = begin(1);
        let (_new, mut new_interrupted) = begin(2);

        let mut ended = pin!(writes.end(|extent| extent.epoch == WriterEpoch(1)));
        assert_eq!(ended.as_mut().now_or_never(), None);
        assert_eq!(old_interrupted.try_recv(), Err(TryRecvError::Closed));
        assert_eq!(new_interrupted.try_recv(), Err(TryRecvError::Empty));
        drop(old);
        assert_eq!(ended.now_or_never(), Some(()));
    }
}
