//! The progress and report of one import.

use coffer_mgmt_api::{
    CancelImport, GetImport, ImportCounts, ImportFinding, ImportJob, JobId, JobStatus, StartImport,
};
use leptos::prelude::*;

use crate::api::Question;
use crate::pages::dialogs::Dialogs;
use crate::parts::{self, Mood};
use crate::{format, live, text};

pub(super) fn view(id: JobId, page: Dialogs) -> AnyView {
    parts::loaded(live::follow(move || (id.clone(), GetImport {})), move |job| {
        let ImportJob { request, report, .. } = &job;
        let title = if request.dry_run {
            text::imports_step_review()
        } else {
            text::imports_from(&request.target)
        };
        let percent = report.percent().filter(|_| job.status == JobStatus::Running);
        let mood = if job.has_only_warnings() { Mood::Warning } else { Mood::Bad };
        let inside = vec![
            percent.map(|it| parts::meter(text::job_progress(), u64::from(it) * 10, 0)).into_any(),
            job.error
                .as_ref()
                .map(|it| parts::note(mood, String::new(), parts::words(it), ().into_any()))
                .into_any(),
            report
                .finished
                .then(|| remark(Mood::Good, String::new(), &[text::imports_finished()]))
                .into_any(),
            remark(Mood::Warning, text::imports_needed(), &report.needed_settings).into_any(),
            remark(Mood::Plain, text::imports_to_do(), &report.to_do).into_any(),
            findings(report.findings.clone(), subject(&job)).into_any(),
            (report.omitted_findings > 0)
                .then(|| parts::nothing(text::imports_omitted(report.omitted_findings)))
                .into_any(),
            counts(&job),
        ];
        vec![figures(&job), parts::card("", title, action(&job, page), inside.into_any())]
            .into_any()
    })
}

fn remark(mood: Mood, title: String, lines: &[String]) -> Option<AnyView> {
    let all: Vec<_> = lines.iter().map(|it| parts::data("", it.clone().into_any())).collect();
    (!all.is_empty()).then(|| parts::note(mood, title, all.into_any(), ().into_any()))
}

pub(super) fn status(job: &ImportJob) -> AnyView {
    match job.status {
        JobStatus::Running | JobStatus::Interrupted => {
            parts::badge(Mood::Plain, text::job_running())
        }
        JobStatus::Succeeded => parts::badge(Mood::Good, text::job_succeeded()),
        JobStatus::Failed if job.has_only_warnings() => {
            parts::badge(Mood::Warning, text::imports_warnings())
        }
        JobStatus::Failed => parts::badge(Mood::Bad, text::failed()),
        JobStatus::Canceled => parts::badge(Mood::Warning, text::job_canceled()),
    }
}

fn action(job: &ImportJob, page: Dialogs) -> AnyView {
    if job.status == JobStatus::Running {
        return page.send_action(text::stop(), Question::of(&job.id, &CancelImport {}));
    }
    if job.report.finished {
        return ().into_any();
    }
    // Every run that removes something needs a preview of its own.
    if job.request.deletes() && !job.request.dry_run {
        let preview = StartImport { dry_run: true, ..job.request.clone() };
        return page.send_action(text::imports_start_dry_run(), Question::of(&(), &preview));
    }
    let label = if job.request.dry_run { text::imports_start() } else { text::imports_again() };
    let start = Question::of(&(), &job.confirmed());
    if job.request.options.removes_local_changes() {
        return page.confirm_button(label.clone(), label, text::imports_source_wins(), start);
    }
    if job.request.delete {
        return page.confirm_button(label.clone(), label, text::imports_delete(), start);
    }
    page.send_action(label, start)
}

fn copied_label(job: &ImportJob) -> String {
    if job.request.dry_run { text::imports_to_copy() } else { text::imports_copied() }
}

fn figures(job: &ImportJob) -> AnyView {
    let ImportJob { request, report, .. } = job;
    let totals = report.totals;
    let count = |label, number| parts::figure(label, format::count(number), String::new());
    let mut all = vec![
        parts::figure(text::state(), status(job), request.target.to_string()),
        parts::figure(
            copied_label(job),
            format::count(totals.copied.versions),
            format::bytes(totals.copied.bytes),
        ),
        count(text::imports_missing(), report.missing),
    ];
    if request.dry_run && job.status != JobStatus::Running {
        let verdict = if totals.copied.bytes <= report.usable_bytes {
            text::imports_fits()
        } else {
            text::imports_does_not_fit()
        };
        all.push(parts::figure(text::imports_free(), format::bytes(report.usable_bytes), verdict));
    }
    if request.deletes() {
        all.push(count(
            if request.dry_run { text::imports_to_delete() } else { text::deleted() },
            totals.deleted,
        ));
    }
    let is_verified = request.verify || (request.options.finish && !request.dry_run);
    all.extend(is_verified.then(|| count(text::imports_verified(), totals.verified)));
    parts::figures(all)
}

/// What the lines of its report are about.
fn subject(job: &ImportJob) -> String {
    if job.request.packages.is_some() { text::repository() } else { text::bucket() }
}

fn findings(mut all: Vec<ImportFinding>, subject: String) -> Option<AnyView> {
    all.sort_by_key(|it| (!it.missing, it.warning));
    let row = |ImportFinding { missing, warning, bucket, message, count, examples }| {
        let kind = if warning {
            parts::badge(Mood::Warning, text::warning())
        } else if missing {
            parts::badge(Mood::Bad, text::imports_missing())
        } else {
            parts::badge(Mood::Plain, text::imports_note())
        };
        let keys: Vec<_> =
            examples.iter().map(|key| parts::data("path", format::name(key).into_any())).collect();
        let keys = (!keys.is_empty())
            .then(|| parts::folded(text::imports_affected(count), keys.into_any()));
        parts::row(vec![
            parts::cell("", kind),
            parts::datum("wrap", bucket),
            parts::cell("wrap", (parts::words(&message), keys).into_any()),
        ])
    };
    let columns = vec![("", text::state()), ("", subject), ("", text::imports_finding())];
    (!all.is_empty()).then(|| parts::table(columns, all.into_iter().map(row).collect()))
}

fn counts(job: &ImportJob) -> AnyView {
    let row = |(name, counts): (String, ImportCounts)| {
        parts::row(vec![
            parts::datum("wrap", name),
            parts::datum("r", format::count(counts.copied.versions)),
            parts::datum("r wide", format::bytes(counts.copied.bytes)),
            parts::datum("r wide", format::count(counts.unchanged.versions)),
            parts::datum("r", format::count(counts.failed.versions)),
        ])
    };
    let columns = vec![
        ("", subject(job)),
        ("r", copied_label(job)),
        ("r wide", text::size()),
        ("r wide", text::imports_unchanged()),
        ("r", text::failed()),
    ];
    let buckets = job.report.buckets.iter().map(|it| (it.name.to_string(), it.counts));
    let repositories = job.report.repositories.iter();
    let repositories =
        repositories.map(|it| (format!("{} ({} {})", it.name, it.format, it.kind), it.counts));
    parts::table(columns, buckets.chain(repositories).map(row).collect())
}
