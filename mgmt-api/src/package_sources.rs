//! The state of caches and groups, reserved names, and clean-up.

use coffer_package_types::{CleanedVersion, CleanupRules};
use serde::{Deserialize, Serialize};

/// Gets the state of a repository's upstream, its reserved names and its last clean-up.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
pub struct GetRepositorySources {
    /// For a group: a package whose member is wanted.
    pub name: Option<String>,
}

/// Tests the upstreams of a repository, and the repository that it follows, with their credentials.
/// It takes at most five seconds, and a failed test is part of the response.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct TestUpstreams {}

/// Lets groups request the name of a deleted package from their caches again.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ReleasePackageName {
    /// The package.
    pub name: String,
    /// Only check that it could be done, and change nothing.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub dry_run: bool,
}

/// Previews or runs a clean-up. The rules are not stored.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
pub struct CleanUpRepository {
    /// By default the stored ones.
    pub rules: Option<CleanupRules>,
    /// Whether to really delete.
    pub delete: bool,
    /// The `listed` versions of a preview. No others are deleted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub only: Option<Vec<CleanedVersion>>,
}
