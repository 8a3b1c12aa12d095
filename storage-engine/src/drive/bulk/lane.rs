//! One open bulk segment and its writer.
//!
//! If a write or a flush fails for lack of space, the lane abandons the segment, as a crash would:
//! what was not flushed before gets no row, and its uploads are refused. The next fragment begins a
//! new segment.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use coffer_types::GroupId;
use tokio::sync::{mpsc, oneshot};

use super::{Item, Queued};
use crate::drive::pool::{AcquireError, Ahead, OpenSegment, SegmentPool};
use crate::drive::shards::{Location, Move, Place, Scanned, ShardIndex, ShardKey};
use crate::error::chain;
use crate::format::batch::{BatchBuilder, BatchFields, SealedBatch};
use crate::format::entries::SegmentFooter;
use crate::format::record::{RecordHead, RecordKind};
use crate::format::segment::{DATA_START, SegmentHeader, Stream};
use crate::limits::Limits;
use crate::planted::PlantedBug;
use crate::ports::{DriveError, Fragment, Unflushed, World, WriteClass, is_full};

/// How much may be written while an early flush runs, before the lane waits for that flush. This
/// keeps the last flush short.
const UNFLUSHED_MAX: u64 = 32 << 20;
/// Room kept at the end of a segment for its footer.
const FOOTER_ROOM: u64 = 4 << 10;
/// What errors are reported for.
const WHAT: &str = "a bulk segment";

/// What a lane writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum LaneKind {
    /// New fragments: their keys have no row yet.
    Uploads,
    /// Copies made by compaction: a row moves to its copy if it still points to the original.
    Copies,
}

/// A segment that the lane has open.
struct Open {
    segment: OpenSegment,
    at: u64,
    next_sequence: u64,
    /// The last sequence that was flushed.
    durable: u64,
    previous: u64,
    records: u64,
}

pub(super) struct Lane {
    world: World,
    pool: Arc<SegmentPool>,
    shards: Arc<ShardIndex>,
    term: u64,
    kind: LaneKind,
    open: Option<Open>,
    /// Whether it had no segment to write to at the last attempt, or made none yet.
    pub(super) is_stuck: Arc<AtomicBool>,
    ahead: Ahead,
    /// Written and not yet flushed, in the open segment.
    unflushed: Vec<(ShardKey, Location, Option<Place>)>,
    unflushed_bytes: u64,
    /// Tells the writers of those fragments if they are lost.
    outcome: Unflushed,
    /// Written bytes after which a helper flushes early.
    write_back: u64,
    helper: Option<oneshot::Receiver<io::Result<()>>>,
    builder: Option<BatchBuilder>,
}

impl Lane {
    pub(super) fn new(
        world: &World,
        limits: &Limits,
        (pool, shards): (&Arc<SegmentPool>, &Arc<ShardIndex>),
        term: u64,
        kind: LaneKind,
    ) -> Self {
        let class = match kind {
            LaneKind::Uploads => WriteClass::Normal,
            LaneKind::Copies => WriteClass::Reserve,
        };
        Self {
            ahead: Ahead::new(pool, Stream::Bulk, class),
            world: world.clone(),
            pool: Arc::clone(pool),
            shards: Arc::clone(shards),
            term,
            kind,
            open: None,
            is_stuck: Arc::new(AtomicBool::new(true)),
            unflushed: Vec::new(),
            unflushed_bytes: 0,
            outcome: Unflushed::default(),
            write_back: limits.write_back,
            helper: None,
            builder: None,
        }
    }

    pub(super) async fn run(mut self, mut queue: mpsc::Receiver<Item>) {
        let mut next = None;
        loop {
            let item = match next.take() {
                Some(item) => item,
                None => match queue.recv().await {
                    Some(item) => item,
                    None => break,
                },
            };
            match item {
                Item::Append { fragments, permit, done } => {
                    let appended = self.append(fragments).await.map(|()| self.outcome.clone());
                    drop(permit);
                    // The caller may be gone.
                    let _ = done.send(appended);
                }
                Item::Close => break,
                Item::Forget(extents, done) => {
                    self.unflushed.retain(|(key, ..)| !extents.contains(&key.extent));
                    // The caller may have stopped waiting.
                    let _ = done.send(());
                }
                Item::Flush(done) => {
                    // Flush requests that directly follow this one in the queue share its flush.
                    let mut waiting = vec![done];
                    while next.is_none() {
                        match queue.try_recv() {
                            Ok(Item::Flush(done)) => waiting.push(done),
                            Ok(other) => next = Some(other),
                            Err(_) => break,
                        }
                    }
                    let result = self.flush().await;
                    for done in waiting {
                        // The caller may have stopped waiting.
                        let _ = done.send(result.clone());
                    }
                }
            }
        }
        // Dropping the queue returns an error to every caller that still waits.
        drop(queue);
        self.ahead.close().await;
        if let Some(open) = self.open.take().filter(|open| open.at == DATA_START) {
            // If this fails, the next start finds the segment empty.
            let _ = self.pool.give_back(&open.segment);
        }
    }

    async fn append(&mut self, fragments: Vec<Queued>) -> Result<(), DriveError> {
        if let Some(why) = self.pool.health().failure() {
            return Err(DriveError::Failed(why.to_owned()));
        }
        let cost = fragments.iter().map(|it| BatchBuilder::cost(it.fragment.len())).sum();
        let len = BatchBuilder::len_of(fragments.len(), cost) as u64;
        self.make_room(len).await?;
        let heads: Vec<_> = fragments.iter().map(|it| record_head(&it.fragment)).collect();
        let open = self.open.as_mut().expect("room was made");
        let reference = open.segment.header.segment_ref();
        let builder =
            self.builder.get_or_insert_with(|| BatchBuilder::new(Stream::Bulk, reference));
        builder.begin(reference);
        for (queued, head) in fragments.iter().zip(&heads) {
            push(builder, head, &queued.fragment);
        }
        let asked = self.pool.ask();
        let written = write(open, builder, self.term);
        drop(asked);
        builder.let_go();
        let sealed = match written {
            Ok(sealed) => sealed,
            Err(error) => return Err(self.write_failed(&error)),
        };
        let start = open.at - sealed.len as u64;
        let header = open.segment.header;
        for (number, Queued { fragment, from }) in fragments.into_iter().enumerate() {
            let location = Location {
                segment: header.segment,
                generation: header.generation.counter,
                offset: start + builder.payload_offset(&sealed, number) as u64,
                len: u32::try_from(fragment.len()).expect("a fragment is bounded"),
                group: fragment.group,
                shard_offset: fragment.shard_offset,
                last: fragment.last,
                checksums: fragment.checksums,
            };
            self.unflushed.push((fragment.key, location, from));
        }
        self.unflushed_bytes += sealed.len as u64;
        self.world.runtime.pause().await;
        if self.unflushed_bytes >= UNFLUSHED_MAX.max(self.write_back) {
            self.join_helper().await?;
        }
        if self.unflushed_bytes >= self.write_back {
            self.write_back()?;
        }
        Ok(())
    }

    /// Starts an early flush in the background; only one runs at a time. Its result is checked
    /// before the next flush: the system reports a flush error only once, and that may have been
    /// here.
    fn write_back(&mut self) -> Result<(), DriveError> {
        match self.helper.as_mut().map(oneshot::Receiver::try_recv) {
            Some(Err(oneshot::error::TryRecvError::Empty)) => return Ok(()),
            Some(ended) => {
                self.helper = None;
                self.judge(ended.ok())?;
            }
            None => {}
        }
        let Some(open) = &self.open else { return Ok(()) };
        let file = Arc::clone(&open.segment.file);
        let (done, helper) = oneshot::channel();
        let pool = Arc::clone(&self.pool);
        let work = move || {
            let flushed = if pool.is_one_of_many() {
                // The others must not wait for the lane to learn of it.
                pool.timed(|| file.sync_data()).inspect_err(|error| {
                    if !is_full(error) {
                        pool.health().fail_in(WHAT, error);
                    }
                })
            } else {
                file.sync_data()
            };
            // The lane may have ended with its queue.
            let _ = done.send(flushed);
        };
        self.world.runtime.spawn_blocking("write-back", Box::new(work));
        self.helper = Some(helper);
        // Start counting again for the next early flush. The data counts as durable only after the
        // lane's own flush.
        self.unflushed_bytes = 0;
        Ok(())
    }

    async fn join_helper(&mut self) -> Result<(), DriveError> {
        match self.helper.take() {
            Some(helper) => {
                let ended = helper.await.ok();
                self.judge(ended)
            }
            None => Ok(()),
        }
    }

    /// What the result of an early flush means; `None` if the store closed before the flush began.
    fn judge(&mut self, ended: Option<io::Result<()>>) -> Result<(), DriveError> {
        if self.pool.planted().is(PlantedBug::SwallowedFlushError) {
            return Ok(());
        }
        ended.ok_or(DriveError::Closing)?.map_err(|error| self.write_failed(&error))
    }

    /// Makes everything in the open segment durable, then findable.
    async fn flush(&mut self) -> Result<(), DriveError> {
        if let Some(why) = self.pool.health().failure() {
            return Err(DriveError::Failed(why.to_owned()));
        }
        self.join_helper().await?;
        if self.unflushed.is_empty() {
            return Ok(());
        }
        let open = self.open.as_mut().expect("what is unflushed lies in the open segment");
        let flushed = self.pool.timed(|| open.segment.file.sync_data());
        if let Err(error) = flushed {
            return Err(self.write_failed(&error));
        }
        self.outcome = Unflushed::default();
        open.durable = open.next_sequence - 1;
        let header = open.segment.header;
        let to = Scanned {
            segment: header.segment,
            generation: header.generation.counter,
            stream: Stream::Bulk,
            end: open.at,
        };
        self.world.runtime.pause().await;
        self.unflushed_bytes = 0;
        self.insert(&to)
    }

    fn insert(&mut self, to: &Scanned) -> Result<(), DriveError> {
        let entries = std::mem::take(&mut self.unflushed);
        let inserted = match self.kind {
            LaneKind::Uploads => {
                let entries: Vec<_> =
                    entries.into_iter().map(|(key, location, _)| (key, location)).collect();
                self.shards.replace(to, &entries)
            }
            LaneKind::Copies => {
                let moves: Vec<_> = entries
                    .into_iter()
                    .filter_map(|(key, to, from)| Some(Move { key, from: from?, to }))
                    .collect();
                self.shards.relocate(to, &moves).map(|_| ())
            }
        };
        inserted.map_err(|error| self.fail(&chain(&error)))
    }

    /// Handles the error of a write or a flush in the open segment.
    fn write_failed(&mut self, error: &io::Error) -> DriveError {
        let header = self.open.as_ref().expect("only the open segment is written").segment.header;
        self.pool.write_failed(header.segment, WHAT, error);
        if !is_full(error) {
            return DriveError::Failed(error.to_string());
        }
        std::mem::take(&mut self.outcome).lose();
        self.unflushed.clear();
        (self.open, self.helper, self.unflushed_bytes) = (None, None, 0);
        self.is_stuck.store(true, Ordering::Relaxed);
        self.mark_closed(&header).err().unwrap_or(DriveError::Full)
    }

    fn fail(&self, why: &str) -> DriveError {
        self.pool.health().fail(format!("{WHAT}: {why}"));
        DriveError::Failed(why.to_owned())
    }

    /// Opens the next segment if a batch of `len` bytes does not fit into the open one.
    async fn make_room(&mut self, len: u64) -> Result<(), DriveError> {
        if let Some(open) = &self.open {
            let (after, end) = (open.at + len + FOOTER_ROOM, open.segment.header.len);
            if after <= end {
                if after > end / 2 {
                    self.look_ahead();
                }
                return Ok(());
            }
            self.flush().await?;
            self.close_segment()?;
        }
        let taken = self.ahead.take(1).await;
        self.is_stuck.store(taken.is_err(), Ordering::Relaxed);
        let segment = taken.map_err(|error| match error {
            AcquireError::Full => DriveError::Full,
            AcquireError::NotNow(why) => DriveError::NotNow(why),
            AcquireError::Closing => DriveError::Closing,
            error => self.fail(&chain(&error)),
        })?;
        if DATA_START + len + FOOTER_ROOM > segment.header.len {
            return Err(DriveError::Full);
        }
        self.open = Some(Open {
            segment,
            at: DATA_START,
            next_sequence: 1,
            durable: 0,
            previous: 0,
            records: 0,
        });
        Ok(())
    }

    /// Requests the next segment in advance, so that no upload waits for it. Not while space is
    /// scarce: another writer may need that segment more.
    fn look_ahead(&mut self) {
        if self.kind == LaneKind::Uploads && !self.ahead.is_asked() && self.pool.is_roomy() {
            self.ahead.ask(1);
        }
    }

    /// Writes and flushes the footer, then marks the segment as scanned to its end, so that no
    /// start scans it again.
    fn close_segment(&mut self) -> Result<(), DriveError> {
        let Some(mut open) = self.open.take() else {
            return Ok(());
        };
        let Some(builder) = self.builder.as_mut() else {
            return Ok(());
        };
        let footer = SegmentFooter { records: open.records, last_sequence: open.next_sequence - 1 };
        builder.begin(open.segment.header.segment_ref());
        let head = RecordHead::new(RecordKind::SegmentFooter, GroupId::SYSTEM, self.term, 0);
        builder.push_parts(&head, &[&footer.encode()]);
        let written = write(&mut open, builder, self.term).map(|_| ());
        let header = open.segment.header;
        if let Err(error) = written.and_then(|()| open.segment.file.sync_data()) {
            self.pool.write_failed(header.segment, WHAT, &error);
            // The fragments were flushed before, and can be read without a footer.
            if !is_full(&error) {
                return Err(DriveError::Failed(error.to_string()));
            }
        }
        self.mark_closed(&header)
    }

    fn mark_closed(&self, header: &SegmentHeader) -> Result<(), DriveError> {
        let to = Scanned {
            segment: header.segment,
            generation: header.generation.counter,
            stream: Stream::Bulk,
            end: header.len,
        };
        self.shards.insert(&to, &[]).map_err(|error| self.fail(&chain(&error)))
    }
}

fn record_head(fragment: &Fragment) -> RecordHead {
    let mut head = RecordHead::new(RecordKind::Fragment, fragment.group, 0, 0);
    head.id = fragment.key.extent.to_bytes();
    head.shard = fragment.key.shard;
    head.fragment = fragment.key.fragment;
    head.shard_offset = fragment.shard_offset;
    head.last_fragment = fragment.last;
    head
}

fn push(builder: &mut BatchBuilder, head: &RecordHead, fragment: &Fragment) {
    match fragment.payload.as_slice() {
        [one] => builder.push_payload(head, one, &fragment.checksums),
        many => builder.push_pieces(head, many, &fragment.checksums),
    }
}

fn write(open: &mut Open, builder: &mut BatchBuilder, term: u64) -> io::Result<SealedBatch> {
    let sealed = builder.seal(&BatchFields {
        term,
        first_sequence: open.next_sequence,
        durable_sequence: open.durable,
        previous: open.previous,
    });
    open.segment.file.write_all_at(&mut builder.io_slices(), open.at)?;
    open.at += sealed.len as u64;
    open.records += sealed.last_sequence + 1 - open.next_sequence;
    open.next_sequence = sealed.last_sequence + 1;
    open.previous = sealed.checksum;
    Ok(sealed)
}
