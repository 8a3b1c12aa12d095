//! Notification and replication rules, and access to the feeds that they read.
//!
//! Permissions are checked when a rule is added or changed. From then on, the rule sends only while
//! the user or role that did so still has them.

mod filter;
mod names;
mod replication;
mod validate;
mod warnings;

use std::sync::Arc;

use coffer_access::action::{self, BucketSetting};
use coffer_access::internal::EngineAccess;
use coffer_access::model::entry::properties;
use coffer_access::{ActionDenied, Authorized, DocumentStore, Entry, Headers, Properties, Store};
use coffer_storage_engine::bucket::{BucketError, BucketInfo, BucketRef};
use coffer_storage_engine::feed::{
    BucketFeed, BucketFeedError, Control, Destination, FeedReader, FeedRules, NotificationRule,
    Reader, ReplicationRule,
};
use coffer_storage_engine::metadata::MetadataError;
use coffer_storage_engine::object::list::ListObjects;
use coffer_storage_engine::replica::LEVEL;
use coffer_types::{AuditTopic, TargetName, Timestamp};
use futures::future::BoxFuture;

pub use self::filter::KeyFilter;
pub use self::names::{Dialect, PACKAGE_PUBLISHED, Publication, is_object_event};
pub use self::validate::InvalidRule;
pub use self::warnings::prefix_warning;
use super::targets::{Target, TargetError, Targets};

type Proof = Authorized<BucketSetting, BucketRef>;
type Changed<'a> = BoxFuture<'a, Result<(), FeedError>>;

/// Why rules were not read or changed.
#[derive(Debug, thiserror::Error)]
pub enum FeedError {
    /// They are not valid.
    #[error(transparent)]
    Invalid(#[from] InvalidRule),
    /// A target is missing or unreadable.
    #[error(transparent)]
    Target(#[from] TargetError),
    /// A rule needs a further permission.
    #[error(transparent)]
    Denied(#[from] ActionDenied),
    /// The caller may not read all that a replication rule covers.
    #[error(
        "a policy keeps you from reading some objects whose keys begin with {0:?}, so you may not \
         replicate them: choose a longer prefix, or let an administrator save the rule"
    )]
    Unreadable(String),
    /// The bucket is gone.
    #[error(transparent)]
    Bucket(#[from] BucketError),
    /// The change was not committed.
    #[error(transparent)]
    Feed(#[from] BucketFeedError),
}

/// The feeds of a store's buckets. Cheap to clone.
#[derive(Clone)]
pub struct Feeds {
    store: Store,
    targets: Targets,
}

impl Feeds {
    /// For this store.
    pub fn new(store: &Store) -> Self {
        Self {
            store: store.clone(),
            targets: Targets::new(store.engine().clone(), Arc::clone(&store.access)),
        }
    }

    /// The feed of a bucket whose rules the caller may see or change.
    pub fn get(&self, proof: &Proof) -> Result<BucketFeed, BucketError> {
        self.store.engine().bucket_feed(proof.input())
    }

    /// The rules of that bucket, and their revision.
    pub fn rules(&self, proof: &Proof) -> Result<(FeedRules, u64), BucketError> {
        if self.store.access.is_standby()
            && let Some(rules) = crate::sites::waiting_rules(self.store.engine(), proof.input())
        {
            return Ok((rules, 0));
        }
        Ok(self.get(proof)?.state()?.map(|state| (state.rules, state.revision)).unwrap_or_default())
    }

    /// The feed for a listener, who may see the keys below the prefix of this listing.
    pub fn watch(
        &self,
        list: &Authorized<action::ListBucket, ListObjects>,
    ) -> Result<BucketFeed, BucketError> {
        self.store.engine().asked_by(list.asker()).bucket_feed(&list.input().bucket)
    }

    /// All feeds, for the server's own deliveries and metrics.
    pub fn all(&self) -> Result<Vec<BucketFeed>, MetadataError> {
        Ok(self.store.engine().bucket_feeds()?.into_iter().map(BucketFeed::with_standby).collect())
    }

    /// The target that a reader sends to.
    pub fn target(&self, reader: &FeedReader) -> Result<Target, TargetError> {
        let to = &reader.reader.destination;
        if to.is_standby() {
            let site = self.store.access.glance().site.clone().filter(|site| site.role.leads());
            return Ok(site.ok_or_else(|| TargetError::NotFound(to.target.clone()))?.peer.clone());
        }
        Ok(self.targets.read(&to.target)?.target)
    }

    /// Whether a target still has these settings.
    pub fn is_current(&self, name: &TargetName, target: &Target) -> bool {
        self.targets.is_current(name, target)
    }

    /// Whether a rule may send, which it must not while its author lacks the permissions for it.
    pub fn may_notify(&self, bucket: &BucketRef, rule: &NotificationRule, now: Timestamp) -> bool {
        self.store.access.author_may_notify(bucket, rule, now)
    }

    /// The settings of a feed's bucket, unless that was deleted.
    pub fn bucket(&self, of: &BucketRef) -> Option<BucketInfo> {
        self.store.bucket(of.name()).ok().filter(|bucket| Some(bucket.id) == of.id())
    }

    /// Replaces the kind of rules that the proof is for. With a revision, the rules must still have it.
    pub fn set<'a>(
        &'a self,
        put: &'a Proof,
        headers: &'a dyn Headers,
        new: FeedRules,
        revision: Option<u64>,
    ) -> Changed<'a> {
        Box::pin(async move {
            loop {
                match self.try_set(put, headers, new.clone(), revision).await {
                    // Tools set both kinds at once, and neither request has a condition.
                    Err(FeedError::Feed(BucketFeedError::Stale))
                        if revision.is_none() && self.bucket(put.input()).is_some() => {}
                    result => return result,
                }
            }
        })
    }

    /// Carries out an operator's request for a reader.
    pub fn control<'a>(
        &'a self,
        put: &'a Proof,
        headers: &'a dyn Headers,
        reader: &'a Reader,
        request: Control,
    ) -> Changed<'a> {
        Box::pin(async move {
            let target = &reader.destination.target;
            self.usable(put, headers, target)?;
            let what = match request {
                Control::Retry => "retry",
                Control::Rewind(_) => "replay",
                Control::Skip(_) => "skip",
                Control::ClearLost => "acknowledge",
                Control::Scan(_) => "resync",
            };
            let entry = Entry {
                after: properties([(what, target.to_string())]),
                ..self.store.access.entry(AuditTopic::Buckets, put)
            };
            self.store
                .audited(put, &entry)
                .bucket_feed(put.input())?
                .control(reader, request)
                .await?;
            entry.log();
            Ok(())
        })
    }

    async fn try_set(
        &self,
        put: &Proof,
        headers: &dyn Headers,
        new: FeedRules,
        seen: Option<u64>,
    ) -> Result<(), FeedError> {
        let (old, revision) = self.rules(put)?;
        let mut rules = match put.action() {
            BucketSetting::PutBucketNotification => {
                FeedRules { notifications: new.notifications, ..old.clone() }
            }
            BucketSetting::PutReplicationConfiguration => {
                FeedRules { notifications: old.notifications.clone(), ..new }
            }
            other => unreachable!("{other:?} changes no rules"),
        };
        validate::check(&mut rules)?;
        for rule in &mut rules.notifications {
            self.admit_notification(put, headers, rule, &old.notifications)?;
        }
        if put.action() == BucketSetting::PutReplicationConfiguration {
            for rule in &mut rules.replication {
                self.admit_replication(put, headers, rule, &old.replication)?;
            }
        }
        // Tools write empty rules by default, which must not change the store's format.
        if revision == 0 && rules == old {
            return Ok(());
        }
        let entry = Entry {
            before: described(&old, &rules),
            after: described(&rules, &old),
            ..self.store.access.entry(AuditTopic::Buckets, put)
        };
        let engine = self.store.audited(put, &entry);
        // Removing a rule frees its backlog, so it must work on a full drive.
        let engine = if entry.after.is_empty() { engine.urgent() } else { engine };
        engine.bucket_feed(put.input())?.configure(seen.unwrap_or(revision), rules).await?;
        entry.log();
        Ok(())
    }

    fn usable(
        &self,
        put: &Proof,
        headers: &dyn Headers,
        name: &TargetName,
    ) -> Result<Target, FeedError> {
        if name.as_str() == Destination::STANDBY {
            return Err(TargetError::NotFound(name.clone()).into());
        }
        let allowed = self.store.access.require(
            put.principal(),
            (put.sent(), headers),
            action::UseTarget,
            name.clone(),
        )?;
        Ok(self.targets.get(&allowed)?.target)
    }

    /// Checks a rule unless it is among the `old` ones, and sets its author. Also completes an ARN
    /// that lacks the target's kind.
    fn admit_notification(
        &self,
        put: &Proof,
        headers: &dyn Headers,
        rule: &mut NotificationRule,
        old: &[NotificationRule],
    ) -> Result<(), FeedError> {
        // Clients send all rules to change one, which must not revive a revoked rule.
        rule.author = old.iter().find(|it| it.id == rule.id).and_then(|it| it.author.clone());
        if old.contains(rule) {
            return Ok(());
        }
        // The previous release would take the author for the name of an event.
        let author = put.principal().as_rule_author(put.sent().client);
        rule.author = author.filter(|_| self.store.engine().level() >= LEVEL);
        let target = self.usable(put, headers, &rule.target)?;
        let kind = target.kind();
        if rule.written_as.ends_with(':') {
            rule.written_as.push_str(kind);
        }
        let advice = if !target.receives_events() {
            "events go to a webhook or a broker"
        } else if rule.written_as.rsplit(':').next() != Some(kind) {
            "its ARN must end with that"
        } else {
            return Ok(());
        };
        Err(InvalidRule::Kind { target: rule.target.clone(), kind, advice }.into())
    }
}

/// For the audit log: the rules that `other` does not have.
fn described(rules: &FeedRules, other: &FeedRules) -> Properties {
    let events =
        rules.notifications.iter().filter(|rule| !other.notifications.contains(rule)).map(|rule| {
            (
                rule.id.clone(),
                format!(
                    "{} of {}*{} to {}",
                    rule.events.join(", "),
                    rule.prefix,
                    rule.suffix,
                    rule.target
                ),
            )
        });
    let versions = rules.replication.iter().filter(|rule| !other.replication.contains(rule)).map(|rule| {
        let ReplicationRule { id, is_enabled, target, bucket, filter, markers, deletions, .. } = rule;
        let prefix = filter.prefix.as_deref().unwrap_or_default();
        let acls = if rule.options.acls { ", acls=true" } else { "" };
        let replicas = if rule.options.forwards_replicas { ", replicas=true" } else { "" };
        (id.clone(), format!("{prefix}* to {target}/{bucket}, enabled={is_enabled}, markers={markers}, deletions={deletions}{acls}{replicas}"))
    });
    events.chain(versions).collect()
}
