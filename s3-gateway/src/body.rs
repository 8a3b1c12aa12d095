//! The body of a request as it arrives from the connection.
//!
//! Small pieces are put together, because each would keep the whole buffer that the connection read
//! it into, however little of the buffer it fills. Room for a whole document is claimed before its
//! first byte is read; from then on it has a minute to arrive. The body also records why it failed,
//! and keeps the pieces of documents, whose digests are compared later.

use std::error::Error;
use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use bytes::Bytes;
use coffer_http_common::Gathered;
use coffer_storage_engine::ports::Runtime;
use futures::future::{BoxFuture, FutureExt};
use hyper::body::{Body, Frame, SizeHint};
use s3s::StdError;

use crate::error::BodyFailure;
use crate::request::RequestState;
use coffer_http_common::budget::{Claim, DOCUMENT_MAX, FREE, Holding};

/// How long a document may take to arrive once it has its room, because others may be waiting for
/// that room.
const DOCUMENT_TIME: Duration = Duration::from_secs(60);

/// A request body that is being received.
pub(crate) struct Inbound<B> {
    inner: B,
    state: Arc<RequestState>,
    runtime: Arc<dyn Runtime>,
    /// Whether room was requested already. Only documents do that.
    asked: bool,
    /// Room for all of it.
    claim: Option<Claim>,
    /// Completes when a document has taken too long. Created when the document first has to be
    /// waited for.
    time: Option<BoxFuture<'static, ()>>,
    /// Small pieces, put together.
    gathered: Gathered,
}

impl<B> Inbound<B>
where
    B: Body<Data = Bytes> + Unpin,
    B::Error: Into<StdError>,
{
    pub(crate) fn new(inner: B, state: Arc<RequestState>, runtime: Arc<dyn Runtime>) -> Self {
        let gathered = Gathered::default();
        Self { inner, state, runtime, asked: false, claim: None, time: None, gathered }
    }

    /// Waits for room for all of a document.
    fn poll_room(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        if !self.asked {
            self.asked = true;
            let left = self.inner.size_hint().upper().unwrap_or(u64::MAX);
            // Twice its length: for the document itself, and for the values that it is parsed into.
            let bytes = 2 * left.min(DOCUMENT_MAX as u64);
            if bytes > FREE as u64 {
                self.claim = Some(self.state.budget.claim(Holding::Document, bytes));
            }
        }
        match &mut self.claim {
            Some(claim) => claim.poll_held(cx),
            None => Poll::Ready(()),
        }
    }

    /// Reads until there is something to pass on.
    fn poll_next(&mut self, cx: &mut Context<'_>) -> Poll<Option<Result<Bytes, BodyFailure>>> {
        loop {
            let frame = ready!(Pin::new(&mut self.inner).poll_frame(cx));
            if self.inner.is_end_stream() {
                self.state.end_body();
            }
            match frame {
                Some(Ok(frame)) => {
                    let piece = frame.into_data().unwrap_or_default();
                    if let Some(piece) = self.gathered.push(piece, self.inner.is_end_stream()) {
                        return Poll::Ready(Some(Ok(piece)));
                    }
                }
                Some(Err(error)) => {
                    return Poll::Ready(Some(Err(classify(error.into().as_ref()))));
                }
                None => return Poll::Ready(self.gathered.rest().map(Ok)),
            }
        }
    }

    /// Like [`Self::poll_next`], but for a document, which has to arrive in time.
    fn poll_document(&mut self, cx: &mut Context<'_>) -> Poll<Option<Result<Bytes, BodyFailure>>> {
        ready!(self.poll_room(cx));
        let Poll::Ready(next) = self.poll_next(cx) else {
            let time = self.time.get_or_insert_with(|| self.runtime.sleep(DOCUMENT_TIME));
            return time.poll_unpin(cx).map(|()| Some(Err(BodyFailure::Slow)));
        };
        if let Some(Ok(piece)) = &next
            && self.state.keep_document(piece.clone()) > DOCUMENT_MAX
        {
            return Poll::Ready(Some(Err(BodyFailure::DocumentTooLarge)));
        }
        // The document is kept until the request is answered, and so is its room.
        if next.is_none()
            && let Some(claim) = self.claim.take()
        {
            self.state.keep_claim(claim);
        }
        Poll::Ready(next)
    }
}

impl<B> Body for Inbound<B>
where
    B: Body<Data = Bytes> + Unpin,
    B::Error: Into<StdError>,
{
    type Data = Bytes;
    type Error = StdError;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, StdError>>> {
        let next =
            if self.state.expects_document() { self.poll_document(cx) } else { self.poll_next(cx) };
        Poll::Ready(ready!(next).map(|next| match next {
            Ok(piece) => Ok(Frame::data(piece)),
            Err(failure) => {
                self.state.fail_body(failure.clone());
                Err(failure.into())
            }
        }))
    }

    fn is_end_stream(&self) -> bool {
        self.gathered.held() == 0 && self.inner.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        let held = self.gathered.held() as u64;
        let mut hint = self.inner.size_hint();
        if let Some(upper) = hint.upper() {
            hint.set_upper(upper + held);
        }
        hint.set_lower(hint.lower() + held);
        hint
    }
}

/// Slow if the chain of causes contains a time-out of the listener; any other error means that the
/// body was cut short.
fn classify(error: &(dyn Error + 'static)) -> BodyFailure {
    let mut next = Some(error);
    while let Some(error) = next {
        let io = error.downcast_ref::<io::Error>();
        if io.is_some_and(|error| error.kind() == io::ErrorKind::TimedOut) {
            return BodyFailure::Slow;
        }
        next = error.source();
    }
    BodyFailure::Cut
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;
    use std::sync::Mutex;

    use coffer_storage_engine::ports::{BlockingTask, Task};
    use coffer_types::RequestId;
    use futures::channel::oneshot;
    use futures::{StreamExt, stream};
    use http_body_util::{BodyExt, StreamBody};

    use super::*;
    use coffer_http_common::budget::Budget;

    /// A runtime that has only timers, which end when the test says so.
    #[derive(Debug, Default)]
    struct Timers(Mutex<Vec<oneshot::Sender<()>>>);

    impl Runtime for Timers {
        fn spawn(&self, _: &'static str, _: Task) {}

        fn spawn_writer(&self, _: &'static str, _: Task) {}

        fn spawn_blocking(&self, _: &'static str, _: BlockingTask) {}

        fn sleep(&self, duration: Duration) -> BoxFuture<'static, ()> {
            assert_eq!(duration, DOCUMENT_TIME);
            let (end, ended) = oneshot::channel();
            self.0.lock().expect("one thread").push(end);
            ended.map(|_| ()).boxed()
        }

        fn pause(&self) -> BoxFuture<'static, ()> {
            futures::future::ready(()).boxed()
        }
    }

    #[test]
    fn a_document_has_a_minute_from_when_it_has_its_room() {
        let (timers, budget) = (Arc::new(Timers::default()), Budget::new(32 << 20));
        // The length of the documents is not announced, so each claims room for the largest size,
        // and there is only room for one.
        let read = || {
            let begun = stream::iter([Ok::<_, Infallible>(Frame::data(Bytes::from_static(b"<")))]);
            let state = RequestState::new(RequestId(1), true, Arc::clone(&budget), None);
            let body = StreamBody::new(begun.chain(stream::pending()));
            Box::pin(Inbound::new(body, state, timers.clone()).collect())
        };
        let (mut slow, mut next) = (read(), read());
        assert!((&mut slow).now_or_never().is_none());
        assert!((&mut next).now_or_never().is_none());
        let end = |at: usize| {
            let mut timers = timers.0.lock().expect("one thread");
            assert_eq!(timers.len(), at + 1, "who waits for room is not late");
            // A timer ends when its sender is dropped.
            timers[at] = oneshot::channel().0;
        };
        end(0);
        let error = slow.now_or_never().expect("over").expect_err("too late");
        assert_eq!(error.downcast_ref(), Some(&BodyFailure::Slow));
        assert!((&mut next).now_or_never().is_none());
        end(1);
        assert!(next.now_or_never().expect("over").is_err());
    }

    #[derive(Debug, thiserror::Error)]
    #[error("outer")]
    struct Outer(#[source] io::Error);

    #[test]
    fn time_outs_are_found_below_other_errors() {
        let timed_out = io::Error::from(io::ErrorKind::TimedOut);
        assert_eq!(classify(&timed_out), BodyFailure::Slow);
        assert_eq!(classify(&Outer(timed_out)), BodyFailure::Slow);
        assert_eq!(classify(&Outer(io::ErrorKind::ConnectionReset.into())), BodyFailure::Cut);
    }
}
