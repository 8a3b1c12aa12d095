//! The head of the page, with the way between users and groups.

use coffer_mgmt_api::ListGroups;
use leptos::prelude::*;

use crate::address::{self, Address};
use crate::parts::{self, Tab};
use crate::session::Session;
use crate::text;

/// The path of the page.
pub(crate) const PATH: &str = "/users";

/// The address of a user's page.
pub(crate) fn path_of(user: &str) -> String {
    address::to(PATH, &[("user", user)])
}

const GROUPS: &str = "groups";

/// Whether the address is that of the groups.
pub(super) fn shows_groups(address: Address) -> bool {
    address.value("tab").as_deref() == Some(GROUPS)
}

/// The head. `beside` is what stands at its end.
pub(super) fn head(groups: bool, beside: AnyView) -> AnyView {
    let may = Session::get().may::<ListGroups>();
    let tabs = may.then(|| {
        let to = address::to(PATH, &[("tab", GROUPS)]);
        let tabs = vec![
            Tab { to: PATH.to_owned(), label: text::users(), is_current: !groups },
            Tab { to, label: text::groups(), is_current: groups },
        ];
        parts::tabs(text::people(), tabs)
    });
    vec![parts::head(text::people(), String::new(), beside), tabs.into_any()].into_any()
}
