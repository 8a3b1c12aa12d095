//! Wrong passwords: how many are let through for one name from one address.

use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use super::token::half_of_hash;
use crate::model::client::network;

/// Wrong attempts within [`WINDOW`] that are answered.
const ATTEMPTS_MAX: u32 = 10;
/// Counted from the first one.
const WINDOW: Duration = Duration::from_mins(1);
/// Names and addresses that are remembered. More than `Hashing` can refuse within [`WINDOW`].
const PAIRS_MAX: usize = 16_384;

/// Counts attempts.
#[derive(Debug)]
pub(crate) struct Throttle {
    counts: Mutex<HashMap<Attempt, Count>>,
    limit: u32,
}

impl Default for Throttle {
    fn default() -> Self {
        Self::with_limit(ATTEMPTS_MAX)
    }
}

/// A name that was tried from an address.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Attempt {
    address: IpAddr,
    /// Half of a hash of the name in lower case: names may be long, and may be passwords that were
    /// typed into the wrong field.
    name: [u8; 16],
}

#[derive(Clone, Copy, Debug)]
struct Count {
    attempts: u32,
    since: Duration,
}

impl Throttle {
    /// Allows `limit` wrong attempts a minute for each name and address.
    pub(crate) fn with_limit(limit: u32) -> Self {
        Self { counts: Mutex::default(), limit }
    }

    /// Counts an attempt before its password is looked at, so that many at once do not slip
    /// through. `now` is monotonic. An error says after how long to try again.
    pub(crate) fn begin(
        &self,
        address: IpAddr,
        name: &str,
        now: Duration,
    ) -> Result<Attempt, Duration> {
        let attempt =
            Attempt { address: network(address), name: half_of_hash(&name.to_lowercase()) };
        let mut counts = self.counts();
        if !counts.contains_key(&attempt) && counts.len() >= PAIRS_MAX {
            make_room(&mut counts, now);
        }
        let count = counts.entry(attempt).or_insert(Count { attempts: 0, since: now });
        if is_past(count, now) {
            *count = Count { attempts: 0, since: now };
        }
        if count.attempts >= self.limit {
            return Err((count.since + WINDOW).saturating_sub(now));
        }
        count.attempts += 1;
        Ok(attempt)
    }

    /// Takes an attempt back that was not wrong.
    pub(crate) fn take_back(&self, attempt: Attempt) {
        let mut counts = self.counts();
        if let Some(count) = counts.get_mut(&attempt) {
            count.attempts = count.attempts.saturating_sub(1);
            if count.attempts == 0 {
                counts.remove(&attempt);
            }
        }
    }

    /// Counts stay usable even if a thread panicked while it changed them.
    fn counts(&self) -> MutexGuard<'_, HashMap<Attempt, Count>> {
        self.counts.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn is_past(count: &Count, now: Duration) -> bool {
    now.saturating_sub(count.since) >= WINDOW
}

/// Forgets what is past, and if that is nothing, the oldest count.
fn make_room(counts: &mut HashMap<Attempt, Count>, now: Duration) {
    counts.retain(|_, count| !is_past(count, now));
    if counts.len() >= PAIRS_MAX
        && let Some(oldest) = counts.iter().min_by_key(|(_, count)| count.since).map(|(at, _)| *at)
    {
        counts.remove(&oldest);
    }
}

#[cfg(test)]
mod tests {
    use std::net::Ipv6Addr;

    use super::*;

    const HERE: IpAddr = IpAddr::V6(Ipv6Addr::new(0x2001, 0xdb8, 0, 1, 0, 0, 0, 1));
    const BESIDE: IpAddr = IpAddr::V6(Ipv6Addr::new(0x2001, 0xdb8, 0, 1, 9, 9, 9, 9));
    const THERE: IpAddr = IpAddr::V6(Ipv6Addr::new(0x2001, 0xdb8, 0, 2, 0, 0, 0, 1));

    fn seconds(seconds: u64) -> Duration {
        Duration::from_secs(seconds)
    }

    #[test]
    fn the_eleventh_wrong_one_within_a_minute_waits() {
        let throttle = Throttle::default();
        for second in 0..10 {
            throttle.begin(HERE, "anna", seconds(second)).expect("one of ten");
        }
        assert_eq!(throttle.begin(BESIDE, "ANNA", seconds(20)), Err(seconds(40)));
        throttle.begin(THERE, "anna", seconds(20)).expect("another network");
        throttle.begin(HERE, "bob", seconds(20)).expect("another name");
        throttle.begin(HERE, "anna", seconds(60)).expect("a minute later");
    }

    #[test]
    fn right_ones_do_not_count() {
        let throttle = Throttle::default();
        for _ in 0..100 {
            let attempt = throttle.begin(HERE, "anna", seconds(0)).expect("nothing was wrong");
            throttle.take_back(attempt);
        }
        assert!(throttle.counts().is_empty());
    }

    #[test]
    fn memory_is_bounded_and_what_is_new_is_counted() {
        let throttle = Throttle::default();
        for name in 0..PAIRS_MAX {
            throttle.begin(HERE, &name.to_string(), seconds(u64::from(name > 0))).expect("first");
        }
        throttle.begin(HERE, "one more", seconds(2)).expect("first");
        assert_eq!(throttle.counts().len(), PAIRS_MAX);
        let oldest = Attempt { address: network(HERE), name: half_of_hash("0") };
        assert!(!throttle.counts().contains_key(&oldest));
        throttle.begin(HERE, "much later", seconds(100)).expect("first");
        assert_eq!(throttle.counts().len(), 1);
    }
}
