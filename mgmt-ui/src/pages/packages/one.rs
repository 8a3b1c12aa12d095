//! One package: how it is installed, its versions, its README, and an access key for it alone.

use coffer_mgmt_api::{CreateAccessKey, GetPackage, ListRepositories, Repositories};
use coffer_types::package::Package;
use coffer_types::{PackageFormat, RepositoryName};
use leptos::prelude::*;

use super::PATH;
use super::versions::{self, Form, Page, Subject};
use crate::address::Address;
use crate::live::{self, Live};
use crate::pages::{keys, not_found};
use crate::{browser, parts, text};

/// How many characters the server keeps of what a key is for. A name can be longer.
const ABOUT_MAX: usize = 200;

/// The address of a package. It keeps the `/` and `@` of the name, so that people can read it.
pub(super) fn path_of(repository: &RepositoryName, name: &str) -> String {
    let name = browser::encode(name).replace("%2F", "/").replace("%40", "@");
    format!("{PATH}/{repository}/{name}")
}

/// The repository and the name that an address has.
fn named_by(path: &str) -> Option<(RepositoryName, String)> {
    let (repository, name) = path.strip_prefix(PATH)?.strip_prefix('/')?.split_once('/')?;
    Some((RepositoryName::parse(repository).ok()?, js_sys::decode_uri_component(name).ok()?.into()))
}

/// The page.
pub(crate) fn page() -> AnyView {
    let path = Address::get().path;
    parts::anew(move || match named_by(&path.get()) {
        None => not_found::page(),
        Some((repository, name)) => untrack(|| follow(repository, name)),
    })
}

fn follow(repository: RepositoryName, name: String) -> AnyView {
    let (page, secret) = (Page::new(), keys::Secret::new());
    let question = (repository.clone(), GetPackage { name, new: false });
    let (live, all) = (live::follow(move || question.clone()), live::watch::<ListRepositories>());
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
        parts::loaded(live, move |package| cards(&repository, package, all, page)),
        parts::anew(move || page.form.get().map(|form| versions::open(form, page, secret))),
    ]
    .into_any()
}

fn cards(at: &RepositoryName, package: Package, all: Live<Repositories>, page: Page) -> AnyView {
    let Package { name, install, readme, owners, versions, more, policy, .. } = package;
    // Only the repository says whether these are versions or tags.
    let is_image = all.value.with(|all| {
        let mut all = all.as_ref()?.repositories.iter();
        Some(all.any(|it| it.name == *at && it.format == PackageFormat::Oci))
    });
    let Some(is_image) = is_image else {
        return parts::loaded(all, |_| parts::coming());
    };
    let key = if page.session.may::<CreateAccessKey>() {
        let form = Form::Key(format!("{at}/{name}").chars().take(ABOUT_MAX).collect(), policy);
        page.opener(text::package_key(), text::package_key(), form)
    } else {
        ().into_any()
    };
    let mut facts = vec![(text::repository(), at.to_string())];
    if !owners.is_empty() {
        facts.push((text::owners(), owners.join(", ")));
    }
    let about = vec![parts::lines(text::install(), install), parts::facts(facts)];
    let subject = Subject { repository: at.clone(), name, is_image };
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
