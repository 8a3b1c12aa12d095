//! Empties a bucket, or deletes everything below a prefix: readers see the effect at once, and the
//! rows are swept in the background.

use coffer_types::{BucketId, GroupId};

use super::{BucketError, BucketRef, BucketStats, read};
use crate::metadata::command::{Command, DropOnce, DropUpTo, Outcome};
use crate::metadata::query;
use crate::metadata::rows::{BucketState, ReceiptRow};
use crate::metadata::tables::receipt_key;
use crate::model::all_groups;
use crate::store::Store;

/// A drop whose rows are still being swept.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SweepProgress {
    /// What the keys begin with; empty for the whole bucket.
    pub prefix: String,
    /// What was removed so far.
    pub swept: BucketStats,
    /// Whether the versions are done, and only uploads are left.
    pub versions_done: bool,
}

/// A log position of a bucket, which separates earlier writes from later ones. It is not valid for
/// another bucket that gets the same name later.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BucketMoment {
    /// The bucket.
    pub bucket: BucketId,
    /// The position in the log of its group. Writes up to and including this position are the
    /// earlier ones.
    pub position: u64,
}

/// What became of a request to drop a prefix once.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DropOnceOutcome {
    /// The prefix was dropped.
    Dropped,
    /// The same request dropped it before, and nothing was written to the bucket since.
    AlreadyDropped,
    /// The same request was seen before, and the prefix may have objects. Nothing was deleted.
    Replayed,
    /// Too many recent requests have to be remembered. Nothing was deleted.
    TooManyRequests,
}

/// The current moment. It includes every acknowledged write.
pub(crate) fn moment(store: &Store, bucket: &BucketRef) -> Result<BucketMoment, BucketError> {
    let (id, group) = read::place(store, bucket)?;
    let view = store.view(group);
    match query::bucket(&view, id)? {
        Some(row) if row.state == BucketState::Open => {
            Ok(BucketMoment { bucket: id, position: view.position().index })
        }
        _ => Err(BucketError::NotFound(bucket.name().clone())),
    }
}

/// Drops all objects, versions, delete markers and open uploads whose keys begin with `prefix` and
/// that were written up to `until`. When this returns, the drop is durable and no reader sees them
/// any more. Later writes are kept, even if this is called again with the same `until`.
pub(crate) async fn drop_prefix(
    store: &Store,
    bucket: &BucketRef,
    prefix: &str,
    until: BucketMoment,
) -> Result<(), BucketError> {
    let (group, drop) = prepare(store, bucket, prefix, until)?;
    dropped(bucket, &store.commit(group, Command::DropUpTo(drop)).await?)
}

/// Drops a prefix up to now, unless a request with this fingerprint was seen recently.
pub(crate) async fn drop_prefix_once(
    store: &Store,
    bucket: &BucketRef,
    prefix: &str,
    fingerprint: [u8; 32],
) -> Result<DropOnceOutcome, BucketError> {
    let (group, drop) = prepare(store, bucket, prefix, moment(store, bucket)?)?;
    let id = drop.bucket;
    // `apply` sees only its own group, but the first request may have gone to an earlier bucket of
    // this name in another one. That bucket was deleted before ours was resolved, so a drop that
    // took effect there is visible by now.
    if find_receipt(store, &fingerprint)?.is_none() {
        match store.commit(group, Command::DropOnce(DropOnce { drop, fingerprint })).await? {
            Outcome::Repeated => {}
            Outcome::TooManyReceipts => return Ok(DropOnceOutcome::TooManyRequests),
            outcome => return dropped(bucket, &outcome).map(|()| DropOnceOutcome::Dropped),
        }
    }
    let written = query::stats(&store.view(group), id)?.written;
    let is_still_empty = find_receipt(store, &fingerprint)?.is_some_and(|receipt| {
        receipt.bucket == id && receipt.dropped_up_to.is_some_and(|up_to| written <= up_to)
    });
    Ok(if is_still_empty { DropOnceOutcome::AlreadyDropped } else { DropOnceOutcome::Replayed })
}

fn find_receipt(store: &Store, fingerprint: &[u8; 32]) -> Result<Option<ReceiptRow>, BucketError> {
    let key = receipt_key(fingerprint);
    let found = all_groups().find_map(|group| query::get(&store.view(group), &key).transpose());
    Ok(found.transpose()?)
}

/// The drop to propose, and its group.
fn prepare(
    store: &Store,
    bucket: &BucketRef,
    prefix: &str,
    until: BucketMoment,
) -> Result<(GroupId, DropUpTo), BucketError> {
    let (id, group) = read::place(store, bucket)?;
    let view = store.view(group);
    if id != until.bucket || until.position > view.position().index {
        return Err(BucketError::NoSuchMoment(bucket.name().clone()));
    }
    let written = query::stats(&view, id)?.written;
    let drop = DropUpTo {
        bucket: id,
        prefix: prefix.to_owned(),
        up_to: until.position,
        nothing_newer: (1..=until.position).contains(&written),
    };
    Ok((group, drop))
}

fn dropped(bucket: &BucketRef, outcome: &Outcome) -> Result<(), BucketError> {
    match outcome {
        Outcome::Done => Ok(()),
        Outcome::BucketLocked => Err(BucketError::Locked(bucket.name().clone())),
        Outcome::TooManyDrops => Err(BucketError::TooManyDrops(bucket.name().clone())),
        _ => Err(BucketError::NotFound(bucket.name().clone())),
    }
}

/// The drops of a bucket that are still being swept, oldest first.
pub(crate) fn sweeps(store: &Store, bucket: &BucketRef) -> Result<Vec<SweepProgress>, BucketError> {
    let (id, group) = read::place(store, bucket)?;
    let sweeps = query::sweeps(&store.view(group))?.into_iter();
    let progress = |sweep: crate::metadata::rows::PrefixSweep| SweepProgress {
        prefix: sweep.prefix,
        swept: sweep.swept,
        versions_done: sweep.versions_done,
    };
    Ok(sweeps.filter(|sweep| sweep.bucket == id).map(progress).collect())
}
