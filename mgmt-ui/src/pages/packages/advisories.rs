//! The Advisories tab of a cache: their state, the affected releases with a preview of blocking, and the settings.

use coffer_mgmt_api::{
    ChangeAdvisories, GetAdvisories, GetRepositorySources, LOAD_ADVISORIES, Repository,
};
use coffer_package_types::{Advisory, AdvisoryReport, AdvisorySeverity, AffectedRelease};
use coffer_types::RepositoryName;
use leptos::prelude::*;

use super::scope::Scope;
use super::settings::{self, Form};
use super::{cache, cells, paths, repositories};
use crate::parts::{self, Input, Mood, Sending};
use crate::xhr::Put;
use crate::{browser, format, live, text};

/// A longer table makes the page slow. The command lists all.
const RELEASES_MAX: usize = 500;

pub(super) fn view(name: RepositoryName) -> AnyView {
    let (scope, current) = (Scope::new(name.clone()), repositories::current(name.clone()));
    let preview = RwSignal::new(0);
    let report = live::follow_on_demand(move || (scope.repository(), request(preview.get())));
    let has_feed =
        Memo::new(move |_| current.get().is_some_and(|it| !it.sources.advisory_feed.is_empty()));
    let state = parts::loaded(report, move |report| state(scope, &report, has_feed.get()));
    let file = parts::anew(move || (!has_feed.get()).then(|| file_card(scope)));
    let options = [text::advisory_saved_rules(), text::advisory_only_malware()]
        .into_iter()
        .chain(thresholds());
    let choice =
        parts::choose("advisory-preview", text::advisory_preview(), options.collect(), preview);
    let table =
        parts::anew(move || report.value.get().map(|it| releases(scope, &it, preview.get() > 0)));
    let inside = vec![parts::within("in form", choice), table].into_any();
    let affected = parts::card("long-table", text::advisory_affected(), ().into_any(), inside);
    let status =
        live::follow_on_demand(move || (scope.repository(), GetRepositorySources::default()));
    let private = parts::anew(move || {
        let is_allowed = status.value.get()?.allow_private_upstream;
        (!is_allowed).then(|| parts::within("row", cache::private_button(scope, false)))
    });
    scope.view(vec![state, file, affected, settings::form(name, &[rules]), private])
}

fn thresholds() -> [String; 4] {
    AdvisorySeverity::ALL.map(|it| text::advisory_from(it.as_str()))
}

/// The request for a position in the list of previews.
fn request(preview: usize) -> GetAdvisories {
    let severity = match preview {
        0 => return GetAdvisories::default(),
        1 => "off",
        _ => AdvisorySeverity::ALL[preview - 2].as_str(),
    };
    GetAdvisories { block_malware: Some(true), block_severity: Some(severity.to_owned()) }
}

fn state(scope: Scope, report: &AdvisoryReport, has_feed: bool) -> AnyView {
    let badge = match (&report.loaded, &report.problem) {
        (None, None) => parts::badge(Mood::Plain, text::advisory_none()),
        (None, Some(_)) => parts::badge(Mood::Bad, text::advisory_none()),
        (Some(_), Some(_)) => parts::badge(Mood::Bad, text::advisory_stale()),
        (Some(_), None) => parts::badge(Mood::Good, text::advisory_current()),
    };
    let mut facts = Vec::new();
    let mut warnings = Vec::from_iter(report.problem.clone().or(report.feed_error.clone()));
    if let Some(loaded) = &report.loaded {
        facts.push((text::advisories(), format::count(loaded.count)));
        facts.extend(
            (loaded.unrated > 0).then(|| (text::advisory_unrated(), format::count(loaded.unrated))),
        );
        facts.push((text::advisory_as_of(), browser::local(loaded.time)));
        facts.extend(loaded.newest.map(|it| (text::advisory_newest(), browser::local(it))));
        warnings.extend(
            loaded.first_skipped.as_ref().map(|it| text::advisory_skipped(loaded.skipped, it)),
        );
    }
    let (none, mut buttons) = (ChangeAdvisories::default, Vec::new());
    if has_feed {
        let request = scope.request(&ChangeAdvisories { refresh: true, ..none() });
        buttons.push(scope.send_button(text::advisory_refresh(), "", request));
    } else if report.loaded.is_some() {
        let request = scope.request(&ChangeAdvisories { clear: true, ..none() });
        buttons.push(scope.confirm_button(
            parts::flag("--clear", text::advisory_clear()),
            "",
            text::advisory_clear_effect(),
            request,
        ));
    }
    if !report.unacknowledged.is_empty() {
        let request = scope
            .request(&ChangeAdvisories { acknowledge: report.unacknowledged.clone(), ..none() });
        buttons.push(scope.send_button(text::advisory_acknowledge(), "", request));
    }
    let about = if facts.is_empty() {
        parts::within("sub", text::advisory_none_help().into_any())
    } else {
        parts::facts(facts)
    };
    let inside = vec![about, parts::warnings(&warnings), parts::within("row", buttons.into_any())];
    parts::card("", text::advisories(), badge, parts::within("in form", inside.into_any()))
}

fn file_card(scope: Scope) -> AnyView {
    let (sending, chosen) = (Sending::new(), StoredValue::new_local(None));
    let input = Input::new("advisory-file", text::advisory_file()).help(text::advisory_file_help());
    let field = parts::file_field(input, Box::new(move |file| chosen.set_value(file)));
    let submit = move |event: leptos::ev::SubmitEvent| {
        event.prevent_default();
        let Some(file) = chosen.get_value() else { return };
        let path = LOAD_ADVISORIES.path.replace("{repository}", scope.repository().as_str());
        let upload = async move { Put::open(&path, [])?.send(&file, Box::new(|_| ())).await };
        sending.send(upload, Vec::new(), move |_| scope.page.pulse.now());
    };
    let form = view! {
        <form class="in form" on:submit=submit>
            {field}
            {parts::alert(sending.failed)}
            <div class="row">{parts::submit(text::advisory_load(), sending.works)}</div>
        </form>
    };
    parts::card("form-width", text::advisory_from_file(), ().into_any(), form.into_any())
}

/// The rating, the ID and the summary of an advisory.
pub(super) fn line(advisory: &Advisory, is_new: bool) -> AnyView {
    let is_severe = advisory.severity >= Some(AdvisorySeverity::High);
    let line = vec![
        parts::badge(if is_severe { Mood::Bad } else { Mood::Plain }, advisory.rating().to_owned()),
        is_new.then(|| parts::badge(Mood::Warning, text::advisory_new())).into_any(),
        format::without_bidi(&format!("{} {}", advisory.id, advisory.summary)).into_any(),
    ];
    parts::data("row", line.into_any())
}

fn releases(scope: Scope, report: &AdvisoryReport, is_preview: bool) -> AnyView {
    let row = |release: &AffectedRelease| {
        let advisories =
            release.advisories.iter().map(|it| line(it, report.unacknowledged.contains(&it.id)));
        let state = match (release.blocked, release.excepted_until) {
            (true, _) if is_preview => Some(text::advisory_would_block()),
            (true, _) => Some(text::advisory_blocked()),
            (false, end) => end.map(|it| text::advisory_excepted(browser::local(it))),
        };
        let state = state.map(|it| parts::badge(Mood::Warning, it));
        let to = paths::of_package(&scope.repository(), &release.package);
        let name = view! { <a href=to>{format!("{} {}", release.package, release.version)}</a> };
        parts::row(vec![
            parts::cell(
                "wrap",
                parts::data("row", vec![name.into_any(), state.into_any()].into_any()),
            ),
            parts::cell("wrap", advisories.collect::<Vec<_>>().into_any()),
            parts::datum("dim wide", release.last_download.clone()),
        ])
    };
    let columns = vec![
        ("", text::package()),
        ("", text::advisories()),
        ("wide", text::advisory_last_download()),
    ];
    let empty = if report.loaded.is_some() {
        text::advisory_no_releases()
    } else {
        text::advisory_unchecked()
    };
    let more = report.affected.len().saturating_sub(RELEASES_MAX) as u64;
    let table = cells::table_or(
        empty,
        columns,
        report.affected.iter().take(RELEASES_MAX).map(row).collect(),
    );
    vec![table, (more > 0).then(|| parts::nothing(text::and_more(format::count(more)))).into_any()]
        .into_any()
}

fn rules(form: &mut Form, repository: &Repository) -> AnyView {
    let saved = &repository.sources;
    let input =
        Input::optional("advisory-feed", parts::flag("--advisory-feed", text::advisory_feed()))
            .help(text::advisory_feed_help());
    form.text(input, &saved.advisory_feed, |it| &mut it.sources.advisory_feed);
    let input = Input::new("advisory-interval", text::advisory_interval())
        .help(text::advisory_interval_help());
    form.seconds(input, saved.advisory_interval_seconds, |it| {
        &mut it.sources.advisory_interval_seconds
    });
    form.switch(text::advisory_block_malware(), saved.block_malware, |it| {
        &mut it.sources.block_malware
    });
    let stored = saved.block_severity.map_or(0, |it| it as usize + 1);
    let chosen = RwSignal::new(stored);
    let options = [text::advisory_no_severity()].into_iter().chain(thresholds()).collect();
    let control = parts::choose("block-severity", text::advisory_block_severity(), options, chosen);
    form.custom(text::advisory_block_severity(), control, move |change| {
        let name =
            |at: usize| at.checked_sub(1).map_or("off", |it| AdvisorySeverity::ALL[it].as_str());
        let chosen = Some(chosen.get_untracked()).filter(|it| *it != stored);
        change.sources.block_severity = chosen.map(|it| name(it).to_owned());
    });
    let input = Input::optional("advisory-exceptions", text::advisory_exceptions())
        .help(text::advisory_exceptions_help());
    form.list(input, &saved.advisory_exceptions, |it| &mut it.sources.advisory_exceptions);
    form.card(text::advisory_settings(), String::new())
}
