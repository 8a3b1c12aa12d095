//! Replication to one bucket. Events, scans and retries only name keys; [`key`] then compares each
//! with the records of what was sent.
//!
//! While the destination is down, nothing advances. A key that fails by itself is marked in the feed
//! and retried, so that it holds up no other.

mod acl;
mod content;
mod error;
mod key;
mod matching;
mod native;
mod newer;
mod plain;
mod presence;
mod remote;

use std::pin::pin;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use coffer_connectors::guarded::InvalidRoute;
use coffer_control_plane::feeds::Feeds;
use coffer_control_plane::targets::Target;
use coffer_storage_engine::backoff::Backoff;
use coffer_storage_engine::feed::{
    BucketEvent, BucketFeedError, Cause, EventKind, EventSubject, FeedRules, ReplicationRule, Scan,
    Scope,
};
use coffer_storage_engine::object::VersionId;
use coffer_types::{BucketName, ObjectKey};
use futures::future::{self, BoxFuture};
use futures::{FutureExt, StreamExt, stream};

use self::error::ReplicationError;
use self::key::Task;
use self::remote::Remote;
use super::worker::{CONCURRENCY, Worker};

const PAGE: usize = 1_000;
const WATCH_INTERVAL: Duration = Duration::from_secs(30);
const RETRIES: Backoff = Backoff::new(Duration::from_secs(1), Duration::from_mins(1));

struct Replicator<'a> {
    worker: &'a Worker,
    remote: Remote<'a>,
    failures_in_a_row: AtomicUsize,
}

/// `tests` runs beside the deliveries, once a rule is enabled and the destination has responded.
pub(super) async fn run(
    worker: &Worker,
    feeds: &Feeds,
    target: &Target,
    bucket: &BucketName,
    tests: BoxFuture<'_, ()>,
) -> Result<(), InvalidRoute> {
    let replicator = &Replicator {
        worker,
        remote: Remote::new(worker, feeds, target, bucket)?,
        failures_in_a_row: 0.into(),
    };
    // A store that was restored from a backup may have sent these without having a record.
    let old_events = worker.reader.feed.numbers().unwrap_or_default();
    let is_enabled = worker.reader.rules.replication.iter().any(|rule| rule.is_enabled);
    if is_enabled {
        replicator.connect().await;
    }
    let handle = move |event: BucketEvent| {
        let task = task_of(&worker.reader.rules, old_events.contains(&event.number), event)?;
        Some(replicator.submit(task))
    };
    let passes = async {
        // A resync waits until a rule is enabled.
        if !is_enabled {
            future::pending::<()>().await;
        }
        future::try_join4(replicator.scan(), replicator.retry(), replicator.watch(), tests.map(Ok))
            .await
    };
    future::select(pin!(worker.follow(&handle)), pin!(passes)).await;
    Ok(())
}

fn task_of(rules: &FeedRules, may_be_there: bool, event: BucketEvent) -> Option<Task> {
    use EventKind::{
        AccessChanged, ClassChanged, Created, MarkerCreated, Removed, Replicated, ReplicationFailed,
    };
    let EventSubject::Version(change) = event.subject else { return None };
    let is_local = change.cause != Cause::Replication;
    let forwards = rules.replication.iter().any(|rule| rule.options.forwards_replicas);
    let has_new_acl = change.kind == AccessChanged
        && (is_local || forwards)
        && rules.replication.iter().any(|rule| rule.options.acls);
    let scope = match change.kind {
        Created(_) | MarkerCreated if is_local => Scope::Recent,
        // A replica can arrive below newer versions.
        Created(_) | MarkerCreated if forwards => Scope::All,
        Created(_) | MarkerCreated => Scope::Replica(change.version.id),
        AccessChanged if !has_new_acl => return None,
        ClassChanged if !rules.replication.iter().any(ReplicationRule::is_for_standby) => {
            return None;
        }
        Replicated | ReplicationFailed => return None,
        Removed if change.version.id == VersionId::Null => Scope::All,
        _ => Scope::Version(change.version.id),
    };
    // A restored or imported version keeps an earlier date.
    let is_written = scope == Scope::Recent && change.version.modified == event.time;
    Some(Task {
        key: change.key,
        scope,
        written: is_written.then(|| change.version.clone()),
        removed: (is_local && change.kind == Removed).then_some(change.version),
        has_new_acl,
        may_be_there,
        scan: Scan::default(),
    })
}

impl Replicator<'_> {
    fn submit(&self, task: Task) -> BoxFuture<'_, ()> {
        self.worker.in_order(task.key.clone().as_str(), move || self.settle(task).boxed())
    }

    /// Waits until the destination responds. Returns whether it did so at once.
    async fn connect(&self) -> bool {
        let (activity, mut is_first) = (&self.worker.activity, true);
        let mut backoff = activity.backoff();
        while let Err(error) = self.remote.greet().await {
            activity.failed("Connect", "", error.to_string());
            backoff.wait(error.to_string()).await;
            is_first = false;
        }
        is_first
    }

    /// Ends when the key is replicated, or durably marked for a retry.
    async fn settle(&self, mut task: Task) {
        let Worker { reader, activity, .. } = self.worker;
        let (mut backoff, mut has_failed) = (activity.backoff(), false);
        while let Err(error) = key::replicate(&self.remote, &task).await {
            let text = error.to_string();
            activity.failed("Replicate", task.key.as_str(), text.clone());
            task.may_be_there = true;
            if self.failures_in_a_row.fetch_add(1, Ordering::Relaxed) > 4 * CONCURRENCY {
                // The destination rejects everything, as when it is full.
                backoff = backoff.longest();
            }
            // The key is at fault if it fails twice while both stores work.
            let is_own =
                !matches!(error, ReplicationError::Feed(_) | ReplicationError::Metadata(_))
                    && self.connect().await;
            if is_own
                && has_failed
                && reader.set_failure(&task.key, Some(text.clone())).await.is_ok()
            {
                return;
            }
            has_failed = is_own;
            backoff.wait(text).await;
        }
        self.failures_in_a_row.store(0, Ordering::Relaxed);
    }

    async fn settle_all(&self, keys: Vec<ObjectKey>, scan: &Scan, concurrency: usize) {
        let task = |key| Task {
            key,
            scope: Scope::All,
            removed: None,
            written: None,
            has_new_acl: false,
            may_be_there: true,
            scan: scan.clone(),
        };
        stream::iter(keys).for_each_concurrent(concurrency, |key| self.submit(task(key))).await;
    }

    async fn scan(&self) -> Result<(), BucketFeedError> {
        let reader = &self.worker.reader;
        let mut next = reader.reader.scan.clone();
        while let Some(scan) = next {
            let keys = reader.keys(scan.after.as_ref(), PAGE)?;
            next = (keys.len() == PAGE).then(|| Scan {
                after: keys.last().cloned(),
                keys: scan.keys + PAGE as u64,
                ..scan
            });
            self.settle_all(keys, &scan, self.worker.lane.keys_at_once).await;
            if next.is_none() {
                self.revisit_left_out().await?;
            }
            reader.set_scan(next.clone()).await?;
        }
        self.remote.is_scanning.store(false, Ordering::Relaxed);
        Ok(())
    }

    /// A scan finds no key whose last replica was removed, and the event of that may have been lost.
    async fn revisit_left_out(&self) -> Result<(), BucketFeedError> {
        let (reader, mut after) = (&self.worker.reader, None);
        loop {
            let mut keys = reader.feed.left_out(&reader.reader, after.as_ref(), PAGE)?;
            let Some(last) = keys.last().cloned() else { return Ok(()) };
            keys.retain(|key| reader.key(key, Scope::All).is_ok_and(|it| it.versions.is_empty()));
            self.settle_all(keys, &Scan::default(), self.worker.lane.keys_at_once).await;
            after = Some(last);
        }
    }

    /// Notices an outage, or another bucket under the same name, while nothing is sent.
    async fn watch(&self) -> Result<(), BucketFeedError> {
        loop {
            self.worker.sleep(WATCH_INTERVAL).await;
            self.connect().await;
        }
    }

    async fn retry(&self) -> Result<(), BucketFeedError> {
        let (reader, mut retries, mut after) = (&self.worker.reader, RETRIES, None);
        loop {
            let failures = reader.feed.failures(&reader.reader, after.as_ref(), PAGE)?;
            let keys: Vec<_> = failures.into_iter().map(|failure| failure.key).collect();
            if keys.is_empty() {
                if after.is_none() {
                    retries.reset();
                }
                self.worker.sleep(retries.next_pause()).await;
            }
            after = keys.last().cloned();
            self.settle_all(keys, &Scan::default(), CONCURRENCY / 2).await;
        }
    }
}
