//! How an engine is opened, and what its start reports.

use std::path::PathBuf;
use std::time::Duration;

use coffer_types::DriveId;

use super::progress::StartProgress;
use crate::format::store_key::StoreKey;
use crate::limits::Limits;

/// Where the key that seals secrets comes from.
#[derive(Clone)]
pub enum StoreKeySource {
    /// `store.key` on the drive, made at first start.
    OnDrive,
    /// These bytes, from a file or the environment; never written to the drive.
    Given(zeroize::Zeroizing<[u8; 32]>),
}

/// Where an engine's sizes and triggers come from. An existing drive always keeps its segment
/// length.
#[derive(Clone, Debug)]
#[allow(clippy::large_enum_variant, reason = "there is one for each store")]
pub enum Sizes {
    /// From the size of the drive.
    ByDrive {
        /// Segment length of a drive that is formatted now; `None` derives it from the drive's
        /// size.
        segment_len: Option<u64>,
        /// How many segment files stay open on all drives together; those in use are never closed.
        open_segments: usize,
        /// The memory that the process may use, if that is limited.
        memory: Option<usize>,
    },
    /// From the caller.
    Given(Limits),
}

/// How to open an engine.
#[derive(Clone)]
pub struct EngineConfig {
    /// The folder of each drive.
    pub drives: Vec<PathBuf>,
    /// The key that seals secrets.
    pub store_key: StoreKeySource,
    /// Sizes and triggers.
    pub sizes: Sizes,
    /// Start even if the log has lost acknowledged commands.
    pub accept_loss: bool,
    /// How several drives protect each other.
    pub protection: Protection,
    /// Where the start reports its phase.
    pub progress: StartProgress,
}

/// How several drives protect each other.
#[derive(Clone, Copy, Debug)]
pub struct Protection {
    /// So many drives may be lost, if that is more than their number gives by itself.
    pub parity: u8,
    /// How long a drive is waited for before its shards are written elsewhere.
    pub heal_after: Duration,
    /// Write even if the drives that are missing could have gone on without these.
    pub accept_degraded: bool,
}

impl Default for Protection {
    fn default() -> Self {
        Self { parity: 0, heal_after: Duration::from_mins(15), accept_degraded: false }
    }
}

impl EngineConfig {
    pub(crate) fn given_key(&self) -> Option<StoreKey> {
        match &self.store_key {
            StoreKeySource::OnDrive => None,
            StoreKeySource::Given(bytes) => Some(StoreKey::new(bytes.clone())),
        }
    }
}

/// What a start found and did.
#[derive(Clone, Debug, Default)]
#[allow(clippy::struct_excessive_bools, reason = "independent facts")]
pub struct StartReport {
    /// Whether the drive was formatted by this start.
    pub formatted: bool,
    /// Whether the index copies and the redundancy count of a clean stop were reused.
    pub resumed: bool,
    /// Whether it had to count only the extents that were written shortly before a crash.
    pub counted_from_marks: bool,
    /// Commands replayed from the log.
    pub replayed_commands: u64,
    /// Bytes of the log that were read.
    pub replayed_bytes: u64,
    /// Indexes that were rebuilt, and why, one line each.
    pub rebuilt_indexes: Vec<String>,
    /// Other files that were missing or damaged and were rewritten, in words, one line each.
    pub mended: Vec<String>,
    /// What is damaged, in words, one line each.
    pub damage: Vec<String>,
    /// Segment files that are missing although something refers to their contents, in words, one
    /// line each. The engine's status lists them, too, for as long as that is so.
    pub gone: Vec<String>,
    /// Drives and folders that are not in service, and what to do, one line each.
    pub left_out: Vec<String>,
    /// Those of them that have left the store, and whose secrets the start erases.
    pub departed: Vec<(PathBuf, DriveId)>,
    /// Whether acknowledged changes were lost, and that was accepted.
    pub accepted_loss: bool,
    /// Buckets that hold something and have lost their names.
    pub unnamed_buckets: usize,
    /// A warning if the clock is far from the time of the last write.
    pub clock: Option<String>,
}
