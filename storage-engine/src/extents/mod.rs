//! Extents on drives: writing, reading and releasing them.
//!
//! Use cases know extents and runs of them. How those become shards, fragments and lanes, and on
//! which drive, is decided here: this room alone holds the port [`Drive`]. Today an extent is one
//! shard on the only drive.

mod write;

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use coffer_types::{ExtentId, WriterEpoch};
use futures::stream::BoxStream;

use crate::limits::{BLOCK_LEN, Limits};
use crate::metadata::rows::ExtentRun;
use crate::ports::{Drive, DriveError, DriveStatus, ReadError, ShardRange, WriteClass};

pub(crate) use write::{ExtentWriter, Written};

/// The number of the shard of an extent that has only one.
pub(crate) const ONLY_SHARD: u16 = 0;

/// The extents of a store.
pub(crate) struct Extents {
    drive: Arc<dyn Drive>,
    fragment_max: usize,
    epoch: WriterEpoch,
    next: AtomicU64,
}

/// Verified bytes.
pub(crate) enum Opened {
    /// They are few, and read already.
    Whole(Bytes),
    /// They are read while this is polled. Their extents are leased until it is dropped.
    Pieces(BoxStream<'static, Result<Bytes, ReadError>>),
}

impl Extents {
    /// New extents get the ids from `first` on.
    pub(crate) fn new(drive: Arc<dyn Drive>, limits: &Limits, first: ExtentId) -> Arc<Self> {
        let (epoch, next) = (first.epoch, AtomicU64::new(first.counter));
        Arc::new(Self { drive, fragment_max: limits.fragment_max, epoch, next })
    }

    /// An id that is higher than those of all extents so far.
    pub(crate) fn next_id(&self) -> ExtentId {
        ExtentId { epoch: self.epoch, counter: self.next.fetch_add(1, Ordering::Relaxed) }
    }

    /// The id that this start gave to its first extent, or to a later one.
    #[cfg(test)]
    pub(crate) fn of_this_start(&self, number: u64) -> ExtentId {
        let first = self.next.load(Ordering::Relaxed) >> 32 << 32;
        ExtentId { epoch: self.epoch, counter: first + number }
    }

    /// Fails if new extents would be refused now.
    pub(crate) fn admit(&self) -> Result<(), DriveError> {
        self.drive.admit(WriteClass::Normal)
    }

    /// Opens the bytes of runs, in order.
    pub(crate) async fn open(&self, runs: &[ExtentRun]) -> Result<Opened, ReadError> {
        Ok(match runs {
            [only] if only.len <= BLOCK_LEN as u64 => {
                Opened::Whole(self.drive.read(shard_of(only)).await?)
            }
            _ => Opened::Pieces(self.drive.stream(runs.iter().map(shard_of).collect())),
        })
    }

    /// Whether somebody is still reading the extent.
    pub(crate) fn is_leased(&self, extent: ExtentId) -> bool {
        self.drive.is_leased(extent)
    }

    /// Gives back the space of extents that no row refers to.
    pub(crate) async fn release(&self, extents: &[ExtentId]) -> Result<(), DriveError> {
        self.drive.release(extents).await
    }

    /// Makes durable where extents are, and which were released.
    pub(crate) async fn checkpoint(&self) -> Result<(), DriveError> {
        self.drive.checkpoint().await
    }

    /// The space that extents take, and the space that is left.
    pub(crate) fn status(&self) -> DriveStatus {
        self.drive.status()
    }
}

/// What the drive holds of a run.
pub(crate) fn shard_of(&ExtentRun { extent, offset, len }: &ExtentRun) -> ShardRange {
    ShardRange { extent, shard: ONLY_SHARD, offset, len }
}
