//! Backups of the whole store. A target is an absolute path on the server's machine, or
//! `s3://bucket/prefix`; a request without one means the [usual one](BackupState::target).
//!
//! Making, verifying and restoring are jobs: one runs at a time, and outlives its request.

use coffer_types::{BucketName, Timestamp};
use serde::{Deserialize, Serialize};

use crate::Hidden;

/// Gets the backup status, without accessing the target.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct GetBackupState {}

/// The backup status.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct BackupState {
    /// The configured target, or else that of the last backup.
    pub target: Option<String>,
    /// The time of the last backup that was written there.
    pub last: Option<Timestamp>,
    /// The time of the next scheduled backup.
    pub next: Option<Timestamp>,
    /// The endpoint of `s3://` targets.
    pub remote: Option<String>,
    /// The other settings of that endpoint, without its secrets.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub remote_settings: Option<BackupRemoteSettings>,
    /// The other targets that this store has backed up to, the most recent first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub other_targets: Vec<String>,
    /// Recent jobs since startup, newest first.
    pub jobs: Vec<BackupJob>,
    /// A sentence with advice, if the last backup does not include the current store key.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key_warning: Option<String>,
    /// Where a copy of the current store key is said to be kept.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key_kept_at: Option<String>,
    /// Where the data in tiers is said to be kept safe.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tiers_kept_at: Option<String>,
    /// Whether the store was restored, and waits to be resumed. Absent if it does not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub paused: bool,
}

/// How the endpoint of `s3://` targets is used.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct BackupRemoteSettings {
    /// The region to sign for.
    pub region: String,
    /// The ID of the access key.
    pub access_key: String,
    /// Whether the bucket goes into the host name instead of the path.
    pub virtual_host: bool,
}

/// A backup, a verification or a restore.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct BackupJob {
    /// When the job started. It is unique among jobs.
    pub began: Timestamp,
    /// A description of the job.
    pub title: String,
    /// The state of the job.
    pub state: JobState,
    /// Whether it has failed because it was canceled.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub canceled: bool,
    /// Its progress, with rate and remaining time, or its result.
    pub message: String,
    /// Bytes processed in the current stage.
    pub done: u64,
    /// The expected total; 0 if unknown.
    pub expected: u64,
}

/// The state of a backup job.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub enum JobState {
    /// In progress.
    Running,
    /// Completed.
    Done,
    /// Completed, but found corruption.
    Damaged,
    /// Failed or cancelled.
    Failed,
}

/// Lists the backups in a target.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default, deny_unknown_fields)]
pub struct ListBackups {
    /// A target other than the default also requires `coffer:CreateBackup`.
    pub target: Option<String>,
}

/// The backups of a target.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Backups {
    /// Newest first.
    pub backups: Vec<Backup>,
}

/// One backup. If it cannot be read, it has only a number and a problem.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Backup {
    /// Its number in its target.
    pub number: u64,
    /// The time of its snapshot.
    pub time: Option<Timestamp>,
    /// The number of objects.
    pub objects: u64,
    /// Bytes of all versions.
    pub bytes: u64,
    /// Bytes that it added to the target.
    pub written: u64,
    /// A problem that is known without a verification.
    pub problem: Option<String>,
    /// Whether it includes its store key, under a passphrase. Without that key it restores no users,
    /// access keys or encrypted objects. Null if it is not known.
    pub has_store_key: Option<bool>,
    /// Bytes that were in tiers.
    pub tiered_bytes: u64,
    /// Whether it includes those. Otherwise a restore needs the tiers.
    pub includes_tiers: bool,
}

/// Lists the buckets that can be restored from a backup.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ListBackupBuckets {
    /// An absolute path on the server, or `s3://bucket/prefix`; by default the configured target.
    pub target: Option<String>,
    /// The backup; by default the newest.
    pub number: Option<u64>,
}

/// The buckets of all accounts in a backup.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct BackupBuckets {
    /// Their names, sorted.
    pub buckets: Vec<String>,
}

/// Starts a backup that includes every write acknowledged so far.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
pub struct CreateBackup {
    /// An absolute path on the server, or `s3://bucket/prefix`; by default the configured target.
    pub target: Option<String>,
    /// Set it to include the store key, encrypted. At least 12 characters.
    pub passphrase: Option<Hidden>,
    /// Accept a passphrase that differs from the last one in the target. Older backups keep theirs.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub change_passphrase: bool,
    /// Use the target although it was emptied, or another copy of this store has used it last.
    pub take_over: bool,
    /// Also copy the data that is in tiers, whatever `backup.include_tiers` says.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub include_tiers: bool,
    /// Where you keep a copy of the store key. This ends the alert `backupKey` until the key is rotated.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub key_kept_at: Option<String>,
    /// Where the data in tiers is kept safe without these backups. This ends the alert `backupTiers`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tiers_kept_at: Option<String>,
}

impl CreateBackup {
    /// The fewest characters of a passphrase.
    pub const PASSPHRASE_MIN: usize = 12;
}

/// Starts verifying all data in a target.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default, deny_unknown_fields)]
pub struct VerifyBackups {
    /// An absolute path on the server, or `s3://bucket/prefix`; by default the configured target.
    pub target: Option<String>,
}

/// Starts restoring a bucket, or a prefix of it. Existing objects are not overwritten.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct RestoreBucket {
    /// An absolute path on the server, or `s3://bucket/prefix`; by default the configured target.
    pub target: Option<String>,
    /// The backup to restore; by default the newest.
    pub number: Option<u64>,
    /// Restore the newest backup at or before this time. Excludes `number`.
    pub at: Option<Timestamp>,
    /// The name of the bucket in the backup.
    pub bucket: BucketName,
    /// Restore only keys with this prefix.
    #[serde(default)]
    pub prefix: String,
    /// The destination bucket; by default the original name.
    pub into: Option<BucketName>,
    /// Only repair the bucket's unreadable versions, which keep their IDs. Excludes `into`.
    #[serde(default, rename = "replaceUnreadable", skip_serializing_if = "std::ops::Not::not")]
    pub replace_unreadable: bool,
    /// The backup's passphrase, which is needed for encrypted objects of another store.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub passphrase: Option<Hidden>,
}

/// Stops the running job, if there is one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct CancelBackupJob {}

/// Resumes what a restored store has paused: everything that sends or deletes by itself, except the
/// rules of replication, which are enabled one by one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ResumeRestoredStore {}

/// Sets the endpoint and key of `s3://` targets. They are stored encrypted, and the secrets are
/// never returned.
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
    /// An `s3://` target to test with; by default the usual one. If listing it fails, nothing is
    /// changed.
    pub target: Option<String>,
}
