//! Where and when backups are made.

use std::path::PathBuf;
use std::time::Duration;

use coffer_cli_common::location::Location;
use coffer_types::Timestamp;

use super::error::ValueError;
use super::layers::Layers;
use super::value;

const DAY: Duration = Duration::from_hours(24);

/// The section `backup`.
#[derive(Clone, Debug)]
pub struct BackupSettings {
    /// Where scheduled backups go.
    pub target: Option<Location>,
    /// Only with a target.
    pub schedule: Option<Schedule>,
    /// How many backups are kept.
    pub keep: usize,
    /// Whether backups copy the data that is in tiers.
    pub include_tiers: bool,
    /// The most bytes of deleted data that a running backup may retain.
    pub hold_max: u64,
    /// Replaces the stored key for `s3://`.
    pub s3_key_file: Option<PathBuf>,
    /// How long a failing S3 request is retried.
    pub s3_retry: Duration,
}

impl BackupSettings {
    pub(super) fn of(layers: &mut Layers) -> Self {
        let target = layers.optional("backup.target", |text| Ok(Location::parse(text)?));
        let schedule = layers.optional("backup.schedule", Schedule::parse);
        if schedule.is_some() && layers.path("backup.target").is_none() {
            layers.problem(layers.origin("backup.schedule"), "backup.schedule needs backup.target");
        }
        let keep = layers.value("backup.keep", value::count);
        Self {
            target,
            schedule,
            keep,
            include_tiers: layers.value("backup.include_tiers", value::switch),
            hold_max: layers.value("backup.hold_max", value::size) as u64,
            s3_key_file: layers.path("backup.s3_key_file"),
            s3_retry: layers.value("backup.s3_retry", value::span),
        }
    }
}

/// When backups are made.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Schedule {
    /// So long after midnight, UTC.
    Daily(Duration),
    /// So long after the last one.
    Every(Duration),
}

impl Schedule {
    fn parse(text: &str) -> Result<Self, ValueError> {
        let lower = text.trim().to_ascii_lowercase();
        let daily = || {
            let time = lower.strip_prefix("at ").unwrap_or(&lower);
            let (hour, minute) = time.strip_suffix("utc").unwrap_or(time).trim().split_once(':')?;
            let (hour, minute): (u64, u64) = (hour.parse().ok()?, minute.parse().ok()?);
            (hour < 24 && minute < 60).then(|| Self::Daily(Duration::from_mins(hour * 60 + minute)))
        };
        if let Some(daily) = daily() {
            return Ok(daily);
        }
        // The case of a span is kept, because `1M` is not `1m`.
        let span = &text.trim()[if lower.starts_with("every ") { "every ".len() } else { 0 }..];
        let error = match value::span(span) {
            Ok(span) if (Duration::from_secs(1)..=DAY * 365).contains(&span) => {
                return Ok(Self::Every(span));
            }
            Ok(_) => ValueError::ScheduleRange,
            Err(error) => error,
        };
        Err(ValueError::Schedule { text: text.to_owned(), error: Box::new(error) })
    }

    pub fn period(self) -> Duration {
        match self {
            Self::Daily(_) => DAY,
            Self::Every(span) => span,
        }
    }

    /// When the next backup is due. The first one, one that was missed, and one after a backup from
    /// the future, whose clock was wrong, are due now.
    pub fn next(self, last: Option<Timestamp>, now: Timestamp) -> Timestamp {
        let Some(last) = last.filter(|last| *last <= now) else { return now };
        let next = match self {
            Self::Every(span) => last.plus(span),
            Self::Daily(time) => {
                let midnight = last.as_secs() - last.as_secs() % DAY.as_secs();
                let that_day = Timestamp::from_millis(midnight * 1_000).plus(time);
                if that_day > last { that_day } else { that_day.plus(DAY) }
            }
        };
        next.max(now)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_next_backup_follows_the_last() {
        let hour = |hours: u64| Timestamp::from_millis(hours * 3_600_000);
        for (schedule, last, now, next) in [
            ("02:00", None, 30, 30),
            ("02:00", Some(25), 25, 26),
            ("02:00", Some(26), 27, 50),
            ("02:00", Some(26), 80, 80),
            ("at 02:00 UTC", Some(26), 27, 50),
            ("6 h", Some(26), 27, 32),
            ("Every 6 h", Some(26), 27, 32),
            ("6 h", Some(9_000), 27, 27),
        ] {
            let parsed = Schedule::parse(schedule).expect(schedule);
            assert_eq!(parsed.next(last.map(hour), hour(now)), hour(next), "{schedule} {last:?}");
        }
        for wrong in ["24:00", "0 s", "daily", "0 2 * * *"] {
            assert!(Schedule::parse(wrong).is_err(), "{wrong}");
        }
    }
}
