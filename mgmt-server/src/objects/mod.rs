//! The work behind the object browser's endpoints, on top of `access::Store`.
//!
//! ```text
//! search ─────────────────────► lister ─► client ─► Delegate, Store
//! count, download, job ─► selection ─┘      ▲
//! job, metadata ─► copy;  archive ──────────┘
//! ```

pub(crate) mod archive;
pub(crate) mod client;
pub(crate) mod copy;
pub(crate) mod cursor;
pub(crate) mod download;
pub(crate) mod job;
pub(crate) mod lister;
pub(crate) mod search;
pub(crate) mod selection;

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use coffer_storage_engine::ports::World;

/// The most keys or versions that one request scans.
pub(crate) const SCAN_MAX: u64 = 100_000;
/// The most zip files that are streamed at once. Each keeps its central directory in memory.
const ZIP_STREAMS_MAX: usize = 32;
/// The most archives that are listed at once. Each occupies a blocking thread.
const ARCHIVE_READERS_MAX: usize = 4;

/// What the object browser's endpoints keep in memory.
pub struct BrowserState {
    pub(crate) world: World,
    pub(crate) downloads: download::Pending,
    pub(crate) zip_streams: Slots,
    pub(crate) archive_readers: Slots,
}

impl BrowserState {
    /// The state at startup.
    pub fn new(world: World) -> Self {
        Self {
            world,
            downloads: download::Pending::default(),
            zip_streams: Slots::new(ZIP_STREAMS_MAX),
            archive_readers: Slots::new(ARCHIVE_READERS_MAX),
        }
    }
}

/// Limits concurrent work by rejecting, not by queuing.
pub(crate) struct Slots(Arc<AtomicUsize>);

/// Frees its slot when dropped.
pub(crate) struct Slot(Arc<AtomicUsize>);

impl Slots {
    fn new(free: usize) -> Self {
        Self(Arc::new(AtomicUsize::new(free)))
    }

    /// Takes a slot if one is free.
    pub(crate) fn take(&self) -> Option<Slot> {
        let taken = self.0.try_update(Ordering::AcqRel, Ordering::Acquire, |n| n.checked_sub(1));
        taken.ok().map(|_| Slot(Arc::clone(&self.0)))
    }
}

impl Drop for Slot {
    fn drop(&mut self) {
        self.0.fetch_add(1, Ordering::AcqRel);
    }
}
