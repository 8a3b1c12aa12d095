//! The Members tab of a group, and the names that a hosted repository reserves in its groups.

use coffer_mgmt_api::{GetRepositorySources, ReleasePackageName, Repository};
use coffer_package_types::Capabilities;
use coffer_types::RepositoryName;
use leptos::ev;
use leptos::prelude::*;

use super::scope::Scope;
use super::settings::{self, Form};
use super::{cells, paths, repositories};
use crate::parts::{self, Field, Input, Sending};
use crate::{api, format, text};

pub(super) fn view(name: RepositoryName) -> AnyView {
    let (scope, group) = (Scope::new(name.clone()), repositories::current(name.clone()));
    let mut cards = vec![parts::anew(move || group.get().map(|it| members(&it.sources.members)))];
    let may_administer = Memo::new(move |_| group.get().is_some_and(|it| it.may_administer));
    let administration = move || {
        // Other members or claims outdate its result.
        let lookup = parts::anew(move || group.get().map(|_| untrack(|| lookup(scope))));
        vec![lookup, settings::form(name.clone(), &[membership])]
    };
    cards.push(parts::anew(move || may_administer.get().then(|| untrack(&administration))));
    cards.into_any()
}

fn members(names: &[RepositoryName]) -> AnyView {
    let link = |name: &RepositoryName| {
        parts::data("", parts::link_button("", name.to_string(), paths::of_repository(name, "")))
    };
    let mut inside = vec![parts::within("sub", text::group_resolution().into_any())];
    inside.extend(names.iter().map(link));
    let inside = parts::within("in form", inside.into_any());
    parts::card("form-width", text::members(), ().into_any(), inside)
}

fn lookup(scope: Scope) -> AnyView {
    let (name, sending, resolution) = (Field::new(), Sending::new(), RwSignal::new(None::<String>));
    let submit = move |event: ev::SubmitEvent| {
        event.prevent_default();
        resolution.set(None);
        let (at, request) =
            (scope.repository(), GetRepositorySources { name: Some(name.trimmed()) });
        let response = async move { api::call(&at, &request).await };
        let typed = name.trimmed();
        sending.send(response, vec![("name", name)], move |status| {
            if name.value.try_get_untracked().is_some_and(|now| now.trim() == typed) {
                resolution.try_set(status.resolution);
            }
        });
    };
    let result = parts::anew(move || resolution.get().map(|it| format::without_bidi(&it)));
    let form = view! {
        <form class="in form" on:submit=submit on:input=move |_| resolution.set(None)>
            {parts::field(name, Input::new("package", text::package()))}
            {parts::alert(sending.failed)}
            <div class="row">
                {parts::submit(text::group_look_up(), sending.works)}
                <div role="status" data-server="">{result}</div>
            </div>
        </form>
    };
    parts::card("form-width", text::group_lookup(), ().into_any(), form.into_any())
}

fn membership(form: &mut Form, group: &Repository) -> AnyView {
    let names: Vec<_> = group.sources.members.iter().map(RepositoryName::as_str).collect();
    form.field(members_input(), names.join(", "), |it| &mut it.sources.members, parse_members);
    let input = Input::optional("claims", parts::flag("--add-claims", text::group_claims()))
        .help(text::group_claims_help());
    form.list(input, &group.sources.claims, |it| &mut it.sources.claims);
    let saved = &group.sources;
    let input = Input::optional("assignments", parts::flag("--assign", text::group_assignments()))
        .help(text::group_assignments_help());
    form.list(input, &saved.assignments, |it| &mut it.sources.assignments);
    form.switch(text::group_merge_hosted(), saved.merge_hosted, |it| &mut it.sources.merge_hosted);
    let input = Input::optional("merge-upstream", text::group_merge_upstream())
        .help(text::group_merge_upstream_help());
    form.list(input, &saved.merge_upstream, |it| &mut it.sources.merge_upstream);
    if Capabilities::of(group.format).has_search {
        form.switch(text::group_search_upstream(), saved.search_upstream, |it| {
            &mut it.sources.search_upstream
        });
    }
    form.card(text::iam_group(), String::new())
}

pub(super) fn members_input() -> Input {
    // A message about a member names these controls of its Upstream tab.
    parts::flag("--upstream-keys", text::upstream_keys());
    parts::flag("--trust-unsigned", text::upstream_trust_unsigned());
    Input::new("members", text::members()).help(text::group_members_help())
}

/// At least one name: without members, a new repository would be a hosted one.
pub(super) fn parse_members(typed: &str) -> Result<Vec<RepositoryName>, String> {
    let names = typed.trim_end_matches(',').split(',').map(str::trim).map(RepositoryName::parse);
    names.collect::<Result<_, _>>().map_err(|error| format::sentence(&error.to_string()))
}

pub(super) fn reserved_names(scope: Scope, names: Vec<String>) -> AnyView {
    let row = |name: String| {
        let request = scope.request(&ReleasePackageName { name: name.clone(), dry_run: false });
        let release =
            scope.confirm_button(text::name_release(), &name, text::name_release_effect(), request);
        parts::row(vec![parts::datum("wrap", name), parts::cell("acts", release)])
    };
    let columns = vec![("", text::name()), ("unseen", text::change())];
    let inside = vec![
        parts::within("in sub", text::reserved_names_why().into_any()),
        cells::table_or(text::no_reserved_names(), columns, names.into_iter().map(row).collect()),
    ];
    parts::card("form-width", text::reserved_names(), ().into_any(), inside.into_any())
}
