//! Polls a task again at once if it was woken while it was being polled.
//!
//! tokio takes such a wake-up for a yield: it queues the task and wakes another worker thread, which
//! usually finds nothing to do. But most of them are not meant as yields. hyper passes each request
//! body through a channel within one task, and `FuturesUnordered` wakes itself after each round.

use std::future::poll_fn;
use std::sync::Arc;
use std::sync::atomic::{AtomicU8, Ordering};
use std::task::{Context, Poll, Wake, Waker};

use coffer_storage_engine::ports::Task;
use futures::task::AtomicWaker;

/// Polls in a row. A task that does mean to yield therefore yields every second time.
const POLLS_MAX: usize = 2;

// The bits of `Signal::state`.
const POLLING: u8 = 1;
const WOKEN: u8 = 2;

/// The task's waker. It passes on only the wake-ups that arrive between polls.
#[derive(Default)]
struct Signal {
    state: AtomicU8,
    scheduler: AtomicWaker,
}

impl Wake for Signal {
    fn wake(self: Arc<Self>) {
        self.wake_by_ref();
    }

    fn wake_by_ref(self: &Arc<Self>) {
        if self.state.fetch_or(WOKEN, Ordering::AcqRel) & POLLING == 0 {
            self.scheduler.wake();
        }
    }
}

/// Wraps a task so that waking itself does not wake another thread.
pub fn repolling(mut task: Task) -> impl Future<Output = ()> + Send {
    let signal = Arc::<Signal>::default();
    let waker = Waker::from(Arc::clone(&signal));
    poll_fn(move |context| {
        signal.scheduler.register(context.waker());
        for _ in 0..POLLS_MAX {
            signal.state.swap(POLLING, Ordering::AcqRel);
            if task.as_mut().poll(&mut Context::from_waker(&waker)).is_ready() {
                return Poll::Ready(());
            }
            // No wake-up is lost: it either precedes this swap, or goes to the scheduler.
            if signal.state.swap(0, Ordering::AcqRel) & WOKEN == 0 {
                return Poll::Pending;
            }
        }
        context.waker().wake_by_ref();
        Poll::Pending
    })
}

#[cfg(test)]
mod tests {
    use std::pin::pin;

    use futures::FutureExt;
    use tokio::sync::mpsc;

    use super::*;

    #[derive(Default)]
    struct WakeCount(AtomicU8);

    impl Wake for WakeCount {
        fn wake(self: Arc<Self>) {
            self.0.fetch_add(1, Ordering::Relaxed);
        }
    }

    fn waking_itself(mut times: usize) -> Task {
        Box::pin(poll_fn(move |context| {
            let Some(left) = times.checked_sub(1) else { return Poll::Ready(()) };
            times = left;
            context.waker().wake_by_ref();
            Poll::Pending
        }))
    }

    #[test]
    fn only_repeated_self_wakes_reach_the_scheduler() {
        let count = Arc::<WakeCount>::default();
        let waker = Waker::from(Arc::clone(&count));
        let mut context = Context::from_waker(&waker);
        assert!(pin!(repolling(waking_itself(1))).poll(&mut context).is_ready());
        assert_eq!(count.0.load(Ordering::Relaxed), 0);
        assert!(pin!(repolling(waking_itself(POLLS_MAX))).poll(&mut context).is_pending());
        assert_eq!(count.0.load(Ordering::Relaxed), 1);
    }

    #[test]
    fn each_wake_between_polls_reaches_the_scheduler() {
        let count = Arc::<WakeCount>::default();
        let waker = Waker::from(Arc::clone(&count));
        let (sender, mut receiver) = mpsc::channel(1);
        let receive = async move { while receiver.recv().await.is_some() {} };
        let mut task = pin!(repolling(receive.boxed()));
        for round in 1..=3 {
            assert!(task.as_mut().poll(&mut Context::from_waker(&waker)).is_pending());
            sender.try_send(()).expect("the last item was taken");
            assert_eq!(count.0.load(Ordering::Relaxed), round);
        }
    }
}
