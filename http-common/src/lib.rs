//! What the crates that serve objects over HTTP share, so that they have one limit and one reading
//! of the headers. Nothing here knows S3 or a package format.

pub mod budget;
pub mod conditions;
mod fold;
mod gather;
pub mod metadata;
pub mod paced;
pub mod slots;
pub mod zip;

pub use fold::folded;
pub use gather::Gathered;

/// Like `Box::pin(make())`, but allocates first. The compiler can then build a large future in its
/// box, instead of copying all of it there, including the state that is not initialized yet.
#[inline]
pub fn boxed_in_place<F: Future>(make: impl FnOnce() -> F) -> std::pin::Pin<Box<F>> {
    Box::into_pin(Box::write(Box::new_uninit(), make()))
}

/// Lets other tasks run, in a loop whose steps are always ready.
pub async fn yield_now() {
    let mut has_yielded = false;
    std::future::poll_fn(|cx| {
        if std::mem::replace(&mut has_yielded, true) {
            return std::task::Poll::Ready(());
        }
        cx.waker().wake_by_ref();
        std::task::Poll::Pending
    })
    .await;
}
