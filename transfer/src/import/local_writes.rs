//! Deals with the versions of a key that no import has written: it reports them, or removes them if
//! the source wins. Delete markers of lifecycle rules give way to whatever the source has added.

use coffer_storage_engine::import::StoredVersion;
use coffer_types::ObjectKey;

use super::context::Bucket;
use super::error::Result;
use super::plan::{self, Step};
use super::prune::remove;
use crate::source::listing::Listed;
use crate::source::{Address, Portion};

const KEPT: &str =
    "it was written or deleted here, and not at the source; --source-wins removes that";
const REMOVED: &str = "it was written or deleted here, and that is removed because the source wins";
const PREDATES: &str = "it was here before the first import, and stays";
const REHEARSED: &str = "it was written here during the move, before the first import of its bucket: delete it, or name the bucket with --keep bucket/NAME";
const TOO_NEW: &str = "it was written or deleted here after this run began, and that stays: stop all writes, and run again";
const EXPIRED: &str = "its lifecycle rules had deleted it here, and that is undone because the source has changed it since";
const IN_THE_WAY: &str = "it is removed and copied again, because an older version is missing here";

/// Removes what is in the way of the source's versions. Returns the versions that stay, newest first.
pub(super) async fn make_way(
    bucket: &Bucket,
    key: &ObjectKey,
    listed: &[Listed],
    stored: Vec<StoredVersion>,
) -> Result<Vec<StoredVersion>> {
    let source_wins = bucket.run.source_wins();
    if !source_wins && stored.iter().all(|it| it.is_imported) {
        return Ok(stored);
    }
    let imported: Vec<_> = stored.iter().filter(|it| it.is_imported).cloned().collect();
    let steps = plan::steps(listed, &imported);
    let gap = (0..listed.len()).find(|index| match steps[*index] {
        Step::Present(_) => false,
        Step::OutOfOrder => !has_expired(bucket, key, listed, *index),
        _ => true,
    });
    let above_gap = steps.iter().skip(gap.unwrap_or(usize::MAX)).filter_map(|step| match step {
        Step::Present(stored) => Some(stored.info.position),
        _ => None,
    });
    let mut first_misplaced = above_gap.min().filter(|_| source_wins);
    // If the missing version cannot be read, those above it would be copied again in vain.
    if let (Some(_), Some(gap)) = (first_misplaced, gap)
        && !is_readable(bucket, key, &listed[gap]).await
    {
        first_misplaced = None;
    }
    let mut kept = Vec::new();
    // Oldest first, so that an interruption does not leave an old version current.
    for (index, version) in stored.iter().enumerate().rev() {
        let reason = if version.is_imported {
            first_misplaced.filter(|first| version.info.position >= *first).map(|_| IN_THE_WAY)
        } else if is_of_lifecycle(bucket, listed, version, stored.get(index + 1)) {
            (gap.is_some() && (index == 0 || source_wins)).then_some(EXPIRED)
        } else {
            reason_to_remove(bucket, version)
        };
        match reason {
            Some(reason) if remove(bucket, &version.info, reason).await? => {}
            _ => kept.push(version.clone()),
        }
    }
    kept.reverse();
    Ok(kept)
}

/// Reports a client's version if it stays.
fn reason_to_remove(bucket: &Bucket, version: &StoredVersion) -> Option<&'static str> {
    let (run, written) = (&bucket.run, version.info.modified);
    let of = Some(Address { key: version.info.key.as_str(), version: None });
    if !(run.request.verify || run.source_wins()) {
        return None;
    } else if written < bucket.imported_since {
        let is_left_over = run.request.options.finish
            && run.move_began.get().is_some_and(|began| written >= *began)
            && !run.keeps(&format!("bucket/{}", bucket.local_name));
        if is_left_over {
            bucket.miss(of, REHEARSED);
        } else {
            bucket.note(of, PREDATES);
        }
    } else if !run.source_wins() {
        bucket.miss(of, KEPT);
    } else if written > run.started {
        bucket.miss(of, TOO_NEW);
    } else {
        return Some(REMOVED);
    }
    None
}

/// Whether the rules here have removed the listed version with this index.
pub(super) fn has_expired(
    bucket: &Bucket,
    key: &ObjectKey,
    listed: &[Listed],
    index: usize,
) -> bool {
    let is_due = |next: &Listed| {
        bucket.expiries.is_due(key, &listed[index], next.modified, bucket.run.caller.time())
    };
    listed.get(index + 1).is_some_and(is_due)
}

fn is_of_lifecycle(
    bucket: &Bucket,
    listed: &[Listed],
    version: &StoredVersion,
    below: Option<&StoredVersion>,
) -> bool {
    let marker = &version.info;
    let hidden = match below.map(|it| (it.is_imported, &it.info)) {
        Some((true, info)) if !info.is_delete_marker => {
            let same = listed.iter().find(|it| plan::is_same(it, info)).cloned();
            Some(same.unwrap_or(Listed {
                modified: info.modified,
                size: info.size,
                ..Listed::default()
            }))
        }
        Some(_) => None,
        // The rules may have removed that version too.
        None => listed.iter().rfind(|it| !it.is_marker && it.modified < marker.modified).cloned(),
    };
    marker.is_delete_marker
        && hidden.is_some_and(|it| bucket.expiries.had_expired(&marker.key, &it, marker.modified))
}

async fn is_readable(bucket: &Bucket, key: &ObjectKey, listed: &Listed) -> bool {
    let of = Address { key: key.as_str(), version: listed.version.as_deref() };
    listed.is_marker || bucket.source.read(of, Portion::Headers).await.is_ok()
}
