//! The users of the account: their status and permissions.

use coffer_mgmt_api::{
    AttachedPolicy, ChangeUser, CreateUser, DeleteUser, ListPolicies, ListUsers, SetPassword, User,
    Users,
};
use coffer_types::{GroupName, UserName};
use leptos::prelude::*;

use super::acts::{Acts, Open};
use super::tabs::{self, PATH};
use super::{members, transfer};
use crate::address::{self, Address};
use crate::pages::keys;
use crate::parts;
use crate::session::Session;
use crate::{browser, format, icon, live, text};

/// The page.
pub(super) fn page(address: Address, acts: Acts) -> AnyView {
    let find = move || address.value("find").unwrap_or_default();
    let group = move || address.value("group").and_then(|group| GroupName::parse(&group).ok());
    let after = move || address.value("after").and_then(|after| UserName::parse(&after).ok());
    let question = move || ListUsers {
        search: find(),
        group: group(),
        after: after(),
        ..ListUsers::default()
    };
    let live = live::follow::<ListUsers>(move || ((), question()));
    let go = address::navigator();
    let search = parts::search(text::find_user(), untrack(find), move |typed| {
        go(&place(&typed, untrack(group).as_ref(), None), true);
    });
    let session = Session::get();
    let (may_export, may_create) = (session.may::<ListPolicies>(), session.may::<CreateUser>());
    let import = move || acts.open.set(Some(Open::Import));
    let import_minio = move || acts.open.set(Some(Open::ImportMinio));
    let export = move || transfer::export(acts);
    let create = move || acts.choose(Open::NewUser);
    let beside = view! {
        {parts::age(live)}
        {may_export.then(|| parts::button("btn", text::iam_export(), export))}
        {(may_export && may_create).then(|| parts::button("btn", text::iam_import(), import))}
        {may_create.then(|| parts::button("btn", text::minio_import(), import_minio))}
        {may_create.then(|| parts::button("btn main", text::new_user(), create))}
    };
    let only = move || {
        group().map(|group| {
            view! {
                <span class="sub">{text::in_group(group)}" "<a href=PATH>{text::show_all()}</a></span>
            }
        })
    };
    let shown = move |users| table(users, &untrack(find), untrack(group).as_ref(), acts);
    view! {
        {tabs::head(tabs::USERS, beside.into_any())}
        {parts::alert(acts.failed)}
        {acts.secret.view()}
        <section class="card">
            <header>{search}{parts::anew(only)}{members::toolbar(acts)}</header>
            {parts::loaded(live, shown)}
        </section>
    }
    .into_any()
}

/// The address of a part of the list.
fn place(find: &str, group: Option<&GroupName>, after: Option<&UserName>) -> String {
    let (group, after) = (group.map(GroupName::as_str), after.map(UserName::as_str));
    let parameters = [
        ("find", find),
        ("group", group.unwrap_or_default()),
        ("after", after.unwrap_or_default()),
    ];
    address::to(PATH, &parameters)
}

/// The table. `find` is what the names contain, `group` the one that everybody in it is in.
pub(crate) fn table(users: Users, find: &str, group: Option<&GroupName>, acts: Acts) -> AnyView {
    if users.users.is_empty() {
        let all = find.is_empty() && group.is_none();
        let why = if all { text::no_users() } else { text::no_such_user() };
        return parts::nothing(why);
    }
    let next = users.next.map(|next| parts::next_page(place(find, group, Some(&next))));
    let mut columns = vec![
        ("", text::name()),
        ("", text::state()),
        ("wider", text::groups()),
        ("wide", text::permissions()),
        ("wider", text::last_used()),
        ("r wide", text::keys()),
        ("unseen", text::change()),
    ];
    if members::is_offered() {
        columns.insert(0, ("tight unseen", text::select_users()));
    }
    (parts::table(columns, users.users.into_iter().map(|user| row(user, acts)).collect()), next)
        .into_any()
}

fn row(user: User, acts: Acts) -> AnyView {
    let name = user.name.to_string();
    let groups = user.groups.iter().map(GroupName::as_str).collect::<Vec<_>>().join(", ");
    let mut cells = vec![
        parts::named(tabs::path_of(&name), icon::PERSON, name, ().into_any()),
        parts::cell("", status(&user)),
        parts::datum("wrap dim wider", groups),
        parts::cell(
            "wrap wide",
            policies(
                &[&user.policies[..], &user.mapped_policies[..], &user.inline_policies[..]]
                    .concat(),
            ),
        ),
        parts::cell("dim wider", last_used(&user).into_any()),
        parts::cell("r wide", keys_link(&user)),
    ];
    if members::is_offered() {
        cells.insert(0, parts::cell("tight", checkbox(user.name.clone(), acts)));
    }
    cells.push(parts::cell("acts iam-actions", buttons(user, acts)));
    parts::row(cells)
}

pub(super) fn status(user: &User) -> AnyView {
    if user.active && user.suspended {
        return parts::badge(parts::Mood::Warning, text::user_suspended());
    }
    parts::gets_in(user.active)
}

fn checkbox(name: UserName, acts: Acts) -> AnyView {
    let (label, shown) = (text::select_user(&name), name.clone());
    let is_selected = move || acts.selected.with(|selected| selected.contains(&shown));
    let toggle = move |_| {
        acts.selected.update(|selected| {
            if !selected.remove(&name) {
                selected.insert(name.clone());
            }
        });
    };
    view! { <input type="checkbox" aria-label=label prop:checked=is_selected on:change=toggle /> }
        .into_any()
}

/// When the user or one of the user's keys was last used.
pub(super) fn last_used(user: &User) -> String {
    user.last_used_at.map_or_else(text::never, |day| format::day(browser::now(), day))
}

/// The number of the user's keys, as a link to them.
pub(super) fn keys_link(user: &User) -> AnyView {
    let to = address::to(keys::PATH, &[("user", user.name.as_str())]);
    let count = format::count(user.keys);
    let spoken = text::keys_count(&user.name, &count);
    view! { <a href=to aria-label=spoken>{count}</a> }.into_any()
}

/// What somebody may do: the names of the policies, and where each comes from.
fn policies(policies: &[AttachedPolicy]) -> AnyView {
    if policies.is_empty() {
        return view! { <span class="dim">{text::iam_none()}</span> }.into_any();
    }
    let each = policies.iter().enumerate().map(|(at, AttachedPolicy { name, group })| {
        let shown = match group {
            None => view! { <span data-server="">{name.to_string()}</span> }.into_any(),
            Some(group) => text::from_group(name, group).into_any(),
        };
        ((at > 0).then_some(", "), shown)
    });
    each.collect::<Vec<_>>().into_any()
}

/// Edit, set password and delete, as far as the caller may.
pub(super) fn buttons(user: User, acts: Acts) -> AnyView {
    let session = Session::get();
    let name = user.name.clone();
    let change = session.may::<ChangeUser>().then(|| {
        let user = user.clone();
        parts::act(text::change(), text::change_this(&name), false, move || {
            let user = user.clone();
            acts.choose(move |choices| Open::ChangeUser(user, choices));
        })
    });
    let password = (user.provider.is_none() && session.may::<SetPassword>()).then(|| {
        let user = name.clone();
        parts::act(text::set_password(), text::password_of(&name), false, move || {
            acts.open.set(Some(Open::Password(user.clone())));
        })
    });
    let delete = session.may::<DeleteUser>().then(|| {
        parts::act(text::delete(), text::delete_one(&name), true, move || {
            acts.open.set(Some(Open::DeleteUser(user.clone())));
        })
    });
    (change, password, delete).into_any()
}
