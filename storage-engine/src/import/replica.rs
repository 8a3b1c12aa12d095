//! Versions that replication brings from another store, and their later changes.

use coffer_types::ObjectKey;

use crate::bucket::BucketRef;
use crate::feed;
use crate::format::identity::{DELIVERIES, IMPORTS};
use crate::metadata::command::{Command, FeedCommand, NewReplica, Outcome, RemoteChange};
use crate::metadata::query;
use crate::metadata::rows::VersionRow;
use crate::metadata::tables::{VERSIONS, version_prefix};
use crate::model::{Placement, VersionIdentity};
use crate::object::find::{self, Found};
use crate::object::{self, ObjectError, VersionInfo};
use crate::store::Store;

/// The most versions that move for one replica. Beyond that, the newest still stay on top.
const SLOTS_MAX: u8 = 200;

pub(super) async fn prepare(store: &Store) -> Result<(), ObjectError> {
    if store.level() < feed::LEVEL {
        return Err(ObjectError::PreconditionFailed("cluster level"));
    }
    Ok(store.require_feature(IMPORTS | DELIVERIES).await?)
}

/// Reserves a position for each version that may be newer, and for those written meanwhile.
pub(super) fn plan(
    store: &Store,
    bucket: &BucketRef,
    key: &ObjectKey,
    version: VersionIdentity,
    placement: Placement,
) -> Result<NewReplica, ObjectError> {
    let target = find::target(store, bucket)?;
    let mut rows =
        query::with_prefix(&target.view, VERSIONS, &version_prefix(target.bucket, key.as_bytes()));
    let mut slots = 2;
    while slots < SLOTS_MAX
        && query::next_row::<VersionRow>(&mut rows)?
            .is_some_and(|(_, row)| row.modified >= version.modified)
    {
        slots += 1;
    }
    Ok(NewReplica { version, placement, slots })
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

pub(crate) async fn follow(
    store: &Store,
    bucket: &BucketRef,
    key: ObjectKey,
    version: VersionIdentity,
    change: RemoteChange,
) -> Result<(), ObjectError> {
    prepare(store).await?;
    let find::Target { bucket: id, group, .. } = find::target(store, bucket)?;
    let command = Command::BucketFeed(id, Box::new(FeedCommand::Follow { key, version, change }));
    match store.commit(group, command).await? {
        Outcome::Done | Outcome::Deleted { .. } | Outcome::VersionGone => Ok(()),
        rejected => Err(object::refusal(rejected, bucket)),
    }
}
