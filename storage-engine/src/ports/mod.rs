//! What the engine needs from the world below it, as traits.
//!
//! The engine takes disk, time, randomness and concurrency as values. In production they come from
//! the operating system; in the simulator, from a simulated world that runs in one thread and
//! depends only on a seed. Each port comes with a conformance suite in [`suite`] that every
//! implementation must pass. So does [`MetadataLog`](crate::metadata::MetadataLog), which is
//! defined next to the commands that it takes.

mod drive;
mod file_system;
mod key_service;
pub mod network;
mod runtime;
pub mod suite;
mod target;
mod tier_store;

pub use drive::{
    DamagedFragment, Drive, DriveError, DriveStatus, Fault, Flaw, Fragment, HeldShard, LaneNumber,
    ReadError, Receipt, ShardRange, SmallShard, Unflushed, WriteClass,
};
pub use file_system::{Device, File, FileLock, FileSystem, FolderId, OpenMode, Overwrite, Space};
pub(crate) use file_system::{is_full, write_zeros};
pub use key_service::{KeyService, KeyServiceCall, KeyServiceError};
pub use runtime::{BlockingTask, Runtime, Task};
pub use target::Target;
pub use tier_store::{TierBody, TierCall, TierFile, TierStore};

pub use crate::format::shard_row::ShardKey;

use std::sync::Arc;

use coffer_types::{Clock, Rand};

/// Everything outside the engine that it may call.
#[derive(Clone, Debug)]
pub struct World {
    /// Files of the drives.
    pub file_system: Arc<dyn FileSystem>,
    /// Tasks and timers.
    pub runtime: Arc<dyn Runtime>,
    /// Wall clock and monotonic time.
    pub clock: Arc<dyn Clock>,
    /// Random bytes.
    pub rand: Arc<dyn Rand>,
}
