//! Setting and reading the quotas of buckets.

use coffer_types::{BucketName, GroupId};

use super::{BucketError, BucketRef, read, settings};
use crate::metadata::command::BucketSetting;
use crate::metadata::rows::{NameRow, Row};
use crate::metadata::{MetadataError, query, quota};
use crate::store::Store;

/// The quota of a bucket, and how much of it is used.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QuotaUsage {
    /// The bucket.
    pub bucket: BucketName,
    /// The most bytes that it may hold.
    pub quota: Option<u64>,
    /// The bytes of all versions, and of the parts of open uploads.
    pub used: u64,
}

pub(crate) async fn set(
    store: &Store,
    bucket: &BucketRef,
    bytes: Option<u64>,
) -> Result<(), BucketError> {
    settings::set(store, bucket, BucketSetting::Quota(bytes)).await
}

pub(crate) fn get(store: &Store, bucket: &BucketRef) -> Result<QuotaUsage, BucketError> {
    let (id, group) = read::place(store, bucket)?;
    let view = store.view(group);
    let bucket = bucket.name().clone();
    let Some(row) = query::bucket(&view, id)? else { return Err(BucketError::NotFound(bucket)) };
    Ok(QuotaUsage { bucket, quota: row.quota, used: quota::used(&query::stats(&view, id)?) })
}

/// The buckets of all accounts that have a quota, by name.
pub(crate) fn all(store: &Store) -> Result<Vec<QuotaUsage>, BucketError> {
    let mut all = Vec::new();
    for row in query::with_prefix(&store.view(GroupId::SYSTEM), NameRow::TABLE, &[]) {
        let (key, _) = row.map_err(MetadataError::from)?;
        match get(store, &query::bucket_name(&key)?.into()) {
            Ok(usage) if usage.quota.is_some() => all.push(usage),
            Ok(_) | Err(BucketError::NotFound(_)) => {}
            Err(error) => return Err(error),
        }
    }
    Ok(all)
}
