//! A group of users.

use coffer_types::{AccountId, GroupName, PolicyName, Timestamp};

/// A group of users. Who is in it is noted with the users.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Group {
    /// The account that it belongs to.
    pub account: AccountId,
    /// Its name, which nobody changes.
    pub name: GroupName,
    /// When it was last changed. No two changes have the same time.
    pub changed: Timestamp,
    /// The policies that count for everybody in it.
    pub policies: Vec<PolicyName>,
}
