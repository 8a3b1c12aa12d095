//! One drive as the store uses it: fragments in, verified bytes out, space back.
//!
//! ```text
//! choose_lane ─► append .. append ─► flush        fragments durable and findable
//! read, stream                                    verified
//! release, release_shard ─► checkpoint            forgotten, and durably so
//! held, verify_shards, damaged ─► recheck         what needs repair
//! ```
//!
//! This port does not cover where bytes lie on a drive, how space is reclaimed, and how a drive
//! starts. Each implementation does that itself.
//!
//! Arguments and results are plain values; a [`Receipt`] is the caller's end of one request. Methods
//! that look at stored data return a future. Ranges and errors also travel between the nodes of a
//! cluster, so the order of their fields and variants must not change.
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
//! - A drive that [is one of many](Drive::is_one_of_many) does not hold up writers: once it has
//!   failed, `append`, `flush` and `checkpoint` return [`DriveError::NotNow`], even if they were
//!   already waiting for the device.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use bytes::Bytes;
use coffer_types::{ExtentId, GroupId};
use futures::future::BoxFuture;
use futures::stream::BoxStream;
use serde::{Deserialize, Serialize};
use tokio::sync::oneshot;

use super::Space;
use crate::format::roster::Slot;
use crate::format::shard_row::ShardKey;

/// A drive.
pub trait Drive: Send + Sync + Debug + 'static {
    /// The number by which the rows of extents refer to the drive.
    fn slot(&self) -> Slot;

    /// Whether the store has other drives, so that callers can give up on this one.
    fn is_one_of_many(&self) -> bool;

    /// Chooses the lane for a new extent. All its fragments must go there, in order. Lanes do not
    /// wait for each other.
    fn choose_lane(&self) -> LaneNumber;

    /// Queues a fragment of new data; waits while the queues are full. It may become durable and
    /// findable at any time, but only [`Self::flush`] guarantees that. If space is scarce it also waits
    /// for compaction, but much less if it is urgent, like a pack, whose purpose is to free space.
    ///
    /// Fails with [`DriveError::Full`] if [`Self::admit`] refuses [`WriteClass::Normal`]. The
    /// receipt may fail with it later, if only the reserve is left by then.
    fn append(
        &self,
        lane: LaneNumber,
        fragment: Fragment,
        is_urgent: bool,
    ) -> BoxFuture<'_, Result<Receipt, DriveError>>;

    /// Makes the fragments of these receipts durable, then findable. Fails if one of them could not
    /// be written, or if a flush that covers it failed.
    fn flush(&self, receipts: Vec<Receipt>) -> BoxFuture<'_, Result<(), DriveError>>;

    /// Appends and flushes small fragments in as few batches as possible: each batch is padded to a
    /// page. After an error, some of them may be findable.
    fn write_together(&self, fragments: Vec<Fragment>) -> BoxFuture<'_, Result<(), DriveError>>;

    /// Reads a run of at most a few blocks in one piece: exactly the range, verified.
    ///
    /// Fails with [`ReadError::Absent`] at the first offset that no fragment holds, even if only
    /// the end of the range is past the end of the shard.
    fn read(&self, range: ShardRange) -> BoxFuture<'_, Result<Bytes, ReadError>>;

    /// Reads exactly a range inside one fragment, and verifies nothing: the bytes may be damaged, or
    /// belong to something else if compaction has just moved them. The caller needs its own checksum.
    fn read_unverified(&self, range: ShardRange) -> BoxFuture<'_, Result<Bytes, ReadError>>;

    /// Reads runs one after the other, in verified pieces of up to 1 MiB. Together, the
    /// pieces are exactly the bytes of the runs. The stream ends after an error; the pieces before
    /// the error are valid.
    fn stream(&self, ranges: Vec<ShardRange>) -> BoxStream<'static, Result<Bytes, ReadError>>;

    /// What the drive has of an extent, by the numbers of the shards. Reads none of their bytes.
    fn held(&self, extent: ExtentId) -> BoxFuture<'_, Result<Vec<HeldShard>, ReadError>>;

    /// Like [`Self::held`], for callers that repair what is missing. If one of many drives cannot
    /// read its index, it fails, so that it gets no repaired shards.
    fn held_or_fail(&self, extent: ExtentId) -> BoxFuture<'_, Result<Vec<HeldShard>, DriveError>>;

    /// Reads the whole shards that these ranges are in from the device, bypassing caches, and
    /// returns the extents whose shard is flawed. An error says nothing about the shards.
    fn verify_shards(
        &self,
        ranges: Vec<ShardRange>,
    ) -> BoxFuture<'_, Result<BTreeMap<ExtentId, Flaw>, ReadError>>;

    /// The first `limit` fragments that are listed as damaged, ordered by key. Reads and
    /// verification add to the list.
    fn damaged(&self, limit: usize) -> BoxFuture<'_, Result<Vec<DamagedFragment>, DriveError>>;

    /// Reads a fragment from the device and returns whether it is damaged; if so, it is listed. A
    /// fragment that does not exist is not damaged. A local drive blocks the polling thread, so
    /// only tasks with their own thread may call this.
    fn recheck(&self, key: ShardKey) -> BoxFuture<'_, Result<bool, ReadError>>;

    /// Removes a fragment from the list of damaged ones, if it is listed.
    fn forget_damaged(&self, key: ShardKey) -> BoxFuture<'_, Result<(), DriveError>>;

    /// Forgets the shards of extents that no row refers to: from now on, reads report them as
    /// absent. Unknown extents are not an error. The release is durable after [`Self::checkpoint`].
    fn release<'a>(&'a self, extents: &'a [ExtentId]) -> BoxFuture<'a, Result<(), DriveError>>;

    /// Like [`Self::release`], for one shard that the row of its extent does not place here. Other
    /// shards of the extent stay.
    fn release_shard(&self, extent: ExtentId, shard: u16) -> BoxFuture<'_, Result<(), DriveError>>;

    /// Makes all earlier releases durable.
    fn checkpoint(&self) -> BoxFuture<'_, Result<(), DriveError>>;

    /// Forgets in the background what an interrupted upload appended, flushed or not. The caller
    /// must not append more fragments of these extents. After a crash, their shards may reappear as
    /// orphans.
    fn abandon(&self, extents: Vec<ExtentId>);

    /// Whether a write of this class would be accepted now. This is cheap, because every upload
    /// checks it first.
    fn admit(&self, class: WriteClass) -> Result<(), DriveError>;

    /// Whether new shards should be placed here. Stricter than [`Self::admit`]: a drive may have
    /// space for small objects, but none for fragments.
    fn accepts_shards(&self) -> bool;

    /// The bytes that uploads may still use, without the reserve.
    fn free_bytes(&self) -> u64;

    /// The payload bytes of all shards.
    fn live_bytes(&self) -> u64;

    /// How the drive has failed, if it has. This is cheap. A failure is final: a drive that
    /// returns is a new instance.
    fn fault(&self) -> Option<Fault>;

    /// Completes once the drive has failed.
    fn until_failed(&self) -> BoxFuture<'_, ()>;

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
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HeldShard {
    /// Its number in its extent.
    pub shard: u16,
    /// Its length; `None` if its last fragment is not there.
    pub len: Option<u64>,
    /// Whether all fragments are there, and none is known to be damaged.
    pub is_whole: bool,
}

/// What is wrong with a shard.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Flaw {
    /// The drive has no place for some of its bytes. It may have been released a moment ago.
    Missing,
    /// Some of its bytes cannot be read, or are not what was written. It is listed as damaged.
    Damaged,
}

/// An entry in a drive's list of damaged fragments.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DamagedFragment {
    /// The fragment.
    pub key: ShardKey,
    /// False if it was released after it was listed.
    pub exists: bool,
}

/// A run of bytes of one shard.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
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

/// How a drive has failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// It is not in its folder.
    Gone,
    /// Its file system takes no writes.
    ReadOnly,
    /// It did not answer, while the other drives did.
    Hung,
    /// Any other error.
    Io,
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
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error, Serialize, Deserialize)]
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
#[derive(Clone, Debug, thiserror::Error, Serialize, Deserialize)]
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
    /// They are in a tier, which does not return them.
    #[error(transparent)]
    Tier(Box<crate::model::TierReadError>),
}
