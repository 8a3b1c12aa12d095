//! Packages: one search over all repositories, and the repositories themselves.

pub(crate) mod one;
mod repositories;
mod versions;

use coffer_mgmt_api::{CreateRepository, ListPackages, ListRepositories, Packages};
use coffer_types::package::PackageLine;
use leptos::prelude::*;

use crate::address::{self, Address};
use crate::pages::keys;
use crate::{icon, live, parts, text};

/// The path of this page.
pub(crate) const PATH: &str = "/packages";

/// The page.
pub(crate) fn page() -> AnyView {
    let (page, address, go) = (parts::Page::new(), Address::get(), address::navigator());
    let find = move || address.value("find").unwrap_or_default();
    let found = live::follow(move || ((), ListPackages { text: find(), repository: None }));
    let all = live::watch::<ListRepositories>();
    let (creates, secret) = (RwSignal::new(false), keys::Secret::new());
    let create = move || creates.set(true);
    let mut beside = vec![parts::age(all)];
    if page.session.may::<CreateRepository>() {
        address::on_new(Box::new(create));
        beside.push(parts::button("btn main", text::new_repository(), create));
    }
    let search = parts::search(text::find_package(), untrack(find), move |typed| {
        go(&address::to(PATH, &[("find", &typed)]), true);
    });
    let packages = parts::loaded(found, move |found| table(found, &untrack(find)));
    let listed = parts::loaded(all, move |all| repositories::table(all, page));
    vec![
        parts::head(text::packages(), text::packages_why(), beside.into_any()),
        secret.view(),
        parts::card("", text::repositories(), ().into_any(), listed),
        parts::card("found", text::packages(), search, packages),
        parts::anew(move || creates.get().then(|| repositories::create(creates, page))),
        parts::anew(move || page.form.get().map(|form| repositories::open(form, page, secret))),
    ]
    .into_any()
}

/// `find` is what was searched for.
fn table(found: Packages, find: &str) -> AnyView {
    if found.packages.is_empty() {
        let why = if find.is_empty() { text::no_packages() } else { text::nothing_found() };
        return parts::nothing(why);
    }
    let row = |PackageLine { repository, name, latest, description }| {
        let to = one::path_of(&repository, &name);
        parts::row(vec![
            parts::named(to, icon::PACKAGE, name, ().into_any()),
            parts::datum("wrap", repository.to_string()),
            parts::datum("wrap", latest),
            parts::datum("wrap dim wide", description),
        ])
    };
    let columns = vec![
        ("", text::name()),
        ("", text::repository()),
        ("", text::version()),
        ("wide", text::description()),
    ];
    let mut shown = vec![parts::table(columns, found.packages.into_iter().map(row).collect())];
    if found.more {
        shown.push(parts::nothing(text::more_packages()));
    }
    shown.into_any()
}
