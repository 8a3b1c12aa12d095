//! One group: creating, changing and deleting.

use coffer_mgmt_api::{ChangeGroup, CreateGroup, DeleteGroup, Group, Groups, ListGroups};
use coffer_types::GroupName;
use leptos::prelude::*;

use super::acts::{Acts, delete_as_shown};
use super::choices::{Choices, Chosen};
use crate::api::{self, CHANGED, Question};
use crate::live::Pulse;
use crate::parts::{self, Dialog, Field, Input, Sending, Sheet};
use crate::{format, text};

/// The form for a new one.
pub(super) fn create(acts: Acts, choices: &Choices) -> AnyView {
    let (name, chosen, sending) = (Field::new(), Chosen::new(&[], &[]), Sending::new());
    let pulse = expect_context::<Pulse>();
    let input =
        Input { help: text::name_letters(), first: true, ..Input::new("group-name", text::name()) };
    let inside = view! {
        {parts::alert(sending.failed)}
        {parts::field(name, input)}
        {chosen.of_policies(choices)}
    };
    let sheet = Sheet { title: text::new_group(), inside: inside.into_any(), does: text::create() };
    let send = move || {
        let Some(group) = name.read(GroupName::parse) else {
            return;
        };
        let create = CreateGroup { name: group, policies: chosen.policies() };
        let answer = async move { api::call(&(), &create).await };
        sending.send(answer, vec![("name", name)], move |_| {
            acts.close();
            pulse.now();
        });
    };
    parts::sheet(sheet, sending.works, send, move || acts.close())
}

/// The form for one that there is.
pub(super) fn change(acts: Acts, group: Group, choices: &Choices) -> AnyView {
    let (chosen, sending) = (Chosen::new(&[], &group.policies), Sending::new());
    // What somebody else made of the group while this form was open.
    let now = RwSignal::new(None::<Group>);
    let pulse = expect_context::<Pulse>();
    let inside = view! {
        {parts::alert(sending.failed)}
        {parts::anew(move || now.get().map(|group| parts::meanwhile(facts(&group))))}
        {chosen.of_policies(choices)}
    };
    let title = text::change_this(&group.name);
    let sheet = Sheet { title, inside: inside.into_any(), does: text::save() };
    let send = move || {
        let seen = now.with_untracked(|now| now.as_ref().map(|now| now.changed));
        let seen = Some(seen.unwrap_or(group.changed));
        let change = ChangeGroup { policies: chosen.policies(), seen };
        let name = group.name.clone();
        let answer = async move {
            let answer = api::call(&name, &change).await;
            if answer.as_ref().is_err_and(|failed| failed.is(CHANGED)) {
                let groups = api::call(&(), &ListGroups {}).await;
                let mut groups = groups.ok().into_iter().flat_map(|groups| groups.groups);
                now.set(groups.find(|group| group.name == name));
            }
            answer
        };
        sending.send(answer, Vec::new(), move |_| {
            acts.close();
            pulse.now();
        });
    };
    parts::sheet(sheet, sending.works, send, move || acts.close())
}

/// The question about deleting.
pub(super) fn delete(acts: Acts, group: &Group) -> AnyView {
    let words = text::group_goes(format::count(group.members));
    let question = Dialog {
        title: text::delete_this(&group.name),
        inside: view! { <p>{words}</p> }.into_any(),
        does: Some(text::delete()),
    };
    let (name, members) = (group.name.clone(), group.members);
    let delete = move || {
        let (request, name) = (Question::of(&name, &DeleteGroup {}), name.clone());
        delete_as_shown(request, ListGroups {}, move |now: Groups| {
            now.groups.iter().any(|it| it.name == name && it.members != members)
        })
    };
    parts::ask(question, move || acts.close(), acts.failed, delete)
}

fn facts(group: &Group) -> Vec<(String, String)> {
    let policies = group.policy_list();
    vec![(text::policies(), policies)]
}
