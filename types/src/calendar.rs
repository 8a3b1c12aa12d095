//! Dates of the Gregorian calendar in UTC, for periods in years, messages and forms.
//!
//! Lifecycle rules act at midnight UTC, so their dates must not pass through a local time zone.

use std::fmt;

use crate::Timestamp;

const DAY_MS: u64 = 86_400_000;
/// Days in 400 years, after which the calendar repeats.
const ERA_DAYS: u64 = 146_097;
/// Days from 1 March of the year 0 to 1 January 1970.
const EPOCH_DAYS: u64 = 719_468;
/// The last year with four digits.
const LAST_YEAR: u64 = 9_999;

/// A point in time as a date. Years begin on 1 March here, which puts the leap day last.
#[derive(Clone, Copy, Debug)]
pub struct Date {
    year: u64,
    day_of_year: u64,
    millis_of_day: u64,
}

impl Date {
    /// The date of a time, in UTC.
    pub fn of(time: Timestamp) -> Self {
        let days = time.as_millis() / DAY_MS + EPOCH_DAYS;
        let day_of_era = days % ERA_DAYS;
        let leap_days = day_of_era / 1_460 - day_of_era / 36_524 + day_of_era / (ERA_DAYS - 1);
        let year = days / ERA_DAYS * 400 + (day_of_era - leap_days) / 365;
        Self {
            year,
            day_of_year: days - days_before(year),
            millis_of_day: time.as_millis() % DAY_MS,
        }
    }

    /// The same day and time, some years later. 29 February becomes 1 March in a common year.
    pub fn plus_years(self, years: u32) -> Timestamp {
        let days = days_before(self.year + u64::from(years)) + self.day_of_year - EPOCH_DAYS;
        Timestamp::from_millis(days.saturating_mul(DAY_MS).saturating_add(self.millis_of_day))
    }

    fn day(self) -> Day {
        // From March on, every five months have 153 days.
        let from_march = (5 * self.day_of_year + 2) / 153;
        Day {
            year: self.year + from_march / 10,
            month: (from_march + 2) % 12 + 1,
            of_month: self.day_of_year - (153 * from_march + 2) / 5 + 1,
        }
    }
}

/// A day as it is written, in a year that begins on 1 January.
#[derive(PartialEq)]
struct Day {
    year: u64,
    month: u64,
    of_month: u64,
}

/// The day on which `time` falls, as `2027-01-31`. Times after the year 9999 are shown as a number.
pub fn format_day(time: Timestamp) -> String {
    let day = Date::of(time).day();
    if day.year <= LAST_YEAR { day.to_string() } else { time.as_millis().to_string() }
}

/// The midnight at which a day such as `2027-01-31` begins; `None` if there is no such day.
pub fn parse_day(text: &str) -> Option<Timestamp> {
    let numbers: Option<Vec<u64>> = text.trim().split('-').map(|it| it.parse().ok()).collect();
    let [year @ 1970..=LAST_YEAR, month @ 1..=12, of_month @ 1..=31] = numbers?[..] else {
        return None;
    };
    let from_march = (month + 9) % 12;
    let day_of_year = (153 * from_march + 2) / 5 + of_month - 1;
    let days = days_before(year - from_march / 10) + day_of_year - EPOCH_DAYS;
    let midnight = Timestamp::from_millis(days * DAY_MS);
    // A day past the end of its month has landed in the next one.
    (Date::of(midnight).day() == Day { year, month, of_month }).then_some(midnight)
}

fn days_before(year: u64) -> u64 {
    year * 365 + year / 4 - year / 100 + year / 400
}

impl fmt::Display for Day {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:04}-{:02}-{:02}", self.year, self.month, self.of_month)
    }
}

impl fmt::Display for Date {
    /// RFC 3339, to the second.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let seconds = self.millis_of_day / 1_000;
        let (hour, minute, second) = (seconds / 3_600, seconds / 60 % 60, seconds % 60);
        write!(f, "{}T{hour:02}:{minute:02}:{second:02}Z", self.day())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn later(seconds: u64, years: u32) -> String {
        Date::of(Date::of(Timestamp::from_millis(seconds * 1_000)).plus_years(years)).to_string()
    }

    #[test]
    fn years_follow_the_calendar() {
        assert_eq!(later(0, 0), "1970-01-01T00:00:00Z");
        assert_eq!(later(1_709_210_096, 0), "2024-02-29T12:34:56Z");
        assert_eq!(later(1_709_210_096, 1), "2025-03-01T12:34:56Z");
        assert_eq!(later(1_709_210_096, 4), "2028-02-29T12:34:56Z");
        assert_eq!(later(951_782_400, 0), "2000-02-29T00:00:00Z");
        assert_eq!(later(951_782_400, 100), "2100-03-01T00:00:00Z");
        assert_eq!(later(1_704_067_199, 7), "2030-12-31T23:59:59Z");
    }

    #[test]
    fn dates_are_midnights_in_utc() {
        assert_eq!(parse_day("2027-01-01"), Some(Timestamp::from_millis(1_798_761_600_000)));
        for date in ["1970-01-01", "2028-02-29", "2100-03-01", "9999-12-31"] {
            assert_eq!(parse_day(date).map(format_day).as_deref(), Some(date));
        }
        for invalid in ["", "2027-02-29", "2027-13-01", "2027-00-10", "2027-01-00", "1969-12-31"] {
            assert_eq!(parse_day(invalid), None, "{invalid}");
        }
    }

    #[test]
    fn every_day_follows_the_one_before() {
        let mut midnights = (0..).map(|days| Timestamp::from_millis(days * DAY_MS));
        for year in 1970..=2400_u64 {
            let is_leap = year.is_multiple_of(if year.is_multiple_of(100) { 400 } else { 4 });
            let lengths = [31, 28 + u64::from(is_leap), 31, 30, 31, 30, 31, 31, 30, 31, 30, 31];
            for (month, length) in (1..).zip(lengths) {
                for (day, midnight) in (1..=length).zip(&mut midnights) {
                    let text = format!("{year}-{month:02}-{day:02}");
                    assert_eq!(parse_day(&text), Some(midnight));
                    assert_eq!(format_day(midnight), text);
                }
                assert_eq!(parse_day(&format!("{year}-{month}-{}", length + 1)), None);
            }
        }
    }

    #[test]
    fn years_of_five_digits_are_numbers() {
        assert_eq!(parse_day("10000-01-01"), None);
        assert_eq!(format_day(Timestamp::from_millis(253_402_300_799_999)), "9999-12-31");
        for millis in [253_402_300_800_000, u64::MAX] {
            assert_eq!(format_day(Timestamp::from_millis(millis)), millis.to_string());
        }
    }
}
