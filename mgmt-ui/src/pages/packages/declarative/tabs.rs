//! The tabs of a declarative repository, and its list of packages.

use coffer_mgmt_api::LoadSamples;
use coffer_types::RepositoryName;
use leptos::prelude::*;

use super::{describe, editor, maintenance, publish, schema, upstreams};
use crate::api::Question;
use crate::pages::packages::section::{Link, Section};
use crate::pages::packages::{paths, repositories, search};
use crate::{parts, text};

pub(in crate::pages::packages) const SECTIONS: [Section; 12] = [
    Section::new("", Link::Readers(text::packages), packages),
    Section::new("overview", Link::Administrators(text::overview), describe::overview),
    Section::new("entities", Link::Administrators(text::schema_entities), describe::entities),
    Section::new("storage", Link::Administrators(text::schema_storage), describe::storage),
    Section::new("routes", Link::Administrators(text::schema_routes), describe::routes),
    Section::new("access", Link::Administrators(text::access), describe::access),
    Section::new("features", Link::Administrators(text::schema_features), describe::features),
    Section::new(schema::TAB, Link::Readers(text::schema), schema::view),
    Section::new(schema::EDIT_TAB, Link::Hidden { parent: Some(schema::TAB) }, editor::view),
    Section::new("upstreams", Link::Administrators(text::upstreams), upstreams::view),
    Section::new("maintenance", Link::Administrators(text::maintenance), maintenance::view),
    Section::new(paths::PUBLISH_TAB, Link::Hidden { parent: None }, publish::view),
];

fn packages(at: RepositoryName) -> AnyView {
    let page = parts::Page::<()>::new();
    let request = Question::of(&at, &LoadSamples {});
    let may_publish = repositories::allows(at.clone(), |it| it.may_publish);
    let empty = move || {
        let request = request.clone();
        let load = move || {
            if !page.sending.works.get_untracked() {
                page.send(request.clone());
            }
        };
        let mut inside = vec![text::no_declarative_packages().into_any()];
        if may_publish.get() {
            inside.push(parts::button("btn", text::load_samples(), load));
        }
        parts::within("empty", inside.into_any())
    };
    vec![parts::alert(page.sending.failed), search::card(Some(at), Box::new(empty))].into_any()
}
