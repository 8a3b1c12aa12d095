//! Where a cluster member keeps its vote and the entries that are being ordered. The engine does not
//! interpret either.
//!
//! Each metadata drive has a copy, `consensus.redb`. Unlike an index it cannot be rebuilt from
//! anything local, so a write counts only on a quorum of the drives: every later start then finds it.

mod copy;
mod file;
mod format;
mod journal;
mod mirrored;
#[cfg(test)]
mod tests;

use std::sync::{Arc, Mutex, Weak};

pub use mirrored::ConsensusLog;

use crate::drive::pool::SegmentPool;
use crate::sync::lock;

/// One atomic change of the log.
#[derive(Clone, Debug)]
pub struct LogWrite {
    /// Replaces the caller's state.
    pub state: Vec<u8>,
    /// Entries before this index are removed. At least 1.
    pub keep_from: u64,
    /// Entries from this index on are replaced by `entries`. Those in between must exist.
    pub append_at: u64,
    /// The new entries.
    pub entries: Arc<[Vec<u8>]>,
}

/// Why the consensus log cannot be used.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ConsensusLogError {
    /// Too many drives are full or have failed. Nothing is lost, and the call may be repeated.
    #[error("the consensus log cannot be written: {0}")]
    Unavailable(String),
    /// Acknowledged writes may be lost.
    #[error("the consensus log is damaged: {0}")]
    Damaged(String),
    /// It has a format that this version cannot read.
    #[error("the consensus log has format {0}; start the newer version of Coffer that wrote it")]
    UnknownVersion(u8),
}

/// The drives that have an up-to-date copy. Changes of the drive membership wait for these.
#[derive(Clone, Debug, Default)]
pub(crate) struct CopyLocations(Arc<Mutex<Vec<Weak<SegmentPool>>>>);

impl CopyLocations {
    /// Whether each of these drives has a copy.
    pub(crate) fn cover(&self, pools: &[Arc<SegmentPool>]) -> bool {
        let copies = lock(&self.0);
        pools.iter().all(|pool| copies.iter().any(|copy| copy.as_ptr() == Arc::as_ptr(pool)))
    }

    fn set<'a>(&self, pools: impl Iterator<Item = &'a Arc<SegmentPool>>) {
        *lock(&self.0) = pools.map(Arc::downgrade).collect();
    }
}
