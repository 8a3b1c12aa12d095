//! One user: creating, changing and deleting.

use coffer_mgmt_api::{ChangeUser, CreateUser, DeleteUser, GetUser, Hidden, User};
use coffer_types::{GroupName, PolicyName, UserName};
use leptos::prelude::*;

use super::acts::Acts;
use super::choices::{Choices, Chosen};
use crate::api::{self, CHANGED};
use crate::live::Pulse;
use crate::parts::{self, Dialog, Field, Input, Sending, Sheet};
use crate::{format, text};

/// The form for a new one.
pub(super) fn create(acts: Acts, choices: &Choices) -> AnyView {
    let (name, password) = (Field::new(), Field::new());
    let is_program = RwSignal::new(false);
    let (chosen, sending) = (Chosen::new(&[], &[]), Sending::new());
    let pulse = expect_context::<Pulse>();
    let named = Input {
        help: text::name_letters(),
        fill: "username",
        first: true,
        ..Input::new("user-name", text::name())
    };
    let secret = move || {
        (!is_program.get()).then(|| {
            let input = Input {
                help: text::password_rules(),
                fill: "new-password",
                ..Input::new("user-password", text::password())
            };
            parts::field(password, input)
        })
    };
    let inside = view! {
        {parts::alert(sending.failed)}
        {parts::field(name, named)}
        {parts::checkbox(text::only_for_programs(), is_program)}
        {parts::anew(secret)}
        {chosen.of_groups(choices)}
        {chosen.of_policies(choices)}
    };
    let sheet = Sheet { title: text::new_user(), inside: inside.into_any(), does: text::create() };
    let send = move || {
        let Some(user) = name.read(UserName::parse) else {
            return;
        };
        let typed = Hidden::new(password.value.get_untracked());
        let create = CreateUser {
            name: user,
            password: (!is_program.get_untracked()).then_some(typed),
            groups: chosen.groups(),
            policies: chosen.policies(),
            grants: Vec::new(),
            create_key: false,
        };
        let answer = async move { api::call(&(), &create).await };
        sending.send(answer, vec![("name", name), ("password", password)], move |_| {
            acts.close();
            pulse.now();
        });
    };
    parts::sheet(sheet, sending.works, send, move || acts.close())
}

/// The form for one that there is.
pub(super) fn change(acts: Acts, user: User, choices: &Choices) -> AnyView {
    let active = RwSignal::new(user.active);
    let (chosen, sending) = (Chosen::new(&user.groups, &own(&user)), Sending::new());
    // What somebody else made of the user while this form was open.
    let now = RwSignal::new(None::<User>);
    let pulse = expect_context::<Pulse>();
    let inside = view! {
        {parts::alert(sending.failed)}
        {parts::anew(move || now.get().map(|user| parts::meanwhile(facts(&user))))}
        {parts::checkbox(text::gets_in(), active)}
        {chosen.of_groups(choices)}
        {chosen.of_policies(choices)}
    };
    let title = text::change_this(&user.name);
    let sheet = Sheet { title, inside: inside.into_any(), does: text::save() };
    let send = move || {
        let seen = now.with_untracked(|now| now.as_ref().map(|now| now.changed));
        let change = ChangeUser {
            active: active.get_untracked(),
            groups: chosen.groups(),
            policies: chosen.policies(),
            grants: None,
            seen: Some(seen.unwrap_or(user.changed)),
        };
        let name = user.name.clone();
        let answer = async move {
            let answer = api::call(&name, &change).await;
            if answer.as_ref().is_err_and(|failed| failed.is(CHANGED)) {
                now.set(api::call(&name, &GetUser {}).await.ok());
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
pub(super) fn delete(acts: Acts, user: &User) -> AnyView {
    let words = text::user_goes(format::count(user.keys));
    let question = Dialog {
        title: text::delete_this(&user.name),
        inside: view! { <p>{words}</p> }.into_any(),
        does: Some(text::delete()),
    };
    let name = user.name.clone();
    let delete = move || {
        let name = name.clone();
        async move { api::call(&name, &DeleteUser {}).await }
    };
    parts::ask(question, move || acts.close(), acts.failed, delete)
}

/// The policies that are attached to the user, and not to a group.
fn own(user: &User) -> Vec<PolicyName> {
    let own = user.policies.iter().filter(|policy| policy.group.is_none());
    own.map(|policy| policy.name.clone()).collect()
}

fn facts(user: &User) -> Vec<(String, String)> {
    let groups = user.groups.iter().map(GroupName::as_str).collect::<Vec<_>>().join(", ");
    let policies = own(user).iter().map(PolicyName::as_str).collect::<Vec<_>>().join(", ");
    let state = if user.active { text::active() } else { text::locked() };
    vec![(text::state(), state), (text::groups(), groups), (text::policies(), policies)]
}
