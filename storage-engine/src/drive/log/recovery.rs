//! Reading the log back at a start: what counts, what was torn, what is rot.
//!
//! The reader knows which file sequence comes next. At each place there are four cases:
//! - an intact batch that begins with it: it counts;
//! - nothing intact here or later: the log ends here, and the bytes here were torn or never
//!   written;
//! - an intact batch further on that begins with it: the bytes between are the unacknowledged tail
//!   of an earlier process, and the next process continued after them;
//! - an intact batch further on that begins with a later sequence and states that the expected one
//!   is durable: the bytes between were acknowledged and are *rot*. The rot is reported, its intact
//!   records are used, and reading continues: rot never cuts off what follows it.
//!
//! A later batch that does not state this was never acknowledged itself, because there is only one
//! flush at a time; the log ends before it.
//!
//! Retired segments are read in two cases only: for their shards, when the drive index is rebuilt,
//! and for missing commands, when the loss of these was accepted. Any retired segment may be gone:
//! that is not rot.
//!
//! A segment is flushed and its cached pages are dropped before it is replayed: after a process was
//! killed, the page cache may hold data that the device does not have. One case cannot be
//! recognized with a single drive: rot in the very last batch, if no later batch or mark states its
//! sequence, looks like a torn tail. A page that the device cannot read is treated as rot, and is
//! reported even in the very last batch.

use std::collections::BTreeMap;

use coffer_types::{ExtentId, GroupId, Timestamp};

use super::chain::{Found, follow_back};
use super::segments::LogSegments;
use super::{LogEnd, LogPlace};
use crate::drive::bulk::scan;
use crate::drive::pool::{SegmentInfo, SegmentPool};
use crate::drive::reader::SegmentReader;
use crate::drive::shards::{Location, ShardKey};
use crate::format::batch::{BatchHead, BatchView, PlacedRecord};
use crate::format::command_header::{CommandHeader, LogTimes};
use crate::format::record::RecordKind;
use crate::format::roster::Slot;
use crate::format::segment::{DATA_START, SegmentHeader, SegmentState, Stream};
use crate::planted::PlantedBug;

/// Where to begin.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum From {
    /// With the oldest segment that is not retired.
    Oldest,
    /// With the oldest segment that has an intact header, including retired ones.
    Everything,
    /// At this place; if its segment is gone, with the oldest segment.
    Place(LogPlace),
    /// The same after a clean stop, which has left nothing unflushed in retired segments.
    CleanStop(LogPlace),
}

/// One entry of a batch.
#[derive(Debug)]
pub(crate) enum Entry<'b> {
    /// A command, or an internal entry of the log that also takes an index (`body` is `None`).
    Command { group: GroupId, term: u64, index: u64, times: LogTimes, body: Option<&'b [u8]> },
    /// A small shard.
    Shard { key: ShardKey, location: Location, intact: bool },
}

/// A batch that counts.
#[derive(Debug)]
pub(crate) struct ReadBatch<'b> {
    pub(crate) entries: Vec<Entry<'b>>,
    /// Whether its segment is retired.
    pub(crate) retired: bool,
    /// The term of its writer. Entries of earlier terms were written again.
    pub(crate) term: u64,
    /// Its first file sequence.
    pub(crate) first: u64,
    pub(crate) end: LogPlace,
    /// All damage found so far, including that in this batch.
    pub(crate) damage: &'b [Damage],
}

/// Damage in a part of the log that was acknowledged, or may have been.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Damage {
    pub(crate) segment: u32,
    pub(crate) offset: u64,
    pub(crate) what: Damaged,
}

/// What is damaged.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Damaged {
    /// All records of these sequences.
    Records { first: u64, last: u64 },
    /// A record whose header is damaged, so that its kind is unknown.
    Record { sequence: u64 },
    /// A command.
    Command { group: GroupId, index: u64 },
    /// A small shard.
    Shard { extent: ExtentId },
    /// A whole segment: neither a header slot nor the first batch can be read.
    Segment,
}

impl Damaged {
    /// Whether commands may be lost with it.
    pub(crate) fn may_lose_commands(&self) -> bool {
        !matches!(self, Self::Shard { .. })
    }
}

/// The result of reading the log, besides the batches that were passed to the callback.
#[derive(Debug, Default)]
pub(crate) struct Recovered {
    pub(crate) end: LogEnd,
    /// The segment in which the log ends, and the offset.
    pub(crate) place: (u32, u64),
    pub(crate) damage: Vec<Damage>,
    pub(crate) bytes: u64,
    /// Segments that were activated and never written.
    pub(crate) unused: Vec<u32>,
}

/// Why the log could not be read.
#[derive(Debug, thiserror::Error)]
pub(crate) enum RecoveryError<E> {
    /// The file system refused.
    #[error("a segment cannot be read")]
    Io(#[source] std::io::Error),
    /// The callback failed; the damage found until then may be the cause.
    #[error("the contents of the log were rejected")]
    Refused(#[source] E, Vec<Damage>),
}

/// Reads the log from a place on and calls `each` with every batch that counts, in order.
pub(crate) fn read<E>(
    segments: &LogSegments,
    from: From,
    each: &mut dyn FnMut(&ReadBatch<'_>) -> Result<(), E>,
) -> Result<Recovered, RecoveryError<E>> {
    let mut recovered = Recovered::default();
    let readers = find(segments, from, &mut recovered).map_err(RecoveryError::Io)?;
    let start = position(&readers, from);
    let limits = kept_limits(&readers);
    let mut walk = Walk {
        readers: &readers,
        limits: &limits,
        recovered,
        next: 0,
        at: start,
        last: None,
        each,
    };
    walk.begin(from);
    walk.run(segments)?;
    let recovered = walk.finish(segments);
    Ok(recovered)
}

/// The segments of the log on all drives, in order.
fn find(
    segments: &LogSegments,
    from: From,
    recovered: &mut Recovered,
) -> std::io::Result<Vec<Found>> {
    let (members, mut copies) = (segments.set().members(), Vec::new());
    let roster = &members.roster;
    let mut doubtful = members.away().filter(|slot| roster.counts(*slot)).count();
    for pool in members.pools() {
        let before = recovered.damage.len();
        let from = if roster.is_many() && from == From::Everything { From::Oldest } else { from };
        copies.extend(open_segments(pool, from, recovered)?);
        doubtful += usize::from(recovered.damage.len() > before && roster.counts(pool.slot()));
    }
    if !roster.is_many() {
        return Ok(Found::all(copies));
    }
    // A segment without a header is no worse than a missing drive.
    if doubtful <= roster.parity.into() {
        recovered.damage.clear();
    }
    recovered.unused.clear();
    copies.retain(|(_, copy)| copy.header.generation.counter >= roster.log_floor);
    Ok(follow_back(Found::all(copies)))
}

/// Opens the log segments of a drive that have batches. Those that may have unflushed writes are
/// flushed, and their cached pages are dropped.
fn open_segments(
    pool: &SegmentPool,
    from: From,
    recovered: &mut Recovered,
) -> std::io::Result<Vec<(Slot, SegmentReader)>> {
    let mut readers = Vec::new();
    let segments = pool.segments();
    let flushed = KnownFlushed::of(pool, &segments, from);
    for info in segments {
        if info.free || info.header.is_ok_and(|header| header.stream == Some(Stream::Bulk)) {
            continue;
        }
        let info = match info.header {
            Ok(header) if flushed.contains(&header) => info,
            // Only its header has changed since the indexes got its batches.
            Ok(header)
                if header.state == SegmentState::Retired
                    && header.generation.counter < flushed.active_before =>
            {
                pool.reload_part(info.id, DATA_START..header.len)?
            }
            _ => pool.reload(info.id)?,
        };
        let SegmentInfo { header: Ok(header), id, .. } = info else {
            let what = Damaged::Segment;
            recovered.damage.push(Damage { segment: info.id, offset: 0, what });
            continue;
        };
        if header.stream != Some(Stream::Log) {
            continue;
        }
        if header.state == SegmentState::Retired && from != From::Everything {
            continue;
        }
        let any_generation = pool.planted().is(PlantedBug::ReplayWithoutGenerationCheck);
        let reader = SegmentReader::new(header, pool.file(id)?, Stream::Log, any_generation);
        if reader.next(DATA_START).is_none() {
            recovered.unused.push(id);
        } else {
            readers.push((pool.slot(), reader));
        }
    }
    Ok(readers)
}

/// The log segments of a drive that cannot have unflushed writes, by generation. Small objects stay
/// in them, so evicting them all from the page cache would take longer the more is stored.
#[derive(Default)]
struct KnownFlushed {
    active_before: u64,
    retired_before: u64,
}

impl KnownFlushed {
    fn of(pool: &SegmentPool, segments: &[SegmentInfo], from: From) -> Self {
        let (From::Place(place) | From::CleanStop(place)) = from else { return Self::default() };
        let retired_before = if matches!(from, From::CleanStop(_)) {
            u64::MAX
        } else if pool.is_one_of_many() {
            // Retiring continues even if one of several drives cannot write a header.
            0
        } else {
            // They retire oldest first, and each header is flushed before the next is written.
            let headers = segments.iter().filter_map(|info| info.header.ok());
            let retired = headers.filter(|header| header.state == SegmentState::Retired);
            retired.map(|header| header.generation.counter).max().unwrap_or(0)
        };
        // Replay begins at this place, so all indexes have what earlier segments hold.
        Self { active_before: place.generation, retired_before }
    }

    fn contains(&self, header: &SegmentHeader) -> bool {
        let before = match (header.stream, header.state) {
            (Some(Stream::Log), SegmentState::Active) => self.active_before,
            (Some(Stream::Log), SegmentState::Retired) => self.retired_before,
            _ => 0,
        };
        header.generation.counter < before
    }
}

/// The last sequence of the log that the segments of a drive state to have been durable, after the
/// term in which they say so. Blocks.
pub(crate) fn stated_by(pool: &SegmentPool) -> std::io::Result<(u64, u64)> {
    let found = Found::all(open_segments(pool, From::Oldest, &mut Recovered::default())?);
    let Some(newest) = found.last() else { return Ok((0, 0)) };
    let next = |(at, head): &(u64, BatchHead)| newest.next(at + head.len as u64);
    let batches = std::iter::successors(newest.next(DATA_START), next);
    Ok(batches.map(|(_, head)| (head.term, head.durable_sequence)).max().unwrap_or_default())
}

/// Reader and offset to begin with.
fn position(readers: &[Found], from: From) -> (usize, u64) {
    let (From::Place(place) | From::CleanStop(place)) = from else {
        return (0, DATA_START);
    };
    let found = readers.iter().position(|reader| reader.generation() == place.generation);
    found.map_or((0, DATA_START), |reader| (reader, place.offset))
}

struct Walk<'r, 'c, E> {
    readers: &'r [Found],
    /// For each reader, the last sequence in it that later starts kept.
    limits: &'r [u64],
    recovered: Recovered,
    /// The sequence that comes next; 0 while none is known.
    next: u64,
    at: (usize, u64),
    /// Where the last batch that counts begins.
    last: Option<(usize, u64)>,
    each: &'c mut dyn FnMut(&ReadBatch<'_>) -> Result<(), E>,
}

impl<E> Walk<'_, '_, E> {
    /// Restores the state before the first batch that is read: the groups' tails from the first
    /// batch of its segment, the times from the batch before, and the sequence from `from`.
    fn begin(&mut self, from: From) {
        if let From::Place(place) | From::CleanStop(place) = from
            && self.at.1 != DATA_START
        {
            self.next = place.sequence;
            let reader = &self.readers[self.at.0];
            self.recovered.end.term = reader.batch(DATA_START).map_or(0, |first| first.head.term);
            self.recovered.end.tails = reader.tails_before();
            self.recovered.end.generation = place.generation;
            self.recovered.end.sequence = place.sequence.saturating_sub(1);
            self.read_times(self.at);
        }
    }

    /// Calls back with every batch that counts, until the log ends.
    ///
    /// Example: a store was killed while it wrote batch c, and its next start wrote batch d. Now it
    /// starts once more. The numbers are the sequences of each batch's records:
    ///
    /// ```text
    /// segment 4   a  21-23  states durable 20
    ///             b  24     states durable 23
    ///             c  25-26  states durable 24, torn
    /// segment 9   d  25-35  states durable 24, begins with `Start { kept_sequence: 24 }`
    /// ```
    ///
    /// 1. a and b continue the sequence and count. Next is 25.
    /// 2. c begins with 25, but d says that its start kept the earlier segments only up to 24. So c
    ///    was never acknowledged, and reading continues in segment 9.
    /// 3. d begins with 25 and counts. Nothing follows it: the log ends with 35.
    ///
    /// If the head of b is damaged, the next batch that may count is d. It begins with 25 where 24
    /// is expected, and it states that 24 was durable. So b is reported as rot, and d counts.
    ///
    /// If there is no d yet, c is the last batch. It is torn, and no later batch states that 26 was
    /// durable. So the log ends with 24.
    fn run(&mut self, segments: &LogSegments) -> Result<(), RecoveryError<E>> {
        while let Some((reader, at, head)) = self.next_head() {
            let unreadable =
                || RecoveryError::Io(std::io::Error::other("a batch could be read only once"));
            let batch = self.readers[reader].batch(at).ok_or_else(unreadable)?;
            if !batch.is_intact && !self.is_stated(reader, at, &head) {
                // No later batch states that it was durable: it counts as torn, and the log ends
                // before it. But if parts of it cannot be read, it may have been complete, so that
                // is reported.
                if batch.is_unreadable {
                    self.report((reader, at), head.first_sequence, head.last_sequence);
                }
                return Ok(());
            }
            if let Some(view) = batch.view() {
                self.deliver(batch.reader.header, at, &batch.head, &view)?;
            }
            // The last one is written again anyway.
            if let Some((reader, at)) = self.last.replace((reader, at))
                && self.readers[reader].has_flaw(at)
            {
                segments.distrust(self.readers[reader].generation());
            }
            self.at = (reader, at + head.len as u64);
        }
        Ok(())
    }

    /// The next batch head that counts, wherever it lies.
    fn next_head(&mut self) -> Option<(usize, u64, BatchHead)> {
        let (mut reader, mut at) = self.at;
        let damaged_at = (reader, at);
        while reader < self.readers.len() {
            let Some((found, head)) = self.readers[reader].next(at) else {
                (reader, at) = (reader + 1, DATA_START);
                continue;
            };
            if head.last_sequence > self.limits[reader] {
                // The unacknowledged tail of an earlier process: a later start did not keep it.
                (reader, at) = (reader + 1, DATA_START);
                continue;
            }
            let anyway = self.readers[reader].readers().any(|copy| copy.any_generation);
            if self.next == 0 || head.first_sequence == self.next || anyway {
                return Some((reader, found, head));
            }
            if head.first_sequence > self.next {
                if self.is_behind_retired(reader, found) || self.repeats(reader, found) {
                    return Some((reader, found, head));
                }
                if head.durable_sequence < self.next {
                    return None;
                }
                // Report the place where the missing batches should be. If there is no gap before
                // the batch that was found, report where the search began.
                let gap = if found > at { (reader, at) } else { damaged_at };
                self.report(gap, self.next, head.first_sequence - 1);
                return Some((reader, found, head));
            }
            // Older than the expected batch: the unacknowledged tail of an earlier process.
            at = found + head.len as u64;
        }
        None
    }

    /// Whether the batches that are missing before this one were in retired segments. Segments
    /// retire oldest first and are reused in any order. Their commands are not needed any more, and
    /// if one of their shards is lost, reading it reports it as missing.
    fn is_behind_retired(&self, reader: usize, at: u64) -> bool {
        let retired = |reader: usize| self.readers[reader].header.state == SegmentState::Retired;
        retired(reader) || (at == DATA_START && reader > 0 && retired(reader - 1))
    }

    /// Whether the batch takes the place of those that are missing before it.
    fn repeats(&self, reader: usize, at: u64) -> bool {
        let start = (at == DATA_START).then(|| self.readers[reader].start()).flatten();
        start.is_some_and(|start| start.follows.is_some() && start.kept_sequence < self.next)
    }

    fn report(&mut self, at: (usize, u64), first: u64, last: u64) {
        let segment = self.readers.get(at.0).map_or(0, |reader| reader.header.segment);
        let what = Damaged::Records { first, last };
        self.recovered.damage.push(Damage { segment, offset: at.1, what });
    }

    /// Whether a later batch states that this one was durable.
    fn is_stated(&self, reader: usize, at: u64, head: &BatchHead) -> bool {
        let mut from = at + head.len as u64;
        for reader in &self.readers[reader..] {
            while let Some((found, later)) = reader.next(from) {
                if later.durable_sequence >= head.last_sequence {
                    return true;
                }
                from = found + later.len as u64;
            }
            from = DATA_START;
        }
        false
    }

    fn deliver(
        &mut self,
        header: SegmentHeader,
        at: u64,
        head: &BatchHead,
        view: &BatchView<'_>,
    ) -> Result<(), RecoveryError<E>> {
        let mut entries = Vec::new();
        for (sequence, record) in view.records() {
            match record {
                Ok(placed) => self.take(&header, at, &placed, &mut entries),
                Err(_) => self.damaged(&header, at, Damaged::Record { sequence }),
            }
        }
        let end = &mut self.recovered.end;
        end.term = end.term.max(head.term);
        end.sequence = head.last_sequence;
        end.checksum = head.checksum;
        end.generation = header.generation.counter;
        self.next = head.last_sequence + 1;
        self.recovered.bytes += head.len as u64;
        let place = LogPlace {
            segment: header.segment,
            generation: header.generation.counter,
            offset: at + head.len as u64,
            sequence: self.next,
        };
        let retired = header.state == SegmentState::Retired;
        let damage = &mut self.recovered.damage;
        let (term, first) = (head.term, head.first_sequence);
        let taken = (self.each)(&ReadBatch { entries, retired, term, first, end: place, damage });
        taken.map_err(|error| RecoveryError::Refused(error, std::mem::take(damage)))
    }

    fn damaged(&mut self, header: &SegmentHeader, at: u64, what: Damaged) {
        if header.state == SegmentState::Retired && what.may_lose_commands() {
            return;
        }
        self.recovered.damage.push(Damage { segment: header.segment, offset: at, what });
    }

    fn take<'b>(
        &mut self,
        header: &SegmentHeader,
        at: u64,
        placed: &PlacedRecord<'b>,
        entries: &mut Vec<Entry<'b>>,
    ) {
        let head = *placed.record.head();
        let (group, term, index) = (head.group, head.term, head.index);
        let payload = placed.record.payload();
        match head.kind {
            RecordKind::Command => {
                let parsed = payload.ok().and_then(|payload| {
                    let (command, len) = CommandHeader::parse(payload).ok()?;
                    Some((command, payload.get(len..)?))
                });
                let Some((command, body)) = parsed else {
                    self.damaged(header, at, Damaged::Command { group, index });
                    return;
                };
                self.tail(group, term, index);
                let times = command.times();
                self.times(times);
                entries.push(Entry::Command { group, term, index, times, body: Some(body) });
            }
            RecordKind::EpochStart | RecordKind::Placeholder => {
                self.tail(group, term, index);
                let times = LogTimes::default();
                entries.push(Entry::Command { group, term, index, times, body: None });
            }
            RecordKind::GroupSet => self.tail(group, term, index),
            RecordKind::Mark => self.times(times_of_mark(index, payload.ok())),
            RecordKind::Shard => {
                let extent = ExtentId::from_bytes(head.id);
                let intact = payload.is_ok();
                if !intact {
                    self.damaged(header, at, Damaged::Shard { extent });
                }
                let shard = scan::entry(header, at, placed);
                let shard = shard.map(|(key, location)| Entry::Shard { key, location, intact });
                entries.extend(shard);
            }
            _ => {}
        }
    }

    fn tail(&mut self, group: GroupId, term: u64, index: u64) {
        let tail = self.recovered.end.tails.entry(group).or_default();
        if index >= tail.1 {
            *tail = (term, index);
        }
    }

    fn times(&mut self, times: LogTimes) {
        let end = &mut self.recovered.end;
        end.time = end.time.max(Some(times.log));
        end.clock = Some(times.clock);
    }

    /// Takes the times from the last batch before a place. After a clean stop no batch follows that
    /// place, so the times are only there.
    fn read_times(&mut self, (reader, end): (usize, u64)) {
        let reader = &self.readers[reader];
        let before = reader.readers().find_map(|copy| copy.before(end));
        let Some(batch) = before.and_then(|(at, _)| reader.batch(at)) else { return };
        for record in batch.records() {
            let (head, payload) = (record.head(), record.payload().ok());
            let command = payload.and_then(|payload| CommandHeader::parse(payload).ok());
            match (head.kind, command) {
                (RecordKind::Command, Some((command, _))) => self.times(command.times()),
                (RecordKind::Mark, _) => self.times(times_of_mark(head.index, payload)),
                _ => {}
            }
        }
    }

    /// Records for each segment the last index of every group in it or before it. It is taken from
    /// the first batch of the next segment; for the last segment, from what was read.
    fn finish(mut self, segments: &LogSegments) -> Recovered {
        let (reader, offset) = self.at;
        if let Some(reader) = self.readers.get(reader) {
            self.recovered.place = (reader.header.segment, offset);
        }
        let last = self.last.filter(|_| segments.set().is_many());
        let end = &mut self.recovered.end;
        end.doubtful = last.and_then(|(reader, at)| self.readers[reader].doubtful(at));
        let mut tails: BTreeMap<_, _> = end.tails.clone();
        let mut sequence = end.doubtful.as_ref().map_or(end.sequence, |batch| batch.after);
        for reader in self.readers.iter().rev() {
            let (before, first) = (reader.tails_before(), reader.next(DATA_START));
            let is_kept = first.as_ref().is_some_and(|(_, head)| head.first_sequence <= sequence);
            let last = (&tails, if is_kept { sequence } else { 0 });
            sequence = first.map_or(0, |(_, head)| head.durable_sequence.min(sequence));
            if reader.header.state != SegmentState::Retired {
                segments.close(reader.generation(), reader.files(), reader.header.len, last);
                if !segments.set().is_many() {
                    // Its first batch may be damaged: then no dump is known to be missing.
                    segments.note_retired(tails.keys().map(|group| (*group, 0)));
                }
                segments.note_retired(before.iter().map(|(group, (_, index))| (*group, *index)));
            }
            if !before.is_empty() {
                tails = before;
            }
        }
        self.recovered
    }
}

/// The times in a mark. Marks of earlier builds hold only the log time, which followed the clock
/// then.
fn times_of_mark(index: u64, payload: Option<&[u8]>) -> LogTimes {
    let log = Timestamp::from_millis(index);
    let clock = payload.and_then(|payload| payload.try_into().ok()).map(u64::from_le_bytes);
    LogTimes { log, clock: clock.map_or(log, Timestamp::from_millis) }
}

/// For each segment, the last sequence that counts in it. Every start states up to which sequence
/// it kept the earlier segments; it then used the later sequences again.
fn kept_limits(readers: &[Found]) -> Vec<u64> {
    let mut limit = u64::MAX;
    let mut limits = vec![limit; readers.len()];
    for (reader, slot) in readers.iter().zip(&mut limits).rev() {
        *slot = limit;
        limit = limit.min(reader.kept_before());
    }
    limits
}
