//! Download and search statistics. Days are UTC.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// The downloads of one day.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct DailyDownloads {
    /// The day, as `YYYY-MM-DD`.
    pub date: String,
    /// The downloads of all versions.
    pub downloads: u64,
    /// For a package, the downloads of up to 100 versions.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub versions: BTreeMap<String, u64>,
}

/// The downloads of one package.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct PackageDownloads {
    /// All downloads ever.
    pub total: u64,
    /// All downloads of each version that has any.
    pub versions: BTreeMap<String, u64>,
    /// Every day of the period, ending with today.
    pub days: Vec<DailyDownloads>,
}

impl PackageDownloads {
    /// All downloads of one version.
    pub fn of_version(&self, version: &str) -> u64 {
        self.versions.get(version).copied().unwrap_or(0)
    }
}

/// A frequently downloaded package.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct TopPackage {
    /// Its name.
    pub name: String,
    /// All its downloads ever.
    pub total: u64,
    /// Its downloads in the last 7 days.
    pub recent: u64,
}

/// How often a query was searched for.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct QueryCount {
    /// The query, in lower case.
    pub query: String,
    /// The number of searches.
    pub count: u64,
}

/// How a repository is used.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct RepositoryUsage {
    /// Whether downloads and searches are being counted.
    pub enabled: bool,
    /// All downloads ever.
    pub total_downloads: u64,
    /// Every day of the period, ending with today.
    pub days: Vec<DailyDownloads>,
    /// The 20 packages with the most recent downloads, among those that the caller may read.
    pub top_packages: Vec<TopPackage>,
    /// The searches in the period.
    pub searches: u64,
    /// The searches in the period that found nothing.
    pub empty_searches: u64,
    /// The 20 most frequent queries in the period.
    pub top_queries: Vec<QueryCount>,
    /// The 20 queries that most often found nothing.
    pub empty_queries: Vec<QueryCount>,
}
