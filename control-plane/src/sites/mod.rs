//! This site's half of a pair of a primary and a standby (decision 57). `coffer-transfer` carries the
//! messages.
//!
//! ```text
//! primary: snapshot ─► sections whose digest the standby lacks ─► apply :standby
//!          a hidden replication rule in each bucket ─► replicas
//! both:    a report of role and history, in each request and reply ─► decision ─► roles
//! ```
//!
//! Invariant: the record of the pair and the engine's write fence change in one command, and the
//! fence exists in every role but [`SiteRole::Primary`].

mod apply;
mod buckets;
pub mod compare;
mod decision;
mod history;
mod keep;
mod marks;
mod pairing;
pub mod protocol;
pub mod put_back;
mod rehearsal;
mod restore;
pub mod revocations;
mod roles;
mod root_keys;
mod snapshot;

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use coffer_access::internal::{DirectoryWriter, EngineAccess};
pub use coffer_access::model::site::{Site, SiteRole};
use coffer_access::record::site::{PAIR, SITE, SITE_PROGRESS, decode_site};
use coffer_access::{AccessError, DocumentStore, RecordError, Store, documents};
use coffer_storage_engine::Engine;
use coffer_storage_engine::bucket::BucketError;
use coffer_storage_engine::documents::{DocumentError, PutDocument};
use coffer_storage_engine::feed::BucketFeedError;
use coffer_storage_engine::keys::KeyError;
use coffer_storage_engine::metadata::MetadataError;
use coffer_storage_engine::object::ObjectError;
use coffer_types::Timestamp;
use futures::future::BoxFuture;

pub use self::buckets::FailedKey;
pub(crate) use self::buckets::waiting_rules;
pub use self::decision::{Activity, Asked, Relation, Standing};
pub use self::history::{Comparison, Extras, History, Mark};
pub use self::keep::KeptBucket;
use self::protocol::{Call, Digests, Progress, Reply, Report, Request};
pub use self::rehearsal::BucketChanges;
pub use self::restore::note_restore;
pub use self::roles::Promotion;
pub use self::snapshot::Snapshot;
use crate::{BucketSettings, ChangeQueue};

type Result<T> = std::result::Result<T, SiteError>;

/// Why a site did not do what was asked.
#[derive(Debug, thiserror::Error)]
pub enum SiteError {
    /// It has no pair.
    #[error("this site is not paired: see `coffer site pair`")]
    NotPaired,
    /// The caller may manage a pair, but not act for all accounts.
    #[error("only root can do this: use the root key")]
    NotRoot,
    /// The state of one of the sites does not allow it. The text says what to do.
    #[error("{0}")]
    Rejected(String),
    /// Something changed while it was read. The next round reads it again.
    #[error("the root key has changed meanwhile")]
    Changed,
    /// The other site did not respond, or not as it should.
    #[error("{0}")]
    Unreachable(String),
    /// The other site has sent what this release cannot read.
    #[error("the other site has sent data that this one cannot read: upgrade both to one release")]
    Malformed,
    /// A record is damaged or too new.
    #[error(transparent)]
    Record(#[from] RecordError),
    /// Users and keys could not be loaded.
    #[error(transparent)]
    Access(#[from] AccessError),
    /// A document was not read or written.
    #[error(transparent)]
    Document(#[from] DocumentError),
    /// A bucket was not read or changed.
    #[error(transparent)]
    Bucket(#[from] BucketError),
    /// The rules of a bucket were not changed.
    #[error(transparent)]
    Feed(#[from] BucketFeedError),
    /// An object was not read or changed.
    #[error(transparent)]
    Object(#[from] ObjectError),
    /// An encryption key was not stored.
    #[error(transparent)]
    Key(#[from] KeyError),
    /// The store failed.
    #[error(transparent)]
    Metadata(#[from] MetadataError),
}

/// Fails with [`SiteError::Rejected`].
pub fn reject<T>(text: &str) -> Result<T> {
    Err(SiteError::Rejected(text.to_owned()))
}

fn not_following() -> SiteError {
    SiteError::Rejected("this site is not the sender's standby".to_owned())
}

/// What the leader knows about the pair. It starts empty in each term and each epoch.
#[derive(Clone, Debug, Default)]
pub struct Observed {
    /// The other site's last report.
    pub peer: Option<Report>,
    /// When that arrived.
    pub last_contact: Option<Timestamp>,
    /// When it last reached this site by itself.
    pub last_call: Option<Timestamp>,
    /// When this leader began to listen.
    pub since: Timestamp,
    /// How far the standby is, as the primary has last measured.
    pub progress: Progress,
    /// Why this site's last round failed.
    pub error: Option<String>,
    /// Whether the backlog has changes from before the clock was set back, whose times say nothing.
    pub has_undated_backlog: bool,
    /// The request for a handover that this site can fulfil in time.
    pub ready_for: Option<u64>,
    /// The request for a handover that this site has fulfilled.
    pub drained_for: Option<u64>,
    /// What the reports have shown about the two histories.
    pub relation: Relation,
    /// Whether this site is in use.
    activity: Activity,
    /// The span of the marks that this leader makes.
    span: Option<u64>,
    /// The digest of the settings when this leader last looked for changes.
    settings: Option<String>,
    /// The changes of objects that settings wait for.
    awaited: apply::early::Awaited,
}

/// The pair of a store. Cheap to clone; a store must have only one.
#[derive(Clone)]
pub struct Sites {
    store: Store,
    /// Its writes pass the fence.
    engine: Engine,
    changes: ChangeQueue,
    observed: Arc<Mutex<Observed>>,
    /// The sections that this standby has applied.
    applied: Arc<Mutex<Digests>>,
    /// The settings of this node's configuration that both sites should share, by name.
    configuration: Arc<Mutex<BTreeMap<String, String>>>,
    /// Held while this standby sets versions aside, and afterwards has the error of that work.
    setting_aside: Arc<tokio::sync::Mutex<Option<SiteError>>>,
}

impl Sites {
    /// For this store.
    pub fn new(store: &Store, settings: &BucketSettings) -> Self {
        Self {
            store: store.clone(),
            engine: store.engine().unfenced(),
            changes: settings.changes.clone(),
            observed: Arc::default(),
            applied: Arc::default(),
            configuration: Arc::default(),
            setting_aside: Arc::default(),
        }
    }

    /// Sets the values of the settings that matter to clients, which the sites compare.
    pub fn set_configuration(&self, settings: BTreeMap<String, String>) {
        *self.configuration.lock().unwrap_or_else(PoisonError::into_inner) = settings;
    }

    /// The names of those that had another value at the other site when it last reported.
    pub fn different_settings(&self, site: &Site) -> Vec<String> {
        let (own, observed) = (self.configuration_digests(site), self.observed());
        let theirs = observed.peer.iter().flat_map(|peer| &peer.configuration);
        let different =
            theirs.filter(|(name, value)| own.get(*name).is_some_and(|it| it != *value));
        different.map(|(name, _)| name.clone()).collect()
    }

    /// Keyed, because some values are secrets.
    fn configuration_digests(&self, site: &Site) -> Digests {
        let settings = self.configuration.lock().unwrap_or_else(PoisonError::into_inner);
        let digest = |name, value: &str| {
            format!("{:.12}", protocol::proof(site.secret(), name, value.as_bytes()).to_hex())
        };
        settings.iter().map(|(name, value)| (name.clone(), digest(name, value))).collect()
    }

    /// The record of the pair, if there is one.
    pub fn site(&self) -> Result<Option<Site>> {
        Ok(read_site(&self.engine)?.map(|(site, _)| site))
    }

    /// The same, after everything that any node has acknowledged.
    pub fn current_site(&self) -> BoxFuture<'_, Result<Option<Site>>> {
        Box::pin(async move {
            self.engine.barrier().await?;
            self.store.access.refresh()?;
            // A change whose request was dropped may have been committed, but not loaded.
            if self.store.access.glance().site.as_deref() != self.site()?.as_ref() {
                let _changes = self.changes.lock().await;
                self.reload()?;
            }
            self.site()
        })
    }

    /// Whether this node speaks for the site.
    pub fn is_leader(&self) -> bool {
        self.engine.leader_term().is_some()
    }

    /// What is known about the pair. Do not hold it across an `await`.
    pub fn observed(&self) -> MutexGuard<'_, Observed> {
        self.observed.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Forgets what another leader may have outdated.
    pub fn begin_term(&self) {
        let stored = self.engine.document(SITE_PROGRESS, PAIR).ok().flatten();
        let stored: Option<Timestamp> =
            stored.and_then(|it| serde_json::from_slice(&it.bytes).ok());
        // A clock that was ahead must not vouch for changes that were made after its correction.
        let replicated_until = stored.filter(|it| *it <= self.now());
        let progress = Progress { replicated_until, ..Progress::default() };
        *self.observed() = Observed { progress, since: self.now(), ..Observed::default() };
        self.applied().clear();
    }

    /// Stores how far the standby is, so that it can say what may be missing after a restart.
    pub fn save_progress(&self) -> BoxFuture<'_, Result<()>> {
        Box::pin(async move {
            let _changes = self.changes.lock().await;
            let time = self.observed().progress.replicated_until;
            if time.is_none() && self.engine.document(SITE_PROGRESS, PAIR)?.is_none() {
                return Ok(());
            }
            let bytes = time.map(|time| protocol::encode(&time).into());
            let put =
                PutDocument { bytes, ..documents::write(SITE_PROGRESS, PAIR, Vec::new().into()) };
            Ok(DocumentStore::put_document(&self.engine.urgent(), put).await?)
        })
    }

    /// What this site tells the other about itself. `site` gives only what no role changes, since the
    /// stored role must be read together with the history.
    pub fn report(&self, site: &Site) -> Result<Report> {
        let (site, history) =
            self.site_with_history()?.unwrap_or((site.clone(), History::default()));
        let (progress, error) = {
            let observed = self.observed();
            (observed.progress, observed.error.clone())
        };
        let (root_key, shared, now) = (self.root_key(), self.shared_root_key()?, self.now());
        Ok(Report {
            replaced_root_key: shared.filter(|it| Some(it) != root_key.as_ref()),
            root_key,
            level: self.level(),
            standing: self.standing(&site, history),
            handover: (site.role == SiteRole::TakingOver)
                .then(|| [now.since(site.since), site.deadline.since(now)]),
            configuration: self.configuration_digests(&site),
            progress,
            error,
        })
    }

    /// Handles a request that is signed with the key of the pair.
    pub fn respond(&self, request: Request) -> BoxFuture<'_, Result<Reply>> {
        Box::pin(async move {
            let Request { from, call, .. } = request;
            let site = self.observe(&from, None).await?;
            self.observed().last_call = Some(self.now());
            // `None` unless the caller wants to know what this site has applied.
            let (mut known, mut problems, mut answer) = (None, Vec::new(), None);
            match call {
                Call::Hello { digest } => known = digest,
                Call::Sync { sections, early, stamps } => {
                    problems = self.apply(&from, sections, &early, &stamps).await?;
                    known = Some(String::new());
                }
                Call::Join { .. } => return Err(SiteError::Malformed),
                Call::Revocations(request) => {
                    answer = Some(self.revocations(&from, &request).await?);
                }
                Call::NarrowAcls(acls) => self.narrow_acls(&site, &from, &acls).await?,
                Call::Compare(request) => {
                    answer = Some(self.answer_comparison(&site, &from, request).await?);
                }
                Call::PutBack(request) => {
                    answer = Some(self.answer_put_back(&site, &from, request).await?);
                }
            }
            let applied = known.and_then(|known| {
                let applied = self.applied();
                (known != protocol::digest(&applied)).then(|| applied.clone())
            });
            Ok(Reply { from: self.report(&site)?, applied, problems, answer })
        })
    }

    /// The newest level that all nodes of this site can read.
    fn level(&self) -> u32 {
        DocumentStore::level(&self.engine)
    }

    fn applied(&self) -> MutexGuard<'_, Digests> {
        self.applied.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Reading the index never waits, and would keep the thread.
    fn yield_thread(&self) -> BoxFuture<'static, ()> {
        self.changes.world.runtime.sleep(std::time::Duration::from_millis(1))
    }

    fn store_id(&self) -> String {
        self.engine.store_id().to_string()
    }

    fn now(&self) -> Timestamp {
        self.changes.world.clock.wall()
    }

    /// Call it under the lock of the changes.
    fn reload(&self) -> Result<()> {
        Ok(self.store.access.reload(&self.engine)?)
    }
}

/// The record of the pair, and its revision.
pub(crate) fn read_site(engine: &Engine) -> Result<Option<(Site, u64)>> {
    let Some(document) = engine.document(SITE, PAIR)? else { return Ok(None) };
    Ok(Some((decode_site(&document.bytes)?, document.revision)))
}
