//! What ties a user to an identity provider.

use coffer_types::{PolicyName, Timestamp};

use crate::model::secret::Secret;

/// The part of a user that a provider decides.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct External {
    /// The provider's ID.
    pub provider: String,
    /// The user's permanent ID at the provider.
    pub(crate) subject: String,
    /// The policies that the user's groups map to, sorted.
    pub policies: Vec<PolicyName>,
    /// The end of the lease, which each confirmation extends. `None` once the provider has removed
    /// the user.
    pub valid_until: Option<Timestamp>,
    /// What the provider needs for a recheck, such as a refresh token.
    pub(crate) credential: Option<Secret>,
}

impl External {
    /// The same identity, without any access.
    pub(crate) fn removed(&self) -> Self {
        Self { policies: Vec::new(), valid_until: None, credential: None, ..self.clone() }
    }
}
