//! The roles of the account: their table, their form, and ending their sessions.

use coffer_mgmt_api::{
    ChangeRole, CreateRole, DeleteRole, GetRole, ListRoles, RevokeRoleSessions, Role, Roles,
    parse_role_name, trust_policy,
};
use coffer_types::{PolicyName, UserName};
use leptos::prelude::*;

use super::acts::{Acts, Open};
use super::choices::{Choices, Chosen};
use super::tabs;
use crate::address::Address;
use crate::api::{self, CHANGED, Failed, Question};
use crate::live::Pulse;
use crate::parts::{self, Field, Input, Sending, Sheet};
use crate::session::Session;
use crate::{format, icon, live, text};

const HOUR: u32 = 3_600;

pub(super) fn page(address: Address, acts: Acts) -> AnyView {
    let live = live::follow(move || ((), ListRoles { after: address.value("after") }));
    let create = Session::get().may::<CreateRole>().then(|| {
        let open = move || acts.choose(|choices| Open::Role(None, choices));
        parts::button("btn main", text::iam_role_create(), open)
    });
    vec![
        tabs::head(tabs::ROLES, create.into_any()),
        parts::alert(acts.failed),
        parts::within("card", parts::loaded(live, move |roles| table(roles, address, acts))),
    ]
    .into_any()
}

fn table(Roles { roles, next }: Roles, address: Address, acts: Acts) -> AnyView {
    if roles.is_empty() {
        return parts::nothing(text::iam_no_roles());
    }
    let columns = vec![
        ("", text::name()),
        ("wide", text::policies()),
        ("wide", text::iam_description()),
        ("unseen", text::change()),
    ];
    let rows = roles.iter().map(|role| row(role, acts)).collect();
    let next = next.map(|after| parts::next_page(address.with("after", &after)));
    vec![parts::table(columns, rows), next.into_any()].into_any()
}

fn row(role: &Role, acts: Acts) -> AnyView {
    let session = Session::get();
    let name = role.name.to_string();
    let mut buttons = Vec::new();
    let mut button = |label, spoken, open: Box<dyn Fn()>| {
        buttons.push(parts::act(label, spoken, false, open));
    };
    if session.may::<ChangeRole>() {
        let edited = role.clone();
        let edit = move || {
            let role = edited.clone();
            acts.choose(move |choices| Open::Role(Some(role), choices));
        };
        button(text::change(), text::change_this(&name), Box::new(edit));
        let revoked = role.name.clone();
        let revoke = move || acts.open.set(Some(Open::EndSessions(revoked.clone())));
        button(text::iam_role_revoke(), text::iam_role_revoke_named(&name), Box::new(revoke));
    } else {
        let shown = role.clone();
        let show = move || acts.open.set(Some(Open::ShowRole(shown.clone())));
        button(text::iam_role_view(), text::does_to(text::iam_role_view(), &name), Box::new(show));
    }
    if session.may::<DeleteRole>() {
        let deleted = role.name.clone();
        let delete = move || acts.open.set(Some(Open::DeleteRole(deleted.clone())));
        buttons.push(parts::act(text::delete(), text::delete_one(&name), true, delete));
    }
    let policies = role.policies.iter().chain(&role.inline_policies);
    let policies = policies.map(PolicyName::as_str).collect::<Vec<_>>().join(", ");
    parts::row(vec![
        parts::name(icon::PEOPLE, name),
        parts::datum("wrap wide", policies),
        parts::datum("wrap wide", role.description.clone()),
        parts::cell("acts", buttons.into_any()),
    ])
}

/// Who can assume a role, for a user who may not edit it.
pub(super) fn details(acts: Acts, role: Role) -> AnyView {
    let inside = vec![
        parts::copy_field(text::iam_role_arn(), role.arn),
        parts::lines(text::iam_role_trust(), role.trust_policy),
    ];
    let inside = parts::within("parts", inside.into_any());
    let dialog = parts::Dialog { title: role.name.to_string(), inside, does: None };
    parts::dialog(dialog, move |_| acts.close())
}

/// The form for a new role, or for an existing one.
pub(super) fn form(acts: Acts, role: Option<Role>, choices: &Choices) -> AnyView {
    let old = role.as_ref();
    let account = Session::get().me.with_untracked(|me| Some(me.as_ref()?.account_number.clone()));
    let default_trust = trust_policy(&account.unwrap_or_default(), &["root".to_owned()]);
    let name = Field::new();
    let description = Field::with(old.map_or("", |role| &role.description));
    let trust = Field::with(old.map_or(&default_trust, |role| &role.trust_policy));
    let chosen = Chosen::new(&[], old.map_or(&[][..], |role| &role.policies));
    let old_position = old.map_or(0, |role| (role.max_session_seconds / HOUR).max(1) as usize - 1);
    let position = RwSignal::new(old_position);
    let (sending, pulse) = (Sending::new(), expect_context::<Pulse>());
    // The stored role, if it was modified while this form was open.
    let now = RwSignal::new(None::<Role>);
    let first = match old {
        Some(role) => parts::copy_field(text::iam_role_arn(), role.arn.clone()),
        None => parts::field(name, Input { first: true, ..Input::new("role-name", text::name()) }),
    };
    let hours = (1..=12).map(text::hours).collect();
    let inside = vec![
        parts::alert(sending.failed),
        parts::anew(move || now.get().map(|role| parts::meanwhile(facts(role)))),
        first,
        parts::field(description, Input::optional("role-description", text::iam_description())),
        parts::text_area(trust, Input::new("role-trust", text::iam_role_trust())),
        parts::choose("role-hours", text::iam_role_longest(), hours, position),
        chosen.of_policies(choices).into_any(),
    ];
    let sheet = Sheet {
        title: old.map_or_else(text::iam_role_create, |role| text::change_this(&role.name)),
        inside: inside.into_any(),
        does: if old.is_some() { text::save() } else { text::create() },
    };
    let send = move || {
        let changed = Some(position.get_untracked()).filter(|new| *new != old_position);
        let max_session_seconds =
            changed.and_then(|at| (1..).nth(at)).map(|hours: u32| hours * HOUR);
        let (trust_policy, description) = (trust.trimmed(), description.trimmed());
        let policies = chosen.policies();
        let request = if let Some(role) = &role {
            let change = ChangeRole {
                // Saving it again would trust new users who have the names of deleted ones.
                trust_policy: Some(trust_policy).filter(|new| new != role.trust_policy.trim()),
                description: Some(description),
                max_session_seconds,
                policies: Some(policies),
                seen: Some(now.get_untracked().map_or(role.changed, |now| now.changed)),
            };
            Question::of(&role.name, &change)
        } else {
            let Some(name) = name.read(parse_role_name) else { return };
            Question::of(
                &(),
                &CreateRole { name, trust_policy, description, max_session_seconds, policies },
            )
        };
        let edited = role.as_ref().map(|role| role.name.clone());
        sending.send(save(request, edited, now), vec![("name", name)], move |_| {
            acts.close();
            pulse.now();
        });
    };
    parts::sheet(sheet, sending.works, send, move || acts.close())
}

/// Sends the form. After a conflict, `now` gets the stored state of the `edited` role.
async fn save(
    request: Question,
    edited: Option<UserName>,
    now: RwSignal<Option<Role>>,
) -> Result<String, Failed> {
    let response = api::text_of(request).await;
    let is_conflict = response.as_ref().is_err_and(|failed| failed.is(CHANGED));
    if let Some(name) = edited.filter(|_| is_conflict) {
        now.set(api::call(&name, &GetRole {}).await.ok());
    }
    response
}

fn facts(role: Role) -> Vec<(String, String)> {
    let policies = role.policies.iter().map(PolicyName::as_str).collect::<Vec<_>>().join(", ");
    vec![
        (text::iam_description(), role.description),
        (text::iam_role_trust(), role.trust_policy),
        (text::iam_role_longest(), format::lasting(u64::from(role.max_session_seconds) * 1_000)),
        (text::policies(), policies),
    ]
}

pub(super) fn end_sessions(acts: Acts, name: &UserName) -> AnyView {
    let request = Question::of(name, &RevokeRoleSessions {});
    confirm(
        acts,
        text::iam_role_revoke_named(name),
        text::iam_role_sessions_end(),
        text::iam_role_revoke(),
        request,
    )
}

pub(super) fn delete(acts: Acts, name: &UserName) -> AnyView {
    confirm(
        acts,
        text::delete_this(name),
        text::iam_role_sessions_end(),
        text::delete(),
        Question::of(name, &DeleteRole {}),
    )
}

pub(super) fn confirm(
    acts: Acts,
    title: String,
    effect: String,
    button: String,
    request: Question,
) -> AnyView {
    let inside = effect.into_any();
    let send = move || {
        let response = api::text_of(request.clone());
        async move { response.await.map(drop) }
    };
    let dialog = parts::Dialog { title, inside, does: Some(button) };
    parts::ask(dialog, move || acts.close(), acts.failed, send)
}
