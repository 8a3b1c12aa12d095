//! Timeouts, and a group of tasks that end together, on the engine's runtime port.

use std::pin::pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use coffer_storage_engine::ports::Runtime;
use coffer_storage_engine::replica::watch;
use futures::future::{Either, select};
use tokio::sync::RwLock;

/// The result of `work`, or `None` if it takes longer than `limit`.
pub(crate) async fn timeout<T>(
    runtime: &dyn Runtime,
    limit: Duration,
    work: impl Future<Output = T>,
) -> Option<T> {
    match select(pin!(work), runtime.sleep(limit)).await {
        Either::Left((result, _)) => Some(result),
        Either::Right(_) => None,
    }
}

/// For state that no panic can leave half changed.
pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Tasks that are dropped wherever they wait when the group stops.
pub(crate) struct TaskGroup {
    runtime: Arc<dyn Runtime>,
    is_stopped: watch::Sender<bool>,
    /// Each task holds a read guard.
    running: Arc<RwLock<()>>,
}

impl TaskGroup {
    pub(crate) fn new(runtime: Arc<dyn Runtime>) -> Self {
        Self { runtime, is_stopped: watch::Sender::new(false), running: Arc::default() }
    }

    pub(crate) fn spawn(
        &self,
        name: &'static str,
        task: impl Future<Output = ()> + Send + 'static,
    ) {
        let Ok(guard) = Arc::clone(&self.running).try_read_owned() else { return };
        let mut is_stopped = self.is_stopped.subscribe();
        let task = Box::pin(task);
        let run = async move {
            select(pin!(is_stopped.wait_for(|is_stopped| *is_stopped)), task).await;
            drop(guard);
        };
        self.runtime.spawn(name, Box::pin(run));
    }

    pub(crate) fn is_stopped(&self) -> bool {
        *self.is_stopped.borrow()
    }

    /// Returns when all tasks have been dropped.
    pub(crate) async fn stop(&self) {
        self.is_stopped.send_replace(true);
        drop(self.running.write().await);
    }
}
