//! The delete dialog. Deleting versions for good is a separate choice with a typed confirmation.

use coffer_mgmt_api::{JobKind, Versioning};
use leptos::prelude::*;

use super::{Form, requests, summary};
use crate::pages::bucket::controls;
use crate::pages::bucket::target::{Tally, Target};
use crate::pages::jobs::Undo;
use crate::parts::{self, Field, Input, Sheet};
use crate::text;

/// What the user types to confirm. It is the phrase of the AWS console.
const CONFIRMATION: &str = "permanently delete";

pub(super) fn view(form: Form, target: Target) -> AnyView {
    let page = form.page;
    let tally = Tally::start(&page.place.get(), &target, false);
    let versioning = Memo::new(move |_| page.versioning());
    let (is_permanent, confirmation) = (RwSignal::new(false), Field::new());
    let consequence = move || match (is_permanent.get(), versioning.get()) {
        (true, _) => text::delete_versions_warning(),
        (false, Some(Versioning::Enabled)) => text::delete_adds_markers(),
        (false, Some(Versioning::Suspended)) => text::delete_while_suspended(),
        (false, Some(Versioning::Off)) => text::delete_is_final(),
        (false, None) => text::delete_may_be_final(),
    };
    let choice = move || (versioning.get()? != Versioning::Off).then(|| choice(is_permanent));
    let details = {
        let target = target.clone();
        move || is_permanent.get().then(|| untrack(|| permanent(page, &target, confirmation)))
    };
    let inside = view! {
        {summary(&target, move || tally.with(Tally::objects))}
        <p class="destructive">{consequence}</p>
        {parts::anew(choice)}
        {parts::anew(details)}
    };
    let sheet =
        Sheet { title: text::delete_objects(), inside: inside.into_any(), does: text::delete() };
    form.show(sheet, move |form| {
        let (kind, undo) = match (is_permanent.get_untracked(), versioning.get_untracked()) {
            (true, _) if confirmation.trimmed() != CONFIRMATION => {
                return confirmation.wrong.set(Some(text::delete_confirm_mismatch()));
            }
            (true, _) => (JobKind::DeleteVersions, Undo::Unavailable),
            (false, Some(Versioning::Enabled)) => (JobKind::Delete, Undo::Offered),
            (false, _) => (JobKind::Delete, Undo::Unavailable),
        };
        form.start(&target, requests(&target, kind).collect(), undo);
    })
}

fn choice(is_permanent: RwSignal<bool>) -> AnyView {
    match controls::denied(&[controls::DELETE_VERSION]) {
        None => parts::checkbox(text::delete_all_versions(), is_permanent),
        Some(reason) => {
            view! { <p class="sub">{text::delete_versions_denied(reason)}</p> }.into_any()
        }
    }
}

/// The count of all versions, and the confirmation field.
fn permanent(page: super::BucketPage, target: &Target, confirmation: Field) -> AnyView {
    let tally = Tally::start(&page.place.get(), target, true);
    let input = Input::new("confirmation", text::delete_confirm(CONFIRMATION));
    view! {
        <p role="status"><b>{move || tally.with(Tally::versions)}</b></p>
        {parts::field(confirmation, input)}
    }
    .into_any()
}
