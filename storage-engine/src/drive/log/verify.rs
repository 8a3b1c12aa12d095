//! Reading one copy of a log segment back while the store runs, for the scrub.

use std::io;

use crate::drive::pool::SegmentPool;
use crate::drive::reader::SegmentReader;
use crate::format::batch::BatchView;
use crate::format::segment::{DATA_START, SegmentHeader, Stream};
use crate::ports::OpenMode;

/// Whether the device has all batches of a segment up to a sequence. An error says nothing about
/// them. Blocks.
pub(super) fn has_batches(
    pool: &SegmentPool,
    header: SegmentHeader,
    sequence: u64,
) -> io::Result<bool> {
    // Opened anew, which also finds a file that was deleted while the pool has it open.
    let path = pool.paths().segment(header.segment);
    let file = match pool.world().file_system.open(&path, OpenMode::Read) {
        Err(error) if error.kind() != io::ErrorKind::ResourceBusy => return Ok(false),
        opened => opened?,
    };
    file.drop_cache()?;
    let (reader, mut at) = (SegmentReader::new(header, file, Stream::Log, false), DATA_START);
    while let Some(head) = reader.head(at) {
        let (bytes, _) = reader.batch_as_far(at, &head);
        let view = BatchView::new(&head, &bytes, &reader.segment_ref(&head));
        if !view.is_ok_and(|view| view.verify().is_ok()) {
            break;
        }
        if head.last_sequence >= sequence {
            return Ok(true);
        }
        at += head.len as u64;
    }
    Ok(false)
}
