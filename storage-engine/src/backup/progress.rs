//! How far a backup, a verification or a restore has come.

use std::sync::{Mutex, MutexGuard, PoisonError};

/// What is being done.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Stage {
    /// A backup waits until the indexes have been verified after the start.
    Waiting,
    /// The target is looked at.
    #[default]
    Preparing,
    /// Files of the last backup are read again.
    Checking,
    /// Metadata is copied.
    Rows,
    /// The bytes of objects are copied or read.
    Bytes,
    /// Old backups are removed.
    Pruning,
}

/// Shared between the work and those who watch it. To stop the work, drop its future.
#[derive(Debug, Default)]
pub struct Progress(Mutex<(Stage, u64, u64)>);

impl Progress {
    /// The stage, its bytes so far, and how many are expected; 0 if that is not known.
    pub fn read(&self) -> (Stage, u64, u64) {
        *self.lock()
    }

    pub(super) fn begin(&self, stage: Stage, expected: u64) {
        *self.lock() = (stage, 0, expected);
    }

    pub(super) fn advance(&self, bytes: u64) {
        self.lock().1 += bytes;
    }

    fn lock(&self) -> MutexGuard<'_, (Stage, u64, u64)> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
