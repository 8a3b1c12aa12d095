//! Scopes, and the policies that require them by route tag.

use super::id::ScopeId;
use super::operation::OpKind;

/// A named set of storage operations, which a caller holds through the store's access policies.
#[derive(Debug)]
pub struct Scope {
    /// The name by which policies and steps refer to it.
    pub name: String,
    /// What it is for.
    pub description: String,
    /// The storage operations that its routes may run, with `*` expanded.
    pub actions: Vec<OpKind>,
    /// A caller holds the scope if all of these are allowed on the package. Never empty, and not
    /// just `ReadPackage` if `actions` has a write.
    pub policy_actions: Vec<PolicyAction>,
}

impl Scope {
    /// Whether every reader of a package holds it.
    pub fn is_read_only(&self) -> bool {
        !self.policy_actions.iter().any(|action| action.changes_packages())
    }
}

/// An action of the store's access policies.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum PolicyAction {
    /// `coffer:ReadPackage`.
    ReadPackage,
    /// `coffer:PublishPackage`.
    PublishPackage,
    /// `coffer:DeletePackage`.
    DeletePackage,
    /// `coffer:AdministerRepository`.
    AdministerRepository,
}

impl PolicyAction {
    /// All actions.
    pub const ALL: [Self; 4] =
        [Self::ReadPackage, Self::PublishPackage, Self::DeletePackage, Self::AdministerRepository];

    /// Whether it permits more than reading.
    pub const fn changes_packages(self) -> bool {
        !matches!(self, Self::ReadPackage)
    }

    /// Its name in a policy document.
    pub const fn name(self) -> &'static str {
        match self {
            Self::ReadPackage => "coffer:ReadPackage",
            Self::PublishPackage => "coffer:PublishPackage",
            Self::DeletePackage => "coffer:DeletePackage",
            Self::AdministerRepository => "coffer:AdministerRepository",
        }
    }
}

/// Routes that have any of `tags` require any of `scopes`.
#[derive(Debug)]
pub struct TagPolicy {
    /// The policy's name.
    pub name: String,
    /// The route tags that it applies to.
    pub tags: Vec<String>,
    /// The scopes that satisfy it.
    pub scopes: Vec<ScopeId>,
}
