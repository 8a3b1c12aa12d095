//! When a lane flushes, and what it does with the result.
//!
//! ```text
//! write ─► pending group ─► flush ─► rows into the drive index ─► responses
//! ```
//!
//! A large group is flushed in the background without a request, while the lane writes the next one.
//! So the device works while a body still arrives, and groups grow when the device falls behind. A
//! small group is flushed on request, by the lane itself, which saves two thread wake-ups.
//!
//! Only one flush runs at a time, because the system reports a write error to only one of them. That
//! error may be about any page of the file, so it loses the pending group too.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::oneshot;

use super::{Lane, LaneKind, WHAT};
use crate::drive::shards::{Location, Move, Place, Scanned, ShardKey};
use crate::error::chain;
use crate::format::segment::Stream;
use crate::planted::PlantedBug;
use crate::ports::{DriveError, Unflushed, is_full};

/// How much may be written during a flush, before the lane waits for it.
const PENDING_MAX: u64 = 32 << 20;
/// The threshold for early flushes is multiplied by how many times longer than this the fastest flush
/// took. On a hard disk, one more flush costs more than a head start of a few MiB gains.
const FAST_FLUSH: Duration = Duration::from_millis(4);
const THRESHOLD_FACTOR_MAX: u32 = 8;

/// A fragment that is written and has no row yet.
pub(super) struct Entry {
    pub(super) key: ShardKey,
    pub(super) location: Location,
    /// Where compaction copied it from.
    pub(super) from: Option<Place>,
}

/// Writes to the open segment that become durable together.
#[derive(Default)]
pub(super) struct Group {
    pub(super) entries: Vec<Entry>,
    pub(super) bytes: u64,
    /// The offset after its last batch.
    pub(super) end: u64,
    pub(super) last_sequence: u64,
    /// Tells the writers of its fragments if they are lost.
    pub(super) outcome: Unflushed,
    waiters: Vec<oneshot::Sender<Result<(), DriveError>>>,
}

impl Group {
    fn finish(self, result: &Result<(), DriveError>) {
        if result.is_err() {
            self.outcome.lose();
        }
        for waiter in self.waiters {
            // The caller may have stopped waiting.
            let _ = waiter.send(result.clone());
        }
    }
}

/// A flush that runs in the background.
pub(super) struct Flushing {
    pub(super) group: Group,
    /// How long it took. Closed if the store ended before it began.
    pub(super) ended: oneshot::Receiver<io::Result<Duration>>,
}

impl Lane {
    /// Responds once everything that was written so far is durable and findable, or lost.
    pub(super) fn request_flush(&mut self, done: oneshot::Sender<Result<(), DriveError>>) {
        match &mut self.flushing {
            Some(flushing) if self.pending.entries.is_empty() => flushing.group.waiters.push(done),
            _ => self.pending.waiters.push(done),
        }
    }

    /// Begins the next flush if one is due. A requested one waits until the queue is empty, so that
    /// the writes in the queue share it.
    pub(super) async fn flush_if_due(&mut self, is_queue_empty: bool) -> Result<(), DriveError> {
        if self.pending.bytes >= PENDING_MAX {
            self.join_flush().await?;
        }
        if self.flushing.is_some() {
            return Ok(());
        }
        if self.pending.bytes >= early_threshold(self.write_back, self.fastest_flush) {
            self.flush_in_background();
        } else if is_queue_empty && !self.pending.waiters.is_empty() {
            self.flush().await?;
        }
        Ok(())
    }

    /// Responds to all flush requests, before the lane ends.
    pub(super) async fn flush_requested(&mut self) -> Result<(), DriveError> {
        if self.pending.waiters.is_empty() { self.join_flush().await } else { self.flush().await }
    }

    /// Makes everything in the open segment durable, then findable.
    pub(super) async fn flush(&mut self) -> Result<(), DriveError> {
        self.join_flush().await?;
        let group = std::mem::take(&mut self.pending);
        let health = self.check_health();
        if health.is_err() || group.entries.is_empty() {
            group.finish(&health);
            return health;
        }
        let synced = self.sync_job()();
        self.complete(group, synced).await
    }

    fn flush_in_background(&mut self) {
        let group = std::mem::take(&mut self.pending);
        if let failed @ Err(_) = self.check_health() {
            return group.finish(&failed);
        }
        let sync = self.sync_job();
        let (done, ended) = oneshot::channel();
        // The lane may have abandoned the segment by then.
        let work = move || drop(done.send(sync()));
        self.world.runtime.spawn_blocking("write-back", Box::new(work));
        self.flushing = Some(Flushing { group, ended });
    }

    /// A blocking call that flushes the open segment, and returns how long that took.
    fn sync_job(&self) -> impl FnOnce() -> io::Result<Duration> + use<> {
        let open = self.open.as_ref().expect("what is unflushed lies in the open segment");
        let file = Arc::clone(&open.segment.file);
        let pool = Arc::clone(&self.pool);
        let clock = Arc::clone(&self.world.clock);
        move || {
            let began = clock.monotonic();
            pool.timed(|| file.sync_data()).inspect_err(|error| {
                // The other drives must not wait for the lane to learn of it.
                if pool.is_one_of_many() && !is_full(error) {
                    pool.health().fail_in(WHAT, error);
                }
            })?;
            Ok(clock.monotonic().saturating_sub(began))
        }
    }

    async fn join_flush(&mut self) -> Result<(), DriveError> {
        let Some(flushing) = &mut self.flushing else { return Ok(()) };
        let synced = (&mut flushing.ended).await.ok();
        self.flush_ended(synced).await
    }

    /// Takes the result of the background flush. Without one, the lane flushes by itself.
    pub(super) async fn flush_ended(
        &mut self,
        synced: Option<io::Result<Duration>>,
    ) -> Result<(), DriveError> {
        let Flushing { group, .. } = self.flushing.take().expect("a flush was running");
        let mut synced = synced.unwrap_or_else(|| self.sync_job()());
        if self.pool.planted().is(PlantedBug::SwallowedFlushError) {
            synced = Ok(Duration::ZERO);
        }
        self.complete(group, synced).await
    }

    async fn complete(
        &mut self,
        mut group: Group,
        synced: io::Result<Duration>,
    ) -> Result<(), DriveError> {
        let result = match synced {
            Ok(took) => {
                self.fastest_flush = Some(self.fastest_flush.map_or(took, |it| it.min(took)));
                self.world.runtime.pause().await;
                self.insert(&mut group).inspect_err(|error| self.lose_unflushed(error))
            }
            Err(error) => Err(self.write_failed(&error)),
        };
        group.finish(&result);
        result
    }

    /// Drops everything that has no row yet, and tells its writers.
    pub(super) fn lose_unflushed(&mut self, error: &DriveError) {
        let failed = Err(error.clone());
        if let Some(flushing) = self.flushing.take() {
            flushing.group.finish(&failed);
        }
        std::mem::take(&mut self.pending).finish(&failed);
    }

    /// Makes a durable group findable.
    fn insert(&mut self, group: &mut Group) -> Result<(), DriveError> {
        let open = self.open.as_mut().expect("a segment stays open until it is flushed");
        open.durable = group.last_sequence;
        let header = open.segment.header;
        let to = Scanned {
            segment: header.segment,
            generation: header.generation.counter,
            stream: Stream::Bulk,
            end: group.end,
        };
        let entries = group.entries.drain(..);
        let inserted = match self.kind {
            LaneKind::Uploads => {
                let rows: Vec<_> = entries.map(|it| (it.key, it.location)).collect();
                self.shards.replace(&to, &rows)
            }
            LaneKind::Copies => {
                let moves: Vec<_> = entries
                    .filter_map(|it| Some(Move { key: it.key, from: it.from?, to: it.location }))
                    .collect();
                self.shards.relocate(&to, &moves).map(|_| ())
            }
        };
        inserted.map_err(|error| self.fail(&chain(&error)))
    }
}

/// The pending bytes from which a flush begins without a request.
fn early_threshold(write_back: u64, fastest_flush: Option<Duration>) -> u64 {
    let factor = fastest_flush.unwrap_or_default().as_micros() / FAST_FLUSH.as_micros();
    let factor = u32::try_from(factor).unwrap_or(u32::MAX).clamp(1, THRESHOLD_FACTOR_MAX);
    write_back.saturating_mul(factor.into()).max(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slow_devices_get_fewer_early_flushes() {
        let mib = |millis| early_threshold(1 << 20, Some(Duration::from_millis(millis))) >> 20;
        assert_eq!([0, 7, 20, 5_000].map(mib), [1, 1, 5, 8]);
        assert_eq!(early_threshold(1 << 20, None), 1 << 20);
    }
}
