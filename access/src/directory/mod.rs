//! Accounts, access keys, users, policies and sessions in memory: immutable, and swapped as a whole, so that
//! a lookup takes no lock and never touches the engine.
//!
//! An account other than root is open as long as the configuration names it. The users and keys of
//! a closed account stay in the store, but nobody gets in with them until the configuration names
//! the account again.

mod deployment;
mod entities;
mod load;
mod lookups;
mod policy_warnings;
mod providers;
mod replicated;
mod session_cache;
mod share_creator;
mod site;
mod tally;
mod website;

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, AtomicU64, Ordering};

use arc_swap::{ArcSwap, Guard};
use coffer_package_types::Sources;
use coffer_storage_engine::bucket::BucketRef;
use coffer_types::{
    AccountId, BucketId, BucketName, GroupName, PolicyName, SessionId, Timestamp, UserId, UserName,
};
use tokio::sync::Mutex;

use self::deployment::Deployment;
pub use self::load::each;
pub use self::policy_warnings::PolicyAlert;
use self::replicated::Replicated;
use self::session_cache::SessionCache;
use self::tally::Tally;
use crate::documents::DocumentStore;
use crate::lookup::Lookup;
use crate::model::account::{AccessKey, Account};
use crate::model::connections::RepositoryConnections;
use crate::model::denial::Denials;
use crate::model::grant::{self, Grant};
use crate::model::identity::{
    BearerToken, EmailStatus, Entity, EntityDetails, EntityOf, Group, NamedPolicy, Registration,
    Role, RoleName, Session, SigningKey, UnusedLink, User, Who,
};
use crate::model::rate::{Meters, RateRules};
use crate::model::repository::{Repository, RepositoryIndex};
use crate::model::resource::Resource;
use crate::model::rules::{AllRules, BucketRules};
use crate::model::site::Site;
use crate::setting::cors::Cors;
use crate::setting::website::Website;
use crate::{AccessError, Principal, RulesError};

/// All accounts, and who gets in. Shared by all protocol crates.
#[derive(Debug)]
pub struct Access {
    directory: ArcSwap<Directory>,
    /// How often the directory was replaced.
    revision: AtomicU64,
    /// How often this site has got another role.
    role_changes: AtomicU64,
    /// The day, counted from 1970, so that noting the use of a key reads no clock. It is 0 until
    /// `Iam` set it.
    today: AtomicU32,
    /// Entries of the audit that are not written yet.
    pub tally: Tally,
    /// Why recent requests were denied, while an administrator watches.
    pub denials: Arc<Denials>,
    pub(crate) session_cache: SessionCache,
    /// What callers with a rate limit have used.
    pub(crate) meters: Meters,
    lookup: Option<Box<dyn Lookup>>,
    /// Held while a bucket gets object lock or a repository, because it must not have both.
    pub lock_or_repository: Mutex<()>,
    /// `None` in a store without peers.
    replicated: Option<Replicated>,
}

/// A snapshot. Each map has its own `Arc`, so that a change copies only the one that it changes.
#[derive(Clone, Debug, Default)]
pub struct Directory {
    pub accounts: Arc<BTreeMap<AccountId, Arc<Account>>>,
    /// Keys of open accounts.
    pub keys: Arc<HashMap<Box<str>, Arc<AccessKey>>>,
    pub users: Arc<BTreeMap<UserId, Arc<User>>>,
    pub groups: Arc<BTreeMap<(AccountId, GroupName), Arc<Group>>>,
    pub policies: Arc<BTreeMap<(AccountId, PolicyName), Arc<NamedPolicy>>>,
    pub details: Arc<BTreeMap<EntityOf, Arc<EntityDetails>>>,
    pub rate_limits: Arc<RateRules>,
    /// The buckets whose object writes are audited.
    pub audited_buckets: Arc<BTreeSet<BucketName>>,
    pub roles: Arc<BTreeMap<(AccountId, RoleName), Arc<Role>>>,
    /// Bearer tokens, by ID.
    pub tokens: Arc<BTreeMap<String, Arc<BearerToken>>>,
    pub signing_keys: Arc<BTreeMap<String, SigningKey>>,
    /// What counts for each user and role. It follows from users, groups and policies.
    pub grants: Arc<BTreeMap<UserId, Arc<[Grant]>>>,
    pub sessions: Arc<BTreeMap<SessionId, Arc<Session>>>,
    pub links: Arc<BTreeMap<SessionId, UnusedLink>>,
    pub rules: Arc<AllRules>,
    pub repositories: Arc<RepositoryIndex>,
    /// By the name of the repository.
    pub connections: Arc<BTreeMap<String, Arc<RepositoryConnections>>>,
    /// Its pair, if it has one.
    pub site: Option<Arc<Site>>,
    /// Not stored: it comes from the settings.
    pub deployment: Arc<Deployment>,
    open: Arc<BTreeSet<AccountId>>,
}

impl Access {
    /// Reads everything, and logs the warnings of stored policies.
    pub fn load(store: &dyn DocumentStore) -> Result<Self, AccessError> {
        let access = match store.cluster_member() {
            Some(engine) => Self::load_replicated(engine)?,
            None => Self::new(Directory::read(&store)?, store.lookup()),
        };
        access.glance().log_policy_warnings();
        Ok(access)
    }

    pub(crate) fn new(directory: Directory, lookup: Option<Box<dyn Lookup>>) -> Self {
        let (revision, today, tally, lock_or_repository) = Default::default();
        Self {
            directory: ArcSwap::from_pointee(directory),
            revision,
            role_changes: AtomicU64::default(),
            today,
            tally,
            denials: Arc::default(),
            session_cache: SessionCache::default(),
            meters: Meters::default(),
            lookup,
            lock_or_repository,
            replicated: None,
        }
    }

    /// Reads the attributes of versions and uploads.
    pub fn lookup(&self) -> Option<&dyn Lookup> {
        self.lookup.as_deref()
    }

    /// Nobody is known, and no bucket has rules.
    #[cfg(test)]
    pub(crate) fn empty() -> Self {
        Self::new(Directory::default(), None)
    }

    /// Reads everything again. Only a start does so: later, each change replaces what it changed.
    pub(crate) fn reload(&self, store: &dyn DocumentStore) -> Result<(), AccessError> {
        if self.is_replicated() {
            return self.refresh();
        }
        let deployment = Arc::clone(&self.glance().deployment);
        self.replace(Directory { deployment, ..Directory::read(&store)? });
        Ok(())
    }

    /// The access key of this id, if there is one.
    pub fn key(&self, id: &str) -> Option<Arc<AccessKey>> {
        self.directory.load().keys.get(id).cloned()
    }

    /// The principal for requests signed with this access key, if the key gets in now. The caller
    /// must have verified the signature.
    pub fn principal(&self, id: &str, now: Timestamp) -> Option<Principal> {
        let directory = self.directory.load();
        let key = directory.working_key(id, now).cloned().or_else(|| directory.site_key(id))?;
        key.used.note(self.today.load(Ordering::Relaxed));
        Some(Principal::Holder(key))
    }

    /// The user as whom a principal acts, by a session or a key.
    pub fn user_of(&self, principal: &Principal) -> Option<Arc<User>> {
        self.glance().users.get(principal.user_id()?).cloned()
    }

    /// The account of this id, if there is one.
    pub fn account(&self, id: AccountId) -> Option<Arc<Account>> {
        self.directory.load().accounts.get(&id).cloned()
    }

    /// The id of the account with this number, if there is one.
    pub fn account_numbered(&self, number: crate::policy::AccountNumber) -> Option<AccountId> {
        self.glance().accounts.values().find(|it| it.number() == number).map(|it| it.id)
    }

    /// The root account, if there is one.
    pub fn root(&self) -> Option<Arc<Account>> {
        self.directory.load().root().cloned()
    }

    /// What a bucket says about access.
    pub fn rules_of(&self, id: BucketId) -> Arc<BucketRules> {
        let rules = self.directory.load().rules.get(id).cloned();
        rules.unwrap_or_else(|| Arc::new(BucketRules::NEW))
    }

    /// The CORS rules of a bucket. This needs no proof: browsers ask without credentials.
    pub fn cors_of(&self, bucket: &BucketRef) -> Option<Arc<Cors>> {
        self.glance().rules_of(Resource::Bucket(bucket))?.setting().cloned()
    }

    /// The website of a bucket. This needs no proof: each of its objects is authorized.
    pub fn website_of(&self, bucket: &BucketRef) -> Option<Arc<Website>> {
        self.glance().rules_of(Resource::Bucket(bucket))?.setting().cloned()
    }

    /// The directory for a moment, which costs less than a snapshot.
    pub fn glance(&self) -> Guard<Arc<Directory>> {
        self.directory.load()
    }

    /// Everything as it is now.
    pub fn snapshot(&self) -> Arc<Directory> {
        self.directory.load_full()
    }

    /// Replaces everything in memory. No change must run meanwhile. In a cluster, the committed
    /// documents are read instead: another leader may have changed them since.
    pub(crate) fn replace(&self, directory: Directory) {
        if !self.is_replicated() {
            self.publish(directory);
        } else if let Err(error) = self.refresh() {
            // Every request refreshes too, and fails for as long as this does.
            tracing::debug!(%error, "cannot reload users and policies after a change");
        }
    }

    fn publish(&self, directory: Directory) {
        let role = directory.site_role();
        if self.directory.swap(Arc::new(directory)).site_role() != role {
            self.role_changes.fetch_add(1, Ordering::Release);
        }
        self.revision.fetch_add(1, Ordering::Release);
    }

    /// A number that grows with every change to users, keys, policies or repositories. A cached
    /// result that depends on permissions is valid only while it stays the same.
    pub fn revision(&self) -> u64 {
        self.revision.load(Ordering::Acquire)
    }

    /// Changes what is in memory. Two changes must not run at once.
    pub(crate) fn change(&self, change: impl FnOnce(&mut Directory)) {
        let mut directory = Directory::clone(&self.directory.load());
        change(&mut directory);
        self.replace(directory);
    }

    /// The day, counted from 1970.
    pub(crate) fn today(&self) -> u32 {
        self.today.load(Ordering::Relaxed)
    }

    /// Sets the day, counted from 1970.
    pub fn set_today(&self, today: u32) {
        self.today.store(today, Ordering::Relaxed);
    }

    /// Keys that a start made, and those that an older release wrote, have no times yet: they count
    /// as created now.
    pub fn date_keys(&self, now: Timestamp) {
        match &self.replicated {
            Some(replicated) => replicated.date_keys(self, now),
            None => self.change(|directory| directory.date_keys(now)),
        }
    }
}

impl Directory {
    fn date_keys(&mut self, now: Timestamp) {
        for key in Arc::make_mut(&mut self.keys).values_mut() {
            if key.created == Timestamp::default() {
                let key = Arc::make_mut(key);
                (key.created, key.changed) = (now, now);
                key.used.mark_unsaved();
            }
        }
    }

    /// Finds out again what counts for each user. Every change of a user, a group or a policy needs
    /// it.
    pub fn grant(&mut self) {
        let mut by_repository = BTreeMap::new();
        let mut all = BTreeMap::new();
        for (id, user) in &*self.users {
            let mut grants = self.grants_of(user);
            if let Some(Repository { name, .. }) = self.registered_at(user) {
                let implicit =
                    by_repository.entry(name).or_insert_with(|| Grant::of_registration(name));
                grants = grants.iter().chain([&*implicit]).cloned().collect();
            }
            all.insert(id.clone(), grants);
        }
        all.extend(self.roles.values().map(|role| (role.id.clone(), self.grants_of_role(role))));
        self.grants = Arc::new(all);
    }

    fn grants_of_role(&self, role: &Role) -> Arc<[Grant]> {
        let attached = role.policies.iter().map(|name| {
            let own = || Some(&self.policies.get(&(role.account, name.clone()))?.written);
            let written =
                self.built_in_policy(role.account, name).or_else(own).unwrap_or(&grant::LOST);
            Grant {
                policy: name.clone(),
                group: None,
                is_inline: false,
                written: Arc::clone(written),
            }
        });
        attached.chain(self.inline_grants(role.account, Entity::Role(role.name.clone()))).collect()
    }

    /// The roles of an account, by name.
    pub fn roles_in(&self, account: AccountId) -> impl Iterator<Item = &Arc<Role>> {
        self.roles.values().filter(move |role| role.account == account)
    }

    /// The repository at which a user has completed a registration, if it still exists.
    fn registered_at(&self, user: &User) -> Option<&Repository> {
        let registration = user.registration.as_ref()?;
        let repository = self.repositories.by_name.get(registration.repository.as_str())?;
        (registration.status != EmailStatus::Pending && registration.is_at(repository))
            .then_some(&**repository)
    }

    /// The registration of the caller's user.
    pub(crate) fn registration_of(&self, principal: &Principal) -> Option<&Registration> {
        self.users.get(principal.user_id()?)?.registration.as_ref()
    }

    /// The policies that count for a user.
    pub fn grants_of(&self, user: &User) -> Arc<[Grant]> {
        let account = user.account.id;
        let grant = |policy: &PolicyName, group: Option<&GroupName>| {
            let own = || Some(&self.policies.get(&(account, policy.clone()))?.written);
            let written =
                self.built_in_policy(account, policy).or_else(own).unwrap_or(&grant::LOST);
            let (policy, group) = (policy.clone(), group.cloned());
            Grant { policy, group, is_inline: false, written: Arc::clone(written) }
        };
        let own = user.own_policies().map(|policy| grant(policy, None));
        let groups = user.groups.iter().filter_map(|group| {
            let group = self.groups.get(&(account, group.clone()))?;
            Some(group.policies.iter().map(|policy| grant(policy, Some(&group.name))))
        });
        own.chain(groups.flatten()).chain(self.inline_grants_of(user)).collect()
    }

    /// What the bucket of a resource says about access, if it has other rules than a new one.
    pub(crate) fn rules_of(&self, resource: Resource<'_>) -> Option<&BucketRules> {
        self.rules.get(resource.bucket()?.id()?).map(|rules| &**rules)
    }

    /// The account that a resource belongs to. The server belongs to whoever may ask about it.
    pub(crate) fn owner_of(
        &self,
        resource: Resource<'_>,
        principal: &Principal,
    ) -> Option<&Arc<Account>> {
        let of_server = || principal.account().map(|account| account.id);
        let owner = match resource {
            Resource::Service | Resource::Server | Resource::Target(_) => of_server(),
            _ => resource.owner(),
        };
        self.accounts.get(&owner?)
    }

    pub fn root(&self) -> Option<&Arc<Account>> {
        self.accounts.values().find(|account| account.root)
    }

    /// The user of this name, without case. Names are unique in the whole store.
    pub fn user_named(&self, name: &str) -> Option<&Arc<User>> {
        self.users.values().find(|user| user.name.as_str().eq_ignore_ascii_case(name))
    }

    /// The user of exactly this name in this account: policies compare names with case.
    pub fn user_in(&self, account: AccountId, name: &UserName) -> Option<&Arc<User>> {
        let named = self.user_named(name.as_str());
        named.filter(|user| user.name == *name && user.account.id == account)
    }

    /// The name of the user that somebody is, or whose key it is.
    pub fn name_of(&self, principal: &Principal) -> Option<UserName> {
        let user = match principal {
            Principal::Anonymous => return None,
            Principal::User(user) => user,
            Principal::Holder(_) | Principal::Temporary(_) => {
                self.users.get(principal.user_id()?)?
            }
        };
        Some(user.name.clone())
    }

    /// The same for logs, which also name the user who assumed a role of their own account.
    pub fn actor_name(&self, principal: &Principal) -> Option<UserName> {
        self.name_of(principal).or_else(|| {
            let user = self.users.get(principal.source_user()?)?;
            (user.account.id == principal.account()?.id).then(|| user.name.clone())
        })
    }

    /// The access key of this id, if it and its user get in now.
    pub(crate) fn working_key(&self, id: &str, now: Timestamp) -> Option<&Arc<AccessKey>> {
        let user_is_in = |key: &AccessKey| {
            let user = key.user.as_ref().map(|id| self.users.get(id));
            user.is_none_or(|user| user.is_some_and(|user| self.admits(user, now)))
        };
        self.keys.get(id).filter(|key| key.works(now) && user_is_in(key))
    }

    /// Who that is now. `None` if the key or the user is gone or locked out, or if the account is
    /// closed.
    pub fn principal(&self, who: &Who, now: Timestamp) -> Option<Principal> {
        match who {
            Who::Key(id) => self.working_key(id.as_str(), now).cloned().map(Principal::Holder),
            Who::User(id) => {
                let gets_in =
                    |user: &&Arc<User>| self.admits(user, now) && self.is_open(user.account.id);
                self.users.get(id).filter(gets_in).cloned().map(Principal::User)
            }
        }
    }

    /// Whether users of the account get in.
    pub fn is_open(&self, account: AccountId) -> bool {
        self.open.contains(&account)
    }
}

impl Access {
    /// Looks a repository up. This needs no proof, because authorization has to know it first.
    pub fn repository(&self, name: &str) -> Option<Arc<Repository>> {
        self.glance().repositories.by_name.get(name).cloned()
    }

    /// The same by one of its host names, in any case.
    pub fn repository_at(&self, host: &str) -> Option<Arc<Repository>> {
        let by_host = &self.glance().repositories.by_host;
        if by_host.is_empty() { None } else { by_host.get(&host.to_ascii_lowercase()).cloned() }
    }

    /// The repository with the longest old path that a URL's path begins with, and that old path.
    pub fn repository_below<'p>(&self, path: &'p str) -> Option<(Arc<Repository>, &'p str)> {
        let by_old_path = &self.glance().repositories.by_old_path;
        if by_old_path.is_empty() {
            return None;
        }
        let ends = path.match_indices('/').skip(1).map(|(at, _)| at).chain([path.len()]);
        let prefixes = ends.take(Sources::OLD_PATH_SEGMENTS_MAX).map(|end| &path[..end]);
        prefixes.filter_map(|prefix| Some((Arc::clone(by_old_path.get(prefix)?), prefix))).last()
    }

    /// Fails if a new bucket of this name would take the requests for an old path of a repository.
    pub(crate) fn check_no_old_path(&self, bucket: &BucketName) -> Result<(), RulesError> {
        let directory = self.glance();
        let mut paths = directory.repositories.by_old_path.keys();
        if paths.any(|path| path.split('/').nth(1) == Some(bucket.as_str())) {
            return Err(RulesError::OldPath(bucket.clone()));
        }
        Ok(())
    }

    /// Fails if a bucket cannot get object lock, because a repository uses it.
    pub fn check_no_repository(
        &self,
        bucket: &BucketName,
        owner: AccountId,
    ) -> Result<(), RulesError> {
        let directory = self.glance();
        let found = directory.repositories.in_bucket(bucket).iter().find(|it| it.owner == owner);
        found.map_or(Ok(()), |repository| Err(RulesError::Repository(repository.name.clone())))
    }

    /// All repositories, by name.
    pub fn repositories(&self) -> Vec<Arc<Repository>> {
        self.glance().repositories.by_name.values().cloned().collect()
    }
}
