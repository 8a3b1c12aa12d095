//! The groups of the account, with the policies that count for everybody in them.

use coffer_mgmt_api::{ChangeGroup, CreateGroup, DeleteGroup, Group, Groups, ListGroups};
use leptos::prelude::*;

use super::acts::{Acts, Open};
use super::tabs::{self, PATH};
use crate::session::Session;
use crate::{address, format, icon, live, parts, text};

/// The page.
pub(super) fn page(acts: Acts) -> AnyView {
    let live = live::watch::<ListGroups>();
    let beside = Session::get()
        .may::<CreateGroup>()
        .then(|| parts::button("btn main", text::new_group(), move || acts.choose(Open::NewGroup)));
    let beside = view! { {parts::age(live)}{beside} };
    view! {
        {tabs::head(tabs::GROUPS, beside.into_any())}
        {parts::alert(acts.failed)}
        <section class="card">{parts::loaded(live, move |groups| table(groups, acts))}</section>
    }
    .into_any()
}

/// The table.
pub(crate) fn table(groups: Groups, acts: Acts) -> AnyView {
    if groups.groups.is_empty() {
        return parts::nothing(text::no_groups());
    }
    let rows = groups.groups.into_iter().map(|group| row(group, acts));
    let columns = vec![
        ("", text::name()),
        ("wide", text::policies()),
        ("r", text::members()),
        ("unseen", text::change()),
    ];
    parts::table(columns, rows.collect())
}

fn row(group: Group, acts: Acts) -> AnyView {
    let session = Session::get();
    let name = group.name.to_string();
    let policies = group.policy_list();
    let members = address::to(PATH, &[("group", &name)]);
    let count = format::count(group.members);
    let spoken = text::members_count(&name, &count);
    let change = session.may::<ChangeGroup>().then(|| {
        let group = group.clone();
        parts::act(text::change(), text::change_this(&name), false, move || {
            let group = group.clone();
            acts.choose(move |choices| Open::ChangeGroup(group, choices));
        })
    });
    let delete = session.may::<DeleteGroup>().then(|| {
        parts::act(text::delete(), text::delete_one(&name), true, move || {
            acts.open.set(Some(Open::DeleteGroup(group.clone())));
        })
    });
    parts::row(vec![
        parts::name(icon::PEOPLE, name),
        parts::datum("wrap wide", policies),
        parts::cell("r", view! { <a href=members aria-label=spoken>{count}</a> }.into_any()),
        parts::cell("acts", (change, delete).into_any()),
    ])
}
