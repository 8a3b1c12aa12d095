//! The destination bucket, and what kind of store has it.

use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex};

use coffer_connectors::guarded::InvalidRoute;
use coffer_connectors::s3::{Read, S3Error};
use coffer_control_plane::feeds::Feeds;
use coffer_control_plane::targets::Target;
use coffer_storage_engine::feed::Reader;
use coffer_types::{BucketName, ObjectKey};
use hyper::HeaderMap;
use tokio::sync::Semaphore;

use super::error::{ReplicationError, Result};
use crate::delivery::worker::Worker;
use crate::destination::{self, Traits};
use crate::source::listing::{Listed, bare_etag};
use crate::source::{Source, SourceBucket, header};
use crate::sync::lock;

/// Larger versions take turns, which bounds their buffers.
pub(super) const SMALL_MAX: u64 = 256 << 10;

pub(super) struct Remote<'a> {
    pub(super) worker: &'a Worker,
    pub(super) feeds: &'a Feeds,
    pub(super) bucket: SourceBucket,
    pub(super) large: Arc<Semaphore>,
    /// Until its scan ends, the destination may have any version without a record here.
    pub(super) is_scanning: AtomicBool,
    traits: Mutex<Option<Traits>>,
    /// Set once it has ignored a request to encrypt.
    pub(super) stores_plaintext: AtomicBool,
    url: String,
    peer: Mutex<String>,
}

impl<'a> Remote<'a> {
    pub(super) fn new(
        worker: &'a Worker,
        feeds: &'a Feeds,
        target: &Target,
        bucket: &BucketName,
    ) -> std::result::Result<Self, InvalidRoute> {
        let client = Source::new(target, &worker.activity.world)?.0.without_retries();
        let client = client.with_limiter(Arc::clone(&worker.lane.limiter));
        let bucket = Source(client).bucket(bucket.clone());
        Ok(Self {
            worker,
            feeds,
            bucket,
            large: Arc::clone(&worker.lane.large),
            is_scanning: true.into(),
            traits: Mutex::default(),
            stores_plaintext: false.into(),
            url: target.url.clone(),
            peer: worker.reader.reader.peer.clone().into(),
        })
    }

    pub(super) fn traits(&self) -> Traits {
        lock(&self.traits).unwrap_or_default()
    }

    pub(super) fn was_greeted(&self) -> bool {
        lock(&self.traits).is_some()
    }

    /// The headers that a read of this key gets there.
    pub(super) async fn head(&self, key: &str) -> Result<Option<HeaderMap>> {
        match self.bucket.0.open(Read { is_head: true, key, ..Read::default() }).await {
            Err(S3Error::Rejected(it)) if it.status == 404 => Ok(None),
            Err(S3Error::Rejected(it)) if it.status == 403 => {
                Err(ReplicationError::Unreadable(S3Error::Rejected(it)))
            }
            other => Ok(Some(other?.headers().clone())),
        }
    }

    /// What a read of this key finds there.
    pub(super) async fn current(&self, key: &str) -> Result<Option<Listed>> {
        let Some(headers) = self.head(key).await? else { return Ok(None) };
        let header = |name| header(&headers, name);
        Ok(Some(Listed {
            version: Some(header("x-amz-version-id").to_owned()).filter(|id| !id.is_empty()),
            is_latest: true,
            etag: bare_etag(header("etag")).unwrap_or_default(),
            size: header("content-length").parse().unwrap_or(0),
            ..Listed::default()
        }))
    }

    /// Fails if a rule that covers this key, or any rule, has lost its author's permissions.
    pub(super) fn check_authors(&self, key: Option<&ObjectKey>) -> Result<()> {
        let (reader, now) = (&self.worker.reader, self.worker.activity.world.clock.wall());
        let revoked = reader.rules.replication.iter().find(|rule| {
            key.is_none_or(|key| rule.covers(key))
                && self.feeds.is_revoked(reader.feed.bucket(), rule, now)
        });
        revoked.map_or(Ok(()), |rule| Err(ReplicationError::Revoked(rule.id.clone())))
    }

    /// Learns its traits, which also shows that it is reachable. A revoked rule counts as an outage,
    /// so that its changes wait in the backlog.
    pub(super) async fn greet(&self) -> Result<()> {
        self.check_authors(None)?;
        let greeting = match destination::greet(&self.bucket, &self.worker.reader).await {
            Err(S3Error::Rejected(it)) if it.code == "NoSuchBucket" => {
                self.identify("missing", false).await?;
                return Err(S3Error::Rejected(it).into());
            }
            other => other?,
        };
        if let Some(reason) = greeting.declined {
            return Err(ReplicationError::Declined(reason));
        }
        let mut rules = self.worker.reader.rules.replication.iter();
        if !greeting.traits.is_coffer && rules.any(|it| it.is_enabled && it.options.acls) {
            return Err(ReplicationError::Declined(destination::ONLY_COFFER_TAKES_ACLS.to_owned()));
        }
        // A standby has the versioning of its primary, and keeps version ids while that is suspended.
        let is_versioned =
            greeting.traits.is_versioned || self.worker.reader.reader.destination.is_standby();
        *lock(&self.traits) = Some(Traits { is_versioned, ..greeting.traits });
        let has_classes =
            greeting.follows_classes && self.worker.reader.feed.supports_class_changes();
        self.identify(&greeting.bucket_id, has_classes).await
    }

    /// The records say nothing about a bucket at another address, or one that was created again.
    async fn identify(&self, id: &str, has_classes: bool) -> Result<()> {
        let classes = if has_classes { Reader::WITH_CLASSES } else { "" };
        let peer = format!("{} {id:.64}{classes}", self.url);
        if *lock(&self.peer) != peer {
            self.worker.reader.set_peer(peer.clone()).await?;
            *lock(&self.peer) = peer;
        }
        Ok(())
    }
}
