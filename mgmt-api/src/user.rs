//! Users of an account, and their groups.

mod export;
mod minio;

use coffer_types::{GroupName, PolicyName, Timestamp, UserName};
use serde::{Deserialize, Serialize};

pub use self::export::*;
pub use self::minio::*;
use crate::hidden::Hidden;
use crate::{BucketGrant, NewAccessKey};

/// Lists the users of the account, by name.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ListUsers {
    /// What their names begin with.
    #[serde(default)]
    pub prefix: String,
    /// What their names contain, in any case.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub search: String,
    /// The group that they are in; `None` for all.
    #[serde(default)]
    pub group: Option<GroupName>,
    /// [`Users::next`] of the previous page.
    #[serde(default)]
    pub after: Option<UserName>,
}

/// A page of users.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Users {
    /// At most 200.
    pub users: Vec<User>,
    /// Where the next page begins, if there is one.
    pub next: Option<UserName>,
}

/// A user.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
#[expect(clippy::struct_excessive_bools, reason = "independent fields of a JSON object")]
pub struct User {
    /// The name.
    pub name: UserName,
    /// When the user was created.
    pub created: Timestamp,
    /// When the user or their grants were last changed, to be sent as [`ChangeUser::seen`].
    pub changed: Timestamp,
    /// Whether the user and the user's keys get in.
    pub active: bool,
    /// Whether there is a password. Without one, only access keys get in.
    pub has_password: bool,
    /// Whether two-factor authentication is on; absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_totp: bool,
    /// The identity provider through which the user signs in; absent for a local user.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub provider: Option<String>,
    /// Whether the user is locked out because the provider no longer confirms them; absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub suspended: bool,
    /// The policies from the user's groups at the provider. They count besides `policies`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub mapped_policies: Vec<AttachedPolicy>,
    /// The groups that the user is in.
    pub groups: Vec<GroupName>,
    /// All managed policies that count for the user, with where each comes from.
    pub policies: Vec<AttachedPolicy>,
    /// The same for inline policies, which only the IAM API changes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub inline_policies: Vec<AttachedPolicy>,
    /// How many access keys the user has.
    pub keys: u64,
    /// The day (UTC) on which the user last used the console or an access key; `None` for never.
    pub last_used_at: Option<Timestamp>,
    /// The attached policy that was generated from the user's grants, if there is one.
    pub grants_policy: Option<PolicyName>,
    /// The user's grants. `None` if their policy was edited so that it no longer fits them, or if
    /// the caller may not read it.
    pub grants: Option<Vec<BucketGrant>>,
}

/// A new user.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct CreatedUser {
    /// The user.
    #[serde(flatten)]
    pub user: User,
    /// The user's access key, if one was requested. Its secret is never shown again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key: Option<NewAccessKey>,
}

/// A policy of a user.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct AttachedPolicy {
    /// Its name.
    pub name: PolicyName,
    /// The group that it comes from; `None` if it is attached to the user.
    pub group: Option<GroupName>,
}

/// Describes the user in the path.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct GetUser {}

/// Creates a user, who may do what the policies and groups allow: nothing without any.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct CreateUser {
    /// The name.
    pub name: UserName,
    /// At least 12 characters; `None` for a program, which needs only access keys.
    #[serde(default)]
    pub password: Option<Hidden>,
    /// The groups to join.
    #[serde(default)]
    pub groups: Vec<GroupName>,
    /// The policies to attach.
    #[serde(default)]
    pub policies: Vec<PolicyName>,
    /// Bucket access, at most 50 grants. They become the attached policy `bucket-access-NAME`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub grants: Vec<BucketGrant>,
    /// Whether to create an access key for the user as well.
    #[serde(default)]
    pub create_key: bool,
}

impl CreateUser {
    /// A user without credentials or permissions.
    pub fn named(name: UserName) -> Self {
        let (groups, policies, grants) = Default::default();
        Self { name, password: None, groups, policies, grants, create_key: false }
    }
}

/// Changes the user in the path.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ChangeUser {
    /// Whether the user and the user's keys get in.
    pub active: bool,
    /// All groups that the user is in from now on.
    pub groups: Vec<GroupName>,
    /// All policies that are attached to the user from now on.
    pub policies: Vec<PolicyName>,
    /// Replaces the user's grants, and with them the policy `bucket-access-NAME`. An empty list
    /// deletes that policy; `None` leaves it as it is.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub grants: Option<Vec<BucketGrant>>,
    /// [`User::changed`] as it was read. If the user was changed since, the request is refused.
    #[serde(default)]
    pub seen: Option<Timestamp>,
}

/// Deletes the user in the path, with all keys and sessions.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct DeleteUser {}

/// Gives the user in the path another password, and ends all sessions of the user.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SetPassword {
    /// At least 12 characters.
    pub password: Hidden,
}

/// Gives whoever asks another password, and ends all other sessions of the user.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ChangePassword {
    /// The present one.
    pub old: Hidden,
    /// At least 12 characters.
    pub new: Hidden,
    /// The one-time code, if the user has two-factor authentication.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub code: Option<Hidden>,
}

/// Lists the groups of the account.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ListGroups {}

/// The groups of an account.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Groups {
    /// By name.
    pub groups: Vec<Group>,
}

/// A group of users.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Group {
    /// Its name.
    pub name: GroupName,
    /// When it was last changed, to be sent as [`ChangeGroup::seen`].
    pub changed: Timestamp,
    /// The policies that count for everybody in it.
    pub policies: Vec<PolicyName>,
    /// The names of its inline policies, which only the IAM API changes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub inline_policies: Vec<PolicyName>,
    /// How many users are in it.
    pub members: u64,
}

impl Group {
    /// Its attached and inline policies, for display.
    pub fn policy_list(&self) -> String {
        let mut names: Vec<_> = self.policies.iter().map(ToString::to_string).collect();
        names.extend(self.inline_policies.iter().map(|name| format!("{name} (inline)")));
        names.join(", ")
    }
}

/// Creates a group.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct CreateGroup {
    /// Its name.
    pub name: GroupName,
    /// The policies to attach.
    #[serde(default)]
    pub policies: Vec<PolicyName>,
}

/// Changes the group in the path.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ChangeGroup {
    /// All policies that are attached to it from now on.
    pub policies: Vec<PolicyName>,
    /// [`Group::changed`] as it was read. If it was changed since, the request is refused.
    #[serde(default)]
    pub seen: Option<Timestamp>,
}

/// Adds users to the group in the path: all of them, or none.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct AddGroupMembers {
    /// At most 200 users. Those who are members already are skipped.
    pub users: Vec<UserName>,
}

/// Removes users from the group in the path: all of them, or none.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct RemoveGroupMembers {
    /// At most 200 users. Those who are not members are skipped.
    pub users: Vec<UserName>,
}

/// Deletes the group in the path. Its members stay.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct DeleteGroup {}
