//! The Jobs page, and the tray that shows running jobs on every page.

mod confirmation;
mod describe;
mod destination;
mod dialogs;
mod failures;
mod table;
mod tally;
mod tracker;
mod tray;

use coffer_mgmt_api::{Job, JobKind, JobStatus, ListJobs};
use coffer_types::BucketName;
use leptos::prelude::*;

pub(crate) use self::confirmation::{DeleteConfirmation, delete_consequence};
pub(crate) use self::destination::DestinationBucket;
pub(crate) use self::tally::{Tally, objects_and_size};
pub(crate) use self::tracker::Tracker;
pub(crate) use self::tray::tray;
use crate::address::Address;
use crate::api::Failed;
use crate::session::Session;
use crate::{live, parts, text};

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
    session: Session,
    tracker: Tracker,
    failed: RwSignal<Option<Failed>>,
    /// The job that the user is asked about repeating.
    repeating: RwSignal<Option<Job>>,
    /// The job that the user is asked about undoing.
    undoing: RwSignal<Option<Job>>,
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
    let (failed, repeating, undoing) =
        (RwSignal::new(None), RwSignal::new(None), RwSignal::new(None));
    let page =
        JobsPage { session: Session::get(), tracker: expect_context(), failed, repeating, undoing };
    let is_invalid_bucket = Memo::new(move |_| {
        address.value("bucket").is_some_and(|name| BucketName::parse(name.as_str()).is_err())
    });
    let table = move || {
        if is_invalid_bucket.get() {
            parts::nothing(text::jobs_invalid_bucket())
        } else {
            parts::kept(live, move || table::view(page, live.value))
        }
    };
    view! {
        {parts::head(text::jobs(), text::jobs_about(), parts::age(live))}
        <div class="filters">
            {parts::filter("bucket", "text", text::bucket())}
            {parts::filter_among("type", text::column_type(), options(&KINDS, describe::kind))}
            {parts::filter_among("status", text::state(), options(&STATUSES, describe::status))}
        </div>
        {parts::alert(failed)}
        <section class="card">{parts::anew(table)}</section>
        {parts::anew(move || repeating.get().map(|job| untrack(|| dialogs::repeat(page, job))))}
        {parts::anew(move || undoing.get().map(|job| untrack(|| dialogs::undo(page, job))))}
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
