//! What all workers with one target share, so that more buckets do not mean more load on it.

use std::sync::Arc;

use coffer_connectors::limiter::Limiter;
use coffer_control_plane::targets::Target;
use coffer_types::TargetName;
use tokio::sync::Semaphore;

use super::Deliveries;
use super::worker::CONCURRENCY;
use crate::sync::lock;
use crate::targets;

/// A webhook may handle one request at a time. S3 stores never do, and begin at their maximum.
const FIRST_EVENTS_AT_ONCE: u32 = 4;
const LARGE_AT_ONCE_MIN: usize = 8;

pub(super) struct Lane {
    target: Option<Target>,
    pub(super) limiter: Arc<Limiter>,
    /// Large versions take turns, which bounds their buffers and leaves requests for small ones.
    pub(super) large: Arc<Semaphore>,
    /// How many keys each worker has in progress.
    pub(super) keys_at_once: usize,
}

impl Lane {
    fn new(target: Option<&Target>) -> Self {
        let max = target.map_or(1, targets::requests_max);
        let is_store = target.and_then(Target::s3).is_some();
        let bytes_per_second = target.and_then(|it| it.limits.bytes_per_second);
        let initial = if is_store { max } else { FIRST_EVENTS_AT_ONCE };
        Self {
            target: target.cloned(),
            limiter: Arc::new(Limiter::new(initial, max, bytes_per_second)),
            large: Arc::new(Semaphore::new(large_at_once(max as usize))),
            keys_at_once: CONCURRENCY.max(max as usize),
        }
    }
}

/// One request stays free for small versions, unless there is only one.
fn large_at_once(max: usize) -> usize {
    LARGE_AT_ONCE_MIN.max(max / 4).min(max.saturating_sub(1)).max(1)
}

impl Deliveries {
    /// The lane of a target, which may be unreadable. New settings get a new one.
    pub(super) fn lane(&self, name: &TargetName, target: Option<&Target>) -> Arc<Lane> {
        let mut lanes = lock(&self.lanes);
        if let Some(lane) = lanes.get(name).filter(|it| it.target.as_ref() == target) {
            return Arc::clone(lane);
        }
        let lane = Arc::new(Lane::new(target));
        lanes.insert(name.clone(), Arc::clone(&lane));
        lane
    }

    /// How many requests a target is sent at once now, if this node sends to it.
    pub(super) fn concurrency(&self, name: &TargetName) -> Option<u32> {
        lock(&self.lanes).get(name).map(|lane| lane.limiter.limit())
    }
}
