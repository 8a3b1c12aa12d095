//! The card that says whether a bucket is public, with the switch for anonymous reads.

use coffer_mgmt_api::BucketAccess;
use leptos::prelude::*;

use super::rules::{self, StoredPolicy};
use super::{Settings, note, section};
use crate::api::Failed;
use crate::pages::controls::{self, Confirmation};
use crate::parts::{self, Mood, Sending};
use crate::{public_read, text};

/// A change that waits for confirmation.
#[derive(Clone)]
struct Change {
    make_public: bool,
    before: StoredPolicy,
    after: String,
}

pub(super) fn card(settings: Settings) -> AnyView {
    let holds = move |fact: fn(&BucketAccess) -> bool| {
        settings.access.with(|access| access.as_ref().is_some_and(fact))
    };
    let is_public = move || holds(|access| access.public_policy);
    let is_read_only = move || !holds(|access| access.editable);
    let (pending, loading) = (RwSignal::new(None::<Change>), Sending::new());
    let toggle = move |_| {
        let (make_public, has_policy) =
            untrack(|| (!is_public(), holds(|access| access.has_policy)));
        let change = plan(settings, make_public, has_policy);
        loading.send(change, Vec::new(), move |change| pending.set(Some(change)));
    };
    let dialog = move || pending.get().map(|change| untrack(|| dialog(settings, change, pending)));
    let missing = move || is_read_only().then(|| note(text::bucket_policy_requires()));
    let inside = view! {
        {parts::alert(loading.failed)}
        <div class="setting">
            <p role="status">{move || status(settings.access.get())}</p>
            <button class="switch" type="button" role="switch" disabled=is_read_only
                aria-checked=move || is_public().to_string() on:click=toggle>
                {text::bucket_public_read()}
            </button>
        </div>
        {parts::anew(missing)}
        {parts::anew(dialog)}
    };
    section(text::bucket_public_access(), inside)
}

fn status(access: Option<BucketAccess>) -> String {
    match access {
        None => text::bucket_requires("s3:GetBucketPolicyStatus"),
        Some(access) if access.public_policy && access.public_acl => {
            text::bucket_is_public_by_both()
        }
        Some(access) if access.public_policy => text::bucket_is_public(),
        Some(access) if access.public_acl => text::bucket_is_public_by_acl(),
        Some(access) if access.public_repository => text::bucket_has_public_repository(),
        Some(access) if access.objects_can_be_public => text::bucket_may_have_public_objects(),
        Some(access) if access.blocks_public => text::bucket_is_blocked(),
        Some(_) => text::bucket_is_not_public(),
    }
}

async fn plan(settings: Settings, make_public: bool, has_policy: bool) -> Result<Change, Failed> {
    let name = settings.name.get_value();
    let before = rules::read_policy(name.clone(), has_policy).await?;
    let edit = if make_public { public_read::add } else { public_read::remove };
    let after = edit(&before.text, name.as_str());
    let after = after.map_err(|_| Failed::told(text::bucket_policy_invalid()))?;
    Ok(Change { make_public, before, after })
}

fn dialog(settings: Settings, change: Change, pending: RwSignal<Option<Change>>) -> AnyView {
    let name = settings.name.get_value();
    let (title, about, others, action) = if change.make_public {
        let title = text::bucket_make_public_title(&name);
        let (about, others) = (text::bucket_make_public_about(), text::bucket_others_apply());
        (title, about, others, text::bucket_make_public())
    } else {
        let title = text::bucket_block_public_title(&name);
        let (about, others) = (text::bucket_block_public_about(), text::bucket_others_blocked());
        (title, about, others, text::bucket_block_public())
    };
    let others = public_read::has_other_wildcards(&change.after, name.as_str())
        .then(|| view! { <p>{parts::badge(Mood::Warning, text::warning())}" "{others}</p> });
    let inside =
        view! { <p>{about}</p>{others}{parts::diff::view(&change.before.text, &change.after)} };
    let apply = move || {
        let (name, Change { make_public, before, after }) = (name.clone(), change.clone());
        async move {
            let written = rules::write_policy_and_block(&name, &before, &after, !make_public).await;
            settings.policy_saved.notify();
            written.map_err(|why| match why.status() {
                412 => Failed::told(text::bucket_policy_changed()),
                _ => why,
            })
        }
    };
    let confirmation = Confirmation { title, inside: inside.into_any(), phrase: None, action };
    controls::confirm(confirmation, apply, move || pending.set(None))
}
