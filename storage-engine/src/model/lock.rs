//! Object lock: the configuration of a bucket, and the retention and legal hold of a version.

use std::fmt;
use std::time::Duration;

use coffer_types::Timestamp;
use coffer_types::calendar::Date;
use serde::{Deserialize, Serialize};

/// Who can end a retention early.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RetentionMode {
    /// Callers who are permitted to bypass it, and ask to.
    Governance,
    /// Nobody.
    Compliance,
}

impl fmt::Display for RetentionMode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Governance => "governance",
            Self::Compliance => "compliance",
        })
    }
}

/// Protects a version from removal until a date.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Retention {
    /// Who can end it early.
    pub mode: RetentionMode,
    /// When it ends.
    pub until: Timestamp,
}

/// Protects a version from removal for as long as it is on.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LegalHold {
    /// Whether it is in force.
    pub is_on: bool,
    /// Who last placed or lifted it, for messages. `access` fills it in.
    pub by: String,
    /// When that was. The engine fills it in.
    pub since: Timestamp,
}

impl LegalHold {
    /// A hold as a client requests it, before its author and time are known.
    pub fn requested(is_on: bool) -> Self {
        Self { is_on, by: String::new(), since: Timestamp::from_millis(0) }
    }
}

/// The length of a default retention.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RetentionPeriod {
    /// This many days.
    Days(u32),
    /// This many years.
    Years(u32),
}

impl RetentionPeriod {
    /// The longest period in years.
    pub const YEARS_MAX: u32 = 100;
    /// The longest period in days.
    pub const DAYS_MAX: u32 = 365 * Self::YEARS_MAX;

    /// Whether it is neither zero nor too long.
    pub fn is_valid(self) -> bool {
        match self {
            Self::Days(days) => (1..=Self::DAYS_MAX).contains(&days),
            Self::Years(years) => (1..=Self::YEARS_MAX).contains(&years),
        }
    }
}

/// The retention of new versions that are written without one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DefaultRetention {
    /// Who can end it early.
    pub mode: RetentionMode,
    /// How long it lasts from the write.
    pub period: RetentionPeriod,
}

impl DefaultRetention {
    /// The retention of a version that is written at this time.
    pub fn starting(self, start: Timestamp) -> Retention {
        let until = match self.period {
            RetentionPeriod::Days(days) => start.plus(Duration::from_hours(24 * u64::from(days))),
            RetentionPeriod::Years(years) => Date::of(start).plus_years(years),
        };
        Retention { mode: self.mode, until }
    }
}

/// The configuration of a bucket with object lock. Once enabled, the lock cannot be disabled.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LockConfiguration {
    /// The default retention, if there is one.
    pub default: Option<DefaultRetention>,
}

/// Why a version cannot be removed, or its retention shortened.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LockReason {
    /// It is under a legal hold.
    LegalHold {
        /// Who placed it; empty if unknown.
        by: String,
        /// When.
        since: Timestamp,
    },
    /// The date of its retention is in the future.
    Retention(Retention),
    /// The clock has passed the date of its retention, but the store has not measured that much
    /// time: the clock has jumped, or the store was stopped.
    RetentionNotElapsed {
        /// The retention.
        retention: Retention,
        /// How much longer the store has to run.
        remaining: Duration,
    },
}

impl fmt::Display for LockReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::LegalHold { by, since } => {
                write!(f, "it has been under a legal hold since {}", Date::of(*since))?;
                if by.is_empty() { Ok(()) } else { write!(f, ", placed by {by}") }
            }
            Self::Retention(Retention { mode, until }) => {
                write!(f, "it is retained in {mode} mode until {}", Date::of(*until))
            }
            Self::RetentionNotElapsed { retention: Retention { mode, until }, remaining } => {
                let minutes = remaining.as_millis().div_ceil(60_000);
                write!(
                    f,
                    "its retention in {mode} mode ended on {} by the server's clock, but the \
                     server has not measured that much time, because it was stopped or its clock \
                     was changed; the lock ends after {} h {} min more of uptime",
                    Date::of(*until),
                    minutes / 60,
                    minutes % 60
                )
            }
        }
    }
}
