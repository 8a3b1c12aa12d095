//! Decisions about many objects of one request, without keeping everybody else waiting.

use std::task::Poll;

use futures::future::poll_fn;
use futures::stream::{self, Stream, StreamExt};

/// Gives the items one after the other. In between other tasks can run: to decide about an object
/// takes up to a millisecond where the policies are long.
pub fn one_by_one<T>(items: impl IntoIterator<Item = T>) -> impl Stream<Item = T> {
    stream::iter(items).then(async |item| {
        give_way().await;
        item
    })
}

/// Lets other tasks run.
pub(crate) async fn give_way() {
    let mut has_waited = false;
    poll_fn(|context| {
        if std::mem::replace(&mut has_waited, true) {
            return Poll::Ready(());
        }
        context.waker().wake_by_ref();
        Poll::Pending
    })
    .await;
}
