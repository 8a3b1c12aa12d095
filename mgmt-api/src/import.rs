//! Imports of buckets from another S3 store, and of packages from another registry.

use coffer_package_types::PackageImport;
use coffer_types::{BucketName, TargetName, Timestamp};
use serde::{Deserialize, Deserializer, Serialize};

use crate::{JobId, JobStatus};

/// Starts an import. It copies what is missing here, so it can be repeated.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[allow(clippy::struct_excessive_bools)] // independent options
pub struct StartImport {
    /// The source. Requires `coffer:UseTarget` on it.
    pub target: TargetName,
    /// The buckets to import; all of them if empty.
    #[serde(default)]
    pub buckets: Vec<BucketName>,
    /// Changes nothing, and reports what a real run would do.
    #[serde(default)]
    pub dry_run: bool,
    /// Permanently deletes imported versions that the source no longer has.
    #[serde(default)]
    pub delete: bool,
    /// Also compares the content and metadata of every version on both sides.
    #[serde(default)]
    pub verify: bool,
    /// Enables lifecycle rules even if they remove versions at once.
    #[serde(default)]
    pub apply_lifecycle: bool,
    /// Does not check bytes against the source's ETags, and drops its checksums.
    #[serde(default)]
    pub ignore_etags: bool,
    /// The most bytes to read from the source per second; at least 65,536.
    #[serde(default)]
    pub bytes_per_second: Option<u64>,
    /// Only fetches the newer versions of one bucket, which is a destination of replication.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fetch: Option<FetchNewer>,
    /// Which side wins, where buckets go, and what else is imported.
    #[serde(default, skip_serializing_if = "ImportOptions::is_default")]
    pub options: ImportOptions,
    /// Imports packages instead of buckets, from a target of the kind `registry`. Of the other
    /// fields, only `dryRun`, `verify` and `bytesPerSecond` apply then.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub packages: Option<PackageImport>,
}

impl StartImport {
    /// Whether the import removes anything here.
    pub fn deletes(&self) -> bool {
        self.delete || self.options.removes_local_changes()
    }

    /// A dry run of this import.
    #[must_use]
    pub fn to_dry_run(&self) -> Self {
        let mut request = Self { dry_run: true, ..self.clone() };
        request.options.preview = None;
        request
    }
}

/// The options of an import for a rehearsal, a cut-over, or a whole MinIO server.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
#[allow(clippy::struct_excessive_bools)] // independent options
pub struct ImportOptions {
    /// Permanently removes what was written or changed here since the first import. Implies `delete`.
    pub source_wins: bool,
    /// Also imports the users, keys and notifications of the source, which must be MinIO.
    pub minio: bool,
    /// Ends the move from MinIO. Implies `sourceWins` and `verify`. If both sides agree, the
    /// notifications start, and further imports from that source are rejected.
    pub finish: bool,
    /// Finishes although the report lists something that does not carry over.
    pub accept_differences: bool,
    /// The buckets that get another name here.
    pub rename: Vec<RenamedBucket>,
    /// The name of the account that gets the buckets, in place of the root account. Requires root.
    pub account: Option<String>,
    /// The name of MinIO's root user, if the target's key belongs to another user.
    pub root_user: Option<String>,
    /// Users, with their service accounts, and single service accounts to leave out.
    pub skip_users: Vec<String>,
    /// Buckets that the source has deleted or emptied, and that are permanently deleted or emptied
    /// here too. No other bucket is. Requires `delete`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub delete_buckets: Vec<BucketName>,
    /// Buckets that the source has deleted or emptied, and that stay here without failing the import.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub keep_buckets: Vec<BucketName>,
    /// What was created here after the first import, and stays without failing `finish`. Entries are
    /// named as in the report, such as `bucket/NAME` or `user/NAME`, and may end in `*`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub keep: Vec<String>,
    /// The last dry run. The import then removes only what that has reported, and fails if there is
    /// more to remove. A dry run can be named once.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub preview: Option<JobId>,
}

impl ImportOptions {
    /// Whether none is set.
    pub fn is_default(&self) -> bool {
        *self == Self::default()
    }

    /// Whether the import removes what was written here.
    pub fn removes_local_changes(&self) -> bool {
        self.source_wins || self.finish
    }
}

/// A bucket that gets another name.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct RenamedBucket {
    /// Its name at the source.
    pub from: BucketName,
    /// Its name here.
    pub to: BucketName,
}

impl RenamedBucket {
    /// Parses `OLD=NEW`.
    pub fn parse(text: &str) -> Result<Self, String> {
        let (from, to) = text.split_once('=').ok_or("write it as OLD=NEW")?;
        let name = |text| BucketName::parse(text).map_err(|error| error.to_string());
        Ok(Self { from: name(from)?, to: name(to)? })
    }
}

/// Which versions come back from a destination of replication. No setting is imported.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct FetchNewer {
    /// The bucket here, which must exist.
    pub into: BucketName,
    /// What keys must begin with.
    #[serde(default)]
    pub prefix: String,
    /// The earliest date of a version. Without it, a version must be later than all of its key here.
    #[serde(default)]
    pub since: Option<Timestamp>,
}

/// An import and its progress.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct ImportJob {
    /// Its ID.
    pub id: JobId,
    /// The request that started it.
    pub request: StartImport,
    /// The name of the user, or the ID of the access key, that started it.
    pub created_by: String,
    /// When it started.
    pub created_at: Timestamp,
    /// When it ended.
    pub finished_at: Option<Timestamp>,
    /// `failed` if anything is missing. Never `interrupted`, because it resumes.
    pub status: JobStatus,
    /// Tells the end more exactly: `running`, `succeeded`, `warnings`, `failed` or `canceled`. With
    /// `warnings`, all data carried over, but a setting or an attribute did not. More may be added.
    pub outcome: String,
    /// Why it failed.
    pub error: Option<String>,
    /// What it has done since it started or last resumed.
    pub report: ImportReport,
    /// Always null; see `request`. The previous release has the options here, so it and this one reject
    /// each other's jobs, and neither repeats one into other buckets than it had.
    #[serde(default, deserialize_with = "reject_previous_release")]
    #[cfg_attr(feature = "openapi", schema(value_type = Option<Object>))]
    pub options: (),
}

fn reject_previous_release<'de, D: Deserializer<'de>>(options: D) -> Result<(), D::Error> {
    let cause = "the server, or its cluster's leader, runs an older release";
    Deserialize::deserialize(options).map_err(|_| serde::de::Error::custom(cause))
}

impl ImportJob {
    /// The outcome of an import that lacks only settings or attributes.
    pub const WARNINGS: &str = "warnings";

    /// The request that carries out this dry run, and removes nothing that it did not report.
    pub fn confirmed(&self) -> StartImport {
        let mut request = StartImport { dry_run: false, ..self.request.clone() };
        request.options.preview = request.deletes().then(|| self.id.clone());
        request
    }

    /// Whether it has gone through the whole source. Otherwise its counts are lower bounds.
    pub fn is_complete(&self) -> bool {
        self.report.reached_end || self.status == JobStatus::Succeeded
    }

    /// Whether the data of this dry run fits. `None` if it may have left some uncounted.
    pub fn fits(&self) -> Option<bool> {
        let ImportReport { totals, usable_bytes, missing, warnings, .. } = self.report;
        if totals.copied.bytes > usable_bytes {
            return Some(false);
        }
        // What is missing beyond single versions can be a whole bucket.
        let is_counted = missing.saturating_sub(warnings) <= totals.failed.versions;
        (self.is_complete() && is_counted).then_some(true)
    }

    /// Whether that is its outcome.
    pub fn has_only_warnings(&self) -> bool {
        self.outcome == Self::WARNINGS
    }
}

/// What an import has done, or in a dry run would do.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct ImportReport {
    /// Everything that the source lists; null until it is counted.
    pub expected: Option<ImportAmount>,
    /// The sum of all buckets.
    pub totals: ImportCounts,
    /// How many bytes fitted into this store at the start.
    pub usable_bytes: u64,
    /// The first 250 buckets. Empty in a list of imports.
    pub buckets: Vec<ImportedBucket>,
    /// The first 250 repositories of an import of packages. Empty in a list of imports.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub repositories: Vec<ImportedRepository>,
    /// What is missing or was changed. Empty in a list of imports.
    pub findings: Vec<ImportFinding>,
    /// How many versions, settings and buckets did not carry over in full.
    pub missing: u64,
    /// How many of those concern only a setting or an attribute, and no data.
    #[serde(default)]
    pub warnings: u64,
    /// Whether it has gone through all buckets.
    #[serde(default)]
    pub reached_end: bool,
    /// Findings that did not fit. The server's log has all of them.
    pub omitted_findings: u64,
    /// The settings that this server needs to behave like the source, each with its reason.
    #[serde(default)]
    pub needed_settings: Vec<String>,
    /// What remains to do by hand.
    #[serde(default)]
    pub to_do: Vec<String>,
    /// Whether it has ended the move, so that further imports from its source are rejected.
    #[serde(default)]
    pub finished: bool,
}

/// Versions, including delete markers, and their size.
#[derive(Clone, Debug, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct ImportAmount {
    /// How many.
    pub versions: u64,
    /// Their size.
    pub bytes: u64,
}

/// What became of the source's versions. Each counts in one of the first four amounts.
#[derive(Clone, Debug, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct ImportCounts {
    /// They were copied.
    pub copied: ImportAmount,
    /// They were here already.
    pub unchanged: ImportAmount,
    /// They were deleted at the source, or replaced here, in the meantime.
    pub skipped: ImportAmount,
    /// They are missing here.
    pub failed: ImportAmount,
    /// Versions whose tags, ACL or lock followed a change at the source.
    pub updated: u64,
    /// Versions that were deleted because the source does not have them.
    pub deleted: u64,
    /// Versions that were compared and are equal.
    pub verified: u64,
}

impl ImportReport {
    /// Whether all data carried over, but not every setting or attribute.
    pub fn has_only_warnings(&self) -> bool {
        self.reached_end && self.warnings > 0 && self.warnings == self.missing
    }

    /// How far the import is, once the source is counted: the mean of its versions and its bytes,
    /// or the share of its repositories.
    pub fn percent(&self) -> Option<u8> {
        if !self.repositories.is_empty() {
            let done = self.repositories.iter().filter(|it| it.done).count();
            return u8::try_from(done * 100 / self.repositories.len()).ok();
        }
        let (all, done) = (self.expected?, self.totals.processed());
        let half =
            |done: u64, all: u64| done.min(all).saturating_mul(50).checked_div(all).unwrap_or(50);
        u8::try_from(half(done.versions, all.versions) + half(done.bytes, all.bytes)).ok()
    }
}

impl ImportCounts {
    /// Everything that was dealt with.
    pub fn processed(&self) -> ImportAmount {
        let all = [self.copied, self.unchanged, self.skipped, self.failed];
        ImportAmount {
            versions: all.iter().map(|it| it.versions).sum(),
            bytes: all.iter().fold(0, |sum, it| it.bytes.saturating_add(sum)),
        }
    }
}

/// One bucket of an import.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct ImportedBucket {
    /// Its name at the source.
    pub name: BucketName,
    /// What became of its versions.
    pub counts: ImportCounts,
}

/// One repository of an import of packages.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct ImportedRepository {
    /// Its name at the source.
    pub name: String,
    /// Its name here; null if it cannot be imported.
    pub local_name: Option<String>,
    /// Its format, as the source names it if Coffer lacks it.
    pub format: String,
    /// `hosted`, `cache` or `group`.
    pub kind: String,
    /// Whether the import has dealt with it.
    pub done: bool,
    /// What became of its files, or of the tags of its images. Each counts as one version.
    pub counts: ImportCounts,
}

/// One cause, and what it affects in one bucket.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct ImportFinding {
    /// Whether something did not carry over, which fails the import. Otherwise it is a note.
    pub missing: bool,
    /// Whether what is missing is only a setting or an attribute.
    #[serde(default)]
    pub warning: bool,
    /// The bucket or the repository; empty if it concerns the whole import.
    pub bucket: String,
    /// What happened.
    pub message: String,
    /// How often.
    pub count: u64,
    /// The first keys, each followed by its version ID if it has one.
    pub examples: Vec<String>,
}

/// Lists the caller's imports, or with `coffer:ListJobs` all of them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ListImports {}

/// Recent imports.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Imports {
    /// The newest 50, newest first.
    pub imports: Vec<ImportJob>,
}

/// Gets an import with its report.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct GetImport {}

/// Cancels an import. What it has copied stays.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct CancelImport {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_job_whose_options_are_outside_its_request_is_rejected() {
        let error = serde_json::from_str::<ImportJob>(r#"{"options": {}}"#).expect_err("rejected");
        assert!(error.to_string().contains("older release"), "{error}");
    }
}
