//! Slows writers down on a drive whose free space has to come from compaction.
//!
//! The allowed rate falls with the square of the free segments, so it settles where it equals the
//! rate at which compaction frees them, without measuring either. At 8 free segments, writers get two
//! a second; at 2, one in eight seconds; at none, they wait. If compaction finds nothing to free,
//! the rate stays at [`RESTING_RATE`] until the drive is full and rejects writes.
//!
//! Packs are written in order to free space, so they have a queue of their own, and a higher rate.

use std::pin::pin;
use std::sync::Mutex;
use std::time::Duration;

use futures::future::select;

use super::SegmentPool;
use crate::planted::PlantedBug;
use crate::sync::lock;

/// With fewer free segments, writers are limited, and compaction frees all it can.
const SCARCE_SEGMENTS: u64 = 32;
/// These are not counted as free: both upload lanes and compaction may each open one at any time.
const SPARE_SEGMENTS: u64 = 3;
/// The least segments per second while compaction rests. Garbage reaches it only after a few seconds,
/// and this rate leaves space for that long, but does not drag out filling a drive.
const RESTING_RATE: u64 = 2;
/// Replacing an object or writing a pack makes garbage, which reaches compaction within this time.
const GARBAGE_DELAY: Duration = Duration::from_secs(3);
/// Repacking writes up to seven bytes for each that it frees.
const PACKING_FACTOR: u64 = 8;
/// How often a waiting writer looks at the rate again.
const TICK: Duration = Duration::from_millis(10);
/// No write waits longer. Another node gives up on a shard after twice this time.
const WAIT_MAX: Duration = Duration::from_secs(10);

/// What the compaction of a drive is doing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Compaction {
    /// It does not run, or its last step has failed.
    #[default]
    Stopped,
    /// It has found nothing to free.
    Resting,
    /// It is freeing segments.
    Working,
}

#[derive(Debug, Default)]
pub(super) struct Backpressure {
    signals: Mutex<Signals>,
    normal: Queue,
    urgent: Queue,
}

/// Writers get its lock in the order of their arrival.
type Queue = tokio::sync::Mutex<Debt>;

#[derive(Debug, Default)]
struct Signals {
    compaction: Compaction,
    /// Until then, compaction counts as working although it rests.
    garbage_due: Duration,
    /// As of the last step of compaction.
    reclaimable: u64,
    is_space_wanted: bool,
    /// Free bytes that shards may not take.
    headroom: u64,
    delayed_writes: u64,
}

/// The bytes that were admitted ahead of the rate.
#[derive(Debug, Default)]
struct Debt {
    bytes: u64,
    as_of: Duration,
}

impl Debt {
    fn repay(&mut self, rate: u64, now: Duration) {
        let repaid = now.saturating_sub(self.as_of).as_micros() * u128::from(rate) / 1_000_000;
        self.bytes = self.bytes.saturating_sub(u64::try_from(repaid).unwrap_or(u64::MAX));
        self.as_of = now;
    }
}

impl Signals {
    /// The bytes above the point where writers wait; `None` if space is not scarce.
    fn scarce_room(&self, room: u64, segment_len: u64) -> Option<u64> {
        let free = room.saturating_sub(self.headroom + SPARE_SEGMENTS * segment_len);
        (free < SCARCE_SEGMENTS * segment_len).then_some(free)
    }

    fn expects_garbage(&self, now: Duration) -> bool {
        self.compaction == Compaction::Resting && now < self.garbage_due
    }

    /// The bytes per second that writers get; `None` if there is no limit.
    fn rates(&self, free: u64, segment_len: u64, now: Duration) -> Option<Rates> {
        let rate = free / SCARCE_SEGMENTS * (free / segment_len);
        let normal = match self.compaction {
            Compaction::Stopped => return None,
            Compaction::Resting if !self.expects_garbage(now) => {
                rate.max(RESTING_RATE * segment_len)
            }
            Compaction::Resting | Compaction::Working => rate,
        };
        // The spare segments last until the garbage of such writes arrives.
        Some(Rates { normal, urgent: (PACKING_FACTOR * rate).max(segment_len / 2) })
    }
}

#[derive(Clone, Copy)]
struct Rates {
    normal: u64,
    urgent: u64,
}

impl SegmentPool {
    /// Waits until this many bytes of new data may be written.
    pub(crate) async fn wait_for_space(&self, bytes: usize) {
        self.wait_in(&self.backpressure.normal, |rates| rates.normal, bytes).await;
    }

    /// The same for bytes that will turn others into garbage.
    pub(crate) async fn wait_to_free_space(&self, bytes: usize) {
        self.wait_in(&self.backpressure.urgent, |rates| rates.urgent, bytes).await;
        self.expect_garbage();
    }

    pub(crate) fn slows_writers(&self) -> bool {
        self.write_rates().is_some()
    }

    async fn wait_in(&self, queue: &Queue, rate: fn(Rates) -> u64, bytes: usize) {
        if self.slows_writers() && !self.planted.is(PlantedBug::WritersNotSlowed) {
            // Boxed, so that the futures of writes stay small.
            Box::pin(async {
                let turn = pin!(self.take_turn(queue, rate, bytes));
                select(turn, self.world.runtime.sleep(WAIT_MAX)).await;
            })
            .await;
        }
    }

    async fn take_turn(&self, queue: &Queue, rate: fn(Rates) -> u64, bytes: usize) {
        let arrived = self.world.clock.monotonic();
        let mut debt = queue.lock().await;
        while let Some(rate) = self.write_rates().map(rate) {
            debt.repay(rate, self.world.clock.monotonic());
            // Two ticks' worth may be owed, so that a sleep that ends late loses no throughput.
            if debt.bytes < rate / 50 {
                debt.bytes += bytes as u64;
                break;
            }
            self.world.runtime.sleep(TICK).await;
        }
        if self.world.clock.monotonic().saturating_sub(arrived) >= TICK {
            lock(&self.backpressure.signals).delayed_writes += 1;
        }
    }

    fn write_rates(&self) -> Option<Rates> {
        let room = self.room();
        let signals = lock(&self.backpressure.signals);
        let free = signals.scarce_room(room, self.segment_len)?;
        signals.rates(free, self.segment_len, self.world.clock.monotonic())
    }

    fn expect_garbage(&self) {
        if self.is_space_wanted() {
            let due = self.world.clock.monotonic() + GARBAGE_DELAY;
            lock(&self.backpressure.signals).garbage_due = due;
        }
    }

    /// Whether writers are held back for garbage that has not reached compaction yet.
    pub(crate) fn expects_garbage(&self) -> bool {
        lock(&self.backpressure.signals).expects_garbage(self.world.clock.monotonic())
    }

    /// Whether compaction should free all it can, because writers or repairs are short of space.
    pub(crate) fn is_space_wanted(&self) -> bool {
        let may_begin_early = self.state().space.may_compact_early();
        let room = self.room();
        let signals = lock(&self.backpressure.signals);
        let is_scarce = may_begin_early && signals.scarce_room(room, self.segment_len).is_some();
        // After an error, only a drive that is really full is worth another attempt.
        signals.is_space_wanted || (is_scarce && signals.compaction != Compaction::Stopped)
    }

    /// Says whether something waits for space here, although the drive itself still has some.
    pub(crate) fn set_space_wanted(&self, is_wanted: bool) {
        lock(&self.backpressure.signals).is_space_wanted = is_wanted;
    }

    /// Sets how much of [`Self::room`] shards may not take.
    pub(crate) fn set_headroom(&self, bytes: u64) {
        lock(&self.backpressure.signals).headroom = bytes;
    }

    /// The bytes that compaction adds to [`Self::room`] once they are needed.
    pub(crate) fn reclaimable(&self) -> u64 {
        let emptied = lock(&self.backpressure.signals).reclaimable;
        self.state().space.gain_from(emptied)
    }

    pub(crate) fn set_reclaimable(&self, bytes: u64) {
        lock(&self.backpressure.signals).reclaimable = bytes;
    }

    pub(crate) fn set_compaction(&self, compaction: Compaction) {
        lock(&self.backpressure.signals).compaction = compaction;
        if compaction == Compaction::Working {
            // The writers that it has made room for may be replacing objects.
            self.expect_garbage();
        }
    }

    /// How many writes have waited for space since the drive was opened.
    pub(crate) fn delayed_writes(&self) -> u64 {
        lock(&self.backpressure.signals).delayed_writes
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SEGMENT: u64 = 32 << 20;

    fn rate(signals: &Signals, free_segments: u64) -> Option<u64> {
        let room = (free_segments + SPARE_SEGMENTS) * SEGMENT;
        Some(signals.rates(signals.scarce_room(room, SEGMENT)?, SEGMENT, Duration::ZERO)?.normal)
    }

    #[test]
    fn the_rate_falls_to_zero_while_compaction_works() {
        let working = Signals { compaction: Compaction::Working, ..Signals::default() };
        let rates = [32, 8, 2, 0].map(|free| rate(&working, free));
        assert_eq!(rates, [None, Some(2 * SEGMENT), Some(SEGMENT / 8), Some(0)]);
        assert_eq!(rate(&Signals { headroom: 30 * SEGMENT, ..working }, 32), Some(SEGMENT / 8));
    }

    #[test]
    fn only_packs_are_written_into_the_spare_segments_while_garbage_is_due() {
        let compaction = Compaction::Resting;
        let signals = Signals { compaction, garbage_due: GARBAGE_DELAY, ..Signals::default() };
        let rates = signals.rates(0, SEGMENT, Duration::ZERO).expect("a limit");
        assert_eq!((rates.normal, rates.urgent), (0, SEGMENT / 2));
    }

    #[test]
    fn without_work_for_compaction_writers_never_stop() {
        let resting = Signals { compaction: Compaction::Resting, ..Signals::default() };
        assert_eq!(rate(&resting, 0), Some(2 * SEGMENT));
        assert_eq!(rate(&Signals { compaction: Compaction::Stopped, ..resting }, 0), None);
    }
}
