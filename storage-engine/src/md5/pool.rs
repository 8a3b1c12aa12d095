//! Hashes the pieces of many bodies side by side.
//!
//! ```text
//! upload ─► its pieces ─► lane ─┐
//! upload ─► its pieces ─► lane ─┼─► a run of blocks of every lane at a time
//! upload ─► its pieces ─► lane ─┘
//! ```
//! Bodies take turns in the lanes of a runner, one piece at a time; if more wait than there are lanes,
//! another runner starts. A step costs the same however few lanes are filled. So while several bodies
//! are arriving, their pieces are deferred until most of them have some, or until some are *due*: too
//! many of one body, or those that an upload needs. No upload ever waits for another one.
//!
//! An upload may run ahead of its MD5, within a [`Backlog`]. The runner then never waits for the
//! next piece, and the drives flush the end of a body while it is still being hashed.
//!
//! Pieces and waiters are dropped outside the lock, because that wakes other tasks.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard};

use bytes::{Buf, Bytes};
use tokio::sync::oneshot;

use super::lanes::{self, LANES, WORTHWHILE};
use super::{BLOCK, Md5};
use crate::ports::Runtime;
use crate::sync::lock;

/// The most bytes of each lane to hash before the queue is checked again.
const RUN_MAX: usize = 64 << 10;
/// With this many lanes filled, deferring pieces would gain little more.
const LANES_WANTED_MAX: usize = LANES / 2;

/// The queue of pieces to hash. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Md5Pool {
    runtime: Arc<dyn Runtime>,
    queue: Arc<Mutex<Queue>>,
}

/// Limits on the bytes that are not hashed yet. An upload waits if the first two are exceeded.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Backlog {
    pub(crate) per_body: usize,
    pub(crate) total: usize,
    /// The most bytes of one body that wait for the pieces of others.
    pub(crate) deferred: usize,
}

/// The store closed before a body was hashed.
#[derive(Debug)]
pub(crate) struct PoolClosed;

#[derive(Default)]
struct Queue {
    bodies: BTreeMap<u64, Body>,
    next_id: u64,
    /// Bodies that have pieces and are in no lane. Some may have been dropped since.
    waiting: VecDeque<u64>,
    /// Sums over all bodies.
    unhashed: usize,
    due: usize,
    arriving: usize,
    runners: usize,
}

struct Body {
    /// The state after the last piece that left its lane.
    md5: Md5,
    pieces: VecDeque<Bytes>,
    /// Bytes of `pieces`, and of the piece in a lane. Unless it is 0, the body is either waiting or
    /// in one lane, which keeps its pieces in order.
    unhashed: usize,
    /// How many of those must not be deferred.
    due: usize,
    /// Whether more pieces are expected soon.
    is_arriving: bool,
    waiter: Option<Waiter>,
}

struct Waiter {
    unhashed_max: usize,
    wake: oneshot::Sender<()>,
}

impl Queue {
    fn remove(&mut self, id: u64) -> Option<Body> {
        let body = self.bodies.remove(&id)?;
        self.unhashed -= body.unhashed;
        self.due -= body.due;
        self.arriving -= usize::from(body.is_arriving);
        Some(body)
    }

    /// Makes all but the last `deferred_max` bytes of a body due.
    fn make_due(&mut self, id: u64, deferred_max: usize) {
        let Some(body) = self.bodies.get_mut(&id) else { return };
        let added = (body.unhashed - body.due).saturating_sub(deferred_max);
        body.due += added;
        self.due += added;
    }

    fn set_arriving(&mut self, id: u64, is_arriving: bool) {
        let Some(body) = self.bodies.get_mut(&id) else { return };
        self.arriving = self.arriving - usize::from(body.is_arriving) + usize::from(is_arriving);
        body.is_arriving = is_arriving;
    }

    /// Whether to hash now, if this many bodies have pieces.
    fn should_run(&self, ready: usize) -> bool {
        let wanted = (self.arriving * 3 / 4).min(LANES_WANTED_MAX);
        ready > 0 && (self.due > 0 || wanted < WORTHWHILE || ready >= wanted)
    }

    /// Stores the state of a lane and the rest of its piece. Returns the body's waiter if it may
    /// continue.
    fn leave_lane(&mut self, lane: &Lane) -> Option<Waiter> {
        let body = self.bodies.get_mut(&lane.id)?;
        body.md5.clone_from(&lane.md5);
        if !lane.piece.is_empty() {
            body.pieces.push_front(lane.piece.clone());
        }
        let hashed = lane.len - lane.piece.len();
        body.unhashed -= hashed;
        self.unhashed -= hashed;
        self.due -= hashed.min(body.due);
        body.due -= hashed.min(body.due);
        if body.unhashed > 0 {
            self.waiting.push_back(lane.id);
        }
        body.waiter.take_if(|waiter| body.unhashed <= waiter.unhashed_max)
    }
}

impl Md5Pool {
    pub(crate) fn new(runtime: Arc<dyn Runtime>) -> Self {
        Self { runtime, queue: Arc::default() }
    }

    /// Continues an MD5 in the pool.
    pub(crate) fn resume(&self, md5: Md5, backlog: Backlog) -> PooledMd5 {
        let mut queue = lock(&self.queue);
        let id = queue.next_id;
        queue.next_id += 1;
        let pieces = VecDeque::new();
        let body = Body { md5, pieces, unhashed: 0, due: 0, is_arriving: false, waiter: None };
        queue.bodies.insert(id, body);
        PooledMd5 { pool: self.clone(), id, backlog }
    }

    /// Starts a runner if one is missing.
    fn dispatch(&self, mut queue: MutexGuard<'_, Queue>) {
        let ready = queue.waiting.len();
        if ready > LANES * queue.runners && queue.should_run(ready) {
            queue.runners += 1;
            drop(queue);
            let runner = Runner { queue: Arc::clone(&self.queue), lanes: Vec::new(), ended: false };
            self.runtime.spawn_blocking("md5", Box::new(move || runner.run()));
        }
    }
}

/// The MD5 of one body in the pool. Dropping it frees the queued pieces.
pub(crate) struct PooledMd5 {
    pool: Md5Pool,
    id: u64,
    backlog: Backlog,
}

impl PooledMd5 {
    /// Queues the next pieces, and waits if the backlog is too long.
    pub(crate) async fn update(&mut self, pieces: &[Bytes]) -> Result<(), PoolClosed> {
        match self.enqueue(pieces)? {
            // Half, so that the runner neither runs dry nor wakes this task for every piece.
            Some(unhashed) => self.wait_until(unhashed / 2).await,
            None => Ok(()),
        }
    }

    /// Stops deferring the queued pieces, because the body has ended or their memory is needed.
    pub(crate) fn drain(&self) {
        let mut queue = lock(&self.pool.queue);
        queue.set_arriving(self.id, false);
        queue.make_due(self.id, 0);
        self.pool.dispatch(queue);
    }

    /// Waits for all pieces, and returns the digest.
    pub(crate) async fn finish(self) -> Result<[u8; 16], PoolClosed> {
        self.wait_until(0).await?;
        let body = lock(&self.pool.queue).remove(self.id).ok_or(PoolClosed)?;
        Ok(body.md5.finish())
    }

    /// Returns the body's unhashed bytes if they are too many.
    fn enqueue(&self, pieces: &[Bytes]) -> Result<Option<usize>, PoolClosed> {
        let len: usize = pieces.iter().map(Bytes::len).sum();
        let mut queue = lock(&self.pool.queue);
        let body = queue.bodies.get_mut(&self.id).ok_or(PoolClosed)?;
        let was_idle = body.unhashed == 0;
        body.pieces.extend(pieces.iter().filter(|piece| !piece.is_empty()).cloned());
        body.unhashed += len;
        let unhashed = body.unhashed;
        queue.unhashed += len;
        let must_wait = unhashed > self.backlog.per_body && queue.unhashed > self.backlog.total;
        if was_idle && len > 0 {
            queue.waiting.push_back(self.id);
        }
        queue.set_arriving(self.id, true);
        queue.make_due(self.id, self.backlog.deferred);
        self.pool.dispatch(queue);
        Ok(must_wait.then_some(unhashed))
    }

    async fn wait_until(&self, unhashed_max: usize) -> Result<(), PoolClosed> {
        let (wake, woken) = oneshot::channel();
        {
            let mut queue = lock(&self.pool.queue);
            let body = queue.bodies.get_mut(&self.id).ok_or(PoolClosed)?;
            if body.unhashed <= unhashed_max {
                return Ok(());
            }
            body.waiter = Some(Waiter { unhashed_max, wake });
            queue.make_due(self.id, unhashed_max);
            self.pool.dispatch(queue);
        }
        woken.await.map_err(|_| PoolClosed)
    }
}

impl Drop for PooledMd5 {
    fn drop(&mut self) {
        let _body = lock(&self.pool.queue).remove(self.id);
    }
}

/// A piece of work that hashes until nothing waits, or the rest may be deferred.
struct Runner {
    queue: Arc<Mutex<Queue>>,
    lanes: Vec<Lane>,
    ended: bool,
}

/// One piece of a body while it is hashed.
struct Lane {
    id: u64,
    md5: Md5,
    /// What is left of the piece.
    piece: Bytes,
    /// Its whole length.
    len: usize,
}

impl Runner {
    fn run(mut self) {
        while self.fill() {
            step(&mut self.lanes);
            for mut lane in self.lanes.extract_if(.., |lane| lane.piece.len() < BLOCK) {
                lane.md5.update(&std::mem::take(&mut lane.piece));
                let waiter = lock(&self.queue).leave_lane(&lane);
                if let Some(waiter) = waiter {
                    // The upload may have been given up.
                    let _ = waiter.wake.send(());
                }
            }
        }
    }

    /// Moves waiting bodies to free lanes. Returns false if there is nothing to do now. The runner
    /// is then already deregistered, under the same lock, so the next body starts a new one.
    fn fill(&mut self) -> bool {
        let mut queue = lock(&self.queue);
        while self.lanes.len() < LANES
            && let Some(id) = queue.waiting.pop_front()
        {
            let Some(body) = queue.bodies.get_mut(&id) else { continue };
            let piece = body.pieces.pop_front().expect("a waiting body has a piece");
            let mut lane = Lane { id, md5: body.md5.clone(), len: piece.len(), piece };
            let taken = lane.md5.complete(&lane.piece);
            lane.piece.advance(taken);
            self.lanes.push(lane);
        }
        if !queue.should_run(self.lanes.len()) {
            for lane in &self.lanes {
                // No upload waits, because nothing is due.
                queue.leave_lane(lane);
            }
            queue.runners -= 1;
            self.ended = true;
        }
        !self.ended
    }
}

impl Drop for Runner {
    /// If it has not finished, the bodies that no other runner will hash get an error.
    fn drop(&mut self) {
        if self.ended {
            return;
        }
        let mut queue = lock(&self.queue);
        queue.runners -= 1;
        let mut ids: Vec<_> = self.lanes.iter().map(|lane| lane.id).collect();
        if queue.runners == 0 {
            ids.extend(queue.waiting.drain(..));
        }
        let _bodies: Vec<_> = ids.into_iter().filter_map(|id| queue.remove(id)).collect();
        drop(queue);
    }
}

/// Hashes the same number of blocks in every lane: as many as all of them have, up to [`RUN_MAX`].
fn step(lanes: &mut [Lane]) {
    let len = lanes.iter().map(|lane| lane.piece.len()).min().unwrap_or_default().min(RUN_MAX);
    let len = len - len % BLOCK;
    if lanes.len() < WORTHWHILE {
        for lane in lanes {
            lane.md5.take_blocks(&lane.piece[..len]);
            lane.piece.advance(len);
        }
        return;
    }
    let (mut states, runs): (Vec<_>, Vec<_>) =
        lanes.iter_mut().map(|lane| (&mut lane.md5.state, &lane.piece[..len])).unzip();
    lanes::take_blocks(&mut states, &runs);
    for lane in lanes {
        lane.md5.len += len as u64;
        lane.piece.advance(len);
    }
}

#[cfg(test)]
mod tests;
