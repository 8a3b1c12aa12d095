//! Slows writers down while a checkpoint falls behind, so that they never have to wait for its end.
//!
//! Commands are spaced by an interval that grows with the overlay: from nothing at an eighth of
//! [`Limits::overlay_max`], over a millisecond halfway, to [`INTERVAL_MAX`] near a third of it. The rest
//! is for the overlay that is being written, and for more writers than [`DELAY_MAX`] can hold back.

use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use coffer_types::Clock;

use crate::limits::Limits;
use crate::sync::lock;

/// In microseconds.
const INTERVAL_HALFWAY: u64 = 1_000;
const INTERVAL_MAX: u64 = 25_000;
/// No command waits longer, however many writers there are.
const DELAY_MAX: Duration = Duration::from_secs(1);
/// Each checkpoint ends the delays for a moment, so the status shows them for this long.
const SHOWN_FOR: Duration = Duration::from_secs(10);

#[derive(Debug, Default)]
pub(crate) struct Throttle {
    /// In microseconds.
    interval: AtomicU64,
    schedule: Mutex<Schedule>,
}

#[derive(Debug, Default)]
struct Schedule {
    next_turn: Duration,
    shown_until: Duration,
    delayed: u64,
}

impl Throttle {
    /// Adjusts it to the bytes of the largest overlay that waits behind a running checkpoint.
    pub(super) fn adjust(&self, waiting: usize, limits: &Limits) {
        let used =
            waiting.saturating_sub(limits.checkpoint_bytes.max(limits.overlay_max / 8)) as u64;
        let left = (limits.overlay_max / 3).saturating_sub(waiting).max(1) as u64;
        let interval = (INTERVAL_HALFWAY * used / left).saturating_mul(used) / left;
        self.interval.store(interval.min(INTERVAL_MAX), Ordering::Relaxed);
    }

    pub(super) fn release(&self) {
        self.interval.store(0, Ordering::Relaxed);
    }

    /// Takes the next turn, and returns how long to wait for it.
    pub(super) fn take_turn(&self, clock: &dyn Clock) -> Option<Duration> {
        let interval = Duration::from_micros(self.interval.load(Ordering::Relaxed));
        (!interval.is_zero())
            .then(|| lock(&self.schedule).take_turn(clock.monotonic(), interval))?
    }

    /// Whether a command was delayed lately.
    pub(crate) fn is_active(&self, now: Duration) -> bool {
        now < lock(&self.schedule).shown_until
    }

    /// The number of delayed commands since the start.
    pub(crate) fn delayed(&self) -> u64 {
        lock(&self.schedule).delayed
    }
}

impl Schedule {
    fn take_turn(&mut self, now: Duration, interval: Duration) -> Option<Duration> {
        let delay = self.next_turn.saturating_sub(now).min(DELAY_MAX);
        self.next_turn = now + delay + interval;
        // Timers are no finer than this. Shorter delays add up until they reach it.
        (delay >= Duration::from_millis(1)).then(|| {
            self.delayed += 1;
            self.shown_until = now + SHOWN_FOR;
            delay
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_checkpoint_of_five_minutes_never_stops_64_writers() {
        let (limits, throttle) = (Limits::for_drive(1 << 40), Throttle::default());
        let (mut writers, mut waiting) = ([Duration::ZERO; 64], 0);
        while let Some(now) = writers.iter_mut().min().filter(|now| **now < Duration::from_mins(5))
        {
            throttle.adjust(waiting, &limits);
            let interval = Duration::from_micros(throttle.interval.load(Ordering::Relaxed));
            let delay = lock(&throttle.schedule).take_turn(*now, interval);
            assert!(delay.is_none() || waiting > limits.checkpoint_bytes);
            assert!(delay <= Some(DELAY_MAX));
            *now += delay.unwrap_or_default() + Duration::from_millis(5);
            waiting += 500;
        }
        assert!(waiting < limits.overlay_max / 2, "{waiting}");
        assert!(throttle.is_active(Duration::from_mins(5)));
        assert!(!throttle.is_active(Duration::from_mins(6)));
    }
}
