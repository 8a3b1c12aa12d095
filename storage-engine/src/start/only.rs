//! What a start does only if the store has one drive: then the drive index is filled from the log as
//! that is replayed, and all damage to the log may be a loss.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::loss::{self, Loss};
use super::{Member, StartReport, refused};
use crate::drive::bulk::scan;
use crate::drive::log::LogPlace;
use crate::drive::log::recovery::From;
use crate::drive::pool::SegmentPool;
use crate::drive::shards::{Scanned, ShardIndex};
use crate::error::OpenError;
use crate::format::segment::{DATA_START, SegmentState, Stream};
use crate::index::Position;
use crate::metadata::state_machine::StateMachines;

pub(super) struct OnlyDrive<'a> {
    pool: &'a Arc<SegmentPool>,
    pub(super) shards: &'a ShardIndex,
    read_everything: bool,
    /// Up to where the drive index had read the log.
    known: BTreeMap<u32, u64>,
}

impl<'a> OnlyDrive<'a> {
    pub(super) fn new(Member { pool, shards }: &'a Member, read_everything: bool) -> Self {
        Self { pool, shards, read_everything, known: loss::known_of_log(pool, shards) }
    }

    /// What the drive proves lost, given up to where each segment was `read`; and its other damage.
    pub(super) fn losses(&self, read: &BTreeMap<u32, u64>) -> (Vec<Loss>, Vec<Loss>) {
        let (mut losses, mut damage) = (loss::shards(&self.known, read), Vec::new());
        for (cut, is_log) in loss::cut(self.pool) {
            if is_log { losses.push(cut) } else { damage.push(cut) }
        }
        (losses, damage)
    }

    /// Completes the drive index after the log was read.
    pub(super) fn finish(
        &self,
        unused: &[u32],
        only_checks: bool,
        report: &mut StartReport,
    ) -> Result<(), OpenError> {
        self.pool.release(unused);
        self.scan_bulk(report)?;
        // A check does not record how far the log was read: the next start has to find the same loss.
        if !only_checks {
            self.close_log_segments()?;
            self.shards.set_filled().map_err(|error| refused(&error))?;
        }
        Ok(())
    }

    /// Where reading begins: after the oldest checkpoint, or where the drive index stopped
    /// scanning log segments, whichever comes first.
    pub(super) fn from(&self, states: &StateMachines) -> From {
        if self.read_everything {
            return From::Everything;
        }
        let mut oldest: Option<LogPlace> = None;
        for (_, position) in states.positions() {
            let Some(place) = self.place(position) else {
                return From::Oldest;
            };
            let older = |other: LogPlace| before(place, other);
            if oldest.is_none_or(older) {
                oldest = Some(place);
            }
        }
        let unscanned = self.first_unscanned();
        match (oldest, unscanned) {
            (Some(oldest), Some(unscanned)) if before(unscanned, oldest) => From::Place(unscanned),
            (Some(oldest), _) => From::Place(oldest),
            (None, _) => From::Oldest,
        }
    }

    /// The place after an index's position, if its segment still is a log segment.
    fn place(&self, position: Position) -> Option<LogPlace> {
        let found = self.pool.segments().into_iter().find(|info| {
            info.header.is_ok_and(|header| {
                header.generation.counter == position.segment && header.stream == Some(Stream::Log)
            })
        })?;
        let retired = found.header.is_ok_and(|header| header.state == SegmentState::Retired);
        (position.sequence > 0 && !found.free && !retired).then_some(LogPlace {
            segment: found.id,
            generation: position.segment,
            offset: position.offset,
            sequence: position.sequence,
        })
    }

    /// The first log segment, in log order, that the drive index has not scanned to its end.
    fn first_unscanned(&self) -> Option<LogPlace> {
        let log = self.pool.segments().into_iter().filter_map(|info| {
            let header = info.header.ok().filter(|_| !info.free)?;
            let generation = header.generation.counter;
            let scanned = self.shards.scanned(info.id, generation);
            // Read it from its first batch on, because the sequence is known only there.
            let is_due = header.stream == Some(Stream::Log)
                && header.state != SegmentState::Retired
                && scanned < header.len;
            is_due.then_some(LogPlace {
                segment: info.id,
                generation,
                offset: DATA_START,
                sequence: 0,
            })
        });
        log.min_by_key(|place| place.generation)
    }

    /// Reads what bulk segments hold into the drive index. Damaged shards, of bulk segments and of
    /// the log, are inserted last.
    fn scan_bulk(&self, report: &mut StartReport) -> Result<(), OpenError> {
        let found = scan::all(self.pool, self.shards).map_err(|error| refused(&error))?;
        self.pool.release(&found.unused);
        report.replayed_bytes += found.bytes;
        Ok(())
    }

    /// Marks every log segment as scanned to its end: nothing is ever appended to a log segment of
    /// an earlier process.
    fn close_log_segments(&self) -> Result<(), OpenError> {
        for info in self.pool.segments() {
            let Ok(header) = info.header else { continue };
            if info.free || header.stream != Some(Stream::Log) {
                continue;
            }
            let to = Scanned {
                segment: info.id,
                generation: header.generation.counter,
                stream: Stream::Log,
                end: header.len,
            };
            self.shards.insert_found(&to, &[], &[]).map_err(|error| refused(&error))?;
        }
        Ok(())
    }
}

fn before(a: LogPlace, b: LogPlace) -> bool {
    (a.generation, a.offset) < (b.generation, b.offset)
}
