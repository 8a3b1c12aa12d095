//! Dates of the Gregorian calendar in UTC, for periods in years and for messages.

use std::fmt;

use crate::Timestamp;

const DAY_MS: u64 = 86_400_000;
/// Days in 400 years, after which the calendar repeats.
const ERA_DAYS: u64 = 146_097;
/// Days from 1 March of the year 0 to 1 January 1970.
const EPOCH_DAYS: u64 = 719_468;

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
}

fn days_before(year: u64) -> u64 {
    year * 365 + year / 4 - year / 100 + year / 400
}

impl fmt::Display for Date {
    /// RFC 3339, to the second.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // From March on, every five months have 153 days.
        let from_march = (5 * self.day_of_year + 2) / 153;
        let day = self.day_of_year - (153 * from_march + 2) / 5 + 1;
        let (year, month) = (self.year + from_march / 10, (from_march + 2) % 12 + 1);
        let seconds = self.millis_of_day / 1_000;
        let (hour, minute, second) = (seconds / 3_600, seconds / 60 % 60, seconds % 60);
        write!(f, "{year:04}-{month:02}-{day:02}T{hour:02}:{minute:02}:{second:02}Z")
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
}
