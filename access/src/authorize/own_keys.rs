//! Users manage their own access keys without a policy that allows it.
//!
//! This only replaces a missing `Allow` in the user's policies. An explicit `Deny` still wins, and a
//! key with a policy of its own gets nothing that this policy does not allow.

use crate::action::{self, Action};
use crate::directory::Directory;
use crate::principal::Principal;
use crate::resource::{Identity, Resource};

/// Whether this is an action on the access keys of the caller's own user.
pub(super) fn is_own(
    directory: &Directory,
    principal: &Principal,
    action: &str,
    resource: Resource<'_>,
) -> bool {
    let Resource::Identity(_, Identity::User(owner)) = resource else { return false };
    is_key_action(action) && directory.name_of(principal).as_ref() == Some(owner)
}

/// Whether the caller is a user or a user's key, and the action is one on access keys.
pub(super) fn is_offered(principal: &Principal, action: &str) -> bool {
    let has_user = match principal {
        Principal::Anonymous => false,
        Principal::User(_) => true,
        Principal::Holder(key) => key.user.is_some(),
    };
    has_user && is_key_action(action)
}

fn is_key_action(action: &str) -> bool {
    [
        action::ListAccessKeys.name(),
        action::CreateAccessKey.name(),
        action::UpdateAccessKey.name(),
        action::DeleteAccessKey.name(),
    ]
    .contains(&action)
}
