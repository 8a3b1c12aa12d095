//! A change of people that is made in one step: all its documents are written with one command, and
//! memory changes only after that.

use std::borrow::Borrow;
use std::collections::BTreeSet;
use std::sync::Arc;

use coffer_access::action::{Action, ChangePassword};
use coffer_access::directory::Directory;
use coffer_access::internal::DirectoryWriter;
use coffer_access::model::identity::{NamedPolicy, PolicyHistory, Who};
use coffer_access::policy::{ActionName, Policy, ready};
use coffer_access::record::{
    self, ACCESS_KEY, BEARER_TOKEN, ENTITY_DETAILS, GROUP, LINK, POLICY, POLICY_HISTORY, ROLE,
    SESSION, SIGNING_KEY, USER,
};
use coffer_access::{
    AccessKey, Authorized, BearerToken, Entity, EntityDetails, EntityOf, Entry, Grant, Group, Role,
    SigningKey, Subject, User, documents,
};
use coffer_storage_engine::documents::{DocumentError, PutDocument};
use coffer_storage_engine::engine::CommandActor;
use coffer_storage_engine::replica::LEVEL;
use coffer_types::{AccountId, AuditTopic, SessionId, Timestamp, UserId};
use futures::future::BoxFuture;

use super::target::Target;
use super::{IamError, Inner};

/// What memory shall be, and the documents that say the same.
pub(crate) struct Draft {
    pub(crate) directory: Directory,
    puts: Vec<PutDocument>,
    /// Whether the policies of users may have changed.
    grants: bool,
    is_urgent: bool,
}

impl Draft {
    pub(crate) fn new(directory: Directory) -> Self {
        Self { directory, puts: Vec::new(), grants: false, is_urgent: false }
    }

    /// Its documents, for a caller that stores them itself and then reloads the directory.
    pub(crate) fn into_puts(mut self) -> Vec<PutDocument> {
        self.keep_last_writes();
        self.puts
    }

    /// Lets a change that takes access away succeed on a full drive, which a leaked key may have
    /// filled.
    pub(super) fn use_reserve(&mut self) {
        self.is_urgent = true;
    }

    /// Adds a document that the directory does not hold.
    pub(crate) fn put_document(&mut self, put: PutDocument) {
        self.puts.push(put);
    }

    /// Keeps only the last write of each document, for a change that writes one several times.
    fn keep_last_writes(&mut self) {
        let mut seen = BTreeSet::new();
        self.puts.reverse();
        self.puts.retain(|put| seen.insert((put.kind, put.name.clone())));
        self.puts.reverse();
    }

    pub(crate) fn put_user(&mut self, user: User) -> Arc<User> {
        let user = Arc::new(user);
        if !self.directory.users.contains_key(&user.id) {
            // A namesake who was lost with the store key may have left inline policies.
            self.remove_details(&Entity::User(user.name.clone()).of(user.account.id));
        }
        self.puts.push(documents::write(USER, &user.id, record::encode_user(&user)));
        Arc::make_mut(&mut self.directory.users).insert(user.id.clone(), Arc::clone(&user));
        self.grants = true;
        user
    }

    /// Removes a user, with all keys, sessions and links.
    pub(crate) fn remove_user(&mut self, id: &UserId) {
        self.puts.push(documents::remove(USER, id));
        if let Some(user) = Arc::make_mut(&mut self.directory.users).remove(id) {
            self.remove_details(&Entity::User(user.name.clone()).of(user.account.id));
        }
        self.grants = true;
        self.revoke_credentials(id);
    }

    /// Removes all keys, tokens, sessions and links of a user.
    pub(super) fn revoke_credentials(&mut self, id: &UserId) {
        self.remove_tokens(|token| token.user.as_ref() == Some(id));
        self.end_sessions(&Who::User(id.clone()), None);
        let keys = self.directory.keys.values().filter(|key| key.user.as_ref() == Some(id));
        for key in keys.cloned().collect::<Vec<_>>() {
            self.remove_key(&key);
        }
    }

    /// Ends the sessions of a user, and those that began with a key of the user.
    pub(super) fn lock_out(&mut self, id: &UserId) {
        self.end_sessions(&Who::User(id.clone()), None);
        let keys = self.directory.keys.values().filter(|key| key.user.as_ref() == Some(id));
        for id in keys.map(|key| key.id).collect::<Vec<_>>() {
            self.end_sessions(&Who::Key(id), None);
        }
    }

    pub(crate) fn put_key(&mut self, key: AccessKey) -> Arc<AccessKey> {
        let key = Arc::new(key);
        self.puts.push(documents::write(ACCESS_KEY, key.id, record::encode_access_key(&key)));
        Arc::make_mut(&mut self.directory.keys).insert(key.id.as_str().into(), Arc::clone(&key));
        key
    }

    /// Removes a key, with its tokens, its sessions and the keys that end with it.
    pub(crate) fn remove_key(&mut self, key: &AccessKey) {
        self.remove_tokens(|token| token.source.who == Who::Key(key.id));
        self.puts.push(documents::remove(ACCESS_KEY, key.id));
        self.end_sessions(&Who::Key(key.id), None);
        if let Some(current) = self.key(key.id) {
            // The creator is still there while its dependents hand their own keys over to it.
            self.remove_dependents(&current);
            Arc::make_mut(&mut self.directory.keys).remove(key.id.as_str());
        }
    }

    /// Removes the sessions and links of somebody, except one session.
    pub(super) fn end_sessions(&mut self, who: &Who, except: Option<&SessionId>) {
        let directory = &mut self.directory;
        let of_them = directory.sessions.values().filter(|session| session.who == *who);
        let ended = of_them.map(|session| session.id.clone()).filter(|id| Some(id) != except);
        for id in ended.collect::<Vec<_>>() {
            self.puts.push(documents::remove(SESSION, &id));
            Arc::make_mut(&mut directory.sessions).remove(&id);
        }
        let links = directory.links.iter().filter(|(_, link)| link.who == *who);
        for id in links.map(|(id, _)| id.clone()).collect::<Vec<_>>() {
            self.puts.push(documents::remove(LINK, &id));
            Arc::make_mut(&mut directory.links).remove(&id);
        }
    }

    pub(crate) fn put_role(&mut self, role: Role) -> Arc<Role> {
        let role = Arc::new(role);
        let name = record::name_in(role.account, &role.name);
        self.puts.push(documents::write(ROLE, name, record::encode_role(&role)));
        let at = (role.account, role.name.clone());
        Arc::make_mut(&mut self.directory.roles).insert(at, Arc::clone(&role));
        self.grants = true;
        role
    }

    pub(crate) fn remove_role(&mut self, role: &Role) {
        self.remove_details(&Entity::Role(role.name.clone()).of(role.account));
        self.puts.push(documents::remove(ROLE, record::name_in(role.account, &role.name)));
        Arc::make_mut(&mut self.directory.roles).remove(&(role.account, role.name.clone()));
        self.grants = true;
    }

    pub(super) fn put_token(&mut self, token: Arc<BearerToken>) {
        self.puts.push(documents::write(BEARER_TOKEN, token.id, record::encode_token(&token)));
        Arc::make_mut(&mut self.directory.tokens).insert(token.id.to_string(), token);
    }

    pub(crate) fn remove_tokens(&mut self, matches: impl Fn(&BearerToken) -> bool) {
        for token in Arc::clone(&self.directory.tokens).values().filter(|token| matches(token)) {
            self.puts.push(documents::remove(BEARER_TOKEN, token.id));
            Arc::make_mut(&mut self.directory.tokens).remove(token.id.as_str());
        }
    }

    pub(crate) fn put_signing_key(&mut self, key: SigningKey) {
        self.puts.push(documents::write(SIGNING_KEY, &key.id, record::encode_signing_key(&key)));
        Arc::make_mut(&mut self.directory.signing_keys).insert(key.id.clone(), key);
    }

    pub(crate) fn remove_signing_key(&mut self, id: &str) {
        self.puts.push(documents::remove(SIGNING_KEY, id));
        Arc::make_mut(&mut self.directory.signing_keys).remove(id);
    }

    pub(crate) fn put_group(&mut self, group: Group) -> Arc<Group> {
        let group = Arc::new(group);
        let name = record::name_in(group.account, &group.name);
        self.puts.push(documents::write(GROUP, name, record::encode_group(&group)));
        let at = (group.account, group.name.clone());
        Arc::make_mut(&mut self.directory.groups).insert(at, Arc::clone(&group));
        self.grants = true;
        group
    }

    pub(crate) fn remove_group(&mut self, group: &Group) {
        self.remove_details(&Entity::Group(group.name.clone()).of(group.account));
        self.puts.push(documents::remove(GROUP, record::name_in(group.account, &group.name)));
        let at = (group.account, group.name.clone());
        Arc::make_mut(&mut self.directory.groups).remove(&at);
        self.grants = true;
    }

    pub(crate) fn put_policy(&mut self, policy: NamedPolicy) -> Arc<NamedPolicy> {
        let policy = Arc::new(policy);
        let name = record::name_in(policy.account, &policy.name);
        self.puts.push(documents::write(POLICY, name, record::encode_policy(&policy)));
        let at = (policy.account, policy.name.clone());
        Arc::make_mut(&mut self.directory.policies).insert(at, Arc::clone(&policy));
        self.grants = true;
        policy
    }

    /// Empty details are not stored.
    pub(crate) fn put_details(&mut self, of: &EntityOf, details: EntityDetails) {
        if *self.directory.details_of(of) == details {
            return;
        }
        let name = record::name_in(of.account, &of.entity);
        self.puts.retain(|put| put.kind != ENTITY_DETAILS || put.name != name);
        let all = Arc::make_mut(&mut self.directory.details);
        if details == EntityDetails::default() {
            self.puts.push(documents::remove(ENTITY_DETAILS, name));
            all.remove(of);
        } else {
            self.puts.push(documents::write(
                ENTITY_DETAILS,
                name,
                record::encode_details(of, &details),
            ));
            all.insert(of.clone(), Arc::new(details));
        }
        self.grants = true;
    }

    pub(super) fn remove_details(&mut self, of: &EntityOf) {
        self.put_details(of, EntityDetails::default());
    }

    pub(super) fn put_history(&mut self, policy: &NamedPolicy, versions: PolicyHistory) {
        let name = record::name_in(policy.account, &policy.name);
        self.puts.push(documents::write(POLICY_HISTORY, name, record::encode_history(versions)));
    }

    /// Removes a policy with its history.
    pub(crate) fn remove_policy(&mut self, policy: &NamedPolicy) {
        self.remove_details(&Entity::Policy(policy.name.clone()).of(policy.account));
        let name = record::name_in(policy.account, &policy.name);
        self.puts.extend([POLICY, POLICY_HISTORY].map(|kind| documents::remove(kind, &name)));
        let at = (policy.account, policy.name.clone());
        Arc::make_mut(&mut self.directory.policies).remove(&at);
    }
}

impl Inner {
    /// A draft that changes nothing yet. Only a change that runs in its order may begin one.
    pub(super) fn draft(&self) -> Draft {
        Draft::new(Directory::clone(&self.access.snapshot()))
    }

    /// Makes the change that a draft describes, with its entry of the audit: all of it or nothing.
    pub(super) fn commit<'a, A: Action, T: Subject>(
        &'a self,
        proof: &Authorized<A, T>,
        draft: Draft,
        target: Target<'a>,
    ) -> BoxFuture<'a, Result<(), IamError>> {
        let is_own = proof.action().name() == ChangePassword.name();
        let topic = if is_own { AuditTopic::Sessions } else { self.topic_of(proof) };
        Box::pin(self.commit_draft(proof.asker(), self.access.entry(topic, proof), draft, target))
    }

    /// The topic of a change to users. What every user may do has its own, so that it cannot
    /// displace what administrators did. The previous release cannot read entries of that topic.
    pub(super) fn topic_of<A: Action, T: Subject>(&self, proof: &Authorized<A, T>) -> AuditTopic {
        if self.access.is_self_service(proof) && self.store.level() >= LEVEL {
            AuditTopic::Credentials
        } else {
            AuditTopic::Identity
        }
    }

    /// The part of [`Self::commit`] that is the same for all actions, so that it is compiled once.
    async fn commit_draft(
        &self,
        asker: CommandActor,
        mut entry: Entry,
        mut draft: Draft,
        target: Target<'_>,
    ) -> Result<(), IamError> {
        draft.keep_last_writes();
        let Draft { mut directory, puts, grants, is_urgent } = draft;
        if grants {
            directory.grant();
            let before = with_administrator(&self.access.snapshot());
            if !before.is_subset(&with_administrator(&directory)) {
                return Err(IamError::LastAdministrator);
            }
        }
        entry.before = target.state(&self.access.snapshot(), entry.owner).unwrap_or_default();
        entry.after = target.state(&directory, entry.owner).unwrap_or_default();
        // Policies know a key by its user.
        if let Target::Key(id, _) | Target::Rotation { new: &id, .. } = target {
            entry.target = format!("key/{id}");
        } else if let Target::Token(id) = target {
            entry.target = format!("token/{id}");
        } else if let Target::Import(summary) = target {
            "import".clone_into(&mut entry.target);
            entry.after.clone_from(summary);
        }
        let store = self.store.asked_by(asker);
        let store = if is_urgent { store.urgent() } else { store };
        store.commit(puts, &entry).await?;
        self.access.replace(directory);
        Ok(())
    }

    /// Commits a change to a user's provider state or second factor. Neither can remove the last
    /// administrator, who has a local password.
    pub(super) async fn commit_user(
        &self,
        mut draft: Draft,
        user: &User,
        mut entry: Entry,
    ) -> Result<(), DocumentError> {
        draft.keep_last_writes();
        let Draft { mut directory, puts, is_urgent, .. } = draft;
        directory.grant();
        let target = Target::User(&user.name);
        entry.target = format!("user/{}", user.name);
        entry.before = target.state(&self.access.snapshot(), entry.owner).unwrap_or_default();
        entry.after = target.state(&directory, entry.owner).unwrap_or_default();
        let store = if is_urgent { self.store.urgent() } else { Arc::clone(&self.store) };
        store.commit(puts, &entry).await?;
        if entry.request.is_none() {
            entry.log();
        }
        self.access.replace(directory);
        Ok(())
    }

    /// Commits a change to keys that the configuration asks for.
    pub(super) async fn commit_declared(
        &self,
        mut draft: Draft,
        entry: &Entry,
    ) -> Result<(), DocumentError> {
        draft.keep_last_writes();
        let store = if draft.is_urgent { self.store.urgent() } else { Arc::clone(&self.store) };
        store.commit(draft.puts, entry).await?;
        entry.log();
        self.access.replace(draft.directory);
        Ok(())
    }

    /// Stores the bookkeeping of a sign-in, which changes no policy and has no audit entry. It
    /// works on a full drive too. Only a change that runs in its order may call it.
    pub(super) async fn save_user(&self, user: User) -> Result<Arc<User>, DocumentError> {
        let mut draft = self.draft();
        let user = draft.put_user(user);
        self.store.urgent().put_documents(draft.puts).await?;
        self.access.replace(draft.directory);
        Ok(user)
    }
}

/// What somebody needs who repairs the policies of all others.
const REPAIRS: [&str; 7] = [
    "iam:UpdateUser",
    "iam:AttachUserPolicy",
    "iam:DetachUserPolicy",
    "iam:CreatePolicyVersion",
    "iam:ListUsers",
    "iam:ListGroups",
    "iam:ListPolicies",
];

/// Accounts in which somebody can sign in with a password and may do everything.
fn with_administrator(directory: &Directory) -> BTreeSet<AccountId> {
    let repairs: Vec<_> = REPAIRS.iter().filter_map(|name| ActionName::find(name)).collect();
    let is_administrator = |user: &&Arc<User>| {
        let grants = directory.grants.get(&user.id).map_or(&[][..], |all| all);
        let may_all = grants
            .iter()
            .any(|it| !it.is_inline && it.policy.as_str() == ready::ADMINISTRATOR.name);
        let denied = |grant: &Grant| Borrow::<Policy>::borrow(grant).may_deny(&repairs);
        user.active && user.password.is_some() && may_all && !grants.iter().any(denied)
    };
    directory.users.values().filter(is_administrator).map(|user| user.account.id).collect()
}

/// The time of a change: now, but later than the last one, so that no two have the same.
pub(crate) fn next(last: Timestamp, now: Timestamp) -> Timestamp {
    now.max(Timestamp::from_millis(last.as_millis() + 1))
}

/// Refuses a change by somebody who has not seen the last one.
pub(super) fn check_seen(last: Timestamp, seen: Option<Timestamp>) -> Result<(), IamError> {
    if seen.is_none_or(|seen| seen == last) { Ok(()) } else { Err(IamError::Changed) }
}

/// Refuses the two names that browsers and proxies remove from a path.
pub(super) fn check_name(name: &str) -> Result<(), IamError> {
    if matches!(name, "." | "..") { Err(IamError::Dots) } else { Ok(()) }
}
