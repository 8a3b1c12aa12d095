//! The table of the Jobs page.

use coffer_mgmt_api::{Job, JobKind, JobStatus, Jobs, Me, Needs};
use leptos::prelude::*;
use leptos::task::spawn_local;

use super::tracker::can_undo;
use super::{JobsPage, describe, failures};
use crate::address;
use crate::address::Address;
use crate::pages::buckets::path_of;
use crate::pages::controls::disabled_button;
use crate::{browser, format, parts, text};

const CANCEL: &str = "coffer:CancelJob";

pub(super) fn view(page: JobsPage, jobs: RwSignal<Option<Jobs>>) -> AnyView {
    let address = Address::get();
    // Rows are rebuilt only when a job appears or ends, so that progress does not move the focus.
    let outline = Memo::new(move |_| {
        let Jobs { jobs, next } = jobs.get()?;
        Some((jobs.into_iter().map(|job| (job.id, job.status)).collect::<Vec<_>>(), next))
    });
    parts::anew(move || {
        outline.get()?;
        let Jobs { jobs: listed, next } = jobs.get_untracked()?;
        if listed.is_empty() && next.is_none() {
            return Some(parts::nothing(text::jobs_none()));
        }
        let columns = vec![
            ("", text::job_column()),
            ("", text::job_progress()),
            ("wide", text::job_started()),
            ("wider", text::who()),
            ("unseen", text::action()),
        ];
        let rows = listed.into_iter().map(|job| row(page, jobs, job)).collect();
        let next = next.map(|cursor| parts::next_page(address.with("after", &cursor)));
        Some((parts::within("jobs", parts::table(columns, rows)), next).into_any())
    })
}

fn row(page: JobsPage, jobs: RwSignal<Option<Jobs>>, job: Job) -> AnyView {
    let id = job.id.clone();
    let progress = move || {
        jobs.with(|it| it.as_ref()?.jobs.iter().find(|job| job.id == id).map(describe::progress))
    };
    let base = &job.request.selection.base;
    let folder = &base[..base.rfind('/').map_or(0, |slash| slash + 1)];
    let link = address::to(&path_of(&job.bucket), &[("prefix", folder)]);
    let subject = view! {
        <b>{describe::kind(job.request.kind)}</b>" "
        <a href=link><bdi data-server="">{describe::subject(&job)}</bdi></a>
    };
    parts::row(vec![
        parts::cell("wrap", subject.into_any()),
        parts::cell("wrap", (describe::badge(&job), parts::anew(progress)).into_any()),
        parts::datum("dim wide", browser::local(job.created_at)),
        parts::datum("dim wider", format::name(&job.created_by)),
        parts::cell("acts", actions(page, job)),
    ])
}

fn actions(page: JobsPage, job: Job) -> AnyView {
    let id = job.id.clone();
    if job.status == JobStatus::Running {
        if is_foreign(page, &job) && !may(page, CANCEL) {
            return disabled_button("link", text::cancel(), text::needs_permission(CANCEL));
        }
        return parts::act(text::cancel(), text::job_cancel_id(&id), true, move || {
            let canceled = page.tracker.cancel(id.clone());
            spawn_local(async move { page.failed.set(canceled.await.err()) });
        });
    }
    let failures = (job.failed > 0).then(|| {
        parts::act(text::job_failures(), text::job_failures_id(&id), false, move || {
            let saved = failures::download(id.clone());
            spawn_local(async move { page.failed.set(saved.await.err()) });
        })
    });
    let open = |dialog: RwSignal<Option<Job>>| {
        let job = job.clone();
        move || dialog.set(Some(job.clone()))
    };
    let undo = can_undo(&job).then(|| match denied(page, JobKind::Restore) {
        Some(reason) => disabled_button("link", text::job_undo(), reason),
        None => parts::act(text::job_undo(), text::job_undo_id(&job.id), false, open(page.undoing)),
    });
    // Deleting versions needs their count, which the bucket's page shows.
    let repeat = (job.request.kind != JobKind::DeleteVersions).then(|| {
        match denied(page, job.request.kind) {
            Some(reason) => disabled_button("link", text::job_repeat(), reason),
            None => parts::act(
                text::job_repeat(),
                text::job_repeat_id(&job.id),
                false,
                open(page.repeating),
            ),
        }
    });
    (failures, undo, repeat).into_any()
}

/// Why the user cannot start a job of this kind in any bucket.
fn denied(page: JobsPage, kind: JobKind) -> Option<String> {
    let actions: &[&'static str] = match kind {
        JobKind::Delete => &["s3:DeleteObject"],
        JobKind::DeleteVersions => &["s3:DeleteObjectVersion"],
        JobKind::Copy => &["s3:GetObject", "s3:PutObject"],
        JobKind::Move => &["s3:GetObject", "s3:PutObject", "s3:DeleteObject"],
        JobKind::Restore => &["s3:ListBucketVersions", "s3:PutObject"],
    };
    actions.iter().find(|action| !may(page, action)).map(text::needs_permission)
}

fn may(page: JobsPage, action: &'static str) -> bool {
    untrack(|| page.session.meets(Needs::Action(action)))
}

/// Whether the job is certainly another user's. One that names an access key may be the user's own.
fn is_foreign(page: JobsPage, job: &Job) -> bool {
    let has_name = |me: &Option<Me>| me.as_ref().is_some_and(|me| me.name == job.created_by);
    !page.session.me.with_untracked(has_name) && denied(page, job.request.kind).is_some()
}
