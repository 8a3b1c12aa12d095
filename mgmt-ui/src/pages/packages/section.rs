//! One tab of a repository's page.

use coffer_types::RepositoryName;
use leptos::prelude::*;

/// A view that the parameter `tab` selects.
#[derive(Clone, Copy)]
pub(super) struct Section {
    /// The value of that parameter.
    pub(super) key: &'static str,
    pub(super) link: Link,
    pub(super) view: fn(RepositoryName) -> AnyView,
}

/// Who sees a link to a section in the row of tabs, and its label.
#[derive(Clone, Copy)]
pub(super) enum Link {
    Readers(fn() -> String),
    Administrators(fn() -> String),
    /// A button leads to the section. The tab with the key `parent` is marked meanwhile.
    Hidden {
        parent: Option<&'static str>,
    },
}

impl Section {
    pub(super) const fn new(
        key: &'static str,
        link: Link,
        view: fn(RepositoryName) -> AnyView,
    ) -> Self {
        Self { key, link, view }
    }
}
