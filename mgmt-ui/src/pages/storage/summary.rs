//! The figures above the grid, and one alert for all that is wrong with nodes and drives.

use coffer_mgmt_api::{Alert, AlertKind, Drives, NodeState, Nodes};
use coffer_types::Timestamp;
use leptos::prelude::*;

use super::{Load, accepts_changes, drives};
use crate::pages::alerts;
use crate::parts::{self, Mood};
use crate::{browser, format, text};

/// How many failures the alert names.
const NAMED_MAX: usize = 3;

pub(super) fn view(list: &Nodes, store: &Drives, load: Load, alerts: &[Alert]) -> AnyView {
    let mut notes = Vec::from_iter(alert(Some(list), alerts, ().into_any()));
    let note =
        |mood, what, why: Option<AnyView>| parts::note(mood, what, why.into_any(), ().into_any());
    notes
        .extend(store.withheld_parity.map(|it| note(Mood::Plain, text::parity_withheld(it), None)));
    notes.extend(load.verification());
    notes.extend(load.slowed_writes());
    if !list.advice.is_empty() {
        notes.push(note(Mood::Plain, text::cluster_advice(), parts::folded_messages(&list.advice)));
    }
    let notes = (!notes.is_empty()).then(|| parts::within("card", notes.into_any()));
    let usable =
        parts::figure(text::usable_space(), format::bytes(store.usable), text::usable_space_why());
    (parts::figures(vec![state(list, store), usable, online(list), tolerance(list, store)]), notes)
        .into_any()
}

fn state(list: &Nodes, store: &Drives) -> AnyView {
    let badge = if !accepts_changes(list) {
        parts::badge(Mood::Bad, text::cluster_unavailable())
    } else if !(list.healthy && store.are_healthy()) {
        planned_work(list, store).map_or_else(
            || parts::badge(Mood::Warning, text::degraded()),
            |work| parts::badge(Mood::Plain, work),
        )
    } else if store.parity == 0 {
        parts::badge(Mood::Warning, text::last_copy())
    } else {
        parts::badge(Mood::Good, text::all_is_well())
    };
    parts::figure(text::state(), badge, text::parity_is(store.parity))
}

/// Why the store is not healthy yet, if nothing has failed and no object is known to be at risk.
fn planned_work(list: &Nodes, store: &Drives) -> Option<String> {
    let count = store.redundancy?;
    let drives = || list.nodes.iter().flat_map(|node| &node.drives);
    let is_intact = failures(list).is_empty()
        && drives().all(|drive| drive.state.serves() && drive.damaged == 0 && !drive.needs_scrub)
        && count.reduced.extents + count.last_copy.extents + count.unreadable.extents == 0;
    if drives().any(|it| it.leaving) || list.nodes.iter().any(|it| it.state == NodeState::Draining)
    {
        is_intact.then(text::leaving)
    } else {
        (is_intact && (store.unchecked || !count.counted)).then(text::store_verifying)
    }
}

fn online(list: &Nodes) -> AnyView {
    let all = || list.nodes.iter().flat_map(|node| &node.drives);
    let serving = all().filter(|drive| drive.state.serves()).count();
    if list.cluster.is_none() {
        return parts::figure(
            text::drives_online(),
            text::some_of(serving, all().count()),
            text::no_peers(),
        );
    }
    let up = list.nodes.iter().filter(|node| node.state != NodeState::Away).count();
    parts::figure(
        text::nodes_online(),
        text::some_of(up, list.nodes.len()),
        text::drives_online_count(serving),
    )
}

fn tolerance(list: &Nodes, store: &Drives) -> AnyView {
    if list.cluster.is_some() {
        let below = match list.tolerates_zone {
            None => text::without_outage(),
            Some(true) => text::zone_tolerated(),
            Some(false) => text::zone_not_tolerated(),
        };
        return parts::figure(text::nodes_can_fail(), list.tolerates.to_string(), below);
    }
    let can_fail = match store.redundancy {
        _ if store.safe || store.parity == 0 => store.parity.to_string(),
        Some(count) if count.last_copy.extents + count.unreadable.extents > 0 => "0".to_owned(),
        Some(count) if count.counted && count.reduced.extents > 0 => text::at_least_one(),
        _ => "–".to_owned(),
    };
    let writes = match store.write_tolerance {
        _ if store.redundancy.is_none() => text::add_second_drive(),
        _ if store.lacks_drives || !store.accepts_drives => text::writes_stopped(),
        0 => text::writes_would_stop(),
        count => text::writes_continue(count),
    };
    parts::figure(text::drives_can_fail(), can_fail, text::without_loss(writes))
}

/// Whether an alert is about nodes or drives. One failure causes several of these.
pub(crate) fn is_about_storage(alert: &Alert) -> bool {
    use AlertKind::{Drives, NoLeader, Nodes, SharedDevices};
    matches!(alert.known_kind(), Some(Drives | SharedDevices | Nodes | NoLeader))
}

/// Names what has failed, and folds the server's messages about the effects away.
pub(crate) fn alert(list: Option<&Nodes>, all: &[Alert], action: AnyView) -> Option<AnyView> {
    let own = || all.iter().filter(|alert| is_about_storage(alert));
    let messages =
        own().flat_map(|it| [it.located_message()].into_iter().chain(it.details.clone()));
    let messages = &messages.collect::<Vec<_>>();
    let mut failures = list.map(failures).unwrap_or_default();
    if failures.is_empty() {
        let (first, rest) = messages.split_first()?;
        let since = own().next().map(alerts::since);
        let why = (alerts::stated(first), since, parts::folded_messages(rest)).into_any();
        return Some(parts::note(Mood::Warning, text::storage_alert(), why, action));
    }
    let advice = if list.is_some_and(accepts_changes) {
        text::reconnect_or_replace()
    } else {
        failures.insert(0, text::no_leader());
        text::no_leader_why()
    };
    if failures.len() > NAMED_MAX {
        let more = failures.split_off(NAMED_MAX).len();
        failures.push(text::more_failures(more));
    }
    let why = (advice, parts::folded_messages(messages)).into_any();
    Some(parts::note(Mood::Bad, failures.join(" "), why, action))
}

fn failures(list: &Nodes) -> Vec<String> {
    let dated = |failure: String, since: Option<Timestamp>| match since {
        Some(time) => format!("{failure} {}", text::alerts_since(browser::local(time))),
        None => failure,
    };
    let mut failures = Vec::new();
    for node in &list.nodes {
        if node.state == NodeState::Away {
            let failure = text::node_is_offline(node.address.as_ref().unwrap_or(&node.id));
            failures.insert(0, dated(failure, node.offline_since));
        }
        for drive in node.drives.iter().filter(|drive| !drive.state.serves() && !drive.leaving) {
            let state = drives::State::of(drive).label.to_lowercase();
            let failure = match &node.address {
                Some(address) => text::drive_of_node_failed(drive.slot, address, state),
                None => text::drive_failed(drive.slot, &drive.path, state),
            };
            failures.push(dated(failure, drive.offline_since));
        }
    }
    failures
}
