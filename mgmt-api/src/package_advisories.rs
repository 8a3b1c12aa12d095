//! The security advisories of a cache.

use serde::{Deserialize, Serialize};

use crate::{Line, Method, Needs};

/// Gets the state of a cache's advisories, and all affected releases that it holds. The parameters preview
/// other rules, and are not stored.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
pub struct GetAdvisories {
    /// Whether malware counts as blocked.
    pub block_malware: Option<bool>,
    /// The least severity that counts as blocked, or `off`.
    pub block_severity: Option<String>,
}

/// Deletes, refreshes or acknowledges the advisories of a cache.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
pub struct ChangeAdvisories {
    /// Delete them. The cache must have no feed, and must not block by them.
    pub clear: bool,
    /// Request the feed now, and wait for it.
    pub refresh: bool,
    /// The IDs of advisories that should no longer raise an alert.
    pub acknowledge: Vec<String>,
}

/// The body is a file in the OSV format, or a zip archive of such files.
pub const LOAD_ADVISORIES: Line = Line {
    name: "LoadAdvisories",
    method: Method::Put,
    path: "/api/v1/repositories/{repository}/advisory-file",
    status: 204,
    needs: Needs::Action("coffer:AdministerRepository"),
    about: "Add, update and withdraw the advisories of a cache that a file names",
};
