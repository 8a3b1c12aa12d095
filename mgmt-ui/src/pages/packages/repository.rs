//! One repository: its packages, and the tabs of its kind and format.

use coffer_mgmt_api::Repository;
use coffer_package_types::{AdvisoryProfile, Capabilities, RepositoryKind};
use coffer_types::{PackageFormat, RepositoryName};
use leptos::prelude::*;

use super::repositories::{self, Form};
use super::section::{Link, Section};
use super::{
    advisories, cache, cleanup, curation, declarative, deleted, group, paths, search, settings,
    statistics, zig,
};
use crate::address::Address;
use crate::pages::{keys, not_found};
use crate::parts::{self, Tab};
use crate::text;

const PACKAGES: Section = Section::new("", Link::Readers(text::packages), |name| {
    let found = search::card(Some(name.clone()), Box::new(|| parts::nothing(text::no_packages())));
    vec![found, deleted::card(name)].into_any()
});

const CLEANUP: Section =
    Section::new("cleanup", Link::Administrators(text::cleanup), cleanup::view);
const DISCOVERY: Section =
    Section::new("discovery", Link::Administrators(text::discovery), curation::view);
const STATISTICS: Section =
    Section::new("statistics", Link::Administrators(text::statistics), statistics::view);
const SETTINGS: Section =
    Section::new("settings", Link::Administrators(text::settings), settings::view);

const CACHE: [Section; 5] = [
    Section::new("", Link::Readers(text::packages), |name| {
        search::card(Some(name), Box::new(|| parts::nothing(text::cache_empty())))
    }),
    Section::new("upstream", Link::Administrators(text::upstream), cache::view),
    STATISTICS,
    CLEANUP,
    SETTINGS,
];

const GROUP: [Section; 2] = [Section::new("", Link::Readers(text::members), group::view), SETTINGS];

/// The page.
pub(crate) fn page() -> AnyView {
    let path = Address::get().path;
    parts::anew(move || match paths::repository_in(&path.get()) {
        Some(name) => repositories::with(name, |found| found.map_or_else(not_found::page, view)),
        None => not_found::page(),
    })
}

fn view(repository: Repository) -> AnyView {
    let Repository { name, format, kind, url, may_publish, may_administer, .. } =
        repository.clone();
    let (page, secret) = (parts::Page::new(), keys::Secret::new());
    let mut buttons = vec![client_buttons(repository, page)];
    let sections = match kind {
        RepositoryKind::Hosted => hosted_sections(format),
        RepositoryKind::Cache => cache_sections(format),
        RepositoryKind::Group => GROUP.to_vec(),
    };
    let has_form = sections.iter().any(|section| section.key == paths::PUBLISH_TAB);
    if has_form && may_publish {
        buttons.push(parts::link_button(
            "btn main",
            text::publish(),
            paths::of_publishing(&name, ""),
        ));
    }
    vec![
        parts::data(
            "",
            parts::head(name.to_string(), url, parts::within("row", buttons.into_any())),
        ),
        tabs(name, sections, may_administer),
        parts::anew(move || page.form.get().map(|form| repositories::open(form, page, secret))),
    ]
    .into_any()
}

fn cache_sections(format: PackageFormat) -> Vec<Section> {
    let mut sections = CACHE.to_vec();
    if AdvisoryProfile::of(format).ecosystem.is_some() {
        sections.insert(
            2,
            Section::new("advisories", Link::Administrators(text::advisories), advisories::view),
        );
    }
    sections
}

fn hosted_sections(format: PackageFormat) -> Vec<Section> {
    let mut sections = match format {
        PackageFormat::Declarative => declarative::tabs::SECTIONS.to_vec(),
        PackageFormat::Zig => [&[PACKAGES], &zig::SECTIONS[..]].concat(),
        _ => vec![PACKAGES],
    };
    sections.extend([DISCOVERY, STATISTICS]);
    sections.extend((!Capabilities::of(format).has_schema).then_some(CLEANUP));
    sections.push(SETTINGS);
    sections
}

/// The website link and the setup lines. Both depend on settings that this page can change.
fn client_buttons(initial: Repository, page: parts::Page<Form>) -> AnyView {
    let current = repositories::current(initial.name.clone());
    let current = Memo::new(move |_| current.get().unwrap_or_else(|| initial.clone()));
    let website =
        move || Some(parts::link_button("btn", text::view_website(), current.get().website_url?));
    let set_up = move || {
        let Repository { name, setup, .. } = current.get_untracked();
        page.form.set(Some(Form::SetUp((name.to_string(), setup))));
    };
    vec![parts::anew(website), parts::button("btn", text::set_up(), set_up)].into_any()
}

/// The row of tabs, and the content of the one that the URL names.
fn tabs(name: RepositoryName, sections: Vec<Section>, may_administer: bool) -> AnyView {
    let address = Address::get();
    let key = Memo::new(move |_| address.value("tab").unwrap_or_default());
    let current = move |sections: &[Section]| {
        let key = key.get();
        *sections.iter().find(|section| section.key == key).unwrap_or(&sections[0])
    };
    let (repository, listed) = (name.clone(), sections.clone());
    let row = move || {
        let marked = match current(&listed) {
            Section { link: Link::Hidden { parent }, .. } => parent,
            section => Some(section.key),
        };
        let tab = |section: &Section| {
            let label = match section.link {
                Link::Readers(label) => label(),
                Link::Administrators(label) if may_administer => label(),
                _ => return None,
            };
            let to = paths::of_repository(&repository, section.key);
            Some(Tab { to, label, is_current: marked == Some(section.key) })
        };
        let tabs: Vec<_> = listed.iter().filter_map(tab).collect();
        (tabs.len() > 1).then(|| parts::tabs(text::repository(), tabs))
    };
    let content = move || {
        let view = current(&sections).view;
        untrack(|| view(name.clone()))
    };
    vec![parts::anew(row), parts::anew(content)].into_any()
}
