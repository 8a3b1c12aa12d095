//! Signing in, and changing who may: users, groups, policies, access keys, sessions, links.
//!
//! ```text
//! sign_in ─► throttle ─► key or password ─► a session begins ─► its cookie
//! resume  ─► cookie ─► Directory ─► Principal                    (no lock, no engine)
//! changes ─► one after the other: document ─► Directory ─► answer
//! ```
//!
//! Every change runs as a task of its own, under one lock. So memory never gets an older state than
//! the documents have, and a change whose client has left is not cut off between the two.
//! In a cluster, changes run on the leader, and fail once the term of their request has ended.

mod audited_buckets;
mod bearer_tokens;
mod bucket_access;
mod bucket_settings;
mod connections;
mod cookie;
mod draft;
pub(crate) mod ensure;
mod entity;
mod error;
mod expired_shares;
mod export;
mod export_labels;
mod external;
mod generated_name;
mod group;
mod hashing;
mod key;
mod key_permissions;
mod last_use;
mod link;
pub(crate) mod lost_key;
mod mailed_codes;
mod members;
mod new_bucket;
mod new_password;
mod password;
mod places;
mod policy;
mod rate_limits;
mod recheck;
mod redirect;
mod registration;
mod repositories;
pub(crate) mod retired_keys;
mod role;
mod root_key;
mod rotation;
mod rules;
mod sessions;
mod shares;
mod sign_in;
mod signing_keys;
mod sts;
mod target;
mod throttle;
mod token;
mod totp;
mod upkeep;
mod user;
mod web_identity;

use std::future::Future;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, OnceLock};

use coffer_storage_engine::Engine;
use coffer_storage_engine::ports::World;
use coffer_storage_engine::replica::LeaderTerm;
use coffer_types::{AccountId, Timestamp};
use tokio::sync::{Mutex, OwnedMutexGuard, oneshot};

pub use self::bearer_tokens::{CreatedToken, TokenInfo};
pub use self::bucket_access::BucketAccess;
pub(crate) use self::cookie::Cookie;
pub use self::entity::{EntityEdit, EntityError, EntityInfo, NewEntity, PolicyState, VersionEdit};
pub use self::error::{Missing, PeopleError, RefusedPassword, RegistrationError, SignInError};
pub use self::export::Export;
pub use self::key::KeyInfo;
pub use self::key_permissions::KeyPermissions;
pub use self::link::Link;
pub use self::mailed_codes::IssuedCode;
pub use self::policy::PolicyInfo;
pub use self::redirect::{
    Callback, Challenge, Redirect, RedirectError, RedirectProvider, Returned,
};
pub use self::registration::{Applicant, Registered};
pub use self::repositories::RepositoryError;
pub use self::role::{NewRole, RoleEdit};
pub use self::rotation::Rotation;
pub use self::rules::{RulesError, SeenPolicy};
pub use self::sessions::SessionInfo;
pub use self::sign_in::{Factors, SignedIn, Visit};
pub(crate) use self::throttle::Throttle;
pub use self::throttle::network;
pub use self::user::{CreatedUser, UserChange, UserInfo};

use self::hashing::Hashing;
use crate::acl::Ownership;
use crate::{Access, DocumentStore};

/// Signs people in, and keeps their records. Cheap to clone. A change that has begun is finished
/// even if the future that asked for it is dropped.
#[derive(Clone)]
pub struct People<S = Engine>(Arc<Inner<S>>);

/// What all clones share.
struct Inner<S> {
    store: S,
    access: Arc<Access>,
    world: World,
    /// Held by the change that runs. It waits in the order in which changes were asked for.
    order: Arc<Mutex<()>>,
    /// Whether new buckets block public access.
    blocks_new: AtomicBool,
    /// The object ownership of buckets that are created without one.
    default_ownership: OnceLock<Ownership>,
    cookie: Cookie,
    hashing: Hashing,
    throttle: Throttle,
}

impl<S: DocumentStore> People<S> {
    /// For an open store whose accounts are loaded.
    pub fn new(store: S, access: Arc<Access>, world: World) -> Self {
        let root = access.root().map_or(AccountId::from_bytes([0; 32]), |root| root.id);
        let inner = Arc::new(Inner {
            store,
            access,
            order: Arc::default(),
            blocks_new: true.into(),
            default_ownership: OnceLock::new(),
            cookie: Cookie::of(root),
            hashing: Hashing::new(Arc::clone(&world.runtime)),
            throttle: Throttle::default(),
            world,
        });
        inner.access.set_today(inner.today());
        inner.access.date_keys(inner.now());
        let upkeep = upkeep::look_after(Arc::downgrade(&inner));
        inner.world.runtime.spawn("people-upkeep", Box::pin(upkeep));
        Self(inner)
    }

    /// Holds back all changes, while the caller writes accounts and their keys itself.
    pub async fn lock_changes(&self) -> OwnedMutexGuard<()> {
        Arc::clone(&self.0.order).lock_owned().await
    }
}

impl<S: DocumentStore> Inner<S> {
    /// Makes a change after all earlier ones, and to its end even if nobody waits for it.
    async fn in_order<T, F>(
        self: &Arc<Self>,
        change: impl FnOnce(Arc<Self>) -> F + Send + 'static,
    ) -> T
    where
        T: Send + 'static,
        F: Future<Output = T> + Send + 'static,
    {
        self.enqueue(change).await.expect("a change answers before its task ends")
    }

    /// The same, for a caller that may not want to wait.
    fn enqueue<T, F>(
        self: &Arc<Self>,
        change: impl FnOnce(Arc<Self>) -> F + Send + 'static,
    ) -> oneshot::Receiver<T>
    where
        T: Send + 'static,
        F: Future<Output = T> + Send + 'static,
    {
        let (tell, told) = oneshot::channel();
        let inner = Arc::clone(self);
        let task = async move {
            let order = Arc::clone(&inner.order);
            let _mine = order.lock().await;
            let _ = tell.send(change(inner).await);
        };
        self.world.runtime.spawn("people-change", Box::pin(LeaderTerm::inherit(task)));
        told
    }

    fn now(&self) -> Timestamp {
        self.world.clock.wall()
    }

    /// The day, counted from 1970.
    fn today(&self) -> u32 {
        u32::try_from(self.now().as_secs() / 86_400).unwrap_or(u32::MAX)
    }
}

#[cfg(test)]
mod tests;
