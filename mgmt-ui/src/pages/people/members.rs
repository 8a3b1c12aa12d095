//! Adding the selected users to a group, or removing them from one.

use std::collections::BTreeSet;

use coffer_mgmt_api::{AddGroupMembers, RemoveGroupMembers};
use leptos::prelude::*;

use super::acts::{Acts, Membership, Open};
use super::choices::Choices;
use crate::live::Pulse;
use crate::parts::{self, Dialog, Sending, Sheet};
use crate::session::Session;
use crate::{api, text};

impl Membership {
    fn label(self) -> String {
        match self {
            Self::Add => text::add_to_group(),
            Self::Remove => text::remove_from_group(),
        }
    }
}

/// Whether the caller can do anything with a selection.
pub(super) fn is_offered() -> bool {
    Session::get().may::<AddGroupMembers>() || Session::get().may::<RemoveGroupMembers>()
}

/// The size of the selection and its buttons, while there is one.
pub(super) fn toolbar(acts: Acts) -> AnyView {
    let session = Session::get();
    let count = Memo::new(move |_| acts.selected.with(BTreeSet::len));
    let button = move |change: Membership| {
        let open = move || acts.choose(move |choices| Open::Members(change, choices));
        parts::button("btn", change.label(), open)
    };
    parts::anew(move || {
        (count.get() > 0).then(|| {
            view! {
                <span class="sub">{text::users_selected(count.get())}</span>
                {session.may::<AddGroupMembers>().then(|| button(Membership::Add))}
                {session.may::<RemoveGroupMembers>().then(|| button(Membership::Remove))}
            }
        })
    })
}

/// The dialog that asks for the group.
pub(super) fn sheet(acts: Acts, change: Membership, choices: &Choices) -> AnyView {
    let groups = choices.group_names();
    if groups.is_empty() {
        let inside = view! { <p>{text::no_groups()}</p> }.into_any();
        let dialog = Dialog { title: change.label(), inside, does: None };
        return parts::dialog(dialog, move |_| acts.close());
    }
    let users: Vec<_> = acts.selected.get_untracked().into_iter().collect();
    let (chosen, sending, pulse) = (RwSignal::new(0), Sending::new(), expect_context::<Pulse>());
    let names = users.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ");
    let options = groups.iter().map(ToString::to_string).collect();
    let inside = vec![
        parts::alert(sending.failed),
        parts::facts(vec![(text::users(), names)]),
        parts::choose("members-group", text::iam_group(), options, chosen),
    ];
    let sheet = Sheet { title: change.label(), inside: inside.into_any(), does: text::save() };
    let send = move || {
        let (group, users) = (groups[chosen.get_untracked()].clone(), users.clone());
        let response = async move {
            match change {
                Membership::Add => api::call(&group, &AddGroupMembers { users }).await,
                Membership::Remove => api::call(&group, &RemoveGroupMembers { users }).await,
            }
        };
        sending.send(response, Vec::new(), move |_| {
            acts.selected.update(BTreeSet::clear);
            acts.close();
            pulse.now();
        });
    };
    parts::sheet(sheet, sending.works, send, move || acts.close())
}
