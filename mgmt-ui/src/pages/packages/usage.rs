//! How a package is used: its downloads, and the packages around it.

use coffer_mgmt_api::{GetPackageDownloads, GetPackageRelations};
use coffer_package_types::{PackageRelations, SearchHit};
use coffer_types::RepositoryName;
use leptos::prelude::*;

use super::{cells, download_chart};
use crate::{format, live, parts, text};

pub(super) fn downloads(repository: RepositoryName, name: String) -> AnyView {
    let request = GetPackageDownloads { name, days: None };
    let downloads = live::follow_on_demand(move || (repository.clone(), request.clone()));
    parts::loaded(downloads, |downloads| {
        if downloads.total == 0 {
            return parts::card(
                "",
                text::downloads(),
                ().into_any(),
                parts::nothing(text::no_downloads()),
            );
        }
        let total = text::downloads_total(format::count(downloads.total)).into_any();
        parts::card(
            "",
            text::downloads(),
            parts::within("sub", total),
            download_chart::view(&downloads.days),
        )
    })
}

/// A card each for the dependencies, the dependents and similar packages, if there are any.
pub(super) fn relations(repository: RepositoryName, name: String) -> AnyView {
    let request = (repository.clone(), GetPackageRelations { name });
    let relations = live::follow_on_demand(move || request.clone());
    parts::loaded(relations, move |PackageRelations { graph, dependents, related }| {
        let link = |name: &String| cells::package_link(&repository, name);
        let links = |hits: &[SearchHit]| hits.iter().map(|hit| link(&hit.name)).collect::<Vec<_>>();
        let own = graph.nodes.into_iter().next().unwrap_or_default();
        let external =
            own.external.iter().map(|name| parts::data("", format::name(name).into_any()));
        let mut users = links(&dependents.hits);
        let more = dependents.total.saturating_sub(users.len());
        users.extend((more > 0).then(|| text::and_more(format::count(more as u64)).into_any()));
        vec![
            list(text::dependencies(), own.dependencies.iter().map(link).chain(external).collect()),
            list(text::dependents(), users),
            list(text::related_packages(), links(&related)),
        ]
        .into_any()
    })
}

fn list(title: String, names: Vec<AnyView>) -> AnyView {
    if names.is_empty() {
        return ().into_any();
    }
    parts::card("", title, ().into_any(), parts::within("in package-names", names.into_any()))
}
