//! Access keys that people make, and those that nobody uses any more.

use std::sync::Arc;
use std::time::Duration;

use coffer_access::action::Action;
use coffer_access::directory::Directory;
use coffer_access::model::identity::Who;
use coffer_access::{
    AccessKey, Authorized, Credentials, IamOf, KeyOf, KeyOrigin, KeyTerms, ListKeys, NewKey,
    Principal, Subject, UserOf, action,
};
use coffer_types::{AccessKeyId, AccountId, Timestamp, UserId, UserName};
use futures::future::BoxFuture;

use super::draft::{Draft, check_seen};
use super::target::Target;
use super::{Iam, IamError, Inner, Missing, user};

/// After this time without use, a key is reported.
const UNUSED_AFTER: Duration = Duration::from_hours(90 * 24);
/// Keys that a user, or an account itself, may have.
pub(super) const KEYS_MAX: usize = 100;
/// Characters that may say what a key is for.
const ABOUT_MAX: usize = 200;
/// The year 3000, in milliseconds.
const END_MAX: u64 = 32_503_680_000_000;

const WIDENING: &str = "activating a key, extending its expiry or changing its policy requires an \
                        Allow of iam:UpdateAccessKey: ask an administrator, or create a new key";
const OUTLIVING: &str = "your access key expires before this one, so it cannot change or delete it: \
                         use a key that lasts as long, or sign in with a password";

/// Whether a key may delete one that expires later.
#[derive(PartialEq, Eq)]
enum Outliving {
    NeedsAllow,
    Allowed,
}

/// An access key, and what belongs to it.
#[derive(Clone, Debug)]
pub struct KeyInfo {
    /// The key.
    pub key: Arc<AccessKey>,
    /// Whose it is; `None` for a key of the account itself.
    pub user: Option<UserName>,
    /// The day on which it was last used; `None` for never.
    pub used: Option<Timestamp>,
}

impl KeyInfo {
    fn of(directory: &Directory, key: &Arc<AccessKey>) -> Self {
        Self { key: Arc::clone(key), user: owner(directory, key), used: key.used.time() }
    }
}

impl Iam {
    /// The name of the user that somebody is, or whose key it is.
    pub fn own_name(&self, principal: &Principal) -> Option<UserName> {
        self.0.access.snapshot().name_of(principal)
    }

    /// Names a principal for a log line; without session and address.
    pub fn actor(&self, principal: &Principal) -> coffer_access::Actor {
        coffer_access::Actor {
            account: principal.account().map(|account| account.name.clone()),
            user: self.0.access.glance().actor_name(principal),
            key: principal.access_key().copied(),
            ..coffer_access::Actor::default()
        }
    }

    /// The id of the account's user of exactly this name.
    pub fn user_id(&self, account: AccountId, name: &str) -> Option<UserId> {
        let name = UserName::parse(name).ok()?;
        self.0.access.snapshot().user_in(account, &name).map(|user| user.id.clone())
    }

    /// The exact name and the id of the account's user who has this name in any case.
    pub fn user_ignoring_case(&self, account: AccountId, name: &str) -> Option<(UserName, UserId)> {
        let directory = self.0.access.snapshot();
        let user = directory.user_named(name).filter(|user| user.account.id == account)?;
        Some((user.name.clone(), user.id.clone()))
    }

    /// The user of this name, or the holder of the key with this id, to find out what they may do.
    pub fn principal_named(
        &self,
        tries: &Authorized<action::SimulatePrincipalPolicy, IamOf>,
        name: &str,
    ) -> Result<Principal, IamError> {
        let (directory, account) = (self.0.access.snapshot(), tries.input().0);
        let key = directory.keys.get(name).filter(|key| key.account.id == account);
        let user = directory.user_named(name).filter(|user| user.account.id == account);
        let key = key.map(|key| Who::Key(key.id));
        let who = key.or_else(|| Some(Who::User(user?.id.clone())));
        let who = who.ok_or(IamError::Missing(Missing::User))?;
        directory.principal(&who, self.0.now()).ok_or(IamError::LockedOut)
    }

    /// The users of an account who get in, by name, and then each other account, to find out what
    /// they may do.
    pub fn principals(
        &self,
        tries: &Authorized<action::SimulatePrincipalPolicy, IamOf>,
    ) -> Vec<Principal> {
        let (directory, account) = (self.0.access.snapshot(), tries.input().0);
        let users =
            directory.users.values().filter(|user| user.active && user.account.id == account);
        let mut users: Vec<_> = users.cloned().collect();
        users.sort_by(|a, b| a.name.cmp(&b.name));
        let given = directory.keys.values().filter(|key| key.origin != KeyOrigin::Made);
        let others = given.filter(|key| key.account.id != account).cloned();
        users.into_iter().map(Principal::User).chain(others.map(Principal::Holder)).collect()
    }

    /// Looks up whose key this is. That needs no proof: the decision about the key depends on it.
    pub fn find_key(&self, account: AccountId, id: AccessKeyId) -> KeyOf {
        key_of(&self.0.access.snapshot(), account, id)
    }

    /// The access key that a call is about.
    pub fn key_info<A: Action>(&self, proof: &Authorized<A, KeyOf>) -> Result<KeyInfo, IamError> {
        let directory = self.0.access.snapshot();
        let KeyOf { account, id, .. } = proof.input();
        let key = directory.keys.get(id.as_str()).filter(|key| key.account.id == *account);
        Ok(KeyInfo::of(&directory, key.ok_or(IamError::Missing(Missing::AccessKey))?))
    }

    /// Whether the key belongs to a user who is disabled or suspended.
    pub fn is_owner_locked_out(&self, key: &AccessKey) -> bool {
        let (directory, now) = (self.0.access.snapshot(), self.0.now());
        key.user.clone().is_some_and(|id| directory.principal(&Who::User(id), now).is_none())
    }

    /// Access keys, by id.
    pub fn keys(&self, list: &Authorized<action::ListAccessKeys, ListKeys>) -> Vec<KeyInfo> {
        let (directory, ListKeys { account, user }) = (self.0.access.snapshot(), list.input());
        let of_account = directory.keys.values().filter(|key| key.account.id == *account);
        let all = of_account.map(|key| KeyInfo::of(&directory, key));
        let wanted = |key: &KeyInfo| user.is_none() || key.user == *user;
        let mut keys: Vec<_> = all.filter(wanted).collect();
        keys.sort_by(|a, b| a.key.id.as_str().cmp(b.key.id.as_str()));
        keys
    }

    /// Creates an access key.
    pub fn create_access_key(
        &self,
        create: Authorized<action::CreateAccessKey, NewKey>,
    ) -> BoxFuture<'_, Result<Credentials, IamError>> {
        self.0.in_order(move |people| people.store_new_key(create, None))
    }

    /// Creates an access key with the caller's choice of ID and secret.
    pub fn create_given_access_key(
        &self,
        create: Authorized<action::CreateAccessKey, NewKey>,
        given: Credentials,
    ) -> BoxFuture<'_, Result<Credentials, IamError>> {
        self.0.in_order(move |people| people.store_new_key(create, Some(given)))
    }

    /// Changes an access key. `seen` is the time of the last change that the caller knows.
    pub fn change_access_key(
        &self,
        change: Authorized<action::UpdateAccessKey, KeyOf>,
        terms: KeyTerms,
        seen: Option<Timestamp>,
    ) -> BoxFuture<'_, Result<KeyInfo, IamError>> {
        self.0.in_order(move |people| people.change_key(change, terms, seen))
    }

    /// Deletes an access key.
    pub fn delete_access_key(
        &self,
        delete: Authorized<action::DeleteAccessKey, KeyOf>,
    ) -> BoxFuture<'_, Result<(), IamError>> {
        self.0.in_order(move |people| people.remove_key(delete, Outliving::NeedsAllow))
    }

    /// Deletes a token on the proof of `Access::log_out`. Every login makes a token that expires
    /// later than the earlier ones, and these must be able to revoke it if it leaks.
    pub fn revoke_token(
        &self,
        delete: Authorized<action::DeleteAccessKey, KeyOf>,
    ) -> BoxFuture<'_, Result<(), IamError>> {
        self.0.in_order(move |people| people.remove_key(delete, Outliving::Allowed))
    }

    /// Keys of the account that nobody has used for 90 days.
    pub fn unused_keys(&self, account: AccountId) -> Vec<AccessKeyId> {
        let (directory, now) = (self.0.access.snapshot(), self.0.now());
        let unused = directory.keys.values().filter(|key| {
            let since = key.used.time().unwrap_or(key.created);
            key.account.id == account && since.plus(UNUSED_AFTER) <= now
        });
        let mut unused: Vec<AccessKeyId> = unused.map(|key| key.id).collect();
        unused.sort_unstable_by(|a, b| a.as_str().cmp(b.as_str()));
        unused
    }
}

impl Inner {
    async fn store_new_key(
        self: Arc<Self>,
        create: Authorized<action::CreateAccessKey, NewKey>,
        given: Option<Credentials>,
    ) -> Result<Credentials, IamError> {
        let mut draft = self.draft();
        let NewKey { account, user, terms, replaces } = create.input().clone();
        check_about(&terms)?;
        check_end(&terms, None, self.now())?;
        let user = match user {
            None => None,
            Some(name) => Some(user::find(&draft.directory, &UserOf { account, name })?.id.clone()),
        };
        check_within(create.principal(), user.as_ref(), &terms)?;
        if let Some(given) = &given {
            self.check_may_choose_ids(&create)?;
            self.check_given_key(&draft.directory, given, user.as_ref())?;
        }
        let mut replaced = Vec::new();
        for id in &replaces {
            let old = key_of(&draft.directory, account, *id);
            self.also(&create, action::DeleteAccessKey, &old)?;
            let key = Arc::clone(find(&draft.directory, &old)?);
            self.check_outliving(&create, action::DeleteAccessKey, &old, &key)?;
            check_limits_kept(&key.terms, &terms)?;
            draft.take_over(create.principal(), key.id);
            replaced.push(key);
        }
        let mut lineage = self.lineage_of_new(&draft, &create, &replaces)?;
        let signer = lineage.creator.and_then(|id| draft.key(id));
        for key in &replaced {
            draft.remove_key(key);
        }
        // A key that has replaced its creator takes its place.
        let creators = [lineage.creator, signer.and_then(|key| key.lineage.creator)];
        lineage.creator = creators.into_iter().flatten().find(|id| draft.key(*id).is_some());
        let credentials = given.unwrap_or_else(|| Credentials::generate(&*self.world.rand));
        let key = self.add_key_with(&mut draft, account, user, terms, credentials)?;
        draft.put_key(AccessKey { lineage, ..AccessKey::clone(&key) });
        self.commit(&create, draft, Target::Key(key.id, &replaces)).await?;
        Ok(Credentials { access_key: key.id.to_string(), secret: key.secret.clone() })
    }

    /// Adds a key with a new id and secret to a draft. The caller has authorized that.
    pub(super) fn add_key(
        &self,
        draft: &mut Draft,
        account: AccountId,
        user: Option<UserId>,
        terms: KeyTerms,
    ) -> Result<Arc<AccessKey>, IamError> {
        self.add_key_with(draft, account, user, terms, Credentials::generate(&*self.world.rand))
    }

    fn add_key_with(
        &self,
        draft: &mut Draft,
        account: AccountId,
        user: Option<UserId>,
        terms: KeyTerms,
        credentials: Credentials,
    ) -> Result<Arc<AccessKey>, IamError> {
        let same = |key: &&Arc<AccessKey>| key.account.id == account && key.user == user;
        if draft.directory.keys.values().filter(same).count() >= KEYS_MAX {
            return Err(IamError::TooMany("access keys per owner", KEYS_MAX));
        }
        let id = AccessKeyId::parse(&credentials.access_key).expect("generated or validated");
        let account = self.access.account(account);
        let account = account.expect("the proof names it, and accounts are never removed");
        let now = self.now();
        let key = AccessKey::new(id, credentials.secret, account, KeyOrigin::Made);
        Ok(draft.put_key(AccessKey { user, created: now, changed: now, terms, ..key }))
    }

    async fn change_key(
        self: Arc<Self>,
        change: Authorized<action::UpdateAccessKey, KeyOf>,
        terms: KeyTerms,
        seen: Option<Timestamp>,
    ) -> Result<KeyInfo, IamError> {
        let mut draft = self.draft();
        let key = AccessKey::clone(find(&draft.directory, change.input())?);
        check_seen(key.changed, seen)?;
        check_about(&terms)?;
        check_end(&terms, Some(&key.terms), self.now())?;
        let activates = terms.active && !key.terms.active;
        if activates || (terms.ends, &terms.policy) != (key.terms.ends, &key.terms.policy) {
            check_within(change.principal(), key.user.as_ref(), &terms)?;
        }
        self.check_outliving(&change, action::UpdateAccessKey, change.input(), &key)?;
        if widens(&key.terms, &terms) {
            let resource = change.input().resource();
            let allowed = self.access.require_allow(&change, action::UpdateAccessKey, resource);
            allowed.map_err(|_| IamError::NeedsAllow(WIDENING))?;
        } else if widens(&terms, &key.terms) {
            draft.use_reserve();
        }
        if key.terms.active && !terms.active {
            draft.use_reserve();
        }
        if !terms.active {
            draft.take_over(change.principal(), key.id);
        }
        let key = draft.update_key(AccessKey { terms, ..key }, self.now());
        self.commit(&change, draft, Target::Key(key.id, &[])).await?;
        Ok(KeyInfo::of(&self.access.snapshot(), &key))
    }

    async fn remove_key(
        self: Arc<Self>,
        delete: Authorized<action::DeleteAccessKey, KeyOf>,
        outliving: Outliving,
    ) -> Result<(), IamError> {
        let mut draft = self.draft();
        let key = Arc::clone(find(&draft.directory, delete.input())?);
        if outliving == Outliving::NeedsAllow {
            self.check_outliving(&delete, action::DeleteAccessKey, delete.input(), &key)?;
        }
        draft.take_over(delete.principal(), key.id);
        draft.remove_key(&key);
        draft.use_reserve();
        self.commit(&delete, draft, Target::Key(key.id, &[])).await
    }

    /// Keeps a key that is on its way out from locking out its replacement.
    fn check_outliving<A: Action, T>(
        &self,
        request: &Authorized<A, T>,
        action: impl Action,
        target: &KeyOf,
        key: &AccessKey,
    ) -> Result<(), IamError> {
        if !is_outlived_by(request.principal(), key) {
            return Ok(());
        }
        let allowed = self.access.require_allow(request, action, target.resource());
        allowed.map_err(|_| IamError::NeedsAllow(OUTLIVING))
    }
}

/// Whether the caller signs with another key, which expires before `key`.
pub(super) fn is_outlived_by(caller: &Principal, key: &AccessKey) -> bool {
    matches!(caller, Principal::Holder(own) if own.id != key.id && outlives(&key.terms, &own.terms))
}

pub(super) fn outlives(this: &KeyTerms, that: &KeyTerms) -> bool {
    that.ends.is_some_and(|that| this.ends.is_none_or(|this| this > that))
}

/// Whether `new` may allow something that `old` does not. Policies cannot be compared in general, so
/// every change of one counts.
fn widens(old: &KeyTerms, new: &KeyTerms) -> bool {
    (new.active && !old.active)
        || outlives(new, old)
        || (old.policy.is_some() && old.policy != new.policy)
}

pub(super) fn key_of(directory: &Directory, account: AccountId, id: AccessKeyId) -> KeyOf {
    let key = directory.keys.get(id.as_str()).filter(|key| key.account.id == account);
    KeyOf { account, user: key.and_then(|key| owner(directory, key)), id }
}

/// A key that can be changed.
pub(super) fn find<'a>(
    directory: &'a Directory,
    wanted: &KeyOf,
) -> Result<&'a Arc<AccessKey>, IamError> {
    let found = directory.keys.get(wanted.id.as_str());
    let found = found.filter(|key| key.account.id == wanted.account);
    match found {
        None => Err(IamError::Missing(Missing::AccessKey)),
        Some(key) if key.origin == KeyOrigin::Root => Err(IamError::Fixed(
            "this is the root access key: replace it with `coffer root-key rotate`, or restart \
             the server with a new one in COFFER_ROOT_ACCESS_KEY and COFFER_ROOT_SECRET_KEY",
        )),
        Some(key) if key.origin == KeyOrigin::Bootstrap => Err(IamError::Fixed(
            "this access key is defined in the settings file: change it there and restart the server",
        )),
        Some(key) => Ok(key),
    }
}

pub(super) fn check_about(terms: &KeyTerms) -> Result<(), IamError> {
    let fits = terms.about.chars().count() <= ABOUT_MAX;
    if fits { Ok(()) } else { Err(IamError::TooMany("characters in a description", ABOUT_MAX)) }
}

/// Refuses a new end in another unit: a program that counts in seconds would get a key that never
/// works, and one that counts in microseconds a key that never ends.
pub(super) fn check_end(
    terms: &KeyTerms,
    old: Option<&KeyTerms>,
    now: Timestamp,
) -> Result<(), IamError> {
    let is_old = old.is_some_and(|old| old.ends == terms.ends);
    let is_wrong = terms.ends.is_some_and(|ends| ends <= now || ends.as_millis() >= END_MAX);
    if is_wrong && !is_old { Err(IamError::End) } else { Ok(()) }
}

/// A key that may manage keys could otherwise lift its own limits, or make a sibling without them.
/// Whether one policy allows less than another cannot be decided in general, so it has to be the same.
pub(super) fn check_within(
    by: &Principal,
    user: Option<&UserId>,
    new: &KeyTerms,
) -> Result<(), IamError> {
    let own = match by {
        Principal::Holder(key) if user.is_none() || key.user.as_ref() == user => &key.terms,
        _ => return Ok(()),
    };
    if outlives(new, own) || (own.policy.is_some() && own.policy != new.policy) {
        return Err(IamError::Wider(
            "your access key is limited: give this key the same policy and no later expiry, or sign in \
             with a password",
        ));
    }
    Ok(())
}

/// A rotation that forgets the limits must not turn a narrow key into one that may do everything.
fn check_limits_kept(old: &KeyTerms, new: &KeyTerms) -> Result<(), IamError> {
    if (old.policy.is_some() && new.policy.is_none()) || (old.ends.is_some() && new.ends.is_none())
    {
        return Err(IamError::Wider(
            "the replaced key has a policy or an expiry, so the new key needs them too",
        ));
    }
    Ok(())
}

fn owner(directory: &Directory, key: &AccessKey) -> Option<UserName> {
    Some(directory.users.get(key.user.as_ref()?)?.name.clone())
}
