//! Orders work on the same key. A lock would order it by when each future is first polled; here the
//! place in the queue is taken before that.

use std::collections::BTreeMap;
use std::sync::Mutex;

use tokio::sync::oneshot;

use crate::sync::lock;

/// For each busy key, the end of its last turn.
#[derive(Default)]
pub(super) struct Turns(Mutex<BTreeMap<String, oneshot::Receiver<()>>>);

pub(super) struct Turn<'a> {
    turns: &'a Turns,
    key: String,
    previous: Option<oneshot::Receiver<()>>,
    end: Option<oneshot::Sender<()>>,
}

impl Turns {
    pub(super) fn take(&self, key: &str) -> Turn<'_> {
        let (end, ended) = oneshot::channel();
        let previous = lock(&self.0).insert(key.to_owned(), ended);
        Turn { turns: self, key: key.to_owned(), previous, end: Some(end) }
    }
}

impl Turn<'_> {
    /// Waits until the turn before this one is dropped.
    pub(super) async fn begin(&mut self) {
        if let Some(previous) = self.previous.take() {
            previous.await.ok();
        }
    }
}

impl Drop for Turn<'_> {
    fn drop(&mut self) {
        let mut busy = lock(&self.turns.0);
        self.end = None;
        if busy
            .get_mut(&self.key)
            .is_some_and(|last| last.try_recv() == Err(oneshot::error::TryRecvError::Closed))
        {
            busy.remove(&self.key);
        }
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::*;

    #[test]
    fn a_turn_waits_only_for_its_own_key_and_leaves_nothing_behind() {
        let turns = Turns::default();
        let [first, mut second, mut other] = ["a", "a", "b"].map(|key| turns.take(key));
        let mut waiting = second.begin().boxed();
        assert_eq!((&mut waiting).now_or_never(), None);
        assert_eq!(other.begin().now_or_never(), Some(()));
        drop(first);
        assert_eq!(waiting.now_or_never(), Some(()));
        assert_eq!(lock(&turns.0).len(), 2);
        drop((second, other));
        assert!(lock(&turns.0).is_empty());
    }
}
