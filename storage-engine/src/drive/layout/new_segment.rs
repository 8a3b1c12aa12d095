//! Creates segment files: those of a first start, and those that the pool adds.

use std::io::{self, IoSlice};
use std::path::Path;

use coffer_types::DriveId;

use super::{DrivePaths, segment_name};
use crate::format::Generation;
use crate::format::segment::{DATA_START, SegmentHeader, SegmentState};
use crate::limits::{Limits, PAGE_LEN};
use crate::ports::{FileSystem, OpenMode};

/// The segments of a first start take about this much space at most; the pool grows later, in the
/// background.
const FIRST_START_BYTES: u64 = 96 << 20;

/// Segments that are in use from the start: two for the log (one of them in advance), one for bulk.
const OPEN_FROM_START: usize = 3;

/// The length of the segments that a first start makes.
pub(in crate::drive) fn first_len(limits: &Limits) -> u64 {
    let count = u64::try_from(limits.pool_target + OPEN_FROM_START).expect("a small number");
    let pages = (FIRST_START_BYTES / count / PAGE_LEN as u64) * PAGE_LEN as u64;
    limits.segment_len.min(pages.max(DATA_START + PAGE_LEN as u64))
}

/// Makes the first segments of a drive that is being formatted.
pub(super) fn create_first(
    fs: &dyn FileSystem,
    paths: &DrivePaths,
    drive: DriveId,
    limits: &Limits,
) -> io::Result<()> {
    let (len, count) = (first_len(limits), limits.pool_target + OPEN_FROM_START);
    for id in (1..).take(count) {
        create_file(fs, paths, drive, (id, len), true)
            .map_err(|error| with_need(error, len * count as u64))?;
    }
    fs.sync_dir(&paths.segments())
}

/// Adds to an error about missing space how much of it a new drive takes.
fn with_need(error: io::Error, bytes: u64) -> io::Error {
    match error.kind() {
        kind @ (io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded) => {
            let needed = bytes.div_ceil(1 << 20);
            let text = format!("no space left: a new store needs {needed} MiB; free some space");
            io::Error::new(kind, text)
        }
        _ => error,
    }
}

/// Creates one segment file; the caller syncs the folder.
pub(in crate::drive) fn create_file(
    fs: &dyn FileSystem,
    paths: &DrivePaths,
    drive: DriveId,
    (id, len): (u32, u64),
    sync: bool,
) -> io::Result<SegmentHeader> {
    let header = SegmentHeader {
        drive,
        segment: id,
        generation: Generation::default(),
        stream: None,
        state: SegmentState::Free,
        len,
        first_sequence: 0,
        unwritten: true,
    };
    let temporary = paths.segments().join(format!("{}.tmp", segment_name(id)));
    if fs.exists(&temporary)? {
        fs.remove_file(&temporary)?;
    }
    let written = write_file(fs, &temporary, &header, sync);
    if let Err(error) = written {
        // Usually the file system is full: free the space that was taken. If that fails too, the
        // next start or the next creation of this id removes the file.
        let _ = fs.remove_file(&temporary);
        return Err(error);
    }
    fs.rename(&temporary, &paths.segment(id))?;
    Ok(header)
}

fn write_file(
    fs: &dyn FileSystem,
    path: &Path,
    header: &SegmentHeader,
    sync: bool,
) -> io::Result<()> {
    let file = fs.open(path, OpenMode::CreateNew)?;
    let page = header.encode();
    file.write_all_at(&mut [IoSlice::new(&page), IoSlice::new(&page)], 0)?;
    file.allocate(DATA_START..header.len)?;
    if sync { file.sync_data() } else { Ok(()) }
}
