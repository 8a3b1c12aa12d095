//! S3 requests over time.

use coffer_types::Timestamp;
use serde::{Deserialize, Serialize};

/// How far back to look.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub enum TimeRange {
    /// An hour, in periods of 10 seconds.
    #[default]
    Hour,
    /// A day, in periods of a minute.
    Day,
    /// 30 days, in periods of 10 minutes.
    Month,
}

impl TimeRange {
    /// All of them, the shortest first.
    pub const ALL: [Self; 3] = [Self::Hour, Self::Day, Self::Month];

    /// Its length in seconds.
    pub const fn seconds(self) -> u32 {
        [3_600, 86_400, 30 * 86_400][self as usize]
    }

    /// The length of its periods in seconds.
    pub const fn step(self) -> u32 {
        [10, 60, 600][self as usize]
    }
}

/// Asks for the figures of a range.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ListMetrics {
    /// The range.
    #[serde(default)]
    pub range: TimeRange,
    /// Only this operation, such as `GetObject`.
    pub operation: Option<String>,
}

/// The figures of a range.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Metrics {
    /// Where the range ends: at the newest sample.
    pub until: Timestamp,
    /// The operations that occur in the range, by name.
    pub operations: Vec<String>,
    /// The oldest first. There are none for the time in which the server did not run.
    pub periods: Vec<Period>,
}

/// The requests that ended within some seconds. Figures that are 0 are left out.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", default)]
pub struct Period {
    /// When it began.
    pub began: Timestamp,
    /// How long it is. The newest one, and the last one before a stop, may be shorter than others.
    pub seconds: u32,
    /// Whether it is the first one after a start.
    #[serde(skip_serializing_if = "is_default")]
    pub started: bool,
    /// All requests.
    #[serde(skip_serializing_if = "is_default")]
    pub requests: u64,
    /// Those that were answered with 4xx, or whose client left.
    #[serde(skip_serializing_if = "is_default")]
    pub client_errors: u64,
    /// Those that were answered with 5xx.
    #[serde(skip_serializing_if = "is_default")]
    pub server_errors: u64,
    /// Bytes of request bodies.
    #[serde(skip_serializing_if = "is_default")]
    pub received: u64,
    /// Bytes of response bodies.
    #[serde(skip_serializing_if = "is_default")]
    pub sent: u64,
    /// Half of the requests took no longer; `None` without requests.
    #[serde(skip_serializing_if = "is_default")]
    pub p50_micros: Option<u64>,
    /// 99 of 100 took no longer.
    #[serde(skip_serializing_if = "is_default")]
    pub p99_micros: Option<u64>,
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}
