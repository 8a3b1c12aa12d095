//! What the tasks of all machines record, and what outlives their processes.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use coffer_storage_engine::object::{ETag, VersionId};

use super::history::{History, Outcome, Value};
use super::linearizability::first_violation;
use crate::failure::{Failure, FailureKind};
use crate::scenario::{Checked, wrong};

/// A key is left alone while this many of its writes have no outcome, because each of them doubles
/// the work of a linearizability checker.
const UNKNOWN_MAX: usize = 5;

/// Clones are the same ledger.
#[derive(Clone, Default)]
pub(super) struct Ledger(Arc<Mutex<Records>>);

#[derive(Default)]
pub(super) struct Records {
    pub(super) history: History,
    /// What a client saw last of each key that exists, for conditional puts.
    pub(super) last_seen: BTreeMap<String, Seen>,
    /// The acknowledged puts to the bucket with versioning.
    pub(super) versions: BTreeMap<Value, VersionId>,
    pub(super) last_value: Value,
    /// No request that began after this moment may fail.
    pub(super) available_since: Option<Duration>,
    /// A drive has been full, so writes may be rejected for that.
    pub(super) may_be_full: bool,
    pub(super) starts: u64,
    pub(super) events: BTreeMap<&'static str, u64>,
    pub(super) violation: Option<Failure>,
}

#[derive(Clone)]
pub(super) struct Seen {
    pub(super) value: Value,
    pub(super) etag: ETag,
}

impl Ledger {
    pub(super) fn lock(&self) -> MutexGuard<'_, Records> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Counts an event for the summary.
    pub(super) fn count(&self, event: &'static str) {
        *self.lock().events.entry(event).or_default() += 1;
    }

    /// Fails the run. The first violation is the one that is reported.
    pub(super) fn violate(&self, kind: FailureKind, text: String) {
        tracing::error!("violation: {text}");
        self.lock().violation.get_or_insert(Failure::new(kind, text));
    }
}

impl Records {
    /// The first key with this prefix that is not left alone.
    pub(super) fn usable_key(&self, prefix: &str) -> String {
        let is_usable = |key: &String| {
            let operations = self.history.get(key).into_iter().flatten();
            operations.filter(|operation| operation.outcome == Outcome::Unknown).count()
                < UNKNOWN_MAX
        };
        let mut keys = (0..=self.history.len()).map(|generation| format!("{prefix}.{generation}"));
        keys.find(is_usable).expect("one of them has no history")
    }

    pub(super) fn check_linearizability(&self) -> Checked {
        for (key, operations) in &self.history {
            if let Some(operation) = first_violation(operations) {
                let earlier = operations.iter().filter(|other| other.called <= operation.returned);
                let recent: Vec<_> =
                    earlier.rev().take(8).map(|other| format!("{other:?}")).collect();
                return wrong(format!(
                    "{key} is not linearizable: {operation:?}; latest first:\n  {}",
                    recent.join("\n  ")
                ));
            }
        }
        Ok(())
    }
}
