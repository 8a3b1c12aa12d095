//! An account's users, groups and policies without secrets, to recreate them on another server.
//!
//! Importing has no endpoint of its own. A client computes [`IamExport::missing_from`] and creates
//! the policies, groups and users in that order, so that each is authorized and audited as usual,
//! and an interrupted import can be repeated.

use std::collections::BTreeMap;
use std::fmt;

use coffer_types::{GroupName, PolicyName, UserName};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{ChangeUser, CreateUser};

/// Exports the account's users, groups and policies.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ExportIam {}

/// Users, groups and policies. Passwords and access keys are not included. Unknown fields are
/// rejected, so that an import drops nothing silently.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct IamExport {
    /// The number of the exported account. An import into another account is rejected while a
    /// policy names this one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub account: Option<String>,
    /// The account's own policies, without the built-in ones.
    pub policies: Vec<ExportedPolicy>,
    /// The groups.
    pub groups: Vec<ExportedGroup>,
    /// The users.
    pub users: Vec<ExportedUser>,
}

/// A policy in an export.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ExportedPolicy {
    /// The policy name.
    pub name: PolicyName,
    /// The policy document.
    pub text: String,
}

impl ExportedPolicy {
    /// The runs of letters and digits in the document, among them its account numbers and user IDs.
    pub fn words(&self) -> impl Iterator<Item = &str> {
        self.text.split(|character: char| !character.is_ascii_alphanumeric())
    }
}

/// A group in an export.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ExportedGroup {
    /// The group name.
    pub name: GroupName,
    /// The attached policies.
    pub policies: Vec<PolicyName>,
}

/// A user in an export.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ExportedUser {
    /// The user name.
    pub name: UserName,
    /// The user's ID, if a policy names it. An imported user gets another one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub id: Option<String>,
    /// Whether the user is enabled.
    pub active: bool,
    /// The user's groups.
    pub groups: Vec<GroupName>,
    /// The directly attached policies.
    pub policies: Vec<PolicyName>,
}

impl ExportedUser {
    /// The request that creates the user.
    pub fn creation(&self) -> CreateUser {
        let Self { name, groups, policies, .. } = self.clone();
        CreateUser { groups, policies, ..CreateUser::named(name) }
    }

    /// The request that follows for a disabled user, who has no credentials in between.
    pub fn deactivation(&self) -> Option<ChangeUser> {
        let Self { active, groups, policies, .. } = self.clone();
        (!active).then_some(ChangeUser { active, groups, policies, grants: None, seen: None })
    }
}

/// A name that means something else on the target, so that imported users would get other
/// permissions than they had.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ImportConflict {
    /// A policy of this name has another document.
    Policy(PolicyName),
    /// A group of this name has other policies.
    Group(GroupName),
    /// A policy names the exported account, and the target is another one.
    Account {
        /// The policy.
        policy: PolicyName,
        /// The number of the exported account.
        exported: String,
        /// The number of the target account.
        target: String,
    },
    /// A policy names the ID of a user who gets another one.
    UserId(PolicyName, UserName),
}

impl fmt::Display for ImportConflict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Policy(name) => write!(f, "policy {name} already exists with another document"),
            Self::Group(name) => write!(f, "group {name} already exists with other policies"),
            Self::Account { policy, exported, target } => write!(
                f,
                "policy {policy} names the exported account {exported} (write {target} for this \
                 one, or remove \"account\" from the file to import it as it is)"
            ),
            Self::UserId(policy, user) => write!(
                f,
                "policy {policy} names the ID of user {user}, who has another ID here (use \
                 aws:username instead)"
            ),
        }
    }
}

impl std::error::Error for ImportConflict {}

impl IamExport {
    /// What an import has to create in an account that has `existing`. Existing users are skipped.
    pub fn missing_from(mut self, existing: &Self) -> Result<Self, ImportConflict> {
        let mut known: Vec<_> = existing.users.iter().map(|user| &user.name).collect();
        known.sort_unstable();
        self.check_identifiers(existing.account.as_deref(), &known)?;
        self.users.retain(|user| known.binary_search(&&user.name).is_err());
        let json = |text: &str| serde_json::from_str::<Value>(text).ok();
        for known in &existing.policies {
            if let Some(index) = self.policies.iter().position(|new| new.name == known.name) {
                let new = self.policies.remove(index);
                if json(&new.text) != json(&known.text) {
                    return Err(ImportConflict::Policy(new.name));
                }
            }
        }
        let covers = |a: &[PolicyName], b: &[PolicyName]| b.iter().all(|name| a.contains(name));
        for known in &existing.groups {
            if let Some(index) = self.groups.iter().position(|new| new.name == known.name) {
                let ExportedGroup { name, policies } = self.groups.remove(index);
                if !covers(&policies, &known.policies) || !covers(&known.policies, &policies) {
                    return Err(ImportConflict::Group(name));
                }
            }
        }
        Ok(self)
    }

    /// Fails if a policy has an account number or a user ID that means nothing at the target, so
    /// that a `Deny` would stop applying. `known` has the target's users, sorted.
    fn check_identifiers(
        &self,
        target: Option<&str>,
        known: &[&UserName],
    ) -> Result<(), ImportConflict> {
        let moved = self.account.as_deref().zip(target).filter(|(from, to)| from != to);
        let renewed: BTreeMap<_, _> = self
            .users
            .iter()
            .filter(|user| moved.is_some() || known.binary_search(&&user.name).is_err())
            .filter_map(|user| Some((user.id.as_deref()?, &user.name)))
            .collect();
        for policy in &self.policies {
            for word in policy.words() {
                if let Some(&user) = renewed.get(word) {
                    return Err(ImportConflict::UserId(policy.name.clone(), user.clone()));
                }
                if let Some((exported, target)) = moved.filter(|(from, _)| *from == word) {
                    return Err(ImportConflict::Account {
                        policy: policy.name.clone(),
                        exported: exported.to_owned(),
                        target: target.to_owned(),
                    });
                }
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn export(text: &str, group_policy: &str, user: &str) -> IamExport {
        let export = json!({
            "policies": [{"name": "p", "text": text}],
            "groups": [{"name": "g", "policies": [group_policy]}],
            "users": [{"name": user, "active": true, "groups": ["g"], "policies": []}],
        });
        serde_json::from_value(export).expect("valid")
    }

    #[test]
    fn a_policy_must_not_name_the_id_of_a_user_who_is_created() {
        let mut file = export(r#"["CUOLD"]"#, "p", "anna");
        file.users[0].id = Some("CUOLD".to_owned());
        assert!(file.clone().missing_from(&file).is_ok());
        let conflict = file.missing_from(&IamExport::default());
        assert!(matches!(conflict, Err(ImportConflict::UserId(..))));
    }

    #[test]
    fn equal_entries_are_skipped_and_different_ones_conflict() {
        let existing = export("[1]", "p", "old");
        let missing = export("[ 1 ]", "p", "new").missing_from(&existing).expect("no conflict");
        assert_eq!((missing.policies.len(), missing.groups.len(), missing.users.len()), (0, 0, 1));
        assert_eq!(existing.clone().missing_from(&existing), Ok(IamExport::default()));
        let conflict = export("[2]", "p", "new").missing_from(&existing);
        assert!(matches!(conflict, Err(ImportConflict::Policy(_))));
        let conflict = export("[1]", "readonly", "new").missing_from(&existing);
        assert!(matches!(conflict, Err(ImportConflict::Group(_))));
    }
}
