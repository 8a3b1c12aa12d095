//! The table of policies.

use coffer_mgmt_api::{Policies, PolicyLine};
use coffer_types::PolicyName;
use leptos::prelude::*;

use crate::icon::{self, icon};
use crate::{format, parts, text};

/// The path of the page.
pub(crate) const PATH: &str = "/policies";

/// The address of a policy.
pub(super) fn path_of(policy: &PolicyName) -> String {
    format!("{PATH}/{policy}")
}

/// The table.
pub(crate) fn table(policies: Policies) -> AnyView {
    let rows = policies.policies.into_iter().map(row);
    let columns = vec![
        ("", text::name()),
        ("wide", text::what_for()),
        ("r", text::users()),
        ("r", text::groups()),
    ];
    parts::table(columns, rows.collect())
}

fn row(policy: PolicyLine) -> AnyView {
    let PolicyLine { name, about, users, groups } = policy;
    let href = path_of(&name);
    let about = match about {
        Some(about) => parts::words(&about),
        None => text::of_this_account().into_any(),
    };
    view! {
        <tr>
            <td><a class="name" href=href>{icon(icon::POLICY)}<span data-server="">{name.to_string()}</span></a></td>
            <td class="wrap dim wide">{about}</td>
            <td class="r">{format::count(users)}</td>
            <td class="r">{format::count(groups)}</td>
        </tr>
    }
    .into_any()
}
