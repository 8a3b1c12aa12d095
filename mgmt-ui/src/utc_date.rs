//! Calendar dates in UTC, as `2027-01-31`. Lifecycle rules act at midnight UTC, so their dates must
//! not pass through the browser's time zone.

use coffer_types::Timestamp;

use crate::format::DAY;

const YEARS: std::ops::RangeInclusive<u64> = 1970..=9999;

fn month_lengths(year: u64) -> [u64; 12] {
    let is_leap = year.is_multiple_of(4) && (!year.is_multiple_of(100) || year.is_multiple_of(400));
    [31, 28 + u64::from(is_leap), 31, 30, 31, 30, 31, 31, 30, 31, 30, 31]
}

/// The date on which `time` falls. Times after the year 9999 are shown as a number.
pub(crate) fn show(time: Timestamp) -> String {
    let mut day = time.as_millis() / DAY;
    for year in YEARS {
        for (month, length) in (1..).zip(month_lengths(year)) {
            if day < length {
                return format!("{year}-{month:02}-{:02}", day + 1);
            }
            day -= length;
        }
    }
    time.as_millis().to_string()
}

/// The midnight at which a date begins; `None` if there is no such date.
pub(crate) fn parse(text: &str) -> Option<Timestamp> {
    let numbers: Option<Vec<u64>> = text.trim().split('-').map(|it| it.parse().ok()).collect();
    let [year, month, day] = numbers?[..] else { return None };
    let (lengths, month) = (month_lengths(year), usize::try_from(month).ok()?.checked_sub(1)?);
    if !YEARS.contains(&year) || !(1..=*lengths.get(month)?).contains(&day) {
        return None;
    }
    let earlier_years = (*YEARS.start()..year).flat_map(month_lengths);
    let days: u64 = earlier_years.chain(lengths.into_iter().take(month)).sum();
    Some(Timestamp::from_millis((days + day - 1) * DAY))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dates_are_midnights_in_utc() {
        assert_eq!(parse("2027-01-01"), Some(Timestamp::from_millis(1_798_761_600_000)));
        for date in ["1970-01-01", "2028-02-29", "2100-03-01", "9999-12-31"] {
            assert_eq!(parse(date).map(show).as_deref(), Some(date));
        }
        for invalid in ["", "2027-02-29", "2027-13-01", "2027-00-10", "2027-01-00", "1969-12-31"] {
            assert_eq!(parse(invalid), None, "{invalid}");
        }
    }
}
