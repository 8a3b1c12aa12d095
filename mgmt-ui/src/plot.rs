//! The geometry of charts, in whole numbers. A period is drawn as a step over the time that it
//! covers, and nothing is drawn where nothing was measured.

use std::fmt::Write as _;
use std::time::Duration;

use coffer_mgmt_api::Period;
use coffer_types::Timestamp;

use crate::format::share;

/// The width and the height of a chart in its own units.
pub(crate) const SIDE: u64 = 10_000;

/// The time that a chart shows, in milliseconds.
#[derive(Clone, Copy)]
pub(crate) struct Axis {
    from: u64,
    length: u64,
}

impl Axis {
    pub(crate) fn ending(until: Timestamp, seconds: u32) -> Self {
        let length = u64::from(seconds) * 1_000;
        Self { from: until.as_millis().saturating_sub(length), length }
    }

    /// From one time to a later one, and at least a minute.
    pub(crate) fn between(from: Timestamp, until: Timestamp) -> Self {
        let seconds = until.as_secs().saturating_sub(from.as_secs()).max(60);
        Self::ending(until, seconds.try_into().unwrap_or(u32::MAX))
    }

    /// Whether any part of a period is on this axis.
    pub(crate) fn shows(self, period: &Period) -> bool {
        let began = period.began.as_millis();
        began < self.from + self.length && self.from < began + u64::from(period.seconds) * 1_000
    }

    /// The milliseconds between two of at most five ticks.
    pub(crate) fn tick_step(self) -> u64 {
        const MINUTES: [u64; 13] = [1, 2, 5, 10, 15, 30, 60, 120, 360, 720, 1_440, 4_320, 11_520];
        let mut steps = MINUTES.into_iter().map(|minutes| minutes * 60_000);
        steps.find(|step| self.length <= 4 * step).unwrap_or(self.length)
    }

    /// Times that are round in the time zone with this offset, in milliseconds.
    pub(crate) fn ticks(self, utc_offset: i64) -> impl Iterator<Item = Timestamp> {
        let step = self.tick_step();
        let first = (step - self.from.saturating_add_signed(utc_offset) % step) % step;
        let offsets = (0..5).map(move |n| first + n * step).filter(move |it| *it <= self.length);
        offsets.map(move |offset| Timestamp::from_millis(self.from + offset))
    }

    /// The position of a time, or the nearest edge.
    pub(crate) fn position(self, time: Timestamp) -> u64 {
        share(time.as_millis().saturating_sub(self.from), self.length, SIDE).min(SIDE)
    }

    /// How far periods may be apart without a gap, since their lengths are rounded to seconds.
    fn slack(self) -> u64 {
        share(1_000, self.length, SIDE).max(3)
    }

    /// The time at a position.
    pub(crate) fn time(self, x: u64) -> Timestamp {
        Timestamp::from_millis(self.from + self.length * x / SIDE)
    }

    /// Where a period begins and ends.
    pub(crate) fn span(self, period: &Period) -> (u64, u64) {
        let ended = period.began.plus(Duration::from_secs(period.seconds.into()));
        (self.position(period.began), self.position(ended))
    }

    /// The period at a position; `None` in a gap. Lengths are rounded, so a near miss counts.
    pub(crate) fn at(self, periods: &[Period], x: u64) -> Option<&Period> {
        let found = periods.iter().rfind(|period| self.span(period).0 <= x);
        found.filter(|period| x <= self.span(period).1 + self.slack())
    }

    /// The path of a line whose top edge stands for the value `top`.
    pub(crate) fn line(
        self,
        periods: &[Period],
        top: u64,
        value: &dyn Fn(&Period) -> Option<u64>,
    ) -> String {
        let (mut path, mut end) = (String::new(), None);
        for period in periods {
            let (from, to) = self.span(period);
            let goes_on = end.take().is_some_and(|end: u64| end.abs_diff(from) <= self.slack())
                && !period.started;
            if let Some(value) = value(period) {
                let (pen, y) = (if goes_on { 'L' } else { 'M' }, SIDE - share(value, top, SIDE));
                let _ = write!(path, "{pen}{from} {y}H{to}");
                end = Some(to);
            }
        }
        path
    }
}

/// The area below a path of [`Axis::line`].
pub(crate) fn area(line: &str) -> String {
    line.split('M').skip(1).fold(String::new(), |mut path, run| {
        let start = run.split(' ').next().unwrap_or_default();
        let _ = write!(path, "M{run}V{SIDE}H{start}Z");
        path
    })
}

/// The value at the top of a chart: the least of 2, 4 or 10 times a power of ten that is enough, so
/// that its half is round as well.
pub(crate) fn round_up(highest: u64) -> u64 {
    let power = 10_u64.pow(highest.saturating_sub(1).max(1).ilog10());
    let mut tops = [2, 4, 10].into_iter().map(|factor| power.saturating_mul(factor));
    tops.find(|top| *top >= highest).unwrap_or(highest)
}

/// The horizontal lines of a chart and their labels, as SVG. `label` must not return markup.
pub(crate) fn grid(top: u64, label: &dyn Fn(u64) -> String) -> String {
    let mut svg = String::new();
    for (y, value) in [(0, top), (50, top / 2), (100, 0)] {
        let label = label(value);
        let _ = write!(svg, r#"<line x2="100%" y1="{y}%" y2="{y}%"/>"#);
        let _ = write!(svg, r#"<text class="e" x="-6" y="{y}%" dy="4">{label}</text>"#);
    }
    svg
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_is_not_drawn_across_a_gap_or_a_restart() {
        let axis = Axis::ending(Timestamp::from_millis(100_000), 100);
        let periods = [(0, false), (10, false), (50, false), (60, true)].map(|(at, started)| {
            let began = Timestamp::from_millis(at * 1_000);
            Period { began, seconds: 10, started, requests: at, ..Period::default() }
        });
        let line = axis.line(&periods, 100, &|period| Some(period.requests));
        assert_eq!(line, "M0 10000H1000L1000 9000H2000M5000 5000H6000M6000 4000H7000");
        assert_eq!(axis.at(&periods, 1_500), Some(&periods[1]));
        assert_eq!(axis.at(&periods, 3_000), None);
    }

    #[test]
    fn ticks_are_round_in_local_time() {
        let minutes = |count: u64| Timestamp::from_millis(count * 60_000);
        let axis = Axis::between(minutes(7), minutes(200));
        assert_eq!(axis.ticks(330 * 60_000).collect::<Vec<_>>(), [30, 90, 150].map(minutes));
        assert_eq!(axis.position(minutes(900)), SIDE);
    }

    #[test]
    fn the_top_is_round() {
        assert_eq!([0, 3, 10, 11, 401, u64::MAX].map(round_up), [2, 4, 10, 20, 1_000, u64::MAX]);
    }
}
