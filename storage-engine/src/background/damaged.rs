//! Names the objects that damaged shards belong to, in the log and in the health report.
//!
//! Reads, compaction and starts list the damaged shards that they find in the drive index, which
//! does not know objects. After a start, each listed shard is read again: its bytes may have been
//! restored since.
//!
//! The metadata tells which bucket refers to a shard, and at which position, but versions are
//! sorted by key: to find the name, all versions of that bucket are read. That happens only after
//! damage. A shard of an upload that is not completed yet belongs to no version and is not named.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use coffer_types::{BucketId, ExtentId, GroupId};

use crate::drive::shards::{Location, ShardKey};
use crate::error::chain;
use crate::metadata::rows::{Row, VersionRow};
use crate::metadata::{MetadataError, query};
use crate::ports::{Drive, ReadError, ShardRange};
use crate::store::Store;
use crate::tasks::blocking;

/// How often to look at the list of damaged shards.
const PAUSE: Duration = Duration::from_secs(2);
/// How many of them to look at.
const SHARDS_MAX: usize = 1_000;

/// Names what is listed until the store closes.
pub(crate) async fn run(store: Store) {
    let mut named = BTreeSet::new();
    while !store.is_closing() {
        if let Err(error) = turn(&store, &mut named).await
            && !store.is_closing()
        {
            tracing::warn!(error, "damaged objects could not be named; this will be retried");
        }
        store.sleep(PAUSE).await;
    }
}

/// Names the objects of the shards that are not in `named` yet. Shards that are intact or deleted
/// leave the list.
async fn turn(store: &Store, named: &mut BTreeSet<ShardKey>) -> Result<(), String> {
    let shards = store.local().drive.shards();
    let listed = shards.damaged(SHARDS_MAX).map_err(|error| chain(&error))?;
    if listed.len() == SHARDS_MAX {
        store.failed_reads().cut();
    }
    let mut found = BTreeMap::new();
    for (key, location) in &listed {
        let is_there = shards.get(*key).map_err(|error| chain(&error))?.is_some();
        if is_there && named.contains(key) {
            continue;
        }
        match read(store, *key, location).await {
            Ok(()) | Err(ReadError::Absent { .. }) => {
                shards.forget_damaged(*key).map_err(|error| chain(&error))?;
            }
            Err(ReadError::Corrupt { .. } | ReadError::Io { .. }) => {
                found.insert(*key, location.group);
            }
            // Nothing is known about the bytes; a later turn reads them again.
            Err(ReadError::NotNow { .. } | ReadError::Index(_)) => {}
        }
    }
    if found.is_empty() {
        return Ok(());
    }
    let extents: BTreeMap<_, _> = found.iter().map(|(key, group)| (key.extent, *group)).collect();
    let work_store = store.clone();
    let done = blocking(store.world(), move || name(&work_store, &extents)).await;
    done.map_err(|error| chain(&error))?.map_err(|error| chain(&error))?;
    named.extend(found.into_keys());
    Ok(())
}

async fn read(store: &Store, key: ShardKey, location: &Location) -> Result<(), ReadError> {
    let ShardKey { extent, shard, .. } = key;
    let (offset, len) = (location.shard_offset.into(), location.len.into());
    store.local().drive.read(ShardRange { extent, shard, offset, len }).await.map(drop)
}

/// Reports every version that refers to one of these extents. Blocks.
fn name(store: &Store, extents: &BTreeMap<ExtentId, GroupId>) -> Result<(), MetadataError> {
    let names = query::bucket_names(&store.view(GroupId::SYSTEM))?;
    let mut holders: BTreeMap<(GroupId, BucketId), BTreeSet<u64>> = BTreeMap::new();
    for (extent, group) in extents {
        for (bucket, position) in query::holders(&store.view(*group), *extent)? {
            holders.entry((*group, bucket)).or_default().insert(position);
        }
    }
    for ((group, bucket), positions) in holders {
        for row in query::with_prefix(&store.view(group), VersionRow::TABLE, &bucket.to_bytes()) {
            if store.is_closing() {
                return Ok(());
            }
            let (key, value) = row?;
            let row = VersionRow::decode(&value)?;
            let (_, version) = query::named_version(&names, &key, &row)?;
            let position = row.parts.map_or(version.seq.0, |parts| parts.holder);
            if positions.contains(&position) {
                let why = "some of the bytes that it refers to are damaged";
                if store.failed_reads().note(&version, &why) {
                    // As a text, so that it is quoted: a key may contain anything.
                    tracing::error!(version = version.to_string(), "an object is damaged");
                }
            }
        }
    }
    Ok(())
}
