//! A managed policy of an account.

use std::sync::Arc;

use coffer_types::{AccountId, PolicyName, Timestamp};

use crate::policy::WrittenPolicy;

/// A policy that can be attached.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct NamedPolicy {
    /// The account that it belongs to.
    pub(crate) account: AccountId,
    /// Its name, which nobody changes.
    pub(crate) name: PolicyName,
    /// When it was last changed. No two changes have the same time.
    pub(crate) changed: Timestamp,
    /// What it says.
    pub(crate) written: Arc<WrittenPolicy>,
}

/// An earlier version of a policy.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PolicyVersion {
    /// When it was saved.
    pub created: Timestamp,
    /// The policy document.
    pub text: String,
}
