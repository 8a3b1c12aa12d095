//! The jumps of the system clock, and how old a stored date is in spite of them.
//!
//! Jumps divide a store's life into spans, within which the clock kept pace with real time. A date
//! is found in its span, and moved by the jumps that followed, except those that count as downtime:
//!
//! ```text
//! clock     2026 ──────┐ 2020 ── x ──┐ 2026 ──────┐ 16 h off ┌────── now
//! jump                 set back      ahead        downtime
//! age of x                       ├───┤ ├──────────┤ + 16 h + ├──────┤
//! ```

use std::fmt;
use std::time::Duration;

use coffer_types::Timestamp;
use serde::{Deserialize, Serialize};

/// A synchronized clock steps by less; request signatures tolerate this much.
const STEP_MAX: Duration = Duration::from_mins(15);
/// A stop of up to this length is not a jump.
const RESTART_MAX: Duration = Duration::from_hours(1);
/// A longer jump ahead is more likely a wrong clock than downtime, and never counts as elapsed.
const DOWNTIME_MAX: Duration = Duration::from_hours(30 * 24);
/// The time of operation in which an operator can correct the clock before a jump has any effect.
const PROBATION: Duration = Duration::from_hours(24);
/// For this much operation before and after a clock is set back, no jump ahead counts as downtime:
/// it may be the error or its correction.
const DISTRUST: Duration = Duration::from_hours(30 * 24);
/// Bounds the stored record, and the work for each date.
pub(crate) const JUMPS_MAX: usize = 512;

/// A change of the clock that the store has not measured as elapsed time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClockJump {
    /// What the clock showed before.
    pub from: Timestamp,
    /// What it showed afterwards.
    pub to: Timestamp,
    /// Whether the store ran meanwhile. If not, a jump ahead may be downtime.
    pub was_running: bool,
}

impl ClockJump {
    /// The jump between two readings; `None` if the difference is too small to be one.
    pub(crate) fn between(from: Timestamp, to: Timestamp, was_running: bool) -> Option<Self> {
        let jump = Self { from, to, was_running };
        let max = if was_running || jump.is_setback() { STEP_MAX } else { RESTART_MAX };
        (jump.length() > max).then_some(jump)
    }

    /// How far the clock has moved, in either direction.
    pub fn length(self) -> Duration {
        Duration::from_millis(self.from.as_millis().abs_diff(self.to.as_millis()))
    }

    /// The part of it that is new. If a store stops while it saves a jump, its log may end with
    /// the earlier date, and the next start finds that jump again. Counted twice, it would move
    /// dates by twice its length.
    fn after(self, previous: Self) -> Self {
        let is_repeated =
            !self.was_running && Self::between(previous.from, self.from, true).is_none();
        if is_repeated { Self { from: previous.to, ..self } } else { self }
    }

    pub(crate) fn is_setback(self) -> bool {
        self.to < self.from
    }

    /// Whether ordinary downtime cannot explain it.
    pub(crate) fn is_suspicious(self) -> bool {
        self.was_running || self.is_setback() || self.is_long()
    }

    /// Whether it is too long to ever count as downtime.
    pub(crate) fn is_long(self) -> bool {
        self.length() > DOWNTIME_MAX
    }

    /// Its length in words.
    pub(crate) fn length_text(self) -> String {
        let minutes = self.length().as_secs() / 60;
        match minutes / 60 {
            0..=1 => format!("{minutes} minutes"),
            hours @ 2..=47 => format!("{hours} hours"),
            hours => format!("{} days", hours / 24),
        }
    }
}

impl fmt::Display for ClockJump {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let direction = if self.is_setback() { "back" } else { "ahead" };
        write!(f, "the clock has jumped {} {direction}", self.length_text())
    }
}

/// The dates between two jumps.
#[derive(Clone, Copy, Debug)]
struct Span {
    start: Timestamp,
    end: Timestamp,
    /// The sum of the later jumps that are not downtime, in milliseconds.
    shift: i64,
    /// The later downtime that is still on probation.
    pending: Duration,
}

/// A jump, as it is judged at one moment.
#[derive(Clone, Copy, Debug)]
struct JudgedJump {
    /// As it is stored.
    recorded: ClockJump,
    /// Without the part that the jump before has recorded already.
    jump: ClockJump,
    /// The time of operation since.
    age: Duration,
    is_downtime: bool,
}

/// What the clock shows at one moment, and how it got there. Every timer that deletes asks this
/// instead of the clock.
#[derive(Clone, Debug)]
pub struct ClockHistory {
    now: Timestamp,
    /// Newest first.
    jumps: Vec<JudgedJump>,
    /// Newest first. The oldest starts at 0.
    spans: Vec<Span>,
}

impl ClockHistory {
    /// The history of a clock that has made these jumps, oldest first.
    pub fn new(jumps: &[ClockJump], now: Timestamp) -> Self {
        let jumps = judge(jumps, now);
        let mut spans = Vec::with_capacity(jumps.len() + 1);
        let mut span =
            Span { start: Timestamp::default(), end: now, shift: 0, pending: Duration::ZERO };
        for &JudgedJump { jump, age, is_downtime, .. } in &jumps {
            spans.push(Span { start: jump.to, ..span });
            span.end = jump.from;
            if !is_downtime {
                let millis = jump.to.as_millis().wrapping_sub(jump.from.as_millis());
                span.shift = span.shift.saturating_add(millis.cast_signed());
            } else if age < PROBATION {
                span.pending += jump.length();
            }
        }
        spans.push(span);
        Self { now, jumps, spans }
    }

    /// What the clock shows.
    pub fn now(&self) -> Timestamp {
        self.now
    }

    /// The date that has come even if the jumps of the last 24 hours were errors. For what is
    /// removed on a fixed date.
    pub fn confirmed(&self) -> Timestamp {
        self.on_probation().last().map_or(self.now, |it| it.jump.from.plus(it.age).min(self.now))
    }

    /// The date, by the present clock, from which to count a period that began on a stored date.
    pub fn counts_from(&self, date: Timestamp) -> Timestamp {
        self.corrected(date).plus(self.span_of(date).pending)
    }

    /// Whether a period has passed since a stored date.
    pub fn has_elapsed(&self, since: Timestamp, period: Duration) -> bool {
        self.counts_from(since).plus(period) <= self.now
    }

    /// Whether the period from one stored date to another has passed.
    pub fn has_ended(&self, start: Timestamp, end: Timestamp) -> bool {
        self.has_elapsed(start, end.since(start))
    }

    /// The newest jump of the last 24 hours of operation that an operator should know about.
    pub fn alert(&self) -> Option<ClockJump> {
        self.on_probation().map(|it| it.jump).find(|jump| jump.is_suspicious())
    }

    /// Like [`Self::counts_from`], as if all downtime had passed its probation. So the result does
    /// not move when it has, but must be compared with [`Self::confirmed`].
    pub(crate) fn corrected(&self, date: Timestamp) -> Timestamp {
        let span = self.span_of(date);
        let within = date.min(span.end.plus(STEP_MAX));
        let moved = Timestamp::from_millis(within.as_millis().saturating_add_signed(span.shift));
        // Nothing is older than the clock says, unless the clock has not even reached its date.
        if date <= self.now { moved.max(date) } else { moved }
    }

    /// The newest time that the clock was set back, if that is still on probation.
    pub(crate) fn recent_setback(&self) -> Option<ClockJump> {
        self.on_probation().map(|it| it.jump).find(|jump| jump.is_setback())
    }

    /// The jumps that still matter, oldest first. Downtime does not, once no setback can revoke it.
    pub(crate) fn relevant_jumps(&self) -> Vec<ClockJump> {
        let relevant = self.jumps.iter().filter(|it| !it.is_downtime || it.age <= DISTRUST);
        let mut jumps: Vec<_> = relevant.take(JUMPS_MAX).map(|it| it.recorded).collect();
        jumps.reverse();
        jumps
    }

    fn on_probation(&self) -> impl Iterator<Item = &JudgedJump> {
        self.jumps.iter().take_while(|it| it.age < PROBATION)
    }

    /// A date that the clock has shown twice counts as the later one. One that it has skipped counts
    /// as the moment of that jump, and one that it has never reached is taken as it is.
    fn span_of(&self, date: Timestamp) -> Span {
        let contains =
            |span: &&Span| span.start <= date.plus(STEP_MAX) && date <= span.end.plus(STEP_MAX);
        let before_skip = || {
            let mut pairs = self.spans.windows(2);
            pairs.find(|pair| (pair[1].end..pair[0].start).contains(&date)).map(|pair| &pair[1])
        };
        let found = self.spans.iter().find(contains).or_else(before_skip);
        found.copied().unwrap_or(Span { start: date, end: date, shift: 0, pending: Duration::ZERO })
    }
}

/// Takes jumps oldest first, and returns them newest first.
fn judge(jumps: &[ClockJump], now: Timestamp) -> Vec<JudgedJump> {
    let (mut judged, mut setback_ages) = (Vec::with_capacity(jumps.len()), Vec::new());
    let (mut end, mut age) = (now, Duration::ZERO);
    for (index, &recorded) in jumps.iter().enumerate().rev() {
        let jump = jumps[..index].last().map_or(recorded, |previous| recorded.after(*previous));
        age += end.since(jump.to);
        end = jump.from;
        setback_ages.extend(jump.is_setback().then_some(age));
        judged.push(JudgedJump { recorded, jump, age, is_downtime: false });
    }
    for it in &mut judged {
        let nearest = setback_ages.partition_point(|age| *age + DISTRUST < it.age);
        let is_distrusted = setback_ages.get(nearest).is_some_and(|age| *age <= it.age + DISTRUST);
        // A jump while the store ran may be the correction of a clock that had stood still.
        it.is_downtime = !is_distrusted && !it.jump.is_suspicious();
    }
    judged
}

#[cfg(test)]
mod tests;
