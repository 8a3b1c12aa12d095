//! All requests since the process began, by operation.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError, RwLock};
use std::time::Duration;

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

/// Those of all operations, by name.
pub(crate) type Totals = BTreeMap<&'static str, Total>;

/// Counts requests.
#[derive(Debug, Default)]
pub(crate) struct Counters(RwLock<BTreeMap<&'static str, Mutex<Total>>>);

impl Counters {
    pub(crate) fn count(&self, ended: FinishedRequest) {
        let add = |total: &Mutex<Total>| {
            let mut total = total.lock().unwrap_or_else(PoisonError::into_inner);
            *total.statuses.entry(ended.status).or_default() += 1;
            total.latency.count(ended.took);
            total.took += ended.took;
            total.received += ended.received;
            total.sent += ended.sent;
        };
        if let Some(total) =
            self.0.read().unwrap_or_else(PoisonError::into_inner).get(ended.operation)
        {
            return add(total);
        }
        let mut all = self.0.write().unwrap_or_else(PoisonError::into_inner);
        add(all.entry(ended.operation).or_default());
    }

    /// What they say now.
    pub(crate) fn totals(&self) -> Totals {
        let copy =
            |total: &Mutex<Total>| total.lock().unwrap_or_else(PoisonError::into_inner).clone();
        let all = self.0.read().unwrap_or_else(PoisonError::into_inner);
        all.iter().map(|(name, total)| (*name, copy(total))).collect()
    }
}
