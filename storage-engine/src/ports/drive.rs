//! One drive as the store uses it: fragments in, verified bytes out, space back.
//!
//! ```text
//! choose_lane ─► append .. append ─► flush        fragments durable and findable
//! read, stream                                    verified
//! release ─► checkpoint                           forgotten, and durably so
//! ```
//!
//! This port does not cover where bytes lie on a drive, how space is reclaimed, and how a drive
//! starts. Each implementation does that itself: a local drive in this process, a remote one would
//! do it on its own node.
//!
//! The contract, which [`super::suite::drive`] checks:
//! - Appended data cannot be read before a flush that covers it has succeeded. It can be read as
//!   soon as its receipt is flushed.
//! - After a failed write or flush, it is unknown what the drive holds of the data that was
//!   appended since the last successful flush. So every waiting receipt gets the error, and the
//!   drive takes no more writes. Reads continue to work.
//! - Bytes are returned only if they are what was written: exactly the requested range, or an
//!   error. Absent, damaged and unreadable bytes are three different errors, and a temporary
//!   problem, which says nothing about the bytes, is a fourth.

use std::fmt::Debug;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use bytes::Bytes;
use coffer_types::{ExtentId, GroupId};
use futures::future::BoxFuture;
use futures::stream::BoxStream;
use tokio::sync::oneshot;

use super::Space;
use crate::format::shard_row::ShardKey;

/// A drive.
pub trait Drive: Send + Sync + Debug + 'static {
    /// Chooses the lane for a new extent. All its fragments must go there, in order. Lanes do not
    /// wait for each other.
    fn choose_lane(&self) -> LaneNumber;

    /// Queues a fragment of new data; waits while the queues are full. Nothing is durable or
    /// findable before [`Self::flush`].
    ///
    /// Fails with [`DriveError::Full`] if [`Self::admit`] refuses [`WriteClass::Normal`]. The
    /// receipt may fail with it later, if only the reserve is left by then.
    fn append(
        &self,
        lane: LaneNumber,
        fragment: Fragment,
    ) -> BoxFuture<'_, Result<Receipt, DriveError>>;

    /// Makes the fragments of these receipts durable, then findable. Fails if one of them could not
    /// be written, or if a flush that covers it failed.
    fn flush(&self, receipts: Vec<Receipt>) -> BoxFuture<'_, Result<(), DriveError>>;

    /// Reads a run of at most a few blocks in one piece: exactly the range, verified.
    ///
    /// Fails with [`ReadError::Absent`] at the first offset that no fragment holds, even if only
    /// the end of the range is past the end of the shard.
    fn read(&self, range: ShardRange) -> BoxFuture<'_, Result<Bytes, ReadError>>;

    /// Reads runs one after the other, in verified pieces of up to a few hundred KiB. Together, the
    /// pieces are exactly the bytes of the runs. The stream ends after an error; the pieces before
    /// the error are valid.
    fn stream(&self, ranges: Vec<ShardRange>) -> BoxStream<'static, Result<Bytes, ReadError>>;

    /// What the drive has of an extent, by the numbers of the shards. Reads none of their bytes.
    fn held(&self, extent: ExtentId) -> Result<Vec<HeldShard>, ReadError>;

    /// Forgets the shards of extents that no row refers to: from now on, reads report them as
    /// absent. Unknown extents are not an error. The release is durable after [`Self::checkpoint`].
    fn release<'a>(&'a self, extents: &'a [ExtentId]) -> BoxFuture<'a, Result<(), DriveError>>;

    /// Makes all earlier releases durable.
    fn checkpoint(&self) -> BoxFuture<'_, Result<(), DriveError>>;

    /// Forgets in the background what an interrupted upload appended, flushed or not. The caller
    /// must not append more fragments of these extents. After a crash, their shards may reappear as
    /// orphans.
    fn abandon(&self, extents: Vec<ExtentId>);

    /// Whether a write of this class would be accepted now. This is cheap, because every upload
    /// checks it first.
    fn admit(&self, class: WriteClass) -> Result<(), DriveError>;

    /// The state of the drive.
    fn status(&self) -> DriveStatus;
}

/// A queue of a drive. All fragments of an extent go through the same queue, in order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct LaneNumber(pub usize);

/// A fragment to be written.
#[derive(Clone, Debug)]
pub struct Fragment {
    /// Its extent, its shard, and its number there.
    pub key: ShardKey,
    /// The group whose command will refer to the extent.
    pub group: GroupId,
    /// Bytes of its shard before it.
    pub shard_offset: u32,
    /// Whether it is the last one of its shard.
    pub last: bool,
    /// Its bytes, in pieces; at most the fragment limit of the store.
    pub payload: Vec<Bytes>,
    /// Plain CRC-64/NVME of each 64 KiB block of the payload.
    pub checksums: Vec<u64>,
}

impl Fragment {
    /// Bytes of the payload.
    pub fn len(&self) -> usize {
        self.payload.iter().map(Bytes::len).sum()
    }

    /// Whether there is no payload.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }
}

/// The bytes of a small object, which are written in the same batch as their command.
#[derive(Clone, Debug)]
pub struct SmallShard {
    /// Their extent, which has only these bytes.
    pub extent: ExtentId,
    /// The bytes, at most the small-object limit of the store.
    pub bytes: Bytes,
    /// Plain CRC-64/NVME of each 64 KiB block.
    pub checksums: Vec<u64>,
}

/// A fragment that was handed to a lane; flush before relying on it.
#[derive(Debug)]
#[must_use = "what was appended is not durable before it is flushed"]
pub struct Receipt {
    lane: LaneNumber,
    written: oneshot::Receiver<Result<Unflushed, DriveError>>,
}

impl Receipt {
    /// A receipt of a lane. The lane reports through the channel whether the fragment was written.
    /// If the sender is dropped, the drive is closing.
    pub fn new(
        lane: LaneNumber,
        written: oneshot::Receiver<Result<Unflushed, DriveError>>,
    ) -> Self {
        Self { lane, written }
    }

    /// The lane to flush.
    pub fn lane(&self) -> LaneNumber {
        self.lane
    }

    /// Waits until the lane has written the fragment, which is not durable yet.
    pub async fn written(self) -> Result<Unflushed, DriveError> {
        self.written.await.unwrap_or(Err(DriveError::Closing))
    }
}

/// The fragments that a lane has written between two flushes. Uploads share flushes, and a lane goes
/// on after one has failed for lack of space. So a successful flush does not prove that earlier
/// fragments are durable: this says whether they were lost before it.
#[derive(Clone, Debug, Default)]
pub struct Unflushed {
    is_lost: Arc<AtomicBool>,
}

impl Unflushed {
    /// Records that their flush has failed.
    pub fn lose(self) {
        self.is_lost.store(true, Ordering::Release);
    }

    /// Whether their flush has failed.
    pub fn is_lost(&self) -> bool {
        self.is_lost.load(Ordering::Acquire)
    }
}

/// A shard of which a drive has something.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct HeldShard {
    /// Its number in its extent.
    pub shard: u16,
    /// Its length; `None` if its last fragment is not there.
    pub len: Option<u64>,
    /// Whether all fragments are there, and none is known to be damaged.
    pub is_whole: bool,
}

/// A run of bytes of one shard.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ShardRange {
    /// The extent.
    pub extent: ExtentId,
    /// Number of the shard in its extent.
    pub shard: u16,
    /// First byte in the shard.
    pub offset: u64,
    /// Bytes; not zero.
    pub len: u64,
}

/// Whether a write may use the space that is reserved for a full drive.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WriteClass {
    /// Refused when only the reserve is left.
    Normal,
    /// May use the reserve: deletes, and work that frees space.
    Reserve,
    /// May use even what the log leaves to compaction: the first segment of the log after a start,
    /// without which nothing can be deleted.
    Last,
}

/// The state of a drive, for status reports.
#[derive(Clone, Debug)]
pub struct DriveStatus {
    /// Why it failed and takes no more writes, if it did.
    pub failure: Option<String>,
    /// Bytes of its file system; `None` if that is not known now.
    pub space: Option<Space>,
    /// Payload bytes that can be read.
    pub live_bytes: u64,
}

/// Why a drive did not write or flush.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DriveError {
    /// There is no room for this class of write.
    #[error("the drive is full")]
    Full,
    /// A temporary problem, and nothing was written: try again.
    #[error("the drive cannot write for now: {0}")]
    NotNow(String),
    /// The drive failed and takes no more writes.
    #[error("the drive failed: {0}")]
    Failed(String),
    /// Too few of the store's drives are in service; the text says which are missing.
    #[error("{0}")]
    TooFew(String),
    /// The drive is closing.
    #[error("the drive is closing")]
    Closing,
}

/// Why bytes could not be read.
#[derive(Clone, Debug, thiserror::Error)]
pub enum ReadError {
    /// The drive index has no entry for them.
    #[error("the drive has no shard of extent {extent:?} at {offset}")]
    Absent {
        /// The extent.
        extent: ExtentId,
        /// Offset in the extent.
        offset: u64,
    },
    /// They were found, but they are not what was written.
    #[error("the shard of extent {extent:?} is damaged at {offset}")]
    Corrupt {
        /// The extent.
        extent: ExtentId,
        /// Offset of the damaged block in the extent.
        offset: u64,
    },
    /// The device could not read them.
    #[error("the shard of extent {extent:?} cannot be read: {why}")]
    Io {
        /// The extent.
        extent: ExtentId,
        /// The error of the file system.
        why: String,
    },
    /// A temporary problem: nothing says that the bytes are damaged.
    #[error("the shard of extent {extent:?} cannot be read for now: {why}")]
    NotNow {
        /// The extent.
        extent: ExtentId,
        /// What the problem is.
        why: String,
    },
    /// The drive index could not be read.
    #[error("the drive index cannot be read: {0}")]
    Index(String),
}
