//! One user: creating, changing and deleting.

use coffer_mgmt_api::{
    ChangeUser, CreatePolicy, CreateUser, DeleteUser, GetUser, Hidden, ListUsers, User, Users,
};
use coffer_types::{GroupName, PolicyName, UserName};
use leptos::prelude::*;

use super::acts::{Acts, delete_as_shown};
use super::choices::{Choices, Chosen};
use super::detail;
use crate::address::{self, Address};
use crate::api::{self, CHANGED, Question};
use crate::live::Pulse;
use crate::pages::keys::{Credentials, Usage};
use crate::parts::{self, Dialog, Field, GrantsForm, Input, Sending, Sheet};
use crate::session::Session;
use crate::{format, policy, text};

/// The dialog for a new user: credentials, bucket access, groups and policies in one request.
pub(super) fn create(acts: Acts, choices: &Choices) -> AnyView {
    let (name, password, session) = (Field::new(), Field::new(), Session::get());
    let (has_password, has_key) = (RwSignal::new(true), RwSignal::new(false));
    let (chosen, sending) = (Chosen::new(&[], &[]), Sending::new());
    let (grants, pulse) = (GrantsForm::new(Vec::new()), expect_context::<Pulse>());
    let named = Input {
        help: text::name_letters(),
        fill: "username",
        first: true,
        ..Input::new("user-name", text::user_name())
    };
    let secret = move || {
        has_password.get().then(|| {
            let input = Input {
                help: text::password_rules(),
                fill: "new-password",
                ..Input::new("user-password", text::password())
            };
            parts::field(password, input)
        })
    };
    let no_access =
        move || (grants.is_blank() && chosen.is_empty()).then(text::user_without_access);
    let inside = view! {
        {parts::alert(sending.failed)}
        {parts::field(name, named)}
        <div class="row">
            {parts::checkbox(text::console_access(), has_password)}
            {parts::checkbox(text::with_access_key(), has_key)}
        </div>
        {parts::anew(secret)}
        {session.may::<CreatePolicy>().then(|| grants.view())}
        {chosen.of_groups(choices)}
        {chosen.of_policies(choices)}
        <p class="sub caution">{parts::anew(no_access)}</p>
    };
    let sheet = Sheet { title: text::new_user(), inside: inside.into_any(), does: text::create() };
    let send = move || {
        let (Some(user), Some(granted)) = (name.read(UserName::parse), grants.read()) else {
            return;
        };
        let typed = Hidden::new(password.value.get_untracked());
        let create = CreateUser {
            name: user,
            password: has_password.get_untracked().then_some(typed),
            groups: chosen.groups(),
            policies: chosen.policies(),
            grants: granted.clone(),
            create_key: has_key.get_untracked(),
        };
        let fields = vec![("name", name), ("password", password), ("grants", grants.field)];
        sending.send(async move { api::call(&(), &create).await }, fields, move |created| {
            if let Some(key) = created.key {
                let usage = Usage::Grants(granted);
                let owner = created.user.name.to_string();
                acts.secret.show(owner, Credentials { key, expires_at: None, usage });
            }
            acts.close();
            pulse.now();
        });
    };
    parts::sheet(sheet, sending.works, send, move || acts.close())
}

/// The dialog that edits a user.
pub(super) fn change(acts: Acts, user: User, choices: &Choices) -> AnyView {
    let active = RwSignal::new(user.active);
    let grants = user.grants.clone().map(GrantsForm::new);
    let mut policies = own(&user);
    if grants.is_some() {
        // The form stands for the generated policy.
        policies.retain(|name| Some(name) != user.grants_policy.as_ref());
    }
    let (chosen, sending) = (Chosen::new(&user.groups, &policies), Sending::new());
    // The stored user, if it was modified while this form was open.
    let now = RwSignal::new(None::<User>);
    let pulse = expect_context::<Pulse>();
    let unavailable =
        || view! { <p class="sub">{detail::grants_unavailable(&user)}</p> }.into_any();
    let inside = view! {
        {parts::alert(sending.failed)}
        {parts::anew(move || now.get().map(|user| parts::meanwhile(facts(&user))))}
        {parts::checkbox(text::user_is_active(), active)}
        {grants.map_or_else(unavailable, GrantsForm::view)}
        {chosen.of_groups(choices)}
        {chosen.of_policies(choices)}
    };
    let title = text::change_this(&user.name);
    let sheet = Sheet { title, inside: inside.into_any(), does: text::save() };
    let send = move || {
        let granted = grants.map(GrantsForm::read);
        if granted == Some(None) {
            return;
        }
        let seen = now.with_untracked(|now| now.as_ref().map(|now| now.changed));
        let change = ChangeUser {
            active: active.get_untracked(),
            groups: chosen.groups(),
            policies: chosen.policies(),
            grants: granted.flatten().filter(|new| !new.is_empty() || user.grants_policy.is_some()),
            seen: Some(seen.unwrap_or(user.changed)),
        };
        let name = user.name.clone();
        let response = async move {
            let response = api::call(&name, &change).await;
            if response.as_ref().is_err_and(|failed| failed.is(CHANGED)) {
                now.set(api::call(&name, &GetUser {}).await.ok());
            }
            response
        };
        let fields = grants.map(|grants| ("grants", grants.field)).into_iter().collect();
        sending.send(response, fields, move |_| {
            acts.close();
            pulse.now();
        });
    };
    parts::sheet(sheet, sending.works, send, move || acts.close())
}

/// The confirmation for disabling or enabling a user.
pub(super) fn switch(acts: Acts, user: User) -> AnyView {
    let (does, effect) = if user.active {
        (text::user_disable(), text::user_disable_effect())
    } else {
        (text::user_enable(), text::user_enable_effect())
    };
    let title = text::user_switch_question(&does, &user.name);
    let question = Dialog { title, inside: view! { <p>{effect}</p> }.into_any(), does: Some(does) };
    let switch = move || {
        let (name, groups, seen) = (user.name.clone(), user.groups.clone(), Some(user.changed));
        let change =
            ChangeUser { active: !user.active, groups, policies: own(&user), grants: None, seen };
        async move { api::call(&name, &change).await.map(drop) }
    };
    parts::ask(question, move || acts.close(), acts.failed, switch)
}

/// The confirmation for deleting a user.
pub(super) fn delete(acts: Acts, user: &User) -> AnyView {
    let mut words = text::user_goes(format::count(user.keys));
    if user.provider.is_some() {
        words = format!("{words} {}", text::provider_user_returns());
    }
    let question = Dialog {
        title: text::delete_this(&user.name),
        inside: view! { <p>{words}</p> }.into_any(),
        does: Some(text::delete()),
    };
    let (name, go) = (user.name.clone(), address::navigator());
    let shown = (user.created, user.keys);
    let on_own_page = untrack(|| Address::get().value("user").is_some());
    let delete = move || {
        let (name, go) = (name.clone(), go.clone());
        async move {
            let list = ListUsers { prefix: name.to_string(), ..ListUsers::default() };
            let has_changed = |now: Users| {
                now.users.iter().any(|it| it.name == name && (it.created, it.keys) != shown)
            };
            delete_as_shown(Question::of(&name, &DeleteUser {}), list, has_changed).await?;
            acts.selected.update(|selected| selected.retain(|other| *other != name));
            if on_own_page {
                go(super::PATH, true);
            }
            Ok(())
        }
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
    let grants =
        user.grants.as_deref().map_or_else(|| detail::grants_unavailable(user), policy::summary);
    let state = if user.active { text::active() } else { text::locked() };
    vec![
        (text::state(), state),
        (text::groups(), groups),
        (text::policies(), policies),
        (text::bucket_access(), grants),
    ]
}
