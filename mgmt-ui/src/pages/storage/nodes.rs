//! The details of a node, adding, draining, removing or readmitting one, and the parity of the cluster.

use std::sync::Arc;

use coffer_mgmt_api::{
    CancelNodeDrain, DrainNode, NodeDrain, NodeInfo, NodeRole, NodeState, Nodes, ParityChange,
    ParityEffect, ReadmitNode, RemoveNode, SetParity,
};
use leptos::prelude::*;

use super::Dialogs;
use super::drives::drain_effect;
use crate::api::{self, Question};
use crate::pages::controls::Phrase;
use crate::parts::{self, Field, Input, Sending, Sheet};
use crate::{browser, format, manual, text};

pub(super) fn cluster_actions(list: &Nodes, page: Dialogs) -> AnyView {
    if list.cluster.is_none() {
        return manual_link("btn");
    }
    let command = join_command(list);
    let parity = page.session.may::<SetParity>();
    let parity = parity
        .then(|| page.action("btn", text::change_parity(), Arc::new(move || choose_parity(page))));
    (parity, page.action("btn", text::add_node(), Arc::new(move || add_node(&command, page))))
        .into_any()
}

fn choose_parity(page: Dialogs) -> AnyView {
    let sending = Sending::new();
    let field = Field::new();
    let input = Input { first: true, ..Input::new("parity", text::parity_shards()) };
    let inside = vec![parts::alert(sending.failed), parts::field(field, input)].into_any();
    let preview = move || {
        let Some(parity) = field.read(str::parse::<u8>) else { return };
        let response = async move { api::call(&(), &SetParity { parity, preview: true }).await };
        sending.send(response, Vec::new(), move |change: ParityChange| {
            page.form.set(Some(Arc::new(move || confirm_parity(change, page))));
        });
    };
    let sheet = Sheet { title: text::change_parity(), inside, does: text::parity_preview() };
    parts::sheet(sheet, sending.works, preview, move || page.close())
}

fn confirm_parity(change: ParityChange, page: Dialogs) -> AnyView {
    let effect = |ParityEffect { data, parity, tolerates, capacity }| {
        text::parity_effect(data, parity, format::bytes(capacity), tolerates)
    };
    let mut prompt = page.prompt(text::change_parity());
    prompt.add(parts::facts(vec![
        (text::parity_now(), effect(change.before)),
        (text::parity_afterwards(), effect(change.after)),
        (text::parity_to_write(), format::bytes(change.bytes_to_write)),
    ]));
    let request = SetParity { parity: change.after.parity, preview: false };
    prompt.view(text::change_parity(), Box::new(move || Question::of(&(), &request)))
}

fn manual_link(class: &'static str) -> AnyView {
    parts::link_button(class, text::add_nodes(), format!("{}/operations/cluster", manual::PATH))
}

/// It names the members that are up, since the configured peers may have left.
fn join_command(list: &Nodes) -> String {
    let mut command =
        "coffer serve DRIVE --cluster-listen IP:9002 \\\n  --cluster-key-file cluster.key"
            .to_owned();
    for node in &list.nodes {
        if let (NodeState::Up, Some(address)) = (node.state, &node.address) {
            command.push_str(" \\\n  --cluster-peer ");
            command.push_str(&format::shell(address));
        }
    }
    command
}

fn add_node(command: &str, page: Dialogs) -> AnyView {
    let readmit = page.session.may::<ReadmitNode>().then(|| {
        let form = Arc::new(move || readmit(page));
        parts::within("", page.action("btn", text::readmit_node(), form))
    });
    let steps = vec![
        parts::within("", text::add_node_prepare().into_any()),
        parts::lines(text::add_node_start(), command.to_owned()),
        parts::within("", text::add_node_effect().into_any()),
        manual_link("link"),
        readmit.into_any(),
    ];
    page.info(text::add_node(), parts::within("parts", steps.into_any()))
}

fn readmit(page: Dialogs) -> AnyView {
    let mut prompt = page.prompt(text::readmit_node());
    prompt.add(parts::within("text", text::readmit_node_why().into_any()));
    let node = prompt.field(Input { first: true, ..Input::new("id", text::node_id()) }, "");
    let address = prompt.field(Input::new("address", text::node_cluster_address()), "");
    let request = move || {
        Question::of(&(), &ReadmitNode { node: node.trimmed(), address: address.trimmed() })
    };
    prompt.view(text::readmit_node(), Box::new(request))
}

pub(super) fn role(node: &NodeInfo, list: &Nodes) -> String {
    match node.role {
        _ if list.leader.as_ref() == Some(&node.id) => text::node_leader(),
        NodeRole::Voter => text::node_voter(),
        NodeRole::Learner => text::node_learner(),
    }
}

pub(super) fn facts(node: &NodeInfo, list: &Nodes) -> Vec<(String, String)> {
    let mut facts = vec![(text::node_id(), node.id.clone())];
    if list.cluster.is_some() {
        facts.push((text::node_role(), role(node, list)));
        facts.extend(node.zone.clone().map(|zone| (text::node_zone(), zone)));
        if let Some(check) = node.stop.as_ref().filter(|_| node.state != NodeState::Away) {
            let verdict = check.reason.as_ref().map_or_else(text::can_stop_yes, text::can_stop_no);
            facts.push((text::node_can_stop(), verdict));
        }
    }
    if let Some(scrub) = node.scrub {
        facts.extend(
            scrub.last.map(|pass| (text::last_scrub(), format::ago(browser::now(), pass.began))),
        );
        facts.extend(scrub.running.map(|pass| (text::scrubbing(), format::bytes(pass.done))));
    }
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
    facts
}

/// The button for the change that fits the node's state, if the user may make it.
pub(super) fn action(node: &NodeInfo, page: Dialogs) -> Option<AnyView> {
    let name = node.address.as_ref()?;
    // A wiped node shares its address with its successor, so requests name the ID.
    let id = node.id.clone();
    match node.state {
        NodeState::Draining if page.session.may::<CancelNodeDrain>() => {
            let request = Question::of(&(), &CancelNodeDrain { node: id });
            Some(page.sender(text::keep(), text::keep_drive(name), request))
        }
        NodeState::Up if page.session.may::<DrainNode>() => {
            let title = text::drain_drive(name);
            Some(parts::act(text::drain(), title.clone(), false, move || {
                preview_drain(id.clone(), title.clone(), page);
            }))
        }
        // A node that died while it joined stays in that state.
        NodeState::Away | NodeState::Joining if page.session.may::<RemoveNode>() => {
            let (title, name) = (text::remove_node_named(name), name.clone());
            let form = Arc::new(move || remove(id.clone(), &name, page));
            Some(page.opener(text::remove_node(), title, form))
        }
        _ => None,
    }
}

fn remove(node: String, name: &str, page: Dialogs) -> AnyView {
    let mut prompt = page.prompt(text::remove_node_named(name));
    let (accepts_loss, phrase) =
        (RwSignal::new(false), Phrase::new("confirmation", name.to_owned()));
    prompt.add(parts::within("text destructive", text::remove_node_why().into_any()));
    prompt.add(parts::checkbox(
        parts::flag("--accept-loss", text::remove_node_with_loss()),
        accepts_loss,
    ));
    prompt.add(parts::anew(move || accepts_loss.get().then(|| phrase.view(false))));
    let request = move || {
        let accept_loss = accepts_loss.get_untracked();
        let request = RemoveNode { node: node.clone(), accept_loss };
        (!accept_loss || phrase.check()).then(|| Question::of(&(), &request))
    };
    prompt.validated(text::remove_node(), Box::new(request))
}

fn preview_drain(node: String, title: String, page: Dialogs) {
    let response = async move { api::call(&(), &DrainNode { node, preview: true }).await };
    page.sending.send(response, Vec::new(), move |drain: NodeDrain| {
        let duration = drain.seconds.map_or_else(text::drain_duration_unknown, |seconds| {
            format::lasting(seconds.saturating_mul(1_000))
        });
        page.form.set(Some(Arc::new(move || {
            let why = text::drain_node_why(format::bytes(drain.bytes_to_write), &duration);
            let request = Question::of(&(), &DrainNode { node: drain.id.clone(), preview: false });
            let mut prompt = page.prompt(title.clone());
            prompt.add(drain_effect(&drain.effect, why, text::nodes()));
            prompt.view(text::drain(), Box::new(move || request.clone()))
        })));
    });
}
