//! The health of targets: the log of their tests, imports, backups and alerts, joined with the
//! current state of the destinations that send to them.

use std::collections::BTreeMap;
use std::time::Duration;

use coffer_control_plane::targets::{StoredTarget, Target};
use coffer_mgmt_api::{DeliveryState, DeliveryStatus, HealthOfTarget, TargetTest};
use coffer_storage_engine::feed::FeedReader;
use coffer_storage_engine::ports::World;
use coffer_storage_engine::tier::TierStatus;
use coffer_types::{TargetName, Timestamp};
use futures::future::BoxFuture;

use super::log::{Failure, Outcomes, TargetLog};
use crate::probe::{self, ProbeError};
use crate::{Deliveries, Imports};

/// For a test that the user has asked for.
pub const TEST_TIMEOUT: Duration = Duration::from_secs(15);
/// For the test that follows a save, whose response waits for it.
pub const SAVE_TEST_TIMEOUT: Duration = Duration::from_secs(5);

const NO_LISTING: &str = "its key may not list buckets, which replication does not need";

/// A target whose last test or use failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FailingTarget {
    /// Its name.
    pub name: TargetName,
    /// When the failures began.
    pub since: Timestamp,
    /// The last error. It can quote the target's response.
    pub error: String,
}

/// Tests targets, and knows which of them work. Only the leader's is complete. Cheap to clone.
#[derive(Clone)]
pub struct TargetHealth {
    log: TargetLog,
    deliveries: Deliveries,
    world: World,
}

impl TargetHealth {
    /// A view of the state that these two keep.
    pub fn new(imports: &Imports, deliveries: &Deliveries) -> Self {
        let (log, world) = (imports.target_log().clone(), imports.world().clone());
        Self { log, deliveries: deliveries.clone(), world }
    }

    /// The targets whose last test or use failed, by name. A failed delivery is not among those
    /// uses, because its destination reports it, and its cause may be the rule.
    pub fn failing(&self, destinations: &[DeliveryStatus]) -> Vec<FailingTarget> {
        self.remember(destinations);
        let failing = self.log.all().into_iter().filter_map(|(name, outcomes)| {
            outcomes.failure.map(|Failure { since, error, .. }| FailingTarget {
                name,
                since,
                error,
            })
        });
        failing.collect()
    }

    /// The health of each target that has been used, given the destinations of all buckets.
    pub fn all(&self, destinations: &[DeliveryStatus]) -> BTreeMap<TargetName, HealthOfTarget> {
        let shown = |Outcomes { last_success, failure, .. }| {
            let state = match (&failure, last_success) {
                (Some(_), _) => HealthOfTarget::FAILING,
                (None, Some(_)) => HealthOfTarget::WORKING,
                (None, None) => HealthOfTarget::UNUSED,
            };
            let (failing_since, error) = failure.map(|it| (it.since, it.error)).unzip();
            HealthOfTarget {
                state: state.to_owned(),
                failing_since,
                error,
                last_success_at: last_success,
            }
        };
        self.outcomes(destinations).into_iter().map(|(name, it)| (name, shown(it))).collect()
    }

    /// Keeps what the deliveries have shown about their targets. Call it before rules are removed.
    pub fn remember(&self, destinations: &[DeliveryStatus]) {
        for status in destinations {
            if let Some(time) = status.last_success_at {
                self.log.delivered(&status.target, time);
            }
        }
    }

    /// Since when each unavailable one among all tiers has been so, by name. The engine does not
    /// date outages, so call this regularly.
    pub fn tier_outages(&self, tiers: &[TierStatus]) -> BTreeMap<String, Timestamp> {
        self.log.tier_outages(tiers)
    }

    /// Records a use of a target with these settings, and its error if it failed.
    pub fn record(&self, name: &TargetName, target: &Target, error: Option<String>) {
        self.log.record(name, target, error);
    }

    /// Tests a target, and records the result.
    pub fn test<'a>(
        &'a self,
        name: &'a TargetName,
        target: &'a Target,
        timeout: Duration,
    ) -> BoxFuture<'a, TargetTest> {
        Box::pin(async move {
            let test = match probe::target(target, &self.world, timeout).await {
                Ok(test) => test,
                Err(error) if is_listing_denied(target, &error) && self.has_rules(name) => {
                    TargetTest { response: Some(NO_LISTING.to_owned()), ..TargetTest::default() }
                }
                Err(error) => {
                    TargetTest { error: Some(error.to_string()), ..TargetTest::default() }
                }
            };
            self.log.record(name, target, test.error.clone());
            if test.error.is_none() {
                self.deliveries.target_has_passed(name);
            }
            test
        })
    }

    /// Tests the rules of one destination, and records the result for [`Deliveries::last_test`].
    pub fn test_rules<'a>(
        &'a self,
        reader: &'a FeedReader,
        StoredTarget { name, target, .. }: &'a StoredTarget,
        timeout: Duration,
    ) -> BoxFuture<'a, ()> {
        Box::pin(async move {
            if reader.reader.destination.bucket.is_none() {
                let test = self.test(name, target, timeout).await;
                self.deliveries.record_test_event(reader, target, test);
            } else if self.deliveries.test_replication(reader, target, timeout).await {
                // A failure may concern only one bucket, so its destination reports it.
                self.log.record(name, target, None);
            }
        })
    }

    fn has_rules(&self, name: &TargetName) -> bool {
        self.deliveries.all().is_ok_and(|all| all.iter().any(|it| it.target == *name))
    }

    fn outcomes(&self, destinations: &[DeliveryStatus]) -> BTreeMap<TargetName, Outcomes> {
        self.remember(destinations);
        let (mut all, now) = (self.log.all(), self.world.clock.wall());
        for status in destinations {
            let outcomes = all.entry(status.target.clone()).or_default();
            let success = status.last_success_at.filter(|time| *time >= outcomes.saved_at);
            outcomes.last_success = outcomes.last_success.max(success);
            if let Some(error) = error_of_target(status) {
                let own = status.failing.map_or(now, |it| it.since).max(outcomes.saved_at);
                let since = outcomes.failure.as_ref().map_or(own, |it| it.since.min(own));
                outcomes.failure = Some(Failure { since, last: now, error });
            }
        }
        all
    }
}

/// Whether an S3 store has accepted the key, and denied only the list of all buckets.
fn is_listing_denied(target: &Target, error: &ProbeError) -> bool {
    let ProbeError::S3(error) = error else { return false };
    target.s3().is_some_and(|it| it.bucket.is_none())
        && error.rejection().is_some_and(|it| it.code == "AccessDenied")
}

/// Events that were set aside, and keys that fail while others are replicated, are no fault of the target.
fn error_of_target(status: &DeliveryStatus) -> Option<String> {
    let has_only_failed = status.failing.is_some_and(|it| status.last_success_at < Some(it.since));
    let is_failing = status.state == DeliveryState::Failing && !status.is_incomplete();
    if !is_failing || (status.failed > 0 && !has_only_failed) {
        return None;
    }
    if status.rejected > 0 && status.error.is_none() {
        return None;
    }
    let rejected = || format!("the last keys of bucket {} were not replicated", status.bucket);
    Some(status.error.clone().unwrap_or_else(rejected))
}
