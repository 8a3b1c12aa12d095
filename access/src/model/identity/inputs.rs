//! The inputs of IAM calls. Authorization derives the resource from them.

use std::sync::Arc;

use coffer_types::{AccessKeyId, AccountId, GroupName, PolicyName, SessionId, Timestamp, UserName};

use crate::model::account::KeyTerms;
use crate::model::secret::Secret;
use crate::policy::WrittenPolicy;

/// The server as a whole, for actions on it. Only the root account may do them.
#[derive(Clone, Copy, Debug)]
pub struct Server;

/// The users, keys and sessions of an account.
#[derive(Clone, Copy, Debug)]
pub struct IamOf(pub AccountId);

/// A user to be created.
#[derive(Clone, Debug)]
pub struct NewUser {
    /// The account.
    pub account: AccountId,
    /// The name.
    pub name: UserName,
    /// The password, if there shall be one.
    pub password: Option<Secret>,
    /// What the user gets.
    pub attached: Attached,
    /// The policy generated from the user's bucket grants, if there are any.
    pub bucket_access: Option<Arc<WrittenPolicy>>,
    /// Whether the user gets an access key.
    pub with_key: bool,
}

/// What is attached to a user.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Attached {
    /// The policies.
    pub policies: Vec<PolicyName>,
    /// The groups.
    pub groups: Vec<GroupName>,
}

/// A user of an account, by name.
#[derive(Clone, Debug)]
pub struct UserOf {
    /// The account.
    pub account: AccountId,
    /// The name.
    pub name: UserName,
}

/// Which users to list, by name.
#[derive(Clone, Debug)]
pub struct ListUsers {
    /// The account.
    pub account: AccountId,
    /// What their names begin with.
    pub prefix: String,
    /// The group that they are in.
    pub group: Option<GroupName>,
    /// The last one of the previous page.
    pub after: Option<UserName>,
    /// At most so many.
    pub limit: usize,
}

/// A group of an account, by name.
#[derive(Clone, Debug)]
pub struct GroupOf {
    /// The account.
    pub account: AccountId,
    /// The name.
    pub name: GroupName,
}

/// A policy of an account, by name.
#[derive(Clone, Debug)]
pub struct PolicyOf {
    /// The account.
    pub account: AccountId,
    /// The name.
    pub name: PolicyName,
}

/// A session of an account.
#[derive(Clone, Debug)]
pub struct SessionOf {
    /// The account.
    pub account: AccountId,
    /// The session.
    pub id: SessionId,
    /// Its user, if that is the caller's own.
    pub own_user: Option<UserName>,
}

/// An access key to be made.
#[derive(Clone, Debug)]
pub struct NewKey {
    /// The account.
    pub account: AccountId,
    /// Whose it shall be; `None` for a key of the account itself.
    pub user: Option<UserName>,
    /// What can be changed about it later.
    pub terms: KeyTerms,
    /// Keys that are deleted in the same step.
    pub replaces: Vec<AccessKeyId>,
}

/// A bearer token to be created for the caller.
#[derive(Clone, Debug)]
pub struct NewToken {
    /// The caller's account.
    pub account: AccountId,
    /// The caller's user; `None` for a key of the account itself.
    pub user: Option<UserName>,
    /// What it is for.
    pub description: String,
    /// A short description of `policy`.
    pub scope: String,
    /// Narrows the caller's permissions.
    pub policy: Arc<WrittenPolicy>,
    /// After 30 days by default.
    pub expires: Option<Timestamp>,
}

/// An access key of an account.
#[derive(Clone, Debug)]
pub struct KeyOf {
    /// The account.
    pub account: AccountId,
    /// Whose it is; `None` for a key of the account itself, and for one that does not exist.
    pub user: Option<UserName>,
    /// Its id.
    pub id: AccessKeyId,
}

/// Which access keys to list.
#[derive(Clone, Debug)]
pub struct ListKeys {
    /// The account.
    pub account: AccountId,
    /// Whose; `None` for all.
    pub user: Option<UserName>,
}
