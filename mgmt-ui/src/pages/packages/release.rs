//! What is known about one version: its notes, and the packages that depend on it.

use coffer_mgmt_api::ListDependents;
use coffer_package_types::SearchResults;
use leptos::prelude::*;

use super::scope::Scope;
use crate::parts::{self, Mood};
use crate::{format, text};

/// Markdown that the server has rendered. It has taken out all that runs or loads, and the page's
/// policy forbids that too.
pub(super) fn rendered(class: &'static str, html: String) -> AnyView {
    view! { <div class=class data-server="" inner_html=html></div> }.into_any()
}

/// Names the packages that may break if the version is deleted.
pub(super) fn dependents_warning(scope: Scope, name: &str, version: &str) -> AnyView {
    let request = ListDependents { name: name.to_owned(), version: Some(version.to_owned()) };
    let dependents = scope.follow(request);
    let warning = move || {
        let Some(SearchResults { hits, total }) = dependents.value.get() else {
            let is_loading = dependents.failed.with(Option::is_none);
            return is_loading
                .then(|| parts::within("sub", text::dependents_checking().into_any()));
        };
        let mut names: Vec<_> = hits.into_iter().map(|hit| hit.name).collect();
        let more = total.saturating_sub(names.len());
        names.extend((more > 0).then(|| text::and_more(format::count(more as u64))));
        let names = parts::data("", names.join(", ").into_any());
        (total > 0)
            .then(|| parts::note(Mood::Warning, text::dependents_warning(), names, ().into_any()))
    };
    vec![parts::anew(warning), parts::alert(dependents.failed)].into_any()
}
