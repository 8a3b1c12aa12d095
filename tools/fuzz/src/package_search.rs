//! Package search: the first line is a query, and each other line is all the texts of a package.

use coffer_package_search::{Document, Index, Listing, Page, Query};

/// No result names a package that the caller cannot read.
pub fn searches(input: &str) {
    let (text, packages) = input.split_once('\n').unwrap_or((input, ""));
    let mut index = Index::default();
    for line in packages.lines() {
        let listing = Listing {
            package: line.into(),
            description: line.into(),
            keywords: vec![line.into()],
            ..Listing::default()
        };
        index.insert(&Document { listing, readme: line.into(), ..Document::default() }, 0);
    }
    let index = Index::decode(&index.encode(Vec::new())).expect("its own snapshot");
    let can_read = |package: &str| package.len().is_multiple_of(2);
    let view = index.view(Some(&can_read));
    let mut hits = [view.suggest(text, 3), view.related(text, 3)].concat();
    if let Ok(query) = Query::parse(text) {
        let found = view.search(&query, Page { limit: 3, ..Page::default() });
        assert_eq!(found.hits.len(), found.total.min(3));
        hits.extend(found.hits);
    }
    assert!(hits.iter().all(|hit| can_read(&hit.listing.package)));
}
