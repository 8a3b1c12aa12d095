//! The schedule of a sweep: a recurrence rule (RFC 5545, section 3.3.10), evaluated in UTC.
//!
//! A schema gives no start date, so every rule starts at 1970-01-01T00:00:00Z. That date supplies
//! the parts that a rule leaves out and anchors `INTERVAL`.
//!
//! The `rrule` crate iterates from the start date and expands one period at a time. To bound that
//! work, the start is moved forward by whole intervals, and rules with large periods are rejected.

use coffer_types::Timestamp;
use jiff::civil::{Date, DateTime};
use jiff::tz::Offset;
use rrule::{Frequency, RRule, RRuleSet, Unvalidated};

const MAX_RULE_BYTES: usize = 512;
const MAX_INTERVAL: u16 = 1000;
/// The most combinations of `BYHOUR`, `BYMINUTE` and `BYSECOND`.
const MAX_TIMES: usize = 96;
const FIRST_YEAR: i64 = 1970;

/// A parsed recurrence rule.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Schedule {
    source: String,
    /// In upper case, without `RRULE:`.
    rule: String,
    step: Step,
}

/// The time from one period of a rule to the next.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Step {
    Seconds(i64),
    Months(i64),
}

/// Why a recurrence rule was rejected.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum InvalidSchedule {
    /// It does not follow RFC 5545.
    #[error("the rule is not valid: {0}")]
    Malformed(String),
    /// It is valid, but makes no sense for a sweep or would take too long to evaluate.
    #[error("{0} is not supported")]
    Unsupported(&'static str),
    /// No time satisfies all parts, as with February 30.
    #[error("the rule never occurs")]
    NeverOccurs,
}

impl Schedule {
    /// Parses a rule such as `FREQ=DAILY;BYHOUR=3`.
    pub fn parse(source: &str) -> Result<Self, InvalidSchedule> {
        if source.len() > MAX_RULE_BYTES {
            return Err(InvalidSchedule::Unsupported("a rule of more than 512 bytes"));
        }
        let upper = source.trim().to_ascii_uppercase();
        let rule = upper.strip_prefix("RRULE:").unwrap_or(&upper);
        // The rule becomes a line of an iCalendar text, to which it must not add lines.
        if !rule.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"=;,+-".contains(&byte)) {
            return Err(InvalidSchedule::Malformed("it has an unexpected character".to_owned()));
        }
        let parsed: RRule<Unvalidated> = rule.parse().map_err(|error| malformed(&error))?;
        let step = bounded_step(&parsed)?;
        let schedule = Self { source: source.to_owned(), rule: rule.to_owned(), step };
        let set = schedule.starting_at(Date::constant(1970, 1, 1).into())?;
        set.into_iter().next().ok_or(InvalidSchedule::NeverOccurs)?;
        Ok(schedule)
    }

    /// The rule as written.
    pub fn as_str(&self) -> &str {
        &self.source
    }

    /// The first occurrence that is later than `time`.
    pub fn next_after(&self, time: Timestamp) -> Option<Timestamp> {
        let after = i64::try_from(time.as_secs()).ok()?;
        let set = self.starting_at(self.step.last_start(after)?).ok()?;
        let next = set.into_iter().map(|time| time.timestamp()).find(|time| *time > after)?;
        Some(Timestamp::from_millis(u64::try_from(next).ok()? * 1000))
    }

    fn starting_at(&self, start: DateTime) -> Result<RRuleSet, InvalidSchedule> {
        let text = format!("DTSTART:{}Z\nRRULE:{}", start.strftime("%Y%m%dT%H%M%S"), self.rule);
        text.parse().map(RRuleSet::limit).map_err(|error| malformed(&error))
    }
}

impl Step {
    /// The latest time, up to `second`, that is a whole number of steps after the start.
    fn last_start(self, second: i64) -> Option<DateTime> {
        let utc =
            |second| Some(Offset::UTC.to_datetime(jiff::Timestamp::from_second(second).ok()?));
        match self {
            Self::Seconds(step) => utc(second - second % step),
            Self::Months(step) => {
                let time = utc(second)?;
                let months =
                    (i64::from(time.year()) - FIRST_YEAR) * 12 + i64::from(time.month()) - 1;
                let months = months - months % step;
                let (year, month) = (FIRST_YEAR + months / 12, months % 12 + 1);
                Some(Date::new(year.try_into().ok()?, month.try_into().ok()?, 1).ok()?.into())
            }
        }
    }
}

fn malformed(error: &rrule::RRuleError) -> InvalidSchedule {
    InvalidSchedule::Malformed(error.to_string().trim_end_matches('.').to_owned())
}

fn bounded_step(rule: &RRule<Unvalidated>) -> Result<Step, InvalidSchedule> {
    let unsupported = |what| Err(InvalidSchedule::Unsupported(what));
    let times = [rule.get_by_hour(), rule.get_by_minute(), rule.get_by_second()];
    let selects_days = !(rule.get_by_month().is_empty()
        && rule.get_by_month_day().is_empty()
        && rule.get_by_year_day().is_empty()
        && rule.get_by_week_no().is_empty()
        && rule.get_by_weekday().is_empty()
        && rule.get_by_set_pos().is_empty());
    if rule.get_count().is_some() || rule.get_until().is_some() {
        return unsupported("a rule that ends, with COUNT or UNTIL,");
    } else if !(1..=MAX_INTERVAL).contains(&rule.get_interval()) {
        return unsupported("an INTERVAL outside 1 to 1000");
    } else if times.iter().map(|values| values.len().max(1)).product::<usize>() > MAX_TIMES {
        return unsupported(
            "a rule with more than 96 combinations of BYHOUR, BYMINUTE and BYSECOND",
        );
    }
    let interval = i64::from(rule.get_interval());
    Ok(match rule.get_freq() {
        Frequency::Secondly => return unsupported("FREQ=SECONDLY"),
        // The search for a matching day would go minute by minute.
        Frequency::Minutely | Frequency::Hourly if selects_days => {
            return unsupported("selecting days in an hourly or minutely rule");
        }
        Frequency::Minutely => Step::Seconds(interval * 60),
        Frequency::Hourly => Step::Seconds(interval * 3600),
        Frequency::Daily => Step::Seconds(interval * 86_400),
        Frequency::Weekly => Step::Seconds(interval * 7 * 86_400),
        Frequency::Monthly => Step::Months(interval),
        Frequency::Yearly => Step::Months(interval * 12),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn next(rule: &str, after: &str) -> String {
        let after: jiff::Timestamp = after.parse().expect("a time");
        let after = Timestamp::from_millis(after.as_millisecond().unsigned_abs());
        let next = Schedule::parse(rule).expect(rule).next_after(after).expect(rule);
        jiff::Timestamp::from_second(next.as_secs().cast_signed()).expect("a time").to_string()
    }

    /// The expected times are those of python-dateutil with the same start date.
    #[test]
    fn occurrences_follow_rfc_5545() {
        for (rule, expected) in [
            ("FREQ=DAILY;BYHOUR=3;BYMINUTE=0;BYSECOND=0", "2025-03-13T03:00:00Z"),
            ("FREQ=DAILY;BYHOUR=3,15;BYMINUTE=30", "2025-03-12T03:30:00Z"),
            ("FREQ=DAILY;INTERVAL=10", "2025-03-13T00:00:00Z"),
            ("RRULE:freq=weekly", "2025-03-13T00:00:00Z"),
            ("FREQ=WEEKLY;INTERVAL=3;BYDAY=MO,SU;BYHOUR=4", "2025-03-16T04:00:00Z"),
            ("FREQ=MONTHLY;BYMONTHDAY=-1", "2025-03-31T00:00:00Z"),
            ("FREQ=MONTHLY;INTERVAL=5", "2025-06-01T00:00:00Z"),
            ("FREQ=MONTHLY;BYDAY=FR;BYMONTHDAY=13", "2025-06-13T00:00:00Z"),
            ("FREQ=YEARLY", "2026-01-01T00:00:00Z"),
            ("FREQ=YEARLY;BYMONTH=2;BYMONTHDAY=29", "2028-02-29T00:00:00Z"),
            ("FREQ=HOURLY;INTERVAL=6;BYMINUTE=15", "2025-03-12T06:15:00Z"),
            ("FREQ=MINUTELY;INTERVAL=90", "2025-03-12T04:30:00Z"),
        ] {
            assert_eq!(next(rule, "2025-03-12T03:00:00Z"), expected, "{rule}");
        }
    }

    #[test]
    fn the_next_occurrence_is_strictly_later() {
        let rule = "FREQ=MINUTELY;BYSECOND=0,55";
        assert_eq!(next(rule, "2025-03-12T23:59:54.999Z"), "2025-03-12T23:59:55Z");
        assert_eq!(next(rule, "2025-03-12T23:59:55Z"), "2025-03-13T00:00:00Z");
        let schedule = Schedule::parse(rule).expect(rule);
        assert_eq!(schedule.next_after(Timestamp::from_millis(u64::MAX)), None);
    }

    #[test]
    fn bad_rules_are_rejected() {
        for (rule, message) in [
            ("", "not valid"),
            ("FREQ=DAILY;BYHOUR=24", "not valid"),
            ("FREQ=DAILY\nRDATE:20300101T000000Z", "unexpected character"),
            ("FREQ=DAILY;COUNT=3", "COUNT"),
            ("FREQ=DAILY;INTERVAL=0", "INTERVAL"),
            ("FREQ=SECONDLY", "SECONDLY"),
            ("FREQ=MINUTELY;BYMONTH=2;BYMONTHDAY=30", "selecting days"),
            ("FREQ=YEARLY;BYHOUR=1,2,3,4,5;BYMINUTE=1,2,3,4,5;BYSECOND=1,2,3,4", "combinations"),
            ("FREQ=DAILY;BYMONTH=2;BYMONTHDAY=30", "never occurs"),
            ("FREQ=HOURLY;INTERVAL=2;BYHOUR=3", "never occurs"),
        ] {
            let error = Schedule::parse(rule).expect_err(rule).to_string();
            assert!(error.contains(message), "{rule}: {error}");
        }
    }
}
