//! The proxy check, the speed test and the support bundle.

mod steps;

use coffer_mgmt_api::{Check, CheckStatus, RunSpeedTest, Speed};
use leptos::prelude::*;
use leptos::task::spawn_local;

use super::controls::{button_for, disabled_button};
use crate::parts::{self, Mood, Sending};
use crate::{format, text};

/// Its address.
pub(crate) const PATH: &str = "/help";

/// The page.
pub(crate) fn page() -> AnyView {
    spawn_local(steps::delete_leftovers());
    let checks = RwSignal::new(Vec::new());
    let speeds = RwSignal::new(Vec::new());
    let check = move |sending: Sending| {
        checks.set(Vec::new());
        sending.send(steps::check_proxy(), Vec::new(), move |found| checks.set(found));
    };
    let measure = move |sending: Sending| sending.send(steps::measure(speeds), Vec::new(), drop);
    let save = move |sending: Sending| {
        let bundle = steps::save_bundle(checks.get_untracked(), speeds.get_untracked());
        sending.send(bundle, Vec::new(), drop);
    };
    vec![
        parts::head(text::diagnostics(), text::diagnostics_why(), ().into_any()),
        tool(
            text::proxy_check(),
            text::proxy_check_why(),
            text::check_proxy,
            Callback::new(check),
            parts::anew(move || check_table(checks.get())),
        ),
        tool(
            text::speed_test(),
            text::speed_test_why(),
            text::run_speed_test,
            Callback::new(measure),
            parts::anew(move || speed_table(speeds.get())),
        ),
        tool(
            text::support_bundle(),
            text::support_bundle_why(),
            text::download_bundle,
            Callback::new(save),
            ().into_any(),
        ),
    ]
    .into_any()
}

fn tool(
    title: String,
    about: String,
    label: fn() -> String,
    run: Callback<Sending>,
    results: AnyView,
) -> AnyView {
    let sending = Sending::new();
    let button = parts::anew(move || {
        if sending.works.get() {
            disabled_button("btn spacer", text::job_running(), String::new())
        } else {
            button_for::<RunSpeedTest>("btn spacer", label(), move || run.run(sending))
        }
    });
    let about = parts::within("in parts sub", (about, parts::alert(sending.failed)).into_any());
    parts::card("", title, button, vec![about, results].into_any())
}

fn check_table(mut checks: Vec<Check>) -> Option<AnyView> {
    checks.sort_by_key(|check| check.status as u8);
    let rows = checks.iter().map(|Check { name, status, detail }| {
        let badge = match status {
            CheckStatus::Failed => parts::badge(Mood::Bad, text::failed()),
            CheckStatus::Warning => parts::badge(Mood::Warning, text::check_warning()),
            CheckStatus::Passed => parts::badge(Mood::Good, text::check_passed()),
        };
        let finding =
            view! { <b data-server="">{name.clone()}</b><p class="sub">{parts::words(detail)}</p> };
        parts::row(vec![parts::cell("tight", badge), parts::cell("wrap", finding.into_any())])
    });
    let columns = vec![("", text::state()), ("", text::check_finding())];
    (!checks.is_empty()).then(|| parts::table(columns, rows.collect()))
}

fn speed_table(mut speeds: Vec<Speed>) -> Option<AnyView> {
    speeds.sort_by_key(|speed| speed.error.is_none());
    let rate = |rate: Option<u64>| rate.map(|rate| format::bytes(rate) + "/s").unwrap_or_default();
    let rows = speeds.iter().map(|speed| {
        let target = format::capitalized(&speed.target);
        let target = speed.node.as_ref().map_or(target.clone(), |node| text::does_to(node, target));
        let error =
            speed.error.as_ref().map(|error| parts::within("job-error", parts::words(error)));
        parts::row(vec![
            parts::cell("wrap", parts::data("", (target, error).into_any())),
            parts::datum("r", rate(speed.write)),
            parts::datum("r", rate(speed.read)),
            parts::datum("r wide", speed.latency_micros.map(format::latency).unwrap_or_default()),
        ])
    });
    let columns = vec![
        ("", text::target()),
        ("r", text::speed_write()),
        ("r", text::speed_read()),
        ("r wide", text::latency()),
    ];
    (!speeds.is_empty()).then(|| parts::table(columns, rows.collect()))
}
