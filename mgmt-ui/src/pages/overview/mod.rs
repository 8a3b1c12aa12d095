//! The state of the server: a sentence, the figures that prove it, and what needs a person.

mod alert_card;
mod cards;
mod checklist;

use coffer_mgmt_api::{
    Alert, AlertKind, GetOverview, ListMetrics, ListNodes, Metrics, Nodes, Overview, State,
};
use leptos::prelude::*;

use super::{alerts, metrics, storage};
use crate::parts::{self, Cursor, Mood};
use crate::session::Session;
use crate::{address, browser, format, live, text};

/// What the page shows besides the overview itself.
#[derive(Clone, Copy)]
pub(crate) struct Sources {
    traffic: RwSignal<Option<Metrics>>,
    nodes: RwSignal<Option<Nodes>>,
    checklist: RwSignal<Option<checklist::Progress>>,
    help: alerts::Help,
    pub(crate) cursor: Cursor,
}

impl Sources {
    pub(crate) fn new(traffic: RwSignal<Option<Metrics>>, nodes: RwSignal<Option<Nodes>>) -> Self {
        let go = address::navigator();
        let cursor = Cursor::new(Callback::new(move |axis| {
            go(&address::to(metrics::PATH, &[("zoom", &metrics::zoom_parameter(axis))]), false);
        }));
        Self { traffic, nodes, checklist: RwSignal::new(None), help: RwSignal::new(None), cursor }
    }
}

/// The page.
pub(crate) fn page() -> AnyView {
    let live = live::watch::<GetOverview>();
    let traffic = Session::get().may::<ListMetrics>().then(|| live::watch::<ListMetrics>().value);
    let nodes = live::follow(|| ((), ListNodes { details: true })).value;
    let sources @ Sources { help, .. } = Sources {
        checklist: checklist::load(),
        ..Sources::new(traffic.unwrap_or_default(), nodes)
    };
    let is_old = Memo::new(move |_| live.failed.with(Option::is_some));
    let age = move || is_old.get().then(|| parts::age(live));
    view! {
        {parts::loaded(live, move |overview| view(overview, age(), sources))}
        {parts::anew(move || help.get().map(|alert| alerts::explain(&alert, help)))}
    }
    .into_any()
}

/// The page with its figures. They have an `age` if there are no newer ones.
pub(crate) fn view(overview: Overview, age: Option<AnyView>, sources: Sources) -> AnyView {
    let recent = sources.traffic.get().map(cards::Recent::of);
    let alerts = overview.alerts.clone();
    let (sentence, mood, label) = match age {
        Some(_) => (text::state_unknown(), Mood::Warning, text::no_news()),
        None => state(overview.state, &alerts),
    };
    let load = storage::Load::of(&overview);
    let Overview { began, start, drive, traffic, stored, backup, scrubbed, site, .. } = overview;
    let up = browser::now().as_millis().saturating_sub(began.as_millis());
    let start = start.map(|start| text::last_start(format::count(start.milliseconds)));
    let site = site.map(|site| text::site_summary(site.this.role_text(), &site.other_url));
    view! {
        <div class="head">
            <div class="grow">
                <h1>{sentence}</h1>
                <p class="sub">
                    {text::up(format::lasting(up))}{start.map(|start| (" · ", start))}
                    {site.map(|site| (" · ", site))}
                </p>
            </div>
            {age}
            {parts::badge(mood, label)}
        </div>
        <div class="grid">
            {cards::capacity(drive)}
            {cards::requests(traffic, recent.as_ref())}
            {cards::answer_time(traffic, recent.as_ref())}
            {alert_card::card(&alerts, load, sources)}
            {parts::anew(move || checklist::card(sources.checklist))}
            {cards::throughput(recent, sources.cursor)}
            {cards::largest(stored.as_ref())}
            {cards::store(stored.as_ref(), backup, scrubbed)}
        </div>
    }
    .into_any()
}

/// The sentence on top, and the word beside it.
fn state(state: State, alerts: &[Alert]) -> (String, Mood, String) {
    let has = |kind| alerts.iter().any(|alert| alert.known_kind() == Some(kind));
    // A hint about the storage must not hide that something else has failed.
    let has_failure = alerts.iter().any(Alert::is_failure);
    let is_storage = |it: &Alert| storage::is_about_storage(it) && it.is_failure() == has_failure;
    match state {
        State::Serving if alerts.iter().any(is_storage) => {
            (text::check_storage(), Mood::Warning, text::server_online())
        }
        State::Serving if has_failure => {
            (text::alerts_attention(), Mood::Warning, text::server_online())
        }
        State::Serving => (text::all_is_well(), Mood::Good, text::server_online()),
        State::Degraded => {
            let causes: [(_, fn() -> String); _] = [
                (AlertKind::WritesRefused, text::some_writes_fail),
                (AlertKind::Damaged, text::something_is_damaged),
                (AlertKind::Nodes, text::cluster_degraded),
                (AlertKind::Drives, text::redundancy_degraded),
                (AlertKind::Certificate, text::certificate_alert),
                (AlertKind::AuditFile, text::audit_file_behind),
                (AlertKind::Job, text::alerts_job_degraded),
            ];
            let cause = causes.into_iter().find(|(kind, _)| has(*kind));
            (cause.map_or_else(text::degraded, |(_, text)| text()), Mood::Warning, text::degraded())
        }
        // A failed store always says why it rejects writes. This is a node without its cluster.
        State::Failed if !has(AlertKind::WritesRefused) => {
            (text::node_unavailable(), Mood::Bad, text::failed())
        }
        State::Failed => (text::nothing_is_written(), Mood::Bad, text::failed()),
        State::Stopping => (text::it_is_stopping(), Mood::Plain, text::stopping()),
    }
}
