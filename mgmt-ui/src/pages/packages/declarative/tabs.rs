//! The tabs of a declarative repository, and its list of packages.

use coffer_mgmt_api::{DescribeRepository, LoadSamples};
use coffer_types::RepositoryName;
use leptos::prelude::*;

use super::{describe, editor, maintenance, publish, schema, upstreams};
use crate::address::Address;
use crate::api::Question;
use crate::pages::packages::{paths, search};
use crate::parts::{self, Tab};
use crate::session::Session;
use crate::text;

/// One tab.
struct Section {
    /// Its value of the parameter `tab`.
    key: &'static str,
    label: fn() -> String,
    view: fn(RepositoryName) -> AnyView,
    is_for_readers: bool,
}

const fn section(
    key: &'static str,
    label: fn() -> String,
    view: fn(RepositoryName) -> AnyView,
) -> Section {
    Section { key, label, view, is_for_readers: false }
}

const SECTIONS: [Section; 10] = [
    Section { is_for_readers: true, ..section("", text::packages, packages) },
    section("overview", text::overview, describe::overview),
    section("entities", text::schema_entities, describe::entities),
    section("storage", text::schema_storage, describe::storage),
    section("routes", text::schema_routes, describe::routes),
    section("access", text::access, describe::access),
    section("features", text::schema_features, describe::features),
    Section { is_for_readers: true, ..section(schema::TAB, text::schema, schema::view) },
    section("upstreams", text::upstreams, upstreams::view),
    section("maintenance", text::maintenance, maintenance::view),
];

/// The row of tabs, and the content of the one that the URL names.
pub(in crate::pages::packages) fn view(at: RepositoryName) -> AnyView {
    let (address, session) = (Address::get(), Session::get());
    let key = Memo::new(move |_| address.value("tab").unwrap_or_default());
    let repository = at.clone();
    let tabs = move || {
        let key = key.get();
        let current = if key == schema::EDIT_TAB { schema::TAB } else { &key };
        let is_offered = |it: &&Section| it.is_for_readers || session.may::<DescribeRepository>();
        let tabs = SECTIONS.iter().filter(is_offered).map(|it| Tab {
            to: paths::of_repository(&repository, it.key),
            label: (it.label)(),
            is_current: it.key == current,
        });
        parts::tabs(text::repository(), tabs.collect())
    };
    let content = move || {
        let view = match key.get().as_str() {
            publish::TAB => publish::view,
            schema::EDIT_TAB => editor::view,
            key => SECTIONS.iter().find(|it| it.key == key).unwrap_or(&SECTIONS[0]).view,
        };
        untrack(|| view(at.clone()))
    };
    vec![parts::anew(tabs), parts::anew(content)].into_any()
}

fn packages(at: RepositoryName) -> AnyView {
    let page = parts::Page::<()>::new();
    let request = Question::of(&at, &LoadSamples {});
    let empty = move || {
        let request = request.clone();
        let load = move || {
            if !page.sending.works.get_untracked() {
                page.send(request.clone());
            }
        };
        let mut inside = vec![text::no_declarative_packages().into_any()];
        if page.session.may::<LoadSamples>() {
            inside.push(parts::button("btn", text::load_samples(), load));
        }
        parts::within("empty", inside.into_any())
    };
    vec![parts::alert(page.sending.failed), search::card(Some(at), empty)].into_any()
}
