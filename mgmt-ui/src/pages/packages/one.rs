//! One package: how it is installed, its versions, its README, and an access key for it alone.

use coffer_mgmt_api::{CreateAccessKey, GetPackage};
use coffer_package_types::Package;
use coffer_types::PackageFormat;
use leptos::prelude::*;

use super::versions::{self, Form, Page, Subject};
use super::{declarative, paths, repositories};
use crate::address::Address;
use crate::pages::{keys, not_found};
use crate::{live, parts, text};

/// The page.
pub(crate) fn page() -> AnyView {
    let path = Address::get().path;
    parts::anew(move || {
        let Some((at, name)) = paths::package_in(&path.get()) else { return not_found::page() };
        repositories::with(at.clone(), move |repository| {
            let (at, name) = (at.clone(), name.clone());
            match repository.map(|repository| repository.format) {
                Some(PackageFormat::Declarative) => declarative::package::page(at, name),
                // For an unknown repository, the server's error says what is wrong.
                format => follow(Subject {
                    repository: at,
                    name,
                    is_image: format == Some(PackageFormat::Oci),
                }),
            }
        })
    })
}

fn follow(subject: Subject) -> AnyView {
    let (page, secret) = (Page::new(), keys::Secret::new());
    let request = GetPackage { name: subject.name.clone(), new: false };
    let question = (subject.repository.clone(), request);
    let live = live::follow(move || question.clone());
    let head = move || {
        live.value.with(|package| {
            let Package { name, description, .. } = package.as_ref()?;
            Some(parts::head(name.clone(), description.clone(), parts::age(live)))
        })
    };
    vec![
        parts::data("", parts::anew(head)),
        parts::alert(page.sending.failed),
        secret.view(),
        parts::loaded(live, move |package| cards(&subject, package, page)),
        parts::anew(move || page.form.get().map(|form| versions::open(form, page, secret))),
    ]
    .into_any()
}

fn cards(of: &Subject, package: Package, page: Page) -> AnyView {
    let Package { name, install, readme, owners, versions, more, policy, .. } = package;
    let at = &of.repository;
    let key = if page.session.may::<CreateAccessKey>() {
        let form = Form::Key(versions::key_description(at, &name), policy);
        page.opener(text::package_key(), text::package_key(), form)
    } else {
        ().into_any()
    };
    let mut facts = vec![(text::repository(), at.to_string())];
    if !owners.is_empty() {
        facts.push((text::owners(), owners.join(", ")));
    }
    let about = vec![parts::lines(text::install(), install), parts::facts(facts)];
    let subject = Subject { name, ..of.clone() };
    let mut cards = vec![
        parts::card("", text::this_package(), key, parts::within("in parts", about.into_any())),
        versions::card(&subject, versions, more, page),
    ];
    if !readme.is_empty() {
        // The server has taken out all that runs or loads. The page's policy forbids it, too.
        let readme = view! { <div class="in readme" data-server="" inner_html=readme></div> };
        cards.push(parts::card("", text::readme(), ().into_any(), readme.into_any()));
    }
    cards.into_any()
}
