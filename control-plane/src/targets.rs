//! Stores targets. Each change names the revision that it saw, so no lock is needed in a cluster.

use std::sync::Arc;

use coffer_access::action::{self, Action, BucketSetting};
use coffer_access::model::entry::properties;
use coffer_access::record::encode_entry;
use coffer_access::record::target::{TARGET, decode_target, encode_target};
use coffer_access::{
    Access, ActionDenied, Authorized, DocumentStore, Entry, Properties, RecordError, Server,
    documents,
};
use coffer_storage_engine::Engine;
use coffer_storage_engine::bucket::BucketRef;
use coffer_storage_engine::documents::{DocumentError, PutDocument};
use coffer_storage_engine::feed::{BucketFeedError, Reader};
use coffer_storage_engine::metadata::MetadataError;
use coffer_types::{AuditTopic, BucketName, TargetName};
use futures::future::BoxFuture;

use super::alerts::{self, AlertRecord};
pub use coffer_access::model::target::{
    AmqpSettings, KafkaSettings, Login, NatsSettings, Protocol, RegistrySettings, S3Settings,
    Target, TargetLimits, TargetSecret, WebhookSettings,
};

const TARGETS_MAX: usize = 200;

/// Why a target was not read or changed.
#[derive(Debug, thiserror::Error)]
pub enum TargetError {
    /// None has this name.
    #[error("there is no target {0}: see `coffer target list`")]
    NotFound(TargetName),
    /// The name is taken.
    #[error("the target {0} exists already: change it with `coffer target set`")]
    Exists(TargetName),
    /// A rule sends to it.
    #[error(
        "a notification or replication rule of the bucket {0} uses this target: remove the rule first"
    )]
    InUse(BucketName),
    /// Alerts are sent to it.
    #[error("alerts are sent to this target: first run `coffer alert set --target ''`")]
    ReceivesAlerts,
    /// A tier is reached through it.
    #[error("the tier {0} uses this target: drain and delete the tier first")]
    HasTier(String),
    /// There are too many.
    #[error("a store has at most {TARGETS_MAX} targets")]
    TooMany,
    /// The change needs a further permission.
    #[error(transparent)]
    Denied(#[from] ActionDenied),
    /// The record is damaged or too new.
    #[error("the target cannot be read: {0}")]
    Record(#[from] RecordError),
    /// The store failed.
    #[error(transparent)]
    Store(#[from] DocumentError),
}

/// A target as it was read.
#[derive(Clone, Debug)]
pub struct StoredTarget {
    /// Its name.
    pub name: TargetName,
    /// Its settings.
    pub target: Target,
    revision: u64,
}

/// What an operator does with events that a target has rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Resolution {
    /// Sends them again.
    Retry,
    /// Gives them up.
    Drop,
}

type Changed<'a> = BoxFuture<'a, Result<(), TargetError>>;

/// The targets of a store. Cheap to clone.
#[derive(Clone)]
pub struct Targets {
    engine: Engine,
    access: Arc<Access>,
}

impl Targets {
    /// For this store.
    pub fn new(engine: Engine, access: Arc<Access>) -> Self {
        Self { engine, access }
    }

    /// All of them, by name.
    pub fn list(
        &self,
        _: &Authorized<action::ListTargets, Server>,
    ) -> Result<Vec<StoredTarget>, TargetError> {
        let all = self.engine.documents(TARGET)?;
        all.iter().flat_map(|it| TargetName::parse(&it.name)).map(|name| self.read(&name)).collect()
    }

    /// The target on which an action was allowed.
    pub fn get(
        &self,
        allowed: &Authorized<impl Action, TargetName>,
    ) -> Result<StoredTarget, TargetError> {
        self.read(allowed.input())
    }

    /// Whether a target still exists with these settings.
    pub fn is_current(&self, name: &TargetName, target: &Target) -> bool {
        self.read(name).is_ok_and(|stored| stored.target == *target)
    }

    /// Adds one.
    pub fn create(
        &self,
        create: Authorized<action::CreateTarget, TargetName>,
        target: Target,
    ) -> Changed<'_> {
        Box::pin(async move {
            if self.read(create.input()).is_ok() {
                return Err(TargetError::Exists(create.input().clone()));
            }
            if self.engine.documents(TARGET)?.len() >= TARGETS_MAX {
                return Err(TargetError::TooMany);
            }
            self.replace(&create, None, Some(target)).await
        })
    }

    /// Replaces one, unless it has changed since it was read.
    pub fn update(
        &self,
        update: Authorized<action::UpdateTarget, TargetName>,
        seen: StoredTarget,
        target: Target,
    ) -> Changed<'_> {
        Box::pin(async move { self.replace(&update, Some(seen), Some(target)).await })
    }

    /// Removes one.
    pub fn delete(&self, delete: Authorized<action::DeleteTarget, TargetName>) -> Changed<'_> {
        Box::pin(async move {
            if let Some(bucket) = self.used_by(delete.input()).map_err(DocumentError::from)? {
                return Err(TargetError::InUse(bucket));
            }
            if let Some(tier) = self.tier_of(delete.input())? {
                return Err(TargetError::HasTier(tier));
            }
            let alerts = AlertRecord::Settings.read(&self.engine)?.values;
            if alerts.get(alerts::TARGET).is_some_and(|name| name == delete.input().as_str()) {
                return Err(TargetError::ReceivesAlerts);
            }
            self.replace(&delete, Some(self.get(&delete)?), None).await
        })
    }

    /// Retries or drops the events with these numbers, which a target has rejected.
    pub fn resolve_rejected<'a>(
        &'a self,
        put: &'a Authorized<BucketSetting, BucketRef>,
        usable: &'a Authorized<action::UseTarget, TargetName>,
        reader: &'a Reader,
        (resolution, numbers): (Resolution, Vec<u64>),
    ) -> BoxFuture<'a, Result<(), BucketFeedError>> {
        Box::pin(async move {
            put.expect_action(BucketSetting::PutBucketNotification);
            assert_eq!(*usable.input(), reader.destination.target, "another target was allowed");
            let what = if resolution == Resolution::Retry { "retry" } else { "drop" };
            let entry = Entry {
                after: properties([
                    (what, usable.input().to_string()),
                    ("rejected events", numbers.len().to_string()),
                ]),
                ..self.access.entry(AuditTopic::Buckets, put)
            };
            let engine = self.engine.asked_by(put.asker()).audited(encode_entry(&entry));
            let feed = engine.bucket_feed(put.input()).map_err(|_| BucketFeedError::Stale)?;
            match resolution {
                Resolution::Retry => feed.retry_rejected(reader, numbers).await?,
                Resolution::Drop => feed.remove_rejected(reader, numbers).await?,
            }
            entry.log();
            Ok(())
        })
    }

    fn used_by(&self, name: &TargetName) -> Result<Option<BucketName>, MetadataError> {
        for feed in self.engine.bucket_feeds()? {
            if feed.readers()?.iter().any(|it| it.reader.destination.target == *name)
                && !feed.is_orphaned()?
            {
                return Ok(Some(feed.bucket().name().clone()));
            }
        }
        Ok(None)
    }

    /// The name of a tier that uses a target.
    fn tier_of(&self, name: &TargetName) -> Result<Option<String>, DocumentError> {
        let mut tiers = self.engine.tiers()?.into_iter().map(|status| status.tier);
        Ok(tiers.find(|tier| tier.location.target == name.as_str()).map(|tier| tier.name))
    }

    pub(crate) fn read(&self, name: &TargetName) -> Result<StoredTarget, TargetError> {
        let document = self.engine.document(TARGET, name.as_str())?;
        let document = document.ok_or_else(|| TargetError::NotFound(name.clone()))?;
        let target = decode_target(&document.bytes)?;
        Ok(StoredTarget { name: name.clone(), target, revision: document.revision })
    }

    async fn replace(
        &self,
        proof: &Authorized<impl Action, TargetName>,
        seen: Option<StoredTarget>,
        new: Option<Target>,
    ) -> Result<(), TargetError> {
        let old = seen.as_ref().map(|it| &it.target);
        let from = (proof.sent(), proof.headers());
        // A user who chooses where backups or tiers are receives the data of all accounts.
        if old.into_iter().chain(&new).filter_map(Target::s3).any(|s3| s3.bucket.is_some()) {
            self.access.require(proof.principal(), from, action::SetBackupRemote, Server)?;
        }
        if self.tier_of(proof.input())?.is_some() {
            self.access.require(proof.principal(), from, action::ManageTiers, Server)?;
        }
        let entry = Entry {
            before: old.map(described).unwrap_or_default(),
            after: new.as_ref().map(described).unwrap_or_default(),
            ..self.access.entry(AuditTopic::Settings, proof)
        };
        let put = PutDocument {
            expected_revision: Some(seen.map_or(0, |it| it.revision)),
            bytes: new.as_ref().map(encode_target),
            ..documents::remove(TARGET, proof.input())
        };
        Ok(self.engine.asked_by(proof.asker()).commit(vec![put], &entry).await?)
    }
}

/// For the audit log, without secrets.
fn described(target: &Target) -> Properties {
    let all = [
        ("url", Some(target.url.clone())),
        ("kind", Some(target.kind().to_owned())),
        ("access key", target.s3().map(|s3| s3.access_key.clone())),
        ("bucket", target.s3().and_then(|s3| s3.bucket.clone())),
        ("username", target.login().map(|login| login.user.clone())),
        ("topic", target.topic().map(str::to_owned)),
        ("proxy", target.proxy_address()),
        ("concurrency", target.limits.concurrency.map(|it| it.to_string())),
        ("timeout", target.limits.timeout_seconds.map(|it| format!("{it} s"))),
        ("bandwidth", target.limits.bytes_per_second.map(|it| format!("{it} B/s"))),
        ("own CA", target.ca.as_ref().map(|_| "true".to_owned())),
    ];
    all.into_iter().filter_map(|(name, value)| Some((name.to_owned(), value?))).collect()
}
