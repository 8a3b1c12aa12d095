//! Dates of the Gregorian calendar in UTC, for periods in years, messages and forms.
//!
//! Lifecycle rules act at midnight UTC, so their dates must not pass through a local time zone.

use jiff::SignedDuration;
use jiff::civil::{Date, DateTime};

use crate::Timestamp;

/// Times are counted from here, because `jiff::Timestamp` ends a day before the year 9999 does.
const EPOCH: DateTime = DateTime::constant(1970, 1, 1, 0, 0, 0, 0);

/// `None` after the year 9999.
fn to_civil(time: Timestamp) -> Option<DateTime> {
    EPOCH.checked_add(SignedDuration::from_millis(time.as_millis().try_into().ok()?)).ok()
}

/// `None` before 1970.
fn from_civil(time: DateTime) -> Option<Timestamp> {
    time.duration_since(EPOCH).as_millis().try_into().ok().map(Timestamp::from_millis)
}

/// The same day and time, some years later. 29 February becomes 1 March in a common year, so that a
/// lock never ends early. After the year 9999, the result is the latest time there is.
pub fn plus_years(time: Timestamp, years: u32) -> Timestamp {
    let later = to_civil(time).and_then(|start| {
        let year = start.year().checked_add(years.try_into().ok()?)?;
        let day = Date::new(year, start.month(), start.day()).or_else(|_| Date::new(year, 3, 1));
        from_civil(day.ok()?.to_datetime(start.time()))
    });
    later.unwrap_or(Timestamp::from_millis(u64::MAX))
}

/// RFC 3339, to the second. Times after the year 9999 are shown as a number.
pub fn format_time(time: Timestamp) -> String {
    to_civil(time).map_or_else(|| time.as_millis().to_string(), |time| format!("{time:.0}Z"))
}

/// The day on which `time` falls, as `2027-01-31`. Times after the year 9999 are shown as a number.
pub fn format_day(time: Timestamp) -> String {
    to_civil(time).map_or_else(|| time.as_millis().to_string(), |time| time.date().to_string())
}

/// The midnight at which a day such as `2027-01-31` begins; `None` if there is no such day.
pub fn parse_day(text: &str) -> Option<Timestamp> {
    // jiff's parser would reject `2027-1-31`, and drop a time and an offset without a word.
    let [year, month, day] = text.trim().split('-').collect::<Vec<_>>()[..] else { return None };
    let day = Date::new(year.parse().ok()?, month.parse().ok()?, day.parse().ok()?);
    from_civil(day.ok()?.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    const DAY_MS: u64 = 86_400_000;

    fn later(seconds: u64, years: u32) -> String {
        format_time(plus_years(Timestamp::from_millis(seconds * 1_000 + 999), years))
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
        assert_eq!(later(0, 8_030), u64::MAX.to_string());
        assert_eq!(later(0, u32::MAX), u64::MAX.to_string());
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
