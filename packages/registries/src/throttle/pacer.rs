//! Slows streams down to a rate that they share.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use coffer_access::limiter::TokenBucket;
use coffer_storage_engine::ports::World;
use futures::{Stream, TryStreamExt, stream};
use tokio::sync::Mutex;

/// Bytes are counted in whole blocks of this size.
const BLOCK_BYTES: u64 = 1 << 10;
/// The most blocks that one stream takes before the next has its turn.
const SLICE_BLOCKS_MAX: u64 = 256;

pub(super) struct Pacer {
    pub(super) bytes_per_second: u64,
    burst_bytes: u64,
    slice_bytes: usize,
    world: World,
    /// The lock is fair, so that no stream starves.
    allowance: Mutex<Allowance>,
}

#[derive(Default)]
struct Allowance {
    bytes: TokenBucket,
    /// The monotonic time of the last refill.
    refilled: Duration,
}

impl Pacer {
    /// A burst of a tenth of a second makes up for late timers.
    pub(super) fn new(bytes_per_second: u64, world: &World) -> Self {
        let burst = (bytes_per_second / BLOCK_BYTES / 10).max(2);
        let slice_bytes = (burst / 2).min(SLICE_BLOCKS_MAX) * BLOCK_BYTES;
        Self {
            bytes_per_second,
            burst_bytes: burst * BLOCK_BYTES,
            slice_bytes: usize::try_from(slice_bytes).expect("a small number"),
            world: world.clone(),
            allowance: Mutex::default(),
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
        let mut allowance = self.allowance.lock().await;
        loop {
            let now = self.world.clock.monotonic();
            let elapsed = now.saturating_sub(std::mem::replace(&mut allowance.refilled, now));
            allowance.bytes.refill(self.bytes_per_second, elapsed);
            // Nothing is taken before the wait is over, so a dropped stream costs nothing.
            let rest = allowance.bytes.minus(bytes.next_multiple_of(BLOCK_BYTES));
            let delay = rest.delay(self.bytes_per_second, self.burst_bytes);
            if delay.is_zero() {
                allowance.bytes = rest;
                return;
            }
            self.world.runtime.sleep(delay).await;
        }
    }
}
