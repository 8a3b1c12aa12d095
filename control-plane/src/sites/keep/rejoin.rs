//! Finds what only this site has, before it becomes the standby: from its records of what it has sent,
//! or else by a comparison. Every step can be repeated.

use std::fmt::Display;

use coffer_storage_engine::bucket::BucketInfo;
use coffer_storage_engine::feed::{
    BucketFeed, EventKind, EventSubject, FeedReader, Scope, SharedAttributes, TrackedVersion,
    VersionChange,
};
use coffer_storage_engine::jobs;
use coffer_types::{ObjectKey, Timestamp};
use serde_json::json;

use super::aside::Batch;
use super::line::{Change, Line};
use crate::sites::buckets::set_standby_rule;
use crate::sites::protocol::Peer;
use crate::sites::put_back::winner::{self, Unsent};
use crate::sites::revocations::VersionAcl;
use crate::sites::{Result, Site, Sites};

const PAGE: usize = 1_000;

/// Whether a lock is in force that the other site has not received.
fn has_unsent_lock(own: &SharedAttributes, sent: &SharedAttributes, now: Timestamp) -> bool {
    (own.hold == Some(true) && sent.hold != own.hold)
        || (own.retention.is_some_and(|it| it.until > now) && sent.retention != own.retention)
}

impl Sites {
    pub(in crate::sites) async fn rejoin(&self, site: &Site, peer: &dyn Peer) -> Result<()> {
        let must_compare = self.history()?.must_compare;
        self.forget_earlier_leftovers(site).await?;
        let mut buckets = self.buckets()?;
        buckets.retain(|it| !site.kept.contains(&it.name));
        if self.reserve_names(site, &buckets).await? {
            // The role does not advance from an outdated record, so the next round does the work.
            return Ok(());
        }
        for info in &buckets {
            self.check_unchanged(site)?;
            let feed = self.engine.bucket_feed(&info.into())?;
            self.list_undelivered(site, &feed).await?;
            // First, so that the users' rules do not pass on the removals that follow.
            self.suspend_settings(info).await?;
            if must_compare {
                self.keep_compared(site, info, peer).await?;
                continue;
            }
            let is_sent = feed.standby_backlog()?.is_some_and(|(reader, backlog)| {
                reader.scan.is_none() && reader.failed + backlog.events + backlog.lost == 0
            });
            if !is_sent {
                set_standby_rule(&feed, true).await?;
                let mut readers = feed.with_standby().readers()?;
                readers.retain(|it| it.reader.destination.is_standby());
                for reader in &readers {
                    self.list_acls(site, reader, peer).await?;
                    self.keep_unsent(site, info, reader).await?;
                }
            }
        }
        Ok(())
    }

    async fn keep_compared(&self, site: &Site, info: &BucketInfo, peer: &dyn Peer) -> Result<()> {
        let (mut batch, mut after, mut has_asked) = (Batch::new(self, site, info), None, false);
        loop {
            let (versions, next) = self.only_here(peer, info, after).await?;
            if !versions.is_empty() && !has_asked {
                batch.deleted = self.unsent_at_winner(peer, &info.name).await?.deleted;
                has_asked = true;
            }
            batch.move_all(versions).await?;
            if next.is_none() {
                return Ok(());
            }
            after = next;
            self.between_pages(site).await?;
        }
    }

    async fn between_pages(&self, site: &Site) -> Result<()> {
        jobs::progress();
        self.yield_thread().await;
        self.check_unchanged(site)
    }

    /// Lists the events that the users' rules have not delivered.
    async fn list_undelivered(&self, site: &Site, feed: &BucketFeed) -> Result<()> {
        let bucket = feed.bucket().name();
        for FeedReader { reader, rules, .. } in feed.readers()? {
            let (to, mut next) = (&reader.destination, reader.next);
            let undelivered = |key: &str, event: &dyn Display, time: Timestamp| {
                json!({
                    "change": "undelivered", "bucket": bucket, "target": to.target, "key": key,
                    "event": event.to_string(), "time": time,
                })
            };
            let mut lines = Vec::new();
            for it in feed.rejected(&reader, None, usize::MAX)? {
                lines.push(undelivered(&it.key, &it.name, it.event.time));
            }
            for it in feed.failures(&reader, None, usize::MAX)? {
                lines.push(undelivered(it.key.as_str(), &it.error, site.since));
            }
            self.write_list(site, lines).await?;
            loop {
                let (events, mut lines) = (feed.events(next, PAGE)?, Vec::new());
                let Some(last) = events.last() else { break };
                next = last.number + 1;
                for event in &events {
                    if let EventSubject::Version(VersionChange { key, kind, .. }) = &event.subject
                        && *kind != EventKind::ClassChanged
                        && (rules.replication.iter().any(|it| it.covers(key))
                            || !rules.notifications.is_empty())
                    {
                        lines.push(undelivered(key.as_str(), &format!("{kind:?}"), event.time));
                    }
                }
                self.write_list(site, lines).await?;
                jobs::progress();
            }
        }
        Ok(())
    }

    /// Lists the unsent changes of ACLs, which no record shows. An ACL has no date, so only the other
    /// site's own backlog tells whether it has changed the same one.
    async fn list_acls(&self, site: &Site, reader: &FeedReader, peer: &dyn Peer) -> Result<()> {
        let (bucket, mut next) = (reader.feed.bucket(), reader.reader.next);
        let mut theirs: Option<Unsent> = None;
        loop {
            let (events, mut lines) = (reader.feed.events(next, PAGE)?, Vec::new());
            let Some(last) = events.last() else { return Ok(()) };
            next = last.number + 1;
            let mut changed = Vec::new();
            for event in &events {
                let EventSubject::Version(VersionChange {
                    kind: EventKind::AccessChanged,
                    key,
                    version,
                    ..
                }) = &event.subject
                else {
                    continue;
                };
                let Some(info) = self.engine.find_replica(bucket, key, version)? else {
                    changed.push(VersionAcl::private(key, version));
                    continue;
                };
                if theirs.is_none() {
                    theirs = Some(self.unsent_at_winner(peer, bucket.name()).await?);
                }
                changed.push(VersionAcl::of(&info));
                let mut line = Line::of(Change::Acl, bucket.name(), &info);
                line.position = Some(event.position);
                if theirs.as_ref().is_some_and(|it| it.has_same_acl(key, version.modified)) {
                    let before = winner::acl(peer, bucket.name(), key, version).await?;
                    line.acl = Some([before, info.attributes.and_then(|it| it.access)]);
                }
                lines.push(line);
            }
            self.write_list(site, lines).await?;
            self.send_acls(peer, bucket.name(), &changed).await?;
            jobs::progress();
        }
    }

    async fn keep_unsent(&self, site: &Site, info: &BucketInfo, reader: &FeedReader) -> Result<()> {
        let (promoted_at, mut batch) = (self.note(info)?.promoted_at, Batch::new(self, site, info));
        let mut after = None;
        loop {
            let keys = reader.keys(after.as_ref(), PAGE)?;
            let mut result = Ok(());
            for key in &keys {
                result = self.keep_key(info, reader, key, promoted_at, &mut batch).await;
                if result.is_err() {
                    break;
                }
            }
            // Also after an error, or the next attempt would copy these versions again.
            batch.finish().await?;
            result?;
            if keys.len() < PAGE {
                return Ok(());
            }
            after = keys.last().cloned();
            self.between_pages(site).await?;
        }
    }

    /// The other site has had what was written before `promoted_at`.
    async fn keep_key(
        &self,
        bucket: &BucketInfo,
        reader: &FeedReader,
        key: &ObjectKey,
        promoted_at: u64,
        batch: &mut Batch<'_>,
    ) -> Result<()> {
        let (state, mut unsent, mut replaces) = (reader.key(key, Scope::All)?, Vec::new(), None);
        for TrackedVersion { info, attributes, record, replaced } in state.versions {
            let Some(record) = record.filter(|it| it.remote.is_some()) else {
                if info.position.0 > promoted_at {
                    replaces = replaces.or(replaced.map(|it| it.modified));
                    unsent.push(info);
                }
                continue;
            };
            let sent = record.attributes.clone().unwrap_or_default();
            if sent == attributes || self.is_leftover(bucket, &info)? {
                continue;
            }
            let mut line = Line::of(Change::Attributes, &bucket.name, &info);
            if has_unsent_lock(&attributes, &sent, self.now()) {
                // The new primary does not know the lock, and may have deleted the version.
                line = batch.copy(&info).await?.unwrap_or(line);
                batch.held.push(info);
            }
            let (attributes, sent_attributes) = (Some(attributes), record.attributes);
            batch.lines.push(Line {
                change: Change::Attributes,
                attributes,
                sent_attributes,
                ..line
            });
        }
        for record in &state.removed {
            batch.lines.push(Line::new(Change::Deletion, &bucket.name, key, &record.version));
        }
        batch.move_versions(&unsent, replaces).await
    }
}
