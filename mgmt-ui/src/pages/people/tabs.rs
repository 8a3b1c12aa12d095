//! The head of the page, with the way between users, groups and roles.

use coffer_mgmt_api::{ListGroups, ListRoles};
use leptos::prelude::*;

use crate::address;
use crate::parts::{self, Tab};
use crate::session::Session;
use crate::text;

/// The path of the page.
pub(crate) const PATH: &str = "/users";

/// The address of a user's page.
pub(crate) fn path_of(user: &str) -> String {
    address::to(PATH, &[("user", user)])
}

/// The values of `tab` in the address.
pub(super) const USERS: &str = "";
pub(super) const GROUPS: &str = "groups";
pub(super) const ROLES: &str = "roles";

/// The head. `beside` is what stands at its end.
pub(super) fn head(current: &str, beside: AnyView) -> AnyView {
    let session = Session::get();
    let tab = |name: &str, label| Tab {
        to: address::to(PATH, &[("tab", name)]),
        label,
        is_current: name == current,
    };
    let mut tabs = vec![Tab { to: PATH.to_owned(), ..tab(USERS, text::users()) }];
    if session.may::<ListGroups>() {
        tabs.push(tab(GROUPS, text::groups()));
    }
    if session.may::<ListRoles>() {
        tabs.push(tab(ROLES, text::iam_roles()));
    }
    let tabs = (tabs.len() > 1).then(|| parts::tabs(text::people(), tabs));
    vec![parts::head(text::people(), String::new(), beside), tabs.into_any()].into_any()
}
