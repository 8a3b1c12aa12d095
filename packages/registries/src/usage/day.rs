//! Calendar days in UTC, the unit of all statistics.

use coffer_types::Timestamp;
use serde::{Deserialize, Serialize};

use crate::text::iso;

/// How long daily counts are kept. Totals are kept forever.
pub(super) const HISTORY_DAYS: u32 = 90;
const DAY_MILLIS: u64 = 24 * 60 * 60 * 1_000;

/// Days since 1970-01-01.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub(super) struct Day(pub(super) u32);

impl Day {
    pub(super) fn of(time: Timestamp) -> Self {
        Self(u32::try_from(time.as_millis() / DAY_MILLIS).unwrap_or(u32::MAX))
    }

    pub(super) fn end(self) -> Timestamp {
        Timestamp::from_millis((u64::from(self.0) + 1) * DAY_MILLIS)
    }

    pub(super) fn minus(self, days: u32) -> Self {
        Self(self.0.saturating_sub(days))
    }

    /// The period of this many days that ends with this one, oldest first.
    pub(super) fn last(self, days: u32) -> impl Iterator<Item = Self> {
        (0..days).rev().map(move |age| self.minus(age))
    }

    /// As `YYYY-MM-DD`.
    pub(super) fn date(self) -> String {
        let mut text = iso(Timestamp::from_millis(u64::from(self.0) * DAY_MILLIS), false);
        text.truncate("YYYY-MM-DD".len());
        text
    }
}
