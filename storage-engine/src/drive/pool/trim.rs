//! Returns free segments to the file system.
//!
//! - The pool keeps a few free segments for good. Any others are deleted once they have not been
//!   needed for [`Limits::trim_after`], so a steady stream of overwrites keeps reusing the same files.
//! - They are deleted at once if the file system lacks the room for checkpoints and dumps, or if
//!   reusing them would need space.
//! - The segment with the newest generation is never deleted: the next start continues counting from
//!   the newest one that it finds, and takes a later one in the drive index for a loss. If its space
//!   is needed for a checkpoint, it is truncated to its header instead.
//!
//! A crash may undo a deletion, or keep it while the drive index still has the row of the segment.
//! Neither does harm: a segment is free only after a checkpoint in which nothing points into it, and
//! a start drops such rows and gives new files higher numbers. A reader with an outdated location
//! finds no file and looks the location up again, as it does when the segment was reused.

use std::io;
use std::time::Duration;

use super::space::{NEEDED_SEGMENTS, RESERVED_SEGMENTS};
use super::{Segment, SegmentPool, State};
use crate::drive::layout::segment_name;
use crate::format::segment::{DATA_START, SegmentState};
use crate::limits::{Limits, PAGE_LEN};
use crate::ports::{OpenMode, is_full};

/// The most files deleted in one step, so that compaction and a stop do not wait long.
const STEP_MAX: usize = 32;
/// One part in this many of the used space may stay in the pool as well, up to the size of the log:
/// the log returns its segments in bursts, and new ones would have to be zero-filled.
const CUSHION_PART: u64 = 32;
/// The shortest file whose header a start reads.
const STUB_LEN: u64 = DATA_START + PAGE_LEN as u64;

/// Tracks which part of the pool is not needed.
#[derive(Debug)]
pub(super) struct Trim {
    period: Duration,
    cushion_max: u64,
    /// The bytes that the pool keeps for good: the reserve, and one segment for uploads.
    small_pool: u64,
    /// The bytes that it keeps even if uploads need them: what the log and compaction need.
    least_pool: u64,
    period_start: Duration,
    /// The fewest free bytes since `period_start`.
    least_free: u64,
    /// Bytes that were not needed in the last period and are still to be deleted.
    due: u64,
    next_probe: Duration,
    /// Bytes deleted since the start.
    returned: u64,
    has_warned: bool,
}

impl Trim {
    pub(super) fn new(limits: &Limits, segment_len: u64, now: Duration) -> Self {
        Self {
            period: limits.trim_after,
            cushion_max: limits.held_log_max,
            small_pool: (limits.pool_target as u64).max(RESERVED_SEGMENTS + 1) * segment_len,
            least_pool: NEEDED_SEGMENTS * segment_len,
            period_start: now,
            least_free: 0,
            due: 0,
            next_probe: now,
            returned: 0,
            has_warned: false,
        }
    }

    pub(super) fn note_free(&mut self, bytes: u64) {
        self.least_free = self.least_free.min(bytes);
    }

    pub(super) fn start_period(&mut self, now: Duration, free: u64) {
        (self.period_start, self.least_free) = (now, free);
    }
}

/// A segment that has left the pool and whose file is to be deleted.
struct Doomed {
    id: u32,
    segment: Segment,
}

impl SegmentPool {
    /// Deletes free segments that are not needed, or whose space is. Returns whether there may be
    /// more to delete. Blocks.
    pub(crate) fn trim(&self) -> bool {
        if self.planted.is(crate::planted::PlantedBug::FreeSegmentsKept) {
            self.keep_checkpoint_room();
            return false;
        }
        // An outdated figure does no harm: this is called again.
        let _ = self.refresh_space();
        self.probe_withheld();
        let doomed = self.state().take_surplus(self.world.clock.monotonic());
        let has_more = self.delete(doomed) == STEP_MAX;
        self.keep_checkpoint_room();
        has_more
    }

    /// Deletes free segments until the file system has this many bytes available; returns whether
    /// it has. The segments that the log and compaction need are kept. Blocks.
    pub(crate) fn make_room(&self, bytes: u64) -> bool {
        let _ = self.refresh_space();
        let lacking = bytes.saturating_sub(self.available());
        let doomed = self.state().take_bytes(lacking, NEEDED_SEGMENTS * self.segment_len);
        self.delete(doomed);
        self.available() >= bytes
    }

    /// Deletes a free segment, so that the file system has its space again; returns whether it did.
    /// Before deletes can free space, a checkpoint has to be written outside of segments, and
    /// another program may have used the space that was reserved for that. The segments that the
    /// log and compaction need are kept. Blocks.
    pub(crate) fn give_up_one(&self) -> bool {
        self.give_up(NEEDED_SEGMENTS)
    }

    /// The same, even if no free segment is left then. Only for a checkpoint after which segments
    /// return to the pool at once. Blocks.
    pub(crate) fn give_up_even_the_last(&self) -> bool {
        self.give_up(0) || self.truncate_newest()
    }

    /// Frees the space of the free segment with the newest generation, but keeps its header. The
    /// file is deleted once another segment is newer. Returns whether it was truncated. Blocks.
    fn truncate_newest(&self) -> bool {
        let Some(id) = self.state().withdraw_newest() else { return false };
        // A call that fails may have taken effect, so the file decides.
        let _ = self.files.get(id).and_then(|file| file.set_len(STUB_LEN));
        let Ok(info) = self.reload(id) else { return false };
        let mut state = self.state();
        if info.missing == 0 {
            state.unusable.remove(&id);
            state.account_free();
            return false;
        }
        state.trim.returned += info.missing;
        drop(state);
        let _ = self.refresh_space();
        warn_given_up();
        true
    }

    /// Gives up a free segment as soon as the file system has no room for a checkpoint. Without one
    /// nothing becomes free, and once the last free segment is in use it is too late. Blocks.
    pub(crate) fn keep_checkpoint_room(&self) {
        let _ = self.refresh_space();
        if !self.can_checkpoint() {
            self.give_up_one();
        }
    }

    fn give_up(&self, left: u64) -> bool {
        let doomed = self.state().take_bytes(1, left * self.segment_len);
        let has_deleted = self.delete(doomed) > 0;
        if has_deleted {
            warn_given_up();
        }
        has_deleted
    }

    /// Handles a write or flush inside a segment that has failed for lack of space. The space of
    /// that file was allocated, so this file system copies on write, and no free segment can be
    /// relied on: they are deleted, which frees what can be freed. Blocks.
    pub(crate) fn ran_out_of_space(&self, id: u32) {
        self.reset_file(id);
        self.note_refusal();
        let mut state = self.state();
        state.space.note_shared();
        let State { unusable, free, .. } = &mut *state;
        unusable.clone_from(free);
        state.account_free();
        drop(state);
        self.delete_unusable();
    }

    /// After a failed flush, the page cache may show bytes that the device does not have, and the
    /// open file refuses further flushes.
    pub(super) fn reset_file(&self, id: u32) {
        if let Ok(file) = self.files.get(id) {
            // If this fails, later flushes of that handle go on failing, which is safe.
            let _ = file.drop_cache();
        }
        self.files.forget(id);
    }

    /// Records that the file system has refused space. Blocks.
    pub(super) fn note_refusal(&self) {
        let _ = self.refresh_space();
        self.state().space.nothing_available();
    }

    /// Deletes a segment that nothing needs instead of putting it into the pool. Blocks.
    pub(super) fn scrap(&self, id: u32) {
        self.state().unusable.insert(id);
        self.release(&[id]);
        self.delete_unusable();
    }

    fn delete_unusable(&self) {
        let doomed = self.state().take_unusable(usize::MAX);
        self.delete(doomed);
    }

    /// Returns how many of the files were deleted. The others go back into the pool.
    fn delete(&self, doomed: Vec<Doomed>) -> usize {
        let (fs, mut deleted) = (&self.world.file_system, 0);
        for Doomed { id, segment } in doomed {
            let removed = fs.remove_file(&self.paths.segment(id));
            // Only now, or a reader could put the file back into the cache, which would hold its space.
            self.files.forget(id);
            let mut state = self.state();
            match removed {
                Err(error) if error.kind() != io::ErrorKind::NotFound => {
                    if !std::mem::replace(&mut state.trim.has_warned, true) {
                        tracing::warn!(%error, "a free segment could not be deleted");
                    }
                    state.segments.insert(id, segment);
                    state.free.insert(id);
                    state.account_free();
                }
                _ => {
                    state.unusable.remove(&id);
                    state.trim.returned += segment.len;
                    deleted += 1;
                }
            }
        }
        if deleted > 0 {
            // A file that returns after a power cut is deleted again. Its number is not reused
            // before the next start, which syncs the folder.
            let _ = fs.sync_dir(&self.paths.segments());
            let _ = self.refresh_space();
        }
        deleted
    }

    /// Tries whether space that the file system has refused, although it reports it as available, can
    /// be had by now: a quota may have been raised.
    fn probe_withheld(&self) {
        let (now, mut state) = (self.world.clock.monotonic(), self.state());
        let sizes = state.space.probes();
        if sizes.is_empty() || now < state.trim.next_probe {
            return;
        }
        state.trim.next_probe = now + state.trim.period / 4;
        drop(state);
        // No segment has this number, and a start removes temporary files.
        let path = self.paths.segments().join(format!("{}.tmp", segment_name(0)));
        let fs = &self.world.file_system;
        for bytes in sizes {
            let allocated = fs.open(&path, OpenMode::CreateNew).and_then(|file| {
                file.allocate(0..bytes)?;
                file.sync_data()
            });
            let _ = fs.remove_file(&path);
            match allocated {
                Ok(()) => return self.state().space.granted(bytes),
                Err(error) if is_full(&error) => {}
                // Running out of space can abort a journal. No other write would notice that,
                // because uploads are already rejected.
                Err(error) if error.kind() == io::ErrorKind::ReadOnlyFilesystem => {
                    return self.health.fail_in("a test for free space", &error);
                }
                Err(_) => return,
            }
        }
    }

    /// The bytes of the segments that were deleted since the drive was opened.
    pub(crate) fn returned_bytes(&self) -> u64 {
        self.state().trim.returned
    }
}

fn warn_given_up() {
    tracing::warn!(
        "the file system is full: a free segment was deleted, so that deletes have the space they \
         need"
    );
}

impl State {
    /// Stops the reuse of the newest segment, if its header says that it is free. A start would
    /// report the truncation of any other segment as a loss.
    fn withdraw_newest(&mut self) -> Option<u32> {
        let newest = self.newest_counter();
        let id = self.usable().find(|id| self.counter_of(*id) == newest)?;
        self.segments.get(&id)?.header.ok().filter(|header| header.state == SegmentState::Free)?;
        self.unusable.insert(id);
        self.account_free();
        Some(id)
    }

    /// Takes out the free segments that are to be deleted now.
    fn take_surplus(&mut self, now: Duration) -> Vec<Doomed> {
        if self.space.replaces_used() {
            let used: Vec<_> = self.free.iter().copied().filter(|id| !self.is_fresh(*id)).collect();
            let newest = self.newest_counter();
            // The newest cannot be deleted yet, so it stays as a last resort of the log.
            for id in used {
                if self.counter_of(id) < newest {
                    self.unusable.insert(id);
                }
            }
            self.account_free();
        }
        let mut doomed = self.take_unusable(STEP_MAX);
        if now >= self.trim.period_start + self.trim.period {
            let all: u64 = self.segments.values().map(|segment| segment.len).sum();
            let cushion = ((all - self.space.free()) / CUSHION_PART).min(self.trim.cushion_max);
            self.trim.due = self.trim.least_free.saturating_sub(self.trim.small_pool + cushion);
            self.trim.start_period(now, self.space.free());
        }
        let kept = if self.space.is_starved_by_pool() {
            self.trim.least_pool
        } else {
            self.trim.small_pool
        };
        let surplus = self.space.free().saturating_sub(kept);
        let idle = if self.space.is_worth_returning(surplus) { self.trim.due } else { 0 };
        let mut wanted = idle.max(self.space.shortage(surplus));
        while wanted > 0
            && doomed.len() < STEP_MAX
            && let Some(spare) = self.take_spare(kept)
        {
            wanted = wanted.saturating_sub(spare.segment.len);
            doomed.push(spare);
        }
        doomed
    }

    /// Takes out free segments of at least `bytes`, as far as `left` bytes stay in the pool.
    fn take_bytes(&mut self, mut bytes: u64, left: u64) -> Vec<Doomed> {
        let mut doomed = Vec::new();
        while bytes > 0
            && let Some(spare) = self.take_unusable(1).pop().or_else(|| self.take_spare(left))
        {
            bytes = bytes.saturating_sub(spare.segment.len);
            doomed.push(spare);
        }
        doomed
    }

    fn take_unusable(&mut self, most: usize) -> Vec<Doomed> {
        if self.unusable.is_empty() {
            return Vec::new();
        }
        let newest = self.newest_counter();
        let free = self.unusable.intersection(&self.free).copied();
        let ids: Vec<_> = free.filter(|id| self.counter_of(*id) < newest).take(most).collect();
        ids.into_iter().filter_map(|id| self.take(id)).collect()
    }

    /// Takes out one free segment, if `left` bytes stay in the pool: the least recently used, which
    /// is the most likely to be shared with a snapshot, or never to have been zero-filled.
    fn take_spare(&mut self, left: u64) -> Option<Doomed> {
        let oldest = self.usable().min_by_key(|id| self.counter_of(*id))?;
        let len = self.segments.get(&oldest)?.len;
        if self.space.free() < len + left || self.counter_of(oldest) == self.newest_counter() {
            return None;
        }
        self.trim.due = self.trim.due.saturating_sub(len);
        self.trim.least_free = self.trim.least_free.saturating_sub(len);
        let doomed = self.take(oldest);
        self.account_free();
        doomed
    }

    fn take(&mut self, id: u32) -> Option<Doomed> {
        self.free.remove(&id);
        Some(Doomed { id, segment: self.segments.remove(&id)? })
    }

    pub(super) fn newest_counter(&self) -> u64 {
        self.segments.keys().map(|id| self.counter_of(*id)).max().unwrap_or(0)
    }
}
