//! Every size and trigger of the engine in one value, so that the simulator can shrink them.

use std::ops::RangeInclusive;
use std::time::Duration;

use crate::planted::Planted;

/// Bytes of one block: the unit of checksums and of verified reads.
pub(crate) const BLOCK_LEN: usize = 64 << 10;
/// Bytes of one page: batches start on its boundaries and no page of a flushed batch is rewritten.
pub(crate) const PAGE_LEN: usize = 4 << 10;
/// The most bytes one object may have when put in one piece.
pub(crate) const OBJECT_MAX: u64 = 5 << 30;
/// The allowed lengths of a segment, in whole pages. The shortest has room for a few batches; the
/// longest keeps offsets within bounds.
pub(crate) const SEGMENT_LENS: RangeInclusive<u64> = 32 << 10..=1 << 32;
/// What a segment holds besides the payload of one batch, at most: its header, the batch's head and
/// tables, its footer.
const SEGMENT_HEADS: usize = 4 * PAGE_LEN;
/// The most rows that one command may change, so that no command delays the next ones for long.
pub(crate) const ROWS_MAX: u32 = 4_000;
/// Indexes and their snapshots are flushed after so many bytes. One flush of gigabytes at the end would
/// stall the WAL on the same device, and until then their dirty pages would displace the cached ones.
pub(crate) const UNFLUSHED_MAX: u64 = 16 << 20;

/// The caches of all drive indexes together.
const DRIVE_INDEX_CACHES: usize = 32 << 20;
/// The least share of that: enough for the branch pages of several million shards.
const DRIVE_INDEX_CACHE_MIN: usize = 4 << 20;

/// Sizes and triggers. The relations between them are checked by [`Limits::check`], at every start.
#[derive(Clone, Debug)]
pub struct Limits {
    /// Length of a segment: whole pages, 32 KiB to 4 GiB.
    pub segment_len: u64,
    /// Free segments kept ready for use.
    pub pool_target: usize,
    /// Further free segments are deleted once they have not been needed for this long. It is also
    /// the least time between two rounds of dumps that are written only to free space.
    pub trim_after: Duration,
    /// How many segment files stay open; those in use are never closed. A drive can have more
    /// segments than a process may have open files.
    pub open_segments: usize,
    /// Objects up to this size are written to the log next to their command.
    pub small_max: usize,
    /// The most payload bytes of one fragment. It fits into a segment and into a writer's queue.
    pub fragment_max: usize,
    /// From this many bytes on, an MD5 is computed together with those of other uploads.
    pub md5_apart_min: usize,
    /// Written bytes of a bulk segment after which a flush begins without a request, so that the last
    /// flush of a large upload has little left to do. A device with slow flushes gets a multiple.
    pub write_back: u64,
    /// A log flush that has reached this many bytes takes no more commands. With one more small
    /// object it still fits into a segment.
    pub log_batch_max: usize,
    /// The most bytes waiting for a writer.
    pub queue_bytes: usize,
    /// Applied commands after which an index is checkpointed.
    pub checkpoint_commands: u64,
    /// Overlay bytes after which an index is checkpointed.
    pub checkpoint_bytes: usize,
    /// Overlay bytes of one group above which writers wait for its checkpoint, which must be due by
    /// then. During replay at startup, a checkpoint is taken when the overlays of all groups
    /// together reach this size.
    pub overlay_max: usize,
    /// Log bytes after which a checkpoint is taken, so that a start replays little.
    pub checkpoint_log_bytes: u64,
    /// Cache of one index.
    pub index_cache: usize,
    /// Whether new indexes have sorted runs. Only tests turn it off, to get indexes of older formats.
    pub creates_runs: bool,
    /// Cache of one drive index, if this is less.
    pub drive_index_cache: usize,
    /// Length of an index file up to which a start verifies every page of it. Pages of a longer one
    /// are verified when they are read, and all of them in the background after the start.
    pub index_check_max: u64,
    /// From so many extents on, a start after a crash counts only the newest before it is healthy.
    /// A cluster advances its mark after so many commands per node.
    pub marked_extents_min: u64,
    /// How much log may be held for dumps. A group is dumped when the log that waits for its next
    /// dump is more than half of this, and more than the size of its newest dump.
    pub held_log_max: u64,
    /// The time between two rounds of packing. Small objects are packed once they are older.
    pub packing_delay: Duration,
    /// Idle time after which a durable mark is written.
    pub mark_after: Duration,
    /// How often to check that the drive is still in its folder.
    pub look_every: Duration,
    /// The minimum size of every part of an upload except the last.
    pub part_min: u64,
    /// How long the result of a completed upload is remembered.
    pub remember_completion: Duration,
    /// About how many rows one step of a sweep changes; not more than one command may change.
    pub sweep_rows: u32,
    /// The most events that the feed of a bucket keeps.
    pub feed_keep: u64,
    /// The most bytes of a backup's pack, unless it has only one extent.
    pub pack_max: usize,
    /// About how many rows a chunk of a backup has; four times as many in the table of extents.
    pub chunk_rows: u64,
    /// The most bytes of changed keys that a group records for the next backup to one target.
    pub changed_keys_max: usize,
    /// A bug that a test planted; none outside such tests.
    pub planted: Planted,
}

/// Two limits contradict each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the limits contradict each other: {0}")]
pub struct LimitsError(&'static str);

impl Limits {
    /// Checks that the limits do not contradict each other. If they did, writes could be refused,
    /// or wait, for ever.
    pub fn check(&self) -> Result<(), LimitsError> {
        let pages = self.segment_len.is_multiple_of(PAGE_LEN as u64);
        let room = usize::try_from(self.segment_len).unwrap_or(usize::MAX);
        let fits = |payload: usize| payload.saturating_add(SEGMENT_HEADS) <= room;
        let fragment = self.copy_batch_max();
        let relations = [
            (pages && SEGMENT_LENS.contains(&self.segment_len), "no segment has this length"),
            (self.fragment_max > 0, "a fragment is empty"),
            (fits(fragment), "a fragment does not fit into a segment"),
            (fragment < self.queue_bytes, "a fragment does not fit into the queue"),
            (self.small_max < self.queue_bytes, "a small object does not fit into the queue"),
            (
                fits(self.log_batch_max.saturating_add(self.small_max)),
                "a log flush does not fit into a segment",
            ),
            (
                self.checkpoint_bytes <= self.overlay_max,
                "writers wait for a checkpoint that is not due",
            ),
            ((1..=ROWS_MAX).contains(&self.sweep_rows), "a sweep's step is no command"),
        ];
        let broken = relations.iter().find(|(holds, _)| !holds);
        broken.map_or(Ok(()), |(_, what)| Err(LimitsError(what)))
    }

    /// The limits for a drive of `total` bytes. Free space is reserved in whole segments, and the
    /// log is kept in whole segments, so a small drive has short ones.
    pub fn for_drive(total: u64) -> Self {
        let segment_len = match total {
            total if total >= 1 << 40 => 256 << 20,
            total => 1 << (total / 512).clamp(4 << 20, 64 << 20).ilog2(),
        };
        let limits = Self {
            segment_len,
            pool_target: 3,
            trim_after: Duration::from_secs(15),
            open_segments: 384,
            small_max: BLOCK_LEN,
            fragment_max: 1 << 20,
            md5_apart_min: 128 << 10,
            write_back: 1 << 20,
            log_batch_max: 2 << 20,
            queue_bytes: 32 << 20,
            checkpoint_commands: 20_000,
            checkpoint_bytes: usize::try_from(total / 64)
                .map_or(16 << 20, |part| part.clamp(1 << 20, 16 << 20)),
            overlay_max: 128 << 20,
            checkpoint_log_bytes: 256 << 20,
            index_cache: 32 << 20,
            creates_runs: true,
            drive_index_cache: DRIVE_INDEX_CACHES,
            index_check_max: 16 << 20,
            marked_extents_min: 20_000,
            held_log_max: (total / 32).clamp(2 * segment_len, 1 << 30),
            packing_delay: Duration::from_secs(30),
            mark_after: Duration::from_secs(1),
            look_every: Duration::from_secs(1),
            part_min: 5 << 20,
            remember_completion: Duration::from_hours(24),
            sweep_rows: 1_000,
            feed_keep: 1_000_000,
            pack_max: 64 << 20,
            chunk_rows: 8_192,
            changed_keys_max: 16 << 20,
            planted: Planted::default(),
        };
        limits.with_segments_of(segment_len)
    }

    /// Divides the cache for drive indexes among this many drives. Their keys ascend, so writes
    /// need little cache, and a read that misses it costs one page.
    #[must_use]
    pub(crate) fn with_drives(self, drives: usize) -> Self {
        let share = (DRIVE_INDEX_CACHES / drives.max(1)).max(DRIVE_INDEX_CACHE_MIN);
        // It never grows again: a new store has one member before its other drives join.
        Self { drive_index_cache: self.drive_index_cache.min(share), ..self }
    }

    /// Shrinks caches and queues for a process that may use only so much memory. Each of the six
    /// indexes has a cache, an overlay that grows and one that is being checkpointed.
    #[must_use]
    pub(crate) fn within_memory(self, memory: usize) -> Self {
        let share = (memory / 128).max(1 << 20);
        Self {
            index_cache: self.index_cache.min(2 * share),
            checkpoint_bytes: self.checkpoint_bytes.min(share),
            overlay_max: self.overlay_max.min(8 * share),
            queue_bytes: self.queue_bytes.min(4 * share),
            pack_max: self.pack_max.min(16 * share),
            changed_keys_max: self.changed_keys_max.min(share),
            ..self
        }
    }

    /// Adapts the limits to a drive whose segments have this length: those that depend on it change
    /// with it, so that short segments are filled as well and recycled as often as long ones.
    #[must_use]
    pub(crate) fn with_segments_of(self, segment_len: u64) -> Self {
        let held_max = segment_len.saturating_mul(16).min(1 << 30).max(2 * segment_len);
        Self {
            segment_len,
            fragment_max: self
                .fragment_max
                .min(usize::try_from(segment_len / 32).unwrap_or(usize::MAX)),
            checkpoint_log_bytes: self.checkpoint_log_bytes.min(4 * segment_len),
            held_log_max: self.held_log_max.clamp(2 * segment_len, held_max),
            ..self
        }
    }

    /// The most payload bytes of one batch that compaction writes. A batch occupies whole pages.
    /// Smaller batches would waste so much of them that a segment that was just compacted would
    /// seem worth compacting again.
    pub(crate) fn copy_batch_max(&self) -> usize {
        let part = usize::try_from(self.segment_len / 8).unwrap_or(usize::MAX);
        self.fragment_max.max(part.min(BLOCK_LEN))
    }

    /// The most bytes that one command may take in the log, with its small objects.
    pub(crate) fn command_max(&self) -> usize {
        let room = usize::try_from(self.segment_len).unwrap_or(usize::MAX);
        room.saturating_sub(self.log_batch_max + SEGMENT_HEADS).min(1 << 20)
    }

    /// The most bytes of a command in a cluster. Every node must be able to log it, also one with
    /// the shortest segments that a drive gets.
    pub(crate) fn ordered_command_max(&self) -> usize {
        let shortest = usize::try_from(self.segment_len).unwrap_or(usize::MAX).min(4 << 20);
        shortest.saturating_sub(self.log_batch_max + SEGMENT_HEADS)
    }

    /// The bytes of a sorted run. However few rows a checkpoint has, it may rewrite about ten runs in
    /// each level of each table, and those must fit into the reserve.
    pub(crate) fn run_len(&self) -> usize {
        (self.checkpoint_bytes / 64).max(256)
    }

    /// File system space that is reserved for checkpoints. What dumps need depends on the size of
    /// the indexes, and is reserved in addition.
    pub(crate) fn reserve_bytes(&self) -> u64 {
        4 * self.checkpoint_bytes as u64
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_counts_in_segments_follows_their_length() {
        let of = |total| {
            let limits = Limits::for_drive(total);
            (limits.segment_len >> 20, limits.held_log_max >> 20, limits.checkpoint_log_bytes >> 20)
        };
        assert_eq!(of(1 << 30), (4, 32, 16));
        assert_eq!(of(2 << 30), (4, 64, 16));
        assert_eq!(of(20 << 30), (32, 512, 128));
        assert_eq!(of(100 << 30), (64, 1024, 256));
        assert_eq!(of(8 << 40), (256, 1024, 256));
        let small = Limits::for_drive(1 << 40).with_segments_of(4 << 20);
        assert_eq!((small.held_log_max, small.checkpoint_log_bytes), (64 << 20, 16 << 20));
    }

    #[test]
    fn drives_share_the_cache_of_their_indexes() {
        let mib = |drives| Limits::for_drive(1 << 40).with_drives(drives).drive_index_cache >> 20;
        assert_eq!([0, 1, 6, 60].map(mib), [32, 32, 5, 4]);
        let new_store = Limits::for_drive(1 << 40).with_drives(4).with_drives(1);
        assert_eq!(new_store.drive_index_cache, 8 << 20);
    }

    #[test]
    fn limits_of_every_drive_go_together_and_contradictions_are_named() {
        for total in 20..50 {
            let limits = Limits::for_drive(1 << total);
            assert_eq!(limits.check(), Ok(()), "2^{total} bytes");
            // All lengths that the setting `segment_size` allows.
            for segment in 22..=30 {
                assert_eq!(limits.clone().with_segments_of(1 << segment).check(), Ok(()));
            }
        }
        let good = Limits::for_drive(1 << 30);
        let broken = [
            (Limits { segment_len: 5_000, ..good.clone() }, "length"),
            (Limits { segment_len: 16 << 10, ..good.clone() }, "length"),
            (Limits { fragment_max: 0, ..good.clone() }, "empty"),
            (Limits { fragment_max: 4 << 20, ..good.clone() }, "into a segment"),
            (Limits { queue_bytes: good.fragment_max, ..good.clone() }, "into the queue"),
            (Limits { log_batch_max: 4 << 20, ..good.clone() }, "log flush"),
            (Limits { overlay_max: good.checkpoint_bytes - 1, ..good.clone() }, "not due"),
            (Limits { sweep_rows: 0, ..good.clone() }, "sweep"),
            (Limits { sweep_rows: ROWS_MAX + 1, ..good.clone() }, "sweep"),
        ];
        for (limits, word) in broken {
            let error = limits.check().expect_err(word).to_string();
            assert!(error.contains(word), "{error}");
        }
    }
}
