//! The head of the page, with the way between users and groups.

use coffer_mgmt_api::ListGroups;
use leptos::prelude::*;

use crate::address::{self, Address};
use crate::session::Session;
use crate::{parts, text};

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
    let tab = |to: String, label: String, shown: bool| {
        view! { <a href=to aria-current=shown.then_some("page")>{label}</a> }
    };
    let tabs = may.then(|| {
        let to = address::to(PATH, &[("tab", GROUPS)]);
        view! {
            <nav class="tabs" aria-label=text::people()>
                {tab(PATH.to_owned(), text::users(), !groups)}{tab(to, text::groups(), groups)}
            </nav>
        }
    });
    view! {
        {parts::head(text::people(), String::new(), beside)}
        {tabs}
    }
    .into_any()
}
