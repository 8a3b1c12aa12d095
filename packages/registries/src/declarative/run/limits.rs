//! Bounds the CPU time and the memory of pipelines.

use std::future::poll_fn;
use std::pin::pin;
use std::time::Duration;

use coffer_types::Clock;
use futures::future::{self, Either};
use tokio::sync::{Semaphore, SemaphorePermit};

use crate::failure::{Failure, Kind};
use crate::shared::Shared;

/// The most memory that the values of one request may take.
pub(super) const MEMORY_MAX: usize = 64 << 20;
/// A request whose values take more than this needs one of the few slots for large requests.
pub(super) const SMALL_MEMORY_MAX: usize = 2 << 20;
const LARGE_REQUESTS: usize = 4;
/// The holder of a slot may itself be waiting for the upload budget, so waiting without end could
/// deadlock.
const SLOT_TIMEOUT: Duration = Duration::from_secs(10);

/// The slots for requests that hold large values, shared by all repositories.
pub(crate) struct LargeRequests(Semaphore);

impl Default for LargeRequests {
    fn default() -> Self {
        Self(Semaphore::new(LARGE_REQUESTS))
    }
}

pub(super) async fn large_request_slot(shared: &Shared) -> Result<SemaphorePermit<'_>, Failure> {
    let slot = pin!(shared.state::<LargeRequests>().0.acquire());
    match future::select(slot, shared.config.world.runtime.sleep(SLOT_TIMEOUT)).await {
        Either::Left((Ok(slot), _)) => Ok(slot),
        _ => Err(Failure::new(Kind::Unavailable, "too many large requests are running: try again")),
    }
}

/// Adds up the time that steps spend between awaits.
///
/// That is elapsed time, so it includes any moment in which the operating system or a hypervisor
/// paused the thread. The longest interval is therefore not counted: one pause cannot fail a
/// request, and the size limits already bound the work of a single step.
#[derive(Default)]
pub(super) struct CpuMeter {
    total: Duration,
    longest: Duration,
}

impl CpuMeter {
    pub(super) async fn measure<T>(
        &mut self,
        clock: &dyn Clock,
        work: impl Future<Output = T>,
    ) -> T {
        let mut work = pin!(work);
        poll_fn(|cx| self.measure_call(clock, || work.as_mut().poll(cx))).await
    }

    pub(super) fn measure_call<T>(&mut self, clock: &dyn Clock, work: impl FnOnce() -> T) -> T {
        let start = clock.monotonic();
        let result = work();
        self.add(clock.monotonic().saturating_sub(start));
        result
    }

    /// The time that counts against the limit.
    pub(super) fn used(&self) -> Duration {
        self.total.saturating_sub(self.longest)
    }

    /// All measured time.
    pub(super) fn total(&self) -> Duration {
        self.total
    }

    fn add(&mut self, interval: Duration) {
        self.total += interval;
        self.longest = self.longest.max(interval);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_pause_is_not_counted_but_repeated_work_is() {
        let mut meter = CpuMeter::default();
        for millis in [1, 5_000, 2] {
            meter.add(Duration::from_millis(millis));
        }
        assert_eq!(meter.used(), Duration::from_millis(3));
        meter.add(Duration::from_millis(300));
        assert_eq!(meter.used(), Duration::from_millis(303));
    }
}
