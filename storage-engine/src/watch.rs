//! A value whose changes can be awaited.
//!
//! Unlike `tokio::sync::watch`, it wakes tasks in the order in which they began to wait, so that a
//! simulated run repeats from its seed. It never closes: without a sender the last value stays.

use std::pin::pin;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};

use tokio::sync::Notify;

use crate::sync::lock;

#[derive(Debug, Default)]
struct Shared<T> {
    value: Mutex<T>,
    /// Rises only while `value` is locked.
    version: AtomicU64,
    changed: Notify,
}

/// Changes the value.
#[derive(Clone, Debug, Default)]
pub struct Sender<T> {
    shared: Arc<Shared<T>>,
}

/// Reads the value, and remembers which change it has seen last.
#[derive(Clone, Debug)]
pub struct Receiver<T> {
    shared: Arc<Shared<T>>,
    seen: u64,
}

/// Both ends of a new value.
pub fn channel<T>(value: T) -> (Sender<T>, Receiver<T>) {
    let sender = Sender::new(value);
    let receiver = sender.subscribe();
    (sender, receiver)
}

impl<T> Sender<T> {
    /// A value without receivers.
    pub fn new(value: T) -> Self {
        let shared = Shared { value: value.into(), version: 0.into(), changed: Notify::new() };
        Self { shared: Arc::new(shared) }
    }

    /// A receiver that has seen the current value.
    pub fn subscribe(&self) -> Receiver<T> {
        let seen = self.shared.version.load(Ordering::SeqCst);
        Receiver { shared: Arc::clone(&self.shared), seen }
    }

    /// Locks the value, to read it.
    pub fn borrow(&self) -> MutexGuard<'_, T> {
        lock(&self.shared.value)
    }

    /// Edits the value, and wakes the receivers if `modify` returns true.
    pub fn send_if_modified(&self, modify: impl FnOnce(&mut T) -> bool) -> bool {
        let mut value = self.borrow();
        let is_modified = modify(&mut value);
        if is_modified {
            self.shared.version.fetch_add(1, Ordering::SeqCst);
            drop(value);
            self.shared.changed.notify_waiters();
        }
        is_modified
    }

    /// Replaces the value, wakes the receivers, and returns the previous value.
    pub fn send_replace(&self, mut value: T) -> T {
        self.send_if_modified(|current| {
            std::mem::swap(current, &mut value);
            true
        });
        value
    }

    /// Replaces the value, and wakes the receivers if it differs.
    pub fn set(&self, value: T)
    where
        T: PartialEq,
    {
        self.send_if_modified(|current| std::mem::replace(current, value) != *current);
    }
}

impl<T: Clone> Receiver<T> {
    /// Locks the value, to read it.
    pub fn borrow(&self) -> MutexGuard<'_, T> {
        lock(&self.shared.value)
    }

    /// The same, and marks the value as seen.
    pub fn borrow_and_update(&mut self) -> MutexGuard<'_, T> {
        let value = lock(&self.shared.value);
        self.seen = self.shared.version.load(Ordering::SeqCst);
        value
    }

    /// Another receiver, which has seen the current value.
    #[must_use]
    pub fn resubscribe(&self) -> Self {
        Self { shared: Arc::clone(&self.shared), seen: self.shared.version.load(Ordering::SeqCst) }
    }

    /// A copy of the value.
    pub fn get(&self) -> T {
        self.borrow().clone()
    }

    /// Whether there is a change that this receiver has not seen.
    pub fn has_changed(&self) -> bool {
        self.shared.version.load(Ordering::SeqCst) != self.seen
    }

    /// Waits for such a change, and marks it as seen. Cancelling the wait loses no change.
    pub async fn changed(&mut self) {
        while !self.has_changed() {
            let mut changed = pin!(self.shared.changed.notified());
            changed.as_mut().enable();
            // It may have changed before this task was registered.
            if !self.has_changed() {
                changed.await;
            }
        }
        self.seen = self.shared.version.load(Ordering::SeqCst);
    }

    /// Waits until the value meets a condition, and returns it.
    pub async fn wait_for(&mut self, mut condition: impl FnMut(&T) -> bool) -> T {
        loop {
            let value = self.borrow_and_update().clone();
            if condition(&value) {
                return value;
            }
            self.changed().await;
        }
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::*;

    #[test]
    fn each_receiver_sees_a_change_once() {
        let (sender, mut first) = channel(1);
        let mut second = first.clone();
        sender.set(1);
        assert_eq!(first.changed().now_or_never(), None);
        let mut waiting = pin!(second.wait_for(|value| *value > 1));
        assert_eq!(waiting.as_mut().now_or_never(), None);
        sender.set(2);
        assert_eq!(waiting.now_or_never(), Some(2));
        assert_eq!(first.changed().now_or_never(), Some(()));
        assert_eq!(first.changed().now_or_never(), None);
    }
}
