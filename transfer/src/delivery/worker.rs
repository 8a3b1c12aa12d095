//! Reads a feed, works on several keys at once, and stores how far everything is finished.

use std::pin::pin;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use coffer_storage_engine::feed::{BucketEvent, BucketFeedError, FeedReader};
use futures::future::{self, BoxFuture};
use futures::{FutureExt, StreamExt, stream};
use tokio::sync::{Notify, Semaphore, SemaphorePermit};

use super::activity::Activity;
use super::lane::Lane;
use super::turns::Turns;
use crate::SiteService;
use crate::sync::lock;

/// How many keys are in progress at once, unless the target allows more requests.
pub(super) const CONCURRENCY: usize = 32;
/// How far work may get ahead of the oldest unfinished event.
const WINDOW: usize = 2_048;
const PAGE: usize = 256;
const POLL_MIN: Duration = Duration::from_millis(5);
const POLL_MAX: Duration = Duration::from_millis(100);
const SAVE_INTERVAL: Duration = Duration::from_millis(200);

/// Returns the work for an event, which ends only when that is safe to forget.
pub(super) type Handler<'a> = dyn Fn(BucketEvent) -> Option<BoxFuture<'a, ()>> + Send + Sync + 'a;

/// The right to have a key in progress.
pub(super) type Permit<'a> = SemaphorePermit<'a>;

#[derive(Clone, Copy, PartialEq, Eq)]
struct Progress {
    next: u64,
    lost: u64,
}

pub(super) struct Worker {
    pub(super) reader: FeedReader,
    pub(super) activity: Arc<Activity>,
    pub(super) lane: Arc<Lane>,
    /// The pair, if the destination is the standby site.
    sites: Option<SiteService>,
    turns: Turns,
    permits: Semaphore,
}

impl Worker {
    pub(super) fn new(
        reader: FeedReader,
        activity: Arc<Activity>,
        lane: Arc<Lane>,
        sites: Option<SiteService>,
    ) -> Self {
        let permits = Semaphore::new(lane.keys_at_once);
        Self { reader, activity, lane, sites, turns: Turns::default(), permits }
    }

    pub(super) fn sleep(&self, duration: Duration) -> BoxFuture<'static, ()> {
        self.activity.world.runtime.sleep(duration)
    }

    /// Runs `work` after all earlier work on this key. Until then, its large future is not built.
    pub(super) fn in_order<'a>(
        &'a self,
        key: &str,
        work: impl FnOnce() -> BoxFuture<'a, ()> + Send + 'a,
    ) -> BoxFuture<'a, ()> {
        self.in_turn(key, |permit| work().map(|()| drop(permit)).boxed())
    }

    /// Like [`Self::in_order`], for work that may give up its permit while it waits.
    pub(super) fn in_turn<'a>(
        &'a self,
        key: &str,
        work: impl FnOnce(Permit<'a>) -> BoxFuture<'a, ()> + Send + 'a,
    ) -> BoxFuture<'a, ()> {
        let mut turn = self.turns.take(key);
        Box::pin(async move {
            turn.begin().await;
            work(self.permit().await).await;
        })
    }

    /// Waits behind all other keys that are ready.
    pub(super) async fn permit(&self) -> Permit<'_> {
        self.permits.acquire().await.expect("the semaphore is never closed")
    }

    /// Handles events until the reader has changed, or cannot be read.
    pub(super) async fn follow(&self, handle: &Handler<'_>) {
        let stored = Progress { next: self.reader.reader.next, lost: self.reader.reader.lost };
        let (progress, advanced) = (Mutex::new(stored), Notify::new());
        let pages = stream::unfold((stored.next, 0), |(from, mut marked)| async move {
            let page = self.next_page(from).await.ok()?;
            let next = page.last()?.number + 1;
            if let Some(sites) = self.sites.as_ref().filter(|_| next > marked) {
                marked = self.reader.feed.numbers().ok()?.end;
                sites.until_marked().await;
            }
            Some((stream::iter(page), (next, marked)))
        });
        let work = pages.flatten().map(|event| {
            let number = event.number;
            future::OptionFuture::from(handle(event)).map(move |_| number)
        });
        let finishing = work.buffered(WINDOW).for_each(|number| {
            let mut progress = lock(&progress);
            *progress =
                Progress { next: number + 1, lost: progress.lost + (number - progress.next) };
            advanced.notify_one();
            future::ready(())
        });
        future::select(finishing.boxed(), pin!(self.save(stored, &progress, &advanced))).await;
    }

    async fn next_page(&self, from: u64) -> Result<Vec<BucketEvent>, BucketFeedError> {
        // Events that no rule selects never wait, and would keep the thread.
        let mut pause = Duration::from_millis(1);
        loop {
            self.sleep(pause).await;
            let page = self.reader.events(from, PAGE)?;
            if !page.is_empty() {
                return Ok(page);
            }
            pause = (pause * 2).clamp(POLL_MIN, POLL_MAX);
        }
    }

    async fn save(&self, mut stored: Progress, progress: &Mutex<Progress>, advanced: &Notify) {
        loop {
            if *lock(progress) == stored {
                advanced.notified().await;
            }
            self.sleep(SAVE_INTERVAL).await;
            let now = *lock(progress);
            if now != stored && self.reader.advance(now.next, now.lost).await.is_ok() {
                if stored.lost == 0 && now.lost > 0 {
                    let (bucket, to) =
                        (self.reader.feed.bucket(), &self.reader.reader.destination.target);
                    tracing::warn!(%bucket, %to, lost = now.lost, "the backlog overflowed, and its oldest events were dropped");
                }
                lock(&self.activity.finished).forget_before(now.next);
                stored = now;
            }
        }
    }
}
