//! Reading shard bytes back: looked up, read, verified, and only then returned.
//!
//! A place may be outdated by the time it is read: compaction may have moved the bytes, and the
//! segment may have been recycled. The checksums cover the content, so other bytes do not verify.
//! Then the place is looked up again, and only if it is still the same are the bytes damaged. So
//! compaction does not wait for readers. Garbage collection does: it skips extents on which a
//! reader holds a lease.

use std::io;
use std::sync::Arc;

use bytes::Bytes;
use coffer_types::ExtentId;
use futures::stream::{self, Stream};
use tokio::sync::{Semaphore, oneshot};

use super::buffers::{Buffer, Buffers, LONG_FACTOR};
use super::pool::SegmentPool;
use super::shards::{Location, ShardIndex, ShardIndexError, ShardKey};
use crate::error::chain;
use crate::format::crc64;
use crate::limits::BLOCK_LEN;
use crate::ports::{ReadError, Runtime, ShardRange};

/// The most blocks read at once for a stream, without a long buffer.
const STREAM_BLOCKS: usize = 4;
/// Bytes of an ordinary buffer.
pub(super) const PIECE: usize = STREAM_BLOCKS * BLOCK_LEN;
/// Blocks read at once for all streams together: if there are many, each reads less at a time.
const ALL_BLOCKS: usize = 512;
/// Threads that may wait for one of several drives. If it hangs, the others still need some.
pub(super) const THREADS_MAX: usize = 24;
/// How often a place is looked up before giving up. After the second time, it is looked up again
/// only if it has changed.
pub(super) const LOOKUPS: usize = 8;

/// Reads shards of one drive. Cheap to clone.
#[derive(Clone, Debug)]
pub(crate) struct Reader {
    pub(super) pool: Arc<SegmentPool>,
    pub(super) shards: Arc<ShardIndex>,
    pub(super) runtime: Arc<dyn Runtime>,
    pub(super) buffers: Arc<Buffers>,
    /// Its reference count approximates the number of streams: each one holds a clone.
    pub(super) streams: Arc<()>,
    pub(super) threads: Arc<Semaphore>,
}

impl Reader {
    /// Blocks to read at once now.
    fn blocks_at_once(&self) -> usize {
        (ALL_BLOCKS / Arc::strong_count(&self.streams)).clamp(1, STREAM_BLOCKS)
    }

    /// Reads a run that is at most a few blocks long, in one piece.
    pub(crate) async fn read(&self, range: ShardRange) -> Result<Bytes, ReadError> {
        let first = self.fragment_at(range, range.offset, None).await?;
        if first.len() as u64 >= range.len {
            return Ok(first.slice(..usize::try_from(range.len).expect("no longer than a slice")));
        }
        let mut whole = Vec::with_capacity(usize::try_from(range.len).unwrap_or(0));
        whole.extend_from_slice(&first);
        while (whole.len() as u64) < range.len {
            let piece = self.fragment_at(range, range.offset + whole.len() as u64, None).await?;
            let left = range.len - whole.len() as u64;
            let len = usize::try_from(left).map_or(piece.len(), |left| left.min(piece.len()));
            whole.extend_from_slice(&piece[..len]);
        }
        Ok(whole.into())
    }

    /// Reads a range inside one fragment, without the rest of its blocks.
    pub(crate) async fn read_unverified(&self, range: ShardRange) -> Result<Bytes, ReadError> {
        let ShardRange { extent, shard, offset, len } = range;
        let found = self.shards.locate(extent, shard, offset)?;
        let found = found.filter(|(_, location)| len > 0 && location.holds(offset + len - 1));
        let (_, location) = found.ok_or(ReadError::Absent { extent, offset })?;
        let len = usize::try_from(len).expect("no longer than a fragment");
        let cut = Cut { start: offset - u64::from(location.shard_offset), len, skip: 0, take: len };
        let bytes = self.blocks(&location, &cut, self.buffers.lend(len)).await;
        Ok(cut.trim(bytes.map_err(|error| read_error(extent, &error))?))
    }

    /// The runs one after the other, in pieces of up to 1 MiB, each verified.
    pub(crate) fn stream(
        &self,
        ranges: Vec<ShardRange>,
    ) -> impl Stream<Item = Result<Bytes, ReadError>> + Send + use<> {
        let places = Vec::new();
        let state = Streaming { reader: self.clone(), ranges, at: 0, done: 0, places };
        stream::unfold(state, |mut state| async move {
            let piece = state.next().await?;
            if piece.is_err() {
                // Nothing may follow what could not be read.
                state.at = state.ranges.len();
            }
            Some((piece, state))
        })
    }

    /// Verified bytes of a shard from an offset on, as many as are read at once. `known` is the
    /// place of the fragment from an earlier lookup; without it, or if the place has changed, it is
    /// looked up.
    ///
    /// Example: 10 bytes at offset 70,000 of a shard of 150,000 bytes, which is one fragment. It
    /// has three blocks of 64 KiB, the last one shorter, and a checksum for each.
    ///
    /// 1. The drive index says: segment 4, generation 7, offset 8,448. The bytes are in the second
    ///    block, so that whole block is read, from 8,448 + 65,536 on.
    /// 2. Its checksum matches: bytes 4,464 to 4,473 of the block are the answer.
    /// 3. Its checksum does not match: compaction may have moved the shard after step 1, and the
    ///    segment may already hold other bytes. So the place is looked up again.
    ///    - It says segment 9 now: the block is read and checked there.
    ///    - It still says segment 4, and the block does not match a second time: the bytes are
    ///      damaged, and the answer is [`ReadError::Corrupt`] at offset 65,536.
    async fn fragment_at(
        &self,
        range: ShardRange,
        offset: u64,
        mut known: Option<(ShardKey, Location)>,
    ) -> Result<Bytes, ReadError> {
        let extent = range.extent;
        let mut before = None;
        for _ in 0..LOOKUPS {
            let absent = ReadError::Absent { extent, offset };
            let (key, location) = match known.take() {
                Some(known) => known,
                None => self.shards.locate(extent, range.shard, offset)?.ok_or(absent)?,
            };
            let (cut, buffer) = self.plan_read(&location, range, offset);
            let place = location.place();
            match self.blocks(&location, &cut, buffer).await {
                Ok(bytes) => match cut.verify(&location, bytes.as_ref()) {
                    None => return Ok(cut.trim(bytes)),
                    Some(block) if before == Some(place) => {
                        self.list_damaged(key, &location);
                        let offset = u64::from(location.shard_offset) + block * BLOCK_LEN as u64;
                        return Err(ReadError::Corrupt { extent, offset });
                    }
                    Some(_) => before = Some(place),
                },
                Err(error) if before == Some(place) => {
                    let error = read_error(extent, &error);
                    if let ReadError::Io { .. } = error {
                        self.list_damaged(key, &location);
                    }
                    return Err(error);
                }
                Err(_) => before = Some(place),
            }
        }
        Err(ReadError::NotNow { extent, why: "it was moved during every attempt".to_owned() })
    }

    /// The blocks to read next, and a buffer of their length. Long pieces need fewer system calls
    /// and packets. The first piece of a range is never long, so that a response begins early.
    fn plan_read(&self, location: &Location, range: ShardRange, offset: u64) -> (Cut, Buffer) {
        let within = offset - u64::from(location.shard_offset);
        let wanted = range.offset + range.len - offset;
        if offset > range.offset {
            let cut = Cut::of(location, within, wanted, LONG_FACTOR * STREAM_BLOCKS);
            if let Some(buffer) = self.buffers.try_lend_long(cut.len) {
                return (cut, buffer);
            }
        }
        let cut = Cut::of(location, within, wanted, self.blocks_at_once());
        let buffer = self.buffers.lend(cut.len);
        (cut, buffer)
    }

    /// Lists a shard as damaged, so that its object is reported after the next start, too.
    fn list_damaged(&self, key: ShardKey, location: &Location) {
        if let Err(error) = self.shards.note_damaged(key, location) {
            // The caller reports the object itself.
            tracing::warn!(error = chain(&error), "a damaged shard could not be listed");
        }
    }

    /// Reads whole blocks: from the page cache if they are there, otherwise on a thread that may
    /// block.
    async fn blocks(
        &self,
        location: &Location,
        cut: &Cut,
        mut bytes: Buffer,
    ) -> io::Result<Buffer> {
        let file = self.pool.file(location.segment)?;
        let at = location.offset + cut.start;
        let read = file.try_read_at(bytes.as_mut(), at)?;
        if read == cut.len {
            return Ok(bytes);
        }
        let (mut thread, pool) = (None, Arc::clone(&self.pool));
        if pool.is_one_of_many() {
            thread = Arc::clone(&self.threads).acquire_owned().await.ok();
        }
        let (done, answer) = oneshot::channel();
        let work = move || {
            let _asked = thread.as_ref().map(|_| pool.ask());
            let result = file.read_exact_at(&mut bytes.as_mut()[read..], at + read as u64);
            // The reader may be gone.
            let _ = done.send(result.map(|()| bytes));
        };
        self.runtime.spawn_blocking("read", Box::new(work));
        let stopped = |_| io::Error::new(io::ErrorKind::Interrupted, "the store is closing");
        answer.await.map_err(stopped)?
    }
}

impl From<ShardIndexError> for ReadError {
    fn from(error: ShardIndexError) -> Self {
        Self::Index(chain(&error))
    }
}

/// What an error of the file system says about the bytes. Without a free file descriptor, for
/// example, it says nothing about them.
pub(super) fn read_error(extent: ExtentId, error: &io::Error) -> ReadError {
    use io::ErrorKind::{Interrupted, OutOfMemory, ResourceBusy, TimedOut};
    let why = error.to_string();
    match error.kind() {
        Interrupted | OutOfMemory | ResourceBusy | TimedOut => ReadError::NotNow { extent, why },
        _ => ReadError::Io { extent, why },
    }
}

struct Streaming {
    reader: Reader,
    ranges: Vec<ShardRange>,
    at: usize,
    /// Bytes of the current range that were returned.
    done: u64,
    /// The fragments of the current range, looked up once its first piece was read: there can be
    /// many, and looking them up again for every piece would cost more than reading.
    places: Vec<(ShardKey, Location)>,
}

impl Streaming {
    async fn next(&mut self) -> Option<Result<Bytes, ReadError>> {
        let range = *self.ranges.get(self.at)?;
        let offset = range.offset + self.done;
        let known = self.place(range, offset);
        let piece = self.reader.fragment_at(range, offset, known).await;
        if let Ok(piece) = &piece {
            self.done += piece.len() as u64;
            if self.done == range.len {
                self.at += 1;
                self.done = 0;
                self.places.clear();
            }
        }
        Some(piece)
    }

    /// The place of an offset when `places` was filled. If it is unknown, the read itself looks it
    /// up, or returns the error.
    fn place(&mut self, range: ShardRange, offset: u64) -> Option<(ShardKey, Location)> {
        if self.done > 0 && self.places.is_empty() {
            self.places = self.reader.shards.fragments(range.extent, range.shard).ok()?;
        }
        let after = self.places.partition_point(|(_, it)| u64::from(it.shard_offset) <= offset);
        let (key, location) = self.places.get(after.checked_sub(1)?)?;
        location.holds(offset).then(|| (*key, location.clone()))
    }
}

/// The whole blocks of a fragment that contain the requested bytes.
struct Cut {
    /// Where the first block begins in the payload.
    start: u64,
    /// Bytes of the blocks.
    len: usize,
    /// Where the bytes begin in the first block.
    skip: usize,
    /// How many bytes to return from there on.
    take: usize,
}

impl Cut {
    /// The blocks from `offset` of the payload on: at most `blocks`, and no more than needed.
    fn of(location: &Location, offset: u64, wanted: u64, blocks: usize) -> Self {
        let (block, blocks) = (BLOCK_LEN as u64, blocks as u64);
        let payload = u64::from(location.len);
        let start = offset - offset % block;
        let end = (offset + wanted).min(payload).min(start + blocks * block);
        let whole = end.next_multiple_of(block).min(payload);
        let bounded = "bounded by a few blocks";
        Self {
            start,
            len: usize::try_from(whole - start).expect(bounded),
            skip: usize::try_from(offset - start).expect(bounded),
            take: usize::try_from(end - offset).expect(bounded),
        }
    }

    /// The number of the first damaged block, counted from the start of the fragment.
    fn verify(&self, location: &Location, bytes: &[u8]) -> Option<u64> {
        let first = self.start / BLOCK_LEN as u64;
        let expected = usize::try_from(first).ok().and_then(|at| location.checksums.get(at..));
        let expected = expected.unwrap_or_default();
        let actual = bytes.chunks(BLOCK_LEN).map(crc64);
        let matches = actual.zip(expected.iter().map(Some).chain(std::iter::repeat(None)));
        let bad = matches.into_iter().position(|(actual, expected)| Some(&actual) != expected);
        bad.map(|bad| first + bad as u64)
    }

    fn trim(&self, bytes: Buffer) -> Bytes {
        bytes.into_bytes().slice(self.skip..self.skip + self.take)
    }
}

#[cfg(test)]
mod tests {
    use coffer_types::{GroupId, WriterEpoch};

    use super::*;

    fn location(len: u32) -> Location {
        let payload = vec![7; len as usize];
        Location {
            segment: 1,
            generation: 1,
            offset: 0,
            len,
            group: GroupId(1),
            shard_offset: 0,
            last: true,
            checksums: crate::format::block_checksums(&payload),
        }
    }

    #[test]
    fn a_cut_touches_only_the_blocks_it_needs() {
        let location = location(150_000);
        let cases = [
            ((0, 10), (0, 65_536, 0, 10)),
            ((65_535, 2), (0, 131_072, 65_535, 2)),
            ((131_072, 100_000), (131_072, 18_928, 0, 18_928)),
            ((140_000, 1), (131_072, 18_928, 8_928, 1)),
        ];
        for ((offset, wanted), (start, len, skip, take)) in cases {
            let cut = Cut::of(&location, offset, wanted, STREAM_BLOCKS);
            assert_eq!((cut.start, cut.len, cut.skip, cut.take), (start, len, skip, take));
            assert_eq!(cut.verify(&location, &vec![7; cut.len]), None);
            let mut damaged = vec![7; cut.len];
            damaged[cut.len - 1] = 8;
            let last = (start + len as u64 - 1) / BLOCK_LEN as u64;
            assert_eq!(cut.verify(&location, &damaged), Some(last));
        }
    }

    #[test]
    fn a_temporary_error_says_nothing_about_the_bytes() {
        use io::ErrorKind::{Interrupted, OutOfMemory, ResourceBusy, TimedOut};
        let extent = ExtentId { epoch: WriterEpoch(1), counter: 1 };
        for kind in [Interrupted, OutOfMemory, ResourceBusy, TimedOut] {
            let error = read_error(extent, &kind.into());
            assert!(matches!(error, ReadError::NotNow { .. }), "{error}");
        }
        let error = read_error(extent, &io::Error::other("a bad sector"));
        assert!(matches!(error, ReadError::Io { .. }), "{error}");
    }

    #[test]
    fn a_row_without_checksums_verifies_nothing() {
        let bare = Location { checksums: Vec::new(), ..location(100) };
        let cut = Cut::of(&bare, 0, 100, STREAM_BLOCKS);
        assert_eq!(cut.verify(&bare, &[7; 100]), Some(0));
    }
}
