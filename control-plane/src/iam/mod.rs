//! Signing in, and changing who may: users, groups, policies, access keys, sessions, links.
//!
//! ```text
//! sign_in ─► throttle ─► key or password ─► a session begins ─► its cookie
//! resume  ─► cookie ─► Directory ─► Principal                    (no lock, no engine)
//! changes ─► one after the other: document ─► Directory ─► answer
//! ```
//!
//! Changes run in the order of the [`ChangeQueue`].

mod bearer_tokens;
mod bucket_access;
mod cookie;
pub(crate) mod draft;
pub(crate) mod ensure;
mod entity;
mod error;
mod export;
mod export_labels;
mod external;
mod generated_name;
mod given_key;
mod group;
mod hashing;
mod import;
mod key;
mod key_permissions;
mod last_use;
mod lineage;
mod link;
pub(crate) mod lost_key;
mod mailed_codes;
mod members;
mod new_password;
pub(crate) mod own_session;
mod password;
mod places;
pub(crate) mod policy;
mod rate_limits;
mod recheck;
mod redirect;
mod registration;
pub(crate) mod retired_keys;
mod role;
mod root_key;
mod rotation;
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

use std::sync::Arc;

use coffer_access::Access;
use coffer_access::documents::Documents;
use coffer_storage_engine::engine::ClockHistory;
use coffer_storage_engine::jobs::JobSpec;
use coffer_storage_engine::ports::World;
use coffer_types::{AccountId, Timestamp};
use futures::future::BoxFuture;

pub use self::bearer_tokens::{CreatedToken, TokenInfo};
pub use self::bucket_access::BucketAccess;
pub(crate) use self::cookie::Cookie;
pub use self::entity::{EntityEdit, EntityError, EntityInfo, NewEntity, PolicyState, VersionEdit};
pub use self::error::{IamError, Missing, RefusedPassword, RegistrationError, SignInError};
pub use self::export::Export;
pub use self::given_key::parse_given_key_id;
pub use self::import::{
    Changes, IMPORTED_KEY, Import, ImportOutcome, ImportedGroup, ImportedKey, ImportedPolicy,
    ImportedUser, RejectedEntry,
};
pub use self::key::KeyInfo;
pub use self::key_permissions::KeyPermissions;
pub use self::link::Link;
pub use self::mailed_codes::IssuedCode;
pub use self::policy::PolicyInfo;
pub use self::redirect::{
    Callback, Challenge, Redirect, RedirectError, RedirectProvider, Returned,
};
pub use self::registration::{Applicant, Registered};
pub use self::role::{NewRole, RoleEdit};
pub use self::rotation::Rotation;
pub use self::sessions::SessionInfo;
pub use self::sign_in::{Factors, SignedIn, Visit};
pub(crate) use self::throttle::Throttle;
pub use self::user::{CreatedUser, UserChange, UserInfo};

use self::hashing::Hashing;
use crate::changes::ChangeQueue;

/// Signs users in, and keeps their records. Cheap to clone. A change that has begun is finished
/// even if the future that asked for it is dropped.
#[derive(Clone)]
pub struct Iam(Arc<Inner>);

/// What all clones share.
struct Inner {
    changes: ChangeQueue,
    store: Documents,
    access: Arc<Access>,
    world: World,
    cookie: Cookie,
    hashing: Hashing,
    throttle: Throttle,
}

impl Iam {
    /// Also starts the job that stores last uses and removes expired sessions.
    pub fn new(changes: ChangeQueue) -> Self {
        let ChangeQueue { store, access, world, .. } = changes.clone();
        let root = access.root().map_or(AccountId::from_bytes([0; 32]), |root| root.id);
        let inner = Arc::new(Inner {
            changes,
            store,
            access,
            cookie: Cookie::of(root),
            hashing: Hashing::new(Arc::clone(&world.runtime)),
            throttle: Throttle::default(),
            world,
        });
        inner.access.set_today(inner.today());
        inner.access.date_keys(inner.now());
        let weak = Arc::downgrade(&inner);
        let upkeep = move || upkeep::look_after(weak.clone());
        let spec = JobSpec::every_node("iam-upkeep");
        match inner.store.engine() {
            Some(engine) => engine.spawn_job(spec, upkeep),
            None => inner.world.runtime.spawn(spec.name, Box::pin(upkeep())),
        }
        Self(inner)
    }
}

impl Inner {
    /// See [`ChangeQueue::run`]. Only the future that `change` returns runs under the lock.
    fn in_order<T, F>(self: &Arc<Self>, change: impl FnOnce(Arc<Self>) -> F) -> BoxFuture<'_, T>
    where
        T: Send + 'static,
        F: Future<Output = T> + Send + 'static,
    {
        self.changes.run(Box::pin(change(Arc::clone(self))))
    }

    fn now(&self) -> Timestamp {
        self.world.clock.wall()
    }

    /// Credentials stop working by the clock, but are removed only by this. So they work again when
    /// a clock that was ahead is corrected.
    fn clock_history(&self) -> ClockHistory {
        self.store.clock_history().unwrap_or_else(|| ClockHistory::new(&[], self.now()))
    }

    /// The day, counted from 1970.
    fn today(&self) -> u32 {
        u32::try_from(self.now().as_secs() / 86_400).unwrap_or(u32::MAX)
    }
}

#[cfg(test)]
pub(crate) mod tests;
