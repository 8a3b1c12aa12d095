//! Searches in one repository or several, and completion of names.

use std::cmp::Reverse;

use coffer_package_search::{Field, Page, Query, QueryError, check_text, fold_name};
use coffer_package_types::{SearchHit, SearchResults, SearchSort};

use super::visible;
use crate::failure::Failure;
use crate::store::RepositoryCaller;
use crate::usage;

const LIMIT_MAX: usize = 250;
/// Merging needs all earlier results of each repository.
const MERGED_OFFSET_MAX: usize = 10_000;

/// A search. The filters apply in addition to those in the query.
#[derive(Clone, Debug, Default)]
pub(crate) struct SearchRequest {
    /// Empty for all packages.
    pub(crate) query: String,
    /// Takes a malformed query as part of a name, for clients that may send any text.
    pub(crate) is_lenient: bool,
    pub(crate) language: Option<String>,
    pub(crate) category: Option<String>,
    pub(crate) tag: Option<String>,
    pub(crate) author: Option<String>,
    pub(crate) owner: Option<String>,
    pub(crate) license: Option<String>,
    pub(crate) maintainer: Option<String>,
    pub(crate) sort: SearchSort,
    pub(crate) reverse: bool,
    pub(crate) offset: usize,
    pub(crate) limit: usize,
}

impl From<QueryError> for Failure {
    fn from(error: QueryError) -> Self {
        Self::invalid(error.to_string())
    }
}

impl SearchRequest {
    fn parse(&self) -> Result<Query, Failure> {
        if self.limit > LIMIT_MAX {
            return Err(Failure::invalid(format!("a page has at most {LIMIT_MAX} results")));
        }
        let mut query = match Query::parse(&self.query) {
            Err(_) if self.is_lenient => Query::literal(&self.query),
            parsed => parsed?,
        };
        for (field, value) in [
            (Field::Language, &self.language),
            (Field::Category, &self.category),
            (Field::Tag, &self.tag),
            (Field::Author, &self.author),
            (Field::Owner, &self.owner),
            (Field::License, &self.license),
            (Field::Maintainer, &self.maintainer),
        ] {
            if let Some(value) = value {
                check_text(value)?;
                query.require(field, &[value]);
            }
        }
        Ok(query)
    }

    fn page(&self) -> Page {
        Page { order: self.sort, reverse: self.reverse, offset: self.offset, limit: self.limit }
    }
}

/// Searches the caller's repository. The first page counts in the query statistics.
pub(crate) async fn search(
    caller: &RepositoryCaller,
    request: &SearchRequest,
) -> Result<SearchResults, Failure> {
    let results = run(caller, &request.parse()?, request.page()).await?;
    if request.offset == 0 {
        usage::count_query(caller, &request.query, results.total);
    }
    Ok(results)
}

pub(super) async fn run(
    caller: &RepositoryCaller,
    query: &Query,
    page: Page,
) -> Result<SearchResults, Failure> {
    visible::query(caller, |catalog, view| {
        let found = view.search(query, page);
        let hits = found.hits.into_iter().map(|hit| catalog.describe(caller, hit)).collect();
        SearchResults { hits, total: found.total }
    })
    .await
}

/// Searches the repository of each caller and merges the results. This is not counted in the query
/// statistics, because the console searches on every keystroke.
pub(crate) async fn search_across(
    callers: &[RepositoryCaller],
    request: &SearchRequest,
) -> Result<SearchResults, Failure> {
    struct Ranked {
        rank: u64,
        hit: SearchHit,
    }
    let query = request.parse()?;
    if let [caller] = callers {
        return run(caller, &query, request.page()).await;
    }
    if request.offset > MERGED_OFFSET_MAX {
        return Err(Failure::invalid(format!(
            "across repositories the offset is at most {MERGED_OFFSET_MAX}: choose a repository"
        )));
    }
    let page = Page { offset: 0, limit: request.offset + request.limit, ..request.page() };
    let mut merged: Vec<Ranked> = Vec::new();
    let mut total = 0;
    for caller in callers {
        let (count, mut ranked) = visible::query(caller, |catalog, view| {
            let found = view.search(&query, page);
            let hits = found.hits.into_iter();
            let ranked =
                hits.map(|hit| Ranked { rank: hit.rank, hit: catalog.describe(caller, hit) });
            (found.total, ranked.collect::<Vec<_>>())
        })
        .await?;
        total += count;
        merged.append(&mut ranked);
        merged.sort_by_cached_key(|Ranked { rank, hit }| {
            (Reverse(*rank), fold_name(&hit.package), hit.package.clone(), hit.repository.clone())
        });
        if page.reverse {
            merged.reverse();
        }
        merged.truncate(page.limit);
        coffer_http_common::yield_now().await;
    }
    let hits = merged.into_iter().skip(request.offset).map(|ranked| ranked.hit).collect();
    Ok(SearchResults { hits, total })
}

/// Completes the beginning of a name.
pub(crate) async fn suggest(
    caller: &RepositoryCaller,
    prefix: &str,
    limit: usize,
) -> Result<Vec<SearchHit>, Failure> {
    check_text(prefix)?;
    visible::list(caller, |view| view.suggest(prefix, limit.min(LIMIT_MAX))).await
}
