//! Packages: one search over all repositories, and the repositories themselves.

mod advisories;
mod cache;
mod cells;
mod cleanup;
mod comments;
mod curation;
mod declarative;
mod deleted;
mod download_chart;
mod group;
mod image;
pub(crate) mod one;
mod owners;
pub(super) mod paths;
mod placement;
mod promotion;
mod release;
mod repositories;
pub(crate) mod repository;
mod scope;
mod search;
mod section;
mod settings;
mod statistics;
mod upload_form;
mod upstream_test;
mod usage;
mod versions;
mod zig;

use coffer_mgmt_api::{CreateRepository, ListRepositories};
use leptos::prelude::*;

pub(crate) use self::paths::PATH;
use crate::pages::keys;
use crate::{address, live, parts, text};

/// The page.
pub(crate) fn page() -> AnyView {
    let page = parts::Page::new();
    let all = live::watch::<ListRepositories>();
    let (creates, secret) = (RwSignal::new(false), keys::Secret::new());
    let create = move || creates.set(true);
    let mut beside = vec![parts::age(all)];
    if page.session.may::<CreateRepository>() {
        address::on_new(Box::new(create));
        beside.push(parts::button("btn main", text::new_repository(), create));
    }
    let listed = parts::loaded(all, move |all| repositories::table(all, page));
    let has_repositories =
        Memo::new(move |_| all.value.with(|all| all.iter().any(|it| !it.repositories.is_empty())));
    let search = || search::card(None, Box::new(|| parts::nothing(text::no_packages())));
    vec![
        parts::head(text::packages(), text::packages_why(), beside.into_any()),
        secret.view(),
        parts::card("", text::repositories(), ().into_any(), listed),
        parts::anew(move || has_repositories.get().then(|| untrack(search))),
        parts::anew(move || creates.get().then(|| repositories::create(creates, page))),
        parts::anew(move || page.form.get().map(|form| repositories::open(form, page, secret))),
    ]
    .into_any()
}
