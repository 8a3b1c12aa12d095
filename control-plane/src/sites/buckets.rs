//! What a bucket needs in each role: at the primary a hidden replication rule, and at the standby a
//! note with the settings that wait for a promotion.

use coffer_access::record::site::SITE_BUCKET;
use coffer_access::record::{ACCESS_KEY, name_of};
use coffer_access::{DocumentStore, REPOSITORY_MARKER, Repository, documents};
use coffer_storage_engine::Engine;
use coffer_storage_engine::bucket::{BucketInfo, BucketRef};
use coffer_storage_engine::feed::{
    BucketFeed, Control, Destination, FeedRules, ReplicationRule, ReplicationStatus, RuleOptions,
    Scan,
};
use coffer_storage_engine::lifecycle::Filter;
use coffer_storage_engine::object::VersionInfo;
use coffer_types::{BucketName, ObjectKey, RepositoryName, TargetName, Timestamp};
use futures::future::BoxFuture;
use serde::{Deserialize, Serialize};

use super::protocol::{self, Digests, Progress};
use super::snapshot::BUCKET;
use super::{Result, Site, SiteError, Sites, Snapshot, keep};

/// Settings that take effect only at a primary.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Waiting {
    /// The users' rules. At a standby they would repeat what the primary has sent.
    pub(super) rules: FeedRules,
    /// At a standby it would reject versions that the primary has accepted.
    quota: Option<u64>,
    /// The repositories that a third store writes, which a promotion leaves read-only.
    replicas: Vec<RepositoryName>,
}

/// What a site remembers about a bucket.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct BucketNote {
    /// The local bucket that it is about.
    pub(super) id: String,
    /// When the bucket was created at its first site.
    pub(super) token: u64,
    /// The position of the last promotion. The other site has had what was written before.
    pub(super) promoted_at: u64,
    pub(super) waiting: Option<Waiting>,
    /// At a standby, the primary's rules as they were sent. They replace those of a rehearsal.
    #[serde(default)]
    pub(super) rules: Option<String>,
}

/// A key that the standby has not accepted.
#[derive(Clone, Debug)]
pub struct FailedKey {
    /// Its bucket.
    pub bucket: BucketName,
    /// The key.
    pub key: ObjectKey,
    /// Why the last attempt failed.
    pub error: String,
}

fn read_note(engine: &Engine, bucket: &BucketRef) -> Result<Option<BucketNote>> {
    let Some(document) = engine.document(SITE_BUCKET, bucket.name().as_str())? else {
        return Ok(None);
    };
    let note: BucketNote = serde_json::from_slice(&document.bytes).or(Err(SiteError::Malformed))?;
    Ok((bucket.id().map(name_of).as_ref() == Some(&note.id)).then_some(note))
}

/// The notification and replication rules that a standby's bucket gets when it is promoted.
pub(crate) fn waiting_rules(engine: &Engine, bucket: &BucketRef) -> Option<FeedRules> {
    Some(read_note(engine, bucket).ok()??.waiting?.rules)
}

fn standby_rule(bucket: &BucketName) -> ReplicationRule {
    ReplicationRule {
        id: Destination::STANDBY.to_owned(),
        is_enabled: true,
        priority: 0,
        target: TargetName::parse(Destination::STANDBY).expect("letters and hyphens"),
        bucket: bucket.clone(),
        written_as: String::new(),
        filter: Filter::default(),
        markers: true,
        deletions: true,
        class: None,
        encryption_key: None,
        options: RuleOptions { acls: true, forwards_replicas: true, ..RuleOptions::default() },
    }
}

/// Adds or removes the hidden rule.
pub(super) async fn set_standby_rule(feed: &BucketFeed, is_wanted: bool) -> Result<()> {
    let feed = feed.clone().with_standby();
    let (mut rules, revision) = feed.state()?.map(|it| (it.rules, it.revision)).unwrap_or_default();
    if rules.replication.iter().any(ReplicationRule::is_for_standby) != is_wanted {
        rules.replication.retain(|rule| !rule.is_for_standby());
        rules.replication.extend(is_wanted.then(|| standby_rule(feed.bucket().name())));
        feed.configure(revision, rules).await?;
    }
    Ok(())
}

/// Makes the hidden rule ask the standby about each version.
pub(super) async fn compare(feed: &BucketFeed) -> Result<()> {
    if let Some((reader, _)) = feed.standby_backlog()? {
        feed.control(&reader, Control::Scan(Scan { verifies: true, ..Scan::default() })).await?;
    }
    Ok(())
}

/// Replaces the users' rules.
async fn set_rules(feed: &BucketFeed, rules: FeedRules) -> Result<()> {
    let (own, revision) = feed.state()?.map(|it| (it.rules, it.revision)).unwrap_or_default();
    if own != rules {
        feed.configure(revision, rules).await?;
    }
    Ok(())
}

impl Sites {
    /// Makes each bucket that the standby has send its objects there. Only then, so that none arrives
    /// before its bucket's policy, or in an earlier bucket of the same name.
    pub fn start_sending<'a>(
        &'a self,
        snapshot: &'a Snapshot,
        applied: &'a Digests,
    ) -> BoxFuture<'a, Result<()>> {
        Box::pin(async move {
            self.begin_sending_links().await?;
            if snapshot.has_arrived(ACCESS_KEY.name(), applied) {
                self.note_shared(snapshot.root_key.as_ref()).await?;
            }
            let replaced =
                self.observed().peer.as_ref().and_then(|it| it.replaced_root_key.clone());
            if let Some(key) = replaced {
                self.revoke_copy(&key).await?;
            }
            for bucket in &snapshot.buckets {
                let feed = self.engine.bucket_feed(&bucket.into())?;
                if snapshot.has_arrived(&format!("{BUCKET}{}", bucket.name), applied)
                    && feed.standby_backlog()?.is_none()
                {
                    let _changes = self.changes.lock().await;
                    if self.site()?.is_some_and(|site| site.role.leads()) && !feed.is_orphaned()? {
                        set_standby_rule(&feed, true).await?;
                    }
                }
            }
            // The standby deletes such a bucket with all that it has.
            for feed in self.engine.bucket_feeds()? {
                if feed.is_orphaned()? {
                    set_standby_rule(&feed, false).await?;
                }
            }
            Ok(())
        })
    }

    /// How far the objects of a snapshot's buckets are. The snapshot must have begun after `began`.
    pub fn measure(&self, snapshot: &Snapshot, began: Timestamp) -> Result<Progress> {
        let (mut progress, mut until, mut is_ahead) = (Progress::default(), began, false);
        let is_compared = self.history()?.comparison.is_none();
        for bucket in &snapshot.buckets {
            let (bucket, mut is_pending) = (BucketRef::from(bucket), true);
            // First, because a sweep adds events until it ends.
            let is_swept = self.engine.sweeps(&bucket).is_ok_and(|sweeps| sweeps.is_empty());
            if let Some((reader, backlog)) = self.engine.bucket_feed(&bucket)?.standby_backlog()? {
                progress.backlog += backlog.events;
                progress.failed_keys += reader.failed;
                is_ahead |= backlog.oldest > Some(self.now());
                until = backlog.oldest.map_or(until, |oldest| oldest.min(until));
                is_pending = reader.scan.is_some() || backlog.lost > 0 || !is_swept;
            }
            progress.pending_buckets += u64::from(is_pending || !is_compared);
        }
        let mut observed = self.observed();
        progress.has_waiting_grants = observed.awaited.is_held;
        observed.has_undated_backlog =
            is_ahead || (observed.has_undated_backlog && progress.backlog > 0);
        let is_known =
            progress.failed_keys + progress.pending_buckets == 0 && !observed.has_undated_backlog;
        Ok(Progress { replicated_until: is_known.then_some(until), ..progress })
    }

    /// Whether a backlog has overflowed, so that deletions may never be sent, and no comparison is due.
    pub fn has_lost_changes(&self) -> Result<bool> {
        for feed in self.engine.bucket_feeds()? {
            if feed.standby_backlog()?.is_some_and(|(_, backlog)| backlog.lost > 0) {
                return Ok(self.history()?.comparison.is_none());
            }
        }
        Ok(false)
    }

    /// Whether the users' own notification and replication rules have something left to send.
    pub fn has_user_backlog(&self) -> Result<bool> {
        for feed in self.engine.bucket_feeds()? {
            if feed.backlogs()?.iter().any(|(_, backlog)| backlog.events > 0) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Some of the keys that the standby has not accepted.
    pub fn failed_keys(&self, limit: usize) -> Result<Vec<FailedKey>> {
        let mut all = Vec::new();
        for feed in self.engine.bucket_feeds()? {
            if let Some((reader, _)) = feed.standby_backlog()? {
                let failures = feed.failures(&reader, None, limit - all.len())?.into_iter();
                let bucket = feed.bucket().name();
                all.extend(failures.map(|it| FailedKey {
                    bucket: bucket.clone(),
                    key: it.key,
                    error: it.error,
                }));
            }
        }
        Ok(all)
    }

    pub(super) fn note(&self, bucket: &BucketInfo) -> Result<BucketNote> {
        Ok(read_note(&self.engine, &bucket.into())?.unwrap_or_else(|| BucketNote {
            id: name_of(bucket.id),
            token: bucket.created.as_millis(),
            promoted_at: 0,
            waiting: None,
            rules: None,
        }))
    }

    pub(super) async fn set_note(&self, bucket: &BucketInfo, note: &BucketNote) -> Result<()> {
        if self.note(bucket)? != *note {
            let put = documents::write(SITE_BUCKET, &bucket.name, protocol::encode(note).into());
            DocumentStore::put_document(&self.engine.urgent(), put).await?;
        }
        Ok(())
    }

    /// Those settings of a bucket that a standby would let wait.
    pub(super) fn in_effect(&self, info: &BucketInfo) -> Result<Waiting> {
        let bucket = BucketRef::from(info);
        Ok(Waiting {
            rules: self
                .engine
                .bucket_feed(&bucket)?
                .state()?
                .map(|it| it.rules)
                .unwrap_or_default(),
            quota: self.engine.quota(&bucket)?.quota,
            replicas: self.replica_markers(info)?.into_iter().map(|(name, _)| name).collect(),
        })
    }

    /// Makes those settings wait.
    pub(super) async fn suspend_settings(&self, info: &BucketInfo) -> Result<()> {
        let (bucket, note) = (BucketRef::from(info), self.note(info)?);
        if note.waiting.is_none() {
            self.set_note(info, &BucketNote { waiting: Some(self.in_effect(info)?), ..note })
                .await?;
        }
        self.set_quota(&bucket, None).await?;
        set_rules(&self.engine.bucket_feed(&bucket)?, FeedRules::default()).await
    }

    /// Puts the waiting settings into effect. If the site `stays_paired`, its buckets begin to record
    /// changes before the first write, so that deletions reach the other site when it returns.
    pub(super) async fn prepare_for_writes(&self, site: &Site, stays_paired: bool) -> Result<()> {
        for info in self.buckets()? {
            let (bucket, mut note) = (BucketRef::from(&info), self.note(&info)?);
            let feed = self.engine.urgent().bucket_feed(&bucket)?;
            if stays_paired && !site.kept.contains(&info.name) && feed.standby_backlog()?.is_none()
            {
                note.promoted_at = self.engine.moment(&bucket)?.position;
                self.set_note(&info, &note).await?;
                set_standby_rule(&feed, true).await?;
                // Asking for each version is cheaper than sending it again.
                compare(&feed).await?;
            }
            self.end_waiting(&info).await?;
        }
        Ok(())
    }

    /// Puts the waiting settings of one bucket into effect.
    pub(super) async fn end_waiting(&self, info: &BucketInfo) -> Result<()> {
        let (bucket, mut note) = (BucketRef::from(info), self.note(info)?);
        let Some(waiting) = note.waiting.take() else { return Ok(()) };
        self.own_repositories(&self.engine, info, &waiting).await?;
        self.set_quota(&bucket, waiting.quota).await?;
        set_rules(&self.engine.urgent().bucket_feed(&bucket)?, waiting.rules).await?;
        self.set_note(info, &BucketNote { rules: None, ..note }).await
    }

    /// Makes the repositories of a bucket writable, by making their markers objects of this store.
    pub(super) async fn own_repositories(
        &self,
        engine: &Engine,
        info: &BucketInfo,
        of: &Waiting,
    ) -> Result<()> {
        let bucket = BucketRef::from(info);
        for (name, marker) in self.replica_markers(info)? {
            if !of.replicas.contains(&name) {
                let key = marker.key.clone();
                keep::copy(&engine.urgent(), &bucket, &marker, &bucket, key).await?;
            }
        }
        Ok(())
    }

    pub(super) async fn remove_standby_rules(&self) -> Result<()> {
        for feed in self.engine.urgent().bucket_feeds()? {
            set_standby_rule(&feed, false).await?;
        }
        Ok(())
    }

    async fn set_quota(&self, bucket: &BucketRef, quota: Option<u64>) -> Result<()> {
        if self.engine.quota(bucket)?.quota != quota {
            self.engine.set_quota(bucket, quota).await?;
        }
        Ok(())
    }

    /// The repositories of a bucket whose marker is a replica, with that marker.
    fn replica_markers(&self, bucket: &BucketInfo) -> Result<Vec<(RepositoryName, VersionInfo)>> {
        let (directory, mut all) = (self.store.access.snapshot(), Vec::new());
        for repository in directory.repositories.in_bucket(&bucket.name) {
            let Repository { name, prefix, .. } = &**repository;
            let Ok(key) = ObjectKey::parse([prefix.as_str(), REPOSITORY_MARKER].concat()) else {
                continue;
            };
            let newest = self.engine.history(&bucket.into(), &key)?.into_iter().next();
            let marker = newest.map(|it| it.info).filter(|it| !it.is_delete_marker);
            if let Some(marker) =
                marker.filter(|it| it.replication == Some(ReplicationStatus::Replica))
            {
                all.push((name.clone(), marker));
            }
        }
        Ok(all)
    }
}
