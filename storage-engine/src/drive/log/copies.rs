//! The open segment of the log: the same batches at the same offsets, on each of its drives.
//!
//! All copies have the same generation counter, which is the place of the segment in the log. Their
//! checksums differ, because each is seeded with its own drive and file.

use std::io::{self, IoSlice};
use std::sync::Arc;

use bytes::Bytes;
use coffer_types::DriveId;
use futures::future::join_all;

use super::segments::Files;
use crate::drive::members::Members;
use crate::drive::pool::{AcquireError, Ahead, OpenSegment, SegmentPool};
use crate::drive::set::DriveSet;
use crate::error::chain;
use crate::format::batch::{BatchBuilder, BatchFields, SealedBatch};
use crate::format::record::RecordHead;
use crate::format::roster::Slot;
use crate::format::segment::{DATA_START, SegmentHeader, Stream};
use crate::limits::PAGE_LEN;
use crate::planted::PlantedBug;
use crate::ports::{DriveError, WriteClass};

/// A segment whose copies are being made ready.
pub(super) struct Coming(Vec<(Arc<SegmentPool>, Ahead)>);

impl Coming {
    /// The drives that are `full` are asked last.
    pub(super) fn ask(
        (set, members): (&DriveSet, &Members),
        class: WriteClass,
        sequence: u64,
        full: &[Slot],
    ) -> Self {
        let generation = set.next_generation(members);
        let ask = |pool| {
            let mut ahead = Ahead::new(&pool, Stream::Log, class);
            ahead.ask_as(sequence, generation);
            (pool, ahead)
        };
        Self(members.for_log(class, generation.unwrap_or(0), full).into_iter().map(ask).collect())
    }

    /// Checks that enough drives would provide a copy, and adds the others to `full`.
    ///
    /// A copy that is acquired in vain uses up its drive's wait for the last space and, on a
    /// copy-on-write file system, the space itself. Full drives would then refuse in turn.
    pub(super) async fn check_space(
        members: &Members,
        class: WriteClass,
        full: &mut Vec<Slot>,
    ) -> Result<(), DriveError> {
        if members.copies() == 1 || members.are_enough(|pool| pool.has_room(Stream::Log, class)) {
            return Ok(());
        }
        let mut checks = Vec::new();
        for pool in members.targets() {
            checks.push(async move {
                let _asked = pool.ask();
                let offers = pool.run("log-segment", move |pool| pool.offers_to_log(class)).await;
                (offers == Some(false)).then(|| pool.slot())
            });
        }
        let refusing: Vec<_> = join_all(checks).await.into_iter().flatten().collect();
        full.extend(&refusing);
        let is_possible = members.are_enough(|pool| !refusing.contains(&pool.slot()));
        if is_possible || refusing.is_empty() { Ok(()) } else { Err(DriveError::Full) }
    }

    pub(super) fn pools(&self) -> impl Iterator<Item = &Arc<SegmentPool>> + Clone {
        self.0.iter().map(|(pool, _)| pool)
    }

    /// Waits for all copies. `None` if a drive has failed. Adds those to `full` that had no room.
    pub(super) async fn wait(self, full: &mut Vec<Slot>) -> Result<Option<Copies>, DriveError> {
        let (mut copies, mut refusal, wanted) = (Vec::new(), None, self.0.len());
        let wait = |(pool, mut ahead): (Arc<SegmentPool>, Ahead)| async move {
            let _asked = pool.is_one_of_many().then(|| pool.ask());
            (pool.health().unless_failed(ahead.wait()).await, pool)
        };
        for (acquired, pool) in join_all(self.0.into_iter().map(wait)).await {
            match acquired.map(|it| it.unwrap_or(Err(AcquireError::Closing))) {
                Some(Ok(segment)) => copies.push(Copy::new(pool, segment)),
                Some(Err(AcquireError::Full)) => {
                    refusal = Some(DriveError::Full);
                    full.push(pool.slot());
                }
                Some(Err(AcquireError::NotNow(why))) => refusal = Some(DriveError::NotNow(why)),
                Some(Err(AcquireError::Closing)) => refusal = Some(DriveError::Closing),
                Some(Err(error)) => pool.health().fail(chain(&error)),
                None => {}
            }
        }
        let copies = Copies { all: copies, at: DATA_START, tail_page: Vec::new() };
        if wanted > 0 && copies.all.len() == wanted {
            return Ok(Some(copies));
        }
        copies.release();
        refusal.map_or(Ok(None), Err)
    }

    /// Gives the copies back to their pools.
    pub(super) async fn close(self) {
        for (pool, mut ahead) in self.0.into_iter().filter(|(pool, _)| !pool.has_failed()) {
            pool.health().unless_failed(ahead.close()).await;
        }
    }
}

struct Copy {
    pool: Arc<SegmentPool>,
    segment: OpenSegment,
    builder: BatchBuilder,
}

impl Copy {
    fn new(pool: Arc<SegmentPool>, segment: OpenSegment) -> Self {
        Self {
            builder: BatchBuilder::new(Stream::Log, segment.header.segment_ref()),
            pool,
            segment,
        }
    }

    /// Writes and flushes the batch on another thread, which may hang. Returns whether it is durable.
    async fn flush_apart(&mut self, at: u64, flushes: bool) -> bool {
        let empty = BatchBuilder::new(Stream::Log, self.segment.header.segment_ref());
        let mut builder = std::mem::replace(&mut self.builder, empty);
        let (file, id) = (Arc::clone(&self.segment.file), self.segment.header.segment);
        let flushed = self.pool.run("log", move |pool| {
            let flushed = pool.timed(|| {
                file.write_all_at(&mut builder.io_slices(), at)?;
                builder.let_go();
                if flushes { file.sync_data() } else { Ok(()) }
            });
            flushed.map(|()| builder).map_err(|error| pool.write_failed(id, "the log", &error))
        });
        flushed.await.and_then(Result::ok).map(|builder| self.builder = builder).is_some()
    }
}

/// A log segment that is being written.
pub(super) struct Copies {
    all: Vec<Copy>,
    /// Where the next batch begins.
    pub(super) at: u64,
    /// For a planted bug.
    tail_page: Vec<u8>,
}

impl Copies {
    /// The header of the first copy.
    pub(super) fn header(&self) -> &SegmentHeader {
        &self.all[0].segment.header
    }

    pub(super) fn generation(&self) -> u64 {
        self.header().generation.counter
    }

    /// The length of the shortest copy.
    pub(super) fn len(&self) -> u64 {
        self.all.iter().map(|copy| copy.segment.header.len).min().unwrap_or(0)
    }

    pub(super) fn pools(&self) -> impl Iterator<Item = &Arc<SegmentPool>> + Clone {
        self.all.iter().map(|copy| &copy.pool)
    }

    pub(super) fn drives(&self) -> impl Iterator<Item = DriveId> {
        self.pools().map(|pool| pool.drive())
    }

    pub(super) fn files(&self) -> Files {
        self.all.iter().map(|copy| (copy.pool.slot(), copy.segment.header.segment)).collect()
    }

    /// Returns a segment that was never written to the pools.
    pub(super) fn release(self) {
        for Copy { pool, segment, .. } in self.all {
            pool.release(&[segment.header.segment]);
        }
    }

    /// Begins an empty batch.
    pub(super) fn begin(&mut self) {
        for Copy { builder, segment, .. } in &mut self.all {
            builder.begin(segment.header.segment_ref());
        }
    }

    pub(super) fn push_parts(&mut self, head: &RecordHead, parts: &[&[u8]]) {
        self.all.iter_mut().for_each(|copy| copy.builder.push_parts(head, parts));
    }

    /// Returns the number of the record.
    pub(super) fn push_payload(&mut self, head: &RecordHead, bytes: &Bytes, sums: &[u64]) -> usize {
        self.all.iter_mut().for_each(|copy| copy.builder.push_payload(head, bytes, sums));
        self.all[0].builder.records() - 1
    }

    /// Where the payload of a record of the last batch begins in the segment.
    pub(super) fn payload_offset(&self, sealed: &SealedBatch, record: usize) -> u64 {
        self.at - sealed.len as u64 + self.all[0].builder.payload_offset(sealed, record) as u64
    }

    /// Makes the batch durable in every copy. `None` if a drive has failed or has no space for it:
    /// the segment must end.
    pub(super) async fn flush(&mut self, fields: &BatchFields) -> Option<SealedBatch> {
        let sealed = self.all.iter_mut().map(|copy| copy.builder.seal(fields));
        let (sealed, at) = (sealed.reduce(|first, _| first)?, self.at);
        debug_assert!(at + sealed.len as u64 <= self.len(), "room was made");
        let planted = self.all[0].pool.planted();
        if self.all.len() == 1 && !planted.is(PlantedBug::SegmentOutlivesCopy) {
            let flushed = self.flush_here().await;
            let (pool, id) = (&self.all[0].pool, self.header().segment);
            flushed.map_err(|error| pool.write_failed(id, "the log", &error)).ok()?;
        } else {
            let flushes = |number| number == 0 || !planted.is(PlantedBug::AnswerBeforeAllCopies);
            let all = (0..).zip(&mut self.all).map(|(n, copy)| copy.flush_apart(at, flushes(n)));
            let flushed = join_all(all).await;
            if planted.is(PlantedBug::SegmentOutlivesCopy) && flushed.contains(&true) {
                let mut flushed = flushed.into_iter();
                self.all.retain(|_| flushed.next() == Some(true));
            } else if flushed.contains(&false) {
                return None;
            }
        }
        self.at += sealed.len as u64;
        Some(sealed)
    }

    /// The only copy is written on the writer's own thread: there is no other drive to go on with.
    async fn flush_here(&mut self) -> io::Result<()> {
        let Copy { pool, segment: OpenSegment { file, .. }, builder } = &mut self.all[0];
        let (planted, runtime, _asked) = (pool.planted(), &pool.world().runtime, pool.ask());
        let written = if planted.is(PlantedBug::TailPageRewritten) && self.at > DATA_START {
            let whole = [&self.tail_page[..], &builder.to_vec()].concat();
            let at = self.at - self.tail_page.len() as u64;
            self.tail_page = whole[whole.len() - PAGE_LEN..].to_vec();
            file.write_all_at(&mut [IoSlice::new(&whole)], at)
        } else {
            file.write_all_at(&mut builder.io_slices(), self.at)
        };
        builder.let_go();
        written?;
        runtime.pause().await;
        if planted.is(PlantedBug::AnswerBeforeFlush) {
            let file = Arc::clone(file);
            // Without a delay, a fair scheduler would still flush before the response.
            let delay = runtime.sleep(std::time::Duration::from_millis(5));
            let flush = async move {
                delay.await;
                drop(file.sync_data());
            };
            runtime.spawn("late-flush", Box::pin(flush));
        } else if !planted.is(PlantedBug::SkippedFlush) {
            pool.timed(|| file.sync_data())?;
        }
        runtime.pause().await;
        Ok(())
    }

    /// A planted bug: continues in the last segment of an earlier process.
    #[cfg(feature = "planted-bugs")]
    pub(super) fn append_behind_old_tail(&mut self, segments: &super::LogSegments) {
        let copy = &mut self.all[0];
        if copy.pool.planted().is(PlantedBug::AppendBehindOldTail)
            && let Some(old) = super::planted::old_tail(&copy.pool, segments)
        {
            (copy.segment, self.at) = old;
        }
    }
}
