//! The background job that carries out lifecycle rules.
//!
//! Buckets take steps in turn, so that a large one delays no other. When none has anything due, the
//! job sleeps; in a store without rules, until rules are set. Everything that remains to be done is
//! in the index, so the job can be interrupted anywhere.

use std::collections::{BTreeMap, BTreeSet};
use std::pin::pin;
use std::time::Duration;

use coffer_types::{BucketId, GroupId};

use super::ProtectedPrefixes;
use super::step::{Memory, RuledBucket, step};
use crate::jobs::{JobSpec, Step};
use crate::metadata::MetadataError;
use crate::metadata::bucket_feed::awaits_review;
use crate::metadata::command::Command;
use crate::metadata::command::LifecycleCommand;
use crate::metadata::lifecycle::{buckets_with_rules, purges};
use crate::metadata::query;
use crate::metadata::rows::{NameRow, Row};
use crate::store::{Store, is_leader_change};

/// The longest sleep while a bucket has rules. After it the job notices a clock that has jumped, and
/// keys that a change has made due at once.
const SLEEP_MAX: Duration = Duration::from_mins(1);
/// Steps of each bucket after which the job looks for other buckets with rules.
const ROUNDS: usize = 32;

/// Starts the job, once. It runs only on the leader, and not on drives that are read-only.
pub(crate) fn start(store: &Store, protected: ProtectedPrefixes) {
    if store.lifecycle().protected.set(protected).is_ok() && !store.drives().set().is_read_only() {
        let body = |store| Job { store, memories: BTreeMap::new(), failure: None }.run();
        store.spawn_job(JobSpec::leader("lifecycle").paused_after_restore(), body);
    }
}

struct Job {
    store: Store,
    memories: BTreeMap<BucketId, Memory>,
    /// The last error of the current turn.
    failure: Option<MetadataError>,
}

impl Job {
    async fn run(mut self) {
        while !self.store.is_closing() {
            let step = Step::begin();
            let sleep = self.turn().await.unwrap_or_else(|error| {
                self.report(error);
                Some(SLEEP_MAX)
            });
            match self.failure.take() {
                Some(error) => step.fail_unless_transient(error.kind(), &error),
                None => step.succeed(),
            }
            let changed = pin!(self.store.lifecycle().changed.notified());
            match sleep {
                Some(Duration::ZERO) => {}
                Some(sleep) => {
                    futures::future::select(changed, self.store.world().runtime.sleep(sleep)).await;
                }
                None => changed.await,
            }
        }
    }

    /// Works for a while. Returns how long to sleep; `None` if no bucket has rules.
    async fn turn(&mut self) -> Result<Option<Duration>, MetadataError> {
        // A standby follows the primary's expirations, also during a rehearsal, and takes over as soon
        // as it is promoted.
        if self.store.has_fence()? {
            self.memories.clear();
            return Ok(Some(self.store.limits().look_every));
        }
        let clock = self.store.world().clock.clone();
        let (mut ids, mut has_rules) = (BTreeSet::new(), false);
        for group in self.store.data_groups() {
            let view = self.store.view(group);
            for id in buckets_with_rules(&view)? {
                has_rules = true;
                // What expires in a restored bucket could hide the newer versions that are yet to be fetched.
                if !awaits_review(&view, id)? {
                    ids.insert(id);
                }
            }
        }
        self.memories.retain(|id, _| ids.contains(id));
        let mut busy = named(&self.store, &ids)?;
        let mut wake = clock.monotonic() + SLEEP_MAX;
        for _ in 0..ROUNDS {
            let mut still_busy = Vec::new();
            for bucket in busy {
                match self.step(&bucket).await {
                    Duration::ZERO => still_busy.push(bucket),
                    wait => wake = wake.min(clock.monotonic().saturating_add(wait)),
                }
            }
            busy = still_busy;
        }
        if self.purge().await? || !busy.is_empty() {
            return Ok(Some(Duration::ZERO));
        }
        // Rules that are set through another node do not wake the job.
        let must_wake = has_rules || self.store.cluster().is_some();
        Ok(must_wake.then(|| wake.saturating_sub(clock.monotonic())))
    }

    /// A bucket that fails does not hold up the others.
    async fn step(&mut self, bucket: &RuledBucket) -> Duration {
        let memory = self.memories.entry(bucket.id).or_default();
        match step(&self.store, bucket, memory).await {
            Ok(wait) => wait,
            Err(error) => {
                self.memories.remove(&bucket.id);
                self.report(error);
                SLEEP_MAX
            }
        }
    }

    /// Removes some obsolete hints. Returns whether there were any.
    async fn purge(&self) -> Result<bool, MetadataError> {
        let (store, mut found) = (&self.store, false);
        let has_obsolete =
            |group| purges(&store.view(group)).next().transpose().map(|it| it.is_some());
        for group in store.data_groups() {
            for _ in 0..ROUNDS {
                if !has_obsolete(group)? {
                    break;
                }
                let purge = LifecycleCommand::Purge { limit: store.limits().sweep_rows };
                store.propose(group, Command::Lifecycle(purge)).await?;
                found = true;
            }
        }
        Ok(found)
    }

    fn report(&mut self, error: MetadataError) {
        if matches!(error, MetadataError::Fenced(_) | MetadataError::Switching(_)) {
            return;
        }
        if !self.store.is_closing() && !is_leader_change(&self.store, &error) {
            self.store.lifecycle().counters().failures += 1;
            tracing::warn!(%error, "lifecycle rules could not be applied; this will be retried");
        }
        self.failure = Some(error);
    }
}

/// These buckets with their names. One that has lost its name is left alone, because it is unknown
/// which of its keys are protected.
fn named(store: &Store, ids: &BTreeSet<BucketId>) -> Result<Vec<RuledBucket>, MetadataError> {
    let mut buckets = Vec::new();
    let view = store.view(GroupId::SYSTEM);
    let mut names = query::with_prefix(&view, NameRow::TABLE, &[]);
    while buckets.len() < ids.len()
        && let Some((key, row)) = query::next_row::<NameRow>(&mut names)?
    {
        if ids.contains(&row.bucket) {
            let (group, name) = (row.group()?, query::bucket_name(&key)?);
            buckets.push(RuledBucket { id: row.bucket, group, name, owner: row.owner });
        }
    }
    Ok(buckets)
}
