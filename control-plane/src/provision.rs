//! Creates the buckets, users and access keys that the configuration declares, each only once.
//!
//! Each gets a marker that outlives it, so that what was deleted does not come back. A marker is a
//! `settings` document, which every release can store. A key is committed with its marker.
//! Buckets and users are created by ordinary calls as root and marked afterwards; after a crash in
//! between, the next run finds them and adds the marker.

mod grants;
mod secrets;

use std::fmt;
use std::sync::Arc;

use coffer_access::policy::WrittenPolicy;
use coffer_access::record::{self, SETTINGS};
use coffer_access::{
    Access, ActionDenied, ApiHeaders, Attached, Client, DocumentStore, Grant, KeyOrigin, NewBucket,
    NewUser, Principal, RulesError, Secret, Sent, Store, User, action, documents,
};
use coffer_storage_engine::ErrorKind;
use coffer_storage_engine::bucket::{BucketError, CreateBucket};
use coffer_storage_engine::documents::{DocumentError, PutDocument};
use coffer_types::{AccessKeyId, AccountId, BucketName, PolicyName, RequestId, UserName};
use futures::future::BoxFuture;

pub use self::grants::RejectedGrants;
use crate::{BucketSettings, ChangeQueue, Iam, IamError};

/// What the configuration declares for the root account.
#[derive(Clone, Debug)]
pub struct Provision {
    /// The buckets.
    pub buckets: Vec<BucketName>,
    /// The users.
    pub users: Vec<ProvisionedUser>,
    /// The access keys of those users.
    pub keys: Vec<ProvisionedKey>,
    /// One sentence, without secrets, for each declared grant that is rejected.
    pub problems: Vec<String>,
}

/// A declared user.
#[derive(Clone, Debug)]
pub struct ProvisionedUser {
    /// The name.
    pub name: UserName,
    /// The policies to attach.
    pub policies: Vec<PolicyName>,
    /// The policy generated from the user's bucket grants, if there are any.
    pub bucket_access: Option<Arc<WrittenPolicy>>,
    /// The declared grants that are not in that policy, if there are any.
    pub rejected: Option<Arc<dyn RejectedGrants>>,
}

/// A declared access key.
#[derive(Clone, Debug)]
pub struct ProvisionedKey {
    /// Its owner.
    pub user: UserName,
    /// Its ID.
    pub id: AccessKeyId,
    /// Its secret.
    pub secret: Secret,
}

/// A declaration that is not in effect.
#[derive(Debug, thiserror::Error)]
#[error("cannot provision {item}")]
pub struct ProvisionFailure {
    item: String,
    source: ProvisionError,
}

#[derive(Debug, thiserror::Error)]
enum ProvisionError {
    #[error("a self-registered or external user, or one of another account, has this name")]
    Taken,
    #[error("its user was deleted, or could not be created")]
    NoUser,
    #[error("its user has permissions that are not declared: declare those too, or only the name")]
    UndeclaredRights,
    #[error(
        "it exists with another secret than the declared one, and that stays valid: declare a new \
         secret, or delete the key"
    )]
    OtherSecret,
    #[error(
        "an earlier release may have created its rejected grant, and its policy {0} was edited \
         since: check that policy"
    )]
    EditedPolicy(PolicyName),
    #[error(transparent)]
    Denied(#[from] ActionDenied),
    #[error(transparent)]
    Iam(#[from] IamError),
    #[error(transparent)]
    Bucket(#[from] RulesError),
    #[error(transparent)]
    Store(#[from] DocumentError),
}

impl ProvisionFailure {
    /// Whether a retry may succeed without an operator, as it does after an election.
    pub fn is_transient(&self) -> bool {
        let kind = match &self.source {
            ProvisionError::Store(error)
            | ProvisionError::Iam(IamError::Store(error))
            | ProvisionError::Bucket(RulesError::Store(error)) => error.kind(),
            ProvisionError::Bucket(RulesError::Bucket(error)) => error.kind(),
            _ => return false,
        };
        matches!(kind, ErrorKind::Unavailable)
    }
}

#[derive(Clone, Copy)]
enum Item<'a> {
    Bucket(&'a BucketName),
    User(&'a ProvisionedUser),
    Key(&'a ProvisionedKey),
}

/// Stored as part of the name of a bucket's or user's marker.
impl fmt::Display for Item<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Bucket(name) => write!(f, "bucket/{name}"),
            Self::User(user) => write!(f, "user/{}", user.name.as_str().to_ascii_lowercase()),
            Self::Key(key) => write!(f, "key/{}", key.id),
        }
    }
}

/// Begins the names of all documents about provisioning.
pub(crate) const MARKER: &str = "provisioned/";
/// With an ID, the name of the marker that keeps a start from creating a declared key again.
pub(crate) const KEY_MARKER: &str = "provisioned/key/";

impl Item<'_> {
    fn marker(self) -> PutDocument {
        let name = match self {
            Self::Key(key) => format!("{KEY_MARKER}{}", key.id),
            Self::Bucket(_) | Self::User(_) => format!("{MARKER}{self}"),
        };
        documents::write(SETTINGS, name, record::encode_settings(&Vec::new()))
    }

    fn is_marked(self, store: &dyn DocumentStore) -> Result<bool, DocumentError> {
        Ok(store.document(SETTINGS, &self.marker().name)?.is_some())
    }
}

impl Provision {
    /// Whether everything has been created, even if it was deleted since, and no secret waits
    /// to be replaced.
    pub fn is_applied(&self, store: &dyn DocumentStore, access: &Access) -> bool {
        let is_current = |key: &ProvisionedKey| {
            let stored = access.key(key.id.as_str());
            stored.is_none_or(|stored| key.replaces(&stored, store).is_ok_and(|it| !it))
        };
        self.items().iter().all(|item| item.is_marked(store).unwrap_or(false))
            && self.keys.iter().all(is_current)
            && self.users.iter().all(|user| grants::is_settled(user, store))
    }

    /// Creates what has never been created. One failure does not hold up the rest.
    pub fn apply<'a>(
        &'a self,
        changes: &'a ChangeQueue,
        iam: &'a Iam,
        buckets: &'a BucketSettings,
        store: &'a Store,
    ) -> BoxFuture<'a, Vec<ProvisionFailure>> {
        Box::pin(async move {
            let access = &changes.access;
            let account = access.root().expect("a start ensures the root account").id;
            let key = access.keys_of(account, KeyOrigin::Root).pop();
            let root = Principal::Holder(key.expect("a start ensures the root key"));
            let sent = Sent {
                id: RequestId(0),
                client: Client::UNKNOWN,
                time: changes.world.clock.wall(),
                session: None,
            };
            let run = Run { users: &self.users, changes, iam, buckets, store, account, root, sent };
            let mut failures = Vec::new();
            for item in self.items() {
                if let Err(source) = run.ensure(item).await {
                    failures.push(ProvisionFailure { item: item.to_string(), source });
                }
            }
            failures
        })
    }

    /// Keys come last, so that a client whose key works finds its buckets.
    fn items(&self) -> Vec<Item<'_>> {
        let buckets = self.buckets.iter().map(Item::Bucket);
        let users = self.users.iter().map(Item::User);
        buckets.chain(users).chain(self.keys.iter().map(Item::Key)).collect()
    }
}

/// One pass over the declarations.
struct Run<'a> {
    users: &'a [ProvisionedUser],
    changes: &'a ChangeQueue,
    iam: &'a Iam,
    buckets: &'a BucketSettings,
    store: &'a Store,
    account: AccountId,
    root: Principal,
    sent: Sent,
}

impl Run<'_> {
    async fn ensure(&self, item: Item<'_>) -> Result<(), ProvisionError> {
        let ChangeQueue { store, access, .. } = self.changes;
        let was_provisioned = item.is_marked(&**store)?;
        // A standby gets its keys from the primary. It only marks the declared ones, so that a key
        // which was deleted there is not created after a promotion.
        let is_standby = access.is_standby();
        if is_standby && !matches!(item, Item::Key(_)) {
            return Ok(());
        }
        if !was_provisioned && !is_standby {
            match item {
                Item::Bucket(name) => self.create_bucket(name).await?,
                Item::User(user) => self.create_user(user).await?,
                Item::Key(key) => self.create_key(key).await?,
            }
        }
        // A new key has its marker already.
        if !item.is_marked(&**store)? {
            store.urgent().put_document(item.marker()).await?;
        }
        match item {
            Item::Bucket(_) => Ok(()),
            Item::User(user) => self.settle_grants(user, was_provisioned).await,
            Item::Key(key) => self.settle_secret(key).await,
        }
    }

    async fn create_bucket(&self, name: &BucketName) -> Result<(), ProvisionError> {
        let bucket = NewBucket::from(CreateBucket {
            name: name.clone(),
            owner: self.account,
            location: None,
            object_lock: false,
        });
        let (access, headers) = (&self.changes.access, ApiHeaders::default());
        let create =
            access.require(&self.root, (&self.sent, &headers), action::CreateBucket, bucket)?;
        match self.buckets.create_bucket(self.store, create, &headers).await {
            Err(RulesError::Bucket(BucketError::Exists { owner, .. })) if owner == self.account => {
                Ok(())
            }
            result => Ok(result.map(drop)?),
        }
    }

    async fn create_user(&self, user: &ProvisionedUser) -> Result<(), ProvisionError> {
        if self.find_user(&user.name)?.is_some() {
            return Ok(());
        }
        let user = NewUser {
            account: self.account,
            name: user.name.clone(),
            password: None,
            attached: Attached { policies: user.policies.clone(), groups: Vec::new() },
            bucket_access: user.bucket_access.clone(),
            with_key: false,
        };
        let access = &self.changes.access;
        let create = access.require(&self.root, (&self.sent, &()), action::CreateUser, user)?;
        self.iam.create_user(create).await?;
        Ok(())
    }

    async fn create_key(&self, wanted: &ProvisionedKey) -> Result<(), ProvisionError> {
        let _changes = self.changes.lock().await;
        let user = self.find_user(&wanted.user)?.ok_or(ProvisionError::NoUser)?;
        if self.exceeds_declaration(&user) {
            return Err(ProvisionError::UndeclaredRights);
        }
        Ok(self
            .iam
            .ensure_user_key(&user, wanted.id, &wanted.secret, |it| wanted.marker(it))
            .await?)
    }

    /// A key that is meant to be limited must not go to an administrator of the same name.
    fn exceeds_declaration(&self, user: &User) -> bool {
        let directory = self.changes.access.snapshot();
        let grants = directory.grants.get(&user.id).map_or(&[][..], |all| all);
        self.users.iter().any(|ProvisionedUser { name, policies, bucket_access, rejected }| {
            let is_declared = |grant: &Grant| {
                (!grant.is_inline && policies.contains(&grant.policy))
                    || bucket_access.as_ref().is_some_and(|it| it.text() == grant.written.text())
            };
            name.as_str().eq_ignore_ascii_case(user.name.as_str())
                && (!policies.is_empty() || bucket_access.is_some() || rejected.is_some())
                && !grants.iter().all(is_declared)
        })
    }

    /// A namesake who registered, or came from an identity provider, is not the declared user.
    fn find_user(&self, name: &UserName) -> Result<Option<Arc<User>>, ProvisionError> {
        let access = &self.changes.access;
        match access.snapshot().user_named(name.as_str()) {
            Some(user) if user.account.id != self.account || access.chose_own_name(&user.id) => {
                Err(ProvisionError::Taken)
            }
            user => Ok(user.cloned()),
        }
    }
}
