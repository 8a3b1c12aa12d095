//! The requests of all nodes as they finish, and why any of them was denied.

use std::sync::Arc;
use std::time::Duration;

use coffer_mgmt_api::{Denial, Trace, TraceRequests, TracedRequest, TriedAccess};
use leptos::prelude::*;
use leptos::task::spawn_local;

use super::dialogs::Dialogs;
use super::metrics::missing_nodes_alert;
use crate::address::Address;
use crate::api::{self, Failed, Question};
use crate::location::{Expected, Location};
use crate::parts::{self, Mood};
use crate::{browser, format, policy, text};

/// Its address.
pub(crate) const PATH: &str = "/requests";
const ROWS_MAX: usize = 100;
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// What has arrived since the filter was set.
#[derive(Clone, Default, PartialEq)]
struct Tail {
    /// Newest first.
    requests: Vec<TracedRequest>,
    received: usize,
    errors: usize,
    dropped: u64,
    is_started: bool,
    /// Whether requests may be missing since the start.
    has_gap: bool,
    missing_nodes: Vec<String>,
}

impl Tail {
    fn add(&mut self, trace: Trace) {
        self.received += trace.requests.len();
        self.errors += trace.requests.iter().filter(|request| request.status >= 400).count();
        self.dropped += trace.dropped;
        self.has_gap |= self.is_started && trace.started;
        self.is_started = true;
        self.missing_nodes = trace.missing_nodes;
        self.requests.splice(..0, trace.requests.into_iter().rev().take(ROWS_MAX));
        self.requests.truncate(ROWS_MAX);
    }
}

/// The page.
pub(crate) fn page() -> AnyView {
    let page = Dialogs::new();
    let (is_paused, failed) = (RwSignal::new(false), page.sending.failed);
    let filter = filter_in_address();
    let tail = follow(filter, is_paused, failed);
    let pause = parts::anew(move || {
        let label = if is_paused.get() { text::trace_resume() } else { text::trace_pause() };
        parts::button("btn", label, move || is_paused.update(|paused| *paused = !*paused))
    });
    let mut statuses = vec![(String::new(), text::all()), ("errors".into(), text::errors())];
    statuses.extend(["2xx", "3xx", "4xx", "403", "404", "5xx"].map(|it| (it.into(), it.into())));
    let mut durations = vec![(String::new(), text::all())];
    durations
        .extend([10, 100, 1_000, 10_000].map(|it| (it.to_string(), format::latency(it * 1_000))));
    let filters = vec![
        parts::filter("bucket", "search", text::bucket()),
        parts::filter("prefix", "search", text::key_prefix()),
        parts::filter("user", "search", text::who()),
        parts::filter_among("status", text::state(), statuses),
        parts::filter_among("slower", text::slower_than(), durations),
    ];
    vec![
        parts::head(text::live_requests(), text::live_requests_why(), pause),
        parts::within("filters", filters.into_any()),
        parts::anew(move || filter.with(reading)),
        parts::anew(move || parts::warnings(&filter.with(TraceRequests::warnings))),
        parts::alert(failed),
        parts::anew(move || {
            tail.with(|tail| summary(tail, is_paused.get(), failed.with(Option::is_some)))
        }),
        parts::within("card", parts::anew(move || table(tail.get().requests, page))),
        page.outlet(),
    ]
    .into_any()
}

fn filter_in_address() -> Memo<TraceRequests> {
    let (address, watcher) = (Address::get(), browser::random());
    let trimmed = move |name: &str| address.value(name).map(|typed| typed.trim().to_owned());
    Memo::new(move |_| {
        let (bucket, prefix) = (trimmed("bucket"), trimmed("prefix"));
        let (bucket, prefix) = match location(bucket.as_deref(), prefix.as_deref()) {
            Some(Location { bucket, path }) => (Some(bucket.to_string()), Some(path)),
            None => (bucket, prefix),
        };
        TraceRequests {
            watcher,
            bucket,
            prefix: prefix.filter(|it| !it.is_empty()),
            user: trimmed("user"),
            status: address.value("status"),
            slower_than_millis: address.value("slower").and_then(|millis| millis.parse().ok()),
        }
    })
}

/// The place that the two filters name. Either accepts a pasted location. `None` for a prefix in all
/// buckets, and for what is no location: clients can request that too.
fn location(bucket: Option<&str>, prefix: Option<&str>) -> Option<Location> {
    let place = bucket.and_then(|typed| Location::parse(typed, None, Expected::Key).ok());
    let Some(prefix) = prefix else { return place };
    let within = place.map(|it| it.bucket);
    let is_located = within.is_some() || prefix.contains("://") || prefix.starts_with("arn:");
    Location::parse(prefix, within.as_ref(), Expected::Key).ok().filter(|_| is_located)
}

fn reading(filter: &TraceRequests) -> Option<AnyView> {
    let place = format!("s3://{}/{}", filter.bucket.as_ref()?, filter.prefix.as_ref()?);
    let place = view! { <code data-server="">{format::name(&place)}</code> };
    Some(parts::within("sub", (text::location_is(), " ", place).into_any()))
}

/// Polls with the filter, while the tab is visible and not paused.
fn follow(
    filter: Memo<TraceRequests>,
    is_paused: RwSignal<bool>,
    failed: RwSignal<Option<Failed>>,
) -> Memo<Tail> {
    let (tail, is_waiting) = (RwSignal::new(Tail::default()), StoredValue::new(false));
    let poll = move || {
        if is_waiting.get_value() || is_paused.get_untracked() || document().hidden() {
            return;
        }
        is_waiting.set_value(true);
        let sent = filter.get_untracked();
        spawn_local(async move {
            let response = api::poll(Question::of(&(), &sent), false, None).await;
            is_waiting.try_set_value(false);
            if filter.try_get_untracked() == Some(sent) {
                let trace =
                    response.and_then(|it| api::read::<TraceRequests>(&it.unwrap_or_default().0));
                if let Err(why) = &trace {
                    // The server hands each request over once, so a lost response is a gap.
                    tail.update(|tail| tail.has_gap = tail.is_started);
                    // A denied request would be denied, and audited, all day.
                    if matches!(why.status(), 401 | 403) {
                        is_paused.set(true);
                    }
                }
                failed.set(trace.map(|trace| tail.update(|tail| tail.add(trace))).err());
            }
        });
    };
    Effect::new(move |_| {
        filter.track();
        tail.set(Tail::default());
        poll();
    });
    if let Ok(timer) = set_interval_with_handle(poll, POLL_INTERVAL) {
        on_cleanup(move || timer.clear());
    }
    Memo::new(move |_| tail.get())
}

fn summary(tail: &Tail, is_paused: bool, has_failed: bool) -> AnyView {
    let state = if is_paused {
        parts::badge(Mood::Plain, text::paused())
    } else if has_failed {
        parts::badge(Mood::Bad, text::failed())
    } else if tail.is_started {
        parts::badge(Mood::Good, text::trace_recording())
    } else {
        parts::badge(Mood::Plain, text::trace_starting())
    };
    let gap = if tail.has_gap { text::trace_gap() } else { String::new() };
    let figures = parts::figures(vec![
        parts::figure(text::state(), state, gap),
        parts::figure(
            text::requests(),
            format::count(tail.received as u64),
            text::trace_rows(ROWS_MAX),
        ),
        parts::figure(text::errors(), format::count(tail.errors as u64), text::trace_errors_why()),
        parts::figure(
            text::trace_dropped(),
            format::count(tail.dropped),
            text::trace_dropped_why(),
        ),
    ]);
    (figures, missing_nodes_alert(&tail.missing_nodes)).into_any()
}

fn table(requests: Vec<TracedRequest>, page: Dialogs) -> AnyView {
    if requests.is_empty() {
        return parts::nothing(text::trace_empty());
    }
    let columns = vec![
        ("wide", text::time()),
        ("", text::state()),
        ("", text::trace_request()),
        ("wide", text::who()),
        ("r wider", text::size()),
        ("r wide", text::took()),
    ];
    parts::table(columns, requests.into_iter().map(|request| row(request, page)).collect())
}

fn row(request: TracedRequest, page: Dialogs) -> AnyView {
    let mood = match request.status {
        500.. => Mood::Bad,
        400.. => Mood::Warning,
        _ => Mood::Plain,
    };
    let operation = request.operation.as_ref().unwrap_or(&request.method).clone();
    let cause = request.denial.as_ref().map(explain).or_else(|| request.error.clone());
    let (title, facts) = (text::does_to(&operation, &request.request_id), facts(&request));
    let name = title.clone();
    let details = Arc::new(move || page.info(title.clone(), parts::facts(facts.clone())));
    let what = view! {
        <div data-server="">
            {page.opener(operation, name, details)}" "<code>{format::name(&request.path)}</code>
            <p class="sub">{cause}</p>
        </div>
    };
    let time = browser::local(request.time);
    parts::row(vec![
        parts::datum("dim wide", time.split(' ').next_back().unwrap_or_default().to_owned()),
        parts::cell("", parts::badge(mood, request.status.to_string())),
        parts::cell("wrap", what.into_any()),
        parts::datum("wide", request.user.or(request.account).unwrap_or_else(text::anonymous)),
        parts::datum("r wider", format::bytes(request.received + request.sent)),
        parts::datum("r wide", format::latency(request.micros)),
    ])
}

fn explain(Denial { action, reason, statement }: &Denial) -> String {
    let denied =
        TriedAccess { allowed: false, statement: statement.clone(), by_acl: false, reason: None };
    let cause =
        if statement.is_some() { policy::verdict(&denied) } else { format::sentence(reason) };
    text::does_to(action, cause)
}

fn facts(request: &TracedRequest) -> Vec<(String, String)> {
    let facts = [
        (text::time(), Some(browser::local(request.time))),
        (text::request(), Some(request.request_id.clone())),
        (text::trace_request(), Some(format!("{} {}", request.method, request.path))),
        (text::bucket(), request.bucket.clone()),
        (text::state(), Some(request.status.to_string())),
        (text::trace_error(), request.error.clone()),
        (text::refused(), request.denial.as_ref().map(explain)),
        (text::trace_account(), request.account.clone()),
        (text::who(), request.user.clone()),
        (text::access_key(), request.access_key.clone()),
        (text::audit_source_ip(), Some(request.client.clone())),
        (text::node(), request.node.clone()),
        (text::received(), Some(format::bytes(request.received))),
        (text::sent(), Some(format::bytes(request.sent))),
        (text::took(), Some(format::latency(request.micros))),
    ];
    facts.into_iter().filter_map(|(label, value)| Some((label, value?))).collect()
}
