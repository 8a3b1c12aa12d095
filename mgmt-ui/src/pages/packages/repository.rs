//! One repository: its packages and, if it is declarative, the tabs for its schema and state.

use coffer_mgmt_api::{PublishArtifact, Repository};
use coffer_types::PackageFormat;
use leptos::prelude::*;

use super::repositories::{self, Form};
use super::{declarative, paths, search};
use crate::address::Address;
use crate::pages::{keys, not_found};
use crate::{parts, text};

/// The page.
pub(crate) fn page() -> AnyView {
    let path = Address::get().path;
    parts::anew(move || match paths::repository_in(&path.get()) {
        Some(name) => repositories::with(name, |found| found.map_or_else(not_found::page, view)),
        None => not_found::page(),
    })
}

fn view(repository: Repository) -> AnyView {
    let Repository { name, format, url, setup, .. } = repository;
    let (page, secret) = (parts::Page::new(), keys::Secret::new());
    let form = Form::SetUp((name.to_string(), setup));
    let mut buttons =
        vec![parts::button("btn", text::set_up(), move || page.form.set(Some(form.clone())))];
    let content = if format == PackageFormat::Declarative {
        if page.session.meets(PublishArtifact::LINE.needs) {
            let to = declarative::publish::path(&name, "");
            buttons.push(parts::link_button("btn main", text::publish(), to));
        }
        declarative::tabs::view(name.clone())
    } else {
        search::card(Some(name.clone()), || parts::nothing(text::no_packages()))
    };
    vec![
        parts::data(
            "",
            parts::head(name.to_string(), url, parts::within("row", buttons.into_any())),
        ),
        content,
        parts::anew(move || page.form.get().map(|form| repositories::open(form, page, secret))),
    ]
    .into_any()
}
