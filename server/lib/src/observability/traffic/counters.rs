//! All requests since the process began, by operation.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError, RwLock};
use std::time::Duration;

use super::buckets::BucketTotals;
use super::latency::Latency;

/// A request that is over.
#[derive(Clone, Copy, Debug)]
pub(crate) struct FinishedRequest {
    pub(crate) operation: &'static str,
    pub(crate) status: u16,
    pub(crate) took: Duration,
    /// Bytes of its body.
    pub(crate) received: u64,
    /// Bytes of the body of its response.
    pub(crate) sent: u64,
}

/// The requests of one operation.
#[derive(Clone, Debug, Default)]
pub(crate) struct Total {
    pub(crate) statuses: BTreeMap<u16, u64>,
    pub(crate) latency: Latency,
    pub(crate) took: Duration,
    pub(crate) received: u64,
    pub(crate) sent: u64,
}

impl Total {
    fn count(&mut self, request: FinishedRequest) {
        *self.statuses.entry(request.status).or_default() += 1;
        self.latency.count(request.took);
        self.took += request.took;
        self.received += request.received;
        self.sent += request.sent;
    }

    pub(super) fn add(&mut self, other: &Self) {
        for (status, count) in &other.statuses {
            *self.statuses.entry(*status).or_default() += count;
        }
        self.latency.add_between(&Latency::default(), &other.latency);
        self.took += other.took;
        self.received += other.received;
        self.sent += other.sent;
    }
}

/// Those of all operations, by name.
pub(crate) type Totals = BTreeMap<&'static str, Total>;

/// Counts requests.
#[derive(Debug, Default)]
pub(crate) struct Counters {
    operations: RwLock<BTreeMap<&'static str, Mutex<Total>>>,
    buckets: Mutex<BucketTotals>,
}

impl Counters {
    pub(crate) fn count(&self, ended: FinishedRequest) {
        let add = |total: &Mutex<Total>| {
            total.lock().unwrap_or_else(PoisonError::into_inner).count(ended);
        };
        if let Some(total) =
            self.operations.read().unwrap_or_else(PoisonError::into_inner).get(ended.operation)
        {
            return add(total);
        }
        let mut all = self.operations.write().unwrap_or_else(PoisonError::into_inner);
        add(all.entry(ended.operation).or_default());
    }

    pub(crate) fn count_in_bucket(&self, bucket: &str, request: FinishedRequest) {
        let mut buckets = self.buckets.lock().unwrap_or_else(PoisonError::into_inner);
        buckets.update(bucket, |total| total.count(request));
    }

    /// The requests by bucket since the last call.
    pub(crate) fn take_buckets(&self) -> BucketTotals {
        std::mem::take(&mut self.buckets.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// What they say now.
    pub(crate) fn totals(&self) -> Totals {
        let copy =
            |total: &Mutex<Total>| total.lock().unwrap_or_else(PoisonError::into_inner).clone();
        let all = self.operations.read().unwrap_or_else(PoisonError::into_inner);
        all.iter().map(|(name, total)| (*name, copy(total))).collect()
    }
}
