//! Background jobs that delete, copy, move or restore a selection of objects.

use std::fmt;

use coffer_types::{BucketName, Timestamp};
use serde::{Deserialize, Serialize};

use crate::{At, Selection};

/// The ID of a job: 16 lower-case hexadecimal digits.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(transparent)]
pub struct JobId(String);

impl JobId {
    /// Parses an ID; `None` if it is malformed.
    pub fn parse(text: &str) -> Option<Self> {
        let is_digit = |byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f');
        (text.len() == 16 && text.bytes().all(is_digit)).then(|| Self(text.to_owned()))
    }

    /// The ID as text.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl From<u64> for JobId {
    fn from(number: u64) -> Self {
        Self(format!("{number:016x}"))
    }
}

impl fmt::Display for JobId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl At for JobId {
    const INVALID: &'static str = "invalid-job-id";

    fn in_path(&self) -> &str {
        self.as_str()
    }

    fn from_path(text: &str) -> Result<Self, String> {
        Self::parse(text).ok_or_else(|| "a job ID has 16 hexadecimal digits".to_owned())
    }
}

/// What a job does with each selected object.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub enum JobKind {
    /// Deletes it. In a versioned bucket this adds a delete marker.
    Delete,
    /// Permanently deletes all its versions and delete markers.
    DeleteVersions,
    /// Copies it to the destination.
    Copy,
    /// Copies it to the destination and deletes the source. This is also how to rename.
    Move,
    /// Copies the version that was current at `asOf` over the latest one. Without `asOf`, brings
    /// back the last version of each deleted object.
    Restore,
}

/// Starts a job. Unless it only copies, it skips objects that are written after it starts. While
/// versioning is suspended, each key that it writes or deletes permanently loses its null version.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct CreateJob {
    /// What to do.
    pub kind: JobKind,
    /// The objects to do it with.
    pub selection: Selection,
    /// Required for `copy` and `move`.
    #[serde(default)]
    pub destination: Option<JobDestination>,
    /// For `restore`: the time to go back to.
    #[serde(default)]
    pub as_of: Option<Timestamp>,
    /// For `restore`: skips every object that exists now, so that no later upload is reverted.
    /// Implied without `asOf`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub only_deleted: bool,
    /// For a `delete` or `move` that was confirmed as reversible: the job is rejected unless the
    /// source bucket has versioning enabled, and fails as soon as versioning is suspended.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub require_versioning: bool,
    /// For `deleteVersions`: also deletes versions under retention in governance mode. Requires
    /// `s3:BypassGovernanceRetention`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub bypass_governance: bool,
    /// `countedAt` of the count that the user has confirmed. The job then also skips the objects that
    /// were written since that count. Not for `copy`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub counted_at: Option<String>,
}

impl CreateJob {
    /// A request without options.
    pub fn new(kind: JobKind, selection: Selection) -> Self {
        Self {
            kind,
            selection,
            destination: None,
            as_of: None,
            only_deleted: false,
            require_versioning: false,
            bypass_governance: false,
            counted_at: None,
        }
    }
}

/// Where a job copies or moves objects to.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct JobDestination {
    /// The destination bucket.
    pub bucket: BucketName,
    /// Replaces the selection's `base` in each key. To rename an object or a folder, use its old
    /// key as the base and its new key here.
    #[serde(default)]
    pub prefix: String,
    /// What to do if the destination key exists.
    #[serde(default)]
    pub on_conflict: OnConflict,
}

/// What a job does if the destination key exists.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub enum OnConflict {
    /// Leaves both objects as they are.
    #[default]
    Skip,
    /// Overwrites the destination.
    Replace,
}

/// The status of a job.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub enum JobStatus {
    /// It is counting or processing objects.
    Running,
    /// It processed everything without a failure.
    Succeeded,
    /// Some objects failed, or an error stopped it.
    Failed,
    /// A user canceled it.
    Canceled,
    /// The server stopped while it was running.
    Interrupted,
}

/// A job and its progress. Counts are objects, or versions for `deleteVersions`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Job {
    /// Its ID.
    pub id: JobId,
    /// The bucket that holds the selection.
    pub bucket: BucketName,
    /// The request that started it. Send it again to repeat the job.
    pub request: CreateJob,
    /// The name of the user, or the ID of the access key, that started it.
    pub created_by: String,
    /// When it started.
    pub created_at: Timestamp,
    /// When it ended; null while it runs, and after a crash.
    pub finished_at: Option<Timestamp>,
    /// Its status.
    pub status: JobStatus,
    /// How many are selected; null while they are being counted.
    pub total: Option<u64>,
    /// How many were processed successfully.
    pub done: u64,
    /// How many were left alone: the destination exists, the version is already current, or the
    /// object changed after the job started.
    pub skipped: u64,
    /// The first of their keys, except for `restore`. They are not kept across a restart.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub skipped_keys: Vec<String>,
    /// How many failed. `total - done - skipped - failed` have not been touched.
    pub failed: u64,
    /// The size of those that are done, in bytes.
    pub bytes: u64,
    /// The error that stopped the whole job, if any.
    pub error: Option<String>,
    /// The first object that failed, if any.
    pub first_failure: Option<JobFailure>,
}

/// Lists the caller's jobs, or with `coffer:ListJobs` all jobs of the account.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ListJobs {
    /// Only jobs on this bucket.
    #[serde(default)]
    pub bucket: Option<BucketName>,
    /// Only jobs of this kind.
    #[serde(default)]
    pub kind: Option<JobKind>,
    /// Only jobs with this status.
    #[serde(default)]
    pub status: Option<JobStatus>,
    /// `next` of the previous page.
    #[serde(default)]
    pub cursor: Option<String>,
}

/// A page of jobs, newest first.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Jobs {
    /// At most 50 jobs.
    pub jobs: Vec<Job>,
    /// The cursor of the next page; null after the last one.
    pub next: Option<String>,
}

/// Gets a job.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct GetJob {}

/// Cancels a job. The objects in progress are finished first, so poll until the status changes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct CancelJob {}

/// Lists the objects that a job failed on.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ListJobFailures {}

/// The first failures of a job.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct JobFailures {
    /// At most 1,000 failures, and fewer if the keys are long.
    pub failures: Vec<JobFailure>,
    /// False if the job had more failures than were recorded.
    pub complete: bool,
}

/// An object that a job failed on.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct JobFailure {
    /// The object key.
    pub key: String,
    /// The version ID, if the job worked on a specific version.
    pub version_id: Option<String>,
    /// What went wrong.
    pub error: String,
}
