//! The size and health of a repository, and the results of testing its upstreams.

use coffer_types::Timestamp;
use serde::{Deserialize, Serialize};

/// The size and health of a repository.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct RepositoryStatus {
    /// `healthy`, `failing`, `offline`, or `unchecked` for an upstream that was not contacted since
    /// the server started. Later versions may add values.
    pub health: String,
    /// What fails. Only administrators see it.
    pub problems: Vec<String>,
    /// Absent for a group, before the first count, and for a caller who may not read all packages.
    pub size: Option<RepositorySize>,
}

impl RepositoryStatus {
    /// Nothing is known to fail.
    pub const HEALTHY: &str = "healthy";
    /// An upstream, following or a clean-up fails, or search is incomplete; for a group, the upstream
    /// of a member fails.
    pub const FAILING: &str = "failing";
    /// A cache is set to serve only what it has.
    pub const OFFLINE: &str = "offline";
    /// The upstream of a cache was not contacted yet.
    pub const UNCHECKED: &str = "unchecked";
}

/// What a repository held when it was last counted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct RepositorySize {
    /// The number of packages.
    pub packages: u64,
    /// The size of all its objects, including indexes and versions that can be restored.
    pub bytes: u64,
    /// When it was counted.
    pub counted_at: Timestamp,
}

/// The results of testing the servers that a repository connects to.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct UpstreamTests {
    /// One for each server. It is empty if the repository connects to none.
    pub tests: Vec<UpstreamTest>,
}

/// The result of testing one server.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct UpstreamTest {
    /// Whether it responded properly.
    pub passed: bool,
    /// What was found. It names the server.
    pub message: String,
}
