//! Digests that show whether a drive has changed between a stop and the next start.
//!
//! They use XXH3, because the CRC of a file that ends with its own CRC is a constant. Changing what
//! goes into them costs one full start, and needs no new format version.

use std::io;

use xxhash_rust::xxh3::xxh3_64;

use crate::commit::group_name;
use crate::drive::layout::{self, DrivePaths};
use crate::drive::pool::SegmentPool;
use crate::drive::shards::ShardIndex;
use crate::format::clean_stop::StopRecord;
use crate::limits::PAGE_LEN;
use crate::model::all_groups;
use crate::ports::{File, FileSystem, OpenMode};

/// Of an index file's length and header. The header has the roots of a Merkle tree, so it stands
/// for all rows.
pub(super) fn of_index(file: &dyn File) -> io::Result<u64> {
    let mut bytes = vec![0; PAGE_LEN];
    file.read_exact_at(&mut bytes, 0)?;
    bytes.extend(file.len()?.to_le_bytes());
    Ok(xxh3_64(&bytes))
}

/// Of the drive index, the index copies that the record lists, and `drive.id`, which every start
/// that may write changes, whatever its version.
pub(super) fn of_files(
    fs: &dyn FileSystem,
    paths: &DrivePaths,
    record: &StopRecord,
) -> io::Result<u64> {
    let mut bytes = layout::read_small(fs, &paths.id())?;
    let groups = all_groups().filter(|group| record.has_copy_of(*group));
    for name in groups.map(group_name).chain(["shards".to_owned()]) {
        let path = paths.index(&name);
        bytes.extend(of_index(&*fs.open(&path, OpenMode::Read)?)?.to_le_bytes());
        // Reveals writes behind the header, and copies of the file, which may be incomplete.
        bytes.extend(fs.change_time(&path)?.unwrap_or(0).to_le_bytes());
    }
    Ok(xxh3_64(&bytes))
}

/// Of the segments that hold shards; `None` if the drive has known damage. A start drops the rows of
/// segments that are missing or of another generation, so those change the digest.
pub(super) fn of_segments(pool: &SegmentPool, shards: &ShardIndex) -> Option<u64> {
    let mut in_use = pool.segments();
    in_use.retain(|info| !info.free);
    if in_use.iter().any(|info| info.header.is_err()) || !shards.damaged(1).ok()?.is_empty() {
        return None;
    }
    let mut bytes = Vec::new();
    // A truncated file stays short after its shards were rebuilt, so only a new length is a change.
    for info in in_use.iter().filter(|info| info.missing > 0) {
        bytes.extend([u64::from(info.id), info.len].map(u64::to_le_bytes).as_flattened());
    }
    for (id, row) in shards.segments().into_iter().filter(|(_, row)| row.live_records > 0) {
        for number in [u64::from(id), row.generation, row.live_records.into(), row.live_bytes] {
            bytes.extend(number.to_le_bytes());
        }
    }
    Some(xxh3_64(&bytes))
}
