//! The segments that a start finds, each with all its copies, and which of them are the log.

use super::segments::{Files, GroupTails};
use super::{Doubtful, Repeated};
use crate::drive::reader::SegmentReader;
use crate::format::batch::{BatchHead, BatchView};
use crate::format::entries::Start;
use crate::format::record::{RecordKind, RecordView};
use crate::format::roster::Slot;
use crate::format::segment::{DATA_START, SegmentHeader};

/// A log segment that is read back. Any copy may be damaged, or lack the last batch.
pub(super) struct Found {
    /// That of its first copy.
    pub(super) header: SegmentHeader,
    copies: Vec<(Slot, SegmentReader)>,
}

impl Found {
    /// Groups copies by their generations, in log order.
    pub(super) fn all(mut copies: Vec<(Slot, SegmentReader)>) -> Vec<Self> {
        let generation = |copy: &(Slot, SegmentReader)| copy.1.header.generation.counter;
        copies.sort_by_key(generation);
        let same = copies.chunk_by(|a, b| generation(a) == generation(b) && a.0 != b.0);
        same.map(|copies| Self { header: copies[0].1.header, copies: copies.to_vec() }).collect()
    }

    pub(super) fn generation(&self) -> u64 {
        self.header.generation.counter
    }

    pub(super) fn files(&self) -> Files {
        self.copies.iter().map(|(slot, copy)| (*slot, copy.header.segment)).collect()
    }

    pub(super) fn readers(&self) -> impl Iterator<Item = &SegmentReader> {
        self.copies.iter().map(|(_, reader)| reader)
    }

    /// The batch at an offset, or else the next one after it, in any copy.
    pub(super) fn next(&self, at: u64) -> Option<(u64, BatchHead)> {
        let here = self.readers().find_map(|reader| Some((at, reader.head(at)?)));
        here.or_else(|| self.readers().filter_map(|it| it.next(at)).min_by_key(|(at, _)| *at))
    }

    fn batches(&self, at: u64) -> impl Iterator<Item = Batch<'_>> {
        self.readers().filter_map(move |reader| {
            let head = reader.head(at)?;
            let (bytes, is_unreadable) = reader.batch_as_far(at, &head);
            let mut batch = Batch { reader, head, bytes, is_unreadable, is_intact: false };
            batch.is_intact = batch.view().is_some_and(|view| view.verify().is_ok());
            Some(batch)
        })
    }

    /// Whether one of several copies lacks the batch at an offset, or has it damaged.
    pub(super) fn has_flaw(&self, at: u64) -> bool {
        self.copies.len() > 1
            && self.batches(at).filter(|it| it.is_intact).count() < self.copies.len()
    }

    /// The batch at an offset, from a copy in which it is intact if there is one.
    pub(super) fn batch(&self, at: u64) -> Option<Batch<'_>> {
        let mut all = self.batches(at);
        let first = all.next()?;
        Some(if first.is_intact { first } else { all.find(|it| it.is_intact).unwrap_or(first) })
    }

    /// The `Start` with which it begins, if it does.
    pub(super) fn start(&self) -> Option<Start> {
        let batch = self.batch(DATA_START).filter(|batch| !batch.is_unreadable)?;
        let first = batch.records().into_iter().find(|it| it.head().kind == RecordKind::Start)?;
        Start::parse(first.payload().ok()?).ok()
    }

    /// The highest sequence that can count in earlier segments.
    ///
    /// A `Start` states it. If that is damaged, the first intact batch head still bounds it, since
    /// this segment uses the sequences from there on. Without the bound, a batch that the start
    /// dropped would be replayed in place of acknowledged ones.
    pub(super) fn kept_before(&self) -> u64 {
        if let Some(start) = self.start() {
            return start.kept_sequence;
        }
        self.next(DATA_START).map_or(u64::MAX, |(at, head)| {
            // A lost first batch had at least one record.
            let lost = u64::from(at > DATA_START);
            head.first_sequence.saturating_sub(1 + lost)
        })
    }

    /// The last term and index of each group before it. Nothing if its first batch is damaged: a
    /// group whose record is missing would look as if it had no commands.
    pub(super) fn tails_before(&self) -> GroupTails {
        let batch = self.batch(DATA_START).filter(|batch| batch.is_intact);
        let heads = batch.iter().flat_map(Batch::records).map(|record| *record.head());
        let sets = heads.filter(|head| head.kind == RecordKind::GroupSet);
        sets.map(|head| (head.group, (head.term, head.index))).collect()
    }

    /// Whether its first batch was completely written to some drive.
    fn is_begun(&self) -> bool {
        self.batch(DATA_START).is_some_and(|batch| batch.is_intact)
            || self.next(DATA_START + crate::limits::PAGE_LEN as u64).is_some()
    }

    /// The batch at an offset, to be written again. If it is the first one, the new segment takes
    /// the place of this whole one, which may be on too few drives.
    pub(super) fn doubtful(&self, at: u64) -> Option<Doubtful> {
        let batch = self.batch(at).filter(|batch| batch.is_intact)?;
        let follows = match at {
            DATA_START => self.start().and_then(|it| it.follows).unwrap_or(self.generation() - 1),
            _ => self.generation(),
        };
        let kinds = [
            RecordKind::Command,
            RecordKind::Shard,
            RecordKind::EpochStart,
            RecordKind::Placeholder,
        ];
        let records = batch.records().into_iter().filter(|it| kinds.contains(&it.head().kind));
        let records = records.map(|record| Repeated {
            head: *record.head(),
            payload: record.payload_unverified().to_vec().into(),
            checksums: record.checksums().collect(),
        });
        Some(Doubtful { after: batch.head.durable_sequence, follows, records: records.collect() })
    }
}

/// A batch as one copy has it.
pub(super) struct Batch<'r> {
    pub(super) reader: &'r SegmentReader,
    pub(super) head: BatchHead,
    bytes: Vec<u8>,
    /// Whether the device could not read some of its pages.
    pub(super) is_unreadable: bool,
    pub(super) is_intact: bool,
}

impl Batch<'_> {
    pub(super) fn view(&self) -> Option<BatchView<'_>> {
        BatchView::new(&self.head, &self.bytes, &self.reader.segment_ref(&self.head)).ok()
    }

    /// The records whose headers are intact.
    pub(super) fn records(&self) -> Vec<RecordView<'_>> {
        let Some(view) = self.view() else { return Vec::new() };
        view.records().filter_map(|(_, placed)| Some(placed.ok()?.record)).collect()
    }
}

/// Follows the names back from the newest segment, and leaves out those that were abandoned: a
/// drive that was away may have a segment that no later start has seen.
pub(super) fn follow_back(mut found: Vec<Found>) -> Vec<Found> {
    while found.pop_if(|newest| !newest.is_begun()).is_some() {}
    let (mut log, mut follows) = (Vec::new(), u64::MAX);
    for segment in found.into_iter().rev() {
        if segment.generation() <= follows {
            follows = segment.start().and_then(|start| start.follows).unwrap_or(follows);
            log.push(segment);
        }
    }
    log.reverse();
    log
}
