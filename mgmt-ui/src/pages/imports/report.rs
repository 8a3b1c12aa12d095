//! The progress and report of one import.

use coffer_mgmt_api::{
    CancelImport, GetImport, ImportCounts, ImportFinding, ImportJob, JobId, JobStatus,
};
use leptos::prelude::*;

use super::{flags, wizard};
use crate::api::Question;
use crate::pages::dialogs::Dialogs;
use crate::parts::{self, Mood};
use crate::{format, live, text};

pub(super) fn view(id: JobId, page: Dialogs) -> AnyView {
    parts::loaded(live::follow(move || (id.clone(), GetImport {})), move |job| {
        let ImportJob { request, report, .. } = &job;
        flags::register(request);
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
        vec![figures(&job), parts::card("", title, actions(&job, page), inside.into_any())]
            .into_any()
    })
}

fn remark(mood: Mood, title: String, lines: &[String]) -> Option<AnyView> {
    // The name of a setting or a repository at the start of a line must not be capitalized.
    let line = |text: &str| match text.split_once(": ").filter(|(name, _)| !name.contains('`')) {
        Some((name, rest)) => (format!("{name}: "), parts::words(rest)).into_any(),
        None => parts::words(text),
    };
    let all: Vec<_> = lines.iter().map(|it| parts::data("", line(it))).collect();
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

fn actions(job: &ImportJob, page: Dialogs) -> AnyView {
    if job.status == JobStatus::Running {
        return page.send_action(text::stop(), Question::of(&job.id, &CancelImport {}));
    }
    if job.report.finished {
        return ().into_any();
    }
    let (dry_run, mut buttons) = (job.request.to_dry_run(), Vec::new());
    if dry_run.fetch.is_none() {
        let edited = dry_run.clone();
        let edit = move || wizard::open_options(page, edited.clone());
        buttons.push(parts::button("btn", text::imports_edit(), edit));
    }
    buttons.push(start_button(job, page));
    if dry_run.options.minio && !dry_run.options.finish && !job.request.dry_run {
        let mut finish = dry_run;
        finish.options.finish = true;
        buttons.push(page.send_action(text::imports_preview_finish(), Question::of(&(), &finish)));
    }
    parts::within("row", buttons.into_any())
}

fn start_button(job: &ImportJob, page: Dialogs) -> AnyView {
    let request = &job.request;
    // Every run that removes something needs a complete preview of its own.
    let needs_dry_run = if request.dry_run { !job.is_complete() } else { request.deletes() };
    if needs_dry_run {
        let dry_run = Question::of(&(), &request.to_dry_run());
        return page.send_action(text::imports_start_dry_run(), dry_run);
    }
    let start = Question::of(&(), &job.confirmed());
    let mut effect = text::imports_delete_effect(format::count(job.report.totals.deleted));
    let label = if request.options.finish {
        effect = format!("{effect} {}", text::imports_finish_effect());
        text::imports_finish_now()
    } else if request.dry_run {
        text::imports_start()
    } else {
        text::imports_again()
    };
    if request.deletes() {
        page.confirm_button(label.clone(), label, effect, start)
    } else {
        page.send_action(label, start)
    }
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
        if job.is_complete() || job.status == JobStatus::Running {
            count(text::imports_missing(), report.missing)
        } else {
            let found = text::imports_ended_early(format::count(report.missing));
            parts::figure(text::imports_missing(), text::imports_unknown(), found)
        },
    ];
    if request.dry_run && job.status != JobStatus::Running {
        let verdict = match job.fits() {
            Some(true) => text::imports_fits(),
            Some(false) => text::imports_does_not_fit(),
            None => text::imports_fit_unknown(),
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
        let keys = (!examples.is_empty()).then(|| affected(&examples, count, bucket.is_empty()));
        parts::row(vec![
            parts::cell("", kind),
            parts::datum("wrap", bucket),
            parts::cell("wrap", (parts::words(&message), keys).into_any()),
        ])
    };
    let columns = vec![("", text::state()), ("", subject), ("", text::imports_finding())];
    (!all.is_empty()).then(|| parts::table(columns, all.into_iter().map(row).collect()))
}

/// The keys of objects are folded away. Users and the like are shown, since their names, such as
/// `user/anna`, say what the finding is about.
fn affected(examples: &[String], count: u64, is_of_server: bool) -> AnyView {
    let mut names: Vec<_> = examples.iter().map(|it| format::name(it)).collect();
    let unnamed = count.saturating_sub(names.len() as u64);
    names.extend((unnamed > 0).then(|| text::imports_omitted(format::count(unnamed))));
    if is_of_server {
        return parts::data("sub", names.join(", ").into_any());
    }
    let lines: Vec<_> = names.into_iter().map(|it| parts::data("path", it.into_any())).collect();
    parts::folded(text::imports_affected(count), lines.into_any())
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
