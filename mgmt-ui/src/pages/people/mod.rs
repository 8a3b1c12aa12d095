//! Users: the list of users, one user, the groups, or the roles. The URL says which is shown.

mod acts;
mod choices;
mod detail;
mod group;
mod groups;
mod members;
mod minio;
mod password;
mod roles;
mod tabs;
mod transfer;
mod user;
mod users;

use coffer_types::UserName;
use leptos::prelude::*;

pub(crate) use acts::Acts;
pub(crate) use groups::table as groups_table;
pub(crate) use tabs::{PATH, path_of};
pub(crate) use users::table as users_table;

use crate::address::{self, Address};
use crate::parts;
use acts::Open;

/// The page.
pub(crate) fn page() -> AnyView {
    let address = Address::get();
    let acts = Acts::new();
    address::on_new(Box::new(move || acts.choose(Open::NewUser)));
    let tab = Memo::new(move |_| address.value("tab"));
    let user = Memo::new(move |_| UserName::parse(&address.value("user")?).ok());
    let list = move || {
        let (user, tab) = (user.get(), tab.get().unwrap_or_default());
        acts.failed.set(None);
        untrack(|| match user {
            Some(name) => detail::page(name, acts),
            None if tab == tabs::ROLES => roles::page(address, acts),
            None if tab == tabs::GROUPS => groups::page(acts),
            None => users::page(address, acts),
        })
    };
    let above = move || acts.open.get().map(|open| above(open, acts));
    (parts::anew(list), parts::anew(above)).into_any()
}

fn above(open: Open, acts: Acts) -> AnyView {
    match open {
        Open::NewUser(choices) => user::create(acts, &choices),
        Open::ChangeUser(user, choices) => user::change(acts, user, &choices),
        Open::Password(name) => password::sheet(name, move || acts.close()),
        Open::ResetTotp(name) => detail::reset_totp(acts, &name),
        Open::DeleteUser(user) => user::delete(acts, &user),
        Open::SwitchUser(user) => user::switch(acts, user),
        Open::Members(change, choices) => members::sheet(acts, change, &choices),
        Open::Import => transfer::import(acts),
        Open::ImportMinio => minio::import(acts),
        Open::NewGroup(choices) => group::create(acts, &choices),
        Open::ChangeGroup(group, choices) => group::change(acts, group, &choices),
        Open::DeleteGroup(group) => group::delete(acts, &group),
        Open::Role(role, choices) => roles::form(acts, role, &choices),
        Open::ShowRole(role) => roles::details(acts, role),
        Open::EndSessions(name) => roles::end_sessions(acts, &name),
        Open::DeleteRole(name) => roles::delete(acts, &name),
    }
}
