//! Share links: stored, revocable permission for anyone with a URL to download an object or a
//! folder, or to upload into a folder.
//!
//! ```text
//! create ─► Share (a sealed document) + secret (returned once)
//! secret ─► Shares::open ─► expiry ─► creator ─► bucket ─► password ─► Visit
//! Visit  ─► authorize as the creator ─► count against the limit ─► Store
//! ```
//!
//! Invariants:
//! - Only a hash of the link's secret is stored.
//! - A share stores no permission. Each request is authorized as the creator, by the policies in
//!   force then, with the visitor's address and transport.
//! - Usage is committed, conditional on the document's revision, before bytes are sent or an
//!   upload becomes visible. A crash can waste a use, but never grants an extra one.
//!
//! Shares are read from the index when they are needed; nothing is cached.

mod download;
mod error;
mod expired;
mod file;
mod headers;
mod manage;
mod password;
mod presign;
mod resume;
mod status;
mod stored;
mod upload;
mod visit;

use std::sync::Arc;

use coffer_access::{Access, Store};
use coffer_storage_engine::Engine;
use coffer_storage_engine::jobs::JobSpec;
use coffer_storage_engine::ports::World;
use coffer_types::Timestamp;
use tokio::sync::Mutex;

pub use self::download::{Archive, FolderEntry, FolderPage};
pub use self::error::{ShareError, VisitError};
pub use self::manage::{CreatedShare, ListedShare, NewShare, Requester, SECRET_LEN};
use self::password::PasswordThrottle;
pub use self::password::{Credential, TOKEN_LIFETIME};
pub use self::presign::{Presign, SigningKey};
use self::resume::Transfers;
pub use self::status::Status;
pub use self::visit::Visit;
use crate::Iam;
pub(crate) use coffer_access::model::share_state::Creator;
pub use coffer_access::model::share_state::{Limits, Scope, Share, ShareId, Usage};

/// The number of locks over which updates are spread.
const UPDATE_LOCKS: usize = 16;

/// Creates, lists, revokes and opens share links. Cheap to clone.
#[derive(Clone)]
pub struct Shares(Arc<Inner>);

struct Inner {
    engine: Engine,
    store: Store,
    access: Arc<Access>,
    iam: Iam,
    world: World,
    throttle: PasswordThrottle,
    transfers: Transfers,
    /// Revisions alone keep updates correct. These locks keep a burst of requests from all
    /// conflicting and retrying.
    update_locks: [Mutex<()>; UPDATE_LOCKS],
    create_lock: Mutex<()>,
}

impl Shares {
    /// For an open store whose accounts are loaded. Starts the job that removes expired shares.
    pub fn new(engine: Engine, access: Arc<Access>, iam: Iam, world: World) -> Self {
        let inner = Arc::new(Inner {
            store: Store::new(engine.clone(), Arc::clone(&access)),
            engine,
            access,
            iam,
            world,
            throttle: PasswordThrottle::new(),
            transfers: Transfers::default(),
            update_locks: Default::default(),
            create_lock: Mutex::default(),
        });
        let weak = Arc::downgrade(&inner);
        let cleanup = move || expired::remove_periodically(weak.clone());
        inner.engine.spawn_job(JobSpec::leader("share-cleanup"), cleanup);
        Self(inner)
    }
}

impl Inner {
    fn now(&self) -> Timestamp {
        self.world.clock.wall()
    }
}
