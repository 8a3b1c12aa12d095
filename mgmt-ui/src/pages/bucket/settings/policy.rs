//! The card that shows and edits the bucket policy.

use coffer_mgmt_api::BucketAccess;
use leptos::prelude::*;

use super::rules::{self, StoredPolicy};
use super::{Settings, note, section};
use crate::api::Failed;
use crate::pages::controls::{disabled_button, load_once};
use crate::parts::{self, Draft, Sending};
use crate::session::Session;
use crate::{public_read, text};

/// The policy that the open editor started from.
type Editing = RwSignal<Option<StoredPolicy>>;

pub(super) fn card(settings: Settings) -> AnyView {
    let editing = Editing::new(None);
    // The editor does not track the bucket, so a refresh cannot discard an edit.
    let inside = move || match editing.get() {
        Some(before) => untrack(|| editor(settings, before, editing)),
        None => {
            settings.policy_saved.track();
            let access = settings.access.get();
            untrack(|| summary(settings, access, editing))
        }
    };
    let me = Session::get().me;
    let account = me.with_untracked(|me| me.as_ref().map(|me| me.account_number.clone()));
    let inside = view! {
        <p class="sub">{text::bucket_policy_about()}" "{account.map(text::account_number)}</p>
        {parts::anew(inside)}
    };
    section(text::bucket_policy_title(), inside)
}

fn summary(settings: Settings, access: Option<BucketAccess>, editing: Editing) -> AnyView {
    let Some(BucketAccess { has_policy, editable, warnings, .. }) = access else {
        return note(text::bucket_requires("s3:GetBucketPolicyStatus"));
    };
    let read = move || rules::read_policy(settings.name.get_value(), has_policy);
    let policy = if has_policy {
        load_once(read(), |policy| {
            view! { <pre class="preview" tabindex="0" data-server="">{policy.text}</pre> }
                .into_any()
        })
    } else {
        view! { <p>{text::bucket_no_policy()}</p> }.into_any()
    };
    let loading = Sending::new();
    let edit = if editable {
        parts::button("btn", text::bucket_edit_policy(), move || {
            loading.send(read(), Vec::new(), move |policy| editing.set(Some(policy)));
        })
    } else {
        disabled_button("btn", text::bucket_edit_policy(), text::bucket_policy_requires())
    };
    (policy, parts::warnings(&warnings), parts::alert(loading.failed), edit).into_any()
}

fn editor(settings: Settings, before: StoredPolicy, editing: Editing) -> AnyView {
    let name = settings.name.get_value();
    let draft =
        Draft::new(before.text.clone(), parts::actions()).checked_for(Some(name.clone())).guarded();
    let was_blocked = settings.access.get_untracked().is_some_and(|access| access.blocks_public);
    let (block, sending) = (RwSignal::new(was_blocked), Sending::new());
    // The policy that another user has saved since the editor was opened.
    let current = RwSignal::new(None::<StoredPolicy>);
    let close = move || {
        draft.discard();
        editing.set(None);
    };
    let add_public_read = move || match public_read::add(&draft.text.get_untracked(), name.as_str())
    {
        Ok(text) => {
            draft.text.set(text);
            block.set(false);
            sending.failed.set(None);
        }
        Err(_) => sending.failed.set(Some(Failed::told(text::bucket_policy_invalid()))),
    };
    let save = move |_| {
        let (name, text) = (settings.name.get_value(), draft.text.get_untracked());
        let before = current.get_untracked().unwrap_or_else(|| before.clone());
        let block = block.get_untracked();
        let saved = async move {
            let written = if block == was_blocked {
                rules::write_policy(&name, &before, &text).await
            } else {
                rules::write_policy_and_block(&name, &before, &text, block).await
            };
            if written.as_ref().is_err_and(|why| why.status() == 412) {
                current.try_set(rules::read_policy(name, true).await.ok());
            }
            written
        };
        sending.send(saved, Vec::new(), move |()| {
            settings.policy_saved.notify();
            settings.bucket.pulse.now();
            if !editing.is_disposed() {
                close();
            }
        });
    };
    let conflict =
        move || current.get().map(|policy| parts::meanwhile(vec![(text::policy(), policy.text)]));
    view! {
        {draft.view()}
        <div class="row">
            {parts::button("btn", text::bucket_add_public_read(), add_public_read)}
            {parts::checkbox(text::bucket_block_public(), block)}
        </div>
        {draft.changes()}
        {parts::alert(sending.failed)}
        {parts::anew(conflict)}
        <div class="row">
            <button class="btn main" type="button" on:click=save
                disabled=move || sending.works.get() || !draft.is_valid()>
                {text::save()}
            </button>
            {parts::button("btn", text::cancel(), close)}
        </div>
    }
    .into_any()
}
