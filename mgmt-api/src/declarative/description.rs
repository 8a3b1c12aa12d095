//! The live description of a declarative repository: its schema in plain words, and its state.

use coffer_types::Timestamp;
use serde::{Deserialize, Serialize};

use super::SchemaProblem;

/// Describes the schema and the state of a declarative repository.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct DescribeRepository {}

/// What a repository's schema defines. All texts come from the schema's author: show them as text.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct RepositoryDescription {
    /// The `etag` of the schema that is described.
    pub etag: String,
    /// When that schema was loaded.
    pub stored_at: Timestamp,
    /// Findings that did not prevent loading.
    pub warnings: Vec<SchemaProblem>,
    /// The schema's header, and how many parts of each kind it has.
    pub overview: Vec<DescriptionTable>,
    /// Entities with their fields, and versioning.
    pub entities: Vec<DescriptionTable>,
    /// Blob stores, key-value stores, documents and indexes.
    pub storage: Vec<DescriptionTable>,
    /// The routes, in the schema's order.
    pub routes: Vec<RouteDescription>,
    /// The scopes.
    pub scopes: Vec<ScopeDescription>,
    /// Which scopes the routes require.
    pub policies: Vec<DescriptionTable>,
    /// Feature flags, caching, limits, retention and events.
    pub features: Vec<DescriptionTable>,
    /// The upstreams.
    pub upstreams: Vec<UpstreamDescription>,
    /// The current state of caches and sweeps.
    pub status: Vec<DescriptionTable>,
}

/// A table for people to read. Titles and columns may change between releases.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct DescriptionTable {
    /// Its heading.
    pub title: String,
    /// The headings of its columns.
    pub columns: Vec<String>,
    /// Its rows, each with one text per column.
    pub rows: Vec<Vec<String>>,
}

/// A route of a schema.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct RouteDescription {
    /// Its id.
    pub id: String,
    /// Its HTTP method.
    pub method: String,
    /// Its path below the repository's URL.
    pub path: String,
    /// Its tags.
    pub tags: Vec<String>,
    /// The scopes that it requires: all entries, each such as `write` or `write or admin`.
    pub scopes: Vec<String>,
    /// Its pipeline.
    pub steps: Vec<StepDescription>,
}

/// A step of a pipeline.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct StepDescription {
    /// The operation, such as `kv.get`.
    pub op: String,
    /// The category of the operation, such as `auth`.
    pub category: String,
    /// What the step does, in plain words.
    pub sentence: String,
    /// The step as JSON text.
    pub json: String,
}

/// A scope of a schema.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct ScopeDescription {
    /// Its name.
    pub name: String,
    /// The storage operations that it permits.
    pub actions: Vec<String>,
    /// The policy actions that a caller needs in order to hold it.
    pub policy_actions: Vec<String>,
}

/// An upstream of a schema.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct UpstreamDescription {
    /// Its name.
    pub name: String,
    /// Its base URL.
    pub url: String,
    /// Its authentication mode.
    pub auth: String,
    /// The result of the last health check; null if none has run.
    pub healthy: Option<bool>,
    /// When that check ran.
    pub checked_at: Option<Timestamp>,
    /// Why that check failed, or why its secret cannot be sent; otherwise empty.
    pub detail: String,
}

/// Counts the next batch of a repository's objects.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
pub struct GetRepositoryStatistics {
    /// `next` of the previous response.
    pub after: Option<String>,
}

/// The counts of one batch. The sum over all batches describes the repository.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct RepositoryStatistics {
    /// The counts by area.
    pub areas: Vec<AreaStatistics>,
    /// Where the next batch begins; null at the end.
    pub next: Option<String>,
}

/// The objects of one area of a repository, such as a document type or a blob store.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct AreaStatistics {
    /// The name of the area.
    pub area: String,
    /// The number of objects.
    pub objects: u64,
    /// Their size in bytes.
    pub bytes: u64,
}

/// Lists the keys of a repository's objects.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
pub struct ListRepositoryKeys {
    /// Only keys that begin with this text, below the repository's prefix.
    pub prefix: String,
    /// `next` of the previous response.
    pub after: Option<String>,
    /// The maximum number of keys, from 1 to 1000; by default 100.
    pub limit: Option<usize>,
}

/// A page of keys.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct RepositoryKeys {
    /// The keys, in ascending order.
    pub keys: Vec<RepositoryKey>,
    /// Where the next page begins; null at the end.
    pub next: Option<String>,
}

/// An object of a repository.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct RepositoryKey {
    /// Its key below the repository's prefix.
    pub key: String,
    /// Its size in bytes.
    pub size: u64,
    /// When it was last written.
    pub modified: Timestamp,
}
