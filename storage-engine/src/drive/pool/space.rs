//! Decides when a drive is full: pure arithmetic over the free space.

use crate::format::segment::Stream;
use crate::ports::WriteClass;

/// Segments reserved for what must continue when the drive is full: two for the log, one for
/// compaction.
const RESERVED_SEGMENTS: u64 = 3;
/// How many of them are for the log.
const RESERVED_FOR_LOG: u64 = 2;
/// Free segments that the log and compaction need to continue.
pub(super) const NEEDED_SEGMENTS: u64 = 2;

/// This many times the reserve count as plenty of space.
const ROOMY: u64 = 4;

/// What is free, in bytes.
#[derive(Debug)]
pub(super) struct SpaceAccount {
    segment_len: u64,
    /// In segments of the pool.
    free: u64,
    /// In the file system.
    available: u64,
    /// How much of that must stay free for dumps, indexes and checkpoints.
    kept: u64,
    /// Whether uploads get no segment, because the log has none yet.
    uploads_wait: bool,
}

impl SpaceAccount {
    pub(super) fn new(segment_len: u64) -> Self {
        Self { segment_len, free: 0, available: 0, kept: 0, uploads_wait: false }
    }

    pub(super) fn free(&mut self, bytes: u64) {
        self.free = bytes;
    }

    pub(super) fn available(&mut self, bytes: u64) {
        self.available = bytes;
    }

    /// The file system had less space than it reported.
    pub(super) fn nothing_available(&mut self) {
        self.available = 0;
    }

    pub(super) fn keep(&mut self, bytes: u64) {
        self.kept = bytes;
    }

    pub(super) fn hold_uploads(&mut self, wait: bool) {
        self.uploads_wait = wait;
    }

    /// How many segments can still be created without using the bytes that must stay free.
    pub(super) fn creatable(&self) -> u64 {
        self.available.saturating_sub(self.kept) / self.segment_len
    }

    /// The bytes of all free segments and of those that can still be created.
    fn capacity(&self) -> u64 {
        self.free.saturating_add(self.creatable().saturating_mul(self.segment_len))
    }

    /// The bytes that uploads may still take.
    pub(super) fn room(&self) -> u64 {
        self.capacity().saturating_sub(self.reserve())
    }

    fn reserve(&self) -> u64 {
        RESERVED_SEGMENTS * self.segment_len
    }

    /// Whether free segments of this many bytes can be given up, and this many segments are left.
    pub(super) fn can_spare(&self, bytes: u64, left: u64) -> bool {
        self.free >= bytes.saturating_add(left * self.segment_len)
    }

    /// Whether the file system has room for a checkpoint.
    pub(super) fn can_checkpoint(&self) -> bool {
        self.available >= self.kept.min(self.segment_len / 2)
    }

    /// Whether a write of this class is accepted.
    pub(super) fn admits(&self, class: WriteClass) -> bool {
        class != WriteClass::Normal || self.capacity() >= self.reserve()
    }

    /// Whether there is so much space that a writer can hold a segment in advance without another
    /// one running short.
    pub(super) fn is_roomy(&self) -> bool {
        self.capacity() >= ROOMY * self.reserve()
    }

    /// Whether a segment may be taken for a stream.
    pub(super) fn allows_acquisition(&self, stream: Stream, class: WriteClass) -> bool {
        if self.uploads_wait && (class, stream) == (WriteClass::Normal, Stream::Bulk) {
            return false;
        }
        if class == WriteClass::Last {
            // The bytes that are kept free in the file system are for this, too.
            return self.free.max(self.available) >= self.segment_len;
        }
        let left = match (class, stream) {
            (WriteClass::Normal, _) => self.reserve(),
            // The log leaves the last one to compaction, or no space could ever be freed.
            (WriteClass::Reserve, Stream::Log) => {
                (RESERVED_SEGMENTS - RESERVED_FOR_LOG) * self.segment_len
            }
            // What compaction copies frees nothing before a checkpoint. If that has no room, the last
            // segment is worth more as room for it.
            (WriteClass::Reserve, Stream::Bulk) if !self.can_checkpoint() => self.segment_len,
            (WriteClass::Reserve, Stream::Bulk) | (WriteClass::Last, _) => 0,
        };
        self.capacity() >= left.saturating_add(self.segment_len)
    }
}
