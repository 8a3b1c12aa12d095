//! The figures. One that could not be read says so; it is never shown as zero.

use coffer_mgmt_api::{BucketSize, Drive, Forecast, Metrics, Period, Stored, Traffic};
use coffer_types::Timestamp;
use leptos::prelude::*;

use crate::icon;
use crate::pages::{buckets, metrics};
use crate::parts::{self, Cursor};
use crate::plot::Axis;
use crate::session::Session;
use crate::{address, browser, format, text};

/// The traffic of the last hour, or of the time for which there are figures.
pub(super) struct Recent {
    axis: Axis,
    periods: Vec<Period>,
}

impl Recent {
    pub(super) fn of(Metrics { until, periods, .. }: Metrics) -> Self {
        let from = periods.first().map_or(until, |period| period.began);
        Self { axis: Axis::between(from, until), periods }
    }
}

pub(super) fn throughput(recent: Option<Recent>, cursor: Cursor) -> AnyView {
    match recent {
        Some(Recent { axis, periods }) => {
            metrics::THROUGHPUT.view("c7", axis, periods.into(), cursor)
        }
        None => parts::card("c7", text::throughput(), ().into_any(), unknown()),
    }
}

/// How full the drive is, and when it will be full.
pub(super) fn capacity(drive: Option<Drive>) -> AnyView {
    let Some(Drive { total, available, stored, overhead, usable, full }) = drive else {
        return parts::card("c5", text::capacity(), ().into_any(), unknown());
    };
    let beside_objects = total.saturating_sub(available).saturating_sub(stored);
    // Sparse or compressed files take less than their length.
    let overhead = overhead.min(beside_objects);
    let others = beside_objects - overhead;
    let used = format::share(total.saturating_sub(available), total, 100);
    let forecast = match full {
        Forecast::Unknown => text::no_forecast(),
        Forecast::NotSoon => text::not_soon(),
        Forecast::Within { days } => format::forecast(days),
    };
    let (figure, unit) = format::size(usable);
    let [ours, rest] = [stored + overhead, others].map(|bytes| format::share(bytes, total, 1_000));
    let inside = view! {
        <div class="in">
            <p class="fig"><span data-server="">{figure}" "{unit}</span>" "
                <small>{text::usable_free()}</small></p>
            {parts::meter(text::percent_used(used), ours, rest)}
            <p class="legend">
                {parts::swatch("s1", text::store_takes(format::bytes(stored), format::bytes(overhead)))}
                {parts::swatch("other", text::others_take(format::bytes(others)))}
                {parts::swatch("free", text::free(format::bytes(available)))}
            </p>
            <p class="sub usable">{text::raw_capacity(format::bytes(total))}</p>
        </div>
    };
    let beside = view! { <span class="sub">{forecast}</span> };
    parts::card("c5", text::capacity(), beside.into_any(), inside.into_any())
}

/// How many requests there are.
pub(super) fn requests(traffic: Traffic, recent: Option<&Recent>) -> AnyView {
    let Traffic { seconds, requests, failed, .. } = traffic;
    let inside = view! {
        <div class="in">
            <p class="fig"><span data-server="">{format::rate(requests, seconds)}</span>" "
                <small>{text::per_second()}</small></p>
            {recent.map(|it| metrics::REQUESTS.sparkline(it.axis, &it.periods))}
            <p class="sub">{text::failed_of(format::count(failed), format::count(requests), seconds)}</p>
        </div>
    };
    parts::card("c3", text::requests(), ().into_any(), inside.into_any())
}

/// How long answers take.
pub(super) fn answer_time(traffic: Traffic, recent: Option<&Recent>) -> AnyView {
    let figure = traffic.p99_micros.map(format::brief);
    let why = if figure.is_some() { text::p99_why() } else { text::no_requests() };
    let (figure, unit) = figure.unwrap_or_else(|| ("–".to_owned(), ""));
    let inside = view! {
        <div class="in">
            <p class="fig" data-server="">{figure}" "<small>{unit}</small></p>
            {recent.map(|it| metrics::LATENCY.sparkline(it.axis, &it.periods))}
            <p class="sub">{why}</p>
        </div>
    };
    parts::card("c4", text::answer_time(), ().into_any(), inside.into_any())
}

/// The largest buckets, or how to create the first one.
pub(super) fn largest(stored: Option<&Stored>) -> AnyView {
    let inside = match stored.map(|stored| stored.largest.as_slice()) {
        None => unknown(),
        Some([]) => view! {
            <div class="empty">
                <p>{text::no_buckets()}</p>
                {parts::link_button("btn", text::new_bucket(), address::of_new(buckets::PATH))}
            </div>
        }
        .into_any(),
        Some(buckets) => table(buckets),
    };
    parts::card("c5", text::largest_buckets(), ().into_any(), inside)
}

fn table(buckets: &[BucketSize]) -> AnyView {
    let rows = buckets.iter().map(|BucketSize { name, objects, bytes }| {
        parts::row(vec![
            parts::named(buckets::path_of(name), icon::BUCKET, name.to_string(), ().into_any()),
            parts::datum("r dim", format::count(*objects)),
            parts::datum("r", format::bytes(*bytes)),
        ])
    });
    let columns = vec![("", text::name()), ("r", text::objects()), ("r", text::size())];
    parts::table(columns, rows.collect())
}

/// What is stored in all, and where.
pub(super) fn store(
    stored: Option<&Stored>,
    backup: Option<Timestamp>,
    scrubbed: Option<Timestamp>,
) -> AnyView {
    let place = Session::get().me.with_untracked(|me| me.as_ref().map(|me| me.server.clone()));
    let mut facts = Vec::new();
    if let Some(stored) = stored {
        facts.push((text::buckets(), format::count(stored.buckets)));
        facts.push((text::objects(), format::count(stored.objects)));
        facts.push((text::all_versions(), format::bytes(stored.bytes)));
        if stored.compression_saved_bytes > 0 {
            facts.push((text::compression_saved(), format::bytes(stored.compression_saved_bytes)));
        }
    }
    for (what, then) in [(text::last_backup(), backup), (text::last_scrub(), scrubbed)] {
        facts.push((what, then.map_or_else(text::never, |then| format::ago(browser::now(), then))));
    }
    if let Some(place) = place {
        facts.push((text::address(), place.s3));
        facts.push((text::region(), place.region));
        facts.push((text::version(), place.version));
    }
    parts::card(
        "c12",
        text::this_store(),
        ().into_any(),
        parts::within("in two-columns", parts::facts(facts)),
    )
}

fn unknown() -> AnyView {
    parts::nothing(text::unknown())
}
