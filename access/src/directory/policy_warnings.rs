//! The warnings of stored policies, for the log at startup and for alerts. An earlier release may
//! have accepted them silently, and the responses of S3 and IAM have no place for warnings.
//!
//! Principals are looked up each time, because users and roles come and go while a policy stays.

use std::borrow::Borrow;
use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use coffer_types::{AccountId, UserName};

use super::{Access, Directory};
use crate::model::account::{AccessKey, Account};
use crate::model::grant::Grant;
use crate::model::identity::{Role, User};
use crate::policy::{
    AccountNumber, Concern, Kind, Policy, Principal, Reference, WARNINGS_MAX, Warning,
    WrittenPolicy,
};

/// A stored policy that needs attention.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PolicyAlert {
    /// Where it is stored, such as `policy/operations` or `bucket/photos`.
    pub policy: String,
    /// Why.
    pub concern: Concern,
}

/// A stored policy that has warnings.
struct Finding {
    policy: String,
    warnings: Vec<Warning>,
}

impl Access {
    /// The stored policies of all accounts that need attention, the most serious first. The alerts
    /// reveal nothing of their texts.
    pub fn policy_alerts(&self) -> Vec<PolicyAlert> {
        let mut alerts = Vec::new();
        for Finding { policy, warnings } in self.snapshot().policy_findings() {
            let concerns: BTreeSet<_> = warnings.iter().map(|warning| warning.concern).collect();
            let serious = concerns.into_iter().filter(|concern| *concern != Concern::Advice);
            alerts.extend(serious.map(|concern| PolicyAlert { policy: policy.clone(), concern }));
        }
        alerts.sort_by_key(|alert| std::cmp::Reverse(alert.concern));
        alerts
    }

    /// The warnings of a bucket or trust policy, including those about principals that do not
    /// exist. They tell which names exist, so they are only for those who may read or set it.
    pub fn policy_warnings(&self, policy: &Policy, kind: Kind<'_>) -> Vec<Warning> {
        Names { directory: &self.snapshot(), users: None, roles: None }.warnings(policy, kind)
    }
}

impl Directory {
    /// Logs one line for each stored policy that has warnings.
    pub(super) fn log_policy_warnings(&self) {
        for Finding { policy, warnings } in self.policy_findings() {
            let warnings = warnings.iter().map(ToString::to_string).collect::<Vec<_>>().join(" | ");
            tracing::warn!(policy, warnings, "a stored policy may not work as intended");
        }
    }

    /// Access keys come last, because any user can create them.
    fn policy_findings(&self) -> Vec<Finding> {
        let users = self.users.values().map(|user| (user.name.as_str().to_ascii_lowercase(), user));
        let key = |role: &Role| (role.account, role.name.as_str().to_ascii_lowercase());
        let roles = self.roles.values().map(|role| (key(role), role));
        let names =
            Names { directory: self, users: Some(users.collect()), roles: Some(roles.collect()) };
        let root = self.root().map(|root| root.id);
        let mut findings = Vec::new();
        let mut add = |policy: String, account: Option<AccountId>, warnings: Vec<Warning>| {
            if !warnings.is_empty() {
                let other = account.and_then(|id| self.accounts.get(&id)).filter(|it| !it.root);
                let suffix = other.map(|it| format!(" of account {}", it.name)).unwrap_or_default();
                findings.push(Finding { policy: policy + &suffix, warnings });
            }
        };
        for policy in self.policies.values() {
            let warnings = applicable(&policy.written, Some(policy.account) == root);
            add(format!("policy/{}", policy.name), Some(policy.account), warnings);
        }
        for (of, details) in &*self.details {
            for (name, written) in &details.inline {
                let warnings = applicable(written, Some(of.account) == root);
                add(format!("{}/policy/{name}", of.entity), Some(of.account), warnings);
            }
        }
        for role in self.roles.values() {
            let warnings = names.warnings(role.trust.compiled(), Kind::Trust);
            add(format!("role/{}", role.name), Some(role.account), warnings);
        }
        let buckets = self.rules.values().filter_map(|rules| rules.policy.as_ref());
        let mut buckets: Vec<_> = buckets.collect();
        buckets.sort_by_key(|policy| policy.bucket.as_str());
        for policy in buckets {
            let warnings = names.warnings(&policy.compiled, Kind::Bucket(policy.bucket.as_str()));
            add(format!("bucket/{}", policy.bucket), None, warnings);
        }
        let mut keys: Vec<_> = self.keys.iter().collect();
        keys.sort_by_key(|(id, _)| *id);
        for (id, key) in keys {
            if let Some(policy) = key.terms.policy.as_ref().filter(|it| !it.warnings().is_empty()) {
                let warnings = applicable(policy, self.owner_may_be_root(key));
                add(format!("key/{id}"), Some(key.account.id), warnings);
            }
        }
        findings
    }

    /// The policy of a key only narrows what its owner may do.
    fn owner_may_be_root(&self, key: &AccessKey) -> bool {
        let allows = |grant: &Grant| Borrow::<Policy>::borrow(grant).may_allow_root();
        let user_may = |id| self.grants.get(id).is_some_and(|grants| grants.iter().any(allows));
        key.account.root && key.user.as_ref().is_none_or(user_may)
    }
}

fn applicable(policy: &WrittenPolicy, can_be_root: bool) -> Vec<Warning> {
    let applies = |warning: &&Warning| can_be_root || warning.concern != Concern::RootByWildcard;
    policy.warnings().iter().filter(applies).cloned().collect()
}

/// Looks up what policies refer to.
struct Names<'a> {
    directory: &'a Directory,
    /// By name in lower case. It is worth building only for many policies.
    users: Option<HashMap<String, &'a Arc<User>>>,
    /// Likewise, within each account.
    roles: Option<HashMap<(AccountId, String), &'a Arc<Role>>>,
}

impl Names<'_> {
    fn warnings(&self, policy: &Policy, kind: Kind<'_>) -> Vec<Warning> {
        let unknown = policy.statements().iter().flat_map(|statement| {
            let problems = statement.references().filter_map(|it| self.problem(&it, kind));
            problems.map(|message| statement.warning(Concern::UnknownPrincipal, message))
        });
        policy.warnings().iter().cloned().chain(unknown.take(WARNINGS_MAX)).collect()
    }

    /// Why no caller is the one that a statement names.
    fn problem(&self, reference: &Reference, kind: Kind<'_>) -> Option<String> {
        let principal = match reference {
            Reference::UserName(name) => {
                return mismatch("user", name, self.user(name).map(|user| &user.name));
            }
            Reference::Principal(principal) => principal,
        };
        match principal {
            Principal::Everybody => None,
            // Issuers come from the settings, and are checked when a trust policy is saved.
            Principal::Federated(_) if kind == Kind::Trust => None,
            Principal::Foreign(name) | Principal::Federated(name) => {
                Some(format!("the principal {name:?} never sends requests to this server"))
            }
            Principal::Canonical(id) => {
                let exists = self.directory.accounts.contains_key(&AccountId::from_bytes(*id));
                (!exists).then(|| format!("no account has the canonical id {principal}"))
            }
            Principal::Account(number) | Principal::FederatedUser(number, _) => {
                self.account(*number).err()
            }
            Principal::User(number, name) => self.account(*number).map_or_else(Some, |account| {
                let user = self.user(name).filter(|user| user.account.id == account.id);
                mismatch("user", name, user.map(|user| &user.name))
            }),
            Principal::Role(number, name) | Principal::RoleSession { number, role: name, .. } => {
                self.account(*number).map_or_else(Some, |account| {
                    mismatch("role", name, self.role(account.id, name).map(|role| &role.name))
                })
            }
        }
    }

    fn account(&self, number: AccountNumber) -> Result<&Arc<Account>, String> {
        let found = self.directory.accounts.values().find(|account| account.number() == number);
        found.ok_or_else(|| format!("the account {number} does not exist"))
    }

    /// The user with this name in any letter case.
    fn user(&self, name: &str) -> Option<&Arc<User>> {
        match &self.users {
            Some(users) => users.get(&name.to_ascii_lowercase()).copied(),
            None => self.directory.user_named(name),
        }
    }

    /// The role with this name in any letter case.
    fn role(&self, account: AccountId, name: &str) -> Option<&Arc<Role>> {
        let has_name = |role: &&Arc<Role>| role.name.as_str().eq_ignore_ascii_case(name);
        match &self.roles {
            Some(roles) => roles.get(&(account, name.to_ascii_lowercase())).copied(),
            None => self.directory.roles_in(account).find(has_name),
        }
    }
}

/// What is wrong with a name, given the one that equals it without case.
fn mismatch(kind: &str, name: &str, found: Option<&UserName>) -> Option<String> {
    match found.map(UserName::as_str) {
        Some(found) if found == name => None,
        Some(found) => Some(format!(
            "the {kind} {name:?} does not exist, because names are case-sensitive; did you mean \
             {found:?}?"
        )),
        None => Some(format!("the {kind} {name:?} does not exist")),
    }
}
