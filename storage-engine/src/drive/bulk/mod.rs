//! Bulk segments: fragments of large objects, and what compaction copies.
//!
//! ```text
//! Bulk::append ─► lane: bounded queue ─► batch ─► write        (nothing durable yet)
//! Bulk::flush ──► lane ─► flush ─► rows into the drive index ─► answer
//! ```
//!
//! There are a few lanes, each with one open segment and one writer. So many slow uploads share few
//! segments, and a commit of the log never queues behind a large bulk flush. A row of the drive
//! index is written after the flush of the data that it points to. [`Bulk::flush`] succeeds only if
//! the flush of that data succeeded, which may have begun earlier, in the background.
//!
//! A start scans what follows the scanned offsets ([`scan`]); it never appends to a segment of
//! an earlier process.

mod lane;
pub(crate) mod scan;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};

use coffer_types::ExtentId;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc, oneshot};

use self::lane::{Lane, LaneKind};
use super::pool::SegmentPool;
use super::shards::{Place, ShardIndex};
use crate::format::segment::Stream;
use crate::limits::Limits;
use crate::ports::{DriveError, Fragment, LaneNumber, Receipt, Unflushed, World, WriteClass};
use crate::sync::lock;

/// Open segments for uploads.
const LANES: usize = 2;
/// The lane that takes batches of small fragments.
const BATCH_LANE: LaneNumber = LaneNumber(0);
/// The most items in the queue of a lane, in addition to the limit in bytes.
const ITEMS_MAX: usize = 256;

/// A fragment on its way to a segment.
#[derive(Debug)]
pub(crate) struct Queued {
    pub(crate) fragment: Fragment,
    /// Where compaction copied it from.
    pub(crate) from: Option<Place>,
}

/// A segment as compaction has filled it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Packed {
    pub(crate) generation: u64,
    pub(crate) records: u64,
}

/// Those of this process, by their numbers.
type PackedSegments = Arc<Mutex<BTreeMap<u32, Packed>>>;

/// What a lane takes from its queue.
#[derive(Debug)]
enum Item {
    /// Fragments for one batch.
    Append {
        fragments: Vec<Queued>,
        permit: OwnedSemaphorePermit,
        /// Reports to the caller whether its fragments were written.
        done: oneshot::Sender<Result<Unflushed, DriveError>>,
    },
    Flush(oneshot::Sender<Result<(), DriveError>>),
    /// Drop the unflushed fragments of these extents, so that no later flush makes them visible.
    Forget(Vec<ExtentId>, oneshot::Sender<()>),
    /// End. Items that are queued after it are dropped, and their callers get an error.
    Close,
}

/// The lanes of a drive.
#[derive(Debug)]
pub(crate) struct Bulk {
    lanes: Vec<mpsc::Sender<Item>>,
    /// For each lane, whether it has no segment to write to.
    stuck: Vec<Arc<AtomicBool>>,
    budget: Arc<Semaphore>,
    pool: Arc<SegmentPool>,
    next: AtomicUsize,
    packed: PackedSegments,
}

impl Bulk {
    /// Starts the lanes; the last one takes copies.
    pub(crate) fn start(
        world: &World,
        limits: &Limits,
        pool: &Arc<SegmentPool>,
        shards: &Arc<ShardIndex>,
        term: u64,
    ) -> Self {
        let packed = PackedSegments::default();
        let start = |kind| {
            let (sender, queue) = mpsc::channel(ITEMS_MAX);
            let lane = Lane::new(world, limits, (pool, shards), term, kind, Arc::clone(&packed));
            let is_stuck = Arc::clone(&lane.is_stuck);
            let name = if kind == LaneKind::Copies { "compaction" } else { "bulk" };
            world.runtime.spawn_writer(name, Box::pin(lane.run(queue)));
            (sender, is_stuck)
        };
        let uploads = (0..LANES).map(|_| start(LaneKind::Uploads));
        let (lanes, stuck) = uploads.chain([start(LaneKind::Copies)]).unzip();
        Self {
            lanes,
            stuck,
            budget: Arc::new(Semaphore::new(limits.queue_bytes.min(Semaphore::MAX_PERMITS))),
            pool: Arc::clone(pool),
            next: AtomicUsize::new(0),
            packed,
        }
    }

    /// What compaction has last written to a segment.
    pub(crate) fn packed(&self, segment: u32) -> Option<Packed> {
        lock(&self.packed).get(&segment).copied()
    }

    /// A lane for a new extent.
    pub(crate) fn choose(&self) -> LaneNumber {
        LaneNumber(self.next.fetch_add(1, Ordering::Relaxed) % LANES)
    }

    /// Queues a fragment; waits while the queues are full, or compaction is behind.
    pub(crate) async fn append(
        &self,
        lane: LaneNumber,
        fragment: Fragment,
        is_urgent: bool,
    ) -> Result<Receipt, DriveError> {
        if is_urgent {
            self.pool.wait_to_free_space(fragment.len()).await;
        } else {
            self.pool.wait_for_space(fragment.len()).await;
        }
        self.admit(WriteClass::Normal)?;
        self.send(lane, vec![Queued { fragment, from: None }]).await
    }

    /// Queues fragments for one batch.
    pub(crate) async fn append_all(&self, all: Vec<Fragment>) -> Result<Receipt, DriveError> {
        self.pool.wait_for_space(all.iter().map(Fragment::len).sum()).await;
        self.admit(WriteClass::Normal)?;
        let queued = all.into_iter().map(|fragment| Queued { fragment, from: None });
        self.send(BATCH_LANE, queued.collect()).await
    }

    /// Queues copies of live shards for one batch.
    pub(crate) async fn append_copies(&self, copies: Vec<Queued>) -> Result<Receipt, DriveError> {
        self.admit(WriteClass::Reserve)?;
        self.send(LaneNumber(LANES), copies).await
    }

    async fn send(&self, lane: LaneNumber, fragments: Vec<Queued>) -> Result<Receipt, DriveError> {
        let bytes: usize = fragments.iter().map(|queued| queued.fragment.len()).sum();
        let cost = u32::try_from(bytes + 1).unwrap_or(u32::MAX);
        let permit = Arc::clone(&self.budget).acquire_many_owned(cost).await;
        let permit = permit.map_err(|_| DriveError::Closing)?;
        let (done, written) = oneshot::channel();
        let item = Item::Append { fragments, permit, done };
        self.lanes[lane.0].send(item).await.map_err(|_| DriveError::Closing)?;
        Ok(Receipt::new(lane, written))
    }

    /// Makes everything that was appended under these receipts durable and findable. The request is
    /// queued directly behind them, so it does not wait for what others append meanwhile.
    pub(crate) async fn flush(&self, receipts: Vec<Receipt>) -> Result<(), DriveError> {
        let lanes: BTreeSet<_> = receipts.iter().map(Receipt::lane).collect();
        let mut answers = Vec::with_capacity(lanes.len());
        for lane in lanes {
            let (done, answer) = oneshot::channel();
            let sent = self.lanes[lane.0].send(Item::Flush(done)).await;
            sent.map_err(|_| DriveError::Closing)?;
            answers.push(answer);
        }
        for answer in answers {
            answer.await.unwrap_or(Err(DriveError::Closing))?;
        }
        for receipt in receipts {
            if receipt.written().await?.is_lost() {
                return Err(DriveError::Full);
            }
        }
        Ok(())
    }

    /// Drops the unflushed fragments of an upload. Nothing may be appended to these extents any
    /// more. Fragments that were flushed before are visible when this returns, so the caller can
    /// remove them.
    pub(crate) async fn forget(&self, extents: &[ExtentId]) {
        for lane in &self.lanes[..LANES] {
            let (done, forgotten) = oneshot::channel();
            // A lane that ended makes nothing visible any more.
            if lane.send(Item::Forget(extents.to_vec(), done)).await.is_ok() {
                let _ = forgotten.await;
            }
        }
    }

    /// Ends the lanes after they have processed what is in their queues. Nothing is appended or
    /// flushed after that.
    pub(crate) async fn close(&self) {
        for lane in &self.lanes {
            // A lane that has already ended needs no message.
            let _ = lane.send(Item::Close).await;
        }
    }

    /// Whether all lanes are still running.
    pub(crate) fn is_running(&self) -> bool {
        self.lanes.iter().all(|lane| !lane.is_closed())
    }

    /// Whether uploads are refused although [`Self::admit`] accepts them: the log still has room,
    /// but a lane needs a segment, and only the reserve is left.
    pub(crate) fn refuses_uploads(&self) -> bool {
        self.stuck[..LANES].iter().any(|stuck| stuck.load(Ordering::Relaxed))
            && !self.pool.has_room(Stream::Bulk, WriteClass::Normal)
    }

    /// Whether a write of this class would be accepted now.
    pub(crate) fn admit(&self, class: WriteClass) -> Result<(), DriveError> {
        if let Some(why) = self.pool.health().failure() {
            return Err(DriveError::Failed(why.to_owned()));
        }
        if self.pool.admits(class) { Ok(()) } else { Err(DriveError::Full) }
    }
}
