//! Decides when a drive is full: pure arithmetic over the free space.
//!
//! Where files are overwritten in place, a free segment is as good as free space. Elsewhere it may
//! be worth nothing: a snapshot can share its blocks, and then reusing it takes new space and
//! deleting it returns none. There, uploads stop while the file system itself still has the whole
//! reserve.

use std::time::Duration;

use crate::format::segment::Stream;
use crate::ports::{Overwrite, WriteClass};

/// Segments reserved for what must continue when the drive is full: two for the log, one for
/// compaction.
pub(super) const RESERVED_SEGMENTS: u64 = 3;
/// How many of them are for the log.
const RESERVED_FOR_LOG: u64 = 2;
/// Further segments reserved on a copy-on-write file system, which may not set space aside for the
/// unwritten rest of the open segments.
const RESERVED_FOR_OPEN: u64 = 2;
/// Free segments that the log and compaction need to continue.
pub(super) const NEEDED_SEGMENTS: u64 = 2;

/// This many times the reserve count as plenty of space.
const ROOMY: u64 = 4;

/// About the least time that the log waits for the background jobs before it takes the last space.
/// Each of them has a turn in this time.
const LOG_WAIT_SECS: u64 = 4;
/// The wait ends at a multiple of this, so that it ends on all drives at once: the log needs a
/// segment from each of them in the same attempt.
const LOG_WAIT_GRID_SECS: u64 = 5;

/// The bytes in free segments that can be used.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct FreeBytes {
    pub(super) all: u64,
    /// In those that were never activated.
    pub(super) fresh: u64,
}

/// What is free, in bytes.
#[derive(Debug)]
#[allow(clippy::struct_excessive_bools, reason = "independent facts")]
pub(super) struct SpaceAccount {
    segment_len: u64,
    overwrite: Overwrite,
    /// Whether writing inside an existing segment was seen to take space.
    is_shared: bool,
    free: FreeBytes,
    /// What the file system reports as available.
    reported: u64,
    /// How much of that it has refused to give, as it does under a quota.
    withheld: u64,
    /// How much must stay free for checkpoints and small files.
    kept: u64,
    /// How much must stay free for the next dumps.
    for_dumps: u64,
    /// How much of that the latest dump has taken.
    dumped: u64,
    is_dumping: bool,
    is_one_of_many: bool,
    /// Whether it has no indexes or dumps, and no space for them.
    pub(super) is_too_full_for_indexes: bool,
    /// How many of the log's reserved segments a restore may fill.
    lent: u64,
    /// Whether uploads get no segment, because the log has none yet.
    uploads_wait: bool,
    /// The second from which the log may take the last space, if it is waiting for a segment.
    log_waits_until: Option<u64>,
}

impl SpaceAccount {
    pub(super) fn new(segment_len: u64) -> Self {
        Self {
            segment_len,
            overwrite: Overwrite::InPlace,
            is_shared: false,
            free: FreeBytes::default(),
            reported: 0,
            withheld: 0,
            kept: 0,
            for_dumps: 0,
            dumped: 0,
            is_dumping: false,
            is_one_of_many: false,
            is_too_full_for_indexes: false,
            lent: 0,
            uploads_wait: false,
            log_waits_until: None,
        }
    }

    pub(super) fn set_overwrite(&mut self, overwrite: Overwrite) {
        self.overwrite = overwrite;
    }

    pub(super) fn set_one_of_many(&mut self, is_one_of_many: bool) {
        self.is_one_of_many = is_one_of_many;
    }

    pub(super) fn overwrite(&self) -> Overwrite {
        self.overwrite
    }

    /// Writing inside an existing segment has taken space, or failed for lack of it.
    pub(super) fn note_shared(&mut self) {
        self.is_shared = true;
    }

    pub(super) fn set_free(&mut self, free: FreeBytes) {
        if free.all > self.free.all {
            // The background jobs are making progress.
            self.log_waits_until = None;
        }
        self.free = free;
    }

    pub(super) fn free(&self) -> u64 {
        self.free.all
    }

    pub(super) fn set_reported(&mut self, bytes: u64) {
        self.reported = bytes;
        self.withheld = if bytes < self.least_probe() { 0 } else { self.withheld.min(bytes) };
    }

    /// The file system has refused space, whatever it reports. If it reports much, that stays in
    /// doubt until a trial allocation succeeds; only space that is freed later counts.
    pub(super) fn nothing_available(&mut self) {
        self.withheld = self.reported;
    }

    /// What a write can really get from the file system.
    pub(super) fn available(&self) -> u64 {
        self.reported - self.withheld
    }

    fn least_probe(&self) -> u64 {
        2 * self.segment_len
    }

    /// The sizes of trial allocations that would show withheld space to be usable, largest first:
    /// enough for uploads, and enough for the log.
    pub(super) fn probes(&self) -> Vec<u64> {
        let for_uploads = self.outside() + self.reserve() + self.segment_len;
        let is_in_doubt = |bytes: &u64| self.available() < *bytes && *bytes <= self.reported;
        [for_uploads, self.least_probe()].into_iter().filter(is_in_doubt).collect()
    }

    /// A trial allocation of one of [`Self::probes`] has succeeded.
    pub(super) fn granted(&mut self, bytes: u64) {
        let rest = self.withheld.min(self.reported.saturating_sub(bytes));
        self.withheld = if bytes > self.least_probe() { 0 } else { rest };
    }

    pub(super) fn keep(&mut self, bytes: u64) {
        self.kept = bytes;
    }

    pub(super) fn keep_for_dumps(&mut self, bytes: u64) {
        self.for_dumps = bytes;
        if !self.is_dumping {
            self.dumped = 0;
        }
    }

    pub(super) fn set_dumping(&mut self, is_dumping: bool) {
        self.is_dumping = is_dumping;
    }

    pub(super) fn is_dumping(&self) -> bool {
        self.is_dumping
    }

    /// The dump in progress has this size by now. Without this it would count twice, as used and as
    /// reserved, and uploads could be refused for as long as it takes.
    pub(super) fn note_dumped(&mut self, bytes: u64) {
        self.dumped = self.dumped.max(bytes);
    }

    pub(super) fn hold_uploads(&mut self, wait: bool) {
        self.uploads_wait = wait;
    }

    fn dump_need(&self) -> u64 {
        self.for_dumps.saturating_sub(self.dumped)
    }

    /// The bytes that must stay free in the file system for files other than segments.
    fn outside(&self) -> u64 {
        self.kept.saturating_add(self.dump_need())
    }

    fn reserve(&self) -> u64 {
        let open = if self.overwrite == Overwrite::CopyOnWrite { RESERVED_FOR_OPEN } else { 0 };
        (RESERVED_SEGMENTS + open - self.lent) * self.segment_len
    }

    /// Lets uploads take one more of the log's reserved segments. Returns whether there was one.
    pub(super) fn lend_log_segment(&mut self) -> bool {
        let has_one = self.lent < RESERVED_FOR_LOG;
        self.lent += u64::from(has_one);
        has_one
    }

    /// All bytes that uploads may not take.
    pub(super) fn reserved(&self) -> u64 {
        self.outside().saturating_add(self.reserve())
    }

    /// Whether a free segment is certain to need no further space.
    fn is_in_place(&self) -> bool {
        self.overwrite == Overwrite::InPlace && !self.is_shared
    }

    /// Whether a free segment that was used before must be expected to need its space again.
    pub(super) fn is_reuse_costly(&self) -> bool {
        self.overwrite == Overwrite::CopyOnWrite || self.is_shared
    }

    /// Whether a snapshot is possible, but none has been noticed.
    pub(super) fn may_be_shared(&self) -> bool {
        self.overwrite == Overwrite::UnlessShared && !self.is_shared
    }

    /// Whether compaction may copy more than it must. Under a snapshot, copies take space and return
    /// none. On XFS that shows when a segment is reused, and until then they take only space for uploads.
    pub(super) fn may_compact_early(&self) -> bool {
        match self.overwrite {
            Overwrite::InPlace => true,
            Overwrite::UnlessShared => !self.is_shared && self.room() >= 2 * self.segment_len,
            Overwrite::CopyOnWrite => false,
        }
    }

    /// Whether used segments are deleted and new ones created, instead of being reused.
    pub(super) fn replaces_used(&self) -> bool {
        self.overwrite == Overwrite::CopyOnWrite || (self.is_shared && !self.is_roomy())
    }

    /// The bytes of the whole segments that can be created while `left` bytes stay free.
    fn creatable(&self, left: u64) -> u64 {
        self.available().saturating_sub(left) / self.segment_len * self.segment_len
    }

    /// Whether a segment may be created for the pool, ahead of its use.
    pub(super) fn may_grow(&self) -> bool {
        let left = if self.is_in_place() { 0 } else { self.reserve() };
        let for_uploads = if self.yields_to_uploads() { 2 * self.segment_len } else { 0 };
        self.creatable(self.outside()) > left + for_uploads
    }

    /// Whether the pool leaves the last space to uploads, which cannot count on its free segments.
    /// Where overwriting is known to take space it does not: deletes need those segments there.
    fn yields_to_uploads(&self) -> bool {
        !self.is_in_place() && !self.is_reuse_costly()
    }

    /// Whether uploads lack space while free segments, which they cannot count on, hold some.
    pub(super) fn is_starved_by_pool(&self) -> bool {
        self.yields_to_uploads() && self.capacity() < self.reserve() + self.segment_len
    }

    /// Whether the file system has room for a new segment and for the headers that follow.
    pub(super) fn fits_segment(&self) -> bool {
        self.available() >= self.segment_len + self.segment_len / 4
    }

    /// The bytes in segments, existing or not, that uploads can count on, including the reserve.
    fn capacity(&self) -> u64 {
        let free = if self.is_in_place() { self.free.all } else { 0 };
        // Free segments will be deleted to make up for this.
        let lacking = self.dump_need().saturating_sub(self.available());
        free.saturating_add(self.creatable(self.outside())).saturating_sub(lacking)
    }

    /// The bytes that uploads may still take.
    pub(super) fn room(&self) -> u64 {
        self.capacity().saturating_sub(self.reserve())
    }

    /// What uploads are certain to gain if so many bytes of segments are emptied. A snapshot may
    /// hold on to their blocks, and the reserve is refilled first.
    pub(super) fn gain_from(&self, emptied: u64) -> u64 {
        if self.is_reuse_costly() {
            return 0;
        }
        let lacking =
            self.reserved().saturating_sub(self.available().saturating_add(self.free.all));
        emptied.saturating_sub(lacking)
    }

    fn checkpoint_min(&self) -> u64 {
        self.kept.min(self.segment_len / 2)
    }

    /// Whether the file system has room for a checkpoint.
    pub(super) fn can_checkpoint(&self) -> bool {
        self.available() >= self.checkpoint_min()
    }

    /// Whether deleting `surplus` bytes of free segments would leave the whole reserve in the file
    /// system. If not, another program has filled it, and would get what uploads could still reuse.
    pub(super) fn is_worth_returning(&self, surplus: u64) -> bool {
        !self.is_in_place() || self.available().saturating_add(surplus) >= self.outside()
    }

    /// How many bytes of `surplus` free segments the file system needs back at once.
    pub(super) fn shortage(&self, surplus: u64) -> u64 {
        let wanted = if !self.is_in_place() {
            self.outside() + ROOMY * self.reserve()
        } else if self.is_worth_returning(surplus) {
            self.outside()
        } else {
            self.dump_need() + self.checkpoint_min()
        };
        wanted.saturating_sub(self.available())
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

    /// Decides on a request for a segment.
    ///
    /// The log leaves the last space to compaction, checkpoints and dumps, which free segments. But
    /// they may have nothing to free until more is deleted, and deletes need the log. So the log gets
    /// that space after it has waited for them in vain.
    pub(super) fn request(&mut self, stream: Stream, class: WriteClass, now: Duration) -> bool {
        if stream != Stream::Log || class == WriteClass::Normal {
            return self.allows_acquisition(stream, class);
        }
        let is_granted = self.offers_to_log(class, now);
        if is_granted {
            self.log_waits_until = None;
        }
        is_granted
    }

    /// Whether [`Self::request`] would give the log a segment. Starts the wait, but does not end it.
    pub(super) fn offers_to_log(&mut self, class: WriteClass, now: Duration) -> bool {
        let is_allowed = self.allows_acquisition(Stream::Log, class);
        if is_allowed || class == WriteClass::Normal {
            return is_allowed;
        }
        let deadline = (now.as_secs() + LOG_WAIT_SECS).next_multiple_of(LOG_WAIT_GRID_SECS);
        let has_waited = now.as_secs() >= *self.log_waits_until.get_or_insert(deadline);
        let can_create = match class {
            WriteClass::Last => self.available() >= self.segment_len,
            // Where free segments are returned to the file system, the last space is there.
            _ => !self.is_in_place() && self.fits_segment() && !self.is_dumping,
        };
        has_waited && (self.free.all > 0 || can_create)
    }

    pub(super) fn end_log_wait(&mut self) {
        self.log_waits_until = Some(0);
    }

    /// Whether a segment may be taken for a stream.
    pub(super) fn allows_acquisition(&self, stream: Stream, class: WriteClass) -> bool {
        let len = self.segment_len;
        match (class, stream) {
            (WriteClass::Normal, Stream::Bulk) if self.uploads_wait => false,
            (WriteClass::Normal, _) => self.capacity() >= self.reserve() + len,
            // Compaction may be about to turn the last segment into room for a checkpoint, or have
            // just done so. Without that checkpoint, no segment would become free again.
            (WriteClass::Last, Stream::Log)
                if self.free.all.saturating_add(self.available()) < len + self.checkpoint_min() =>
            {
                false
            }
            // The bytes that are kept free in the file system are for this, too.
            (WriteClass::Last, _) => self.free.all.max(self.available()) >= len,
            // If one of several drives has no space for checkpoints, its indexes and dumps are
            // copied to another one, which takes yet more space.
            (WriteClass::Reserve, Stream::Log) if self.is_reuse_costly() && self.is_one_of_many => {
                self.free.fresh >= len || self.creatable(self.outside()) >= len
            }
            (WriteClass::Reserve, Stream::Log) if self.is_reuse_costly() => {
                self.free.all >= len || self.fits_segment()
            }
            // Emptying a segment that a snapshot holds frees nothing, so compaction could use up
            // everything. It leaves the room of checkpoints and a segment for the log. While no
            // snapshot is known, it may also reuse a segment, which shows whether there is one. That
            // may take the segment's space again, and the log must still get one then.
            (WriteClass::Reserve, Stream::Bulk) if !self.is_in_place() => {
                let may_reuse = self.may_be_shared()
                    && self.free.all - self.free.fresh >= len
                    && self.available() >= 2 * len + self.checkpoint_min();
                may_reuse || self.free.fresh + self.available() >= self.outside() + 2 * len
            }
            (WriteClass::Reserve, _) => {
                let left = match stream {
                    // The log leaves the last one to compaction, or no space could ever be freed.
                    Stream::Log => (RESERVED_SEGMENTS - RESERVED_FOR_LOG) * len,
                    // What compaction copies frees nothing before a checkpoint. If that has no room,
                    // the last segment is worth more as room for it.
                    Stream::Bulk if !self.can_checkpoint() => len,
                    Stream::Bulk => 0,
                };
                // The need of future dumps is an estimate, and deletes are what makes it smaller.
                let outside = if self.is_dumping { self.outside() } else { self.kept };
                self.free.all.saturating_add(self.creatable(outside)) >= left + len
            }
        }
    }
}
