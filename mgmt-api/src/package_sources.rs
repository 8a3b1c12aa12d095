//! The state of caches and groups, reserved names, and clean-up.

use coffer_package_types::CleanupRules;
use serde::{Deserialize, Serialize};

/// Gets the state of a repository's upstream, its reserved names and its last clean-up.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
pub struct GetRepositorySources {
    /// For a group: a package whose member is wanted.
    pub name: Option<String>,
}

/// Lets groups request the name of a deleted package from their caches again.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ReleasePackageName {
    /// The package.
    pub name: String,
}

/// Previews or runs a clean-up. The rules are not stored.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
pub struct CleanUpRepository {
    /// By default the stored ones.
    pub rules: Option<CleanupRules>,
    /// Whether to really delete.
    pub delete: bool,
}
