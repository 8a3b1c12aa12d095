//! Lists that need no query: trending, recent, featured, categories, related and dependents.

use std::cmp::Reverse;

use coffer_package_search::{Field, Page, Query, Totals, View, check_text};
use coffer_package_types::{Category, Discovery, SearchHit, SearchResults, SearchSort};

use super::cache::open;
use super::curation::Curation;
use super::document::pin;
use super::find::run;
use super::visible;
use crate::failure::Failure;
use crate::store::RepositoryCaller;

/// Publishers can name any number of categories. Only the largest are listed.
const UNMANAGED_CATEGORIES_MAX: usize = 200;

/// The packages with the most recent downloads, of those that have any.
pub(crate) async fn trending(
    caller: &RepositoryCaller,
    category: Option<&str>,
    limit: usize,
) -> Result<Vec<SearchHit>, Failure> {
    check_text(category.unwrap_or_default())?;
    let mut query = Query::default();
    query.require(Field::Category, category.as_slice());
    let page = Page { order: SearchSort::Trending, limit, ..Page::default() };
    let mut hits = run(caller, &query, page).await?.hits;
    hits.retain(|hit| hit.recent_downloads > 0);
    Ok(hits)
}

/// The packages with the newest releases.
pub(crate) async fn recent(
    caller: &RepositoryCaller,
    limit: usize,
) -> Result<Vec<SearchHit>, Failure> {
    Ok(by_update(caller, limit).await?.hits)
}

async fn by_update(caller: &RepositoryCaller, limit: usize) -> Result<SearchResults, Failure> {
    run(caller, &Query::default(), Page { order: SearchSort::Updated, limit, ..Page::default() })
        .await
}

pub(crate) async fn featured(caller: &RepositoryCaller) -> Result<Vec<SearchHit>, Failure> {
    let packages = open(caller).await?.curation.featured.clone();
    lookup(caller, &packages).await
}

/// Those of the packages that exist and are readable.
pub(crate) async fn lookup(
    caller: &RepositoryCaller,
    packages: &[String],
) -> Result<Vec<SearchHit>, Failure> {
    visible::list(caller, |view| packages.iter().filter_map(|it| view.get(it)).collect()).await
}

pub(crate) async fn related(
    caller: &RepositoryCaller,
    package: &str,
    limit: usize,
) -> Result<Vec<SearchHit>, Failure> {
    visible::list(caller, |view| view.related(package, limit)).await
}

/// The packages whose latest version depends on this one. With a version: those that require
/// exactly it (in Zig, also by an older release) or a range, which is not evaluated.
pub(crate) async fn dependents(
    caller: &RepositoryCaller,
    package: &str,
    version: Option<&str>,
    offset: usize,
    limit: usize,
) -> Result<SearchResults, Failure> {
    let mut query = Query::default();
    if version.is_some() {
        query.require(Field::LocalDependency, &[&pin(package, version), &pin(package, None)]);
    } else {
        query.require(Field::LocalDependency, &[package]);
    }
    run(caller, &query, Page { order: SearchSort::Downloads, reverse: false, offset, limit }).await
}

pub(crate) async fn totals(caller: &RepositoryCaller) -> Result<Totals, Failure> {
    visible::query(caller, |_, view| view.totals()).await
}

/// The largest categories first.
pub(crate) async fn categories(caller: &RepositoryCaller) -> Result<Vec<Category>, Failure> {
    visible::query(caller, |catalog, view| list_categories(view, &catalog.curation)).await
}

fn list_categories(view: View<'_>, curation: &Curation) -> Vec<Category> {
    let counts = view.categories();
    let is_managed = |slug: &str| curation.categories.contains_key(slug);
    let mut slugs: Vec<_> = counts.keys().copied().filter(|slug| !is_managed(slug)).collect();
    let count = |slug: &str| counts.get(slug).copied().unwrap_or(0);
    slugs.sort_by_cached_key(|slug| Reverse(count(slug)));
    slugs.truncate(UNMANAGED_CATEGORIES_MAX);
    slugs.extend(curation.categories.keys().map(String::as_str));
    slugs.sort_by_cached_key(|slug| (Reverse(count(slug)), *slug));
    let describe = |slug: &str| {
        let managed = curation.categories.get(slug).cloned().unwrap_or_default();
        Category {
            slug: slug.to_owned(),
            title: if managed.title.is_empty() { slug.to_owned() } else { managed.title },
            description: managed.description,
            count: count(slug),
            managed: is_managed(slug),
            assigned: managed
                .packages
                .into_iter()
                .filter(|package| view.contains(package))
                .collect(),
        }
    };
    slugs.into_iter().map(describe).collect()
}

/// The lists of a home page, with up to `limit` trending and recent packages.
pub(crate) async fn discovery(
    caller: &RepositoryCaller,
    limit: usize,
) -> Result<Discovery, Failure> {
    let recent = by_update(caller, limit).await?;
    Ok(Discovery {
        packages: recent.total,
        featured: featured(caller).await?,
        trending: trending(caller, None, limit).await?,
        recent: recent.hits,
        categories: categories(caller).await?,
    })
}
