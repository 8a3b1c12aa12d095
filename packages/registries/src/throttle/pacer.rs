//! Slows streams down to a rate that they share.

use std::num::NonZeroU32;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use coffer_storage_engine::ports::World;
use futures::{Stream, TryStreamExt, stream};
use governor::middleware::NoOpMiddleware;
use governor::state::{InMemoryState, NotKeyed};
use governor::{Quota, RateLimiter};
use tokio::sync::Mutex;

/// The bytes that one token pays for. The limiter counts whole nanoseconds per token, which would
/// be too coarse for single bytes.
const TOKEN_BYTES: u64 = 1 << 10;
/// The most tokens that one stream takes before the next has its turn.
const SLICE_TOKENS_MAX: u64 = 256;

struct WorldClock(World);

impl governor::clock::Clock for WorldClock {
    type Instant = Duration;

    fn now(&self) -> Duration {
        self.0.clock.monotonic()
    }
}

pub(super) struct Pacer {
    pub(super) bytes_per_second: u64,
    slice_bytes: usize,
    world: World,
    /// The lock is fair, so that no stream starves.
    limiter: Mutex<RateLimiter<NotKeyed, InMemoryState, WorldClock, NoOpMiddleware<Duration>>>,
}

fn tokens(count: u64) -> NonZeroU32 {
    NonZeroU32::new(u32::try_from(count).unwrap_or(u32::MAX)).unwrap_or(NonZeroU32::MIN)
}

impl Pacer {
    /// The rate must not be 0. A burst of a tenth of a second makes up for late timers.
    pub(super) fn new(bytes_per_second: u64, world: &World) -> Self {
        let period = Duration::from_nanos((TOKEN_BYTES * 1_000_000_000).div_ceil(bytes_per_second));
        let burst = (bytes_per_second / TOKEN_BYTES / 10).max(2);
        let quota =
            Quota::with_period(period).expect("it is rounded up").allow_burst(tokens(burst));
        let slice_bytes = (burst / 2).min(SLICE_TOKENS_MAX) * TOKEN_BYTES;
        Self {
            bytes_per_second,
            slice_bytes: usize::try_from(slice_bytes).expect("a small number"),
            world: world.clone(),
            limiter: Mutex::new(RateLimiter::direct_with_clock(quota, WorldClock(world.clone()))),
        }
    }

    /// The same bytes, no faster than the rate allows.
    pub(super) fn pace<E>(
        self: Arc<Self>,
        chunks: impl Stream<Item = Result<Bytes, E>>,
    ) -> impl Stream<Item = Result<Bytes, E>> {
        let size = self.slice_bytes;
        let slices = chunks.map_ok(move |mut chunk| {
            let next =
                move || (!chunk.is_empty()).then(|| Ok(chunk.split_to(size.min(chunk.len()))));
            stream::iter(std::iter::from_fn(next))
        });
        slices.try_flatten().and_then(move |slice: Bytes| {
            let pacer = Arc::clone(&self);
            async move {
                pacer.wait_for(slice.len() as u64).await;
                Ok(slice)
            }
        })
    }

    async fn wait_for(&self, bytes: u64) {
        let needed = tokens(bytes.div_ceil(TOKEN_BYTES));
        let limiter = self.limiter.lock().await;
        while let Err(too_early) = limiter.check_n(needed).expect("a slice fits into a burst") {
            self.world.runtime.sleep(too_early.wait_time_from(self.world.clock.monotonic())).await;
        }
    }
}
