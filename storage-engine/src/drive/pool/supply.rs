//! Free segments: taken, created, and made ready before they are needed.
//!
//! - A **bulk** segment is written by flushes of up to a few MiB. Its space is allocated but not
//!   zero-filled, which avoids writing every byte twice. In return, the first flush of a block also
//!   updates the file system's metadata.
//! - The **log** flushes a few KiB at a time, and would pay for that update on almost every
//!   flush. So its segments are zero-filled in advance.
//! - A segment that was filled before counts as written, and suits both.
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

use super::{AcquireError, Segment, SegmentPool, State};
use crate::drive::layout::new_segment::create_file;
use crate::format::segment::{DATA_START, SegmentHeader, Stream};
use crate::planted::PlantedBug;
use crate::ports::{WriteClass, write_zeros};

/// Free segments to keep ready for the log, besides the next one, which its writer has reserved.
const READY_FOR_LOG: usize = 1;

/// What the pool lacks.
#[derive(Clone, Copy)]
enum Lack {
    /// A segment.
    Segment,
    /// Zeros in this free segment, which was never written.
    Zeros(u32),
}

impl SegmentPool {
    /// A free segment that is fit for the stream, or a new one.
    pub(super) fn supply(&self, stream: Stream, class: WriteClass) -> Result<u32, AcquireError> {
        let id = match self.take_free(stream, class)? {
            Some(id) => id,
            None => self.create()?,
        };
        if let Err(error) = self.prepare(id, stream) {
            self.release(&[id]);
            return Err(error);
        }
        Ok(id)
    }

    /// Makes sure that no write to a free segment fails for lack of space. In a store that was copied,
    /// segment files have holes where nothing was written.
    fn prepare(&self, id: u32, stream: Stream) -> Result<(), AcquireError> {
        let reserved = self.regrow(id).and_then(|()| self.files.get(id)?.fill_holes());
        reserved.map_err(|error| self.refused(error))?;
        if stream == Stream::Log { self.fill(id) } else { Ok(()) }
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
    fn take_free(&self, stream: Stream, class: WriteClass) -> Result<Option<u32>, AcquireError> {
        let mut state = self.state();
        if !state.space.allows_acquisition(stream, class) {
            return Err(AcquireError::Full);
        }
        Ok(state.take_free(stream))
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
        let header = created.map_err(|error| self.refused(error))?;
        self.state().insert_used(id, Segment { len: header.len, header: Ok(header), missing: 0 });
        // This only updates the free space figure: an error here does not affect the new segment.
        let _ = self.refresh_space();
        Ok(id)
    }

    /// Writes zeros into a segment that was never written.
    fn fill(&self, id: u32) -> Result<(), AcquireError> {
        let Some(header) = self.state().unwritten(id) else { return Ok(()) };
        let filled = self.files.get(id).and_then(|file| {
            write_zeros(&*file, DATA_START..header.len)?;
            file.sync_data()
        });
        filled.map_err(|error| self.refused(error))?;
        let written = SegmentHeader { unwritten: false, ..header };
        let segment = Segment { len: header.len, header: Ok(written), missing: 0 };
        self.state().segments.insert(id, segment);
        Ok(())
    }

    /// Converts an error from creating or zero-filling a segment.
    fn refused(&self, error: io::Error) -> AcquireError {
        match error.kind() {
            io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => {
                // The file system has less space than it reported.
                self.state().space.nothing_available();
                AcquireError::Full
            }
            _ => AcquireError::of(error),
        }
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
                let filled = self.fill(id);
                self.release(&[id]);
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

    /// Takes out the free segment that suits a stream best.
    fn take_free(&mut self, stream: Stream) -> Option<u32> {
        let suits = |id: &&u32| self.unwritten(**id).is_some() == (stream == Stream::Bulk);
        let id = *self.free.iter().find(suits).or(self.free.first())?;
        self.free.remove(&id);
        self.account_free();
        Some(id)
    }

    /// What to make next. Zeros only while there is plenty of space: a segment that is being filled
    /// is not free, so a nearly full drive would refuse writes until then.
    fn lack(&self, target: usize) -> Option<Lack> {
        let unwritten = self.free.iter().filter(|id| self.unwritten(**id).is_some());
        let (count, first) = (unwritten.clone().count(), unwritten.min());
        let needs_zeros = self.free.len() - count < READY_FOR_LOG && self.space.is_roomy();
        match first {
            Some(id) if needs_zeros => Some(Lack::Zeros(*id)),
            _ if self.free.len() < target && self.space.creatable() > 0 => Some(Lack::Segment),
            _ => None,
        }
    }
}
