//! The earlier versions of a policy, compared with the current one.

use coffer_mgmt_api::{ListPolicyVersions, PolicyVersion, PolicyVersions};
use coffer_types::PolicyName;
use leptos::prelude::*;

use crate::parts::{self, Dialog, Draft};
use crate::{browser, live, text};

/// The card. With `editable`, a version can be loaded into the draft.
pub(super) fn card(name: PolicyName, draft: Draft, editable: bool) -> AnyView {
    let live = live::follow::<ListPolicyVersions>(move || (name.clone(), ListPolicyVersions {}));
    let compared = RwSignal::new(None::<PolicyVersion>);
    let item = move |version: PolicyVersion| {
        let time = saved_at(&version);
        let spoken = text::policy_compare_version(&time);
        let compare = move || compared.set(Some(version.clone()));
        let compare = parts::act(text::policy_compare(), spoken, false, compare);
        view! { <li><span data-server="">{time}</span>{compare}</li> }.into_any()
    };
    let list = move |PolicyVersions { versions }| {
        if versions.is_empty() {
            return parts::nothing(text::policy_no_history());
        }
        let items: Vec<_> = versions.into_iter().map(item).collect();
        view! { <div class="in"><ul class="iam-history">{items}</ul></div> }.into_any()
    };
    let dialog = move |version: PolicyVersion| {
        let dialog = Dialog {
            title: text::policy_changes_since(saved_at(&version)),
            inside: parts::diff::view(&version.text, &draft.saved.get_untracked()),
            does: editable.then(text::policy_load_version),
        };
        parts::dialog(dialog, move |load| {
            if load {
                draft.text.set(version.text.clone());
            }
            compared.set(None);
        })
    };
    let card = parts::card("", text::policy_history(), ().into_any(), parts::loaded(live, list));
    (card, parts::anew(move || compared.get().map(dialog))).into_any()
}

fn saved_at(version: &PolicyVersion) -> String {
    browser::local(version.created_at)
}
