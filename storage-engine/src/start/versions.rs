//! Reads and verifies the bytes of the versions in a loaded store, for the offline check and to
//! report what a loss would leave.

use coffer_types::{GroupId, VersionSeq};

use super::Loaded;
use crate::damage::DamagedVersion;
use crate::drive::shards::Location;
use crate::error::chain;
use crate::extents::ONLY_SHARD;
use crate::format::crc64;
use crate::limits::BLOCK_LEN;
use crate::metadata::rows::{ExtentRun, Row, VersionRow};
use crate::metadata::{MetadataError, query};

/// What a check looked at and found.
#[derive(Clone, Debug, Default)]
pub struct CheckReport {
    /// Versions whose bytes were read.
    pub versions: u64,
    /// Bytes that were read and verified.
    pub bytes: u64,
    /// Commands of the log that were not in an index yet.
    pub replayed_commands: u64,
    /// Versions with damaged or missing bytes; `problems` has a sentence for each of them, too.
    pub damaged: Vec<DamagedVersion>,
    /// What is wrong, one sentence each; nothing is wrong if it is empty.
    pub problems: Vec<String>,
    /// Remarks that are needed to interpret the rest, one sentence each.
    pub notes: Vec<String>,
}

/// Reads and verifies the bytes of the versions that `which` selects.
pub(crate) fn check_bytes(
    loaded: &Loaded,
    report: &mut CheckReport,
    which: &dyn Fn(GroupId, VersionSeq, &[ExtentRun]) -> bool,
) -> Result<(), MetadataError> {
    let mut views = loaded.states.views();
    let Some((_, system)) = views.next() else { return Ok(()) };
    let names = query::bucket_names(&system)?;
    for (group, view) in views {
        for row in query::with_prefix(&view, VersionRow::TABLE, &[]) {
            let (key, value) = row?;
            let version = VersionRow::decode(&value)?;
            let (bucket, named) = query::named_version(&names, &key, &version)?;
            let runs = query::runs_of(&view, bucket, &version, 0, version.size)?;
            if !which(group, named.seq, &runs) {
                continue;
            }
            report.versions += 1;
            let whys: Vec<_> =
                runs.iter().filter_map(|run| check_run(loaded, run, report).err()).collect();
            if whys.is_empty() {
                continue;
            }
            report.problems.push(format!("{named}: {}", whys.join("; ")));
            report.damaged.push(named);
        }
    }
    Ok(())
}

/// Reads and verifies the parts of open uploads.
pub(crate) fn check_uploads(
    loaded: &Loaded,
    report: &mut CheckReport,
) -> Result<(), MetadataError> {
    let mut views = loaded.states.views();
    let Some((_, system)) = views.next() else { return Ok(()) };
    let names = query::bucket_names(&system)?;
    views.try_for_each(|(_, view)| {
        query::open_parts(&names, &view, |part, runs| {
            if let Err(why) = runs.iter().try_for_each(|run| check_run(loaded, run, report)) {
                report.problems.push(format!("{part}: {why}"));
            }
        })
    })
}

fn check_run(loaded: &Loaded, run: &ExtentRun, report: &mut CheckReport) -> Result<(), String> {
    let fragments =
        loaded.shards.fragments(run.extent, ONLY_SHARD).map_err(|error| chain(&error))?;
    let mut at = 0;
    for (_, location) in &fragments {
        if u64::from(location.shard_offset) != at {
            break;
        }
        check_fragment(loaded, location)?;
        at += u64::from(location.len);
        report.bytes += u64::from(location.len);
    }
    if at < run.offset + run.len {
        return Err(format!("bytes from {at} on are missing"));
    }
    Ok(())
}

fn check_fragment(loaded: &Loaded, location: &Location) -> Result<(), String> {
    let file = loaded.pool.file(location.segment).map_err(|error| error.to_string())?;
    let mut bytes = vec![0; usize::try_from(location.len).map_err(|error| error.to_string())?];
    let place = format!("segment {:08x} at {}", location.segment, location.offset);
    file.read_exact_at(&mut bytes, location.offset)
        .map_err(|error| format!("{place} cannot be read: {error}"))?;
    let blocks = bytes.chunks(BLOCK_LEN).zip(&location.checksums);
    for (number, (block, checksum)) in blocks.enumerate() {
        if crc64(block) != *checksum {
            return Err(format!("block {number} of {place} is damaged"));
        }
    }
    Ok(())
}
