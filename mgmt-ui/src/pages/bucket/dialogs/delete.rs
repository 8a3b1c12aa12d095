//! The delete dialog. A permanent delete of more than one object or version waits for its count,
//! and needs a typed confirmation.

use coffer_mgmt_api::{CreateJob, GetObjectDetails, JobKind, Versioning};
use coffer_types::ObjectKey;
use leptos::prelude::*;
use leptos::task::spawn_local;

use super::{Form, requests, summary};
use crate::pages::bucket::target::Target;
use crate::pages::bucket::{BucketPage, lock, permissions};
use crate::pages::jobs::{DeleteConfirmation, Tally, delete_consequence};
use crate::parts::{self, Mood, Sheet};
use crate::{api, text};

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
    let bypass = RwSignal::new(false);
    let inside = view! {
        {summary(&target, move || tally.with(Tally::objects))}
        <p class="destructive" tabindex=has_choice.then_some("-1") autofocus=has_choice>{consequence}</p>
        {parts::anew(choice)}
        {parts::anew(version_count)}
        {locks(page, &target, all_versions, bypass)}
        {confirmation.view(needs_phrase)}
    };
    let sheet =
        Sheet { title: text::delete_objects(), inside: inside.into_any(), does: text::delete() };
    let is_counting =
        move || needs_phrase.get() && versions.get().unwrap_or(tally).with(Tally::is_unfinished);
    form.show_blocked(sheet, is_counting, move |form| {
        if needs_phrase.get_untracked() && !confirmation.check() {
            return;
        }
        let kind =
            if all_versions.get_untracked() { JobKind::DeleteVersions } else { JobKind::Delete };
        let require_versioning = untrack(is_reversible);
        let bypass_governance = kind == JobKind::DeleteVersions && bypass.get_untracked();
        let shown = versions.get_untracked().unwrap_or(tally);
        let counted_at = shown.try_with_untracked(Tally::counted_at).flatten();
        let jobs = requests(&target, kind).map(|job| CreateJob {
            require_versioning,
            bypass_governance,
            counted_at: counted_at.clone(),
            ..job
        });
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

/// In a bucket with object lock: why a single object is locked, and what a permanent delete keeps.
fn locks(
    page: BucketPage,
    target: &Target,
    all_versions: RwSignal<bool>,
    bypass: RwSignal<bool>,
) -> AnyView {
    let reasons = RwSignal::new(Vec::new());
    let object = target.single().filter(|item| !item.is_folder && page.has_lock());
    if let Some(key) = object.and_then(|item| ObjectKey::parse(item.key.as_str()).ok()) {
        let bucket = page.place.get().bucket;
        spawn_local(async move {
            // A user may delete what they cannot read. The job reports the lock in any case.
            let details = api::call(&bucket, &GetObjectDetails { key, version_id: None }).await;
            reasons.try_set(details.as_ref().map(lock::reasons).unwrap_or_default());
        });
    }
    let why = move || {
        let why = Some(reasons.get().join(" ")).filter(|why| !why.is_empty())?;
        Some(parts::note(
            Mood::Warning,
            text::lock_version_is_locked(),
            why.into_any(),
            ().into_any(),
        ))
    };
    let is_permanent = Memo::new(move |_| all_versions.get() && page.has_lock());
    let option = move || {
        is_permanent.get().then(|| {
            view! { <p class="sub">{text::lock_keeps_versions()}</p>{page.bypass_option(bypass)} }
        })
    };
    (parts::anew(why), parts::anew(option)).into_any()
}
