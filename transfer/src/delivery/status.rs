//! The state of destinations. Every node knows the backlog; only the leader knows the last attempts.

use coffer_mgmt_api::{DeliveryState, DeliveryStatus, ReplicationFailure};
use coffer_storage_engine::feed::BucketFeed;
use coffer_storage_engine::metadata::MetadataError;

use super::{Deliveries, ReaderId};
use crate::sync::lock;

const FAILURES_SHOWN: usize = 100;

impl Deliveries {
    /// The destinations of all buckets, without the keys of objects.
    pub fn all(&self) -> Result<Vec<DeliveryStatus>, MetadataError> {
        let mut all = Vec::new();
        for feed in self.feeds.all()? {
            all.extend(self.of(&feed, false)?);
        }
        all.sort_by(|a, b| a.bucket.cmp(&b.bucket));
        Ok(all)
    }

    /// The destinations of one bucket.
    pub fn of(
        &self,
        feed: &BucketFeed,
        shows_keys: bool,
    ) -> Result<Vec<DeliveryStatus>, MetadataError> {
        let rules = feed.state()?.map(|state| state.rules).unwrap_or_default();
        let mut all = Vec::new();
        for (reader, backlog) in feed.backlogs()? {
            let activity = lock(&self.activities).get(&ReaderId::of(feed, &reader)).cloned();
            let recent = activity.as_ref().map(|activity| lock(&activity.recent));
            let error = recent.as_ref().and_then(|recent| recent.error.clone());
            let own = rules.of(&reader.destination);
            let state = if own.notifications.is_empty()
                && own.replication.iter().all(|rule| !rule.is_enabled)
            {
                DeliveryState::Paused
            } else if error.is_some() || reader.failed > 0 {
                DeliveryState::Failing
            } else if reader.scan.is_some() {
                DeliveryState::Scanning
            } else if backlog.events > 0 {
                DeliveryState::Sending
            } else {
                DeliveryState::Current
            };
            let failures = feed
                .failures(&reader, None, if shows_keys { FAILURES_SHOWN } else { 0 })?
                .into_iter();
            all.push(DeliveryStatus {
                bucket: feed.bucket().name().clone(),
                bucket_deleted: feed.is_orphaned()?,
                target: reader.destination.target,
                to_bucket: reader.destination.bucket,
                state,
                backlog: backlog.events,
                backlog_limit: backlog.limit,
                lag_seconds: backlog
                    .oldest
                    .map_or(0, |time| self.world.clock.wall().since(time).as_secs()),
                lost: backlog.lost,
                failed: reader.failed,
                scanned_keys: reader.scan.map(|scan| scan.keys),
                error,
                retry_at: recent.as_ref().and_then(|recent| recent.retry_at),
                replay_from: feed.events(feed.numbers()?.start, 1)?.first().map(|event| event.time),
                failures: failures
                    .map(|it| ReplicationFailure {
                        key: it.key.as_str().to_owned(),
                        error: it.error,
                    })
                    .collect(),
                recent: recent
                    .iter()
                    .filter(|_| shows_keys)
                    .flat_map(|recent| recent.attempts.clone())
                    .collect(),
            });
        }
        Ok(all)
    }
}
