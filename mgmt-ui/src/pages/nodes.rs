//! The nodes of the cluster with their drives, and draining or removing one.

use coffer_mgmt_api::{
    CancelNodeDrain, Drain, DrainNode, DriveInfo, ListNodes, NodeDrain, NodeInfo, NodeRole,
    NodeState, Nodes, RemoveNode,
};
use leptos::prelude::*;

use super::drives::{cluster_mover, drain_effect, state_badge};
use crate::api::{self, Question};
use crate::parts::{self, Mood, Sending, Sheet};
use crate::{format, live, manual, text};

/// Its address.
pub(crate) const PATH: &str = "/nodes";

/// A change that waits for confirmation.
#[derive(Clone)]
struct Confirmation {
    title: String,
    effect: String,
    drain: Option<Drain>,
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
        parts::within("grid", cluster_mover()),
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
    // Without a leader, the first warning repeats the note above.
    for warning in list.warnings.iter().skip(list.leader.is_none().into()) {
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
    let mut facts = vec![(text::node_id(), node.id.clone())];
    if list.cluster.is_some() {
        facts.push((text::node_role(), role));
    }
    // A node that has not responded since this one started is not known to be empty.
    if !node.version.is_empty() {
        facts.push((text::version(), node.version.clone()));
        facts.push((text::drive_holds(), format::bytes(node.stored)));
    }
    if node.applied > 0 {
        facts.push((text::node_applied(), format::count(node.applied)));
    }
    facts.extend(
        node.clock_offset_millis.map(|offset| (text::node_clock(), format!("{offset} ms"))),
    );
    let inside = vec![parts::within("in drive", parts::facts(facts)), drives(&node.drives)];
    let title = node.address.as_ref().map_or_else(text::this_node, text::node_named);
    parts::card("c12", title, beside.into_any(), inside.into_any())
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
        NodeState::Up if page.session.may::<DrainNode>() => {
            let title = text::drain_drive(name);
            return Some(parts::act(text::drain(), title.clone(), false, move || {
                preview_drain(id.clone(), title.clone(), page);
            }));
        }
        // A node that died while it joined stays in that state.
        NodeState::Away | NodeState::Joining if page.session.may::<RemoveNode>() => Confirmation {
            title: text::remove_node_named(name),
            effect: text::remove_node_why(),
            drain: None,
            button: text::remove_node(),
            request: Question::of(&(), &RemoveNode { node: id, accept_loss: false }),
        },
        _ => return None,
    };
    Some(page.opener(confirmation.button.clone(), confirmation.title.clone(), confirmation))
}

fn preview_drain(node: String, title: String, page: Page) {
    let response = async move { api::call(&(), &DrainNode { node, preview: true }).await };
    page.sending.send(response, Vec::new(), move |drain: NodeDrain| {
        let duration = drain.seconds.map_or_else(text::drain_duration_unknown, |seconds| {
            format::lasting(seconds.saturating_mul(1_000))
        });
        page.form.set(Some(Confirmation {
            title,
            effect: text::drain_node_why(format::bytes(drain.bytes_to_write), duration),
            drain: Some(drain.effect),
            button: text::drain(),
            request: Question::of(&(), &DrainNode { node: drain.id, preview: false }),
        }));
    });
}

fn drives(drives: &[DriveInfo]) -> AnyView {
    if drives.is_empty() {
        return ().into_any();
    }
    let rows = drives.iter().map(|drive| {
        let mut badges = vec![state_badge(drive)];
        badges.extend(drive.leaving.then(|| parts::badge(Mood::Plain, text::leaving())));
        // The figures of a drive that is offline are stale.
        let figure = |class, text| {
            parts::datum(class, if drive.state.serves() { text } else { String::new() })
        };
        let (latency, unit) = format::brief(drive.latency_micros);
        parts::row(vec![
            parts::datum("wrap", drive.path.clone()),
            parts::cell("fold", badges.into_any()),
            figure("r", format::bytes(drive.available)),
            figure("r wider", format::bytes(drive.total)),
            figure("r wider", format!("{latency} {unit}")),
        ])
    });
    let columns = vec![
        ("", text::drives()),
        ("", text::state()),
        ("r", text::node_free()),
        ("r wider", text::size()),
        ("r wider", text::node_latency()),
    ];
    parts::table(columns, rows.collect())
}

fn confirm(confirmation: Confirmation, page: Page) -> AnyView {
    let Confirmation { title, effect, drain, button, request } = confirmation;
    let page = Page { sending: Sending::new(), ..page };
    let effect = match drain {
        Some(drain) => drain_effect(&drain, effect, text::nodes()),
        None => parts::within("sub", effect.into_any()),
    };
    let inside = vec![parts::alert(page.sending.failed), effect];
    let sheet = Sheet { title, inside: inside.into_any(), does: button };
    let submit = move || page.send(request.clone());
    parts::sheet(sheet, page.sending.works, submit, move || page.form.set(None))
}
