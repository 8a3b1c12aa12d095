//! Object lock: the configuration of a bucket, and the retention and legal hold of a version.

use coffer_types::Timestamp;
use serde::{Deserialize, Serialize};

/// Who can end a retention early.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RetentionMode {
    /// Callers who are permitted to bypass it, and ask to.
    Governance,
    /// Nobody.
    Compliance,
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

/// The retention of new versions that are written without one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DefaultRetention {
    /// Who can end it early.
    pub mode: RetentionMode,
    /// How long it lasts from the write.
    pub period: RetentionPeriod,
}

/// The configuration of a bucket with object lock. Once enabled, the lock cannot be disabled.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LockConfiguration {
    /// The default retention, if there is one.
    pub default: Option<DefaultRetention>,
}
