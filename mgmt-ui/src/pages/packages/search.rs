//! The list of packages, with a search field whose text is kept in the URL.

use coffer_mgmt_api::{ListPackages, Packages};
use coffer_package_types::PackageLine;
use coffer_types::RepositoryName;
use leptos::prelude::*;

use super::paths;
use crate::address::{self, Address};
use crate::{icon, live, parts, text};

/// The packages of one repository, or of all. `empty` is shown if there are none.
pub(super) fn card(
    repository: Option<RepositoryName>,
    empty: impl Fn() -> AnyView + Send + 'static,
) -> AnyView {
    let (address, go) = (Address::get(), address::navigator());
    let find = move || address.value("find").unwrap_or_default();
    let names_repository = repository.is_none();
    let found =
        live::follow(move || ((), ListPackages { text: find(), repository: repository.clone() }));
    let search = parts::search(text::find_package(), untrack(find), move |typed| {
        go(&address::to(&address.path.get_untracked(), &[("find", &typed)]), true);
    });
    let packages = parts::loaded(found, move |found| {
        if !found.packages.is_empty() {
            table(found, names_repository)
        } else if untrack(find).is_empty() {
            empty()
        } else {
            parts::nothing(text::nothing_found())
        }
    });
    parts::card("found", text::packages(), search, packages)
}

fn table(found: Packages, names_repository: bool) -> AnyView {
    let row = |PackageLine { repository, name, latest, description }| {
        let to = paths::of_package(&repository, &name);
        let mut cells = vec![parts::named(to, icon::PACKAGE, name, ().into_any())];
        cells.extend(names_repository.then(|| parts::datum("wrap", repository.to_string())));
        cells.extend([parts::datum("wrap", latest), parts::datum("wrap dim wide", description)]);
        parts::row(cells)
    };
    let mut columns = vec![("", text::name())];
    columns.extend(names_repository.then(|| ("", text::repository())));
    columns.extend([("", text::version()), ("wide", text::description())]);
    let mut shown = vec![parts::table(columns, found.packages.into_iter().map(row).collect())];
    if found.more {
        shown.push(parts::nothing(text::more_packages()));
    }
    shown.into_any()
}
