//! Detects when a drive is idle, so that optional work does not compete with requests.

use std::time::Duration;

/// How long a drive has to be quiet.
pub(super) const WINDOW: Duration = Duration::from_secs(1);
/// Operations in a window that still count as quiet: few stores are ever completely silent.
const OPERATIONS_MAX: u64 = 20;

/// Watches a count of operations. A drive becomes idle after a quiet window, and busy at once.
#[derive(Debug, Default)]
pub(super) struct IdleDetector {
    window: Option<Sample>,
    is_idle: bool,
}

#[derive(Clone, Copy, Debug)]
struct Sample {
    at: Duration,
    operations: u64,
}

impl IdleDetector {
    /// Takes the current count, and returns whether the drive is idle.
    pub(super) fn observe(&mut self, now: Duration, operations: u64) -> bool {
        let sample = Sample { at: now, operations };
        let start = self.window.get_or_insert(sample);
        let is_busy = operations.abs_diff(start.operations) > OPERATIONS_MAX;
        if is_busy || now >= start.at + WINDOW {
            *start = sample;
            self.is_idle = !is_busy;
        }
        self.is_idle
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_drive_is_idle_after_a_quiet_window_and_busy_at_once() {
        let mut detector = IdleDetector::default();
        let mut is_idle = |millis, count| detector.observe(Duration::from_millis(millis), count);
        assert!(!is_idle(5_000, 0), "nothing is known yet");
        assert!(is_idle(6_000, 15));
        assert!(is_idle(7_000, 30), "a trickle does not add up");
        assert!(!is_idle(7_001, 100));
        assert!(!is_idle(8_000, 100));
        assert!(is_idle(8_001, 100));
    }
}
