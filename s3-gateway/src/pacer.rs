//! Counts the bytes of one request against its caller's bandwidth limits.

use std::fmt;
use std::sync::Arc;

use coffer_access::{Access, Bandwidth};
use coffer_storage_engine::ports::Runtime;
use coffer_types::Clock;
use futures::future::BoxFuture;

/// In the extensions of a response whose request was over a rate limit.
#[derive(Clone, Copy, Debug)]
pub struct RateLimited;

pub(crate) struct Pacer {
    pub(crate) bandwidth: Bandwidth,
    pub(crate) access: Arc<Access>,
    pub(crate) clock: Arc<dyn Clock>,
    pub(crate) runtime: Arc<dyn Runtime>,
}

impl Pacer {
    /// Counts bytes. `None` if they may pass at once.
    pub(crate) fn delay_for(&self, bytes: usize) -> Option<BoxFuture<'static, ()>> {
        let delay = self.access.count_bytes(&self.bandwidth, bytes as u64, self.clock.wall());
        (!delay.is_zero()).then(|| self.runtime.sleep(delay))
    }
}

impl fmt::Debug for Pacer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.bandwidth.fmt(f)
    }
}
