//! Slows the bodies of a request down to its caller's bandwidth limit.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use bytes::Bytes;
use futures::future::{BoxFuture, FutureExt};
use hyper::body::{Body, Frame, SizeHint};

use crate::request::RequestState;

/// The most bytes that one body takes before the caller's next one has its turn.
const SLICE_MAX: usize = 64 << 10;

/// A body. The limit is looked up for each piece, because the caller is not known at first.
pub(crate) struct Paced<B> {
    inner: B,
    state: Arc<RequestState>,
    /// Read, but not passed on yet.
    held: Bytes,
    /// Ends when the first slice of `held`, which is already counted, may pass.
    delay: Option<BoxFuture<'static, ()>>,
}

impl<B> Paced<B> {
    pub(crate) fn new(inner: B, state: Arc<RequestState>) -> Self {
        Self { inner, state, held: Bytes::new(), delay: None }
    }
}

impl<B: Body<Data = Bytes> + Unpin> Body for Paced<B> {
    type Data = Bytes;
    type Error = B::Error;

    fn poll_frame(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, B::Error>>> {
        let this = self.get_mut();
        let Some(pacer) = this.state.pacer.get() else {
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
