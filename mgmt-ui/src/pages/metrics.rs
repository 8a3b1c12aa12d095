//! Requests and resources over time: charts with one cursor, or the same figures as a table.

use std::sync::Arc;

use coffer_mgmt_api::{ListMetrics, Metrics, Period, TimeRange};
use coffer_types::Timestamp;
use leptos::prelude::*;

use crate::address::{self, Address};
use crate::live::Live;
use crate::parts::Mood;
use crate::parts::{self, Chart, Cursor, Series, Unit};
use crate::plot::{Axis, SIDE};
use crate::{browser, format, live, text};

/// The path of this page; `/metrics` is that of Prometheus.
pub(crate) const PATH: &str = "/traffic";
/// Rows on one page of the table.
const ROWS: usize = 200;

pub(super) const REQUESTS: Chart = Chart {
    title: text::requests,
    unit: Unit::Count,
    series: &[Series(text::requests, |it| Some(it.requests))],
};
pub(super) const THROUGHPUT: Chart = Chart {
    title: text::throughput,
    unit: Unit::Bytes,
    series: &[
        Series(text::sent, |it| Some(it.sent)),
        Series(text::received, |it| Some(it.received)),
    ],
};
pub(super) const LATENCY: Chart = Chart {
    title: text::latency,
    unit: Unit::Time,
    series: &[Series(text::p99, |it| it.p99_micros), Series(text::p50, |it| it.p50_micros)],
};

static CHARTS: [Chart; 8] = [
    REQUESTS,
    Chart {
        title: text::errors,
        unit: Unit::Count,
        series: &[
            Series(text::client_errors, |it| Some(it.client_errors)),
            Series(text::server_errors, |it| Some(it.server_errors)),
        ],
    },
    THROUGHPUT,
    LATENCY,
    Chart {
        title: text::cpu_chart,
        unit: Unit::Cpu,
        series: &[Series(text::cpu, |it| it.cpu_millis)],
    },
    Chart {
        title: text::memory_chart,
        unit: Unit::Size,
        series: &[Series(text::memory, |it| it.memory)],
    },
    Chart {
        title: text::disk_chart,
        unit: Unit::Bytes,
        series: &[
            Series(text::disk_written, |it| it.disk_written),
            Series(text::disk_read, |it| it.disk_read),
        ],
    },
    Chart {
        title: text::used_chart,
        unit: Unit::Size,
        series: &[Series(text::drive_holds, |it| it.stored)],
    },
];

/// The page.
pub(crate) fn page() -> AnyView {
    let (address, go) = (Address::get(), address::navigator());
    let range = move || match address.value("range").as_deref() {
        Some("day") => TimeRange::Day,
        Some("month") => TimeRange::Month,
        _ => TimeRange::Hour,
    };
    let live = live::follow(move || {
        let [operation, bucket, node] = ["operation", "bucket", "node"].map(|it| address.value(it));
        let operation = operation.filter(|_| bucket.is_none());
        ((), ListMetrics { range: range(), operation, bucket, node })
    });
    let ranges = vec![
        (String::new(), text::last_hour()),
        ("day".into(), text::last_day()),
        ("month".into(), text::last_month()),
    ];
    let views = vec![(String::new(), text::charts()), ("table".into(), text::table())];
    let cursor = Cursor::new(Callback::new(move |axis| {
        go(&untrack(|| address.with("zoom", &zoom_parameter(axis))), true);
    }));
    let shown = move |Metrics { until, missing_nodes, mut periods, .. }| {
        let axis = zoomed(address).unwrap_or_else(|| Axis::ending(until, range().seconds()));
        periods.retain(|period| axis.shows(period));
        let content = match address.value("view") {
            _ if periods.is_empty() => vec![parts::nothing(text::no_periods())],
            Some(_) => vec![totals(&periods), table(&periods, address)],
            None => vec![totals(&periods), charts(axis, periods, cursor)],
        };
        (missing_nodes_alert(&missing_nodes), content).into_any()
    };
    // The server does not count operations by bucket.
    let has_bucket = Memo::new(move |_| address.value("bucket").is_some());
    let operations = move || {
        (!has_bucket.get())
            .then(|| name_filter("operation", text::operation, live, |it| &it.operations))
    };
    let reset = move || {
        zoomed(address)
            .map(|_| parts::link_button("btn", text::reset_zoom(), address.with("zoom", "")))
    };
    view! {
        {parts::head(text::metrics(), text::metrics_why(), vec![parts::age(live), parts::anew(reset)].into_any())}
        <div class="filters">
            {parts::filter_among("range", text::range(), ranges)}
            {name_filter("node", text::node, live, |it| &it.nodes)}
            {name_filter("bucket", text::bucket, live, |it| &it.buckets)}
            {parts::anew(operations)}
            {parts::filter_among("view", text::show_as(), views)}
        </div>
        {parts::loaded(live, shown)}
    }
    .into_any()
}

/// The value of the parameter `zoom`: both ends of the axis, in seconds.
pub(super) fn zoom_parameter(axis: Axis) -> String {
    format!("{}-{}", axis.time(0).as_secs(), axis.time(SIDE).as_secs())
}

fn zoomed(address: Address) -> Option<Axis> {
    let time =
        |text: &str| Some(Timestamp::from_millis(u64::from(text.parse::<u32>().ok()?) * 1_000));
    let zoom = address.value("zoom")?;
    let (from, until) = zoom.split_once('-')?;
    Some(Axis::between(time(from)?, time(until)?))
}

/// The choice of one of the names in the figures. The chosen one is offered even if it does not occur.
fn name_filter(
    parameter: &'static str,
    label: fn() -> String,
    live: Live<Metrics>,
    names: fn(&Metrics) -> &Vec<String>,
) -> AnyView {
    let address = Address::get();
    // The names stay while other figures load, so that the list keeps the focus.
    let known = Memo::new(move |earlier: Option<&Vec<String>>| {
        live.value.with(|it| it.as_ref().map(names).or(earlier).cloned().unwrap_or_default())
    });
    parts::anew(move || {
        let mut names = known.get();
        names.extend(untrack(|| address.value(parameter)).filter(|it| !names.contains(it)));
        let mut options = vec![(String::new(), text::all())];
        options.extend(names.into_iter().map(|name| (name.clone(), name)));
        (options.len() > 1).then(|| parts::filter_among(parameter, label(), options))
    })
}

/// Says which nodes the figures of a page lack, if any.
pub(super) fn missing_nodes_alert(nodes: &[String]) -> Option<AnyView> {
    let names = (!nodes.is_empty()).then(|| parts::words(&nodes.join(", ")))?;
    Some(parts::within(
        "card",
        parts::note(Mood::Warning, text::nodes_missing(), names, ().into_any()),
    ))
}

fn totals(periods: &[Period]) -> AnyView {
    let sum = |of: fn(&Period) -> u64| periods.iter().map(of).fold(0, u64::saturating_add);
    let total = |label, value: String| parts::figure(label, value, String::new());
    parts::figures(vec![
        total(text::requests(), format::count(sum(|it| it.requests))),
        total(text::server_errors_total(), format::count(sum(|it| it.server_errors))),
        total(text::sent(), format::bytes(sum(|it| it.sent))),
        total(text::received(), format::bytes(sum(|it| it.received))),
    ])
}

/// All charts, and the slider that moves their cursor without a mouse.
pub(crate) fn charts(axis: Axis, periods: Vec<Period>, cursor: Cursor) -> AnyView {
    let periods: Arc<[Period]> = periods.into();
    let charts: Vec<_> =
        CHARTS.iter().map(|it| it.view("c6", axis, Arc::clone(&periods), cursor)).collect();
    let position = cursor.position;
    let time = move || match axis.at(&periods, position.get()) {
        Some(period) => text::period(period.seconds, browser::local(period.began)),
        None => text::not_measured(browser::local(axis.time(position.get()))),
    };
    let slide = move |event| position.set(event_target_value(&event).parse().unwrap_or(0));
    view! {
        <div class="grid">
            <label class="c12 cursor">
                <span class="sub">{time}</span>
                <input type="range" max=SIDE.to_string() step="25"
                    prop:value=move || position.get().to_string() on:input=slide />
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
