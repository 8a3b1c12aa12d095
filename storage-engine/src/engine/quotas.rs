//! The quotas of buckets.

use super::Engine;
use crate::bucket::{BucketError, BucketRef, QuotaUsage, quota};

impl Engine {
    /// Sets or removes the quota of a bucket. One below its usage only stops its growth.
    pub async fn set_quota(
        &self,
        bucket: &BucketRef,
        bytes: Option<u64>,
    ) -> Result<(), BucketError> {
        quota::set(&self.store, bucket, bytes).await
    }

    /// The quota of a bucket, and its usage.
    pub fn quota(&self, bucket: &BucketRef) -> Result<QuotaUsage, BucketError> {
        quota::get(&self.store, bucket)
    }

    /// The same for all buckets that have a quota, by name.
    pub fn quotas(&self) -> Result<Vec<QuotaUsage>, BucketError> {
        quota::all(&self.store)
    }
}
