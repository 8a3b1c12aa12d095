//! What the steps of an import share: the run as a whole, and the bucket in progress.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use coffer_access::action::{self, BucketSetting};
use coffer_access::{Access, Authorized, IamOf, Server, Store};
use coffer_control_plane::job::{Delegate, Jobs};
use coffer_control_plane::targets::Targets;
use coffer_control_plane::{BucketSettings, Iam};
use coffer_mgmt_api::{ImportCounts, Setting, StartImport};
use coffer_package_registries::Registries;
use coffer_storage_engine::backoff::Backoff;
use coffer_storage_engine::bucket::{BucketError, BucketInfo, BucketRef, BucketStats};
use coffer_storage_engine::import::StoredVersion;
use coffer_storage_engine::keys::{KeyError, KeyName};
use coffer_storage_engine::ports::World;
use coffer_types::{BucketId, BucketName, ObjectKey, Timestamp};
use tokio::sync::{Mutex, OnceCell, Semaphore};

use super::consent::{Consent, Removal};
use super::error::{ImportError, Result};
use super::expiry::Expiries;
use super::report::{Report, Severity};
use crate::source::body::Bandwidth;
use crate::source::{Address, Source, SourceBucket};

const RETRIES: Backoff = Backoff::new(Duration::from_millis(250), Duration::from_secs(32));
/// This many versions in a row that exhaust their retries mean that the source is down.
const OUTAGE_AFTER: u32 = 64;

/// What imports work with.
pub struct Services {
    /// Buckets and their contents.
    pub store: Store,
    /// Accounts and the rules of buckets.
    pub access: Arc<Access>,
    /// Creates buckets and changes their settings.
    pub bucket_settings: BucketSettings,
    /// The sources.
    pub targets: Targets,
    /// The tiers, which lifecycle rules can name.
    pub tiers: coffer_control_plane::tiers::Tiers,
    /// Runs and stores the jobs.
    pub jobs: Jobs,
    /// Repositories and their packages.
    pub registries: Registries,
    /// Users and their keys.
    pub iam: Iam,
    /// The server's settings, to compare with those of a source.
    pub settings: Vec<Setting>,
    /// The length of a day in lifecycle rules, if it is shortened.
    pub lifecycle_day: Option<Duration>,
    /// Time and tasks.
    pub world: World,
}

/// One import, from its start or resumption to its end.
pub(super) struct Run {
    pub(super) services: Arc<Services>,
    /// Who started it.
    pub(super) creator: Delegate,
    /// Acts in the buckets: the creator, or the account that gets them.
    pub(super) caller: Delegate,
    /// It is decided again several times a second, and the run ends if it is denied.
    pub(super) allowed: Authorized<action::ImportBuckets, Server>,
    /// With the options that others imply.
    pub(super) request: StartImport,
    /// It stays the same when the job resumes.
    pub(super) job: u64,
    /// Nobody has agreed to the removal of what was written after this.
    pub(super) started: Timestamp,
    pub(super) consent: Consent,
    pub(super) source: Source,
    pub(super) source_url: String,
    /// The id of a MinIO server, once an import of its users has asked for it.
    pub(super) deployment: OnceLock<String>,
    /// When the move from that server began.
    pub(super) move_began: OnceLock<Timestamp>,
    pub(super) report: Report,
    pub(super) bandwidth: Arc<Bandwidth>,
    /// Limits the downloads of large versions, which hold buffers.
    pub(super) large: Semaphore,
    /// The encryption keys that are known to exist.
    pub(super) keys: Mutex<BTreeSet<KeyName>>,
    pub(super) failures_in_a_row: AtomicU32,
}

impl Run {
    /// The bucket here that receives a bucket of the source.
    pub(super) fn local_name(&self, name: &BucketName) -> BucketName {
        let renamed = self.request.options.rename.iter().find(|it| it.from == *name);
        let fetched = self.request.fetch.as_ref().map(|fetch| &fetch.into);
        fetched.or(renamed.map(|it| &it.to)).unwrap_or(name).clone()
    }

    pub(super) fn source_wins(&self) -> bool {
        self.request.options.source_wins
    }

    /// Whether the request says that the source's loss of this whole bucket applies here too.
    pub(super) fn deletes_bucket(&self, name: &BucketName) -> bool {
        self.request.options.delete_buckets.contains(name)
    }

    /// Whether the request says that it does not.
    pub(super) fn keeps_bucket(&self, name: &BucketName) -> bool {
        self.request.options.keep_buckets.contains(name)
    }

    /// Whether the request says that something which exists only here, such as `user/anna`, stays.
    pub(super) fn keeps(&self, entry: &str) -> bool {
        let covers = |kept: &String| {
            kept.strip_suffix('*').map_or(kept == entry, |start| entry.starts_with(start))
        };
        self.request.options.keep.iter().any(covers)
    }

    /// That of something which keeps this server from taking the source's place.
    pub(super) fn obstacle(&self) -> Severity {
        if self.request.options.finish { Severity::Warning } else { Severity::Note }
    }

    /// That of a difference which the run leaves as it is.
    pub(super) fn difference(&self) -> Severity {
        if self.request.verify || self.source_wins() { Severity::Missing } else { Severity::Note }
    }

    /// Waits before a failed step is tried again, or returns its error if that is pointless.
    pub(super) async fn back_off(&self, attempts: &mut u32, error: ImportError) -> Result<()> {
        *attempts += 1;
        if *attempts >= error.attempts() {
            return Err(error);
        }
        self.services.world.runtime.sleep(RETRIES.pause_after(*attempts - 1)).await;
        Ok(())
    }

    /// Passes on an error that ends the bucket, and returns any other for the report.
    pub(super) fn tolerate(&self, error: ImportError) -> Result<ImportError> {
        if error.is_outage()
            && self.failures_in_a_row.fetch_add(1, Ordering::Relaxed) >= OUTAGE_AFTER
        {
            return Err(ImportError::Outage(Box::new(error)));
        }
        if error.ends_bucket() { Err(error) } else { Ok(error) }
    }
}

/// What a bucket is like at the source.
#[derive(Default)]
#[allow(clippy::struct_excessive_bools)] // independent facts
pub(super) struct Traits {
    pub(super) is_versioned: bool,
    pub(super) has_lock: bool,
    pub(super) is_minio: bool,
    /// Whether the source has confirmed that it no longer has the bucket.
    pub(super) is_deleted: bool,
    /// Whether it takes the messages of replication. Only a fetch asks.
    pub(super) is_coffer: bool,
    /// The id of its owner, if its objects can have ACLs.
    pub(super) acl_owner: Option<String>,
}

/// The import of one bucket.
pub(super) struct Bucket {
    pub(super) run: Arc<Run>,
    /// Its name at the source.
    pub(super) name: BucketName,
    pub(super) local_name: BucketName,
    pub(super) source: SourceBucket,
    pub(super) traits: Traits,
    /// `None` only in a dry run, if it does not exist yet.
    pub(super) local: Option<BucketInfo>,
    /// Whether the protections of a new bucket may be lifted for what is public at the source.
    pub(super) may_open: bool,
    /// What was written here before this was there before the first import, and is never removed.
    pub(super) imported_since: Timestamp,
    /// What its lifecycle rules here have done.
    pub(super) expiries: Expiries,
    /// Set once the target's key is known to see tags.
    pub(super) probed: OnceCell<()>,
    /// Whether the last CRC that did not name its kind was computed over parts.
    pub(super) has_unmarked_composites: AtomicBool,
    /// Set once its quota has rejected a version, to spare further downloads.
    pub(super) is_full: AtomicBool,
    /// The digests of the first keys for which a version was skipped or has failed.
    pub(super) reported: std::sync::Mutex<BTreeSet<[u8; 32]>>,
}

impl Bucket {
    pub(super) fn new(
        run: &Arc<Run>,
        name: &BucketName,
        traits: Traits,
        local: Option<BucketInfo>,
    ) -> Self {
        Self {
            run: Arc::clone(run),
            name: name.clone(),
            local_name: run.local_name(name),
            source: run.source.bucket(name.clone()),
            traits,
            local,
            may_open: false,
            imported_since: run.started,
            expiries: Expiries::default(),
            probed: OnceCell::new(),
            has_unmarked_composites: false.into(),
            is_full: false.into(),
            reported: std::sync::Mutex::default(),
        }
    }

    pub(super) fn store(&self) -> &Store {
        &self.run.services.store
    }

    pub(super) fn is_dry_run(&self) -> bool {
        self.run.request.dry_run
    }

    pub(super) fn local(&self) -> Result<BucketRef> {
        let missing = || BucketError::NotFound(self.local_name.clone());
        Ok(self.local.as_ref().ok_or_else(missing)?.into())
    }

    pub(super) fn may(
        &self,
        action: BucketSetting,
    ) -> Result<Authorized<BucketSetting, BucketRef>> {
        Ok(self.run.caller.authorize(action, self.local()?)?)
    }

    /// Whether the run's preview covers a removal in this bucket.
    pub(super) fn may_remove<'a>(&self, removal: impl FnOnce(BucketId) -> Removal<'a>) -> bool {
        self.local.as_ref().is_none_or(|local| self.run.consent.covers(removal(local.id)))
    }

    pub(super) fn stats(&self) -> Result<BucketStats> {
        let Ok(local) = self.local() else { return Ok(BucketStats::default()) };
        Ok(self.store().bucket_stats(&self.run.caller.authorize(action::ListBucket, local)?)?)
    }

    /// The versions that a key has here, newest first.
    pub(super) fn history(&self, key: &ObjectKey) -> Result<Vec<StoredVersion>> {
        let Ok(bucket) = self.local() else { return Ok(Vec::new()) };
        let list = self.run.caller.authorize(action::ListBucketVersions, bucket)?;
        Ok(self.store().history(&self.run.allowed, &list, key)?)
    }

    pub(super) fn count(&self, change: impl Fn(&mut ImportCounts)) {
        self.run.report.count(&self.name, &change);
    }

    pub(super) fn note(&self, of: Option<Address<'_>>, message: &str) {
        self.run.report.find(Severity::Note, self.name.as_str(), of, message);
    }

    pub(super) fn miss(&self, of: Option<Address<'_>>, message: &str) {
        self.run.report.find(Severity::Missing, self.name.as_str(), of, message);
    }

    /// Reports a difference that stays, which fails a verification.
    pub(super) fn differ(&self, of: Option<Address<'_>>, message: &str) {
        self.run.report.find(self.run.difference(), self.name.as_str(), of, message);
    }

    /// The key that stands for a KMS key of the source; `None` for the default key. It is created
    /// under the same name, so that clients can go on naming it.
    pub(super) async fn encryption_key(&self, name: Option<String>) -> Result<Option<String>> {
        let Some(text) = name.filter(|name| name != KeyName::DEFAULT) else { return Ok(None) };
        let Some(name) = KeyName::parse(&text).ok().filter(|_| text != KeyName::MANAGED) else {
            self.note(
                None,
                &format!(
                    "the default key replaces the KMS key {text:?}, whose name is not valid here"
                ),
            );
            return Ok(None);
        };
        let (Run { caller, keys, .. }, store) = (&*self.run, self.store());
        let mut known = keys.lock().await;
        if !known.contains(&name) && !self.is_dry_run() {
            let create = caller.authorize(action::CreateEncryptionKey, IamOf(caller.account()))?;
            match store.create_encryption_key(create, name.clone()).await {
                Ok(_) => self.note(
                    None,
                    &format!("the encryption key {name} was created, with new key material"),
                ),
                Err(KeyError::Exists(_)) => {}
                Err(error) => return Err(error.into()),
            }
            known.insert(name);
        }
        Ok(Some(text))
    }
}
