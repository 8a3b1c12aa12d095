//! One user's page: status, bucket access, and the effective policies with their origin.

use coffer_mgmt_api::{AttachedPolicy, BucketGrant, ChangeUser, GetUser, ResetTotp, User};
use coffer_types::{PolicyName, UserName};
use leptos::prelude::*;

use super::acts::{Acts, Open};
use super::{roles, users};
use crate::api::Question;
use crate::pages::policies;
use crate::session::Session;
use crate::{browser, format, icon, live, parts, policy, text};

/// The page.
pub(super) fn page(name: UserName, acts: Acts) -> AnyView {
    let live = live::follow::<GetUser>(move || (name.clone(), GetUser {}));
    let shown = move |user: User| {
        view! {
            <div class="head">
                <div class="grow">
                    <h1 data-server="">{user.name.to_string()}</h1>
                    <p class="sub"><a href=super::PATH>{text::all_users()}</a></p>
                </div>
                {parts::age(live)}
                <div class="row">
                    {reset_button(&user, acts)}
                    {switch(&user, acts)}
                    {users::buttons(user.clone(), acts)}
                </div>
            </div>
            {parts::alert(acts.failed)}
            <div class="split">
                <div class="iam-stack">{bucket_access(&user)}{effective_policies(&user)}</div>
                {summary(&user)}
            </div>
        }
        .into_any()
    };
    parts::loaded(live, shown)
}

/// The button that disables or enables the user.
fn switch(user: &User, acts: Acts) -> Option<AnyView> {
    Session::get().may::<ChangeUser>().then(|| {
        let label = if user.active { text::user_disable() } else { text::user_enable() };
        let user = user.clone();
        parts::button("link", label, move || acts.open.set(Some(Open::SwitchUser(user.clone()))))
    })
}

fn reset_button(user: &User, acts: Acts) -> Option<AnyView> {
    (user.has_totp && Session::get().may::<ResetTotp>()).then(|| {
        let name = user.name.clone();
        parts::button("link", text::totp_reset(), move || {
            acts.open.set(Some(Open::ResetTotp(name.clone())));
        })
    })
}

pub(super) fn reset_totp(acts: Acts, name: &UserName) -> AnyView {
    let request = Question::of(name, &ResetTotp {});
    roles::confirm(
        acts,
        text::totp_reset(),
        text::totp_reset_effect(name),
        text::totp_turn_off(),
        request,
    )
}

fn summary(user: &User) -> AnyView {
    let password = match &user.provider {
        Some(provider) => text::password_at_provider(provider),
        None if !user.has_password => text::password_not_set(),
        None if user.has_totp => text::password_with_totp(),
        None => text::password_is_set(),
    };
    let groups = user.groups.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ");
    let inside = view! {
        <div class="in"><dl class="facts">
            <dt>{text::state()}</dt><dd>{users::status(user)}</dd>
            <dt>{text::user_created()}</dt><dd>{format::ago(browser::now(), user.created)}</dd>
            <dt>{text::last_used()}</dt><dd>{users::last_used(user)}</dd>
            <dt>{text::password()}</dt><dd>{password}</dd>
            <dt>{text::groups()}</dt>
            <dd data-server="">{if groups.is_empty() { text::iam_none() } else { groups }}</dd>
            <dt>{text::keys()}</dt><dd>{users::keys_link(user)}</dd>
        </dl></div>
    };
    parts::card("", text::user_summary(), ().into_any(), inside.into_any())
}

fn bucket_access(user: &User) -> AnyView {
    let row = |grant: &BucketGrant| {
        let prefix = if grant.prefix.is_empty() {
            parts::cell("dim wrap", text::grant_whole_bucket().into_any())
        } else {
            parts::datum("wrap", format::name(&grant.prefix))
        };
        let access = parts::cell("wrap", policy::access(grant).into_any());
        parts::row(vec![parts::datum("wrap", grant.bucket.to_string()), prefix, access])
    };
    let inside = match &user.grants {
        None => parts::nothing(grants_unavailable(user)),
        Some(grants) if grants.is_empty() => parts::nothing(text::no_grants()),
        Some(grants) => {
            let columns = [text::bucket(), text::grant_prefix_column(), text::permissions()];
            parts::table(columns.map(|name| ("", name)).to_vec(), grants.iter().map(row).collect())
        }
    };
    parts::card("", text::bucket_access(), ().into_any(), inside)
}

/// Why the user's grants cannot be shown as a form or table.
pub(super) fn grants_unavailable(user: &User) -> String {
    text::grants_in_policy(user.grants_policy.as_ref().map_or("", PolicyName::as_str))
}

fn effective_policies(user: &User) -> AnyView {
    let row = |AttachedPolicy { name, group }: &AttachedPolicy, direct: fn() -> String| {
        let origin = group.as_ref().map_or_else(direct, text::via_group);
        parts::row(vec![
            parts::named(policies::path_of(name), icon::POLICY, name.to_string(), ().into_any()),
            parts::cell("wrap dim", origin.into_any()),
        ])
    };
    let mut rows: Vec<_> =
        user.policies.iter().map(|policy| row(policy, text::attached_directly)).collect();
    rows.extend(user.mapped_policies.iter().map(|policy| row(policy, text::identity_provider)));
    for AttachedPolicy { name, group } in &user.inline_policies {
        let origin = group.as_ref().map_or_else(text::attached_directly, text::via_group);
        rows.push(parts::row(vec![
            parts::name(icon::POLICY, text::policy_inline(name)),
            parts::cell("wrap dim", origin.into_any()),
        ]));
    }
    let inside = if rows.is_empty() {
        parts::nothing(text::no_effective_policies())
    } else {
        let columns = vec![("", text::policy()), ("", text::policy_origin())];
        parts::table(columns, rows)
    };
    parts::card("", text::effective_policies(), ().into_any(), inside)
}
