//! Versions that replication brings from another store, and their later changes.

use coffer_types::{ObjectKey, Timestamp, VersionSeq};

use crate::bucket::BucketRef;
use crate::metadata::bucket_feed::replicates;
use crate::metadata::command::{Command, FeedCommand, NewReplica, Outcome, RemoteChange};
use crate::metadata::query;
use crate::metadata::rows::VersionRow;
use crate::metadata::tables::{VERSIONS, version_prefix};
use crate::model::{
    AttributeChange, Placement, VersionId, VersionIdentity, VersionName, Versioning,
};
use crate::object::find::{self, Found};
use crate::object::{self, ObjectError, VersionInfo};
use crate::store::Store;

/// The most versions that move for one replica. Beyond that, the newest still stay on top.
const SLOTS_MAX: u8 = 200;

/// The precondition that fails if an older copy would replace or remove a newer replica.
pub const NEWER_REPLICA: &str = "newer replica";

/// Where a replica belongs, according to its sender.
#[derive(Clone, Debug)]
pub(crate) struct Arrival {
    pub(crate) placement: Placement,
    /// A null version that it has replaced at its source, whatever their dates are.
    pub(crate) replaces: Option<VersionIdentity>,
}

/// The command for a replica.
pub(super) struct Planned {
    pub(super) replica: NewReplica,
    /// The position of the null version that it may replace; 0 if there is none.
    pub(super) null_position: VersionSeq,
}

/// Decides where a replica goes. A sender that was restored from a backup takes its own version
/// for the newest, so that claim counts only while no replica here has a later date. The primary of
/// a pair is always right, also about what was written here when this site was the primary.
pub(super) fn plan(
    store: &Store,
    bucket: &BucketRef,
    key: &ObjectKey,
    version: VersionIdentity,
    Arrival { mut placement, replaces }: Arrival,
) -> Result<Planned, ObjectError> {
    let target = find::target(store, bucket)?;
    let is_from_primary = store.is_unfenced();
    let is_newer = |row: &VersionRow| {
        !is_from_primary
            && row.is_replica()
            && row.modified > version.modified
            && !replaces.as_ref().is_some_and(|replaced| row.is(replaced))
    };
    let mut null_position = VersionSeq(0);
    if version.id == VersionId::Null
        && let Some((seq, row)) = query::version(target.key(key), VersionName::Null)?
    {
        if is_newer(&row) {
            return Err(ObjectError::PreconditionFailed(NEWER_REPLICA));
        }
        if row.is_replica() || is_from_primary {
            null_position = seq;
        }
    }
    // It reserves a position for each version that may be newer, and for those written meanwhile.
    let mut rows =
        query::with_prefix(&target.view, VERSIONS, &version_prefix(target.bucket, key.as_bytes()));
    let mut slots = 2;
    while slots < SLOTS_MAX
        && let Some((_, row)) = query::next_row::<VersionRow>(&mut rows)?
        && row.modified >= version.modified
    {
        slots += 1;
        placement.is_latest &= !is_newer(&row);
    }
    Ok(Planned { replica: NewReplica { version, placement, slots }, null_position })
}

pub(crate) fn date(
    store: &Store,
    bucket: &BucketRef,
    key: &ObjectKey,
    id: VersionId,
) -> Result<Option<Timestamp>, ObjectError> {
    let found = query::version(find::target(store, bucket)?.key(key), id.into())?;
    Ok(found.map(|(_, row)| row.modified))
}

pub(crate) fn find(
    store: &Store,
    bucket: &BucketRef,
    key: &ObjectKey,
    version: &VersionIdentity,
) -> Result<Option<VersionInfo>, ObjectError> {
    let target = find::target(store, bucket)?;
    for id in version.ids() {
        if let Some((seq, row)) = query::version(target.key(key), id.into())?
            && row.is(version)
        {
            return Ok(Some(target.info(key.clone(), Found { seq, row, is_latest: false })?));
        }
    }
    Ok(None)
}

/// With `keeps_later`, tags that were changed here at a later time stay.
pub(crate) async fn follow(
    store: &Store,
    bucket: &BucketRef,
    key: ObjectKey,
    mut version: VersionIdentity,
    change: RemoteChange,
    keeps_later: bool,
) -> Result<(), ObjectError> {
    let is_null_removal = version.id == VersionId::Null && change == RemoteChange::Removed;
    if is_null_removal {
        let Some(found) = null_version_to_remove(store, bucket, &key, &version)? else {
            return Ok(());
        };
        version = found;
    }
    let is_access = matches!(change, RemoteChange::Attribute(AttributeChange::Access(_), _));
    let command = if is_null_removal || is_access || keeps_later {
        FeedCommand::FollowExactly { key, version, change }
    } else {
        FeedCommand::Follow { key, version, change }
    };
    let find::Target { bucket: id, group, .. } = find::target(store, bucket)?;
    match store.commit(group, Command::BucketFeed(id, Box::new(command))).await? {
        Outcome::Done
        | Outcome::AttributesSet(_)
        | Outcome::Deleted { .. }
        | Outcome::VersionGone => Ok(()),
        rejected => Err(object::refusal(rejected, bucket)),
    }
}

pub(crate) async fn follow_id(
    store: &Store,
    bucket: &BucketRef,
    key: ObjectKey,
    version: VersionIdentity,
) -> Result<(), ObjectError> {
    let find::Target { bucket: id, group, .. } = find::target(store, bucket)?;
    let command = Box::new(FeedCommand::SetId { key, version });
    match store.commit(group, Command::BucketFeed(id, command)).await? {
        Outcome::Done | Outcome::VersionGone => Ok(()),
        rejected => Err(object::refusal(rejected, bucket)),
    }
}

/// The source may have replaced its null version, and deleted the new one before that was sent. So
/// a removal also applies to an older null version, but never to a newer one.
fn null_version_to_remove(
    store: &Store,
    bucket: &BucketRef,
    key: &ObjectKey,
    removed: &VersionIdentity,
) -> Result<Option<VersionIdentity>, ObjectError> {
    let target = find::target(store, bucket)?;
    let Some((seq, row)) = query::version(target.key(key), VersionName::Null)? else {
        return Ok(None);
    };
    if row.is_replica() && row.modified > removed.modified {
        return Err(ObjectError::PreconditionFailed(NEWER_REPLICA));
    }
    // What a client wrote here goes only if the source has had it, and has replaced it since.
    let own = row.identity(seq);
    let was_replaced = target.row.versioning != Versioning::Enabled
        && own.rank() < removed.rank()
        && replicates(&target.view, target.bucket)?;
    Ok((row.is(removed) || row.is_replica() || was_replaced).then_some(own))
}
