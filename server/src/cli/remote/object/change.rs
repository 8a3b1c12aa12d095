//! `coffer object copy`, `move`, `delete` and `restore`, most of which run as jobs on the server.

use clap::Args;
use coffer_mgmt_api::{
    CountObjects, CreateJob, Entry, Job, JobDestination, JobKind, ListVersions, ObjectCount,
    OnConflict, RestoreVersion, SearchObjects, SelectedVersion, Selection, Versioning,
};
use coffer_types::{ObjectKey, Timestamp};

use super::list::search_pages;
use super::{file_name, no_match};
use crate::cli::prompt::Confirmation;
use crate::cli::remote::call_error::CallError;
use crate::cli::remote::job;
use crate::cli::remote::session::Session;
use crate::cli::remote::transfer::{ConflictArgs, NotTransferred, Transfer, for_each_parallel};
use crate::cli::values::{ObjectPath, time};
use crate::failure::Failure;
use crate::units::{bytes, count, date_time};

#[derive(Args, Clone, Copy)]
struct WaitArgs {
    /// Return once the job has started; Ctrl-C also leaves it running
    #[arg(long)]
    no_wait: bool,
}

impl WaitArgs {
    /// Starts a job and prints its result. Returns it if it has finished without a failure.
    fn run_job(
        self,
        session: &Session,
        path: &ObjectPath,
        request: &CreateJob,
    ) -> Result<Option<Job>, Failure> {
        let started = session.call(&path.bucket, request)?;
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
            return Err(no_match(path));
        }
        job::report(session, &finished)?;
        Ok(Some(finished))
    }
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
    conflicts: ConflictArgs,
    #[command(flatten)]
    wait: WaitArgs,
}

impl CopyArgs {
    pub(super) fn run(self, session: &Session, kind: JobKind) -> Result<(), Failure> {
        let Self { source, destination, conflicts, wait } = self;
        let prefix = if source.is_folder() {
            destination.as_folder().key
        } else if destination.is_folder() {
            destination.key + file_name(&source.key)
        } else {
            destination.key
        };
        let on_conflict = if conflicts.overwrite { OnConflict::Replace } else { OnConflict::Skip };
        let destination = Some(JobDestination { bucket: destination.bucket, prefix, on_conflict });
        let request = CreateJob { kind, selection: selection(&source)?, destination, as_of: None };
        match wait.run_job(session, &source, &request)? {
            Some(job) if job.skipped > 0 && !conflicts.skip_existing => {
                Err(Failure::failed(format!(
                    "the destination already has {}: use --overwrite or --skip-existing",
                    count(job.skipped, "object")
                )))
            }
            _ => Ok(()),
        }
    }
}

#[derive(Args)]
pub(crate) struct DeleteArgs {
    /// Object, or folder (ending in /)
    #[arg(value_name = "BUCKET/KEY")]
    path: ObjectPath,
    /// Permanently delete all versions and delete markers
    #[arg(long)]
    all_versions: bool,
    /// Permanently delete this version of a single object
    #[arg(long, value_name = "ID", conflicts_with = "all_versions")]
    version_id: Option<String>,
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
                "name an object or a folder; to delete everything, run `coffer empty {}`",
                path.bucket
            )));
        }
        self.confirmation.check_possible()?;
        let selection = match self.version_id.clone() {
            Some(version_id) => {
                let versions = vec![SelectedVersion { key: path.object_key()?, version_id }];
                Selection { versions, ..Selection::default() }
            }
            None => selection(path)?,
        };
        let of_versions = self.all_versions || self.version_id.is_some();
        if self.confirmation.is_needed() {
            self.confirm(session, &selection, of_versions)?;
        }
        let kind = if of_versions { JobKind::DeleteVersions } else { JobKind::Delete };
        let request = CreateJob { kind, selection, destination: None, as_of: None };
        self.wait.run_job(session, path, &request).map(drop)
    }

    fn confirm(
        &self,
        session: &Session,
        selection: &Selection,
        of_versions: bool,
    ) -> Result<(), Failure> {
        let path = &self.path;
        let first = CountObjects {
            selection: selection.clone(),
            all_versions: of_versions,
            ..CountObjects::default()
        };
        let pages = session.all_pages(&path.bucket, first, |request, page| {
            let next =
                page.next.clone().map(|cursor| CountObjects { cursor: Some(cursor), ..request });
            (vec![page], next)
        })?;
        let sum = |field: fn(&ObjectCount) -> u64| pages.iter().map(field).sum::<u64>();
        let number = sum(|page| page.versions + page.delete_markers);
        if number == 0 {
            return Err(no_match(path));
        }
        let number = count(number, if of_versions { "version" } else { "object" });
        let what = format!("{path}: {number}, {}", bytes(sum(|page| page.bytes)));
        if !of_versions && session.bucket(&path.bucket)?.versioning == Versioning::Enabled {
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
#[command(mut_arg("no_wait", |flag| flag.requires("at")))]
pub(crate) struct RestoreArgs {
    /// Object, folder (ending in /), or bucket
    #[arg(value_name = "BUCKET[/KEY]")]
    path: ObjectPath,
    /// Restore the versions that were current at this time, such as 2026-12-24T18:00 (UTC) or
    /// "10 min ago" [default: restore only deleted objects, to their last version]
    #[arg(long, value_name = "TIME", value_parser = time)]
    at: Option<Timestamp>,
    /// Make this version of a single object the current one
    #[arg(long, value_name = "ID", conflicts_with = "at")]
    version_id: Option<String>,
    #[command(flatten)]
    confirmation: Confirmation,
    #[command(flatten)]
    wait: WaitArgs,
}

impl RestoreArgs {
    pub(super) fn run(self, session: &Session) -> Result<(), Failure> {
        let path = &self.path;
        let bucket = session.bucket(&path.bucket);
        if bucket.is_ok_and(|bucket| bucket.versioning == Versioning::Off) {
            return Err(Failure::failed(format!(
                "versioning was never enabled for bucket {}, so it has no versions to restore",
                path.bucket
            )));
        }
        if let Some(version) = self.version_id {
            let request = RestoreVersion { key: path.object_key()?, version };
            return session
                .report(&session.call(&path.bucket, &request)?, &format!("Restored {path}."));
        }
        let Some(at) = self.at else { return undelete(session, path) };
        let question =
            format!("Replace the current versions in {path} with those of {}?", date_time(at));
        self.confirmation.ask(&question)?;
        let (kind, selection) = (JobKind::Restore, selection(path)?);
        let request = CreateJob { kind, selection, destination: None, as_of: Some(at) };
        self.wait.run_job(session, path, &request).map(drop)
    }
}

/// Restores every object whose current version is a delete marker.
fn undelete(session: &Session, path: &ObjectPath) -> Result<(), Failure> {
    let transfer = Transfer::new("Restored", ConflictArgs::default());
    let restore = |key: &ObjectKey| transfer.record(key.as_str(), undelete_one(session, path, key));
    let result = if path.is_folder() {
        let prefix = path.key.clone();
        let search = SearchObjects { prefix, recursive: true, deleted: true, ..Default::default() };
        search_pages(session, path, search).try_for_each(|page| {
            for_each_parallel(page?.into_iter(), |entry| match entry {
                Entry::Object(object) if object.deleted => restore(&object.key),
                _ => Ok(()),
            })
        })
    } else {
        restore(&path.object_key()?)
    };
    let totals = transfer.finish(result)?;
    if totals.objects + totals.failed == 0 {
        let hint = if path.is_folder() { "" } else { "; a folder must end in /" };
        return Err(Failure::failed(format!("no deleted objects to restore in {path}{hint}")));
    }
    session.report(&totals, &format!("{}.", totals.summary("Restored")))?;
    totals.check()
}

fn undelete_one(
    session: &Session,
    path: &ObjectPath,
    key: &ObjectKey,
) -> Result<u64, NotTransferred> {
    let mut request = ListVersions { key: key.clone(), after: None };
    let last_with_data = loop {
        let page = session.call(&path.bucket, &request)?;
        if let Some(version) = page.versions.into_iter().find(|version| !version.delete_marker) {
            break version;
        }
        request.after = Some(page.next.ok_or(NotTransferred::Unchanged)?);
    };
    if last_with_data.latest {
        return Err(NotTransferred::Unchanged);
    }
    let request = RestoreVersion { key: key.clone(), version: last_with_data.id };
    Ok(session.call(&path.bucket, &request)?.size)
}

impl From<CallError> for NotTransferred {
    fn from(error: CallError) -> Self {
        match error {
            CallError::Problem(_) if !error.is_transient() => Self::Failed(error.to_string()),
            _ => Self::Fatal(error.into()),
        }
    }
}
