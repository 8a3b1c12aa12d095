//! A job in words, for the tray and the Jobs page.

use coffer_mgmt_api::{Job, JobKind, JobStatus, OnConflict};
use coffer_types::ObjectKey;
use leptos::prelude::*;

use crate::parts::{self, Mood};
use crate::{browser, format, text};

pub(super) fn kind(kind: JobKind) -> String {
    match kind {
        JobKind::Delete => text::delete(),
        JobKind::DeleteVersions => text::job_delete_versions(),
        JobKind::Copy => text::copy(),
        JobKind::Move => text::move_action(),
        JobKind::Restore => text::restore(),
    }
}

pub(super) fn status(status: JobStatus) -> String {
    match status {
        JobStatus::Running => text::job_running(),
        JobStatus::Succeeded => text::job_succeeded(),
        JobStatus::Failed => text::failed(),
        JobStatus::Canceled => text::job_canceled(),
        JobStatus::Interrupted => text::job_interrupted(),
    }
}

pub(super) fn badge(job: &Job) -> AnyView {
    if job.status == JobStatus::Succeeded && job.done == 0 {
        return parts::badge(Mood::Warning, text::job_changed_nothing());
    }
    // A restore is expected to skip the objects that are already as they were.
    if job.status == JobStatus::Succeeded && job.skipped > 0 && job.request.kind != JobKind::Restore
    {
        return parts::badge(Mood::Warning, text::job_partly_done());
    }
    let mood = match job.status {
        JobStatus::Running | JobStatus::Canceled => Mood::Plain,
        JobStatus::Succeeded => Mood::Good,
        JobStatus::Interrupted => Mood::Warning,
        JobStatus::Failed => Mood::Bad,
    };
    parts::badge(mood, status(job.status))
}

/// What the job works on, such as `photos/2026/ and 2 more to archive/`.
pub(super) fn subject(job: &Job) -> String {
    let selection = &job.request.selection;
    let keys = selection.keys.iter().chain(selection.versions.iter().map(|it| &it.key));
    let mut names =
        selection.prefixes.iter().map(String::as_str).chain(keys.map(ObjectKey::as_str));
    let first = format::name(&format!("{}/{}", job.bucket, names.next().unwrap_or_default()));
    let source = match names.count() {
        0 => first,
        more => text::name_and_more(first, more),
    };
    let source = match selection.except_keys.len() + selection.except_prefixes.len() {
        0 => source,
        count => text::job_except(source, count),
    };
    match (&job.request.destination, job.request.as_of) {
        (Some(to), _) => {
            let destination = format::name(&format!("{}/{}", to.bucket, to.prefix));
            match to.on_conflict {
                OnConflict::Skip => text::job_to(source, destination),
                OnConflict::Replace => text::job_to_replacing(source, destination),
            }
        }
        (None, Some(time)) => text::job_as_of(source, browser::local(time)),
        (None, None) => source,
    }
}

/// The job's counts, such as `8 of 10 done, 2 skipped`.
pub(super) fn counts(job: &Job) -> String {
    let mut done = format::count(job.done);
    // After a crash, the counts are those that were last saved.
    if job.status == JobStatus::Interrupted && job.finished_at.is_none() {
        done = text::job_at_least(done);
    }
    let mut counts = vec![match job.total {
        Some(total) => text::done_of_total(done, format::count(total)),
        None if job.status == JobStatus::Running => text::counting(),
        None => text::job_done_count(done),
    }];
    if job.skipped > 0 {
        let skipped = format::count(job.skipped);
        let destination = job.request.destination.as_ref();
        counts.push(if destination.is_some_and(|to| to.on_conflict == OnConflict::Skip) {
            text::job_skipped_existing(skipped)
        } else {
            text::job_skipped(skipped)
        });
    }
    if job.failed > 0 {
        counts.push(text::job_failed_count(format::count(job.failed)));
    }
    counts.join(", ")
}

/// The counts, with a progress bar while the job runs, and its errors.
pub(super) fn progress(job: &Job) -> AnyView {
    let bar = (job.status == JobStatus::Running).then(|| {
        let processed = job.done + job.skipped + job.failed;
        let percent = job.total.map(|total| format::share(processed, total, 100).to_string());
        view! { <progress max="100" value=percent aria-label=text::job_progress()></progress> }
    });
    let first_failure = job.first_failure.as_ref().map(|failure| {
        let key =
            view! { <bdi title=format::name(&failure.key)>{format::name(&failure.key)}</bdi> };
        view! { <p class="job-error" data-server="">{key}" "{parts::words(&failure.error)}</p> }
    });
    let error = job.error.as_ref().map(|error| {
        view! { <p class="job-error" data-server="">{parts::words(error)}</p> }
    });
    let skipped = (!job.skipped_keys.is_empty()).then(|| {
        let keys: Vec<_> = job.skipped_keys.iter().map(|key| format::name(key)).collect();
        let keys = match job.skipped.saturating_sub(keys.len() as u64) {
            0 => keys.join(", "),
            more => text::name_and_more(keys.join(", "), format::count(more)),
        };
        let title = keys.clone();
        view! { <p class="job-error">{text::job_skipped_keys()}" "<bdi title=title data-server="">{keys}</bdi></p> }
    });
    view! { <p class="sub num">{counts(job)}</p>{bar}{skipped}{first_failure}{error} }.into_any()
}
