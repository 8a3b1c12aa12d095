//! The table of the Jobs page.

use coffer_mgmt_api::{Job, JobKind, JobStatus, Jobs};
use leptos::prelude::*;
use leptos::task::spawn_local;

use super::{JobsPage, describe, failures};
use crate::address;
use crate::address::Address;
use crate::pages::buckets::path_of;
use crate::{browser, format, parts, text};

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
    // A permanent delete needs its count and typed confirmation, which the bucket's page asks for.
    let repeat = (job.request.kind != JobKind::DeleteVersions).then(|| {
        parts::act(text::job_repeat(), text::job_repeat_id(&job.id), false, move || {
            page.repeating.set(Some(job.clone()));
        })
    });
    (failures, repeat).into_any()
}
