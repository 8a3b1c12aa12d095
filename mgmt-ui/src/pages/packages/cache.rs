//! The Upstream tab of a cache: its health, its latest events, and its settings.

use coffer_mgmt_api::{ChangeRepository, GetRepositorySources, Needs, Repository};
use coffer_package_types::{CacheEvent, Capabilities, SourcesStatus, WriteOnly};
use coffer_types::RepositoryName;
use leptos::prelude::*;

use super::scope::Scope;
use super::settings::{self, Form};
use super::upstream_test::Test;
use super::{cells, repositories};
use crate::parts::{self, Input, Mood};
use crate::{browser, format, text};

/// What allowing private addresses needs, besides the right to change the repository.
pub(super) const APPROVAL: Needs = Needs::Action("coffer:ApproveUpstream");

pub(super) fn view(name: RepositoryName) -> AnyView {
    let scope = Scope::new(name.clone());
    let status = scope.follow(GetRepositorySources::default());
    let repository = repositories::current(name.clone());
    let test = Test::new();
    let summary = parts::loaded(status, move |status| {
        let is_offline = repository.get().is_some_and(|it| it.sources.offline);
        vec![figures(&status), health(scope, &status, is_offline, test)].into_any()
    });
    let logs = move || {
        let SourcesStatus { blocked, fetches, .. } = status.value.get()?;
        Some(vec![events(text::cache_blocked(), blocked), events(text::cache_fetches(), fetches)])
    };
    scope.view(vec![summary, parts::anew(logs), settings::form(name, &[connection, rules])])
}

fn figures(status: &SourcesStatus) -> AnyView {
    let SourcesStatus { hits, misses, stale, downloaded_bytes, .. } = *status;
    let rate = match hits + misses + stale {
        0 => "–".to_owned(),
        all => format!("{}%", format::share(hits, all, 100)),
    };
    let [hits, misses, stale] = [hits, misses, stale].map(format::count);
    let downloaded = format::bytes(downloaded_bytes);
    parts::figures(vec![
        parts::figure(text::cache_hit_rate(), rate, text::cache_requests(hits, misses, stale)),
        parts::figure(text::cache_downloaded(), downloaded, text::cache_since_start()),
    ])
}

fn health(scope: Scope, status: &SourcesStatus, is_offline: bool, test: Test) -> AnyView {
    let badge = match (&status.problem, status.last_response) {
        _ if is_offline => parts::badge(Mood::Warning, text::upstream_offline()),
        (Some(_), _) => parts::badge(Mood::Bad, text::upstream_unhealthy()),
        (None, Some(_)) => parts::badge(Mood::Good, text::serving()),
        (None, None) => parts::badge(Mood::Plain, text::upstream_unchecked()),
    };
    let success =
        status.last_response.map(|time| (text::upstream_last_response(), browser::local(time)));
    let mut buttons = vec![private_button(scope, status.allow_private_upstream)];
    buttons.extend((!is_offline).then(|| test.button(scope.repository())));
    if status.has_secret {
        let mut change = ChangeRepository::default();
        change.sources.upstream_secret = Some(WriteOnly::default());
        let (label, effect) = (text::upstream_remove_secret(), text::secret_delete_why());
        buttons.push(scope.confirm_button(label, "", effect, scope.request(&change)));
    }
    // After the buttons, whose labels replace the flags in it.
    let problem = status
        .problem
        .as_deref()
        .map(|it| parts::within("", (text::upstream_problem(), ": ", parts::words(it)).into_any()));
    let inside = vec![
        parts::facts(Vec::from_iter(success)),
        problem.into_any(),
        parts::warnings(&status.warnings),
        parts::within("row", buttons.into_any()),
        test.view(),
    ];
    parts::card("", text::upstream(), badge, parts::within("in form", inside.into_any()))
}

/// Allows or blocks private addresses, for the upstream and for the advisory feed.
pub(super) fn private_button(scope: Scope, is_allowed: bool) -> AnyView {
    let (label, effect) = if is_allowed {
        (text::upstream_block_private(), text::upstream_block_effect())
    } else if scope.page.session.meets(APPROVAL) {
        (allow_private_label(), text::upstream_private_effect())
    } else {
        return ().into_any();
    };
    let change =
        ChangeRepository { allow_private_upstream: Some(!is_allowed), ..Default::default() };
    scope.confirm_button(label, "", effect, scope.request(&change))
}

pub(super) fn allow_private_label() -> String {
    parts::flag("--allow-private-upstream", text::upstream_allow_private())
}

fn events(title: String, all: Vec<CacheEvent>) -> AnyView {
    let row = |event: CacheEvent| {
        let failed = event.failed.then(|| parts::badge(Mood::Bad, text::failed()));
        let outcome = vec![failed.into_any(), format::without_bidi(&event.outcome).into_any()];
        parts::row(vec![
            parts::datum("wrap", event.subject),
            parts::cell("wrap", parts::data("row", outcome.into_any())),
            parts::datum("dim wide", browser::local(event.time)),
        ])
    };
    let columns = vec![("", text::package()), ("", text::cache_outcome()), ("wide", text::time())];
    let rows = all.into_iter().map(row).collect();
    let table = cells::table_or(text::cache_no_events(), columns, rows);
    parts::card("long-table", title, ().into_any(), table)
}

fn connection(form: &mut Form, repository: &Repository) -> AnyView {
    let (saved, capabilities) = (&repository.sources, Capabilities::of(repository.format));
    form.switch(text::upstream_offline_switch(), saved.offline, |it| &mut it.sources.offline);
    let input = Input::new("upstream", text::upstream_url());
    form.text(input, &saved.upstream, |it| &mut it.sources.upstream);
    let input = Input::new("list-ttl", text::list_ttl());
    form.seconds(input, saved.list_seconds, |it| &mut it.sources.list_seconds);
    let input = Input::optional("user", text::upstream_user()).help(text::upstream_user_help());
    form.text(input, &saved.upstream_user, |it| &mut it.sources.upstream_user);
    let input = Input::optional("secret", text::upstream_secret());
    let input = Input { fill: "new-password", help: text::upstream_secret_help(), ..input };
    form.write_only(input, "", |it| &mut it.sources.upstream_secret);
    let input =
        Input::optional("origins", text::upstream_origins()).help(text::upstream_origins_help());
    form.list(input, &saved.credential_origins, |it| &mut it.sources.credential_origins);
    let input = Input::optional("proxy", text::upstream_proxy()).help(text::upstream_proxy_help());
    form.write_only(input, &saved.proxy, |it| &mut it.sources.proxy);
    let input = Input::optional("ca", text::upstream_ca());
    form.lines(input, &saved.upstream_ca, |it| &mut it.sources.upstream_ca);
    if capabilities.has_signed_indexes {
        let input = Input::optional("keys", parts::flag("--upstream-keys", text::upstream_keys()));
        form.lines(input, &saved.upstream_keys, |it| &mut it.sources.upstream_keys);
        let label = parts::flag("--trust-unsigned", text::upstream_trust_unsigned());
        form.switch(label, saved.trust_unsigned, |it| &mut it.sources.trust_unsigned);
    }
    if capabilities.has_http_caching {
        let label = parts::flag("--http-caching", text::cache_http());
        form.switch(label, saved.http_caching, |it| &mut it.sources.http_caching);
        let input = Input::optional("immutable", text::cache_immutable())
            .help(text::cache_immutable_help());
        form.list(input, &saved.immutable, |it| &mut it.sources.immutable);
    }
    if capabilities.has_checksum_database {
        let input = Input::optional("checksum-database", text::checksum_database());
        form.text(input, &saved.checksum_database, |it| &mut it.sources.checksum_database);
    }
    form.card(text::upstream_connection(), String::new())
}

fn rules(form: &mut Form, repository: &Repository) -> AnyView {
    let saved = &repository.sources;
    let patterns = |id, label| Input::optional(id, label).help(text::release_patterns());
    let input = Input::new("min-age", text::release_min_age()).help(text::release_min_age_help());
    form.seconds(input, saved.min_age_seconds, |it| &mut it.sources.min_age_seconds);
    let input = patterns("exempt", text::release_exempt());
    form.list(input, &saved.min_age_exempt, |it| &mut it.sources.min_age_exempt);
    let input = patterns("allow", parts::flag("--allow", text::release_allow()));
    form.list(input, &saved.allow, |it| &mut it.sources.allow);
    form.list(patterns("block", text::release_block()), &saved.block, |it| &mut it.sources.block);
    form.card(text::release_rules(), String::new())
}
