//! S3 requests over time: charts with one cursor, or the same figures as a table.

use std::sync::Arc;

use coffer_mgmt_api::{ListMetrics, Metrics, Period, TimeRange};
use leptos::prelude::*;

use crate::address::Address;
use crate::parts::{self, Chart, Series, Unit};
use crate::plot::{Axis, SIDE};
use crate::{browser, live, text};

/// The path of this page; `/metrics` is that of Prometheus.
pub(crate) const PATH: &str = "/traffic";
/// Rows on one page of the table.
const ROWS: usize = 200;

static CHARTS: [Chart; 4] = [
    Chart {
        title: text::requests,
        unit: Unit::Count,
        series: &[Series(text::requests, |it| Some(it.requests))],
    },
    Chart {
        title: text::errors,
        unit: Unit::Count,
        series: &[
            Series(text::client_errors, |it| Some(it.client_errors)),
            Series(text::server_errors, |it| Some(it.server_errors)),
        ],
    },
    Chart {
        title: text::throughput,
        unit: Unit::Bytes,
        series: &[
            Series(text::sent, |it| Some(it.sent)),
            Series(text::received, |it| Some(it.received)),
        ],
    },
    Chart {
        title: text::latency,
        unit: Unit::Time,
        series: &[Series(text::p50, |it| it.p50_micros), Series(text::p99, |it| it.p99_micros)],
    },
];

/// The page.
pub(crate) fn page() -> AnyView {
    let address = Address::get();
    let range = move || match address.value("range").as_deref() {
        Some("day") => TimeRange::Day,
        Some("month") => TimeRange::Month,
        _ => TimeRange::Hour,
    };
    let live = live::follow(move || {
        ((), ListMetrics { range: range(), operation: address.value("operation") })
    });
    // As one text, which stays while other figures load, so that the list keeps the focus.
    let known = Memo::new(move |earlier: Option<&String>| {
        let known = live.value.with(|it| it.as_ref().map(|it| it.operations.join(" ")));
        known.or(earlier.cloned()).unwrap_or_default()
    });
    let operations = move || operations(&known.get(), untrack(|| address.value("operation")));
    let ranges = vec![
        (String::new(), text::last_hour()),
        ("day".into(), text::last_day()),
        ("month".into(), text::last_month()),
    ];
    let views = vec![(String::new(), text::charts()), ("table".into(), text::table())];
    let cursor = newest();
    let shown = move |metrics: Metrics| match address.value("view") {
        _ if metrics.periods.is_empty() => parts::nothing(text::no_periods()),
        Some(_) => table(&metrics.periods, address),
        None => charts(metrics, range(), cursor),
    };
    view! {
        {parts::head(text::metrics(), text::metrics_why(), parts::age(live))}
        <div class="filters">
            {parts::filter_among("range", text::range(), ranges)}
            {parts::anew(operations)}
            {parts::filter_among("view", text::show_as(), views)}
        </div>
        {parts::loaded(live, shown)}
    }
    .into_any()
}

/// A cursor at the newest period.
pub(crate) fn newest() -> RwSignal<u32> {
    RwSignal::new(SIDE.try_into().unwrap_or(0))
}

/// The choice of an operation. The chosen one is offered even if it does not occur.
fn operations(known: &str, chosen: Option<String>) -> AnyView {
    let names = known.split_terminator(' ').map(str::to_owned);
    let missing = chosen.filter(|chosen| names.clone().all(|name| name != *chosen));
    let mut options = vec![(String::new(), text::all())];
    options.extend(names.chain(missing).map(|name| (name.clone(), name)));
    parts::filter_among("operation", text::operation(), options)
}

/// All charts, and the slider that moves their cursor without a mouse.
pub(crate) fn charts(metrics: Metrics, range: TimeRange, cursor: RwSignal<u32>) -> AnyView {
    let axis = Axis::ending(metrics.until, range.seconds());
    let periods: Arc<[Period]> = metrics.periods.into();
    let charts: Vec<_> =
        CHARTS.iter().map(|it| it.view(axis, Arc::clone(&periods), cursor)).collect();
    let time = move || {
        let x = cursor.get().into();
        match axis.at(&periods, x) {
            Some(period) => text::period(period.seconds, browser::local(period.began)),
            None => text::not_measured(browser::local(axis.time(x))),
        }
    };
    let slide = move |event| cursor.set(event_target_value(&event).parse().unwrap_or(0));
    let step = if range == TimeRange::Hour { "25" } else { "2" };
    view! {
        <div class="grid">
            <label class="c12 cursor">
                <span class="sub">{time}</span>
                <input type="range" max=SIDE.to_string() step=step
                    prop:value=move || cursor.get().to_string() on:input=slide />
            </label>
            {charts}
        </div>
    }
    .into_any()
}

/// A page of periods, the newest first.
fn table(periods: &[Period], address: Address) -> AnyView {
    let after = address.value("after").and_then(|it| it.parse().ok()).unwrap_or(u64::MAX);
    let older = &periods[..periods.partition_point(|period| period.began.as_millis() < after)];
    let page = &older[older.len().saturating_sub(ROWS)..];
    let series = || CHARTS.iter().flat_map(|chart| chart.series.iter().map(|it| (chart.unit, it)));
    let mut columns = vec![("", text::since()), ("r", text::seconds())];
    columns.extend(series().map(|(_, Series(name, _))| ("r", name())));
    let rows = page.iter().rev().map(|period| {
        let began = parts::datum("dim", browser::local(period.began));
        let mut cells = vec![began, parts::datum("r dim", period.seconds.to_string())];
        cells.extend(series().map(|(unit, Series(_, figure))| {
            parts::datum("r", figure(period).map_or_else(|| "–".to_owned(), |it| unit.figure(it)))
        }));
        parts::row(cells)
    });
    let next = page.first().filter(|_| older.len() > ROWS);
    let next = next.map(|last| address.with("after", &last.began.as_millis().to_string()));
    let table = parts::table(columns, rows.collect());
    view! { <section class="card">{table}{next.map(parts::next_page)}</section> }.into_any()
}
