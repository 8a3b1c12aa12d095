//! Log time: the clock that measures how long something has been kept.
//!
//! A system clock can be wrong, by years if a battery is empty. The dates that clients see follow
//! it all the same, but how long something is kept must not. So log time continues from the last
//! log time in the log, with the monotonic clock, and never runs backwards. At every start the
//! system clock moves it ahead by an hour at most, because nothing else knows how much time has
//! passed between two processes. So a wrong clock neither deletes anything at once nor keeps it for
//! years.
//!
//! In a cluster the leader's log time counts, and an election has the effect of a start.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use coffer_types::{Clock, Timestamp};

use crate::sync::lock;

/// How far the wall clock may move log time ahead of the monotonic clock.
const SLACK: Duration = Duration::from_hours(1);

/// The log time of a process.
#[derive(Debug)]
pub(crate) struct LogClock {
    clock: Arc<dyn Clock>,
    state: Mutex<State>,
}

#[derive(Debug)]
struct State {
    /// Log time when this began.
    start: Timestamp,
    /// The monotonic clock then.
    started_at: Duration,
    newest: Timestamp,
}

impl LogClock {
    /// Continues from the newest time of a log. A new log begins with the wall clock.
    pub(crate) fn behind(newest: Option<Timestamp>, clock: Arc<dyn Clock>) -> Self {
        let start = newest.unwrap_or_else(|| clock.wall());
        let state = State { start, started_at: clock.monotonic(), newest: start };
        Self { clock, state: Mutex::new(state) }
    }

    /// Continues from the time that a leader has given to a command, even if that is earlier.
    pub(crate) fn follow(&self, start: Timestamp) {
        *lock(&self.state) = State { start, started_at: self.clock.monotonic(), newest: start };
    }

    /// The time now.
    pub(crate) fn now(&self) -> Timestamp {
        let mut state = lock(&self.state);
        let least = state.start.plus(self.clock.monotonic().saturating_sub(state.started_at));
        state.newest = state.newest.max(self.clock.wall().clamp(least, least.plus(SLACK)));
        state.newest
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::drive::testing::TestWorld;

    const HOUR: u64 = 3_600_000;

    #[test]
    fn it_goes_on_whatever_the_clock_says() {
        let world = TestWorld::new();
        let start = world.ports.clock.wall();
        let time = LogClock::behind(None, Arc::clone(&world.ports.clock));
        assert_eq!(time.now(), start);
        let hours = |hours: u64| Timestamp::from_millis(start.as_millis() + hours * HOUR);
        for (jump, now) in [(0, 1), (10 * 365 * 24, 3), (-20 * 365 * 24, 3), (0, 4)] {
            world.move_clock(jump * i64::try_from(HOUR).expect("small"));
            world.runtime.advance(Duration::from_hours(1));
            assert_eq!(time.now(), hours(now), "after a jump by {jump} hours");
        }
    }

    #[test]
    fn a_start_goes_on_from_the_log_and_believes_an_hour() {
        let world = TestWorld::new();
        let wall = world.ports.clock.wall().as_millis();
        let behind = |newest: u64| {
            let newest = Some(Timestamp::from_millis(newest));
            LogClock::behind(newest, Arc::clone(&world.ports.clock)).now().as_millis()
        };
        assert_eq!(behind(wall - HOUR / 2), wall);
        assert_eq!(behind(wall - 30 * HOUR), wall - 29 * HOUR);
        assert_eq!(behind(wall + 30 * HOUR), wall + 30 * HOUR);
    }
}
