//! A token bucket that can go into debt.

use std::time::Duration;

const NANOS_PER_SECOND: u128 = 1_000_000_000;

/// The tokens that were taken from a bucket and have not been refilled. The default is a full
/// bucket. Rates are in tokens per second, and 0 is unlimited.
#[derive(Clone, Copy, Debug, Default)]
pub struct TokenBucket {
    /// In billionths of a token, so that each nanosecond refills a whole number.
    taken: u128,
}

impl TokenBucket {
    /// The bucket after taking these tokens, whether or not it has them.
    #[must_use]
    pub fn minus(self, tokens: u64) -> Self {
        Self { taken: self.taken.saturating_add(u128::from(tokens) * NANOS_PER_SECOND) }
    }

    /// Adds the tokens of the elapsed time.
    pub fn refill(&mut self, rate: u64, elapsed: Duration) {
        let refilled = u128::from(rate).saturating_mul(elapsed.as_nanos());
        self.taken = if rate == 0 { 0 } else { self.taken.saturating_sub(refilled) };
    }

    /// How long it takes until a bucket that holds `capacity` tokens is out of debt.
    pub fn delay(self, rate: u64, capacity: u64) -> Duration {
        let debt = self.taken.saturating_sub(u128::from(capacity) * NANOS_PER_SECOND);
        if rate == 0 || debt == 0 {
            return Duration::ZERO;
        }
        Duration::from_nanos(u64::try_from(debt.div_ceil(rate.into())).unwrap_or(u64::MAX))
    }

    pub(crate) fn is_full(self) -> bool {
        self.taken == 0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn debt_is_paid_off_at_the_rate() {
        let mut bucket = TokenBucket::default().minus(5);
        assert_eq!(bucket.delay(10, 5), Duration::ZERO);
        bucket = bucket.minus(3);
        assert_eq!(bucket.delay(10, 5), Duration::from_millis(300));
        bucket.refill(10, Duration::from_millis(250));
        assert_eq!(bucket.delay(10, 5), Duration::from_millis(50));
    }

    #[test]
    fn idle_time_saves_no_more_than_the_capacity() {
        let mut bucket = TokenBucket::default().minus(1);
        bucket.refill(10, Duration::from_hours(1));
        assert!(bucket.is_full());
        assert_eq!(bucket.minus(6).delay(10, 5), Duration::from_millis(100));
    }
}
