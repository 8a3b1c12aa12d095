//! The table of policies.

use coffer_mgmt_api::{Policies, PolicyLine};
use coffer_types::PolicyName;
use leptos::prelude::*;

use crate::parts::Mood;
use crate::{format, icon, parts, text};

/// The path of the page.
pub(crate) const PATH: &str = "/policies";

/// The address of a policy.
pub(crate) fn path_of(policy: &PolicyName) -> String {
    format!("{PATH}/{policy}")
}

/// The table.
pub(crate) fn table(policies: Policies) -> AnyView {
    let rows = policies.policies.into_iter().map(row);
    let columns = vec![
        ("", text::name()),
        ("wide", text::iam_description()),
        ("r", text::users()),
        ("r", text::groups()),
    ];
    parts::table(columns, rows.collect())
}

fn row(policy: PolicyLine) -> AnyView {
    let PolicyLine { name, about, users, groups, warnings } = policy;
    let warning = (!warnings.is_empty()).then(|| parts::badge(Mood::Warning, text::warning()));
    let href = path_of(&name);
    let about = match about {
        Some(about) => parts::words(&about),
        None => text::of_this_account().into_any(),
    };
    parts::row(vec![
        parts::named(href, icon::POLICY, name.to_string(), warning.into_any()),
        parts::cell("wrap dim wide", about),
        parts::cell("r", format::count(users).into_any()),
        parts::cell("r", format::count(groups).into_any()),
    ])
}
