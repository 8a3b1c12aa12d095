//! S3 requests over time.

use coffer_types::Timestamp;
use serde::{Deserialize, Serialize};

/// A time range that ends now.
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

/// Gets request metrics.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ListMetrics {
    /// The range.
    #[serde(default)]
    pub range: TimeRange,
    /// Only this operation, such as `GetObject`.
    pub operation: Option<String>,
    /// Only requests to this bucket. It cannot be combined with `operation`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bucket: Option<String>,
    /// In a cluster: only the node with this address.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<String>,
}

/// Request metrics for a time range.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Metrics {
    /// The end of the range: the time of the newest sample.
    pub until: Timestamp,
    /// The operations that occur in the range, by name.
    pub operations: Vec<String>,
    /// The buckets that have figures in the range. Each period keeps the 20 busiest.
    #[serde(default)]
    pub buckets: Vec<String>,
    /// In a cluster: the addresses of all nodes.
    #[serde(default)]
    pub nodes: Vec<String>,
    /// The nodes that did not report, so that the figures lack them.
    #[serde(default)]
    pub missing_nodes: Vec<String>,
    /// Oldest first. There are none for times when the server was not running, or did not keep the
    /// figures of the requested bucket.
    pub periods: Vec<Period>,
}

/// The requests that finished in one interval. Zero values are omitted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", default)]
pub struct Period {
    /// The start of the interval.
    pub began: Timestamp,
    /// Its length. The newest interval, and the last before a shutdown, may be shorter.
    pub seconds: u32,
    /// Whether it is the first interval after a startup.
    #[serde(skip_serializing_if = "is_default")]
    pub started: bool,
    /// All requests.
    #[serde(skip_serializing_if = "is_default")]
    pub requests: u64,
    /// Requests with a 4xx response, or whose client disconnected.
    #[serde(skip_serializing_if = "is_default")]
    pub client_errors: u64,
    /// Requests with a 5xx response.
    #[serde(skip_serializing_if = "is_default")]
    pub server_errors: u64,
    /// Bytes of request bodies.
    #[serde(skip_serializing_if = "is_default")]
    pub received: u64,
    /// Bytes of response bodies.
    #[serde(skip_serializing_if = "is_default")]
    pub sent: u64,
    /// The median latency; absent without requests.
    #[serde(skip_serializing_if = "is_default")]
    pub p50_micros: Option<u64>,
    /// The 99th percentile of latency.
    #[serde(skip_serializing_if = "is_default")]
    pub p99_micros: Option<u64>,
    /// The CPU time of the server. This and the next fields ignore `operation` and `bucket`.
    #[serde(skip_serializing_if = "is_default")]
    pub cpu_millis: Option<u64>,
    /// Its resident memory at the end of the interval.
    #[serde(skip_serializing_if = "is_default")]
    pub memory: Option<u64>,
    /// Bytes that it read from disks, not from the page cache.
    #[serde(skip_serializing_if = "is_default")]
    pub disk_read: Option<u64>,
    /// Bytes that it wrote to disks.
    #[serde(skip_serializing_if = "is_default")]
    pub disk_written: Option<u64>,
    /// Raw bytes of all objects at the end of the interval.
    #[serde(skip_serializing_if = "is_default")]
    pub stored: Option<u64>,
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}
