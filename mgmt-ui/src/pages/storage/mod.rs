//! Nodes and drives: their state in figures, a grid of all drives, and the work in the background.
//!
//! Drives come from the list of nodes, and requests name their node. So the page is the same on
//! every node, and works through a load balancer.

mod background;
mod drives;
mod grid;
mod load;
mod nodes;
mod summary;

use coffer_mgmt_api::{GetOverview, GetScrub, ListDrives, ListNodes, Nodes};
use leptos::prelude::*;

pub(super) use self::load::Load;
pub(super) use self::summary::{alert, is_about_storage};
use super::dialogs::Dialogs;
use crate::{live, parts, text};

/// Its address.
pub(crate) const PATH: &str = "/cluster";

/// The page.
pub(crate) fn page() -> AnyView {
    let page = Dialogs::new();
    parts::flag("coffer node drain", text::drain());
    parts::flag("coffer node remove", text::remove_node());
    parts::flag("coffer drive add", text::add_drive());
    parts::flag("coffer scrub", text::scrub_now());
    parts::flag("coffer object unreadable", text::unreadable_objects());
    let list = live::follow(|| ((), ListNodes { details: true }));
    let store = live::watch::<ListDrives>();
    let scrub = live::watch::<GetScrub>().value;
    let overview = live::watch::<GetOverview>().value;
    let actions = parts::anew(move || {
        let list = list.value.get().filter(accepts_changes)?;
        Some(vec![nodes::cluster_actions(&list, page), drives::add_button(&list, page)])
    });
    let title = text::nodes_and_drives();
    vec![
        parts::head(title, text::drives_why(), vec![parts::age(list), actions].into_any()),
        parts::alert(page.sending.failed),
        parts::loaded(store, move |store| {
            let overview = overview.get().map(|it| (Load::of(&it), it.alerts));
            let (load, alerts) = overview.unwrap_or_default();
            list.value.get().map(|list| summary::view(&list, &store, load, &alerts)).into_any()
        }),
        parts::loaded(list, move |list| grid::view(&list, page)),
        parts::anew(move || {
            Some(background::cards(&list.value.get()?, &store.value.get()?, scrub.get(), page))
        }),
        page.outlet(),
    ]
    .into_any()
}

fn accepts_changes(list: &Nodes) -> bool {
    list.cluster.is_none() || list.leader.is_some()
}
