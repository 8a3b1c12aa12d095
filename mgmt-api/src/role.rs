//! Roles and their sessions. Role names follow the rule for user names, and share their type.

use coffer_types::{AccessKeyId, PolicyName, Timestamp, UserName};
use serde::{Deserialize, Serialize};

use crate::hidden::Hidden;

/// Lists the account's roles, by name.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ListRoles {
    /// The `next` of the previous page.
    #[serde(default)]
    pub after: Option<String>,
}

/// A page of roles.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Roles {
    /// At most 200.
    pub roles: Vec<Role>,
    /// Where the next page begins, if there is one.
    pub next: Option<String>,
}

/// Permissions that trusted principals can take on for a limited time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Role {
    /// The role name.
    pub name: UserName,
    /// Its name in policies.
    pub arn: String,
    /// What it is for.
    pub description: String,
    /// The policy document that says who may assume it.
    pub trust_policy: String,
    /// The attached policies.
    pub policies: Vec<PolicyName>,
    /// Its inline policies, which only the IAM API changes.
    pub inline_policies: Vec<PolicyName>,
    /// The longest session.
    pub max_session_seconds: u32,
    /// When it was last changed, to be sent as `seen`.
    pub changed: Timestamp,
    /// What may not work as the author of the trust policy expects.
    pub warnings: Vec<String>,
}

/// Reads the role in the path.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct GetRole {}

/// Creates a role.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct CreateRole {
    /// The role name.
    pub name: UserName,
    /// The policy document that says who may assume it. Users and roles in it have to exist.
    pub trust_policy: String,
    /// What it is for, at most 1,000 characters.
    #[serde(default)]
    pub description: String,
    /// The longest session, from 3,600 (the default) to 43,200.
    #[serde(default)]
    pub max_session_seconds: Option<u32>,
    /// The policies to attach.
    #[serde(default)]
    pub policies: Vec<PolicyName>,
}

/// Changes the role in the path. Fields that are left out keep their values.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ChangeRole {
    /// The new trust policy. The sessions of principals that it no longer names end, and all
    /// sessions if it is stricter in another way.
    #[serde(default)]
    pub trust_policy: Option<String>,
    /// What it is for.
    #[serde(default)]
    pub description: Option<String>,
    /// The longest session.
    #[serde(default)]
    pub max_session_seconds: Option<u32>,
    /// All policies that are to be attached.
    #[serde(default)]
    pub policies: Option<Vec<PolicyName>>,
    /// The role's `changed` as it was read. If it was changed since, the request is rejected.
    #[serde(default)]
    pub seen: Option<Timestamp>,
}

/// Deletes the role in the path.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct DeleteRole {}

/// Ends all current sessions of the role in the path.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct RevokeRoleSessions {}

/// Requests a temporary access key that acts as a role.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct AssumeRole {
    /// The name of a role in the caller's account, or the ARN of any role.
    pub role: String,
    /// Identifies the session in policies and in the audit log: 2 to 64 characters.
    pub session_name: String,
    /// From 900 to the role's longest session; 3,600 by default.
    #[serde(default)]
    pub duration_seconds: Option<u64>,
    /// A policy document of at most 2,048 characters that narrows the role's permissions.
    #[serde(default)]
    pub policy: Option<String>,
    /// The value of `sts:ExternalId` for the trust policy.
    #[serde(default)]
    pub external_id: Option<String>,
}

/// A temporary access key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct TemporaryCredentials {
    /// The access key ID.
    pub access_key: AccessKeyId,
    /// The secret key.
    pub secret_key: Hidden,
    /// To be sent as `x-amz-security-token` with every request.
    pub session_token: Hidden,
    /// When it stops working.
    pub expires_at: Timestamp,
}

/// Parses the name of a role.
pub fn parse_role_name(text: &str) -> Result<UserName, &'static str> {
    UserName::parse(text)
        .map_err(|_| "a role name must be 1 to 64 characters from A-Z a-z 0-9 + = , . @ _ -")
}

/// A trust policy for principals of one account, such as `root` or `user/anna`.
pub fn trust_policy(account_number: &str, principals: &[String]) -> String {
    let arn = |name| format!("\"arn:aws:iam::{account_number}:{name}\"");
    let arns = principals.iter().map(arn).collect::<Vec<_>>().join(", ");
    format!(
        r#"{{"Version": "2012-10-17", "Statement": [{{
  "Effect": "Allow", "Action": "sts:AssumeRole",
  "Principal": {{"AWS": [{arns}]}}
}}]}}"#
    )
}
