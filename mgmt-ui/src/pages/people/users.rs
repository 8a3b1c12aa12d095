//! The users of the account: who gets in, and what each of them may do.

use coffer_mgmt_api::{
    AttachedPolicy, ChangeUser, CreateUser, DeleteUser, ListUsers, SetPassword, User, Users,
};
use coffer_types::{GroupName, UserName};
use leptos::prelude::*;

use super::acts::{Acts, Open};
use super::tabs::{self, PATH};
use crate::address::{self, Address};
use crate::pages::keys;
use crate::parts;
use crate::session::Session;
use crate::{format, icon, live, text};

/// The page.
pub(super) fn page(address: Address, acts: Acts) -> AnyView {
    let find = move || address.value("find").unwrap_or_default();
    let group = move || address.value("group").and_then(|group| GroupName::parse(&group).ok());
    let after = move || address.value("after").and_then(|after| UserName::parse(&after).ok());
    let question = move || ListUsers { prefix: find(), group: group(), after: after() };
    let live = live::follow::<ListUsers>(move || ((), question()));
    let go = address::navigator();
    let search = parts::search(text::find_user(), untrack(find), move |typed| {
        go(&place(&typed, untrack(group).as_ref(), None), true);
    });
    let beside = Session::get()
        .may::<CreateUser>()
        .then(|| parts::button("btn main", text::new_user(), move || acts.choose(Open::NewUser)));
    let beside = view! { {parts::age(live)}{beside} };
    let only = move || {
        group().map(|group| {
            view! {
                <span class="sub">{text::in_group(group)}" "<a href=PATH>{text::show_all()}</a></span>
            }
        })
    };
    let shown = move |users| table(users, &untrack(find), untrack(group).as_ref(), acts);
    view! {
        {tabs::head(false, beside.into_any())}
        {parts::alert(acts.failed)}
        <section class="card">
            <header>{search}{parts::anew(only)}</header>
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

/// The table. `find` is what the names begin with, `group` the one that everybody in it is in.
pub(crate) fn table(users: Users, find: &str, group: Option<&GroupName>, acts: Acts) -> AnyView {
    if users.users.is_empty() {
        let all = find.is_empty() && group.is_none();
        let why = if all { text::no_users() } else { text::no_such_user() };
        return parts::nothing(why);
    }
    let next = users.next.map(|next| parts::next_page(place(find, group, Some(&next))));
    let columns = vec![
        ("", text::name()),
        ("", text::state()),
        ("wider", text::groups()),
        ("wide", text::may_do()),
        ("r wide", text::keys()),
        ("unseen", text::change()),
    ];
    (parts::table(columns, users.users.into_iter().map(|user| row(user, acts)).collect()), next)
        .into_any()
}

fn row(user: User, acts: Acts) -> AnyView {
    let name = user.name.to_string();
    let groups = user.groups.iter().map(GroupName::as_str).collect::<Vec<_>>().join(", ");
    let keys = address::to(keys::PATH, &[("user", &name)]);
    let count = format::count(user.keys);
    let spoken = text::keys_count(&name, &count);
    let keys = view! { <a href=keys aria-label=spoken>{count}</a> };
    let may = policies(&user.policies);
    let state = parts::gets_in(user.active);
    parts::row(vec![
        parts::name(icon::PERSON, name),
        parts::cell("", state),
        parts::datum("wrap dim wider", groups),
        parts::cell("wrap wide", may),
        parts::cell("r wide", keys.into_any()),
        parts::cell("acts", buttons(user, acts)),
    ])
}

/// What somebody may do: the names of the policies, and where each comes from.
fn policies(policies: &[AttachedPolicy]) -> AnyView {
    if policies.is_empty() {
        return view! { <span class="dim">{text::nothing()}</span> }.into_any();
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

fn buttons(user: User, acts: Acts) -> AnyView {
    let session = Session::get();
    let name = user.name.clone();
    let change = session.may::<ChangeUser>().then(|| {
        let user = user.clone();
        parts::act(text::change(), text::change_this(&name), false, move || {
            let user = user.clone();
            acts.choose(move |choices| Open::ChangeUser(user, choices));
        })
    });
    let password = session.may::<SetPassword>().then(|| {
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
