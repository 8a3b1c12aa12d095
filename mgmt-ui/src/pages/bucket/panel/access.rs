//! The Access tab: who can read an object and why, and its ACL. The server evaluates every user's
//! policies for the readers, so they are requested once, when the tab is opened.

use coffer_mgmt_api::{ListReaders, Reader, Readers, TriedAccess};
use leptos::prelude::*;

use super::attributes::OBJECT_ACL;
use super::{Panel, Target, note};
use crate::pages::controls::{load_once, missing_permission};
use crate::{api, format, policy, text};

pub(super) fn view(panel: Panel) -> AnyView {
    let Target { bucket, key, .. } = panel.target.get_value();
    let readers = match missing_permission::<ListReaders>() {
        Some(why) => note(why),
        None => load_once(async move { api::call(&bucket, &ListReaders { key }).await }, list),
    };
    view! {
        <section aria-label=text::panel_readers()><h3>{text::panel_readers()}</h3>{readers}</section>
        {OBJECT_ACL.view(panel)}
    }
    .into_any()
}

fn list(Readers { readers, more, perhaps }: Readers) -> AnyView {
    let item = |Reader { name, statement, by_acl }| {
        let why = policy::verdict(&TriedAccess { allowed: true, statement, by_acl, reason: None });
        let name = name.unwrap_or_else(text::panel_anyone);
        view! { <li><b data-server="">{name}</b><span class="sub">{why}</span></li> }.into_any()
    };
    view! {
        <ul class="timeline">{readers.into_iter().map(item).collect::<Vec<_>>()}</ul>
        {(more > 0).then(|| note(text::and_more(format::count(more))))}
        {(!perhaps.is_empty()).then(|| note(text::panel_possible_readers(policy::principals(perhaps, false))))}
        {note(text::panel_readers_about())}
    }
    .into_any()
}
