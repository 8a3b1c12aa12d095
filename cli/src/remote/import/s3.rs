//! The commands that start and follow imports, and their reports.

use std::fmt::Write as _;
use std::thread;
use std::time::{Duration, Instant};

use clap::{Args, Subcommand};
use coffer_cli_common::failure::Failure;
use coffer_cli_common::units::{bytes, count, date_time};
use coffer_mgmt_api::{
    At, CancelImport, GetImport, ImportCounts, ImportJob, ImportReport, JobId, JobStatus,
    ListImports,
};

use super::start::{MinioArgs, S3Args};
use crate::output::note;
use crate::progress::{POLL_INTERVAL, ProgressLine};
use crate::remote::job::status_name;
use crate::remote::session::{Run, Session};
use crate::table::table;
use crate::terminal::{escape, one_line};

/// How long the command waits for a server that restarts or elects a leader.
const OUTAGE_MAX: Duration = Duration::from_mins(2);
const BAR_WIDTH: usize = 20;
const EXAMPLES_SHOWN: usize = 10;

#[derive(Subcommand)]
pub(crate) enum S3Command {
    /// Move in from MinIO with buckets, settings, users, keys and notifications; repeat it as often as
    /// you like, and end with --finish
    Minio(MinioArgs),
    /// Copy buckets from a target with their versions, locks and settings; run it again to copy
    /// what has changed; exit code 1 if anything is missing
    S3(S3Args),
    /// List recent imports
    List,
    /// Show the progress and report of an import
    Show(ImportArg),
    /// Follow an import to its end; exit code 1 unless it succeeded
    Wait(ImportArg),
    /// Cancel an import; what it has copied stays
    Cancel(ImportArg),
}

#[derive(Args)]
pub(crate) struct ImportArg {
    /// Import ID [default: the newest]
    #[arg(value_parser = JobId::from_path)]
    id: Option<JobId>,
}

impl ImportArg {
    fn id(self, session: &Session) -> Result<JobId, Failure> {
        if let Some(id) = self.id {
            return Ok(id);
        }
        let newest = session.call(&(), &ListImports {})?.imports.into_iter().next();
        Ok(newest.ok_or_else(|| Failure::failed("there is no import"))?.id)
    }
}

impl Run for S3Command {
    fn run(self, session: &Session) -> Result<(), Failure> {
        let job = match self {
            Self::Minio(args) => return args.run(session),
            Self::S3(args) => return args.run(session),
            Self::List => return list(session),
            Self::Wait(arg) => {
                return finish(session, session.call(&arg.id(session)?, &GetImport {})?);
            }
            Self::Show(arg) => session.call(&arg.id(session)?, &GetImport {})?,
            Self::Cancel(arg) => {
                follow(session, session.call(&arg.id(session)?, &CancelImport {})?)?
            }
        };
        let label = if job.has_only_warnings() { "Warning" } else { "Error" };
        let error = job.error.as_ref().map(|it| format!("{label}: {}\n", one_line(it)));
        session.print(&job, || described(&job) + &error.unwrap_or_default())
    }
}

fn list(session: &Session) -> Result<(), Failure> {
    let all = session.call(&(), &ListImports {})?;
    let row = |job: &ImportJob| {
        [
            job.id.to_string(),
            format!(
                "{}{}",
                job.request.target,
                if job.request.dry_run { " (dry run)" } else { "" }
            ),
            outcome(job).to_owned(),
            bytes(job.report.totals.copied.bytes),
            format!("{}{}", job.report.missing, if job.is_complete() { "" } else { " or more" }),
            date_time(job.created_at),
        ]
    };
    session.print(&all, || {
        table(["ID", "TARGET", "STATUS", "SIZE", "MISSING", "STARTED"], all.imports.iter().map(row))
    })
}

fn outcome(job: &ImportJob) -> &'static str {
    if job.has_only_warnings() { "Finished with warnings" } else { status_name(job.status) }
}

pub(in crate::remote) fn finish(session: &Session, job: ImportJob) -> Result<(), Failure> {
    let job = follow(session, job)?;
    session.print(&job, || described(&job))?;
    match job.status {
        JobStatus::Succeeded => Ok(()),
        _ => Err(Failure::failed(job.error.unwrap_or("the import was canceled".to_owned()))),
    }
}

pub(super) fn follow(session: &Session, mut job: ImportJob) -> Result<ImportJob, Failure> {
    let (mut line, mut last_response) = (ProgressLine::new(), Instant::now());
    while job.status == JobStatus::Running {
        thread::sleep(POLL_INTERVAL);
        match session.call(&job.id, &GetImport {}) {
            Ok(now) => {
                if job.report.needed_settings.is_empty() && now.status == JobStatus::Running {
                    for setting in &now.report.needed_settings {
                        note(&format!("This source needs the setting {setting}"));
                    }
                }
                line.show(&progress(&now.report));
                (job, last_response) = (now, Instant::now());
            }
            Err(error) if error.is_transient() && last_response.elapsed() < OUTAGE_MAX => {
                line.show("Waiting for the server");
            }
            Err(error) => {
                return Err(Failure::failed(format!(
                    "{error}; follow the import again with `coffer import wait`"
                )));
            }
        }
    }
    Ok(job)
}

fn progress(report: &ImportReport) -> String {
    let done = report.totals.processed();
    if !report.repositories.is_empty() {
        let finished = report.repositories.iter().filter(|it| it.done).count();
        let (files, all) = (count(done.versions, "file"), report.repositories.len());
        return format!("{finished} of {all} repositories; {files}, {}", bytes(done.bytes));
    }
    let Some((all, percent)) = report.expected.zip(report.percent()) else {
        return format!(
            "{}, {}; counting the rest",
            count(done.versions, "version"),
            bytes(done.bytes)
        );
    };
    let bar = "#".repeat(usize::from(percent) * BAR_WIDTH / 100);
    format!(
        "[{bar:BAR_WIDTH$}] {} of {} versions, {} of {}",
        done.versions,
        all.versions,
        bytes(done.bytes),
        bytes(all.bytes)
    )
}

pub(super) fn described(job: &ImportJob) -> String {
    let ImportJob { id, request, report, .. } = job;
    let row = |name: &str, counts: &ImportCounts| {
        let ImportCounts { copied, unchanged, skipped, failed, updated, deleted, .. } = *counts;
        [
            name.to_owned(),
            copied.versions.to_string(),
            bytes(copied.bytes),
            unchanged.versions.to_string(),
            updated.to_string(),
            deleted.to_string(),
            skipped.versions.to_string(),
            failed.versions.to_string(),
        ]
    };
    let [what, copied, updated, deleted] = if request.dry_run {
        ["Dry run", "TO COPY", "TO UPDATE", "TO DELETE"]
    } else {
        ["Import", "COPIED", "UPDATED", "DELETED"]
    };
    let mut text = format!("{what} {id} from {}: {}\n\n", request.target, outcome(job));
    text += &section("Settings that this source needs", &report.needed_settings);
    let rows = report.buckets.iter().map(|it| row(it.name.as_str(), &it.counts));
    let header = ["BUCKET", copied, "SIZE", "UNCHANGED", updated, deleted, "SKIPPED", "FAILED"];
    let (unit, overview) = match request.packages {
        Some(_) => ("file", repositories(report, copied, updated)),
        None => ("version", table(header, rows.chain([row("Total", &report.totals)]))),
    };
    text += &overview;
    let has_begun = !(report.buckets.is_empty() && report.repositories.is_empty());
    let has_run = job.status != JobStatus::Failed || has_begun;
    if job.status == JobStatus::Running {
        let _ = writeln!(text, "\n{}", progress(report));
    } else if request.dry_run && has_run {
        let (needed, free) = (report.totals.copied.bytes, report.usable_bytes);
        let verdict = match job.fits() {
            Some(true) => "It fits",
            Some(false) => "It does not fit",
            None => "It is unknown whether it fits",
        };
        let _ = writeln!(text, "\n{verdict}: {} to copy, {} free.", bytes(needed), bytes(free));
    }
    if has_run && (request.verify || (request.options.finish && !request.dry_run)) {
        let _ = writeln!(text, "\nCompared and equal: {}.", count(report.totals.verified, unit));
    }
    text += &findings(report);
    if !report.to_do.is_empty() {
        text = text + "\n" + section("To do by hand", &report.to_do).trim_end() + "\n";
    }
    if report.finished {
        text += "\nThe move is finished. Give the applications this server's address.\n";
    }
    text
}

fn repositories(report: &ImportReport, copied: &str, updated: &str) -> String {
    let row = |name: String, kind: String, counts: &ImportCounts| {
        [
            name,
            kind,
            counts.copied.versions.to_string(),
            bytes(counts.copied.bytes),
            counts.unchanged.versions.to_string(),
            counts.updated.to_string(),
            counts.skipped.versions.to_string(),
            counts.failed.versions.to_string(),
        ]
    };
    let rows = report.repositories.iter().map(|it| {
        let name = match it.local_name.as_ref().filter(|local| **local != it.name) {
            Some(local) => format!("{} as {local}", it.name),
            None => it.name.clone(),
        };
        row(name, format!("{} {}", it.format, it.kind), &it.counts)
    });
    let header = ["REPOSITORY", "KIND", copied, "SIZE", "UNCHANGED", updated, "SKIPPED", "FAILED"];
    table(header, rows.chain([row("Total".to_owned(), String::new(), &report.totals)]))
}

fn section(heading: &str, lines: &[String]) -> String {
    let lines: String =
        lines.iter().flat_map(|line| ["  ".to_owned(), one_line(line), "\n".to_owned()]).collect();
    if lines.is_empty() { lines } else { format!("{heading}:\n{lines}\n") }
}

fn findings(report: &ImportReport) -> String {
    let mut text = String::new();
    for (missing, warning, heading) in
        [(false, false, "Notes"), (true, true, "Warnings"), (true, false, "Missing")]
    {
        for (index, finding) in report
            .findings
            .iter()
            .filter(|it| it.missing == missing && it.warning == warning)
            .enumerate()
        {
            if index == 0 {
                let _ = writeln!(text, "\n{heading}:");
            }
            let line = format!("{}: {}", finding.bucket, finding.message);
            let _ = writeln!(text, "  {}", one_line(line.trim_start_matches(": ")));
            for example in finding.examples.iter().take(EXAMPLES_SHOWN) {
                let _ = writeln!(text, "    {}", escape(example));
            }
            let more = finding
                .count
                .saturating_sub(finding.examples.len().clamp(1, EXAMPLES_SHOWN) as u64);
            if more > 0 {
                let _ = writeln!(text, "    and {more} more; the server's log names them all");
            }
        }
    }
    if report.omitted_findings > 0 {
        let _ = writeln!(
            text,
            "\nThe server's log has {}.",
            count(report.omitted_findings, "further finding")
        );
    }
    text
}
