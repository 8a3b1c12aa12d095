//! The dialogs that repeat a job and undo a delete.

use coffer_mgmt_api::{
    CountObjects, CreateJob, Job, JobDestination, JobKind, OnConflict, Versioning,
};
use leptos::prelude::*;

use super::{DeleteConfirmation, DestinationBucket, JobsPage, Tally, delete_consequence, describe};
use crate::pages::controls::blocked_while;
use crate::parts::{self, Dialog, Sending, Sheet};
use crate::text;

/// Repeating can do as much harm as the original, so it has the same count and warnings.
pub(super) fn repeat(page: JobsPage, job: Job) -> AnyView {
    let (sending, confirmation) = (Sending::new(), DeleteConfirmation::new());
    let CreateJob { kind, selection, destination, .. } = job.request.clone();
    let tally = (kind != JobKind::Restore).then(|| {
        Tally::start(job.bucket.clone(), vec![CountObjects { selection, ..Default::default() }])
    });
    let to_bucket = destination.as_ref().map(|to| {
        let name = to.bucket.clone();
        DestinationBucket::follow(job.bucket.clone(), move || Some(name.clone()))
    });
    let versioning = Memo::new(move |_| tally?.with(|tally| tally.count.versioning));
    let is_counting = move || tally.is_some_and(|tally| tally.with(Tally::is_unfinished));
    let is_versioned = move || versioning.get() == Some(Versioning::Enabled);
    let is_delete = kind == JobKind::Delete;
    let needs_phrase = Memo::new(move |_| is_delete && !is_counting() && !is_versioned());
    let consequence = move || match (kind, versioning.get()) {
        (JobKind::Delete, state) => Some(warning(delete_consequence(state))),
        (JobKind::Move, Some(Versioning::Suspended)) => Some(suspended_warning()),
        _ => None,
    };
    let inside = view! {
        {parts::alert(sending.failed)}
        {subject(&job)}
        <p>{text::job_repeat_about()}</p>
        <p role="status"><b>{move || tally.map(|tally| tally.with(Tally::objects))}</b></p>
        {parts::anew(consequence)}
        {destination.zip(to_bucket).map(|(to, bucket)| destination_warnings(&to, bucket))}
        {confirmation.view(needs_phrase)}
    };
    let removes = is_delete || kind == JobKind::Move;
    let close = move || _ = page.repeating.try_set(None);
    let submit = move || {
        if needs_phrase.get_untracked() && !confirmation.check() {
            return;
        }
        let require_versioning = removes && untrack(is_versioned);
        let counted_at =
            tally.filter(|_| removes).and_then(|it| it.with_untracked(Tally::counted_at));
        let request = CreateJob { require_versioning, counted_at, ..job.request.clone() };
        page.tracker.dismiss_succeeded();
        let started = page.tracker.start(job.bucket.clone(), request);
        sending.send(started, Vec::new(), move |()| close());
    };
    let blocked = blocked_while(move || {
        sending.works.get()
            || (removes && is_counting())
            || to_bucket.is_some_and(DestinationBucket::is_loading)
    });
    let (title, does) = (text::job_repeat_title(), text::job_repeat());
    parts::sheet(Sheet { title, inside: inside.into_any(), does }, blocked, submit, close)
}

fn destination_warnings(to: &JobDestination, bucket: DestinationBucket) -> AnyView {
    let replaces = (to.on_conflict == OnConflict::Replace).then(|| warning(text::job_replaces()));
    let suspended = move || {
        (bucket.versioning() == Some(Versioning::Suspended))
            .then(|| warning(text::job_destination_suspended()))
    };
    (bucket.exposure(), replaces, parts::anew(suspended)).into_any()
}

fn suspended_warning() -> AnyView {
    warning(format!("{} {}", text::versioning_is_suspended(), text::write_while_suspended()))
}

fn warning(message: String) -> AnyView {
    view! { <p class="destructive">{message}</p> }.into_any()
}

pub(super) fn undo(page: JobsPage, job: Job) -> AnyView {
    let inside = view! { {subject(&job)}<p>{text::job_undo_about()}</p> }.into_any();
    let dialog = Dialog { title: text::job_undo_title(), inside, does: Some(text::restore()) };
    let close = move || page.undoing.set(None);
    parts::ask(dialog, close, page.failed, move || page.tracker.undo(job.clone()))
}

fn subject(job: &Job) -> AnyView {
    let (kind, subject) = (describe::kind(job.request.kind), describe::subject(job));
    view! { <p class="target"><b>{kind}</b>" "<bdi data-server="">{subject}</bdi></p> }.into_any()
}
