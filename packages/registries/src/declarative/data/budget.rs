//! Counts the storage operations of one request.

use std::sync::atomic::{AtomicU64, Ordering};

use crate::failure::{Failure, Kind};

/// The most rows that the queries of one request may skip because the caller may not see them.
/// They are counted separately, so that narrow permissions do not use up the schema's limit.
const SKIPPED_MAX: u64 = 100_000;

/// The storage operations that a request may still make.
pub(crate) struct IoBudget {
    limit: u64,
    spent: AtomicU64,
    skipped: AtomicU64,
}

impl IoBudget {
    pub(crate) fn new(limit: u64) -> Self {
        Self { limit, spent: AtomicU64::new(0), skipped: AtomicU64::new(0) }
    }

    pub(crate) fn spend(&self, operations: u64) -> Result<(), Failure> {
        if self.spent.fetch_add(operations, Ordering::Relaxed) + operations <= self.limit {
            return Ok(());
        }
        Err(exceeded(format!(
            "the request needs more than {} storage operations (max_io_ops_per_request): ask for \
             fewer rows, or shorten the pipeline",
            self.limit
        )))
    }

    pub(crate) fn spent(&self) -> u64 {
        self.spent.load(Ordering::Relaxed)
    }

    /// Returns to an earlier count, so that losing a race does not use up the limit.
    pub(crate) fn rewind(&self, spent: u64) {
        self.spent.store(spent, Ordering::Relaxed);
    }

    pub(super) fn skip_row(&self) -> Result<(), Failure> {
        if self.skipped.fetch_add(1, Ordering::Relaxed) < SKIPPED_MAX {
            return Ok(());
        }
        Err(exceeded(format!(
            "the query skipped {SKIPPED_MAX} rows that this caller may not read: use a route that \
             names the package"
        )))
    }
}

fn exceeded(message: String) -> Failure {
    Failure::new(Kind::Unprocessable, message).coded("LIMIT_EXCEEDED")
}
