//! Notifications and replication. The leader runs one worker for each reader of a bucket's feed, so
//! that no destination delays another. All progress is in the feed: a worker can be dropped at any
//! moment, and its successor repeats what was not stored.

mod activity;
mod finished;
mod lane;
mod notify;
mod rejection;
mod replicate;
mod rule_test;
mod skip;
mod status;
mod turns;
mod worker;

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use coffer_control_plane::feeds::Feeds;
use coffer_control_plane::targets::{Target, TargetError};
use coffer_storage_engine::feed::{BucketFeed, BucketFeedError, FeedReader, Reader};
use coffer_storage_engine::jobs::{self, JobSpec, Step};
use coffer_storage_engine::ports::World;
use coffer_storage_engine::replica::LeaderTerm;
use coffer_types::{BucketId, TargetName};
use futures::future::{self, BoxFuture, FutureExt};
use tokio::sync::oneshot;

use self::activity::Activity;
pub use self::activity::DeliveryStats;
use self::lane::Lane;
use self::rule_test::RuleTests;
pub use self::skip::StuckEvent;
use self::worker::Worker;
use crate::SiteService;
use crate::sync::lock;

/// How often rules and targets are compared with the running workers.
const INTERVAL: Duration = Duration::from_millis(250);

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct ReaderId(Option<BucketId>, u64);

impl ReaderId {
    fn of(feed: &BucketFeed, reader: &Reader) -> Self {
        Self(feed.bucket().id(), reader.id)
    }
}

/// A worker, which stops when this is dropped.
struct Running {
    generation: u64,
    target: Result<Target, String>,
    stop: oneshot::Sender<()>,
}

/// Forgets the tests when its leader steps down, since another may see them fail or pass.
struct Term<'a>(&'a Mutex<RuleTests>);

impl Drop for Term<'_> {
    fn drop(&mut self) {
        *lock(self.0) = RuleTests::default();
    }
}

/// The deliveries of a store. Cheap to clone.
#[derive(Clone)]
pub struct Deliveries {
    feeds: Feeds,
    sites: SiteService,
    world: World,
    region: Arc<str>,
    activities: Arc<Mutex<BTreeMap<ReaderId, Arc<Activity>>>>,
    lanes: Arc<Mutex<BTreeMap<TargetName, Arc<Lane>>>>,
    stats: Arc<Mutex<DeliveryStats>>,
    tests: Arc<Mutex<RuleTests>>,
}

impl Deliveries {
    /// Sends nothing before [`Self::run`].
    pub fn new(feeds: Feeds, sites: SiteService, world: World, region: &str) -> Self {
        Self {
            feeds,
            sites,
            world,
            region: region.into(),
            activities: Arc::default(),
            lanes: Arc::default(),
            stats: Arc::default(),
            tests: Arc::default(),
        }
    }

    /// Delivers until the future is dropped. Call it in a job of the leader.
    pub fn run(&self) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            let (_term, mut running, mut is_first) = (Term(&self.tests), BTreeMap::new(), true);
            self.forget_finished();
            loop {
                let step = Step::begin();
                match self.reconcile(&mut running, &mut is_first).await {
                    Ok(()) => step.succeed(),
                    Err(error) => {
                        tracing::debug!(%error, "cannot update the deliveries");
                        match &error {
                            BucketFeedError::Metadata(cause) => {
                                step.fail_unless_transient(cause.kind(), cause);
                            }
                            // The rules have changed meanwhile.
                            BucketFeedError::Stale => step.postpone(),
                        }
                    }
                }
                self.world.runtime.sleep(INTERVAL).await;
            }
        })
    }

    /// Totals of this node since it started.
    pub fn stats(&self) -> DeliveryStats {
        *lock(&self.stats)
    }

    fn activity(&self, id: ReaderId) -> Option<Arc<Activity>> {
        lock(&self.activities).get(&id).cloned()
    }

    async fn reconcile(
        &self,
        running: &mut BTreeMap<ReaderId, Running>,
        is_first: &mut bool,
    ) -> Result<(), BucketFeedError> {
        // A rule that is saved and tested during this round may be missing from `readers`.
        let (tested, mut readers) = (lock(&self.tests).tested(), BTreeMap::new());
        for feed in self.feeds.all()? {
            readers.extend(
                feed.readers()?.into_iter().map(|it| (ReaderId::of(&feed, &it.reader), it)),
            );
        }
        running.retain(|id, _| readers.contains_key(id));
        lock(&self.activities).retain(|id, _| readers.contains_key(id));
        for id in tested.into_iter().filter(|id| !readers.contains_key(id)) {
            lock(&self.tests).forget(id);
        }
        if std::mem::take(is_first) {
            lock(&self.tests).inherited = readers.keys().copied().collect();
        }
        let to_standby = readers.iter().filter(|(_, it)| it.reader.destination.is_standby());
        let mut activities =
            to_standby.filter_map(|(id, _)| lock(&self.activities).get(id).cloned());
        self.sites.note_delivery(activities.find_map(|it| lock(&it.recent).error.clone()));
        // Reading a target decrypts it, and many buckets can have the same one.
        let (mut targets, is_superseded) = (BTreeMap::new(), self.sites.is_superseded());
        for (id, reader) in readers {
            let name = reader.reader.destination.target.clone();
            let target = &*targets.entry(name).or_insert_with(|| self.feeds.target(&reader));
            if matches!(target, Err(TargetError::NotFound(_))) && reader.feed.is_orphaned()? {
                abandon(&reader).await?;
                continue;
            }
            let mut target = target.as_ref().cloned().map_err(ToString::to_string);
            if reader.reader.destination.is_standby() && !self.sites.is_followed() {
                target = Err("the other site does not receive".to_owned());
            } else if is_superseded {
                target = Err("this site is no longer the primary".to_owned());
            }
            match running.get(&id) {
                None => _ = running.insert(id, self.start(id, reader, target)),
                Some(it)
                    if it.generation == reader.reader.generation
                        && it.target == target
                        && !it.stop.is_closed() => {}
                // Its successor starts one interval later, when its last requests have ended.
                Some(_) => _ = running.remove(&id),
            }
        }
        lock(&self.lanes).retain(|name, _| targets.contains_key(name));
        Ok(())
    }

    fn start(&self, id: ReaderId, reader: FeedReader, target: Result<Target, String>) -> Running {
        let new = || Arc::new(Activity::new(&reader, self));
        let activity = Arc::clone(lock(&self.activities).entry(id).or_insert_with(new));
        let (stop, stopped) = oneshot::channel();
        let running =
            Running { generation: reader.reader.generation, target: target.clone(), stop };
        let (spec, deliveries) = (job_spec(&reader), self.clone());
        let work = jobs::nested(spec, move || {
            deliver(deliveries.clone(), reader.clone(), target.clone(), Arc::clone(&activity))
        });
        let task = async move { drop(future::select(stopped, work).await) };
        self.world.runtime.spawn("delivery", Box::pin(LeaderTerm::inherit(task)));
        running
    }
}

fn job_spec(reader: &FeedReader) -> JobSpec {
    let (bucket, to) = (reader.feed.bucket().name(), &reader.reader.destination);
    let spec = match &to.bucket {
        Some(other) => {
            JobSpec::leader("replication").instance(format!("{bucket} to {}/{other}", to.target))
        }
        None => JobSpec::leader("notifications").instance(format!("{bucket} to {}", to.target)),
    };
    spec.event_driven()
}

/// Sends to one destination. It returns when the worker has to be replaced.
async fn deliver(
    deliveries: Deliveries,
    reader: FeedReader,
    target: Result<Target, String>,
    activity: Arc<Activity>,
) {
    // A restore disables the rules of replication instead, because each needs a review.
    if reader.reader.destination.bucket.is_none() {
        reader.feed.until_resumed().await;
    }
    // After a panic, the stored position is ahead of the one that the job began with.
    let is_same = |now: &FeedReader| {
        now.reader.id == reader.reader.id && now.reader.generation == reader.reader.generation
    };
    let Some(reader) = reader.feed.readers().into_iter().flatten().find(is_same) else { return };
    let lane = deliveries.lane(&reader.reader.destination.target, target.as_ref().ok());
    let sites = reader.reader.destination.is_standby().then(|| deliveries.sites.clone());
    let worker = Worker::new(reader, activity, lane, sites);
    let ended = match (target, &worker.reader.reader.destination.bucket) {
        (Ok(target), None) => notify::run(&worker, &deliveries.feeds, &target, &deliveries.region)
            .await
            .map_err(|error| error.to_string()),
        (Ok(target), Some(bucket)) => {
            let tests = deliveries.retest(&worker.reader, &target).boxed();
            replicate::run(&worker, &deliveries.feeds, &target, bucket, tests)
                .await
                .map_err(|error| error.to_string())
        }
        (Err(error), _) => Err(error),
    };
    if let Err(error) = ended {
        worker.activity.backoff().longest().wait(error).await;
    }
}

/// Gives up a backlog whose bucket and target were both deleted.
async fn abandon(reader: &FeedReader) -> Result<(), BucketFeedError> {
    let (Some(mut state), target) = (reader.feed.state()?, &reader.reader.destination.target)
    else {
        return Ok(());
    };
    state.rules.notifications.retain(|rule| rule.target != *target);
    state.rules.replication.retain(|rule| rule.target != *target);
    reader.feed.configure(state.revision, state.rules).await?;
    tracing::info!(bucket = %state.name, to = %target, "dropped the backlog of a deleted bucket for a deleted target");
    Ok(())
}
