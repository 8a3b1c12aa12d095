//! The page for a new policy: `/policies?new=yes`, with `copy=NAME` to start from another policy.

use coffer_mgmt_api::{CreatePolicy, GetPolicy};
use coffer_types::PolicyName;
use leptos::ev;
use leptos::prelude::*;

use super::table::{PATH, path_of};
use crate::parts::{self, Draft, Field, GrantsForm, Input, Sending};
use crate::{address, api, live, policy, text};

/// The address of the page that copies this policy.
pub(super) fn path_of_copy(policy: &PolicyName) -> String {
    address::to(PATH, &[("new", "yes"), ("copy", policy.as_str())])
}

/// The page.
pub(super) fn page(copy: Option<PolicyName>) -> AnyView {
    let Some(name) = copy else { return form(policy::example()) };
    let live = live::follow::<GetPolicy>(move || (name.clone(), GetPolicy {}));
    parts::kept(live, move || live.value.get_untracked().map(|policy| form(policy.text)).into_any())
}

fn form(text: String) -> AnyView {
    let (name, sending) = (Field::new(), Sending::new());
    let draft = Draft::new(text, parts::actions()).checked().guarded();
    let go = address::navigator();
    let input = Input {
        help: text::name_letters(),
        first: true,
        ..Input::new("policy-name", text::name())
    };
    let submit = move |event: ev::SubmitEvent| {
        event.prevent_default();
        let Some(policy) = name.read(PolicyName::parse) else { return };
        let go = go.clone();
        let create = CreatePolicy { name: policy, text: draft.text.get_untracked() };
        let response = async move { api::call(&(), &create).await };
        sending.send(response, vec![("name", name)], move |policy| {
            // The user may have left the page while the request was running.
            if let Some(text) = draft.text.try_get_untracked() {
                draft.saved.set(text);
                go(&path_of(&policy.name), false);
            }
        });
    };
    let blocked = move || sending.works.get() || !draft.is_valid();
    let buttons = view! {
        <a class="btn" href=PATH>{text::cancel()}</a>
        <button class="btn main" type="submit" disabled=blocked>{text::create()}</button>
    };
    view! {
        <form class="iam-stack" on:submit=submit>
            {parts::head(text::new_policy(), String::new(), buttons.into_any())}
            {parts::alert(sending.failed)}
            <section class="card policy"><div class="in form">
                {parts::field(name, input)}
                {GrantsForm::for_policy(draft)}
                {draft.view()}
            </div></section>
        </form>
    }
    .into_any()
}
