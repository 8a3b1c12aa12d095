//! Looking buckets up.

use std::collections::BTreeMap;

use coffer_types::{AccountId, BucketId, BucketName, GroupId};

use super::create::info;
use super::{BucketError, BucketInfo, BucketPage, BucketRef, BucketStats, ListBuckets};
use crate::metadata::MetadataError;
use crate::metadata::query;
use crate::metadata::rows::{BucketRow, BucketState, NameRow, Row};
use crate::store::Store;

/// A bucket by its name.
pub(crate) fn get(store: &Store, name: &BucketName) -> Result<BucketInfo, BucketError> {
    let (row, bucket) = open_bucket(store, name)?;
    Ok(info(name.clone(), row, bucket)?)
}

fn named(store: &Store, name: &BucketName) -> Result<NameRow, BucketError> {
    let row = query::name(&store.view(GroupId::SYSTEM), name)?;
    row.ok_or_else(|| BucketError::NotFound(name.clone()))
}

fn open_bucket(store: &Store, name: &BucketName) -> Result<(NameRow, BucketRow), BucketError> {
    let not_found = || BucketError::NotFound(name.clone());
    let row = named(store, name)?;
    let bucket = query::bucket(&store.view(row.group()?), row.bucket)?.ok_or_else(not_found)?;
    match bucket.state {
        BucketState::Open => Ok((row, bucket)),
        BucketState::Sealed => Err(not_found()),
    }
}

/// The id and the group of a bucket. Its rows may be gone if it was deleted meanwhile.
pub(crate) fn place(store: &Store, bucket: &BucketRef) -> Result<(BucketId, GroupId), BucketError> {
    if let Some(found) = bucket.found() {
        return Ok(found);
    }
    let row = named(store, bucket.name())?;
    Ok((row.bucket, row.group()?))
}

/// One account's buckets.
pub(crate) fn list(store: &Store, list: &ListBuckets) -> Result<BucketPage, BucketError> {
    let (names, truncated) = query::names(&store.view(GroupId::SYSTEM), list)?;
    let mut buckets = Vec::with_capacity(names.len());
    for (name, row) in names {
        // A bucket that is being deleted is no longer open, and is not listed.
        if let Some(settings) = settings(store, &row)? {
            buckets.push(info(name, row, settings)?);
        }
    }
    Ok(BucketPage { buckets, truncated })
}

fn settings(store: &Store, row: &NameRow) -> Result<Option<BucketRow>, MetadataError> {
    let bucket = query::bucket(&store.view(row.group()?), row.bucket)?;
    Ok(bucket.filter(|bucket| bucket.state == BucketState::Open))
}

/// Exact counters.
pub(crate) fn stats(store: &Store, name: &BucketName) -> Result<BucketStats, BucketError> {
    let (row, _) = open_bucket(store, name)?;
    Ok(query::stats(&store.view(row.group()?), row.bucket)?.counts)
}

/// All accounts that own buckets, each with the number of its buckets.
pub(crate) fn owners(store: &Store) -> Result<BTreeMap<AccountId, usize>, BucketError> {
    let mut owners = BTreeMap::new();
    for row in query::with_prefix(&store.view(GroupId::SYSTEM), NameRow::TABLE, &[]) {
        let (_, value) = row.map_err(MetadataError::from)?;
        let row = NameRow::decode(&value)?;
        *owners.entry(row.owner).or_default() += 1;
    }
    Ok(owners)
}
