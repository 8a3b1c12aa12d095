//! The state of one drive, and adding or draining one. A drain says beforehand what will happen.

use std::sync::Arc;

use coffer_mgmt_api::{
    AddDrive, CancelDrain, Drain, DrainDrive, DriveInfo, DriveState, Gain, NodeState, Nodes,
};
use coffer_types::Timestamp;
use leptos::prelude::*;

use super::Dialogs;
use crate::api::{self, Question};
use crate::parts::{self, Input, Mood, Sending};
use crate::{browser, format, text};

/// The state of a drive or a node in one word.
pub(super) struct State {
    pub(super) mood: Mood,
    pub(super) label: String,
}

impl State {
    pub(super) fn of(drive: &DriveInfo) -> Self {
        let (mood, label) = match drive.state {
            DriveState::Missing => (Mood::Bad, text::drive_missing()),
            DriveState::ReadOnly => (Mood::Bad, text::read_only()),
            DriveState::Hung => (Mood::Bad, text::hung()),
            DriveState::Failed => (Mood::Bad, text::failed()),
            _ if drive.leaving => (Mood::Warning, text::leaving()),
            _ if drive.damaged > 0 || drive.needs_scrub => (Mood::Warning, text::drive_corrupted()),
            DriveState::CatchingUp => (Mood::Warning, text::catching_up()),
            DriveState::InService if drive.slow => (Mood::Warning, text::slow()),
            DriveState::InService => (Mood::Good, text::in_service()),
        };
        Self { mood, label }
    }
}

pub(super) fn free_space(drive: &DriveInfo) -> String {
    text::free_of(format::bytes(drive.available), format::bytes(drive.total))
}

/// For how long a drive has been offline, and when its rebuild starts. Empty while it is online.
pub(super) fn outage(drive: &DriveInfo) -> Vec<String> {
    let Some(since) = drive.offline_since else { return Vec::new() };
    let now = browser::now();
    let between = |from: Timestamp, to: Timestamp| {
        format::lasting(to.as_millis().saturating_sub(from.as_millis()))
    };
    let rebuild = match drive.rebuild_at {
        None => (!drive.leaving).then(text::rebuild_unscheduled),
        // The browser's clock may be behind that of the server.
        Some(start) if start > now.max(since) => Some(text::rebuild_starts_in(between(now, start))),
        Some(start) => Some(text::rebuild_started(format::ago(now, start))),
    };
    std::iter::once(text::offline_for(between(since, now))).chain(rebuild).collect()
}

/// The dialog about one drive of the node with this address.
pub(super) fn details(
    drive: &DriveInfo,
    node: Option<String>,
    can_drain: bool,
    page: Dialogs,
) -> AnyView {
    let page = Dialogs { sending: Sending::new(), ..page };
    let path = drive.path.clone();
    let mut facts =
        vec![(text::state(), State::of(drive).label), (text::drive_path(), path.clone())];
    facts.extend(node.clone().map(|address| (text::node(), address)));
    // The figures of a drive that is offline are stale.
    match &drive.why {
        Some(why) => facts.push((text::reason(), format::sentence(why))),
        None => facts.extend([
            (text::drive_holds(), format::bytes(drive.stored)),
            (text::capacity(), free_space(drive)),
            (text::flush_takes(), format::latency(drive.latency_micros)),
            (text::damaged_fragments(), format::count(drive.damaged)),
        ]),
    }
    if let Some(since) = drive.offline_since {
        facts.push((text::offline_since(), browser::local(since)));
        let start = drive.rebuild_at.map_or_else(text::rebuild_unscheduled_why, browser::local);
        facts.extend((!drive.leaving).then(|| (text::drive_rebuild(), start)));
    }
    let is_lost = !drive.state.serves() && !drive.leaving;
    let replacement = (is_lost && page.session.may::<AddDrive>()).then(|| {
        let (slot, path, node) = (drive.slot, path.clone(), node.clone());
        let form = Arc::new(move || replace(slot, &path, node.clone(), page));
        page.action("btn main", text::drive_replace(), form)
    });
    let action = if drive.leaving {
        let request = Question::of(&(), &CancelDrain { path, node });
        (drive.state.serves() && page.session.may::<CancelDrain>())
            .then(|| page.send_action(text::keep(), request))
    } else {
        let request = DrainDrive { path, node, preview: false };
        (can_drain && page.session.may::<DrainDrive>()).then(|| {
            parts::button("btn", text::preview_drain(), move || preview(request.clone(), page))
        })
    };
    let inside = vec![
        parts::alert(page.sending.failed),
        parts::facts(facts),
        parts::within("row", (replacement, action).into_any()),
    ];
    page.info(text::drive(drive.slot), inside.into_any())
}

pub(super) fn add_button(list: &Nodes, page: Dialogs) -> AnyView {
    let online = list.nodes.iter().filter(|node| node.state == NodeState::Up);
    let mut addresses: Vec<_> = online.filter_map(|node| node.address.clone()).collect();
    addresses.sort_unstable();
    let form = Arc::new(move || add(addresses.clone(), page));
    page.session
        .may::<AddDrive>()
        .then(|| page.action("btn main", text::add_drive(), form))
        .into_any()
}

fn add(addresses: Vec<String>, page: Dialogs) -> AnyView {
    let mut prompt = page.prompt(text::add_drive());
    let chosen = RwSignal::new(0);
    if !addresses.is_empty() {
        prompt.add(parts::choose("node", text::node(), addresses.clone(), chosen));
    }
    let input = Input { first: addresses.is_empty(), ..Input::new("path", text::drive_path()) };
    let path = prompt.field(input.help(text::add_drive_why()), "");
    let request = move || {
        let node = addresses.get(chosen.get_untracked()).cloned();
        Question::of(&(), &AddDrive { path: path.trimmed(), node })
    };
    prompt.view(text::add_drive(), Box::new(request))
}

/// An empty directory that is added at the path of an offline drive takes its place.
fn replace(slot: u16, path: &str, node: Option<String>, page: Dialogs) -> AnyView {
    let mut prompt = page.prompt(text::drive_replace_title(slot));
    let input = Input::new("path", text::drive_path()).help(text::drive_replace_help());
    let path = prompt.field(input, path);
    let request = move || Question::of(&(), &AddDrive { path: path.trimmed(), node: node.clone() });
    prompt.view(text::drive_replace(), Box::new(request))
}

/// Asks what a drain would do, and shows that before it starts.
fn preview(request: DrainDrive, page: Dialogs) {
    let dry_run = DrainDrive { preview: true, ..request.clone() };
    let response = async move { api::call(&(), &dry_run).await };
    page.sending.send(response, Vec::new(), move |drain: Drain| {
        page.form.set(Some(Arc::new(move || {
            let targets = if request.node.is_some() { text::nodes() } else { text::drive_path() };
            let mut prompt = page.prompt(text::drain_drive(&request.path));
            prompt.add(drain_effect(&drain, text::drain_why(format::bytes(drain.bytes)), targets));
            let request = Question::of(&(), &request);
            prompt.view(text::drain(), Box::new(move || request.clone()))
        })));
    });
}

/// The parity afterwards, and where the data goes. `targets` is the heading of that column.
pub(super) fn drain_effect(drain: &Drain, why: String, targets: String) -> AnyView {
    let Drain { parity_before, parity_after, gains, .. } = drain;
    let mood = if parity_after < parity_before { Mood::Warning } else { Mood::Good };
    let parity = text::parity_then(parity_before, parity_after);
    vec![parts::note(mood, parity, why.into_any(), ().into_any()), increases(gains, targets)]
        .into_any()
}

/// How much more each remaining drive will hold. That can be nothing, if the parity drops.
fn increases(gains: &[Gain], targets: String) -> AnyView {
    if gains.iter().all(|gain| gain.bytes == 0) {
        return parts::within("sub", text::drain_needs_no_space().into_any());
    }
    let rows = gains.iter().map(|gain| {
        parts::row(vec![
            parts::datum("wrap", gain.path.clone()),
            parts::datum("r", format::bytes(gain.bytes)),
        ])
    });
    parts::table(vec![("", targets), ("r", text::gets_about())], rows.collect())
}
