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
pub(crate) mod slots;

use std::sync::Arc;

use coffer_storage_engine::ports::World;
use futures::lock::Mutex;

use self::slots::{SlotLimits, Slots};

/// The most keys or versions that one request scans.
pub(crate) const SCAN_MAX: u64 = 100_000;
/// The most zip files that are streamed at once. Each keeps its central directory in memory.
const ZIP_STREAMS: SlotLimits = SlotLimits { per_user: 8, per_account: 16, total: 32 };
/// The most archives that are listed at once. Each occupies a blocking thread.
const ARCHIVE_READERS: SlotLimits = SlotLimits { per_user: 4, per_account: 6, total: 8 };

/// What the object browser's endpoints keep in memory.
pub struct BrowserState {
    pub(crate) world: World,
    pub(crate) downloads: download::Pending,
    pub(crate) zip_streams: Slots,
    pub(crate) archive_readers: Slots,
    /// Held while an export of MinIO is unpacked and translated.
    pub(crate) minio_import: Arc<Mutex<()>>,
}

impl BrowserState {
    /// The state at startup.
    pub fn new(world: World) -> Self {
        Self {
            world,
            downloads: download::Pending::default(),
            zip_streams: Slots::new(ZIP_STREAMS),
            archive_readers: Slots::new(ARCHIVE_READERS),
            minio_import: Arc::default(),
        }
    }
}
