//! Users: people with a name and a password, and programs with only a name.

use std::collections::HashMap;
use std::sync::Arc;

use coffer_access::action::Action;
use coffer_access::directory::Directory;
use coffer_access::model::account::LastUse;
use coffer_access::model::credentials::draw_id;
use coffer_access::model::identity::NamedPolicy;
use coffer_access::policy::Principal;
use coffer_access::{
    AccessKey, Account, Attached, Authorized, Entity, Grant, GroupOf, KeyLineage, KeyTerms, Labels,
    ListUsers, NewUser, Secret, Subject, User, UserOf, action,
};
use coffer_types::{
    AccessKeyId, AccountId, AuditTopic, GroupName, PolicyName, Timestamp, UserId, UserName,
};
use futures::future::BoxFuture;

use super::draft::{check_name, check_seen, next};
use super::target::Target;
use super::{BucketAccess, Iam, IamError, Inner, Missing, generated_name};

/// Users that an account may have.
pub(super) const USERS_MAX: usize = 10_000;
/// Policies that a user or a group may have, and groups that a user may be in.
pub(super) const ATTACHED_MAX: usize = 20;

/// A user, and what belongs to it.
#[derive(Clone, Debug)]
pub struct UserInfo {
    /// The user.
    pub user: Arc<User>,
    /// All policies that count.
    pub grants: Arc<[Grant]>,
    /// How many access keys the user has.
    pub keys: u64,
    /// The day on which the user or one of the user's keys was last used; `None` for never.
    pub used: Option<Timestamp>,
    /// The policy generated from the user's bucket grants, if it is attached.
    pub bucket_access: Option<PolicyName>,
    /// The time of the last change to the user or to that policy.
    pub changed: Timestamp,
}

/// A new user.
#[derive(Debug)]
pub struct CreatedUser {
    /// The user.
    pub info: UserInfo,
    /// The access key, if one was requested.
    pub key: Option<Arc<AccessKey>>,
}

/// The new state of a user.
#[derive(Clone, Debug)]
pub struct UserChange {
    /// Whether the user is enabled.
    pub active: bool,
    /// All of the user's policies and groups.
    pub attached: Attached,
    /// What happens to the generated policy. This takes precedence over `attached`.
    pub bucket_access: BucketAccess,
    /// The time of the last change that the caller knows.
    pub seen: Option<Timestamp>,
}

impl Iam {
    /// Whether somebody in the account has a name and a password.
    pub fn has_users(&self, account: AccountId) -> bool {
        let directory = self.0.access.snapshot();
        let mut users = directory.users.values();
        users.any(|user| user.account.id == account && user.has_password())
    }

    /// A page of the users whose names match, and whether there are more.
    pub fn users(
        &self,
        list: &Authorized<action::ListUsers, ListUsers>,
        is_match: impl Fn(&str) -> bool,
    ) -> (Vec<UserInfo>, bool) {
        let directory = self.0.access.snapshot();
        let ListUsers { account, prefix, group, after, limit } = list.input();
        let wanted = |user: &&Arc<User>| {
            user.account.id == *account
                && user.name.as_str().starts_with(prefix.as_str())
                && group.as_ref().is_none_or(|group| user.groups.contains(group))
                && after.as_ref().is_none_or(|after| user.name > *after)
                && is_match(user.name.as_str())
        };
        let mut users: Vec<_> = directory.users.values().filter(wanted).cloned().collect();
        users.sort_by(|a, b| a.name.cmp(&b.name));
        let more = users.len() > *limit;
        users.truncate(*limit);
        (with_details(&directory, &users), more)
    }

    /// A user.
    pub fn user(&self, get: &Authorized<action::GetUser, UserOf>) -> Result<UserInfo, IamError> {
        let directory = self.0.access.snapshot();
        let user = Arc::clone(find(&directory, get.input())?);
        Ok(with_details(&directory, &[user]).remove(0))
    }

    /// Creates a user, with the generated policy and the access key in the same commit.
    pub fn create_user(
        &self,
        create: Authorized<action::CreateUser, NewUser>,
    ) -> BoxFuture<'_, Result<CreatedUser, IamError>> {
        Box::pin(async move {
            let people = &self.0;
            let NewUser { name, password, .. } = create.input();
            // Checked again below. Here it saves the work of hashing the password.
            people.check_name_free(name)?;
            let by = create.sent().client.address;
            let password = match password {
                None => None,
                Some(password) => Some(people.hash_new(by, name, password).await?),
            };
            people.in_order(move |people| people.store_user(create, password, None)).await
        })
    }

    /// Changes a user's status and permissions.
    pub fn change_user(
        &self,
        update: Authorized<action::UpdateUser, UserOf>,
        change: UserChange,
    ) -> BoxFuture<'_, Result<UserInfo, IamError>> {
        self.0.in_order(move |people| people.store_change(update, change))
    }

    /// Deletes a user, with all keys and sessions.
    pub fn delete_user(
        &self,
        delete: Authorized<action::DeleteUser, UserOf>,
    ) -> BoxFuture<'_, Result<(), IamError>> {
        self.0.in_order(move |people| people.remove_user(delete))
    }
}

impl Inner {
    /// An enabled user with a new ID, and without permissions or credentials.
    pub(super) fn new_user(&self, account: Arc<Account>, name: UserName) -> User {
        let now = self.now();
        User {
            id: UserId::parse(&draw_id(&*self.world.rand, "CU")).expect("it was drawn as one"),
            name,
            account,
            created: now,
            changed: now,
            active: true,
            policies: Vec::new(),
            groups: Vec::new(),
            password: None,
            used: LastUse::default(),
            registration: None,
            external: None,
            totp: None,
        }
    }

    pub(super) async fn store_user(
        self: Arc<Self>,
        create: Authorized<action::CreateUser, NewUser>,
        password: Option<Secret>,
        labels: Option<Labels>,
    ) -> Result<CreatedUser, IamError> {
        let NewUser { account, name, attached, bucket_access, with_key, .. } = create.input();
        self.check_name_free(name)?;
        let mut draft = self.draft();
        let of_account = draft.directory.users.values().filter(|user| user.account.id == *account);
        if of_account.count() >= USERS_MAX {
            return Err(IamError::TooMany("users", USERS_MAX));
        }
        let named = UserOf { account: *account, name: name.clone() };
        let mut attached = attached.clone();
        let access = bucket_access.clone().map_or(BucketAccess::Keep, BucketAccess::Set);
        self.change_bucket_access(&create, &mut draft, &named, access, &mut attached.policies)?;
        check_attached(&draft.directory, *account, &attached)?;
        self.may_attach(&create, &named, &Attached::default(), &attached)?;
        if password.is_some() {
            self.also(&create, action::CreateLoginProfile, &named)?;
        }
        if *with_key {
            self.also(&create, action::CreateAccessKey, &named)?;
        }
        let account = self.access.account(*account);
        let account = account.expect("the proof names it, and accounts are never removed");
        check_no_heir(&draft.directory, &account, name)?;
        let user = draft.put_user(User {
            policies: attached.policies,
            groups: attached.groups,
            password,
            ..self.new_user(account, name.clone())
        });
        let key = if *with_key {
            let creator = self.creator(&draft, create.principal())?.map(|key| key.id);
            let lineage = KeyLineage { creator, ends_with: None };
            let owner = Some(user.id.clone());
            let key = self.add_key(&mut draft, named.account, owner, KeyTerms::default())?;
            Some(draft.put_key(AccessKey { lineage, ..AccessKey::clone(&key) }))
        } else {
            None
        };
        self.label_new(&create, &mut draft, Entity::User(name.clone()), labels)?;
        self.commit(&create, draft, Target::User(name)).await?;
        if let Some(key) = &key {
            self.audit_first_key(&create, key.id).await;
        }
        Ok(CreatedUser { info: with_details(&self.access.snapshot(), &[user]).remove(0), key })
    }

    /// Gives a key that was created with its user the entry that other new keys have. A commit has
    /// room for one entry, and the user's lists the key, so a crash before this one hides nothing.
    async fn audit_first_key(
        &self,
        create: &Authorized<action::CreateUser, NewUser>,
        id: AccessKeyId,
    ) {
        let mut entry = self.access.entry(AuditTopic::Identity, create);
        entry.action = action::CreateAccessKey.name().into();
        entry.target = format!("key/{id}");
        entry.after =
            Target::Key(id, &[]).state(&self.access.snapshot(), entry.owner).unwrap_or_default();
        let store = self.store.asked_by(create.asker());
        // The key exists, so the caller has to get its secret in any case.
        if store.commit(Vec::new(), &entry).await.is_err() {
            entry.log();
            self.access.tally.count(self.now(), entry);
        }
    }

    async fn store_change(
        self: Arc<Self>,
        update: Authorized<action::UpdateUser, UserOf>,
        change: UserChange,
    ) -> Result<UserInfo, IamError> {
        let UserChange { active, mut attached, bucket_access, seen } = change;
        let (mut draft, named) = (self.draft(), update.input());
        let user = User::clone(find(&draft.directory, named)?);
        let last = last_change(&draft.directory, &user);
        check_seen(last, seen)?;
        let sets_grants = matches!(bucket_access, BucketAccess::Set(_));
        self.change_bucket_access(
            &update,
            &mut draft,
            named,
            bucket_access,
            &mut attached.policies,
        )?;
        check_attached(&draft.directory, user.account.id, &attached)?;
        let (policies, groups) = (user.policies.clone(), user.groups.clone());
        self.may_attach(&update, named, &Attached { policies, groups }, &attached)?;
        let Attached { policies, groups } = attached;
        let adds = (active && !user.active)
            || sets_grants
            || has_more(&policies, &user.policies)
            || has_more(&groups, &user.groups);
        let removes = has_more(&user.policies, &policies) || has_more(&user.groups, &groups);
        if (user.active && !active) || (removes && !adds) {
            draft.use_reserve();
        }
        let changed = next(last, self.now());
        if !active {
            draft.lock_out(&user.id);
        }
        let user = draft.put_user(User { changed, active, policies, groups, ..user });
        self.commit(&update, draft, Target::User(&named.name)).await?;
        Ok(with_details(&self.access.snapshot(), &[user]).remove(0))
    }

    async fn remove_user(
        self: Arc<Self>,
        delete: Authorized<action::DeleteUser, UserOf>,
    ) -> Result<(), IamError> {
        let (mut draft, named) = (self.draft(), delete.input());
        let User { id, mut policies, .. } = User::clone(find(&draft.directory, named)?);
        if policies.contains(&generated_name::policy_name(&named.name)) {
            self.change_bucket_access(
                &delete,
                &mut draft,
                named,
                BucketAccess::Remove,
                &mut policies,
            )?;
        }
        draft.remove_user(&id);
        draft.use_reserve();
        self.commit(&delete, draft, Target::User(&named.name)).await
    }

    /// Whether whoever changes a user may attach and detach what the change does.
    pub(super) fn may_attach<A: Action, T>(
        &self,
        change: &Authorized<A, T>,
        user: &UserOf,
        before: &Attached,
        after: &Attached,
    ) -> Result<(), IamError> {
        if has_more(&after.policies, &before.policies) {
            self.also(change, action::AttachUserPolicy, user)?;
        }
        if has_more(&before.policies, &after.policies) {
            self.also(change, action::DetachUserPolicy, user)?;
        }
        let of = |name: &GroupName| GroupOf { account: user.account, name: name.clone() };
        for group in after.groups.iter().filter(|group| !before.groups.contains(group)) {
            self.also(change, action::AddUserToGroup, of(group))?;
        }
        for group in before.groups.iter().filter(|group| !after.groups.contains(group)) {
            self.also(change, action::RemoveUserFromGroup, of(group))?;
        }
        Ok(())
    }

    /// Decides about something else that a change does.
    pub(super) fn also<A: Action, T, B: Action, U: Subject<Of = B::Of>>(
        &self,
        change: &Authorized<A, T>,
        action: B,
        input: U,
    ) -> Result<(), IamError> {
        self.access.require(
            change.principal(),
            (change.sent(), change.headers()),
            action,
            input,
        )?;
        Ok(())
    }

    fn check_name_free(&self, name: &UserName) -> Result<(), IamError> {
        check_name(name.as_str())?;
        match self.access.snapshot().user_named(name.as_str()) {
            Some(user) => Err(IamError::NameTaken("user", user.name.to_string())),
            None => Ok(()),
        }
    }
}

/// Policies of buckets know users by name. A newcomer must not inherit what a deleted namesake could do.
pub(super) fn check_no_heir(
    directory: &Directory,
    account: &Account,
    name: &UserName,
) -> Result<(), IamError> {
    let named = Principal::User(account.number(), name.as_str().into());
    let bucket = directory.rules.values().filter_map(|it| it.bucket_shared_with(&named)).min();
    bucket.map_or(Ok(()), |bucket| Err(IamError::NameGranted(bucket.clone())))
}

/// The user of this name, in this account.
pub(super) fn find<'a>(
    directory: &'a Directory,
    wanted: &UserOf,
) -> Result<&'a Arc<User>, IamError> {
    let found = directory.user_in(wanted.account, &wanted.name);
    found.ok_or(IamError::Missing(Missing::User))
}

/// A local password would bypass the provider's own checks, such as its second factor.
pub(super) fn check_local(user: &User) -> Result<(), IamError> {
    if user.external.is_some() {
        return Err(IamError::Fixed(
            "this user signs in through an identity provider: manage the password there",
        ));
    }
    Ok(())
}

/// Whether `this` has something that `that` has not.
pub(super) fn has_more<T: PartialEq>(this: &[T], that: &[T]) -> bool {
    this.iter().any(|one| !that.contains(one))
}

pub(super) fn check_attached(
    directory: &Directory,
    account: AccountId,
    attached: &Attached,
) -> Result<(), IamError> {
    check_policies(directory, account, &attached.policies)?;
    if attached.groups.len() > ATTACHED_MAX {
        return Err(IamError::TooMany("groups per user", ATTACHED_MAX));
    }
    let exists = |group: &GroupName| directory.groups.contains_key(&(account, group.clone()));
    let all = attached.groups.iter().all(exists);
    if all { Ok(()) } else { Err(IamError::Missing(Missing::Group)) }
}

/// Refuses names of policies that do not exist.
pub(super) fn check_policies(
    directory: &Directory,
    account: AccountId,
    policies: &[PolicyName],
) -> Result<(), IamError> {
    if policies.len() > ATTACHED_MAX {
        return Err(IamError::TooMany("policies per user or group", ATTACHED_MAX));
    }
    let exists = |name: &PolicyName| {
        directory.built_in_policy(account, name).is_some()
            || directory.policies.contains_key(&(account, name.clone()))
    };
    let all = policies.iter().all(exists);
    if all { Ok(()) } else { Err(IamError::Missing(Missing::Policy)) }
}

fn generated_policy<'a>(directory: &'a Directory, user: &User) -> Option<&'a Arc<NamedPolicy>> {
    let name = generated_name::policy_name(&user.name);
    let generated = directory.policies.get(&(user.account.id, name));
    generated.filter(|policy| user.policies.contains(&policy.name))
}

/// A change of a user replaces the generated policy too, so it must conflict with an edit of that.
fn last_change(directory: &Directory, user: &User) -> Timestamp {
    generated_policy(directory, user).map_or(user.changed, |it| it.changed.max(user.changed))
}

fn with_details(directory: &Directory, users: &[Arc<User>]) -> Vec<UserInfo> {
    let info = |user: &Arc<User>| UserInfo {
        user: Arc::clone(user),
        grants: directory.grants.get(&user.id).cloned().unwrap_or_default(),
        keys: 0,
        used: user.used.time(),
        bucket_access: generated_policy(directory, user).map(|policy| policy.name.clone()),
        changed: last_change(directory, user),
    };
    let mut infos: Vec<_> = users.iter().map(info).collect();
    let positions: HashMap<&UserId, usize> =
        users.iter().enumerate().map(|(at, user)| (&user.id, at)).collect();
    for key in directory.keys.values() {
        if let Some(at) = key.user.as_ref().and_then(|owner| positions.get(owner)) {
            infos[*at].keys += 1;
            infos[*at].used = infos[*at].used.max(key.used.time());
        }
    }
    infos
}
