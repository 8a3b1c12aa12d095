//! A former primary sets aside what it never sent, before it becomes the standby.
//!
//! It goes into a bucket of the root account: versions below `objects/BUCKET/`, and below `lists/`
//! one line of JSON for everything that was moved or will be replaced. A version is removed from its
//! bucket only after its copy and its line are durable.

mod sealed;

use std::collections::BTreeSet;
use std::fmt::Display;
use std::pin::pin;
use std::sync::Arc;

use coffer_access::record::{self, ACCESS_KEY, BUCKET_RULES};
use coffer_access::{BucketPolicy, BucketRules, documents};
use coffer_storage_engine::Engine;
use coffer_storage_engine::bucket::{BucketError, BucketInfo, BucketRef, CreateBucket, Versioning};
use coffer_storage_engine::feed::{
    BucketFeed, EventKind, EventSubject, FeedReader, Scope, TrackedVersion,
};
use coffer_storage_engine::jobs;
use coffer_storage_engine::keys::{EncryptionError, EncryptionInfo, EncryptionRequest};
use coffer_storage_engine::object::copy::{CopySource, CopyTarget};
use coffer_storage_engine::object::put::PutObject;
use coffer_storage_engine::object::{
    ObjectError, ReadCondition, ReadOptions, VersionInfo, WriteCondition, WriteOptions,
};
use coffer_types::{BucketName, ObjectKey};
use serde_json::{Value, json};

use super::buckets::set_standby_rule;
use super::protocol::{self, Sections, digest_of};
use super::snapshot::BUCKET;
use super::{Result, Site, SiteError, Sites};
use crate::reports::writer::WholeBody;

const PREFIX: &str = "coffer-kept-";
const PAGE: usize = 1_000;
/// Versions are removed once this much was copied, so that moving them needs little free space.
const BATCH_BYTES: u64 = 1 << 20;

/// Changes whose lines are not stored yet.
#[derive(Default)]
struct Batch {
    lines: Vec<Value>,
    /// The versions that are to be removed.
    copied: Vec<VersionInfo>,
    /// Their size.
    bytes: u64,
}

/// A bucket with what a former primary never sent.
#[derive(Clone, Debug)]
pub struct KeptBucket {
    /// Its name.
    pub name: BucketName,
    /// The bytes in it.
    pub bytes: u64,
}

/// Where a site keeps what it has when the other begins this epoch. No user can know the name
/// beforehand, and so own the bucket.
pub(super) fn bucket_name(site: &Site, epoch: u64) -> BucketName {
    let seed = format!("{} {} {epoch}", site.secret(), site.peer_store);
    let name = format!("{PREFIX}{epoch}-{:.12}", digest_of(seed.as_bytes()));
    BucketName::parse(&name).expect("letters, digits and hyphens, and short")
}

/// Copies a version with its tags. The copy does not depend on a named key, which the other site
/// may lack or delete.
pub(super) async fn copy(
    engine: &Engine,
    from: &BucketRef,
    info: &VersionInfo,
    to: &BucketRef,
    key: ObjectKey,
) -> std::result::Result<(), ObjectError> {
    let source = CopySource {
        bucket: from.clone(),
        key: info.key.clone(),
        version: Some(info.version),
        condition: ReadCondition::default(),
        options: ReadOptions::default(),
    };
    let encryption = info.encryption.is_some().then_some(EncryptionRequest::Managed);
    let target = CopyTarget {
        bucket: to.clone(),
        key,
        metadata: None,
        own_headers: Vec::new(),
        class: info.class,
        checksum: None,
        condition: WriteCondition::default(),
        options: WriteOptions { attributes: None, encryption },
        copies_tags: true,
    };
    engine.copy_object(source, target).await.map(drop)
}

fn is_locked(info: &VersionInfo) -> bool {
    info.attributes.as_ref().is_some_and(|it| {
        it.retention.is_some() || it.legal_hold.as_ref().is_some_and(|hold| hold.is_on)
    })
}

fn line(change: &str, bucket: &BucketName, info: &VersionInfo) -> Value {
    json!({
        "change": change, "bucket": bucket, "key": info.key, "versionId": info.version.to_string(),
        "modified": info.modified, "size": info.size, "etag": info.etag.as_str(),
    })
}

impl Sites {
    /// The buckets that have what either site has kept.
    pub fn kept_buckets(&self) -> Result<Vec<KeptBucket>> {
        let (owner, prefix) = (self.root(), PREFIX.to_owned());
        let list =
            coffer_storage_engine::bucket::ListBuckets { owner, prefix, after: None, limit: 100 };
        let kept = |BucketInfo { name, .. }| {
            Ok(KeptBucket { bytes: self.engine.bucket_stats(&name)?.bytes, name })
        };
        self.engine.list_buckets(&list)?.buckets.into_iter().map(kept).collect()
    }

    pub(super) async fn rejoin(&self, site: &Site, _peer: &dyn protocol::Peer) -> Result<()> {
        for info in self.buckets()?.iter().filter(|it| !site.kept.contains(&it.name)) {
            let feed = self.engine.bucket_feed(&info.into())?;
            self.list_events(site, &feed).await?;
            // First, so that the users' rules do not pass on the removals that follow.
            self.suspend_settings(info).await?;
            let is_sent = feed.standby_backlog()?.is_some_and(|(reader, backlog)| {
                reader.scan.is_none() && reader.failed + backlog.events + backlog.lost == 0
            });
            if !is_sent {
                set_standby_rule(&feed, true).await?;
                let readers = feed.with_standby().readers()?.into_iter();
                for reader in readers.filter(|it| it.reader.destination.is_standby()) {
                    self.keep_unsent(site, info, &reader).await?;
                }
            }
        }
        Ok(())
    }

    /// Lists the events that the users' rules have not delivered, and the unsent changes of ACLs, which
    /// no record shows.
    async fn list_events(&self, site: &Site, feed: &BucketFeed) -> Result<()> {
        let bucket = feed.bucket().name();
        for FeedReader { reader, rules, .. } in feed.clone().with_standby().readers()? {
            let (to, mut next) = (&reader.destination, reader.next);
            let undelivered = |key: &str, event: &dyn Display, time| {
                json!({
                    "change": "undelivered", "bucket": bucket, "target": to.target, "key": key,
                    "event": event.to_string(), "time": time,
                })
            };
            if !to.is_standby() {
                let rejected = feed.rejected(&reader, None, usize::MAX)?;
                let rejected =
                    rejected.iter().map(|it| undelivered(&it.key, &it.name, it.event.time));
                let failed = feed.failures(&reader, None, usize::MAX)?;
                let failed =
                    failed.iter().map(|it| undelivered(it.key.as_str(), &it.error, site.since));
                let lines = rejected.chain(failed).collect();
                self.write_list(site, lines).await?;
            }
            loop {
                let events = feed.events(next, PAGE)?;
                let Some(last) = events.last() else { break };
                next = last.number + 1;
                let lines = events.iter().filter_map(|event| {
                    let EventSubject::Version(change) = &event.subject else { return None };
                    let (key, id) = (change.key.as_str(), change.version.id.to_string());
                    if to.is_standby() {
                        (change.kind == EventKind::AccessChanged).then(|| {
                            json!({"change": "acl", "bucket": bucket, "key": key, "versionId": id})
                        })
                    } else {
                        let is_covered = rules.replication.iter().any(|it| it.covers(&change.key))
                            || !rules.notifications.is_empty();
                        let kind = format!("{:?}", change.kind);
                        is_covered.then(|| undelivered(key, &kind, event.time))
                    }
                });
                let lines = lines.collect();
                self.write_list(site, lines).await?;
                jobs::progress();
            }
        }
        Ok(())
    }

    async fn keep_unsent(&self, site: &Site, info: &BucketInfo, reader: &FeedReader) -> Result<()> {
        let (promoted_at, mut batch) = (self.note(info)?.promoted_at, Batch::default());
        let mut after = None;
        loop {
            let keys = reader.keys(after.as_ref(), PAGE)?;
            let mut result = Ok(());
            for key in &keys {
                result = self.keep_key(site, reader, key, promoted_at, &mut batch).await;
                if result.is_err() {
                    break;
                }
            }
            // Also after an error, or the next attempt would copy these versions again.
            self.finish(site, reader, &mut batch).await?;
            result?;
            // An operator has forced this site or ended the pair, and it needs its objects.
            if keys.len() < PAGE || self.site()?.as_ref() != Some(site) {
                return Ok(());
            }
            after = keys.last().cloned();
            jobs::progress();
            self.changes.world.runtime.sleep(std::time::Duration::from_millis(1)).await;
        }
    }

    /// The other site has had what was written before `promoted_at`.
    async fn keep_key(
        &self,
        site: &Site,
        reader: &FeedReader,
        key: &ObjectKey,
        promoted_at: u64,
        batch: &mut Batch,
    ) -> Result<()> {
        let (bucket, state) = (reader.feed.bucket().name(), reader.key(key, Scope::All)?);
        for TrackedVersion { info, attributes, record, .. } in state.versions {
            if let Some(record) = record.filter(|it| it.remote.is_some()) {
                if record.attributes.is_some_and(|sent| sent != attributes) {
                    // The new primary does not know the lock, and may have deleted the version.
                    let mut line = if is_locked(&info) {
                        self.keep_version(site, reader, &info).await?
                    } else {
                        line("attributes", bucket, &info)
                    };
                    (line["change"], line["attributes"]) = (json!("attributes"), json!(attributes));
                    batch.lines.push(line);
                }
            } else if info.position.0 > promoted_at && self.site()?.as_ref() == Some(site) {
                batch.lines.push(self.keep_version(site, reader, &info).await?);
                batch.bytes += info.size;
                batch.copied.push(info);
                if batch.bytes >= BATCH_BYTES {
                    self.finish(site, reader, batch).await?;
                }
            }
        }
        batch.lines.extend(state.removed.iter().map(|record| {
            let id = record.version.id.to_string();
            json!({"change": "deletion", "bucket": bucket, "key": key, "versionId": id})
        }));
        Ok(())
    }

    /// Stores the lines of a batch, and then removes its versions.
    async fn finish(&self, site: &Site, reader: &FeedReader, batch: &mut Batch) -> Result<()> {
        let (Batch { lines, copied, .. }, bucket) = (std::mem::take(batch), reader.feed.bucket());
        self.write_list(site, lines).await?;
        let mut locked = Vec::new();
        for version in &copied {
            match self.engine.delete_overriding_locks(bucket, version).await {
                Err(ObjectError::Locked(_)) => locked.push(line("locked", bucket.name(), version)),
                other => other?,
            }
        }
        self.write_list(site, locked).await
    }

    /// Copies a version, and returns its line.
    async fn keep_version(
        &self,
        site: &Site,
        reader: &FeedReader,
        info: &VersionInfo,
    ) -> Result<Value> {
        let bucket = reader.feed.bucket();
        if info.is_delete_marker {
            return Ok(line("deleteMarker", bucket.name(), info));
        }
        let key =
            ObjectKey::parse(format!("objects/{bucket}/{}", info.key.as_str())).or_else(|_| {
                ObjectKey::parse(format!("objects/{bucket}/{}", digest_of(info.key.as_bytes())))
            });
        let (key, to) = (key.expect("a digest is short"), self.kept_bucket(site).await?);
        let copied = match info.encryption {
            Some(EncryptionInfo::Customer) => {
                sealed::copy(&self.engine, reader, info, &to, key.clone()).await
            }
            _ => copy(&self.engine, bucket, info, &to, key.clone()).await,
        };
        if let Err(ObjectError::Encryption(EncryptionError::KeyMissing(_))) = copied {
            return Ok(line("unreadable", bucket.name(), info));
        }
        copied.map_err(|error| {
            SiteError::Rejected(format!(
                "this site cannot become the standby, because only it has {bucket}/{}, which \
                 cannot be copied to {to}: {error}. If space is lacking, add a drive",
                info.key.as_str()
            ))
        })?;
        jobs::progress();
        let mut line = line("version", bucket.name(), info);
        line["keptAs"] = json!(key);
        Ok(line)
    }

    /// Lists the settings that the first sections of the new primary replace. Either site may have
    /// changed them.
    pub(super) async fn list_differences(&self, site: &Site, theirs: &Sections) -> Result<()> {
        let (own, mut lines) = (self.snapshot(site)?, Vec::new());
        // Each site has a root key of its own.
        let their_root = self.observed().peer.as_ref().and_then(|it| it.root_key.clone());
        let (root_keys, own) = ([own.root_key, their_root], own.sections);
        let is_root_key = |name: &str| root_keys.iter().flatten().any(|it| it.id.as_str() == name);
        for (kind, theirs) in theirs {
            let Some(own) = own.get(kind) else { continue };
            for name in own.keys().chain(theirs.keys()).collect::<BTreeSet<_>>() {
                let change = match (own.get(name), theirs.get(name)) {
                    _ if site.kept.iter().any(|kept| kept.as_str() == name) => continue,
                    _ if kind == ACCESS_KEY.name() && is_root_key(name) => continue,
                    (Some(own), Some(theirs)) if own == theirs => continue,
                    (Some(_), Some(_)) => "settingReplaced",
                    (Some(_), None) => "settingRemoved",
                    (None, _) => "settingAdded",
                };
                let (kind, name) = kind
                    .strip_prefix(BUCKET)
                    .map_or((kind.as_str(), name.as_str()), |it| ("bucket", it));
                lines.push(json!({"change": change, "kind": kind, "name": name}));
            }
        }
        self.write_list(site, lines).await
    }

    async fn kept_bucket(&self, site: &Site) -> Result<BucketRef> {
        let name = bucket_name(site, site.epoch);
        let info = match self.engine.bucket(&name) {
            Err(BucketError::NotFound(_)) => {
                let create =
                    CreateBucket { name, owner: self.root(), location: None, object_lock: false };
                self.engine.urgent().create_bucket(create).await?
            }
            other => other?,
        };
        let bucket = BucketRef::from(&info);
        if info.versioning != Versioning::Enabled {
            // It gets objects of all accounts, without the policies that have protected them.
            let policy = json!({"Version": "2012-10-17", "Statement": {
                "Effect": "Deny", "Principal": "*", "Action": "s3:*",
                "Resource": [format!("arn:aws:s3:::{bucket}"), format!("arn:aws:s3:::{bucket}/*")],
                "Condition": {"StringNotEquals": {"aws:PrincipalType": "Account"}},
            }});
            let policy = BucketPolicy::parse(&policy.to_string(), &bucket).expect("it is valid");
            let rules = BucketRules { policy: Some(Arc::new(policy)), ..BucketRules::NEW };
            let bytes = record::encode_rules(&info.name, &rules);
            let put = documents::write(BUCKET_RULES, record::name_of(info.id), bytes);
            self.put_in_batches(vec![put]).await?;
            self.reload()?;
            self.engine.urgent().set_versioning(&bucket, Versioning::Enabled).await?;
        }
        Ok(bucket)
    }

    async fn write_list(&self, site: &Site, lines: Vec<Value>) -> Result<()> {
        if lines.is_empty() {
            return Ok(());
        }
        let ends = lines.iter().flat_map(|line| protocol::encode(line).into_iter().chain(*b"\n"));
        let bytes: Vec<u8> = ends.collect();
        let key = format!("lists/{:.16}.jsonl", digest_of(&bytes));
        let put = PutObject {
            bucket: self.kept_bucket(site).await?,
            key: ObjectKey::parse(key).expect("it is short"),
            length: Some(bytes.len() as u64),
            headers: Vec::new(),
            user_metadata: Vec::new(),
            class: 0,
            condition: WriteCondition::default(),
            options: WriteOptions::default(),
        };
        self.engine.urgent().put_object(put, pin!(WholeBody(Some(bytes.into())))).await?;
        Ok(())
    }
}
