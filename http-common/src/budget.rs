//! The upload budget: bytes of request bodies that may be in memory at once.
//!
//! An upload claims the bytes that it holds, not the most that it might need. This could deadlock:
//! uploads that each hold a part of what they need could wait for each other for ever. It does not,
//! because no upload ever waits for room that only another waiting upload could give back:
//!
//! * The first [`FREE`] bytes that a body holds belong to its connection. They are not counted
//!   here, so small uploads never wait, however many others there are.
//! * *Pieces* of a large body are held by the engine. It writes them early when [`Recall`] reports
//!   that room is short, also those of an upload that is itself waiting or whose client sends
//!   nothing. So there is room again as soon as the drive has written them.
//! * *Documents* are of use only when they are complete. Room for a whole document is claimed
//!   before it is read, and a slow client keeps that room. So documents have a share of their own,
//!   and a minute to arrive.

use std::fmt;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::task::{Context, Poll, ready};

use bytes::Bytes;
use tokio::sync::futures::OwnedNotified;
use tokio::sync::{Notify, OwnedSemaphorePermit, Semaphore};

/// Bytes that every body may hold without a claim.
pub const FREE: usize = 16 << 10;
/// The most bytes of a document: a thousand keys of 1,024 bytes, each byte escaped.
pub const DOCUMENT_MAX: usize = 8 << 20;
/// The most bytes that an object put in one piece may have.
pub const OBJECT_MAX: u64 = 5 << 30;
/// Bytes of uploads in memory at once, unless configured otherwise.
pub const UPLOAD_BUDGET: usize = 128 << 20;
/// Bytes of one permit.
const UNIT: u64 = 1 << 10;

/// What bytes are claimed for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Holding {
    /// To be passed on to the engine, which can write them early.
    Piece,
    /// To be kept until the document is complete and the request is answered.
    Document,
}

/// The budget of one server, for all its protocols.
#[derive(Debug)]
pub struct Budget {
    pieces: Share,
    documents: Share,
    shortage: Arc<Shortage>,
}

#[derive(Debug)]
struct Share {
    permits: Arc<Semaphore>,
    total: u32,
}

/// Whether an upload is waiting for room for pieces.
#[derive(Debug, Default)]
struct Shortage {
    waiting: AtomicUsize,
    began: Arc<Notify>,
}

impl Budget {
    /// A budget of this size.
    pub fn new(bytes: usize) -> Arc<Self> {
        let bytes = bytes as u64;
        // A document of the largest size fits, even though it is held twice: as text and as parsed
        // values.
        let documents = (bytes / 4).max(2 * DOCUMENT_MAX as u64).min(bytes / 2);
        Arc::new(Self {
            pieces: Share::new(bytes - documents),
            documents: Share::new(documents),
            shortage: Arc::default(),
        })
    }

    /// Claims room for this many bytes. A claim that is larger than the whole share gets all of it.
    pub fn claim(&self, holding: Holding, bytes: u64) -> Claim {
        let share = match holding {
            Holding::Piece => &self.pieces,
            Holding::Document => &self.documents,
        };
        let wanted = permits(bytes).min(share.total);
        if let Ok(permit) = Arc::clone(&share.permits).try_acquire_many_owned(wanted) {
            return Claim::Held(permit);
        }
        let waiting = (holding == Holding::Piece).then(|| Waiting::begin(&self.shortage));
        let all = Arc::clone(&share.permits);
        Claim::Waiting(Box::pin(async move {
            let permit = all.acquire_many_owned(wanted).await;
            drop(waiting);
            permit.expect("the budget is never closed")
        }))
    }

    /// Returns a listener that reports when room is short.
    pub fn recall(&self) -> Recall {
        Recall { shortage: Arc::clone(&self.shortage), began: None }
    }
}

impl Share {
    fn new(bytes: u64) -> Self {
        let total = permits(bytes).clamp(1, u32::MAX / 2);
        Self { permits: Arc::new(Semaphore::new(total as usize)), total }
    }
}

fn permits(bytes: u64) -> u32 {
    u32::try_from(bytes.div_ceil(UNIT)).unwrap_or(u32::MAX)
}

/// An upload that is waiting for room for pieces. It is counted until it has the room or gives up.
struct Waiting(Arc<Shortage>);

impl Waiting {
    fn begin(shortage: &Arc<Shortage>) -> Self {
        if shortage.waiting.fetch_add(1, Ordering::SeqCst) == 0 {
            shortage.began.notify_waiters();
        }
        Self(Arc::clone(shortage))
    }
}

impl Drop for Waiting {
    fn drop(&mut self) {
        self.0.waiting.fetch_sub(1, Ordering::SeqCst);
    }
}

/// Room that was requested.
pub enum Claim {
    /// Others hold the room.
    Waiting(Pin<Box<dyn Future<Output = OwnedSemaphorePermit> + Send>>),
    /// The room is held until this is dropped.
    Held(OwnedSemaphorePermit),
}

impl Claim {
    /// Ready once the room is held.
    pub fn poll_held(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        if let Self::Waiting(waiting) = self {
            *self = Self::Held(ready!(waiting.as_mut().poll(cx)));
        }
        Poll::Ready(())
    }

    /// Ties the room to the bytes that it was claimed for. It is released when the last of them is
    /// dropped.
    pub fn attach(self, bytes: Bytes) -> Bytes {
        match self {
            Self::Held(room) => Bytes::from_owner(Roomed { bytes, _room: room }),
            Self::Waiting(_) => bytes,
        }
    }
}

impl fmt::Debug for Claim {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Waiting(_) => "waiting",
            Self::Held(_) => "held",
        })
    }
}

/// Bytes and the room that they take.
struct Roomed {
    bytes: Bytes,
    _room: OwnedSemaphorePermit,
}

impl AsRef<[u8]> for Roomed {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

/// Reports when an upload is waiting for room for pieces, so that the engine writes those that it
/// holds.
pub struct Recall {
    shortage: Arc<Shortage>,
    began: Option<Pin<Box<OwnedNotified>>>,
}

impl Recall {
    /// Ready while an upload is waiting for room.
    pub fn poll_short(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        let Self { shortage, began } = self;
        // Starts to listen before the check below, so that a shortage which begins after the check
        // is not missed.
        let heard =
            began.get_or_insert_with(|| Box::pin(Arc::clone(&shortage.began).notified_owned()));
        if shortage.waiting.load(Ordering::SeqCst) == 0 {
            ready!(heard.as_mut().poll(cx));
        }
        *began = None;
        Poll::Ready(())
    }
}

#[cfg(test)]
mod tests {
    use std::future::poll_fn;

    use futures::FutureExt;

    use super::*;

    const BUDGET: usize = UPLOAD_BUDGET;

    async fn hold(mut claim: Claim) -> Claim {
        poll_fn(|cx| claim.poll_held(cx)).await;
        claim
    }

    /// Takes room in steps until there is none.
    fn exhaust(budget: &Budget, holding: Holding, step: u64) -> Vec<Claim> {
        let claims = std::iter::repeat_with(|| budget.claim(holding, step));
        claims.take_while(|claim| matches!(claim, Claim::Held(_))).collect()
    }

    #[test]
    fn both_shares_together_are_the_budget_and_the_largest_document_fits() {
        for bytes in [32 << 20, BUDGET, 1 << 30] {
            let budget = Budget::new(bytes);
            let shares = [&budget.pieces, &budget.documents];
            let total: u64 = shares.iter().map(|share| u64::from(share.total) * UNIT).sum();
            assert!(total <= bytes as u64 + 2 * UNIT, "{total}");
            assert!(u64::from(budget.documents.total) * UNIT >= 2 * DOCUMENT_MAX as u64);
        }
    }

    #[tokio::test]
    async fn room_is_given_back_with_the_last_of_the_bytes() {
        let budget = Budget::new(BUDGET);
        let free = || budget.pieces.permits.available_permits();
        let all = free();
        let claim = hold(budget.claim(Holding::Piece, 100 << 10)).await;
        let mut bytes = claim.attach(Bytes::from(vec![7; 100 << 10]));
        assert_eq!(free(), all - 100);
        let first = bytes.split_to(10);
        drop(bytes);
        assert_eq!((free(), &first[..]), (all - 100, &[7; 10][..]));
        drop(first);
        assert_eq!(free(), all);
    }

    #[tokio::test]
    async fn one_who_waits_is_heard_by_those_who_hold() {
        let budget = Budget::new(BUDGET);
        let (mut early, mut late) = (budget.recall(), budget.recall());
        let mut early = Box::pin(poll_fn(move |cx| early.poll_short(cx)));
        assert!(early.as_mut().now_or_never().is_none(), "there is room");
        let mut held = exhaust(&budget, Holding::Piece, 1 << 20);
        let waits = budget.claim(Holding::Piece, 1 << 20);
        early.await;
        assert!(poll_fn(|cx| late.poll_short(cx)).now_or_never().is_some(), "it is short still");
        held.pop();
        hold(waits).await;
        assert!(poll_fn(|cx| late.poll_short(cx)).now_or_never().is_none(), "nobody waits now");
    }

    #[tokio::test]
    async fn only_who_still_waits_for_pieces_is_heard() {
        let budget = Budget::new(BUDGET);
        let _held =
            [Holding::Piece, Holding::Document].map(|kind| exhaust(&budget, kind, 64 << 10));
        drop(budget.claim(Holding::Piece, 64 << 10));
        let _waits = budget.claim(Holding::Document, 64 << 10);
        let mut recall = budget.recall();
        assert!(poll_fn(|cx| recall.poll_short(cx)).now_or_never().is_none());
    }

    #[test]
    fn no_kind_of_holding_takes_the_room_of_another() {
        let kinds = [(Holding::Piece, 256 << 10), (Holding::Document, 128 << 10)];
        for (at, (holding, step)) in kinds.into_iter().enumerate() {
            let budget = Budget::new(BUDGET);
            let _held = exhaust(&budget, holding, step);
            for (other, (holding, step)) in kinds.into_iter().enumerate() {
                let claim = budget.claim(holding, step);
                assert_eq!(matches!(claim, Claim::Waiting(_)), at == other, "{at} {other}");
            }
        }
    }

    #[tokio::test]
    async fn a_claim_larger_than_the_share_is_one_for_all_of_it() {
        let budget = Budget::new(8 << 10);
        let all = hold(budget.claim(Holding::Document, 16 << 20)).await;
        assert!(matches!(budget.claim(Holding::Document, 1 << 20), Claim::Waiting(_)));
        drop(all);
        assert!(matches!(budget.claim(Holding::Document, 1 << 20), Claim::Held(_)));
    }
}
