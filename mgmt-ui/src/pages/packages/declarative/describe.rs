//! The tabs that describe a repository's schema. The server supplies the words.

use coffer_mgmt_api::{
    DescribeRepository, DescriptionTable, RepositoryDescription, RouteDescription, SchemaProblem,
    ScopeDescription, StepDescription,
};
use coffer_types::RepositoryName;
use leptos::prelude::*;

use crate::live::{self, Live};
use crate::parts::{self, Mood};
use crate::{browser, format, text};

pub(super) fn follow(at: RepositoryName) -> Live<RepositoryDescription> {
    live::follow(move || (at.clone(), DescribeRepository {}))
}

/// Redraws only when the schema changes, so that a new counter does not fold open sections.
fn of_schema(at: RepositoryName, show: fn(RepositoryDescription) -> AnyView) -> AnyView {
    let live = follow(at);
    let etag = Memo::new(move |_| live.value.with(|it| it.as_ref().map(|it| it.etag.clone())));
    parts::kept(live, move || {
        parts::anew(move || {
            etag.get()?;
            live.value.get_untracked().map(show)
        })
    })
}

pub(super) fn overview(at: RepositoryName) -> AnyView {
    of_schema(at, |it| {
        let loaded = text::schema_loaded_at(browser::local(it.stored_at));
        let mut shown = vec![parts::within("sub", loaded.into_any())];
        if !it.warnings.is_empty() {
            let warning = |it| finding(Mood::Warning, it, ().into_any());
            let list = it.warnings.iter().map(warning).collect::<Vec<_>>().into_any();
            shown.push(parts::card("", text::schema_warnings(), ().into_any(), list));
        }
        shown.push(tables(it.overview));
        shown.into_any()
    })
}

pub(super) fn entities(at: RepositoryName) -> AnyView {
    of_schema(at, |it| tables(it.entities))
}

pub(super) fn storage(at: RepositoryName) -> AnyView {
    of_schema(at, |it| tables(it.storage))
}

pub(super) fn features(at: RepositoryName) -> AnyView {
    of_schema(at, |it| tables(it.features))
}

pub(super) fn access(at: RepositoryName) -> AnyView {
    of_schema(at, |it| {
        let row = |ScopeDescription { name, actions, policy_actions }| {
            vec![name, policy_actions.join(", "), actions.join(", ")]
        };
        let scopes = DescriptionTable {
            title: text::scopes(),
            columns: vec![text::name(), text::scope_policy_actions(), text::scope_operations()],
            rows: it.scopes.into_iter().map(row).collect(),
        };
        vec![table(scopes), tables(it.policies)].into_any()
    })
}

pub(super) fn routes(at: RepositoryName) -> AnyView {
    of_schema(at, |it| {
        let routes: Vec<_> = it.routes.into_iter().map(route).collect();
        let help = parts::within("sub", text::routes_help().into_any());
        parts::card("", text::schema_routes(), help, parts::data("", routes.into_any()))
    })
}

fn route(route: RouteDescription) -> AnyView {
    let RouteDescription { id, method, path, tags, scopes, steps } = route;
    let summary = vec![
        parts::badge(Mood::Plain, method),
        parts::within("mono", format::without_bidi(&path).into_any()),
        parts::within("sub", format::without_bidi(&id).into_any()),
    ];
    let mut facts = vec![(text::route_scopes(), scopes.join("; "))];
    facts.extend((!tags.is_empty()).then(|| (text::tags(), tags.join(", "))));
    let steps: Vec<_> = steps.into_iter().map(step).collect();
    folded("route", summary, vec![parts::facts(facts), steps.into_any()])
}

fn step(StepDescription { category, sentence, json, .. }: StepDescription) -> AnyView {
    let label = category.clone();
    let category = view! { <span class="state" data-category=category>{label}</span> };
    let summary = vec![category.into_any(), parts::words(&sentence)];
    folded("step", summary, vec![parts::within("source", format::without_bidi(&json).into_any())])
}

fn folded(class: &'static str, summary: Vec<AnyView>, content: Vec<AnyView>) -> AnyView {
    view! { <details class=class><summary>{summary}</summary>{content}</details> }.into_any()
}

/// One card for each table.
pub(super) fn tables(tables: Vec<DescriptionTable>) -> AnyView {
    tables.into_iter().map(table).collect::<Vec<_>>().into_any()
}

fn table(DescriptionTable { title, columns, rows }: DescriptionTable) -> AnyView {
    let row = |cells: Vec<String>| {
        parts::row(cells.into_iter().map(|cell| parts::datum("wrap", cell)).collect())
    };
    let inside = if rows.is_empty() {
        parts::nothing(text::setting_none())
    } else {
        let columns = columns.into_iter().map(|column| ("", column)).collect();
        parts::table(columns, rows.into_iter().map(row).collect())
    };
    parts::data("described", parts::card("", format::without_bidi(&title), ().into_any(), inside))
}

/// A problem or a warning, with its check, its place and its remedy.
pub(super) fn finding(mood: Mood, problem: &SchemaProblem, action: AnyView) -> AnyView {
    let SchemaProblem { check, path, message, remedy } = problem;
    let why = vec![
        parts::within("message", parts::words(message)),
        parts::words(remedy),
        parts::within("mono", format::without_bidi(path).into_any()),
    ];
    parts::data("finding", parts::note(mood, format::name(check), why.into_any(), action))
}
