//! Counts requests in fixed windows, each of which begins with a key's first request.
//!
//! A token bucket would admit up to twice the limit in one period, and has no single reset time for
//! `X-RateLimit-Reset`.

use std::hash::Hash;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use lru::LruCache;

#[derive(Clone, Copy, Debug)]
pub(crate) struct Quota {
    pub(crate) limit: u32,
    pub(crate) period: Duration,
}

/// A key's window after a request.
#[derive(Clone, Copy, Debug)]
pub(super) struct Decision {
    pub(super) is_allowed: bool,
    pub(super) used: u32,
    pub(super) resets_in: Duration,
}

struct Window {
    ends: Duration,
    used: u32,
}

/// Beyond its capacity, it forgets the key that has been idle longest.
pub(super) struct Windows<K: Hash + Eq> {
    capacity: usize,
    open: Mutex<LruCache<K, Window>>,
}

impl<K: Hash + Eq> Windows<K> {
    pub(super) fn new(capacity: usize) -> Self {
        // A bounded `LruCache` would allocate its whole table now.
        Self { capacity, open: Mutex::new(LruCache::unbounded()) }
    }

    /// Counts a request, unless the quota is used up. `now` is a monotonic time.
    pub(super) fn count(&self, key: K, quota: Quota, now: Duration) -> Decision {
        let mut open = self.open.lock().unwrap_or_else(PoisonError::into_inner);
        let fresh = || Window { ends: now + quota.period, used: 0 };
        let window = open.get_or_insert_mut(key, fresh);
        if window.ends <= now {
            *window = fresh();
        }
        let is_allowed = window.used < quota.limit;
        window.used += u32::from(is_allowed);
        let decision =
            Decision { is_allowed, used: window.used, resets_in: window.ends.saturating_sub(now) };
        if open.len() > self.capacity {
            open.pop_lru();
        }
        decision
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const QUOTA: Quota = Quota { limit: 2, period: Duration::from_mins(1) };

    #[test]
    fn the_quota_returns_only_when_the_window_ends() {
        let windows = Windows::new(10);
        let at = |seconds| windows.count("key", QUOTA, Duration::from_secs(seconds));
        assert_eq!(
            [10, 40, 69, 70, 71, 72].map(|time| at(time).is_allowed),
            [true, true, false, true, true, false]
        );
        assert_eq!(at(100).resets_in, Duration::from_secs(30));
    }

    #[test]
    fn idle_keys_are_forgotten_first() {
        let windows = Windows::new(2);
        let used = ["busy", "idle", "busy", "new", "busy", "idle"]
            .map(|key| windows.count(key, QUOTA, Duration::ZERO).used);
        assert_eq!(used, [1, 1, 2, 1, 2, 1]);
    }
}
