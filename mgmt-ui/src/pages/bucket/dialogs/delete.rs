//! The delete dialog. A permanent delete of more than one object or version waits for its count,
//! and needs a typed confirmation.

use coffer_mgmt_api::{CreateJob, JobKind, Versioning};
use leptos::prelude::*;

use super::{Form, requests, summary};
use crate::pages::bucket::target::Target;
use crate::pages::bucket::{BucketPage, permissions};
use crate::pages::jobs::{DeleteConfirmation, Tally, delete_consequence};
use crate::parts::{self, Sheet};
use crate::text;

pub(super) fn view(form: Form, target: Target) -> AnyView {
    let page = form.page;
    let tally = target.count(&page.place.get(), false);
    let versioning = Memo::new(move |_| page.versioning());
    let (all_versions, confirmation) = (RwSignal::new(false), DeleteConfirmation::new());
    let is_reversible =
        move || !all_versions.get() && versioning.get() == Some(Versioning::Enabled);
    // A user who has read that the delete is reversible must notice when it no longer is.
    let was_reversible = is_reversible();
    let is_one_object = target.single().is_some_and(|item| !item.is_folder);
    let needs_phrase = Memo::new(move |_| {
        !is_reversible() && (all_versions.get() || was_reversible || !is_one_object)
    });
    let consequence = move || {
        if all_versions.get() {
            text::delete_versions_warning()
        } else {
            delete_consequence(versioning.get())
        }
    };
    let choice = move || (versioning.get()? != Versioning::Off).then(|| choice(page, all_versions));
    let counted = target.clone();
    let versions = Memo::new(move |_| {
        all_versions.get().then(|| counted.count(&page.place.get_untracked(), true))
    });
    let version_count = move || {
        let versions = versions.get()?;
        Some(view! { <p role="status"><b>{versions.try_with(Tally::versions)}</b></p> })
    };
    // Otherwise the checkbox gets the focus, and Space, which has just selected rows, would tick it.
    let has_choice = versioning.get() != Some(Versioning::Off);
    let inside = view! {
        {summary(&target, move || tally.with(Tally::objects))}
        <p class="destructive" tabindex=has_choice.then_some("-1") autofocus=has_choice>{consequence}</p>
        {parts::anew(choice)}
        {parts::anew(version_count)}
        {confirmation.view(needs_phrase)}
    };
    let sheet =
        Sheet { title: text::delete_objects(), inside: inside.into_any(), does: text::delete() };
    let is_counting =
        move || needs_phrase.get() && versions.get().unwrap_or(tally).with(Tally::is_running);
    form.show_blocked(sheet, is_counting, move |form| {
        if needs_phrase.get_untracked() && !confirmation.check() {
            return;
        }
        let kind =
            if all_versions.get_untracked() { JobKind::DeleteVersions } else { JobKind::Delete };
        let require_versioning = untrack(is_reversible);
        let jobs = requests(&target, kind).map(|job| CreateJob { require_versioning, ..job });
        form.start(&target, jobs.collect());
    })
}

fn choice(page: BucketPage, all_versions: RwSignal<bool>) -> AnyView {
    match page.denied(&[permissions::DELETE_VERSION]) {
        None => parts::checkbox(text::delete_all_versions(), all_versions),
        Some(reason) => {
            view! { <p class="sub">{text::delete_versions_denied(reason)}</p> }.into_any()
        }
    }
}
