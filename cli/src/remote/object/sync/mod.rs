//! `coffer object sync`: lists both sides, transfers what differs, and then deletes.
//!
//! Invariant: nothing is deleted unless the source has something in it, and all of it was listed
//! and has arrived.

mod compare;
mod exclude;
mod jobs;
mod listing;
mod route;

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

use clap::Args;
use coffer_cli_common::failure::Failure;
use coffer_cli_common::units::count;
use coffer_mgmt_api::{JobDestination, OnConflict};
use coffer_types::ObjectKey;
use hyper::Method;
use serde::Serialize;

use self::compare::Object;
use self::exclude::Excludes;
use self::listing::{Entry, Listing, Role};
use self::route::{Route, Side};
use super::RecursiveArg;
use super::download::{download_into_directory, folder_with_data, segments};
use super::upload::{Uploader, parse_key, unreadable};
use crate::prompt::Confirmation;
use crate::remote::s3::{S3Client, S3Request};
use crate::remote::session::{S3Args, Session};
use crate::remote::transfer::{ConflictArgs, NotTransferred, Totals, Transfer, for_each_parallel};
use crate::remote::versioning::warn_if_suspended;
use crate::terminal::escape;

const OVERWRITE: ConflictArgs = ConflictArgs { overwrite: true, skip_existing: false };

#[derive(Args)]
pub(crate) struct SyncArgs {
    /// Directory (starting with . or /), bucket, or folder of a bucket
    source: PathBuf,
    /// Directory (starting with . or /), bucket, or folder of a bucket
    destination: PathBuf,
    /// Delete what the source lacks, unless the source is empty or anything has failed
    #[arg(long)]
    delete: bool,
    /// Neither transfer nor delete the relative paths that match, such as '.git/*' or '*.tmp'; `*` is
    /// any text, slashes included, and `?` is one character. May be repeated
    #[arg(long, value_name = "PATTERN")]
    exclude: Vec<String>,
    #[command(flatten)]
    _recursive: RecursiveArg,
    #[command(flatten)]
    confirmation: Confirmation,
    #[command(flatten)]
    s3: S3Args,
}

/// The `--json` output. In a dry run, the numbers say what would happen.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Report<'a> {
    #[serde(flatten)]
    totals: Totals,
    deleted: u64,
    dry_run: bool,
    server: String,
    /// The S3 URL, if it is not the one that the server reports.
    #[serde(skip_serializing_if = "Option::is_none")]
    s3_endpoint: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    would_transfer: Option<Vec<&'a str>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    would_delete: Option<Vec<&'a str>>,
}

impl SyncArgs {
    pub(super) fn run(self, session: &Session) -> Result<(), Failure> {
        let route = Route::parse(&self.source, &self.destination, self.delete)?;
        let s3 = session.s3(&self.s3)?;
        let excludes = Excludes::new(&self.exclude);
        let mut source = Listing::of(&s3, &route.source, Role::Source, &excludes)?;
        let mut destination = Listing::of(&s3, &route.destination, Role::Destination, &excludes)?;
        excludes.warn_of_unused();
        let mut failures = std::mem::take(&mut source.failures);
        let mut extra = Vec::new();
        if self.delete {
            failures.append(&mut destination.failures);
            extra = destination.missing_from(&source);
        }
        if let Side::Folder(folder) = &route.destination {
            warn_if_suspended(session, &folder.bucket, &folder.key);
        }
        if failures.is_empty() && !extra.is_empty() {
            excludes.check_deletions(&extra)?;
            self.confirm_deletion(session, &route, &source, extra.len())?;
        }
        session.clean_up_on_interrupt()?;

        let transfer = Transfer::new(verb(&route, session.is_dry_run()), OVERWRITE);
        for (path, failure) in failures {
            transfer.record(&path, Err(failure))?;
        }
        let sync = Syncer { session, s3: &s3, route: &route, transfer: &transfer };
        let mut planned = Vec::new();
        let result = sync.transfer_changes(&source, &destination).map(|names| planned = names);
        let mut totals = transfer.finish(result)?;
        let has_kept_extra = totals.failed > 0 && !extra.is_empty();
        if has_kept_extra {
            extra.clear();
        }
        let deletions = delete(session, &s3, &route.destination, &extra)?;
        totals.failed += deletions.failed;

        let dry_run = session.is_dry_run();
        extra.reverse();
        let report = Report {
            totals,
            deleted: deletions.objects,
            dry_run,
            server: session.management_url().url(),
            s3_endpoint: self.s3.url(session).filter(|url| !url.is_empty()),
            would_transfer: dry_run.then_some(planned),
            would_delete: dry_run.then_some(extra),
        };
        session.print(&report, || report.text(&route, self.delete))?;
        totals.check().map_err(|failure| {
            if has_kept_extra {
                Failure::failed(format!("{failure}, so nothing was deleted"))
            } else {
                failure
            }
        })
    }

    fn confirm_deletion(
        &self,
        session: &Session,
        route: &Route,
        source: &Listing,
        number: usize,
    ) -> Result<(), Failure> {
        let Route { source: from, destination: to } = route;
        // The mount point of a missing drive looks like this, also with directories left in it.
        if source.entries.keys().all(|name| name.ends_with('/')) {
            return Err(Failure::failed(format!(
                "{from} is empty or has only directories or excluded files, and --delete would remove everything in {to}: nothing was changed"
            )));
        }
        if session.is_dry_run() {
            return Ok(());
        }
        let items = count(number as u64, "item");
        self.confirmation.ask_in_terminal(&format!("Delete {items} in {to} that {from} lacks?"))
    }
}

fn verb(route: &Route, is_dry_run: bool) -> &'static str {
    let (done, planned) = match (&route.source, &route.destination) {
        (Side::Directory(_), _) => ("Uploaded", "Would upload"),
        (_, Side::Directory(_)) => ("Downloaded", "Would download"),
        _ => ("Copied", "Would copy"),
    };
    if is_dry_run { planned } else { done }
}

impl Report<'_> {
    fn text(&self, route: &Route, deletes: bool) -> String {
        let verb = verb(route, self.dry_run);
        let transfers = self.would_transfer.iter().flatten().map(|name| format!("{verb} {name}"));
        let deletions =
            self.would_delete.iter().flatten().map(|name| format!("Would delete {name}"));
        let mut summary =
            vec![Totals { skipped: 0, ..self.totals }.sentence(verb, &route.destination)];
        summary.push(format!("{} unchanged.", self.totals.skipped));
        if deletes {
            let verb = if self.dry_run { "Would delete" } else { "Deleted" };
            summary.push(format!("{verb} {}.", self.deleted));
        }
        if self.dry_run {
            summary.push(format!("The server is {}.", self.server));
            summary.extend(self.s3_endpoint.map(|url| format!("The S3 requests go to {url}.")));
        }
        transfers
            .chain(deletions)
            .chain([summary.join(" ")])
            .map(|line| escape(&line) + "\n")
            .collect()
    }
}

struct Syncer<'a> {
    session: &'a Session,
    s3: &'a S3Client,
    route: &'a Route,
    transfer: &'a Transfer,
}

impl Syncer<'_> {
    /// In a dry run, returns the names that would be transferred.
    fn transfer_changes<'l>(
        &self,
        source: &'l Listing,
        destination: &Listing,
    ) -> Result<Vec<&'l str>, Failure> {
        let Self { session, s3, route, transfer } = *self;
        let deferred = Mutex::new(Vec::new());
        let defer = |name| deferred.lock().unwrap_or_else(PoisonError::into_inner).push(name);
        for_each_parallel(source.entries.iter(), |(name, entry)| {
            let is_current =
                destination.entries.get(name).is_some_and(|it| self.is_same(name, entry, it));
            session.check_not_interrupted()?;
            match (&route.source, &route.destination, entry) {
                _ if is_current => transfer.record(name, Err(NotTransferred::Unchanged)),
                _ if session.is_dry_run() => {
                    let checked = self.check(name, entry).inspect(|()| defer(name.as_str()));
                    transfer.record(name, checked.map(|()| entry.size()))
                }
                (Side::Directory(root), Side::Folder(destination), _) => {
                    let uploader = Uploader { destination, content_type: None, s3, transfer };
                    uploader
                        .upload_into_folder(&root.join(name), Path::new(name.trim_end_matches('/')))
                }
                (Side::Folder(folder), Side::Directory(root), Entry::Object(object)) => transfer
                    .record(name, download_into_directory(s3, folder, &object.key, root, transfer)),
                _ => {
                    defer(name.as_str());
                    Ok(())
                }
            }
        })?;
        let mut names = deferred.into_inner().unwrap_or_else(PoisonError::into_inner);
        names.sort_unstable();
        if let (Side::Folder(from), Side::Folder(to)) = (&route.source, &route.destination)
            && !session.is_dry_run()
        {
            let (bucket, prefix) = (to.bucket.clone(), to.key.clone());
            let to = JobDestination { bucket, prefix, on_conflict: OnConflict::Replace };
            jobs::run(session, from, &names, &to, transfer)?;
        }
        Ok(names)
    }

    fn is_same(&self, name: &str, source: &Entry, destination: &Entry) -> bool {
        let object = |side, entry| self.object(side, entry);
        let (from, to) = (&self.route.source, &self.route.destination);
        let matches_file = |object: Object<'_>, side: &Side, entry: &Entry| match (side, entry) {
            (Side::Directory(root), Entry::File { .. }) => object.matches_file(&root.join(name)),
            _ => matches!(entry, Entry::Directory),
        };
        source.size() == destination.size()
            && match (object(from, source), object(to, destination)) {
                (Some(one), Some(other)) => one.matches(other),
                (Some(object), None) => matches_file(object, to, destination),
                (None, Some(object)) => matches_file(object, from, source),
                (None, None) => false,
            }
    }

    fn object<'o>(&'o self, side: &'o Side, entry: &'o Entry) -> Option<Object<'o>> {
        let (Side::Folder(folder), Entry::Object(listed)) = (side, entry) else { return None };
        Some(Object { s3: self.s3, bucket: &folder.bucket, listed })
    }

    /// Finds the failures that a dry run can foresee.
    fn check(&self, name: &str, entry: &Entry) -> Result<(), NotTransferred> {
        match (&self.route.source, entry) {
            (_, Entry::Special) => {
                return Err(NotTransferred::Failed("not a regular file".to_owned()));
            }
            (Side::Directory(root), Entry::File { .. }) => {
                File::open(root.join(name)).map_err(|error| unreadable(&error))?;
            }
            _ => {}
        }
        match &self.route.destination {
            Side::Directory(_) if name.ends_with('/') && entry.size() > 0 => {
                Err(folder_with_data())
            }
            Side::Directory(_) => segments(name).map(drop),
            Side::Folder(folder) => parse_key(&format!("{}{name}", folder.key)).map(drop),
        }
    }
}

/// `names` are from the listing of `side`, so none of them leads out of a directory.
fn delete(
    session: &Session,
    s3: &S3Client,
    side: &Side,
    names: &[&str],
) -> Result<Totals, Failure> {
    if session.is_dry_run() {
        return Ok(Totals { objects: names.len() as u64, ..Totals::default() });
    }
    let deletions = Transfer::new("Deleted", OVERWRITE);
    let result = match side {
        // Through the port that was listed: with a wrong `s3.url`, the other is another store's.
        Side::Folder(folder) => for_each_parallel(names.iter(), |name| {
            session.check_not_interrupted()?;
            let key = ObjectKey::parse(format!("{}{name}", folder.key).as_str()).expect("listed");
            let deleted = s3.fetch(&S3Request::object(Method::DELETE, &folder.bucket, &key));
            deletions.record(key.as_str(), deleted.map(|_| 0).map_err(NotTransferred::from))
        }),
        Side::Directory(root) => names.iter().try_for_each(|name| {
            session.check_not_interrupted()?;
            let path = root.join(name);
            let removed =
                if name.ends_with('/') { fs::remove_dir(path) } else { fs::remove_file(path) };
            let failed = |error| NotTransferred::Failed(format!("cannot delete it: {error}"));
            deletions.record(name, removed.map(|()| 0).map_err(failed))
        }),
    };
    deletions.finish(result)
}
