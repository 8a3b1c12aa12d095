//! Tracks readers that may have read a row, but do not hold leases on its extents yet.
//!
//! A row may be deleted, and its extents put into `gc`, right after a reader saw it. Collection
//! therefore waits until every reader that might have seen the row either is done or holds a lease
//! on each extent. This costs a reader one reference count; it never waits.

use std::sync::Arc;

use arc_swap::ArcSwap;
use tokio::sync::{Mutex, oneshot};

/// Held by a reader from before it takes its view until it has its bytes or its leases.
#[derive(Clone, Debug)]
pub(crate) struct ReadPass {
    _generation: Arc<Generation>,
}

/// Readers that began between two swaps; dropping the last one closes the channel.
#[derive(Debug)]
struct Generation {
    _left: oneshot::Sender<()>,
}

/// Hands out passes to readers, and waits until earlier passes are dropped.
#[derive(Debug)]
pub(crate) struct ReadGate {
    current: ArcSwap<Generation>,
    /// For each generation that may still have readers, the current one last.
    left: Mutex<Vec<oneshot::Receiver<()>>>,
}

impl ReadGate {
    pub(crate) fn new() -> Self {
        let (generation, left) = generation();
        Self { current: ArcSwap::new(generation), left: Mutex::new(vec![left]) }
    }

    /// Called when a reader begins.
    pub(crate) fn enter(&self) -> ReadPass {
        ReadPass { _generation: self.current.load_full() }
    }

    /// Completes when every reader that entered before has dropped its pass.
    pub(crate) async fn passed(&self) {
        let (next, next_left) = generation();
        let mut left = self.left.lock().await;
        left.push(next_left);
        drop(self.current.swap(next));
        while left.len() > 1 {
            // Nothing is ever sent: the receiver completes when the sender is dropped.
            let _ = (&mut left[0]).await;
            drop(left.remove(0));
        }
    }
}

fn generation() -> (Arc<Generation>, oneshot::Receiver<()>) {
    let (sender, receiver) = oneshot::channel();
    (Arc::new(Generation { _left: sender }), receiver)
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::*;

    #[test]
    fn only_earlier_readers_are_waited_for() {
        let gate = ReadGate::new();
        let early = gate.enter();
        let mut passed = Box::pin(gate.passed());
        assert!(passed.as_mut().now_or_never().is_none());
        let _late = gate.enter();
        assert!(passed.as_mut().now_or_never().is_none());
        drop(early);
        assert!(passed.as_mut().now_or_never().is_some());
    }
}
