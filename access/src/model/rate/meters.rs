//! Token buckets for requests and bytes. Each holds one second of its rate.
//!
//! A bucket can go into debt: by bytes, which wait instead of being rejected, and by what
//! other nodes have admitted. The debt is paid off before more is admitted, so a cluster keeps to
//! one budget on average.

use std::cmp::Reverse;
use std::collections::HashMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use coffer_types::Timestamp;
use serde::{Deserialize, Serialize};

use super::{EACH, Rate, RateRules, RateScope, RateSubject};
use crate::limiter::TokenBucket;

/// Requests are rejected while the caller's running transfers wait longer than this.
const BACKLOG_MAX: Duration = Duration::from_secs(2);
/// How long a caller is listed after being throttled.
const LISTED_FOR: Duration = Duration::from_mins(15);
/// With this many meters, further addresses share one.
const METERS_MAX: usize = 50_000;
/// The most callers in a report to other nodes.
const REPORTED_MAX: usize = 1_000;
/// The most callers that are listed as throttled.
const LISTED_MAX: usize = 100;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Counts {
    requests: u64,
    bytes: u64,
    rejected: u64,
    delayed_bytes: u64,
}

impl Counts {
    fn add(&mut self, more: Self) {
        self.requests += more.requests;
        self.bytes += more.bytes;
        self.rejected += more.rejected;
        self.delayed_bytes += more.delayed_bytes;
    }
}

/// What a caller has used on one node since its last report.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct RateUsage {
    subject: RateSubject,
    counts: Counts,
}

/// A caller who was throttled recently.
#[derive(Clone, Debug)]
pub struct Throttled {
    /// Who.
    pub subject: RateSubject,
    /// When it last happened.
    pub last: Timestamp,
    /// Requests that were rejected.
    pub rejected: u64,
    /// Bytes that had to wait.
    pub delayed_bytes: u64,
}

/// How long it takes until a bucket that holds one second of `rate` is out of debt, rounded up to
/// the milliseconds in which meters advance.
fn delay(bucket: TokenBucket, rate: u64) -> Duration {
    let millis = bucket.delay(rate, rate).as_nanos().div_ceil(1_000_000);
    Duration::from_millis(u64::try_from(millis).unwrap_or(u64::MAX))
}

#[derive(Debug, Default)]
struct Meter {
    rate: Rate,
    updated: Timestamp,
    requests: TokenBucket,
    bytes: TokenBucket,
    total: Counts,
    unreported: Counts,
    throttled: Option<Timestamp>,
}

impl Meter {
    fn advance(&mut self, now: Timestamp) {
        let millis = now.as_millis().saturating_sub(self.updated.as_millis());
        self.requests.refill(self.rate.requests, Duration::from_millis(millis));
        self.bytes.refill(self.rate.bytes, Duration::from_millis(millis));
        // Threads arrive slightly out of order. A larger step back is a change of the clock.
        if millis > 0 || now.plus(Duration::from_secs(1)) < self.updated {
            self.updated = now;
        }
        if self.throttled.take_if(|last| last.plus(LISTED_FOR) < now).is_some() {
            self.total = Counts::default();
        }
    }

    fn fill(&mut self, counts: Counts) {
        self.requests = self.requests.minus(counts.requests);
        self.bytes = self.bytes.minus(counts.bytes);
        self.total.add(counts);
        if counts.rejected > 0 || counts.delayed_bytes > 0 {
            self.throttled = Some(self.updated);
        }
    }

    /// Counts what happened on this node.
    fn count(&mut self, counts: Counts) {
        self.fill(counts);
        self.unreported.add(counts);
    }

    fn admits(&self) -> bool {
        delay(self.requests.minus(1), self.rate.requests).is_zero()
            && delay(self.bytes, self.rate.bytes) <= BACKLOG_MAX
    }
}

#[derive(Debug, Default)]
struct State {
    meters: HashMap<RateSubject, Meter>,
    /// The second in which idle meters were last removed.
    swept: u64,
    rejected: u64,
}

impl State {
    /// The current meter of somebody who has a limit.
    fn meter(
        &mut self,
        rules: &RateRules,
        subject: &RateSubject,
        now: Timestamp,
    ) -> Option<&mut Meter> {
        let rate = rules.rate_of(subject)?;
        let meter = if self.meters.contains_key(subject) {
            self.meters.get_mut(subject)?
        } else {
            self.sweep(now);
            let mut key = subject.clone();
            // The numbers of keys, users and accounts are bounded already.
            if self.meters.len() >= METERS_MAX && key.scope == RateScope::Address {
                EACH.clone_into(&mut key.name);
            }
            self.meters.entry(key).or_default()
        };
        if meter.rate != rate {
            // What fitted a high rate would take a low one very long to refill.
            meter.requests = TokenBucket::default();
            meter.bytes = TokenBucket::default();
            meter.rate = rate;
        }
        meter.advance(now);
        Some(meter)
    }

    /// Removes the idle meters of a full table, at most once a second.
    fn sweep(&mut self, now: Timestamp) {
        if self.meters.len() >= METERS_MAX && self.swept != now.as_secs() {
            self.swept = now.as_secs();
            self.meters.retain(|_, meter| {
                meter.advance(now);
                !meter.requests.is_full() || !meter.bytes.is_full()
            });
        }
    }
}

/// The meters of one node.
#[derive(Debug, Default)]
pub(crate) struct Meters(Mutex<State>);

impl Meters {
    /// Counts a request against all subjects, or returns the first one that is at its limit. A
    /// rejected request costs nothing, so a throttled key does not use up its account's budget.
    pub(crate) fn admit(
        &self,
        rules: &RateRules,
        subjects: &[RateSubject],
        now: Timestamp,
    ) -> Result<(), RateSubject> {
        let mut state = self.lock();
        for subject in subjects {
            if let Some(meter) = state.meter(rules, subject, now).filter(|meter| !meter.admits()) {
                meter.count(Counts { rejected: 1, ..Counts::default() });
                state.rejected += 1;
                return Err(subject.clone());
            }
        }
        for subject in subjects {
            if let Some(meter) = state.meter(rules, subject, now) {
                meter.count(Counts { requests: 1, ..Counts::default() });
            }
        }
        Ok(())
    }

    /// Counts bytes, and returns how long they have to wait.
    pub(crate) fn charge(
        &self,
        rules: &RateRules,
        subjects: &[RateSubject],
        bytes: u64,
        now: Timestamp,
    ) -> Duration {
        let mut state = self.lock();
        let delays = subjects.iter().filter_map(|subject| {
            let meter = state.meter(rules, subject, now)?;
            let delay = delay(meter.bytes.minus(bytes), meter.rate.bytes);
            let delayed_bytes = if delay.is_zero() { 0 } else { bytes };
            meter.count(Counts { bytes, delayed_bytes, ..Counts::default() });
            Some(delay)
        });
        delays.max().unwrap_or_default()
    }

    /// What the busiest callers have used since the last call.
    pub(crate) fn take_usage(&self) -> Vec<RateUsage> {
        let mut usage = Vec::new();
        for (subject, meter) in &mut self.lock().meters {
            let counts = std::mem::take(&mut meter.unreported);
            if counts != Counts::default() {
                usage.push(RateUsage { subject: subject.clone(), counts });
            }
        }
        // A request weighs as much as 64 KiB.
        usage.sort_by_key(|it| Reverse(it.counts.requests + (it.counts.bytes >> 16)));
        usage.truncate(REPORTED_MAX);
        usage
    }

    /// Counts what another node reports.
    pub(crate) fn add_usage(&self, rules: &RateRules, usage: &[RateUsage], now: Timestamp) {
        let mut state = self.lock();
        for RateUsage { subject, counts } in usage {
            if let Some(meter) = state.meter(rules, subject, now) {
                meter.fill(*counts);
            }
        }
    }

    /// Most recent first.
    pub(crate) fn throttled(&self, now: Timestamp) -> Vec<Throttled> {
        let mut all = Vec::new();
        for (subject, meter) in &mut self.lock().meters {
            meter.advance(now);
            if let Some(last) = meter.throttled {
                let Counts { rejected, delayed_bytes, .. } = meter.total;
                all.push(Throttled { subject: subject.clone(), last, rejected, delayed_bytes });
            }
        }
        all.sort_by_key(|it| Reverse(it.last));
        all.truncate(LISTED_MAX);
        all
    }

    pub(crate) fn rejected(&self) -> u64 {
        self.lock().rejected
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests;
