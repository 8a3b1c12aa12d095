//! The Jobs page, and the tray that shows running jobs on every page.

mod describe;
mod failures;
mod table;
mod tracker;
mod tray;

use coffer_mgmt_api::{Job, JobKind, JobStatus, ListJobs};
use coffer_types::BucketName;
use leptos::prelude::*;

pub(crate) use self::tracker::{Tracker, Undo};
pub(crate) use self::tray::tray;
use crate::address::Address;
use crate::api::Failed;
use crate::parts::{self, Dialog};
use crate::{live, text};

pub(crate) const PATH: &str = "/jobs";

const KINDS: [(&str, JobKind); 5] = [
    ("copy", JobKind::Copy),
    ("move", JobKind::Move),
    ("delete", JobKind::Delete),
    ("deleteVersions", JobKind::DeleteVersions),
    ("restore", JobKind::Restore),
];
const STATUSES: [(&str, JobStatus); 5] = [
    ("running", JobStatus::Running),
    ("succeeded", JobStatus::Succeeded),
    ("failed", JobStatus::Failed),
    ("canceled", JobStatus::Canceled),
    ("interrupted", JobStatus::Interrupted),
];

/// What the rows of the page act on.
#[derive(Clone, Copy)]
struct JobsPage {
    tracker: Tracker,
    failed: RwSignal<Option<Failed>>,
    /// The job that the user is asked about repeating.
    repeating: RwSignal<Option<Job>>,
}

/// The Jobs page.
pub(crate) fn page() -> AnyView {
    let address = Address::get();
    let live = live::follow::<ListJobs>(move || {
        let request = ListJobs {
            bucket: address.value("bucket").and_then(|name| BucketName::parse(name.as_str()).ok()),
            kind: chosen(&KINDS, address.value("type")),
            status: chosen(&STATUSES, address.value("status")),
            cursor: address.value("after"),
        };
        ((), request)
    });
    let (failed, repeating) = (RwSignal::new(None), RwSignal::new(None));
    let page = JobsPage { tracker: expect_context(), failed, repeating };
    view! {
        {parts::head(text::jobs(), text::jobs_about(), parts::age(live))}
        <div class="filters">
            {parts::filter("bucket", "text", text::bucket())}
            {parts::filter_among("type", text::column_type(), options(&KINDS, describe::kind))}
            {parts::filter_among("status", text::state(), options(&STATUSES, describe::status))}
        </div>
        {parts::alert(failed)}
        <section class="card">{parts::kept(live, move || table::view(page, live.value))}</section>
        {parts::anew(move || repeating.get().map(|job| confirm_repeat(page, job)))}
    }
    .into_any()
}

fn chosen<T: Copy>(choices: &[(&str, T)], parameter: Option<String>) -> Option<T> {
    let parameter = parameter?;
    choices.iter().find(|(name, _)| *name == parameter).map(|(_, value)| *value)
}

fn options<T: Copy>(choices: &[(&str, T)], label: fn(T) -> String) -> Vec<(String, String)> {
    let choices = choices.iter().map(|(name, value)| ((*name).to_owned(), label(*value)));
    [(String::new(), text::jobs_any())].into_iter().chain(choices).collect()
}

fn confirm_repeat(page: JobsPage, job: Job) -> AnyView {
    let kind = describe::kind(job.request.kind);
    let inside = view! {
        <p class="target"><b>{kind}</b>" "<bdi data-server="">{describe::subject(&job)}</bdi></p>
        <p>{text::job_repeat_about()}</p>
        {(job.request.kind == JobKind::Delete).then(|| view! { <p>{text::delete_may_be_final()}</p> })}
    };
    let dialog = Dialog {
        title: text::job_repeat_title(),
        inside: inside.into_any(),
        does: Some(text::job_repeat()),
    };
    parts::ask(
        dialog,
        move || page.repeating.set(None),
        page.failed,
        move || {
            page.tracker.start(job.bucket.clone(), vec![job.request.clone()], Undo::Unavailable)
        },
    )
}
