//! The tray that shows the jobs started in this tab.

use coffer_mgmt_api::{Job, JobId, JobStatus};
use leptos::prelude::*;
use leptos::task::spawn_local;

use super::tracker::{Tracker, can_undo};
use super::{PATH, describe};
use crate::icon::{self, icon};
use crate::{parts, text};

/// The tray; nothing while there are no jobs.
pub(crate) fn tray() -> AnyView {
    let tracker: Tracker = expect_context();
    let ids = Memo::new(move |_| {
        tracker.jobs.with(|jobs| jobs.iter().map(|it| it.id.clone()).collect::<Vec<_>>())
    });
    parts::anew(move || {
        let lines: Vec<_> = ids.get().into_iter().map(|id| untrack(|| line(tracker, id))).collect();
        (!lines.is_empty()).then(|| {
            view! {
                <section class="tray" aria-label=text::jobs()>
                    <header>
                        <h2>{text::jobs()}</h2>
                        <a class="spacer" href=PATH>{text::jobs_view_all()}</a>
                        <button class="icon" type="button" aria-label=text::close()
                            on:click=move |_| tracker.clear()>{icon(icon::CLOSE)}</button>
                    </header>
                    {parts::alert(tracker.failed)}
                    <ul>{lines}</ul>
                </section>
            }
        })
    })
}

fn line(tracker: Tracker, id: JobId) -> AnyView {
    let tracked =
        Memo::new(move |_| tracker.jobs.with(|jobs| jobs.iter().find(|it| it.id == id).cloned()));
    // Buttons follow the status alone, so that progress does not replace them under the pointer.
    let status = Memo::new(move |_| tracked.with(|it| it.as_ref().map(|it| it.status)));
    let summary = move || {
        status.get()?;
        let job = tracked.get_untracked()?;
        Some(view! {
            <span class="grow" title=describe::subject(&job) data-server="">
                <b>{describe::kind(job.request.kind)}</b>" "
                <bdi data-server="">{describe::subject(&job)}</bdi>
            </span>
            {describe::badge(&job)}
            {action(tracker, job)}
        })
    };
    let progress = move || tracked.with(|it| it.as_ref().map(describe::progress));
    view! { <li><div class="job-summary" aria-live="polite">{parts::anew(summary)}</div>{parts::anew(progress)}</li> }
        .into_any()
}

fn action(tracker: Tracker, job: Job) -> Option<AnyView> {
    if job.status == JobStatus::Running {
        return Some(parts::button("btn", text::cancel(), move || {
            let canceled = tracker.cancel(job.id.clone());
            spawn_local(async move { tracker.failed.set(canceled.await.err()) });
        }));
    }
    can_undo(&job).then(|| {
        parts::button("btn", text::job_undo(), move || {
            let started = tracker.undo(job.clone());
            spawn_local(async move { tracker.failed.set(started.await.err()) });
        })
    })
}
