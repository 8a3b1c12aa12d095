//! The policies that an account has written, to be attached to its users and groups.

use std::collections::HashMap;
use std::sync::Arc;

use coffer_types::{AccountId, GroupName, PolicyName, Timestamp, UserName};

use super::draft::{check_name, check_seen, next};
use super::target::Target;
use super::{Inner, Missing, People, PeopleError};
use crate::directory::Directory;
use crate::grant;
use crate::identity::{NamedPolicy, PeopleOf, PolicyOf};
use crate::policy::{WrittenPolicy, ready};
use crate::{Authorized, DocumentStore, action};

/// Policies that an account may have.
const POLICIES_MAX: usize = 1_500;

/// A policy, and whom it is attached to.
#[derive(Clone, Debug)]
pub struct PolicyInfo {
    /// Its name.
    pub name: PolicyName,
    /// What it is for, if every store has it.
    pub about: Option<&'static str>,
    /// When it was last changed; 0 if every store has it.
    pub changed: Timestamp,
    /// What it says.
    pub written: Arc<WrittenPolicy>,
    /// The users whom it is attached to, by name.
    pub users: Vec<UserName>,
    /// The groups that it is attached to, by name.
    pub groups: Vec<GroupName>,
}

impl<S: DocumentStore> People<S> {
    /// The policies that can be attached: the ready ones, then those of the account by name.
    pub fn policies(&self, list: &Authorized<action::ListPolicies, PeopleOf>) -> Vec<PolicyInfo> {
        let (directory, account) = (self.0.access.snapshot(), list.input().0);
        let own = directory.policies.values().filter(|policy| policy.account == account);
        let all = all_ready().chain(own.map(|policy| of_account(policy)));
        with_attached(&directory, account, all.collect())
    }

    /// A policy.
    pub fn policy(
        &self,
        get: &Authorized<action::GetPolicy, PolicyOf>,
    ) -> Result<PolicyInfo, PeopleError> {
        let (directory, PolicyOf { account, name }) = (self.0.access.snapshot(), get.input());
        let ready = all_ready().find(|ready| ready.name == *name);
        let own = || directory.policies.get(&(*account, name.clone())).map(|own| of_account(own));
        let found = ready.or_else(own).ok_or(PeopleError::Missing(Missing::Policy))?;
        Ok(with_attached(&directory, *account, vec![found]).remove(0))
    }

    /// Creates a policy.
    pub async fn create_policy(
        &self,
        create: Authorized<action::CreatePolicy, PolicyOf>,
        text: &str,
    ) -> Result<PolicyInfo, PeopleError> {
        let written = Arc::new(WrittenPolicy::parse(text)?);
        self.0.in_order(move |people| people.store_policy(create, written)).await
    }

    /// Replaces the text of a policy. `seen` is the time of the last change that the caller knows.
    pub async fn change_policy(
        &self,
        change: Authorized<action::CreatePolicyVersion, PolicyOf>,
        text: &str,
        seen: Option<Timestamp>,
    ) -> Result<PolicyInfo, PeopleError> {
        let written = Arc::new(WrittenPolicy::parse(text)?);
        self.0.in_order(move |people| people.change_policy(change, written, seen)).await
    }

    /// Deletes a policy that is attached to nobody.
    pub async fn delete_policy(
        &self,
        delete: Authorized<action::DeletePolicy, PolicyOf>,
    ) -> Result<(), PeopleError> {
        self.0.in_order(move |people| people.remove_policy(delete)).await
    }
}

impl<S: DocumentStore> Inner<S> {
    async fn store_policy(
        self: Arc<Self>,
        create: Authorized<action::CreatePolicy, PolicyOf>,
        written: Arc<WrittenPolicy>,
    ) -> Result<PolicyInfo, PeopleError> {
        let mut draft = self.draft();
        let PolicyOf { account, name } = create.input().clone();
        check_name(name.as_str())?;
        let policies = &draft.directory.policies;
        let same = |other: &PolicyName| other.as_str().eq_ignore_ascii_case(name.as_str());
        let mut own = policies.keys().filter(|(owner, _)| *owner == account);
        if grant::READY.iter().any(|(name, _)| same(name)) || own.any(|(_, name)| same(name)) {
            return Err(PeopleError::NameTaken("policy", name.to_string()));
        }
        if policies.keys().filter(|(owner, _)| *owner == account).count() >= POLICIES_MAX {
            return Err(PeopleError::TooMany("policies", POLICIES_MAX));
        }
        let policy = draft.put_policy(NamedPolicy { account, name, changed: self.now(), written });
        self.commit(&create, draft, Target::Policy(&policy.name)).await?;
        Ok(of_account(&policy))
    }

    async fn change_policy(
        self: Arc<Self>,
        change: Authorized<action::CreatePolicyVersion, PolicyOf>,
        written: Arc<WrittenPolicy>,
        seen: Option<Timestamp>,
    ) -> Result<PolicyInfo, PeopleError> {
        let mut draft = self.draft();
        let policy = NamedPolicy::clone(find(&draft.directory, change.input())?);
        check_seen(policy.changed, seen)?;
        let changed = next(policy.changed, self.now());
        let policy = draft.put_policy(NamedPolicy { changed, written, ..policy });
        self.commit(&change, draft, Target::Policy(&policy.name)).await?;
        let account = policy.account;
        Ok(with_attached(&self.access.snapshot(), account, vec![of_account(&policy)]).remove(0))
    }

    async fn remove_policy(
        self: Arc<Self>,
        delete: Authorized<action::DeletePolicy, PolicyOf>,
    ) -> Result<(), PeopleError> {
        let mut draft = self.draft();
        let policy = Arc::clone(find(&draft.directory, delete.input())?);
        let info = with_attached(&draft.directory, policy.account, vec![of_account(&policy)]);
        if info.iter().any(|info| !info.users.is_empty() || !info.groups.is_empty()) {
            return Err(PeopleError::InUse);
        }
        draft.remove_policy(&policy);
        self.commit(&delete, draft, Target::Policy(&policy.name)).await
    }
}

fn find<'a>(
    directory: &'a Directory,
    wanted: &PolicyOf,
) -> Result<&'a Arc<NamedPolicy>, PeopleError> {
    if grant::ready(&wanted.name).is_some() {
        return Err(PeopleError::Fixed("the ready policies are the same in every store"));
    }
    let found = directory.policies.get(&(wanted.account, wanted.name.clone()));
    found.ok_or(PeopleError::Missing(Missing::Policy))
}

/// The policies that every store has.
fn all_ready() -> impl Iterator<Item = PolicyInfo> {
    ready::ALL.iter().zip(grant::READY.iter()).map(|(ready, (name, written))| PolicyInfo {
        name: name.clone(),
        about: Some(ready.about),
        changed: Timestamp::default(),
        written: Arc::clone(written),
        users: Vec::new(),
        groups: Vec::new(),
    })
}

fn of_account(policy: &NamedPolicy) -> PolicyInfo {
    let NamedPolicy { name, changed, written, .. } = policy.clone();
    PolicyInfo { name, about: None, changed, written, users: Vec::new(), groups: Vec::new() }
}

/// The same policies, with those whom they are attached to.
fn with_attached(
    directory: &Directory,
    account: AccountId,
    mut policies: Vec<PolicyInfo>,
) -> Vec<PolicyInfo> {
    let at: HashMap<PolicyName, usize> =
        policies.iter().enumerate().map(|(at, policy)| (policy.name.clone(), at)).collect();
    for user in directory.users.values().filter(|user| user.account.id == account) {
        for at in user.policies.iter().filter_map(|name| at.get(name)) {
            policies[*at].users.push(user.name.clone());
        }
    }
    for group in directory.groups.values().filter(|group| group.account == account) {
        for at in group.policies.iter().filter_map(|name| at.get(name)) {
            policies[*at].groups.push(group.name.clone());
        }
    }
    for policy in &mut policies {
        policy.users.sort_unstable();
    }
    policies
}
