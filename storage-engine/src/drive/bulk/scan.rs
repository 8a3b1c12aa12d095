//! Finding what bulk segments hold after the scanned offsets of the drive index.
//!
//! Before a flush, the batches of a bulk segment may reach the disk in any order. So a damaged
//! batch does not end the scan: reading continues with the next intact head. Shards that no command
//! refers to are removed later as orphans. A shard that a command refers to was flushed, but there
//! may also be an unflushed copy of it. So damaged payloads are inserted last, and never replace an
//! intact one ([`ShardIndex::insert_damaged`]).

use std::sync::Arc;

use coffer_types::ExtentId;

use crate::drive::pool::SegmentPool;
use crate::drive::reader::SegmentReader;
use crate::drive::shards::{Location, Scanned, ShardIndex, ShardIndexError, ShardKey};
use crate::format::batch::{BatchView, PlacedRecord};
use crate::format::record::RecordKind;
use crate::format::segment::{DATA_START, SegmentHeader, Stream};

/// Why a segment could not be scanned.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ScanError {
    /// The file system refused.
    #[error("a bulk segment cannot be read")]
    Io(#[source] std::io::Error),
    /// The drive index refused.
    #[error("the drive index could not store what was found")]
    Index(#[from] ShardIndexError),
}

/// What a scan found.
#[derive(Debug, Default)]
pub(crate) struct Found {
    /// Segments that were activated and never written.
    pub(crate) unused: Vec<u32>,
    /// Bytes of batches that were read.
    pub(crate) bytes: u64,
}

/// Scans every bulk segment from its scanned offset on, after flushing it and dropping its cached
/// pages, and marks each as scanned to its end: nothing will be appended to it. Then inserts the
/// damaged shards, including those from the log, which must be read before this is called.
pub(crate) fn all(pool: &Arc<SegmentPool>, shards: &ShardIndex) -> Result<Found, ScanError> {
    streams(pool, shards, &[Stream::Bulk])
}

/// The same for the segments of these streams. One of several drives scans its log segments in
/// this way, too: whether a batch counts is for the commands to say.
pub(crate) fn streams(
    pool: &Arc<SegmentPool>,
    shards: &ShardIndex,
    streams: &[Stream],
) -> Result<Found, ScanError> {
    let wanted = |header: &SegmentHeader| header.stream.filter(|stream| streams.contains(stream));
    let mut found = Found::default();
    for info in pool.segments() {
        let Ok(header) = info.header else { continue };
        if info.free || wanted(&header).is_none() {
            continue;
        }
        let scanned = shards.scanned(info.id, header.generation.counter);
        if scanned >= header.len {
            continue;
        }
        let info = pool.reload_part(info.id, DATA_START..scanned).map_err(ScanError::Io)?;
        if let Ok(header) = info.header
            && let Some(stream) = wanted(&header)
        {
            one(pool, shards, header, stream, &mut found)?;
        }
    }
    shards.insert_damaged()?;
    Ok(found)
}

fn one(
    pool: &Arc<SegmentPool>,
    shards: &ShardIndex,
    header: SegmentHeader,
    stream: Stream,
    found: &mut Found,
) -> Result<(), ScanError> {
    let generation = header.generation.counter;
    let scanned = shards.scanned(header.segment, generation);
    let file = pool.file(header.segment).map_err(ScanError::Io)?;
    let reader = SegmentReader::new(header, file, stream, false);
    let mut at = scanned.max(DATA_START);
    let mut batches = 0_u64;
    while let Some((start, head)) = reader.next(at) {
        batches += 1;
        let end = start + head.len as u64;
        // Pages that cannot be read are treated as damage: they must not stop a start.
        let (bytes, _) = reader.batch_as_far(start, &head);
        let segment = reader.segment_ref(&head);
        let (mut intact, mut damaged) = (Vec::new(), Vec::new());
        if let Ok(view) = BatchView::new(&head, &bytes, &segment) {
            for placed in view.records().filter_map(|(_, record)| record.ok()) {
                let whole = placed.record.payload().is_ok();
                let entries = if whole { &mut intact } else { &mut damaged };
                entries.extend(entry(&header, start, &placed));
            }
        }
        let to = Scanned { segment: header.segment, generation, stream, end };
        shards.insert_found(&to, &intact, &damaged)?;
        found.bytes += head.len as u64;
        at = end;
    }
    if batches == 0 && scanned == 0 {
        found.unused.push(header.segment);
        return Ok(());
    }
    let end = header.len;
    let to = Scanned { segment: header.segment, generation, stream, end };
    shards.insert_found(&to, &[], &[])?;
    Ok(())
}

/// The row of a record that carries shard bytes.
pub(crate) fn entry(
    header: &SegmentHeader,
    batch: u64,
    placed: &PlacedRecord<'_>,
) -> Option<(ShardKey, Location)> {
    let head = placed.record.head();
    if !matches!(head.kind, RecordKind::Fragment | RecordKind::Shard) {
        return None;
    }
    let extent = ExtentId::from_bytes(head.id);
    let len = placed.record.payload_unverified().len();
    let location = Location {
        segment: header.segment,
        generation: header.generation.counter,
        offset: batch + placed.payload_offset as u64,
        len: u32::try_from(len).expect("bounded by the format"),
        group: head.group,
        shard_offset: head.shard_offset,
        last: head.last_fragment,
        checksums: placed.record.checksums().collect(),
    };
    Some((ShardKey { extent, shard: head.shard, fragment: head.fragment }, location))
}
