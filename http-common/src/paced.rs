//! Slows the bodies of a request down to its caller's bandwidth limit.

use std::fmt;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use bytes::Bytes;
use coffer_storage_engine::ports::Runtime;
use futures::future::{BoxFuture, FutureExt};
use hyper::body::{Body, Frame, SizeHint};

/// The most bytes that one body takes before the caller's next one has its turn.
const SLICE_MAX: usize = 64 << 10;

/// Counts the bytes of one request against its caller's bandwidth limits.
#[derive(Clone)]
pub struct Pacer {
    meter: Arc<dyn Fn(u64) -> Duration + Send + Sync>,
    runtime: Arc<dyn Runtime>,
}

impl Pacer {
    /// `meter` counts bytes, and returns how long they have to wait.
    pub fn new(
        meter: impl Fn(u64) -> Duration + Send + Sync + 'static,
        runtime: Arc<dyn Runtime>,
    ) -> Self {
        Self { meter: Arc::new(meter), runtime }
    }

    /// Counts bytes. `None` if they may pass at once.
    fn delay_for(&self, bytes: usize) -> Option<BoxFuture<'static, ()>> {
        let delay = (self.meter)(bytes as u64);
        (!delay.is_zero()).then(|| self.runtime.sleep(delay))
    }
}

impl fmt::Debug for Pacer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Pacer")
    }
}

/// Where a body finds its pacer.
pub trait PacerSource {
    /// `None` while the bandwidth is unlimited.
    fn pacer(&self) -> Option<&Pacer>;
}

impl PacerSource for Option<Pacer> {
    fn pacer(&self) -> Option<&Pacer> {
        self.as_ref()
    }
}

impl<S: PacerSource> PacerSource for Arc<S> {
    fn pacer(&self) -> Option<&Pacer> {
        S::pacer(self)
    }
}

/// A body. The limit is looked up for each piece, because the caller is not known at first.
pub struct Paced<B, S = Option<Pacer>> {
    inner: B,
    source: S,
    /// Read, but not passed on yet.
    held: Bytes,
    /// Ends when the first slice of `held`, which is already counted, may pass.
    delay: Option<BoxFuture<'static, ()>>,
}

impl<B, S> Paced<B, S> {
    /// Wraps a body.
    pub fn new(inner: B, source: S) -> Self {
        Self { inner, source, held: Bytes::new(), delay: None }
    }
}

impl<B: Body<Data = Bytes> + Unpin, S: PacerSource + Unpin> Body for Paced<B, S> {
    type Data = Bytes;
    type Error = B::Error;

    fn poll_frame(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, B::Error>>> {
        let this = self.get_mut();
        let Some(pacer) = this.source.pacer() else {
            return Pin::new(&mut this.inner).poll_frame(cx);
        };
        if this.held.is_empty() {
            match ready!(Pin::new(&mut this.inner).poll_frame(cx)) {
                Some(Ok(frame)) if frame.data_ref().is_some_and(|data| !data.is_empty()) => {
                    this.held = frame.into_data().unwrap_or_default();
                }
                other => return Poll::Ready(other),
            }
        }
        let len = this.held.len().min(SLICE_MAX);
        if this.delay.is_none() {
            this.delay = pacer.delay_for(len);
        }
        if let Some(delay) = &mut this.delay {
            ready!(delay.poll_unpin(cx));
            this.delay = None;
        }
        Poll::Ready(Some(Ok(Frame::data(this.held.split_to(len)))))
    }

    fn is_end_stream(&self) -> bool {
        self.held.is_empty() && self.inner.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        let held = self.held.len() as u64;
        let mut hint = self.inner.size_hint();
        if let Some(upper) = hint.upper() {
            hint.set_upper(upper + held);
        }
        hint.set_lower(hint.lower() + held);
        hint
    }
}
