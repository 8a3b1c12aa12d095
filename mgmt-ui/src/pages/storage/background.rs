//! The redundancy of the objects, and the work that keeps it: rebuilds, drains and scrubs.

use std::cmp::Reverse;
use std::sync::Arc;

use coffer_mgmt_api::{
    BeginScrub, CancelScrub, Drives, Moving, Nodes, Redundancy, Scrub, ScrubPass, SetPace, Tally,
};
use leptos::prelude::*;

use super::{Dialogs, accepts_changes};
use crate::api::Question;
use crate::pages::unreadable;
use crate::parts::{self, Mood};
use crate::{browser, format, text};

/// The throttles to choose from, in percent.
const THROTTLES: [u8; 5] = [0, 10, 33, 66, 100];

/// `local` is the scrub of the node that has responded.
pub(super) fn cards(list: &Nodes, store: &Drives, local: Option<Scrub>, page: Dialogs) -> AnyView {
    if !accepts_changes(list) {
        return parts::card(
            "",
            text::protection(),
            ().into_any(),
            parts::nothing(text::redundancy_unknown()),
        );
    }
    let is_cluster = list.cluster.is_some();
    let mut work = Vec::from_iter(store.redundancy.map(|_| rebalancer(store, page)));
    let scrubs = if is_cluster { Some(of_all_nodes(list)) } else { local };
    work.extend(scrubs.map(|state| scrub(state, is_cluster, page)));
    let Some(count) = store.redundancy else {
        return parts::card("", text::background_work(), unreadable::link(), work.into_any());
    };
    let scanning = (!count.counted).then(|| parts::badge(Mood::Plain, text::redundancy_scanning()));
    let beside = (scanning, parts::within("spacer", unreadable::link())).into_any();
    let cards = vec![
        parts::card("c5", text::protection(), beside, levels(count)),
        parts::card("c7", text::background_work(), ().into_any(), work.into_any()),
    ];
    parts::within("grid", cards.into_any())
}

fn rebalancer(store: &Drives, page: Dialogs) -> AnyView {
    let throttle = store.pace;
    let (mood, what, why) = match throttle {
        0 => (Mood::Warning, text::mover_paused(), String::new()),
        percent => (Mood::Plain, text::mover(), text::mover_pace(percent)),
    };
    let rows = store.history.iter().map(|moved| {
        parts::row(vec![
            parts::datum("", format::ago(browser::now(), moved.ended)),
            parts::datum("r", format::bytes(moved.bytes)),
            parts::datum("r", format::lasting(moved.millis)),
        ])
    });
    let columns = vec![("", text::time()), ("r", text::size()), ("r", text::took())];
    let history = (!store.history.is_empty())
        .then(|| parts::folded(text::moved_since_start(), parts::table(columns, rows.collect())));
    let form = Arc::new(move || choose_throttle(throttle, page));
    let change = page.session.may::<SetPace>().then(|| page.action("btn", text::set_pace(), form));
    (
        store.moving.map(moving),
        parts::note(mood, what, (why, history).into_any(), change.into_any()),
    )
        .into_any()
}

fn choose_throttle(current: u8, page: Dialogs) -> AnyView {
    let chosen = RwSignal::new(THROTTLES.iter().position(|it| *it >= current).unwrap_or_default());
    let options = THROTTLES.map(|it| if it == 0 { text::paused() } else { format!("{it}%") });
    let mut prompt = page.prompt(text::set_pace());
    prompt.add(parts::choose("throttle", text::share_of_time(), options.into(), chosen));
    prompt.add(parts::within("sub", text::pace_why().into_any()));
    let request =
        move || Question::of(&(), &SetPace { percent: THROTTLES[chosen.get_untracked()] });
    prompt.view(text::set_pace(), Box::new(request))
}

fn moving(Moving { done, expected, bytes_per_second, seconds_left }: Moving) -> AnyView {
    let left = seconds_left.map(|left| format::lasting(left.saturating_mul(1_000)));
    let pace = left.map(|left| text::pace(format::bytes(bytes_per_second), left));
    progress(text::moving(), (done, expected), pace.unwrap_or_default(), ().into_any())
}

fn progress(what: String, (done, expected): (u64, u64), more: String, beside: AnyView) -> AnyView {
    let told = text::so_far(format::bytes(done), format::bytes(expected));
    let meter = parts::meter(told.clone(), format::share(done, expected, 1_000), 0);
    parts::note(
        Mood::Plain,
        what,
        vec![told.into_any(), " ".into_any(), more.into_any(), meter].into_any(),
        beside,
    )
}

fn levels(count: Redundancy) -> AnyView {
    let row = |(name, mood, Tally { objects, extents, bytes }): (String, Mood, Tally)| {
        let mood = if objects > 0 || extents > 0 { mood } else { Mood::Plain };
        parts::row(vec![
            parts::cell("", parts::badge(mood, name)),
            parts::datum("r", format::count(objects)),
            parts::datum("r", format::bytes(bytes)),
        ])
    };
    let mut levels = [
        (text::full_parity(), Mood::Good, count.full),
        (text::less_parity(), Mood::Warning, count.reduced),
        (text::last_copy(), Mood::Bad, count.last_copy),
        (text::lost(), Mood::Bad, count.unreadable),
    ];
    // Failures first.
    levels.sort_by_key(|(_, mood, tally)| Reverse((tally.extents > 0).then_some(*mood)));
    let columns =
        vec![("fold", text::at_last_count()), ("r", text::objects()), ("r", text::size())];
    parts::table(columns, levels.into_iter().map(row).collect())
}

/// The cluster has been scrubbed once every node that responds has.
fn of_all_nodes(list: &Nodes) -> Scrub {
    let sum = |one: ScrubPass, other: ScrubPass| ScrubPass {
        began: one.began.min(other.began),
        done: one.done + other.done,
        expected: one.expected + other.expected,
        damaged: one.damaged + other.damaged,
    };
    let scrubs = || list.nodes.iter().filter_map(|node| node.scrub);
    let completed: Option<Vec<_>> = scrubs().map(|scrub| scrub.last).collect();
    Scrub {
        last: completed.into_iter().flatten().reduce(sum),
        running: scrubs().filter_map(|scrub| scrub.running).reduce(sum),
        index_verification_percent: scrubs().filter_map(|it| it.index_verification_percent).min(),
    }
}

fn scrub(state: Scrub, all_nodes: bool, page: Dialogs) -> AnyView {
    let Scrub { last, running, index_verification_percent } = state;
    let is_waiting = running.is_some() && index_verification_percent.is_some();
    let found = |pass: ScrubPass| text::scrub_found(format::count(pass.damaged));
    let running = running.map(|pass| {
        let request = Question::of(&(), &CancelScrub { all_nodes });
        let stop =
            page.session.may::<CancelScrub>().then(|| page.send_action(text::stop(), request));
        if is_waiting {
            return parts::note(Mood::Plain, text::scrub_waiting(), ().into_any(), stop.into_any());
        }
        progress(text::scrubbing(), (pass.done, pass.expected), found(pass), stop.into_any())
    });
    let mood = if last.is_some_and(|pass| pass.damaged > 0) { Mood::Warning } else { Mood::Plain };
    let what = last.map_or_else(text::not_scrubbed, |pass| {
        text::scrubbed(format::ago(browser::now(), pass.began))
    });
    let request = Question::of(&(), &BeginScrub { all_nodes });
    let may_begin = running.is_none() && page.session.may::<BeginScrub>();
    let begin = may_begin.then(|| page.send_action(text::scrub_now(), request));
    (running, parts::note(mood, what, last.map(found).into_any(), begin.into_any())).into_any()
}
