//! The state of the server in figures. `None` means that a figure could not be read: it is never 0.

use coffer_types::{BucketName, Timestamp};
use serde::{Deserialize, Serialize};

use crate::{Alert, SiteMember};

/// Gets the overview.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct GetOverview {}

/// Health, capacity, traffic and alerts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Overview {
    /// The health of the server.
    pub state: State,
    /// When the server started.
    pub began: Timestamp,
    /// Statistics of the last startup.
    pub start: Option<Start>,
    /// The capacity of all drives together.
    pub drive: Option<Drive>,
    /// S3 requests of the last minute.
    pub traffic: Traffic,
    /// Bucket and object totals.
    pub stored: Option<Stored>,
    /// The time of the last good backup.
    pub backup: Option<Timestamp>,
    /// When the last completed scrub started.
    pub scrubbed: Option<Timestamp>,
    /// When the TLS certificate expires, if ACME has issued it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub certificate_expires_at: Option<Timestamp>,
    /// How far the verification of the indexes after startup is, on the node that is furthest
    /// behind. Absent once it has ended.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub index_verification_percent: Option<u8>,
    /// Whether any node slows writes down, because index checkpoints are behind.
    #[serde(default)]
    pub writes_slowed: bool,
    /// The role of this site. Absent unless it is paired with another.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub site: Option<PairedSite>,
    /// The alerts, most urgent first.
    pub alerts: Vec<Alert>,
}

/// What every node of a paired site knows about the pair.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct PairedSite {
    /// The site that responds. Its `error` is only in the status of the pair.
    pub this: SiteMember,
    /// Where it reaches the other site.
    pub other_url: String,
}

impl PairedSite {
    /// Whether this site is the primary.
    pub fn is_primary(&self) -> bool {
        self.this.role == SiteMember::PRIMARY
    }

    /// The role and the other site, in words.
    pub fn summary(&self) -> String {
        format!("{}, paired with {}", self.this.role_text(), self.other_url)
    }
}

/// The state of the process, as `/healthz` names it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub enum State {
    /// Healthy.
    Serving,
    /// Serving, but data is corrupt, redundancy is reduced or writes are rejected.
    Degraded,
    /// Read-only until the server is restarted or its drives are back.
    Failed,
    /// Shutting down.
    Stopping,
}

/// Startup statistics.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Start {
    /// The startup time.
    pub milliseconds: u64,
    /// Commands replayed from the write-ahead log.
    pub replayed: u64,
}

/// The capacity of all drives, in bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Drive {
    /// Raw capacity. A file system that several drives share counts once.
    pub total: u64,
    /// Raw free space.
    pub available: u64,
    /// Raw space used by objects, including parity and copies.
    pub stored: u64,
    /// Raw space used by indexes, their snapshots and the WAL, and by deleted data until it is
    /// reclaimed.
    #[serde(default)]
    pub overhead: u64,
    /// Free space for object data, after parity and reserves.
    #[serde(default)]
    pub usable: u64,
    /// When storage will be full.
    pub full: Forecast,
}

/// When storage will be full at the current growth rate.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(tag = "kind", rename_all = "camelCase")]
pub enum Forecast {
    /// There is less than a day of history.
    Unknown,
    /// Not within five years.
    NotSoon,
    /// Within a number of days.
    Within {
        /// The number of days.
        days: u32,
    },
}

/// Request statistics for an interval.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Traffic {
    /// The length of the interval.
    pub seconds: u32,
    /// The number of requests.
    pub requests: u64,
    /// The number of server errors.
    pub failed: u64,
    /// The 99th percentile of latency; null without requests.
    pub p99_micros: Option<u64>,
}

/// Bucket and object totals.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Stored {
    /// Buckets of all accounts.
    pub buckets: u64,
    /// Objects in all buckets.
    pub objects: u64,
    /// Bytes of all versions.
    pub bytes: u64,
    /// How many fewer bytes are stored because of compression, before copies and parity.
    #[serde(default)]
    pub compression_saved_bytes: u64,
    /// The five largest buckets of the caller's account.
    pub largest: Vec<BucketSize>,
}

/// The size of a bucket.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct BucketSize {
    /// The bucket name.
    pub name: BucketName,
    /// The number of objects.
    pub objects: u64,
    /// Bytes of all versions.
    pub bytes: u64,
}
