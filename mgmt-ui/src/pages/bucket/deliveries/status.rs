//! The state of a destination: its card on the bucket's page.

use coffer_mgmt_api::{DeliveryStatus, DestinationTest, FoldedAttempt, ReplicationFailure};
use leptos::prelude::*;

use crate::pages::deliveries::{destination, detail, repeated, status_badge};
use crate::parts::{self, Mood};
use crate::{browser, format, text};

fn lag(seconds: u64) -> String {
    if seconds < 60 { text::delivery_seconds(seconds) } else { format::lasting(seconds * 1_000) }
}

pub(super) fn card(status: &DeliveryStatus, buttons: Vec<AnyView>) -> AnyView {
    card_with(status, buttons, ().into_any())
}

/// A card with a further section above the last deliveries.
pub(super) fn card_with(
    status: &DeliveryStatus,
    buttons: Vec<AnyView>,
    section: AnyView,
) -> AnyView {
    let error = status.error.as_ref().map(|error| {
        let times = status.failing.and_then(|it| repeated(it.count, it.since));
        let why = times.map_or_else(|| error.clone(), |times| format!("{error} ({times})"));
        note(Mood::Bad, text::delivery_error(), &why)
    });
    let warnings =
        status.warnings.iter().map(|it| note(Mood::Warning, text::delivery_warning(), it));
    let inside = vec![
        parts::within("in", figures(status)),
        error.into_any(),
        open_steps(status),
        warnings.collect::<Vec<_>>().into_any(),
        status.last_test.as_ref().map(last_test).into_any(),
        (!status.failures.is_empty()).then(|| failures(&status.failures)).into_any(),
        (!status.left_out_keys.is_empty()).then(|| left_out(&status.left_out_keys)).into_any(),
        section,
        (!status.folded.is_empty()).then(|| attempts(&status.folded)).into_any(),
    ];
    let beside = vec![status_badge(status), parts::within("row", buttons.into_any())];
    parts::card("", text::delivery_to(destination(status)), beside.into_any(), inside.into_any())
}

/// What only an operator can resolve.
fn open_steps(status: &DeliveryStatus) -> AnyView {
    let restored = status.restored_from.filter(|_| status.paused_by_restore).map(browser::local);
    let all = [
        restored.map(|time| (text::replicate_restored(), text::replicate_restored_help(time))),
        (status.left_out > 0)
            .then(|| (text::replicate_left_out(), text::replicate_left_out_help())),
        status
            .has_unchecked_rule
            .then(|| (text::replicate_unchecked(), text::replicate_unchecked_help())),
    ];
    let show = |(title, help): (String, String)| {
        parts::note(Mood::Warning, title, help.into_any(), ().into_any())
    };
    all.into_iter().flatten().map(show).collect::<Vec<_>>().into_any()
}

fn left_out(keys: &[String]) -> AnyView {
    let row = |key: &String| parts::row(vec![parts::datum("wrap", format::name(key))]);
    let table = parts::table(vec![("", text::panel_key())], keys.iter().map(row).collect());
    titled(text::replicate_left_out(), table)
}

fn note(mood: Mood, title: String, why: &str) -> AnyView {
    parts::note(mood, title, parts::data("", format::without_bidi(why).into_any()), ().into_any())
}

fn last_test(test: &DestinationTest) -> AnyView {
    let (time, response) =
        (browser::local(test.time), test.response.as_deref().unwrap_or_default());
    match &test.error {
        Some(error) => note(Mood::Warning, text::delivery_test_failed(time), error),
        None => note(Mood::Good, text::delivery_test_passed(time), response),
    }
}

fn figures(status: &DeliveryStatus) -> AnyView {
    let count = |label, number| parts::figure(label, format::count(number), String::new());
    let limit = text::delivery_limit(format::count(status.backlog_limit));
    let mut figures = vec![
        parts::figure(text::delivery_lag(), lag(status.lag_seconds), String::new()),
        parts::figure(text::delivery_backlog(), format::count(status.backlog), limit),
        match status.to_bucket {
            Some(_) => count(text::delivery_failed_keys(), status.failed),
            None => count(text::delivery_lost(), status.lost),
        },
    ];
    figures
        .extend((status.left_out > 0).then(|| count(text::replicate_left_out(), status.left_out)));
    figures
        .extend((status.rejected > 0).then(|| count(text::delivery_rejected(), status.rejected)));
    figures.extend(status.concurrency.map(|it| count(text::delivery_concurrency(), it.into())));
    figures.extend(status.scanned_keys.map(|keys| count(text::delivery_scanned(), keys)));
    figures.extend(status.retry_at.map(browser::local).map(|local| {
        let (date, time) = local.split_once(' ').unwrap_or_default();
        parts::figure(text::delivery_next_retry(), time.to_owned(), date.to_owned())
    }));
    parts::figures(figures)
}

fn failures(all: &[ReplicationFailure]) -> AnyView {
    let row = |it: &ReplicationFailure| {
        parts::row(vec![
            parts::datum("wrap", format::name(&it.key)),
            parts::datum("wrap", it.error.clone()),
        ])
    };
    let columns = vec![("", text::panel_key()), ("", text::trace_error())];
    titled(text::delivery_failed_keys(), parts::table(columns, all.iter().map(row).collect()))
}

fn attempts(all: &[FoldedAttempt]) -> AnyView {
    let row = |FoldedAttempt { last: it, count, since }: &FoldedAttempt| {
        let result = if it.succeeded {
            parts::badge(Mood::Good, text::delivery_delivered())
        } else {
            parts::badge(Mood::Bad, text::failed())
        };
        let times = repeated(*count, *since).map(|times| detail(&times)).into_any();
        parts::row(vec![
            parts::cell("", vec![result, times, parts::narrow(browser::local(it.time))].into_any()),
            parts::datum("wide", browser::local(it.time)),
            parts::datum("wide", it.event.clone()),
            parts::datum("wrap", format::name(&it.key)),
            parts::datum("wrap", it.response.clone()),
        ])
    };
    let columns = vec![
        ("", text::state()),
        ("wide", text::time()),
        ("wide", text::delivery_event()),
        ("", text::panel_key()),
        ("", text::delivery_response()),
    ];
    titled(text::delivery_recent(), parts::table(columns, all.iter().map(row).collect()))
}

pub(super) fn titled(title: String, table: AnyView) -> AnyView {
    view! { <h3>{title}</h3>{table} }.into_any()
}
