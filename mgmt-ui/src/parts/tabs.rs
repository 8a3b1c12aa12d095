//! Links between the views of a page.

use leptos::prelude::*;

/// One link.
pub(crate) struct Tab {
    pub(crate) to: String,
    pub(crate) label: String,
    pub(crate) is_current: bool,
}

/// A row of links. `label` names it for screen readers.
pub(crate) fn tabs(label: String, tabs: Vec<Tab>) -> AnyView {
    let link = |Tab { to, label, is_current }| {
        view! { <a href=to aria-current=is_current.then_some("page")>{label}</a> }.into_any()
    };
    let links: Vec<_> = tabs.into_iter().map(link).collect();
    view! { <nav class="tabs" aria-label=label>{links}</nav> }.into_any()
}
