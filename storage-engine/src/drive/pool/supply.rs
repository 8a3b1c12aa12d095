//! Free segments: taken, created, and made ready before they are needed.
//!
//! - A **bulk** segment is written by flushes of up to a few MiB. Its space is allocated but not
//!   zero-filled, which avoids writing every byte twice. In return, the first flush of a block also
//!   updates the file system's metadata.
//! - The **log** flushes a few KiB at a time, and would pay for that update on almost every
//!   flush. So its segments are zero-filled in advance.
//! - A segment that was filled before counts as written, and suits both.
//! - A copy-on-write file system gets no zeros and no used segments: only the first write to
//!   allocated space can go without new space there.
//!
//! Example: the pool aims for three free segments, and a new store receives a large object:
//!
//! ```text
//! free: 1 unwritten, 2 unwritten, 3 zeros     bulk takes 1, the log would take 3
//! free: 2 unwritten, 3 zeros                  one is missing: 4 is created, unwritten
//! free: 2 unwritten, 3 zeros, 4 unwritten     the log takes 3: 2 is zero-filled, 5 is created
//! ```

use std::io;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use super::{AcquireError, Segment, SegmentPool, State};
use crate::drive::layout::new_segment::create_file;
use crate::format::segment::{DATA_START, SegmentHeader, Stream};
use crate::planted::PlantedBug;
use crate::ports::{Overwrite, WriteClass, is_full, write_zeros};

/// Free segments to keep ready for the log, besides the next one, which its writer has reserved.
const READY_FOR_LOG: usize = 1;
/// Zeros that are flushed at once while nobody waits for their segment. Commits on the same device
/// queue behind each such flush.
const BACKGROUND_STEP: u64 = 256 << 10;
/// The same for a segment that the log has requested. This is about as fast as a single flush.
const ON_DEMAND_STEP: u64 = 2 << 20;
/// Steps double this often, so that a device with slow flushes finishes in a few seconds too.
const DOUBLE_STEP_AFTER: Duration = Duration::from_millis(500);

/// What the pool lacks.
#[derive(Clone, Copy)]
enum Lack {
    /// A segment.
    Segment,
    /// Zeros in this free segment, which was never written.
    Zeros(u32),
}

impl SegmentPool {
    /// Makes a segment from [`Self::take_free`], or a new one, fit for the stream.
    pub(super) fn supply(&self, free: Option<u32>, stream: Stream) -> Result<u32, AcquireError> {
        let id = free.map_or_else(|| self.create(), Ok)?;
        let secured = if free.is_some() { self.secure(id) } else { Ok(()) };
        let prepared = secured.and_then(|()| match stream {
            Stream::Log => self.fill(id, ON_DEMAND_STEP),
            Stream::Bulk => Ok(()),
        });
        if prepared.is_err() {
            self.put_back(id, &prepared);
        }
        prepared.map(|()| id)
    }

    /// Returns a segment to the pool, unless it has turned out to lack its space.
    fn put_back(&self, id: u32, prepared: &Result<(), AcquireError>) {
        match prepared {
            Err(AcquireError::Full) => self.scrap(id),
            _ => self.release(&[id]),
        }
    }

    /// Makes sure that no write to a free segment fails for lack of space. In a store that was copied,
    /// segment files have holes where nothing was written, or share their blocks with the copy.
    fn secure(&self, id: u32) -> Result<(), AcquireError> {
        let before = self.space().available;
        let secured = self.regrow(id).and_then(|()| self.files.get(id)?.fill_holes());
        secured.map_err(|error| self.refused(error))?;
        // XFS does not say whether blocks were shared, but the space that this has taken shows it.
        let may_be_shared = self.state().space.overwrite() == Overwrite::UnlessShared;
        if may_be_shared && self.refresh_space().is_ok() {
            let taken = before.saturating_sub(self.space().available);
            if self.segment(id).is_some_and(|info| taken >= info.len / 2) {
                self.state().space.note_shared();
            }
        }
        Ok(())
    }

    /// Extends a free segment that was truncated so far that no batch might fit into it.
    fn regrow(&self, id: u32) -> io::Result<()> {
        let len = self.shortest_len;
        let Some(cut) = self.segment(id).filter(|info| info.len < len) else { return Ok(()) };
        let file = self.files.get(id)?;
        file.allocate(cut.len..len).and_then(|()| file.sync_data())?;
        let header = cut.header.map(|header| SegmentHeader { len, ..header });
        self.state().segments.insert(id, Segment { len, header, missing: 0 });
        Ok(())
    }

    /// Takes a free segment out of the pool; `None` if there is none but one may be created.
    pub(super) fn take_free(
        &self,
        stream: Stream,
        class: WriteClass,
    ) -> Result<Option<u32>, AcquireError> {
        let mut state = self.state();
        if !state.space.request(stream, class, self.world.clock.monotonic()) {
            return Err(AcquireError::Full);
        }
        Ok(state.take_free(stream, class))
    }

    /// Creates a segment that is in use from the start. Running out of space here does not fail the
    /// drive.
    pub(super) fn create(&self) -> Result<u32, AcquireError> {
        let id = {
            let mut state = self.state();
            let id = state.next_id;
            state.next_id = id.checked_add(1).ok_or(AcquireError::Full)?;
            id
        };
        let fs = &*self.world.file_system;
        let sync = !self.planted.is(PlantedBug::UnsyncedSegmentHeader);
        let created = create_file(fs, &self.paths, self.drive, (id, self.segment_len), sync);
        let created = created.and_then(|header| {
            if sync {
                fs.sync_dir(&self.paths.segments())?;
            }
            Ok(header)
        });
        if created.as_ref().is_err_and(is_full) {
            // The rename or the sync may have failed. Nothing would use the file before a restart.
            let path = self.paths.segment(id);
            let _ = fs.remove_file(&path.with_added_extension("tmp"));
            let _ = fs.remove_file(&path);
        }
        let header = created.map_err(|error| self.refused(error))?;
        self.state().insert_used(id, Segment { len: header.len, header: Ok(header), missing: 0 });
        // This only updates the free space figure: an error here does not affect the new segment.
        let _ = self.refresh_space();
        Ok(id)
    }

    /// Writes zeros into a segment that was never written, at first `step` bytes per flush.
    fn fill(&self, id: u32, step: u64) -> Result<(), AcquireError> {
        let Some(header) = self.state().lacks_zeros(id) else { return Ok(()) };
        let filled = self.flush_zeros(id, header.len, step);
        filled.map_err(|error| self.refused(error))?;
        let written = SegmentHeader { unwritten: false, ..header };
        let segment = Segment { len: header.len, header: Ok(written), missing: 0 };
        self.state().segments.insert(id, segment);
        Ok(())
    }

    pub(super) fn flush_zeros(&self, id: u32, len: u64, mut step: u64) -> io::Result<()> {
        let (file, clock) = (self.files.get(id)?, &self.world.clock);
        let mut double_at = clock.monotonic() + DOUBLE_STEP_AFTER;
        let mut start = DATA_START;
        while start < len {
            let end = start.saturating_add(step).min(len);
            write_zeros(&*file, start..end)?;
            file.sync_data()?;
            start = end;
            if clock.monotonic() >= double_at {
                step = step.saturating_mul(2);
                double_at += DOUBLE_STEP_AFTER;
            }
        }
        Ok(())
    }

    /// Converts an error from creating or zero-filling a segment.
    fn refused(&self, error: io::Error) -> AcquireError {
        if is_full(&error) {
            self.note_refusal();
        }
        AcquireError::of(error)
    }

    /// Creates and zero-fills missing segments in the background. Only one such job runs at a time.
    pub fn grow_in_background(self: &Arc<Self>) {
        if self.state().lack(self.target).is_none() || self.growing.swap(true, Ordering::AcqRel) {
            return;
        }
        let pool = Arc::clone(self);
        let grow = move || {
            while pool.health.failure().is_none() {
                let Some(lack) = pool.take_lack() else { break };
                if let Err(error) = pool.make(lack) {
                    tracing::warn!(%error, "no free segments could be prepared in advance");
                    break;
                }
            }
            pool.growing.store(false, Ordering::Release);
        };
        self.world.runtime.spawn_blocking("segment-pool", Box::new(grow));
    }

    /// Picks what to make next. A segment is not free while it is being zero-filled.
    fn take_lack(&self) -> Option<Lack> {
        let mut state = self.state();
        let lack = state.lack(self.target);
        if let Some(Lack::Zeros(id)) = lack {
            state.free.remove(&id);
            state.account_free();
        }
        lack
    }

    fn make(&self, lack: Lack) -> Result<(), AcquireError> {
        match lack {
            Lack::Segment => self.create().map(|id| self.release(&[id])),
            Lack::Zeros(id) => {
                let filled = self.fill(id, BACKGROUND_STEP);
                self.put_back(id, &filled);
                filled
            }
        }
    }
}

impl State {
    /// The header of a segment whose space is allocated, but was never filled. Its state does not
    /// matter: a crash leaves segments that were activated for bulk data and never written.
    fn unwritten(&self, id: u32) -> Option<SegmentHeader> {
        self.segments.get(&id)?.header.ok().filter(|header| header.unwritten)
    }

    /// The header of a segment that has to be zero-filled for the log.
    fn lacks_zeros(&self, id: u32) -> Option<SegmentHeader> {
        self.unwritten(id).filter(|_| self.space.overwrite() != Overwrite::CopyOnWrite)
    }

    /// Takes out the free segment that suits a stream best; `None` if a new one is better.
    fn take_free(&mut self, stream: Stream, class: WriteClass) -> Option<u32> {
        let id = if self.space.replaces_used() {
            let last_resort = self.usable().next().filter(|_| !self.space.fits_segment());
            self.usable().find(|id| self.is_fresh(*id)).or(last_resort)?
        } else {
            // Compaction has to learn whether the segments that it frees are worth anything.
            let must_reuse = (stream, class) == (Stream::Bulk, WriteClass::Reserve)
                && self.space.may_be_shared();
            let suits = |id: &u32| {
                if must_reuse {
                    return !self.is_fresh(*id);
                }
                self.unwritten(*id).is_some() == (stream == Stream::Bulk)
            };
            self.usable().find(suits).or_else(|| self.usable().next())?
        };
        self.free.remove(&id);
        self.account_free();
        Some(id)
    }

    /// What to make next. Zeros only while there is plenty of space: a segment that is being filled
    /// is not free, so a nearly full drive would refuse writes until then.
    fn lack(&self, target: usize) -> Option<Lack> {
        let replaces_used = self.space.replaces_used();
        let ready = self.usable().filter(|id| !replaces_used || self.is_fresh(*id));
        let unfilled = ready.clone().filter(|id| self.lacks_zeros(*id).is_some());
        let (ready, count, first) = (ready.count(), unfilled.clone().count(), unfilled.min());
        let needs_zeros = ready - count < READY_FOR_LOG && self.space.is_roomy();
        match first {
            Some(id) if needs_zeros => Some(Lack::Zeros(id)),
            _ if ready < target && self.space.may_grow() => Some(Lack::Segment),
            _ => None,
        }
    }
}
