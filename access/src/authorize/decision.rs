//! Decisions by policies: a request as the policy language sees it.

use std::borrow::Borrow;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use coffer_storage_engine::bucket::BucketRef;
use coffer_types::{ObjectKey, UserId};

use super::facts::Facts;
use super::grants::Grants;
use super::key_values::KeyValues;
use super::{ANYTHING, Principal};
use crate::action::{self, Action};
use crate::directory::Directory;
use crate::model::account::Account;
use crate::model::grant::Grant;
use crate::model::identity::{Role, User};
use crate::model::repository::Repository;
use crate::model::resource::{Identity, Resource};
use crate::model::rules::BucketRules;
use crate::policy::{
    self, AccountRef, ActionName, Area, Budget, Caller, Context, Extent, Policies, Policy, Request,
    Statement, Target, Verdict,
};

/// What emptying a bucket does to its objects.
const DELETES: [&str; 2] = ["s3:DeleteObject", "s3:DeleteObjectVersion"];

/// Folders that are tried for somebody who may not list a whole bucket.
pub(super) const FOLDERS_MAX: usize = 100;

/// Who asks, and all policies that count.
pub(super) struct Decision<'a> {
    directory: &'a Directory,
    caller: Caller<'a>,
    owner: Option<AccountRef<'a>>,
    policies: Policies<'a, Grant>,
    /// The access control lists, if the bucket has them enabled.
    grants: Option<Grants<'a>>,
    principal: &'a Principal,
    budget: Budget,
}

impl<'a> Decision<'a> {
    /// About this resource, perhaps in a bucket that has rules.
    pub(super) fn new(
        directory: &'a Directory,
        principal: &'a Principal,
        resource: Resource<'_>,
        rules: Option<&'a BucketRules>,
    ) -> Self {
        let key = principal.limit().map(|policy| &**policy);
        let identity = principal.identity_id().and_then(|id| directory.grants.get(id));
        let identity = identity.map_or(&[][..], |all| all);
        let policies = Policies {
            identity,
            key: key.map(Borrow::borrow),
            parent_key: principal.parent_limit().map(Borrow::borrow),
            bucket: rules.and_then(|rules| Some(&rules.policy.as_ref()?.compiled)),
        };
        Self {
            directory,
            principal,
            caller: caller(principal, &directory.users),
            owner: directory.owner_of(resource, principal).map(|owner| account(owner)),
            budget: Budget::new(policies.bytes()),
            policies,
            grants: rules.filter(|rules| rules.has_acls()).and_then(|rules| {
                let caller = principal.account().map(|account| account.id);
                Some(Grants { directory, rules, bucket_owner: resource.owner()?, caller })
            }),
        }
    }

    /// What the policies and the access control lists say about a request. `None` if they were only asked whether they may allow
    /// something, and they may: because the action is [`ANYTHING`], or because the keys of the
    /// objects are not known yet.
    pub(super) fn verdict(
        &self,
        action: &str,
        resource: Resource<'_>,
        facts: &Facts<'_>,
    ) -> Option<Verdict<'a>> {
        const NOTHING: Verdict<'_> = Verdict::Missing { identity: true, key: false, bucket: false };
        let values = KeyValues::new(facts, self.directory, action, resource, self.principal);
        let context = self.context(&values);
        let name = resource.bucket().map_or("", |bucket| bucket.name().as_str());
        let area = match resource {
            Resource::ObjectsOf(_) => Some(Area::Below(name, "")),
            _ => (action == ANYTHING).then_some(Area::Bucket(name)),
        };
        if let Some(area) = area {
            let may = policy::may_any(&self.policies, &context, area, &self.granted_actions());
            return (!may).then_some(NOTHING);
        }
        let identity;
        let target = match resource {
            Resource::Object(_, key, _) => Target::Object(name, key.as_str()),
            Resource::NewBucket(name, _) => Target::Bucket(name.as_str()),
            Resource::BucketsOf(_) => Target::Buckets,
            Resource::Package(of, None) => Target::Repository(of.name.as_str()),
            Resource::Package(of, Some(name)) => Target::Package(of.name.as_str(), name),
            Resource::Identity(owner, of) => {
                identity = self.directory.arn_name(owner, of, facts.details.labels);
                Target::Identity(&identity)
            }
            Resource::Target(_) => {
                identity = resource.target().into();
                Target::Identity(&identity)
            }
            Resource::Service | Resource::Server => Target::Identity("*"),
            Resource::Bucket(_) | Resource::ObjectsOf(_) => Target::Bucket(name),
        };
        let Some(known) = ActionName::find(action) else { return Some(NOTHING) };
        let request = Request { action: known, target, context };
        let by_policies = policy::decide(&self.policies, &request);
        let Some(grants) = self.grants else { return Some(by_policies) };
        let by_own = || policy::decide(&Policies { bucket: None, ..self.policies }, &request);
        Some(grants.verdict(action, facts, by_policies, by_own))
    }

    /// What the caller's policies and a role's trust policy say about assuming it.
    pub(super) fn trust_verdict(&self, role: &'a Role, facts: &Facts<'_>) -> Verdict<'a> {
        let action = ActionName::find(action::AssumeRole.name()).expect("it is in the table");
        let values = self.role_values(role, facts);
        let name = self.directory.arn_name(role.account, Identity::Role(&role.name), None);
        let context = self.context(&values);
        role.trust
            .decide(&self.policies, &Request { action, target: Target::Identity(&name), context })
    }

    /// Whether a role's trust policy allows the web identity in `facts`, which has this issuer.
    pub(super) fn trusts_web_identity(&self, role: &Role, issuer: &str, facts: &Facts<'_>) -> bool {
        let values = self.role_values(role, facts);
        let context = self.context(&values);
        self.owner
            .is_some_and(|owner| role.trust.allows_web_identity(owner.number, issuer, &context))
    }

    /// For a request to assume a role.
    fn role_values<'b>(&'b self, role: &Role, facts: &'b Facts<'b>) -> KeyValues<'b> {
        let resource = Resource::Identity(role.account, Identity::Role(&role.name));
        KeyValues::new(facts, self.directory, "", resource, self.principal)
    }

    /// For questions about no particular action or resource.
    fn general_values<'b>(&'b self, facts: &'b Facts<'b>) -> KeyValues<'b> {
        KeyValues::new(facts, self.directory, "", Resource::Service, self.principal)
    }

    fn granted_actions(&self) -> Vec<ActionName> {
        self.grants.map(Grants::bucket_actions).unwrap_or_default()
    }

    /// Whether the policy of a bucket lets the caller write to this key of a repository.
    pub(super) fn may_bypass(&self, bucket: &str, key: &str, facts: &Facts<'_>) -> bool {
        let action = ActionName::find(action::BypassRepository.name()).expect("it is in the table");
        let values = self.general_values(facts);
        let context = self.context(&values);
        let request = Request { action, target: Target::Object(bucket, key), context };
        let said = self.policies.bucket.map(|policy| policy.evaluate(&request));
        matches!(said, Some(policy::Decision::Allow(_)))
            && policy::decide(&self.policies, &request).is_allowed()
    }

    /// Whether the policy of a bucket lets the caller read a key, with the right headers and
    /// transport.
    pub(super) fn may_read(&self, bucket: &BucketRef, key: &ObjectKey, facts: &Facts<'_>) -> bool {
        let (name, object) = (action::GetObject.name(), Resource::Object(bucket, key, None));
        let action = ActionName::find(name).expect("it is in the table");
        let values = KeyValues::new(facts, self.directory, name, object, self.principal);
        let target = Target::Object(bucket.name().as_str(), key.as_str());
        let request = Request { action, target, context: self.context(&values) };
        self.policies.bucket.is_some_and(|policy| policy.may_admit(&request))
    }

    /// Whether the caller's policies may allow anything in a repository of the own account.
    pub(super) fn may_enter(&self, repository: &Repository, facts: &Facts<'_>) -> bool {
        action::ON_PACKAGES.into_iter().any(|action| {
            if action == action::AdministerRepository.name() {
                let verdict = self.verdict(action, Resource::Package(repository, None), facts);
                matches!(verdict, Some(Verdict::Allowed(_)))
            } else {
                self.allows_packages(action, repository, Extent::Any, facts)
            }
        })
    }

    /// Whether they allow an action on any or every package of a repository of the own account.
    pub(super) fn allows_packages(
        &self,
        action: &str,
        repository: &Repository,
        extent: Extent,
        facts: &Facts<'_>,
    ) -> bool {
        let resource = Resource::Package(repository, None);
        let values = KeyValues::new(facts, self.directory, action, resource, self.principal);
        let action = ActionName::find(action).expect("it is in the table");
        let (context, name) = (self.context(&values), repository.name.as_str());
        policy::allows_packages(&self.policies, &context, action, name, extent)
    }

    /// Whether the policies may allow anything in a bucket, apart from what they allow the public.
    pub(super) fn has_share_in(&self, bucket: &str, facts: &Facts<'_>) -> bool {
        let values = self.general_values(facts);
        policy::may_any_beyond_public(&self.policies, &self.context(&values), bucket)
    }

    /// Whether the policies surely allow an action that reads, for every version below a prefix.
    pub(super) fn allows_all_reads(
        &self,
        action: ActionName,
        bucket: &BucketRef,
        prefix: &str,
        facts: &Facts<'_>,
    ) -> bool {
        let resource = Resource::ObjectsOf(bucket);
        let values =
            KeyValues::new(facts, self.directory, action.as_str(), resource, self.principal);
        let area = Area::Below(bucket.name().as_str(), prefix);
        policy::allows_all_reads(&self.policies, &self.context(&values), action, area)
    }

    /// The first folders of a bucket that the policies name for the caller.
    pub(super) fn folders(&self, name: &str, facts: &Facts<'_>) -> Vec<String> {
        let values = self.general_values(facts);
        let context = self.context(&values);
        let mut seen = BTreeSet::new();
        let named = self.statements().flat_map(|statement| statement.folders(name, &context));
        named.filter(|folder| seen.insert(folder.clone())).take(FOLDERS_MAX).collect()
    }

    /// The actions that the policies may allow on a bucket, or on its objects under a prefix.
    pub(super) fn possible_actions(
        &self,
        bucket: &str,
        prefix: &str,
        facts: &Facts<'_>,
    ) -> Vec<ActionName> {
        let values = self.general_values(facts);
        let (context, granted) = (self.context(&values), self.granted_actions());
        policy::possible_actions(&self.policies, &context, bucket, prefix, &granted)
    }

    /// The listing prefixes that conditions of the policies name for the caller.
    pub(super) fn prefixes(&self, facts: &Facts<'_>) -> Vec<String> {
        let values = self.general_values(facts);
        let context = self.context(&values);
        self.statements().flat_map(|statement| statement.prefixes(&context)).collect()
    }

    fn statements(&self) -> impl Iterator<Item = &'a Statement> {
        let Policies { identity, bucket, .. } = self.policies;
        let all = self.policies.limits().chain(identity.iter().map(Borrow::borrow)).chain(bucket);
        all.flat_map(Policy::statements)
    }

    fn context<'b>(&'b self, values: &'b KeyValues<'_>) -> Context<'b> {
        let budget = values.facts.budget.unwrap_or(&self.budget);
        Context { caller: self.caller, owner: self.owner, facts: values, budget }
    }

    /// A budget for many decisions by these policies.
    pub(super) fn budget_for_series(&self) -> Budget {
        Budget::for_series(self.policies.bytes())
    }

    /// A policy of the caller, by its position.
    pub(super) fn grant(&self, at: usize) -> &'a Grant {
        &self.policies.identity[at]
    }

    /// Whether the caller's own policies may allow an action on something.
    pub(super) fn offers(&self, action: ActionName) -> bool {
        let allows = |grant: &Grant| Borrow::<Policy>::borrow(grant).may_allow(action);
        matches!(self.caller, Caller::Root(_)) || self.policies.identity.iter().any(allows)
    }

    /// Whether no policy of the caller rules an action out.
    pub(super) fn lets(&self, action: ActionName) -> bool {
        self.policies.limits().all(|key| key.may_allow(action)) && !self.rules_out(action)
    }

    /// Whether a policy of the caller denies an action everywhere.
    pub(super) fn rules_out(&self, action: ActionName) -> bool {
        let mut all =
            self.policies.identity.iter().map(Borrow::borrow).chain(self.policies.limits());
        all.any(|policy: &Policy| policy.denies_everywhere(action))
    }

    /// Whether this would delete an object that a statement may protect: emptying a bucket deletes
    /// without asking about each.
    pub(super) fn ignores_protection(&self, action: &str) -> bool {
        action == action::EmptyBucket.name() && self.may_deny(&DELETES)
    }

    /// Whether a statement denies one of these actions to somebody, somewhere.
    pub(super) fn may_deny(&self, actions: &[&str]) -> bool {
        let actions: Vec<_> = actions.iter().filter_map(|name| ActionName::find(name)).collect();
        let Policies { identity, bucket, .. } = self.policies;
        let all = identity.iter().map(Borrow::borrow).chain(self.policies.limits()).chain(bucket);
        all.into_iter().any(|policy: &Policy| policy.may_deny(&actions))
    }
}

fn account(account: &Account) -> AccountRef<'_> {
    AccountRef { number: account.number(), canonical: account.id.as_bytes() }
}

/// A key or token acts as its role, or else as its user, or else as its account.
fn caller<'a>(principal: &'a Principal, users: &'a BTreeMap<UserId, Arc<User>>) -> Caller<'a> {
    let user = |user: &'a User| Caller::User {
        account: account(&user.account),
        name: user.name.as_str(),
        id: user.id.as_str(),
    };
    let Some(own) = principal.account() else { return Caller::Anonymous };
    if let Some(role) = principal.role() {
        return Caller::Role {
            account: account(own),
            name: role.name.as_str(),
            id: role.id.as_str(),
            session: &role.session_name,
        };
    }
    match principal.user_id() {
        None => Caller::Root(account(own)),
        // The user of a key may be gone.
        Some(id) => {
            principal.user().or_else(|| users.get(id)).map_or(Caller::Anonymous, |one| user(one))
        }
    }
}
