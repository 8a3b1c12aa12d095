//! The ranked list of packages. The query, the order and the page are kept in the URL.

use coffer_mgmt_api::SearchPackages;
use coffer_package_types::{SearchHit, SearchResults, SearchSort};
use coffer_types::RepositoryName;
use leptos::prelude::*;

use super::paths;
use crate::address::{self, Address};
use crate::parts::{self, Mood};
use crate::{browser, format, icon, live, text};

const PAGE_SIZE: usize = 50;

/// The packages of one repository, or of all. `empty` is shown if there are none.
pub(super) fn card(
    repository: Option<RepositoryName>,
    empty: Box<dyn Fn() -> AnyView + Send>,
) -> AnyView {
    let (address, go) = (Address::get(), address::navigator());
    let names_repository = repository.is_none();
    let results = live::follow(move || {
        ((), SearchPackages { repository: repository.clone(), ..request(address) })
    });
    let search =
        parts::search(text::find_package(), untrack(|| request(address)).query, move |typed| {
            go(&untrack(|| address.with("find", &typed)), true);
        });
    let packages = parts::loaded(results, move |results| {
        let request = untrack(|| request(address));
        if results.total > 0 {
            let pages = untrack(|| pages(&results, request.offset, address));
            vec![table(results.hits, names_repository), pages].into_any()
        } else if !request.query.is_empty() {
            parts::nothing(text::no_matching_packages())
        } else if request.mine {
            parts::nothing(text::no_own_packages())
        } else {
            empty()
        }
    });
    let scopes =
        vec![(String::new(), text::all_packages()), ("mine".to_owned(), text::my_packages())];
    let filters = vec![
        search,
        parts::filter_among("show", text::packages_show(), scopes),
        parts::filter_among("sort", text::packages_sort(), SearchSort::ALL.map(sort_option).into()),
    ];
    let inside = vec![parts::within("in filters", filters.into_any()), packages];
    parts::card("package-search", text::packages(), ().into_any(), inside.into_any())
}

fn request(address: Address) -> SearchPackages {
    SearchPackages {
        // A combining accent would split a word.
        query: js_sys::JsString::from(address.value("find").unwrap_or_default())
            .normalize("NFC")
            .into(),
        repository: None,
        mine: address.value("show").as_deref() == Some("mine"),
        sort: address.value("sort").and_then(|name| SearchSort::parse(&name)),
        offset: address.value("after").and_then(|count| count.parse().ok()).unwrap_or(0),
        limit: Some(PAGE_SIZE),
    }
}

fn sort_option(sort: SearchSort) -> (String, String) {
    let label = match sort {
        SearchSort::Relevance => return (String::new(), text::by_relevance()),
        SearchSort::Downloads => text::downloads(),
        SearchSort::Trending => text::by_trend(),
        SearchSort::Stars => text::stars(),
        SearchSort::Updated => text::by_update(),
        SearchSort::Created => text::by_creation(),
        SearchSort::Name => text::name(),
    };
    (sort.as_str().to_owned(), label)
}

fn table(hits: Vec<SearchHit>, names_repository: bool) -> AnyView {
    let row = |hit: SearchHit| {
        let to = paths::of_package(&hit.repository, &hit.name);
        let mut version = vec![format::name(&hit.latest).into_any()];
        version.extend(hit.deprecated.then(|| parts::badge(Mood::Warning, text::deprecated())));
        let mut cells = vec![parts::named(to, icon::PACKAGE, hit.name, ().into_any())];
        cells.extend(names_repository.then(|| parts::datum("wrap", hit.repository.to_string())));
        cells.extend([
            parts::cell("wrap", parts::data("row", version.into_any())),
            parts::datum("wrap dim wide", hit.description),
            parts::datum("r wide", format::count(hit.downloads)),
            parts::datum("r wider", format::count(hit.stars)),
            parts::datum("r dim wider", format::ago(browser::now(), hit.updated_at)),
        ]);
        parts::row(cells)
    };
    let mut columns = vec![("", text::name())];
    columns.extend(names_repository.then(|| ("", text::repository())));
    columns.extend([
        ("", text::version()),
        ("wide", text::description()),
        ("r wide", text::downloads()),
        ("r wider", text::stars()),
        ("r wider", text::package_updated()),
    ]);
    parts::table(columns, hits.into_iter().map(row).collect())
}

fn pages(results: &SearchResults, offset: usize, address: Address) -> AnyView {
    let link = |label, offset: usize| {
        parts::link_button("btn", label, address.with("after", &offset.to_string()))
    };
    let end = offset.saturating_add(PAGE_SIZE);
    let total = text::packages_total(format::count(results.total as u64));
    let mut inside = vec![parts::within("sub", total.into_any())];
    inside.extend(
        (offset > 0).then(|| link(text::previous_page(), offset.saturating_sub(PAGE_SIZE))),
    );
    inside.extend((end < results.total).then(|| link(text::next_page(), end)));
    parts::within("pages row", inside.into_any())
}
