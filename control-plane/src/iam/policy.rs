//! The policies that an account has written, to be attached to its users and groups.

use std::collections::HashMap;
use std::sync::Arc;

use coffer_access::directory::Directory;
use coffer_access::model::grant;
use coffer_access::model::identity::{NamedPolicy, PolicyHistory};
use coffer_access::policy::{WrittenPolicy, ready};
use coffer_access::record::{self, POLICY_HISTORY};
use coffer_access::{
    Authorized, Entity, IamOf, Labels, PolicyOf, PolicyVersion, RoleName, User, action,
};
use coffer_types::{AccountId, GroupName, PolicyName, Timestamp, UserName};
use futures::future::BoxFuture;

use super::draft::{Draft, check_name, check_seen, next};
use super::target::Target;
use super::{Iam, IamError, Inner, Missing, generated_name};

/// Policies that an account may have.
pub(super) const POLICIES_MAX: usize = 1_500;
/// Earlier versions that are kept of each policy.
pub(super) const VERSIONS_MAX: usize = 5;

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
    /// The roles that it is attached to, by name.
    pub roles: Vec<RoleName>,
}

impl PolicyInfo {
    fn is_attached(&self) -> bool {
        !self.users.is_empty() || !self.groups.is_empty() || !self.roles.is_empty()
    }
}

impl Iam {
    /// The policies that can be attached: the ready ones, then those of the account by name.
    pub fn policies(&self, list: &Authorized<action::ListPolicies, IamOf>) -> Vec<PolicyInfo> {
        let (directory, account) = (self.0.access.snapshot(), list.input().0);
        let own = directory.policies.values().filter(|policy| policy.account == account);
        let all = all_ready(&directory, account).chain(own.map(|policy| of_account(policy)));
        let mut all = with_attached(&directory, account, all.collect());
        // AWS's names nearly repeat the ready policies, so they are listed only once they are used.
        all.retain(|it| it.about.is_none() || grant::ready(&it.name).is_some() || it.is_attached());
        all
    }

    /// A policy.
    pub fn policy(
        &self,
        get: &Authorized<action::GetPolicy, PolicyOf>,
    ) -> Result<PolicyInfo, IamError> {
        let (directory, PolicyOf { account, name }) = (self.0.access.snapshot(), get.input());
        let ready = all_ready(&directory, *account).find(|ready| ready.name == *name);
        let own = || directory.policies.get(&(*account, name.clone())).map(|own| of_account(own));
        let found = ready.or_else(own).ok_or(IamError::Missing(Missing::Policy))?;
        Ok(with_attached(&directory, *account, vec![found]).remove(0))
    }

    /// The earlier versions of a policy, newest first. Built-in policies have none.
    pub fn policy_versions(
        &self,
        get: &Authorized<action::GetPolicy, PolicyOf>,
    ) -> Result<Vec<PolicyVersion>, IamError> {
        if self.0.access.glance().built_in_policy(get.input().account, &get.input().name).is_some()
        {
            return Ok(Vec::new());
        }
        Ok(self.0.history(find(&self.0.access.snapshot(), get.input())?)?.others)
    }

    /// Creates a policy.
    pub fn create_policy<'a>(
        &'a self,
        create: Authorized<action::CreatePolicy, PolicyOf>,
        text: &'a str,
    ) -> BoxFuture<'a, Result<PolicyInfo, IamError>> {
        Box::pin(async move {
            let written = Arc::new(WrittenPolicy::parse(text)?);
            self.0.in_order(move |people| people.store_policy(create, written, None)).await
        })
    }

    /// Replaces the text of a policy. `seen` is the time of the last change that the caller knows.
    pub fn change_policy<'a>(
        &'a self,
        change: Authorized<action::CreatePolicyVersion, PolicyOf>,
        text: &'a str,
        seen: Option<Timestamp>,
    ) -> BoxFuture<'a, Result<PolicyInfo, IamError>> {
        Box::pin(async move {
            let written = Arc::new(WrittenPolicy::parse(text)?);
            self.0.in_order(move |people| people.change_policy(change, written, seen)).await
        })
    }

    /// Deletes a policy that is attached to nobody.
    pub fn delete_policy(
        &self,
        delete: Authorized<action::DeletePolicy, PolicyOf>,
    ) -> BoxFuture<'_, Result<(), IamError>> {
        self.0.in_order(move |people| people.remove_policy(delete))
    }
}

impl Inner {
    pub(super) async fn store_policy(
        self: Arc<Self>,
        create: Authorized<action::CreatePolicy, PolicyOf>,
        written: Arc<WrittenPolicy>,
        labels: Option<Labels>,
    ) -> Result<PolicyInfo, IamError> {
        let mut draft = self.draft();
        let policy = self.add_policy(&mut draft, create.input().clone(), written)?;
        self.label_new(&create, &mut draft, Entity::Policy(policy.name.clone()), labels)?;
        self.commit(&create, draft, Target::Policy(&policy.name)).await?;
        Ok(of_account(&policy))
    }

    /// Adds a new policy to a draft. The caller has authorized that.
    pub(super) fn add_policy(
        &self,
        draft: &mut Draft,
        PolicyOf { account, name }: PolicyOf,
        written: Arc<WrittenPolicy>,
    ) -> Result<Arc<NamedPolicy>, IamError> {
        check_name(name.as_str())?;
        let policies = &draft.directory.policies;
        let same = |other: &PolicyName| other.as_str().eq_ignore_ascii_case(name.as_str());
        let mut own = policies.keys().filter(|(owner, _)| *owner == account);
        if grant::READY.iter().any(|(name, _)| same(name)) || own.any(|(_, name)| same(name)) {
            return Err(IamError::NameTaken("policy", name.to_string()));
        }
        // Hiding one of AWS's policies would change the permissions of those who have it.
        let hidden: Vec<_> =
            all_ready(&draft.directory, account).filter(|it| it.name == name).collect();
        if !hidden.is_empty() && with_attached(&draft.directory, account, hidden)[0].is_attached() {
            return Err(IamError::NameTaken("policy", name.to_string()));
        }
        if policies.keys().filter(|(owner, _)| *owner == account).count() >= POLICIES_MAX {
            return Err(IamError::TooMany("policies", POLICIES_MAX));
        }
        Ok(draft.put_policy(NamedPolicy { account, name, changed: self.now(), written }))
    }

    /// Adds a new version of a policy to a draft, and moves the current one to the history. The
    /// caller has authorized that.
    pub(super) fn revise_policy(
        &self,
        draft: &mut Draft,
        current: &NamedPolicy,
        written: Arc<WrittenPolicy>,
    ) -> Result<Arc<NamedPolicy>, IamError> {
        if written != current.written {
            let mut versions = match self.history(current) {
                // An unreadable history must not prevent revoking a permission.
                Err(IamError::History(error)) => {
                    tracing::warn!(%error, "discarding the unreadable history of a policy");
                    PolicyHistory::default()
                }
                read => read?,
            };
            let number = versions.next_number();
            versions.switch_to(number, current);
            versions.others.truncate(VERSIONS_MAX);
            draft.put_history(current, versions);
        }
        let changed = next(current.changed, self.now());
        Ok(draft.put_policy(NamedPolicy { changed, written, ..current.clone() }))
    }

    /// Histories are read on demand: in memory they would multiply the size of the directory.
    pub(super) fn history(&self, policy: &NamedPolicy) -> Result<PolicyHistory, IamError> {
        let name = record::name_in(policy.account, &policy.name);
        let Some(document) = self.store.document(POLICY_HISTORY, &name)? else {
            return Ok(PolicyHistory::default());
        };
        record::decode_history(&document.bytes).map_err(IamError::History)
    }

    async fn change_policy(
        self: Arc<Self>,
        change: Authorized<action::CreatePolicyVersion, PolicyOf>,
        written: Arc<WrittenPolicy>,
        seen: Option<Timestamp>,
    ) -> Result<PolicyInfo, IamError> {
        let mut draft = self.draft();
        let current = Arc::clone(find(&draft.directory, change.input())?);
        check_seen(current.changed, seen)?;
        let policy = self.revise_policy(&mut draft, &current, written)?;
        let account = policy.account;
        self.touch_grant_owner(&mut draft, &policy);
        self.commit(&change, draft, Target::Policy(&policy.name)).await?;
        Ok(with_attached(&self.access.snapshot(), account, vec![of_account(&policy)]).remove(0))
    }

    /// Grants are edited with their user. A form opened earlier must not undo an edit of their policy.
    pub(super) fn touch_grant_owner(&self, draft: &mut Draft, policy: &NamedPolicy) {
        let owner = generated_name::user_name(&policy.name);
        if let Some(user) =
            owner.and_then(|name| draft.directory.user_in(policy.account, &name).cloned())
        {
            draft.put_user(User { changed: next(user.changed, self.now()), ..User::clone(&user) });
        }
    }

    async fn remove_policy(
        self: Arc<Self>,
        delete: Authorized<action::DeletePolicy, PolicyOf>,
    ) -> Result<(), IamError> {
        let mut draft = self.draft();
        let policy = Arc::clone(find(&draft.directory, delete.input())?);
        if is_attached(&draft.directory, &policy) {
            return Err(IamError::InUse);
        }
        draft.remove_policy(&policy);
        self.commit(&delete, draft, Target::Policy(&policy.name)).await
    }
}

pub(crate) fn is_attached(directory: &Directory, policy: &NamedPolicy) -> bool {
    with_attached(directory, policy.account, vec![of_account(policy)])
        .iter()
        .any(PolicyInfo::is_attached)
}

pub(super) fn find<'a>(
    directory: &'a Directory,
    wanted: &PolicyOf,
) -> Result<&'a Arc<NamedPolicy>, IamError> {
    if directory.built_in_policy(wanted.account, &wanted.name).is_some() {
        return Err(IamError::Fixed(
            "built-in policies cannot be changed: copy it to a new policy",
        ));
    }
    let found = directory.policies.get(&(wanted.account, wanted.name.clone()));
    found.ok_or(IamError::Missing(Missing::Policy))
}

/// The built-in policies that an account can attach.
fn all_ready(directory: &Directory, account: AccountId) -> impl Iterator<Item = PolicyInfo> {
    let compiled = grant::READY.iter().chain(grant::OF_AWS.iter());
    let all = ready::ALL.into_iter().chain(ready::OF_AWS).zip(compiled);
    let visible =
        all.filter(move |(_, (name, _))| directory.built_in_policy(account, name).is_some());
    visible.map(|(ready, (name, written))| PolicyInfo {
        name: name.clone(),
        about: Some(ready.about),
        changed: Timestamp::default(),
        written: Arc::clone(written),
        users: Vec::new(),
        groups: Vec::new(),
        roles: Vec::new(),
    })
}

pub(super) fn of_account(policy: &NamedPolicy) -> PolicyInfo {
    let NamedPolicy { name, changed, written, .. } = policy.clone();
    PolicyInfo {
        name,
        about: None,
        changed,
        written,
        users: Vec::new(),
        groups: Vec::new(),
        roles: Vec::new(),
    }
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
        for at in user.own_policies().filter_map(|name| at.get(name)) {
            policies[*at].users.push(user.name.clone());
        }
    }
    for group in directory.groups.values().filter(|group| group.account == account) {
        for at in group.policies.iter().filter_map(|name| at.get(name)) {
            policies[*at].groups.push(group.name.clone());
        }
    }
    for role in directory.roles_in(account) {
        for at in role.policies.iter().filter_map(|name| at.get(name)) {
            policies[*at].roles.push(role.name.clone());
        }
    }
    for policy in &mut policies {
        policy.users.sort_unstable();
    }
    policies
}
