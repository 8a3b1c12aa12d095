//! Decides the quota of a bucket for a single write, or for a batch as a whole.

use coffer_types::BucketId;

use super::Tables;
use crate::metadata::command::{Outcome, Write};
use crate::metadata::rows::{BucketRow, StatsRow};
use crate::metadata::{MetadataError, quota};

fn used(tables: &Tables<'_, '_>, bucket: BucketId) -> Result<u64, MetadataError> {
    Ok(quota::used(&tables.get::<StatsRow>(&bucket.to_bytes())?.unwrap_or_default()))
}

/// The rejection of a write that does not fit. Nothing is read for a bucket without a quota.
pub(super) fn rejection(
    tables: &Tables<'_, '_>,
    bucket: BucketId,
    settings: &BucketRow,
    growth: impl FnOnce() -> Result<u64, MetadataError>,
) -> Result<Option<Outcome>, MetadataError> {
    match settings.quota {
        Some(limit) if tables.deferred_quota != Some(bucket) => {
            Ok(quota::check(limit, used(tables, bucket)?, growth()?).err())
        }
        _ => Ok(None),
    }
}

/// A batch is judged by its net growth, so that objects can be moved within a full bucket.
pub(super) struct BatchQuota {
    pub(super) bucket: BucketId,
    /// The first write that adds a version. A rejection names it.
    write: usize,
    limit: u64,
    used_before: u64,
}

impl BatchQuota {
    /// `None` unless the batch adds a version to a bucket with a quota.
    pub(super) fn before(
        tables: &Tables<'_, '_>,
        writes: &[Write],
    ) -> Result<Option<Self>, MetadataError> {
        let first = writes.iter().enumerate().find_map(|(at, write)| Some((at, write.adds_to()?)));
        let Some((write, bucket)) = first else { return Ok(None) };
        let Some(limit) = tables.open_bucket(bucket)?.and_then(|row| row.quota) else {
            return Ok(None);
        };
        Ok(Some(Self { bucket, write, limit, used_before: used(tables, bucket)? }))
    }

    /// Call it after all writes were applied.
    pub(super) fn rejection(
        self,
        tables: &Tables<'_, '_>,
    ) -> Result<Option<Outcome>, MetadataError> {
        let growth = used(tables, self.bucket)?.saturating_sub(self.used_before);
        let rejection = quota::check(self.limit, self.used_before, growth).err();
        Ok(rejection.map(|why| Outcome::WriteRefused { write: self.write, why: Box::new(why) }))
    }
}
