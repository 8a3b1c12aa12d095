//! `coffer object copy`, `move`, `delete` and `restore`, most of which run as jobs on the server.

use clap::Args;
use coffer_cli_common::failure::Failure;
use coffer_cli_common::units::{count, date_time};
use coffer_mgmt_api::{
    CountObjects, CreateJob, Job, JobDestination, JobKind, OnConflict, RestoreVersion,
    SelectedVersion, Selection, Versioning,
};
use coffer_types::Timestamp;

use super::size::Size;
use super::{RecursiveArg, file_name, no_match};
use crate::output::warn;
use crate::prompt::Confirmation;
use crate::remote::job;
use crate::remote::session::Session;
use crate::remote::transfer::ConflictArgs;
use crate::remote::versioning::{self, warn_if_suspended};
use crate::values::{ObjectPath, time};

#[derive(Args, Clone, Copy)]
struct WaitArgs {
    /// Return once the job has started; Ctrl-C also leaves it running
    #[arg(long)]
    no_wait: bool,
}

impl WaitArgs {
    /// Starts a job and prints its result. Returns it if it has finished without a failure.
    /// `if_empty` is the error for a job that selects nothing.
    fn run_job(
        self,
        session: &Session,
        path: &ObjectPath,
        request: &CreateJob,
        if_empty: Failure,
    ) -> Result<Option<Job>, Failure> {
        if !path.is_folder() && is_known_to_be_empty(session, path, request) {
            return Err(if_empty);
        }
        let started = match session.call(&path.bucket, request) {
            Err(error) if error.is_denied() => return Err(session.denied(path, &error)),
            started => started?,
        };
        if self.no_wait {
            let id = &started.id;
            session.report(
                &started,
                &format!("Started job {id}. Follow it with: coffer job wait {id}"),
            )?;
            return Ok(None);
        }
        let finished = job::wait(session, started)?;
        if finished.total == Some(0) && finished.error.is_none() {
            return Err(if_empty);
        }
        job::report(session, &finished)?;
        Ok(Some(finished))
    }
}

/// Keeps a mistyped key from leaving a successful job in the history. The job reports any error.
fn is_known_to_be_empty(session: &Session, path: &ObjectPath, job: &CreateJob) -> bool {
    let request = CountObjects {
        selection: job.selection.clone(),
        all_versions: matches!(job.kind, JobKind::DeleteVersions | JobKind::Restore),
        ..CountObjects::default()
    };
    let count = session.call(&path.bucket, &request);
    count.is_ok_and(|count| count.versions + count.delete_markers == 0 && count.next.is_none())
}

fn selection(path: &ObjectPath) -> Result<Selection, Failure> {
    let base = Selection { base: path.key.clone(), ..Selection::default() };
    Ok(if path.is_folder() {
        Selection { prefixes: vec![path.key.clone()], ..base }
    } else {
        Selection { keys: vec![path.object_key()?], ..base }
    })
}

#[derive(Args)]
pub(crate) struct CopyArgs {
    /// Object, folder (ending in /), or bucket
    #[arg(value_name = "SOURCE")]
    source: ObjectPath,
    /// New key, folder (ending in /), or bucket
    #[arg(value_name = "DESTINATION")]
    destination: ObjectPath,
    #[command(flatten)]
    recursive: RecursiveArg,
    #[command(flatten)]
    conflicts: ConflictArgs,
    #[command(flatten)]
    wait: WaitArgs,
}

impl CopyArgs {
    pub(super) fn run(self, session: &Session) -> Result<(), Failure> {
        warn_if_suspended(session, &self.destination.bucket, &self.destination.key);
        self.transfer(session, JobKind::Copy, false)
    }

    fn transfer(
        self,
        session: &Session,
        kind: JobKind,
        require_versioning: bool,
    ) -> Result<(), Failure> {
        let Self { source, destination, recursive, conflicts, wait } = self;
        recursive.check(&source)?;
        let is_local = std::path::Path::new(source.bucket.as_str()).exists();
        if is_local && session.bucket(&source.bucket).is_err_and(|error| error.no_bucket()) {
            let name = &source.bucket;
            return Err(Failure::failed(format!(
                "bucket {name} does not exist; for local files, use `coffer object upload`"
            )));
        }
        let prefix = if source.is_folder() {
            destination.as_folder().key
        } else if destination.is_folder() {
            destination.key + file_name(&source.key)
        } else {
            destination.key
        };
        let on_conflict = if conflicts.overwrite { OnConflict::Replace } else { OnConflict::Skip };
        let destination = Some(JobDestination { bucket: destination.bucket, prefix, on_conflict });
        let request = CreateJob {
            destination,
            require_versioning,
            ..CreateJob::new(kind, selection(&source)?)
        };
        match wait.run_job(session, &source, &request, no_match(&source))? {
            Some(job) if job.skipped > 0 && !conflicts.skip_existing => {
                let reason = if conflicts.overwrite {
                    "the source changed during the job"
                } else {
                    "the destination exists (use --overwrite or --skip-existing), or the source \
                     changed during the job"
                };
                Err(Failure::failed(format!("skipped {}: {reason}", count(job.skipped, "object"))))
            }
            _ => Ok(()),
        }
    }
}

#[derive(Args)]
pub(crate) struct MoveArgs {
    #[command(flatten)]
    copy: CopyArgs,
    #[command(flatten)]
    confirmation: Confirmation,
}

impl MoveArgs {
    pub(super) fn run(self, session: &Session) -> Result<(), Failure> {
        let CopyArgs { source, destination, .. } = &self.copy;
        source.reject_empty_key()?;
        if destination.bucket != source.bucket {
            warn_if_suspended(session, &destination.bucket, &destination.key);
        }
        // Only current versions are copied, so an older null version would be lost.
        let versioning = warn_if_suspended(session, &source.bucket, &source.key);
        if session.is_dry_run() {
            self.copy.recursive.check(source)?;
            let size = Size::of(session, &source.bucket, selection(source)?, false)?;
            if size.is_empty() {
                return Err(no_match(source));
            }
            session.bucket(&destination.bucket)?;
            let size = size.describe();
            return session
                .would_delete(format!("{source} ({size}) after copying it to {destination}"));
        }
        if versioning == Some(Versioning::Suspended) {
            self.confirmation.ask(&format!("Move {source}?"))?;
        }
        self.copy.transfer(session, JobKind::Move, versioning == Some(Versioning::Enabled))
    }
}

#[derive(Args)]
pub(crate) struct DeleteArgs {
    /// Object, or folder (ending in /)
    #[arg(value_name = "BUCKET/KEY")]
    path: ObjectPath,
    /// Permanently delete all versions and delete markers
    #[arg(long, group = "versions")]
    all_versions: bool,
    /// Permanently delete this version of a single object
    #[arg(long, value_name = "ID", group = "versions")]
    version_id: Option<String>,
    /// Also delete versions under retention in governance mode
    #[arg(long, requires = "versions")]
    bypass_governance: bool,
    #[command(flatten)]
    recursive: RecursiveArg,
    #[command(flatten)]
    confirmation: Confirmation,
    #[command(flatten)]
    wait: WaitArgs,
}

impl DeleteArgs {
    pub(super) fn run(self, session: &Session) -> Result<(), Failure> {
        let path = &self.path;
        // `BUCKET/$FOLDER` with an unset variable must not delete everything.
        if path.key.is_empty() {
            return Err(Failure::usage(format!(
                "name an object or a folder; to delete everything, run `coffer bucket empty {}`",
                path.bucket
            )));
        }
        self.recursive.check(path)?;
        if !session.is_dry_run() {
            self.confirmation.check_possible()?;
        }
        let selection = match self.version_id.clone() {
            Some(version_id) => {
                let versions = vec![SelectedVersion { key: path.object_key()?, version_id }];
                Selection { versions, ..Selection::default() }
            }
            None => selection(path)?,
        };
        let of_versions = self.all_versions || self.version_id.is_some();
        let is_reversible = !of_versions
            && warn_if_suspended(session, &path.bucket, &path.key) == Some(Versioning::Enabled);
        if session.is_dry_run() {
            let how = if is_reversible { "can be restored" } else { "permanently" };
            let size = self.size(session, &selection, of_versions)?.describe();
            return session.would_delete(format!("{path} ({size}; {how})"));
        }
        let counted_at = if self.confirmation.is_needed() {
            let size = self.size(session, &selection, of_versions)?;
            self.confirm(&size, is_reversible)?;
            size.counted_at
        } else {
            None
        };
        let kind = if of_versions { JobKind::DeleteVersions } else { JobKind::Delete };
        let request = CreateJob {
            require_versioning: is_reversible,
            bypass_governance: self.bypass_governance,
            counted_at,
            ..CreateJob::new(kind, selection)
        };
        match self.wait.run_job(session, path, &request, self.not_found())? {
            Some(job) if job.skipped > 0 && request.counted_at.is_some() => {
                Err(Failure::failed(format!(
                    "skipped {} that changed after the count, or had gone: run the command again",
                    count(job.skipped, if of_versions { "version" } else { "object" })
                )))
            }
            _ => Ok(()),
        }
    }

    fn not_found(&self) -> Failure {
        match &self.version_id {
            Some(id) => Failure::failed(format!("version {id} of {} not found", self.path)),
            None => no_match(&self.path),
        }
    }

    fn size(
        &self,
        session: &Session,
        selection: &Selection,
        of_versions: bool,
    ) -> Result<Size, Failure> {
        let size = Size::of(session, &self.path.bucket, selection.clone(), of_versions)?;
        if size.is_empty() { Err(self.not_found()) } else { Ok(size) }
    }

    fn confirm(&self, size: &Size, is_reversible: bool) -> Result<(), Failure> {
        let path = &self.path;
        let what = format!("{path}: {}", size.describe());
        if is_reversible {
            let undo = "`coffer object restore` can undo this.";
            return self.confirmation.ask(&format!("{undo} Delete {what}?"));
        }
        if path.is_folder() {
            let warning = format!("This permanently deletes {what}.");
            return self.confirmation.ask_for_name(&warning, path.bucket.as_str());
        }
        self.confirmation.ask(&format!("Permanently delete {what}?"))
    }
}

#[derive(Args)]
pub(crate) struct RestoreArgs {
    /// Object, folder (ending in /), or bucket
    #[arg(value_name = "BUCKET[/KEY]")]
    path: ObjectPath,
    /// Restore the versions that were current at this time, such as 2026-12-24T18:00 (UTC) or
    /// "10 min ago" [default: restore only deleted objects, to their last version]
    #[arg(long, value_name = "TIME", value_parser = time)]
    at: Option<Timestamp>,
    /// With --at, restore only objects that are deleted now, and keep all others as they are
    #[arg(long, requires = "at")]
    only_deleted: bool,
    /// Make this version of a single object the current one
    #[arg(long, value_name = "ID", conflicts_with_all = ["at", "only_deleted", "no_wait"])]
    version_id: Option<String>,
    #[command(flatten)]
    confirmation: Confirmation,
    #[command(flatten)]
    wait: WaitArgs,
}

impl RestoreArgs {
    pub(super) fn run(self, session: &Session) -> Result<(), Failure> {
        let path = &self.path;
        let state = match versioning::state(session, &path.bucket, &path.key) {
            Err(error) if error.is_denied() => None,
            state => Some(state?),
        };
        if state == Some(Versioning::Off) {
            return Err(Failure::failed(format!(
                "versioning was never enabled for bucket {}, so it has no versions to restore",
                path.bucket
            )));
        }
        if let Some(version) = self.version_id {
            let request = RestoreVersion { key: path.object_key()?, version };
            if state != Some(Versioning::Enabled) {
                match state {
                    Some(_) => versioning::warn_suspended(&path.bucket),
                    None => warn("cannot check that versioning is enabled: access denied"),
                }
                self.confirmation
                    .ask(&format!("Restore {path}, and lose its null version if it has one?"))?;
            }
            return session
                .report(&session.call(&path.bucket, &request)?, &format!("Restored {path}."));
        }
        if let Some(at) = self.at.filter(|_| !self.only_deleted) {
            let at = date_time(at);
            self.confirmation
                .ask(&format!("Replace the current versions in {path} with those of {at}?"))?;
        }
        let request = CreateJob {
            as_of: self.at,
            only_deleted: self.only_deleted,
            ..CreateJob::new(JobKind::Restore, selection(path)?)
        };
        let if_empty = if self.at.is_some() { no_match(path) } else { nothing_deleted(path) };
        self.wait.run_job(session, path, &request, if_empty).map(drop)
    }
}

fn nothing_deleted(path: &ObjectPath) -> Failure {
    let hint = if path.is_folder() { "" } else { "; a folder must end in /" };
    Failure::failed(format!("no deleted objects to restore in {path}{hint}"))
}
