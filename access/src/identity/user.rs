//! A user of an account.

use std::sync::Arc;

use coffer_types::{GroupName, PolicyName, Timestamp, UserId, UserName};

use super::Registration;
use crate::account::{Account, LastUse};
use crate::secret::Secret;

/// A user, who may do what the policies of the user and of the user's groups allow.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct User {
    /// The id, which never changes.
    pub id: UserId,
    /// The name, which may change.
    pub name: UserName,
    /// The account that the user belongs to.
    pub account: Arc<Account>,
    /// When the user was created.
    pub created: Timestamp,
    /// When the user was last changed. No two changes have the same time.
    pub changed: Timestamp,
    /// Whether the user and the user's keys get in.
    pub active: bool,
    /// The policies that are attached to the user.
    pub policies: Vec<PolicyName>,
    /// The groups that the user is in.
    pub groups: Vec<GroupName>,
    /// The hash of the password; `None` if only keys get in.
    pub(crate) password: Option<Secret>,
    /// When the user last signed in or used a session.
    pub(crate) used: LastUse,
    /// `None` if an administrator created the user.
    pub(crate) registration: Option<Registration>,
}

impl User {
    /// Whether there is a password.
    pub fn has_password(&self) -> bool {
        self.password.is_some()
    }
}
