//! What the tables of the package pages share.

use coffer_types::RepositoryName;
use leptos::prelude::*;

use super::paths;
use crate::{format, parts};

/// A table, or the sentence `empty` if it has no rows.
pub(super) fn table_or(
    empty: String,
    columns: Vec<(&'static str, String)>,
    rows: Vec<AnyView>,
) -> AnyView {
    if rows.is_empty() { parts::nothing(empty) } else { parts::table(columns, rows) }
}

/// A cell with a name, and a dimmer line below it.
pub(super) fn two_lines(name: &str, below: &str) -> AnyView {
    let line = |class, text| parts::data(class, format::without_bidi(text).into_any());
    parts::cell("wrap", vec![line("", name), line("sub", below)].into_any())
}

pub(super) fn package_link(repository: &RepositoryName, name: &str) -> AnyView {
    parts::data("", parts::link_button("", format::name(name), paths::of_package(repository, name)))
}
