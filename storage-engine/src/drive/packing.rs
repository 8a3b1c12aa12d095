//! Decides when small objects are packed: copied out of retired log segments, where their commands
//! and the padding of batches still lie between them.
//!
//! For objects of 1 KiB that is a quarter of the segment, just too little for ordinary compaction.
//! Packing is never urgent, so it takes one segment at a time while little is written. The copies
//! go to bulk segments, so no shard is packed twice.

use std::time::Duration;

use super::space::{self, SegmentUse};
use crate::limits::Limits;

/// The log is quiet if it gets fewer records than this between two turns.
const QUIET_RECORDS: u64 = 1_000;
/// The pause after a turn is at least this many times as long as the turn took.
const PAUSE_FACTOR: u32 = 10;

/// The schedule of packing on one drive.
#[derive(Debug)]
pub(super) struct Packing {
    period: Duration,
    next_turn: Duration,
    /// The log's durable sequence at the last turn.
    sequence: u64,
    /// Whether the last quiet turn found a segment to pack.
    is_under_way: bool,
}

impl Packing {
    pub(super) fn new(limits: &Limits, now: Duration, sequence: u64) -> Self {
        let period = limits.trim_after;
        Self { period, next_turn: now + period, sequence, is_under_way: false }
    }

    /// Whether a turn is due, and the log was quiet since the last one.
    pub(super) fn take_turn(&mut self, now: Duration, sequence: u64) -> bool {
        if now < self.next_turn {
            return false;
        }
        self.next_turn = now + self.period;
        sequence < std::mem::replace(&mut self.sequence, sequence) + QUIET_RECORDS
    }

    /// The log segment to pack next. The first copy may open a bulk segment, so packing starts only
    /// when it will free more than that.
    pub(super) fn choose(
        &mut self,
        log_segments: &[SegmentUse],
        limits: &Limits,
    ) -> Option<SegmentUse> {
        let sparse = log_segments
            .iter()
            .filter(|segment| segment.closed && space::is_worth_copying(segment, limits));
        let gain: u64 = sparse.clone().map(|segment| space::dead(segment, limits)).sum();
        let sparsest = sparse.max_by_key(|segment| space::dead(segment, limits));
        let chosen = sparsest.filter(|_| self.is_under_way || gain > limits.segment_len);
        self.is_under_way = chosen.is_some();
        chosen.copied()
    }

    /// Delays the next turn after a slow one, so that reads keep most of the drive and the CPU.
    pub(super) fn end_turn(&mut self, started: Duration, now: Duration) {
        self.next_turn = self.next_turn.max(now + now.saturating_sub(started) * PAUSE_FACTOR);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A retired log segment that is full of objects of this size, with 476 further bytes each.
    fn filled_with(size: u64) -> SegmentUse {
        let live_records = (64 << 20) / (size + 476);
        SegmentUse {
            segment: 1,
            generation: 1,
            len: 64 << 20,
            live_bytes: live_records * size,
            live_records,
            closed: true,
            durably_empty: false,
        }
    }

    #[test]
    fn packing_starts_when_it_frees_a_segment_and_then_finishes() {
        let limits = Limits::for_drive(1 << 38);
        let mut packing = Packing::new(&limits, Duration::ZERO, 0);
        let sparse = filled_with(1_024);
        assert_eq!(packing.choose(&[filled_with(4_096); 50], &limits), None);
        assert_eq!(packing.choose(&[SegmentUse { closed: false, ..sparse }; 50], &limits), None);
        assert_eq!(packing.choose(&[sparse; 3], &limits), None);
        assert_eq!(packing.choose(&[sparse; 6], &limits), Some(sparse));
        assert_eq!(packing.choose(&[sparse], &limits), Some(sparse));
        assert_eq!(packing.choose(&[], &limits), None);
        assert_eq!(packing.choose(&[sparse], &limits), None);
    }

    #[test]
    fn turns_wait_for_a_quiet_log_and_pause_after_slow_copies() {
        let at = Duration::from_secs;
        let mut packing = Packing::new(&Limits::for_drive(1 << 38), at(0), 0);
        assert!(!packing.take_turn(at(14), 0), "too early");
        assert!(!packing.take_turn(at(15), 5_000), "busy");
        assert!(packing.take_turn(at(30), 5_010));
        packing.end_turn(at(30), at(35));
        assert!(!packing.take_turn(at(84), 5_010), "still pausing");
        assert!(packing.take_turn(at(85), 5_010));
    }
}
