//! Backups of the whole store. A target is an absolute path on the server's machine, or
//! `s3://bucket/prefix`; a request without one means the [usual one](BackupState::target).
//!
//! Making, verifying and restoring are jobs: one runs at a time, and outlives its request.

use coffer_types::{BucketName, Timestamp};
use serde::{Deserialize, Serialize};

use crate::Hidden;

/// Asks how backups stand. It does not touch the target.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct GetBackupState {}

/// How backups stand.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct BackupState {
    /// The target of the settings, or else that of the last backup.
    pub target: Option<String>,
    /// When the schedule makes the next one.
    pub next: Option<Timestamp>,
    /// The endpoint of `s3://` targets.
    pub remote: Option<String>,
    /// The last jobs since the start, the newest first.
    pub jobs: Vec<BackupJob>,
}

/// A backup, a verification or a restore.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct BackupJob {
    /// When it began. No two have the same.
    pub began: Timestamp,
    /// What it is, in words.
    pub title: String,
    /// Whether it has ended, and how.
    pub state: JobState,
    /// What it does, with rate and time left; in the end, what it did.
    pub message: String,
    /// Bytes of its present stage so far.
    pub done: u64,
    /// How many are expected; 0 if that is not known.
    pub expected: u64,
}

/// Whether a job has ended, and how.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub enum JobState {
    /// It has not.
    Running,
    /// All is well.
    Done,
    /// It came to its end, and met damage.
    Damaged,
    /// It ended early.
    Failed,
}

/// Reads which backups a target has.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default, deny_unknown_fields)]
pub struct ListBackups {
    /// Naming one needs `coffer:CreateBackup`, too.
    pub target: Option<String>,
}

/// The backups of a target.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Backups {
    /// The newest first.
    pub backups: Vec<Backup>,
}

/// One backup. If it cannot be read, it has only a number and a problem.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Backup {
    /// Its number in its target.
    pub number: u64,
    /// The moment that it shows.
    pub time: Option<Timestamp>,
    /// Its objects.
    pub objects: u64,
    /// Bytes of all versions.
    pub bytes: u64,
    /// Bytes that it added to the target.
    pub written: u64,
    /// What is known to be wrong with it, without a verification.
    pub problem: Option<String>,
}

/// Begins a backup. It has every write that was acknowledged before.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
pub struct CreateBackup {
    /// Where to.
    pub target: Option<String>,
    /// If there is one, the store key goes along under it. At least 12 characters.
    pub passphrase: Option<Hidden>,
    /// Use the target although it was emptied, or another copy of this store has used it last.
    pub take_over: bool,
}

/// Begins to read every byte of a target.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default, deny_unknown_fields)]
pub struct VerifyBackups {
    /// Which one.
    pub target: Option<String>,
}

/// Begins to bring a bucket, or a part of it, back. Nothing that is there is replaced.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct RestoreBucket {
    /// Where from.
    pub target: Option<String>,
    /// From this backup, instead of the newest.
    pub number: Option<u64>,
    /// Or from the newest that is not later.
    pub at: Option<Timestamp>,
    /// The name of the bucket in the backup.
    pub bucket: BucketName,
    /// What the keys begin with.
    #[serde(default)]
    pub prefix: String,
    /// Into a bucket of this name, instead of its own.
    pub into: Option<BucketName>,
}

/// Stops the running job, if there is one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct CancelBackupJob {}

/// Says where `s3://` targets are. It is stored sealed; only the URL is ever shown again.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SetBackupRemote {
    /// Scheme, host and port of the endpoint.
    pub url: String,
    /// The region to sign for.
    pub region: String,
    /// An access key that may list, read, write and delete there.
    pub access_key: String,
    /// Its secret.
    pub secret: Hidden,
    /// Its session token, if it is temporary.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub session_token: Option<Hidden>,
    /// Whether the bucket goes into the host name instead of the path.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub virtual_host: bool,
    /// A target to list first. If that fails, endpoint and key stay as they are.
    pub target: Option<String>,
}
