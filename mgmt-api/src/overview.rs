//! The state of the server in figures. `None` means that a figure could not be read: it is never 0.

use coffer_types::{AccessKeyId, BucketName, Timestamp};
use serde::{Deserialize, Serialize};

/// Asks for it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct GetOverview {}

/// What the first page shows.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Overview {
    /// Whether everything works.
    pub state: State,
    /// When the process began.
    pub began: Timestamp,
    /// What the last start did.
    pub start: Option<Start>,
    /// All drives together.
    pub drive: Option<Drive>,
    /// S3 requests of the last minute.
    pub traffic: Traffic,
    /// What is stored.
    pub stored: Option<Stored>,
    /// The moment that the last good backup shows.
    pub backup: Option<Timestamp>,
    /// When the last pass of the scrub began that has read everything.
    pub scrubbed: Option<Timestamp>,
    /// What needs a person, the most urgent first.
    pub needs: Vec<Need>,
}

/// The state of the process, as `/healthz` names it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub enum State {
    /// Everything works.
    Serving,
    /// It serves, but something is damaged or refused.
    Degraded,
    /// Nothing is written until the next start.
    Failed,
    /// No new work.
    Stopping,
}

/// What a start did.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Start {
    /// How long it took.
    pub milliseconds: u64,
    /// Changes that were replayed from the log.
    pub replayed: u64,
}

/// The drive, in bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Drive {
    /// Its size.
    pub total: u64,
    /// What is free.
    pub available: u64,
    /// What stored objects take.
    pub stored: u64,
    /// Free space for object data, after parity and reserves.
    #[serde(default)]
    pub usable: u64,
    /// When it will be full.
    pub full: Forecast,
}

/// When a drive will be full at its present pace.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(tag = "kind", rename_all = "camelCase")]
pub enum Forecast {
    /// It has not been watched for a day yet.
    Unknown,
    /// Not within five years.
    NotSoon,
    /// In so many days.
    Within {
        /// The days.
        days: u32,
    },
}

/// Requests over some time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Traffic {
    /// Over how many seconds they were counted.
    pub seconds: u32,
    /// How many.
    pub requests: u64,
    /// How many of them the server failed.
    pub failed: u64,
    /// 99 of 100 took no longer; `None` without requests.
    pub p99_micros: Option<u64>,
}

/// What is stored.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Stored {
    /// Buckets of all accounts.
    pub buckets: u64,
    /// Their objects.
    pub objects: u64,
    /// Bytes of all versions.
    pub bytes: u64,
    /// The largest buckets of the account that asks, at most five.
    pub largest: Vec<BucketSize>,
}

/// The size of a bucket.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct BucketSize {
    /// Its name.
    pub name: BucketName,
    /// Its objects.
    pub objects: u64,
    /// Bytes of all versions.
    pub bytes: u64,
}

/// Something that needs a person.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(tag = "kind", rename_all = "camelCase", rename_all_fields = "camelCase")]
pub enum Need {
    /// Writes are refused or delayed.
    WritesRefused {
        /// Why, in a sentence.
        why: String,
    },
    /// Something stored cannot be read any more.
    Damaged {
        /// A sentence for each, at most 100.
        found: Vec<String>,
        /// How many there are.
        count: u64,
    },
    /// Drives are missing, or something lacks shards or copies.
    Drives {
        /// Which, and what to do, in a sentence.
        why: String,
    },
    /// The drive is more than 85 % full.
    DriveFull {
        /// How full.
        percent: u8,
    },
    /// Others can read what this browser sends.
    NotEncrypted,
    /// The last backup has failed, is damaged, or is overdue.
    Backup {
        /// Which of these, in a sentence.
        why: String,
    },
    /// There is one drive and no backup, and so one copy.
    OneCopy,
    /// Nobody has used these keys for 90 days.
    KeysUnused {
        /// Their ids.
        keys: Vec<AccessKeyId>,
    },
}
