//! Search results, categories and dependency graphs.

use coffer_types::{PackageFormat, RepositoryName, Timestamp};
use serde::{Deserialize, Serialize};

/// The order of search results.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub enum SearchSort {
    /// The best match first.
    #[default]
    Relevance,
    /// The most downloads first.
    Downloads,
    /// The most recent downloads first.
    Trending,
    /// The most stars first.
    Stars,
    /// The most recent release first.
    Updated,
    /// The newest package first.
    Created,
    /// From A to Z.
    Name,
}

impl SearchSort {
    /// Every order.
    pub const ALL: [Self; 7] = [
        Self::Relevance,
        Self::Downloads,
        Self::Trending,
        Self::Stars,
        Self::Updated,
        Self::Created,
        Self::Name,
    ];

    /// Its name in URLs and commands.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Relevance => "relevance",
            Self::Downloads => "downloads",
            Self::Trending => "trending",
            Self::Stars => "stars",
            Self::Updated => "updated",
            Self::Created => "created",
            Self::Name => "name",
        }
    }

    /// The order with this name.
    pub fn parse(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|sort| sort.as_str() == name)
    }
}

/// A package in search results or a discovery list.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct SearchHit {
    /// The repository that holds it.
    pub repository: RepositoryName,
    /// That repository's format.
    pub format: PackageFormat,
    /// Its canonical name, as in policies.
    pub package: String,
    /// Its name as published.
    pub name: String,
    /// The version that an installation would get.
    pub latest: String,
    /// Its description.
    pub description: String,
    /// Its keywords or topics.
    pub keywords: Vec<String>,
    /// The slugs of its categories.
    pub categories: Vec<String>,
    /// Its license.
    pub license: Option<String>,
    /// Whether the latest version is deprecated or yanked.
    pub deprecated: bool,
    /// Whether an administrator has featured it.
    pub featured: bool,
    /// All its downloads.
    pub downloads: u64,
    /// Its downloads of the last seven days.
    pub recent_downloads: u64,
    /// How many users have starred it.
    pub stars: u64,
    /// When its first version was published.
    pub created_at: Timestamp,
    /// When its newest version was published.
    pub updated_at: Timestamp,
    /// Its relevance. Scores are comparable only within one result.
    pub score: u32,
}

/// A page of search results.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = PackageSearchResults))]
#[serde(rename_all = "camelCase")]
pub struct SearchResults {
    /// The packages on this page.
    pub hits: Vec<SearchHit>,
    /// How many packages match, of those that the caller can read.
    pub total: usize,
}

/// A category that publishers have named or an administrator has defined.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Category {
    /// Its name in queries and URLs.
    pub slug: String,
    /// Its title, which defaults to the slug.
    pub title: String,
    /// What belongs in it.
    pub description: String,
    /// How many of its packages the caller can read.
    pub count: usize,
    /// Whether an administrator has defined it.
    pub managed: bool,
    /// The packages that an administrator has added to it.
    pub assigned: Vec<String>,
}

/// The lists on a repository's home page.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Discovery {
    /// How many packages the caller can read.
    pub packages: usize,
    /// The packages that administrators have pinned.
    pub featured: Vec<SearchHit>,
    /// The most downloaded in the last seven days.
    pub trending: Vec<SearchHit>,
    /// The most recently updated.
    pub recent: Vec<SearchHit>,
    /// The managed categories and the 200 largest others, by size.
    pub categories: Vec<Category>,
}

/// The transitive dependencies of a package, following the latest version of each.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct DependencyGraph {
    /// The package, then its dependencies by distance.
    pub nodes: Vec<DependencyNode>,
    /// Paths that end where they start, such as `a, b, a`.
    pub cycles: Vec<Vec<String>>,
    /// Whether nodes or cycles were left out because there are too many.
    pub truncated: bool,
}

/// A package in a dependency graph.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct DependencyNode {
    /// Its canonical name.
    pub name: String,
    /// Its latest version.
    pub version: String,
    /// Its dependencies in this repository.
    pub dependencies: Vec<String>,
    /// Its dependencies that are not in this repository, or that the caller cannot read.
    pub external: Vec<String>,
}

/// How a package relates to others in its repository.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct PackageRelations {
    /// What it depends on.
    pub graph: DependencyGraph,
    /// What depends on it, the most downloaded first.
    pub dependents: SearchResults,
    /// Similar packages.
    pub related: Vec<SearchHit>,
}
