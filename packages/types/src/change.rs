//! The request that changes a repository.

use serde::{Deserialize, Serialize};

use crate::{CleanupRules, ListEdit, RepositoryList, SettingsChange, SourcesChange};

/// Updates a repository. Omitted fields keep their values.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
pub struct ChangeRepository {
    /// Whether anonymous users can read it. Initially false.
    pub public: Option<bool>,
    /// Whether versions can be overwritten. Initially true only for image tags.
    pub replace: Option<bool>,
    /// The maximum file size: a number of bytes, or a string such as `0.5 GiB`.
    #[serde(deserialize_with = "coffer_types::quantity::optional_size")]
    pub largest_file: Option<u64>,
    /// Additional host names that serve it at their root. Only the root account can set them.
    pub hosts: Option<Vec<String>>,
    /// Whether a cache or a declarative repository may connect to private addresses. Initially false. Only an
    /// administrator of the store can turn it on.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub allow_private_upstream: Option<bool>,
    /// Changes to its presentation, publishing rules and limits.
    #[serde(skip_serializing_if = "SettingsChange::is_empty")]
    pub settings: SettingsChange,
    /// Changes to its upstream or its members.
    #[serde(skip_serializing_if = "SourcesChange::is_empty")]
    pub sources: SourcesChange,
    /// New clean-up rules, which replace all earlier ones.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cleanup: Option<CleanupRules>,
    /// Entries to add to lists or to remove from them, after the other changes.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub edits: Vec<ListEdit>,
}

impl ChangeRepository {
    /// Whether it changes how the repository connects to an upstream, so that a test is due.
    pub fn changes_connection(&self) -> bool {
        let sources = &self.sources;
        self.allow_private_upstream.is_some()
            || sources.upstream.is_some()
            || sources.upstream_user.is_some()
            || sources.upstream_secret.is_some()
            || sources.upstream_ca.is_some()
            || sources.credential_origins.is_some()
            || sources.proxy.is_some()
            || sources.offline == Some(false)
            || self.edits.iter().any(|it| it.list == RepositoryList::CredentialOrigins)
    }
}
