//! Compaction: frees dead space by copying the live shards out of segments.
//!
//! The steps, each finished before the next: live shards are copied to bulk segments and flushed;
//! their rows move to the copies, if they still point to the originals; the drive index is made
//! durable; the segment returns to the pool. A crash in between can leave copies that no durable
//! row points to: they are dead bytes. Compaction is local to the drive: no metadata row changes. A
//! damaged shard is listed in the drive index, so that its object is reported, and copied as it is,
//! which keeps the blocks of it that are still intact.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;

use super::bulk::{Bulk, Packed, Queued, scan};
use super::log::LogSegments;
use super::pool::{Compaction, OpenSegment, SegmentPool};
use super::reader::SegmentReader;
use super::shards::{Location, ShardIndex, ShardIndexError, ShardKey};
use super::space::{self, Need, Plan, SegmentUse};
use crate::error::chain;
use crate::format::batch::{BatchBuilder, BatchView};
use crate::format::block_checksums;
use crate::format::segment::{DATA_START, SegmentHeader, Stream};
use crate::jobs::Step;
use crate::limits::{Limits, PAGE_LEN};
use crate::ports::{DriveError, File, Fragment, Receipt, World, WriteClass};

/// How long to wait when there is nothing to free, or after an error.
const PAUSE: Duration = Duration::from_secs(2);
/// How long to wait for garbage that is expected.
const SHORT_PAUSE: Duration = Duration::from_millis(100);
/// Each copy in a batch takes a few hundred bytes of memory, however tiny its shard is.
const COPIES_MAX: usize = 4_096;

/// Frees dead space on one drive.
pub(crate) struct Compactor {
    pub(super) world: World,
    pub(super) limits: Limits,
    pub(super) pool: Arc<SegmentPool>,
    pub(super) shards: Arc<ShardIndex>,
    pub(super) bulk: Arc<Bulk>,
    pub(super) log: Arc<LogSegments>,
    /// Segments that could not be emptied; left alone until the next start.
    pub(super) skip: Vec<u32>,
}

/// A live shard and its bytes.
type Live = (ShardKey, Location, Bytes);

impl Compactor {
    /// Runs until the drive closes or fails.
    pub(crate) async fn run(mut self, is_closing: impl Fn() -> bool + Send) {
        while !is_closing() {
            let step = Step::begin();
            let result = self.step().await;
            self.pool.set_compaction(match result {
                Ok(true) => Compaction::Working,
                Ok(false) => Compaction::Resting,
                Err(_) => Compaction::Stopped,
            });
            match result.inspect_err(|_| self.pool.set_reclaimable(0)) {
                Ok(has_more) => {
                    step.succeed();
                    if has_more {
                        continue;
                    }
                }
                // A full drive is reported by the writes that it refuses. Deletes may help.
                Err(DriveError::Full) => step.postpone(),
                Err(_) if self.pool.health().failure().is_some() || is_closing() => return,
                Err(error) => {
                    let error = chain(&error);
                    tracing::warn!(error, "compaction failed and will be retried");
                    step.fail(&error);
                }
            }
            let pause = if self.pool.expects_garbage() { SHORT_PAUSE } else { PAUSE };
            self.world.runtime.sleep(pause).await;
        }
        self.pool.set_compaction(Compaction::Stopped);
    }

    /// One step; returns whether there may be more to do.
    pub(crate) async fn step(&mut self) -> Result<bool, DriveError> {
        if self.pool.trim() {
            return Ok(true);
        }
        let has_room = self.pool.has_room(Stream::Bulk, WriteClass::Normal);
        let need = if has_room && !self.pool.is_space_wanted() { Need::Room } else { Need::Full };
        let segments = self.segments();
        self.pool.set_reclaimable(space::reclaimable(&segments, &self.skip, &self.limits));
        match space::plan(&segments, &self.skip, &self.limits, need) {
            Plan::Rest => Ok(false),
            Plan::Checkpoint => self.checkpoint().await.map(|()| true),
            Plan::Release(segment) => {
                give_back(&self.pool, &self.shards, segment.segment, segment.generation)?;
                Ok(true)
            }
            Plan::Compact(segment) => {
                self.compact(&segment).await?;
                Ok(true)
            }
        }
    }

    fn segments(&self) -> Vec<SegmentUse> {
        let known = self.shards.segments().into_iter().filter_map(|(segment, row)| {
            let info = self.pool.segment(segment)?;
            let header = info.header.ok()?;
            if info.free || header.generation.counter != row.generation {
                return None;
            }
            // A bulk segment that is not scanned to its end is still being written.
            let closed = match row.stream {
                Stream::Log => !self.log.needs(self.pool.slot(), segment),
                Stream::Bulk => row.scanned >= header.len,
            };
            Some(SegmentUse {
                segment,
                generation: row.generation,
                len: info.len,
                live_bytes: row.live_bytes,
                live_records: u64::from(row.live_records),
                closed,
                durably_empty: self.shards.is_durably_empty(segment, row.generation),
                packed: self.bulk.packed(segment)
                    == Some(Packed {
                        generation: row.generation,
                        records: row.live_records.into(),
                    }),
            })
        });
        known.collect()
    }

    async fn checkpoint(&self) -> Result<(), DriveError> {
        let done = self.shards.checkpoint(&self.world.runtime).await;
        // A checkpoint is planned only if an empty segment waits for it.
        let is_full = done.as_ref().is_err_and(ShardIndexError::is_full);
        if is_full && self.pool.give_up_even_the_last() {
            return Ok(());
        }
        done.map_err(|error| DriveError::Failed(chain(&error)))
    }

    async fn compact(&mut self, segment: &SegmentUse) -> Result<(), DriveError> {
        let Some(Ok(header)) = self.pool.segment(segment.segment).map(|info| info.header) else {
            return Ok(());
        };
        let failed = |error: std::io::Error| DriveError::Failed(error.to_string());
        let stream = header.stream.unwrap_or(Stream::Bulk);
        let file = self.pool.file(segment.segment).map_err(failed)?;
        let reader = SegmentReader::new(header, file, stream, false);
        let mut copies = Copies::new(self);
        let mut at = DATA_START;
        while let Some((start, head)) = reader.next(at) {
            at = start + head.len as u64;
            let bytes = match reader.batch(start, &head) {
                Ok(bytes) => Bytes::from(bytes),
                Err(error) => {
                    tracing::error!(%error, segment = segment.segment, "a batch cannot be read");
                    continue;
                }
            };
            for live in self.live(&header, start, &head, &bytes)? {
                copies.push(live).await?;
            }
        }
        copies.flush().await?;
        if self.is_left(segment) {
            self.copy_by_rows(segment).await?;
        }
        if self.is_left(segment) {
            // Some of its live shards cannot be read.
            self.skip.push(segment.segment);
            tracing::warn!(
                segment = segment.segment,
                "a segment could not be emptied, because it has unreadable data"
            );
        }
        Ok(())
    }

    /// Whether a segment still has live shards.
    fn is_left(&self, segment: &SegmentUse) -> bool {
        let left = self.shards.segment(segment.segment);
        left.is_some_and(|row| row.generation == segment.generation && row.live_records > 0)
    }

    /// Copies the shards that damaged or unreadable headers hide: their rows still say where they
    /// are. This walks the whole drive index, so it is done only after damage.
    async fn copy_by_rows(&self, segment: &SegmentUse) -> Result<(), DriveError> {
        let rows = self.shards.rows_in(segment.segment, segment.generation);
        let rows = rows.map_err(|error| DriveError::Failed(chain(&error)))?;
        let file = self.pool.file(segment.segment);
        let file = file.map_err(|error| DriveError::Failed(error.to_string()))?;
        let mut copies = Copies::new(self);
        for (key, location) in rows {
            let mut payload = vec![0; location.len as usize];
            if let Err(error) = file.read_exact_at(&mut payload, location.offset) {
                self.report(key, &location, &error)?;
                continue;
            }
            if block_checksums(&payload) != location.checksums {
                self.report(key, &location, &"its checksum does not match")?;
            }
            copies.push((key, location, payload.into())).await?;
        }
        copies.flush().await
    }

    /// Lists a shard as damaged, so that its object is reported by name.
    ///
    /// What a start has listed is no alarm: a crash tears the last fragment of an upload that was
    /// never acknowledged, and compaction may get to it before the search for orphans does.
    fn report(
        &self,
        key: ShardKey,
        location: &Location,
        why: &dyn fmt::Display,
    ) -> Result<(), DriveError> {
        let is_news = self.shards.note_damaged(key, location);
        if is_news.map_err(|error| DriveError::Failed(chain(&error)))? {
            tracing::error!(%why, extent = ?key.extent, "a damaged shard was found and kept");
        }
        Ok(())
    }

    /// The shards of a batch to which the drive index still points.
    fn live(
        &self,
        header: &SegmentHeader,
        start: u64,
        head: &crate::format::batch::BatchHead,
        bytes: &Bytes,
    ) -> Result<Vec<Live>, DriveError> {
        let segment = header.segment_ref();
        let Ok(view) = BatchView::new(head, bytes, &segment) else {
            return Ok(Vec::new());
        };
        let mut found = Vec::new();
        for (_, record) in view.records() {
            let Ok(placed) = record else { continue };
            let Some((key, location)) = scan::entry(header, start, &placed) else {
                continue;
            };
            let row = self.shards.get(key);
            let row = row.map_err(|error| DriveError::Failed(chain(&error)))?;
            if row.is_some_and(|row| row.place() == location.place()) {
                if placed.record.payload().is_err() {
                    self.report(key, &location, &"its checksum does not match")?;
                }
                let payload = match placed.record.payload_unverified() {
                    // A slice would keep its whole batch in memory, which has at least a page.
                    tiny if tiny.len() < PAGE_LEN => Bytes::copy_from_slice(tiny),
                    payload => bytes.slice_ref(payload),
                };
                found.push((key, location, payload));
            }
        }
        Ok(found)
    }
}

/// Returns a segment to the pool into which no durable row of the drive index points. Blocks.
pub(crate) fn give_back(
    pool: &SegmentPool,
    shards: &ShardIndex,
    segment: u32,
    generation: u64,
) -> Result<(), DriveError> {
    let failed = |error: std::io::Error| DriveError::Failed(error.to_string());
    let forgotten = shards.forget_segment(segment, generation);
    forgotten.map_err(|error| DriveError::Failed(chain(&error)))?;
    let Some(Ok(header)) = pool.segment(segment).map(|info| info.header) else {
        return Ok(());
    };
    let file = pool.file(segment).map_err(failed)?;
    let unwritten = header.unwritten && !is_filled(header, &file);
    let header = SegmentHeader { unwritten, ..header };
    pool.give_back(&OpenSegment::new(header, file)).map_err(failed)
}

/// Whether a bulk segment was filled. One that was open when the process ended is not, and the log
/// must not get it without zeros. A filled one has a batch near its end, at least its footer.
fn is_filled(header: SegmentHeader, file: &Arc<dyn File>) -> bool {
    let near_end = (header.len / 8 * 7).next_multiple_of(PAGE_LEN as u64);
    let reader = SegmentReader::new(header, Arc::clone(file), Stream::Bulk, false);
    reader.next(near_end).is_some()
}

/// The most copies in a batch. With tiny shards, a limit on the payload alone would allow more
/// records than a batch can list, and more headers than a segment can hold.
fn records_max(payload_max: usize) -> usize {
    (payload_max / BatchBuilder::cost(1)).min(COPIES_MAX)
}

/// Collects copies into batches and sends them to the lane for copies.
struct Copies<'c> {
    compactor: &'c Compactor,
    batch_max: usize,
    waiting: Vec<Queued>,
    bytes: usize,
    receipts: Vec<Receipt>,
    /// The number of copies under those receipts.
    unflushed: u64,
}

impl<'c> Copies<'c> {
    fn new(compactor: &'c Compactor) -> Self {
        let batch_max = compactor.limits.copy_batch_max();
        Self {
            compactor,
            batch_max,
            waiting: Vec::new(),
            bytes: 0,
            receipts: Vec::new(),
            unflushed: 0,
        }
    }

    async fn push(&mut self, (key, location, payload): Live) -> Result<(), DriveError> {
        let is_full = self.bytes + payload.len() > self.batch_max
            || self.waiting.len() >= records_max(self.batch_max);
        if is_full && !self.waiting.is_empty() {
            self.send().await?;
            self.limit_memory().await?;
        }
        self.bytes += payload.len();
        let from = Some(location.place());
        let fragment = Fragment {
            key,
            group: location.group,
            shard_offset: location.shard_offset,
            last: location.last,
            payload: vec![payload],
            checksums: location.checksums,
        };
        self.waiting.push(Queued { fragment, from });
        Ok(())
    }

    async fn send(&mut self) -> Result<(), DriveError> {
        self.bytes = 0;
        let batch = std::mem::take(&mut self.waiting);
        self.unflushed += batch.len() as u64;
        self.receipts.push(self.compactor.bulk.append_copies(batch).await?);
        Ok(())
    }

    /// Waits for the lane and the drive index. The lane's queue counts only payload bytes, so it
    /// would accept all tiny shards of a segment at once, and their rows would fill the overlay.
    async fn limit_memory(&mut self) -> Result<(), DriveError> {
        let Compactor { limits, shards, world, .. } = self.compactor;
        if self.unflushed < limits.checkpoint_commands / 4 {
            return Ok(());
        }
        self.flush().await?;
        if shards.is_checkpoint_due()
            && let Err(error) = shards.checkpoint(&world.runtime).await
            && !error.is_full()
        {
            return Err(DriveError::Failed(chain(&error)));
        }
        Ok(())
    }

    async fn flush(&mut self) -> Result<(), DriveError> {
        if !self.waiting.is_empty() {
            self.send().await?;
        }
        self.unflushed = 0;
        self.compactor.bulk.flush(std::mem::take(&mut self.receipts)).await
    }
}
