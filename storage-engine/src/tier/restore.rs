//! Keeps a version of a tier on the drives for some days.

use std::collections::BTreeSet;

use coffer_types::{ObjectKey, Timestamp, VersionSeq};

use super::plan::Goal;
use super::transfer::check_space;
use super::{batch_len, propose};
use crate::bucket::BucketRef;
use crate::metadata::MetadataError;
use crate::metadata::command::{Direction, Outcome, TierCommand};
use crate::metadata::lifecycle::Source;
use crate::metadata::rows::Row;
use crate::metadata::tables::{LIFECYCLE_DUE, version_key};
use crate::metadata::tier::{QueueRow, RestoreRow, TierRow, is_tiered, key_suffix, restore_status};
use crate::model::{ReadOptions, VersionId};
use crate::object::get::{GetObject, expected_version};
use crate::object::{ObjectError, find};
use crate::store::Store;

/// For how long a resident version is restored. That limits only the attempts: it stays afterwards too.
const RESIDENT_DAYS: u32 = 365;

/// What to restore.
#[derive(Clone, Debug)]
pub struct RestoreObject {
    /// From which bucket.
    pub bucket: BucketRef,
    /// Which key.
    pub key: ObjectKey,
    /// Which version; `None` for the current one.
    pub version: Option<VersionId>,
    /// The position that the version must have, if the caller was authorized for only that one.
    pub expected: Option<VersionSeq>,
    /// For how many days.
    pub days: u32,
}

/// What a request to restore has done.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RestoreOutcome {
    /// The version will be brought back.
    Accepted,
    /// It was restored already, and has the new date.
    Extended,
    /// An earlier request is not finished. Nothing has changed.
    Ongoing,
    /// It is in no tier, nor on its way to one.
    NotInTier,
}

/// Whether any bytes of a version are in a tier.
pub(crate) fn is_in_tier(store: &Store, get: &GetObject) -> Result<bool, ObjectError> {
    let target = find::target(store, &get.bucket)?;
    let found = expected_version(&target, &get.key, get.version, &get.options)?;
    Ok(is_tiered(&target.view, target.bucket, &found.row)?)
}

pub(crate) async fn restore(
    store: &Store,
    request: RestoreObject,
) -> Result<RestoreOutcome, ObjectError> {
    let (group, class, version, outcome) = {
        let target = find::target(store, &request.bucket)?;
        let options = ReadOptions { expected: request.expected, ..ReadOptions::default() };
        let found = expected_version(&target, &request.key, request.version, &options)?;
        let (view, class) = (&target.view, found.row.class);
        let version = version_key(target.bucket, request.key.as_bytes(), found.seq);
        let is_queued = view.row::<QueueRow>(&QueueRow::key(class, Direction::Out, &version))?;
        let outcome = match restore_status(view, &version)? {
            Some(status) if status.is_ongoing => return Ok(RestoreOutcome::Ongoing),
            Some(_) => RestoreOutcome::Extended,
            None if is_queued.is_some() || is_tiered(view, target.bucket, &found.row)? => {
                check_space(store, 0)?;
                RestoreOutcome::Accepted
            }
            None => return Ok(RestoreOutcome::NotInTier),
        };
        (target.group, class, version, outcome)
    };
    let until = store.lifecycle().day().after(store.world().clock.wall(), request.days);
    match propose(store, group, class, TierCommand::Restore { version, until }).await? {
        Outcome::VersionGone => Err(ObjectError::Conflict),
        _ => Ok(outcome),
    }
}

/// Restores the resident versions that are in the goal's tier: those that an earlier release has moved,
/// or that moved before their prefix had its owner. `scanned` has the prefixes that need no search.
pub(super) async fn bring_back_residents(
    store: &Store,
    goal: &Goal,
    scanned: &mut BTreeSet<Vec<u8>>,
) -> Result<(), MetadataError> {
    let back = Goal { direction: Direction::Back, is_for_residents: true, ..goal.clone() };
    let stems: Vec<_> = goal.residents.stems().collect();
    for (group, stem) in &stems {
        let may_have_any = !scanned.contains(stem)
            && TierRow::read(&store.view(*group), goal.class)?.counts.pieces > 0;
        let mut next = may_have_any.then(Vec::new);
        while let Some(after) = next {
            let page = back.scan(store, *group, stem, after).await?;
            let until = store.lifecycle().day().after(store.world().clock.wall(), RESIDENT_DAYS);
            for version in page.versions {
                // Uploads wait for this, so a full drive must not reject it.
                let command = TierCommand::Restore { version: version.key, until };
                propose(&store.urgent(), *group, goal.class, command).await?;
            }
            next = page.next;
        }
    }
    *scanned = stems.into_iter().map(|(_, stem)| stem).collect();
    Ok(())
}

/// Ends the restores whose date has come, so that their versions return to their tiers.
pub(super) async fn end_due(store: &Store, now: Timestamp) -> Result<(), MetadataError> {
    for group in store.data_groups() {
        let mut after = None::<Vec<u8>>;
        loop {
            let mut due = Vec::new();
            {
                let view = store.view(group);
                let rows =
                    view.below(LIFECYCLE_DUE, &RestoreRow::key(&[]), after.take().as_deref());
                for row in rows.take(store.limits().sweep_rows as usize) {
                    let (key, value) = row?;
                    if RestoreRow::decode(&value)?.until <= now {
                        due.push(key_suffix(&key).to_vec());
                    }
                    after = Some(key.to_vec());
                }
            }
            for some in due.chunks(batch_len(store)) {
                propose(store, group, 0, TierCommand::EndRestores(some.to_vec())).await?;
            }
            if after.is_none() {
                break;
            }
            store.world().runtime.pause().await;
        }
    }
    Ok(())
}
