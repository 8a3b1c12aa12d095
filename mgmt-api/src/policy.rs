//! Policies of an account, and what they decide.

mod grant;

use coffer_types::{BucketName, GroupName, ObjectKey, PolicyName, Timestamp, UserName};
use serde::{Deserialize, Serialize};

pub use self::grant::*;

/// Lists the policies that can be attached.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ListPolicies {}

/// Policies.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Policies {
    /// The ready ones, then those of the account by name.
    pub policies: Vec<PolicyLine>,
}

/// A policy in a list.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct PolicyLine {
    /// Its name.
    pub name: PolicyName,
    /// What it is for, if it is a ready one. Those cannot be changed.
    pub about: Option<String>,
    /// How many users it is attached to.
    pub users: u64,
    /// How many groups it is attached to.
    pub groups: u64,
    /// What may not work as the author of the policy expects, each with its line and column.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

/// Reads the policy in the path.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct GetPolicy {}

/// A policy.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Policy {
    /// Its name.
    pub name: PolicyName,
    /// What it is for, if it is a ready one. Those cannot be changed.
    pub about: Option<String>,
    /// Its text.
    pub text: String,
    /// When it was last changed, to be sent as [`ChangePolicy::seen`]; 0 for a ready one.
    pub changed: Timestamp,
    /// The users that it is attached to, at most 200 of them.
    pub users: Vec<UserName>,
    /// The groups that it is attached to.
    pub groups: Vec<GroupName>,
    /// The roles that it is attached to.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub roles: Vec<UserName>,
    /// What may not work as the author of the policy expects, each with its line and column.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

/// Lists the earlier versions of the policy in the path.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ListPolicyVersions {}

/// The earlier versions of a policy.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct PolicyVersions {
    /// Newest first, without the current one. The last 5 are kept.
    pub versions: Vec<PolicyVersion>,
}

/// An earlier version of a policy.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct PolicyVersion {
    /// When it was saved.
    pub created_at: Timestamp,
    /// The policy document.
    pub text: String,
}

/// Creates a policy.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct CreatePolicy {
    /// Its name.
    pub name: PolicyName,
    /// Its text, in the language of AWS IAM.
    pub text: String,
}

/// Replaces the text of the policy in the path.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ChangePolicy {
    /// Its text, in the language of AWS IAM.
    pub text: String,
    /// [`Policy::changed`] as it was read. If it was changed since, the request is refused.
    #[serde(default)]
    pub seen: Option<Timestamp>,
}

/// Deletes the policy in the path, unless it is attached to somebody.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct DeletePolicy {}

/// Says what is wrong with a text, while somebody types it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct CheckPolicy {
    /// The text.
    pub text: String,
    /// The bucket whose policy it is; `None` for a policy of users, groups or access keys.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bucket: Option<BucketName>,
}

/// What is wrong with a text.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct CheckedPolicy {
    /// The first mistake; `None` if there is none. A misspelled action is one, although the
    /// policy of a user, group or key can be saved with it.
    pub mistake: Option<Mistake>,
    /// What may not work as the author of the text expects, each with its line and column.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

/// A mistake in a policy.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Mistake {
    /// The line, from 1.
    pub line: u64,
    /// The character of the line, from 1.
    pub column: u64,
    /// What is wrong, and perhaps what was meant.
    pub problem: String,
}

/// Lists the names of all actions that policies know.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ListActions {}

/// Names of actions, such as `s3:GetObject`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Actions {
    /// By service, then as the table has them.
    pub actions: Vec<String>,
}

/// Asks whether somebody may do something. Nothing is done.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct TryAccess {
    /// A user or the id of an access key; empty for somebody who does not sign in.
    #[serde(default)]
    pub who: String,
    /// The action, such as `s3:GetObject`.
    pub action: String,
    /// A bucket, or a bucket and a key: `photos/2026/a.jpg`, also after `s3://` or `arn:aws:s3:::`.
    /// For listings, what follows the bucket is the prefix. For actions on people `user/anna`,
    /// `group/devs` or `policy/home`; for those on packages `crates/serde`. Empty for all others.
    #[serde(default)]
    pub resource: String,
}

/// Whether it is allowed, and why.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct TriedAccess {
    /// Whether it is allowed.
    pub allowed: bool,
    /// The statement that decided. Without one, nothing allows it, it needs none, or the account's
    /// own key may do everything.
    pub statement: Option<DecidingStatement>,
    /// Whether an ACL or the ownership of the object allows it, and no statement.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub by_acl: bool,
    /// Why it is allowed without a statement, if neither an ACL nor the account's own key is why.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
}

/// A statement that decided.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct DecidingStatement {
    /// Where its policy is.
    pub of: PolicyPlace,
    /// The name of its policy, if it has one.
    pub policy: Option<PolicyName>,
    /// The group that the policy comes from, if it comes from one.
    pub group: Option<GroupName>,
    /// Its position in the policy, from 1.
    pub number: u64,
    /// Its `Sid`, if it has one.
    pub sid: Option<String>,
    /// The line of the policy that it begins on, from 1.
    pub line: u64,
}

/// What a policy belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub enum PolicyPlace {
    /// The user, or a group of the user.
    User,
    /// The access key.
    AccessKey,
    /// The bucket.
    Bucket,
}

/// Asks who may read an object of the bucket in the path.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ListReaders {
    /// The key of the object.
    pub key: ObjectKey,
}

/// Who may read an object, besides the keys of the account itself. Conditions are decided as for a
/// request from whoever asks.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
#[allow(clippy::struct_field_names)] // as in every other list
pub struct Readers {
    /// The first 20.
    pub readers: Vec<Reader>,
    /// How many more there are.
    pub more: u64,
    /// Whom else the bucket's policy lets read something: from other addresses, by version, or as a
    /// user of another account. `*` is everybody.
    pub perhaps: Vec<String>,
}

/// Somebody who may read an object.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Reader {
    /// A user, or the number of another account; `None` for everybody, without signing in.
    pub name: Option<String>,
    /// The statement that allows it.
    pub statement: Option<DecidingStatement>,
    /// Whether an ACL or the ownership of the object allows it, and no statement.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub by_acl: bool,
}
