//! Owners, aliases, trusted keys, comments and stars.

use coffer_types::Timestamp;
use serde::{Deserialize, Serialize};

/// What a user may do with a package, within what their policies allow.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "lowercase")]
pub enum PackageRole {
    /// Publishes, deprecates, deletes and restores versions, and assigns roles and aliases.
    Owner,
    /// Publishes and deprecates versions.
    Collaborator,
}

/// The users who may change a package.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct PackageOwners {
    /// Its owners. If there are none, policies alone decide.
    pub owners: Vec<String>,
    /// Its collaborators.
    pub collaborators: Vec<String>,
}

/// The `owner` part of the names of Zig packages.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Namespace {
    /// Its name.
    pub name: String,
    /// The users who may create packages in it. If there are none, policies alone decide.
    pub members: Vec<String>,
}

/// A short name for a Zig package.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Alias {
    /// The short name.
    pub name: String,
    /// The package, as `owner/repo`.
    pub package: String,
    /// When it was pointed to this package.
    pub created: Timestamp,
    /// By whom.
    pub by: String,
    /// Whether the caller may move or delete it. Only lists say so.
    #[serde(default, rename = "mayChange", skip_serializing_if = "std::ops::Not::not")]
    pub may_change: bool,
}

/// A page of aliases.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Aliases {
    /// The aliases, by name.
    pub aliases: Vec<Alias>,
    /// The name after which the next page begins; null on the last page.
    pub next: Option<String>,
}

/// One change of an alias.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct AliasChange {
    /// The package that it was pointed to, or removed from.
    pub package: String,
    /// Whether the alias was deleted.
    pub deleted: bool,
    /// The accepted proposal that caused the change.
    pub proposal: Option<u64>,
    /// When it was changed.
    pub time: Timestamp,
    /// By whom.
    pub by: String,
}

/// The recent changes of an alias.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct AliasHistory {
    /// The changes, newest first.
    pub changes: Vec<AliasChange>,
    /// Whether older changes were dropped.
    pub more: bool,
}

/// An open request to point an alias to a package.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct AliasProposal {
    /// Its number.
    pub id: u64,
    /// The short name.
    pub alias: String,
    /// The package.
    pub package: String,
    /// Why it was proposed.
    pub reason: String,
    /// When it was proposed.
    pub created: Timestamp,
    /// By whom.
    pub by: String,
    /// The votes in favour.
    pub votes_for: u32,
    /// The votes against.
    pub votes_against: u32,
    /// The caller's vote.
    pub own_vote: Option<Vote>,
}

/// The open alias proposals of a repository.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct AliasProposals {
    /// The proposals, oldest first.
    pub proposals: Vec<AliasProposal>,
}

/// A vote on a proposal.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "lowercase")]
pub enum Vote {
    /// In favour.
    Up,
    /// Against.
    Down,
}

/// A signing key that an administrator trusts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct TrustedKey {
    /// The SHA-256 of the Ed25519 public key, in hexadecimal.
    pub fingerprint: String,
    /// Whose key it is.
    pub label: String,
    /// Since when it is trusted.
    pub created: Timestamp,
    /// Who added it.
    pub by: String,
}

/// The trusted signing keys of a repository.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct TrustedKeys {
    /// The keys, by fingerprint.
    pub keys: Vec<TrustedKey>,
}

/// A comment on a package.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Comment {
    /// Its number within the package.
    pub id: u64,
    /// The comment that it replies to.
    pub parent: Option<u64>,
    /// The author's name at the time of writing.
    pub author: String,
    /// The author's user id, or `account` for the account's own key.
    pub author_id: String,
    /// Plain text.
    pub text: String,
    /// When it was posted.
    pub created: Timestamp,
    /// When it was last edited.
    pub edited: Option<Timestamp>,
    /// Whether the caller may edit it.
    pub may_edit: bool,
    /// Whether the caller may delete it.
    pub may_delete: bool,
}

/// The comments on a package.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Comments {
    /// All comments, oldest first.
    pub comments: Vec<Comment>,
    /// Whether the caller may post comments and star the package.
    pub may_post: bool,
}

/// The stars of a package.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Stars {
    /// How many users have starred it.
    pub count: u64,
    /// Whether the caller has.
    pub starred: bool,
}
