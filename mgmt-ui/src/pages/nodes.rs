//! The nodes of the cluster with their drives, and draining or removing one.

use coffer_mgmt_api::{
    CancelNodeDrain, DrainNode, DriveInfo, ListNodes, NodeInfo, NodeRole, NodeState, Nodes,
    RemoveNode,
};
use leptos::prelude::*;

use super::drives::state_badge;
use crate::api::Question;
use crate::parts::{self, Mood, Sending, Sheet};
use crate::{format, live, manual, text};

/// Its address.
pub(crate) const PATH: &str = "/nodes";

/// A change that waits for confirmation.
#[derive(Clone)]
struct Confirmation {
    title: String,
    effect: String,
    button: String,
    request: Question,
}

type Page = parts::Page<Confirmation>;

/// The page.
pub(crate) fn page() -> AnyView {
    let page @ Page { form, sending, .. } = Page::new();
    let list = live::follow(|| ((), ListNodes { details: true }));
    vec![
        parts::head(text::nodes(), text::nodes_why(), parts::age(list)),
        parts::alert(sending.failed),
        parts::loaded(list, move |list: Nodes| {
            let mut cards = vec![summary(&list)];
            cards.extend(list.nodes.iter().map(|node| card(node, &list, page)));
            parts::within("grid", cards.into_any())
        }),
        parts::anew(move || form.get().map(|confirmation| confirm(confirmation, page))),
    ]
    .into_any()
}

fn summary(list: &Nodes) -> AnyView {
    let note =
        |mood, title, detail: String| parts::note(mood, title, detail.into_any(), ().into_any());
    let mut notes = vec![if list.cluster.is_none() {
        note(Mood::Plain, text::no_peers(), text::no_peers_why())
    } else if list.leader.is_none() {
        note(Mood::Bad, text::no_leader(), text::no_leader_why())
    } else if list.healthy {
        note(Mood::Good, text::all_is_well(), text::nodes_tolerated(list.tolerates))
    } else {
        note(Mood::Warning, text::degraded(), text::nodes_tolerated(list.tolerates))
    }];
    for warning in &list.warnings {
        notes.push(parts::note(
            Mood::Warning,
            text::cluster_alert(),
            parts::words(warning),
            ().into_any(),
        ));
    }
    let help = parts::link_button("link", text::add_nodes(), format!("{}/cluster", manual::PATH));
    parts::card("c12", text::cluster(), help, notes.into_any())
}

fn card(node: &NodeInfo, list: &Nodes, page: Page) -> AnyView {
    let mut beside = vec![match node.state {
        NodeState::Joining => parts::badge(Mood::Plain, text::node_joining()),
        NodeState::Up => parts::badge(Mood::Good, text::node_up()),
        NodeState::Draining => parts::badge(Mood::Warning, text::leaving()),
        NodeState::Away => parts::badge(Mood::Bad, text::node_away()),
    }];
    if list.leader.is_some() {
        beside.extend(action(node, page));
    }
    let role = match node.role {
        _ if list.leader.as_ref() == Some(&node.id) => text::node_leader(),
        NodeRole::Voter => text::node_voter(),
        NodeRole::Learner => text::node_learner(),
    };
    let mut facts = vec![
        (text::node_id(), node.id.clone()),
        (text::version(), node.version.clone()),
        (text::drive_holds(), format::bytes(node.stored)),
    ];
    if list.cluster.is_some() {
        facts.push((text::node_role(), role));
        facts.push((text::node_applied(), format::count(node.applied)));
    }
    facts.extend(
        node.clock_offset_millis.map(|offset| (text::node_clock(), format!("{offset} ms"))),
    );
    let inside = vec![parts::within("in drive", parts::facts(facts)), drives(&node.drives)];
    let title = node.address.as_ref().map_or_else(text::this_node, text::node_named);
    parts::card("c6", title, beside.into_any(), inside.into_any())
}

/// The button for the change that fits the node's state, if the user may make it.
fn action(node: &NodeInfo, page: Page) -> Option<AnyView> {
    let name = node.address.as_ref()?;
    // A wiped node shares its address with its successor, so requests name the ID.
    let id = node.id.clone();
    let confirmation = match node.state {
        NodeState::Draining if page.session.may::<CancelNodeDrain>() => {
            let request = Question::of(&(), &CancelNodeDrain { node: id });
            return Some(page.sender(text::keep(), text::keep_drive(name), request));
        }
        NodeState::Up if page.session.may::<DrainNode>() => Confirmation {
            title: text::drain_drive(name),
            effect: text::drain_node_why(format::bytes(node.stored)),
            button: text::drain(),
            request: Question::of(&(), &DrainNode { node: id, preview: false }),
        },
        NodeState::Away if page.session.may::<RemoveNode>() => Confirmation {
            title: text::remove_node_named(name),
            effect: text::remove_node_why(),
            button: text::remove_node(),
            request: Question::of(&(), &RemoveNode { node: id, accept_loss: false }),
        },
        _ => return None,
    };
    Some(page.opener(confirmation.button.clone(), confirmation.title.clone(), confirmation))
}

fn drives(drives: &[DriveInfo]) -> AnyView {
    if drives.is_empty() {
        return ().into_any();
    }
    let rows = drives.iter().map(|drive| {
        parts::row(vec![
            parts::datum("wrap", drive.path.clone()),
            parts::cell("", state_badge(drive)),
            parts::datum("r", format::bytes(drive.available)),
        ])
    });
    let columns = vec![("", text::drives()), ("", text::state()), ("r", text::node_free())];
    parts::table(columns, rows.collect())
}

fn confirm(confirmation: Confirmation, page: Page) -> AnyView {
    let Confirmation { title, effect, button, request } = confirmation;
    let page = Page { sending: Sending::new(), ..page };
    let inside = vec![parts::alert(page.sending.failed), parts::within("sub", effect.into_any())];
    let sheet = Sheet { title, inside: inside.into_any(), does: button };
    let submit = move || page.send(request.clone());
    parts::sheet(sheet, page.sending.works, submit, move || page.form.set(None))
}
