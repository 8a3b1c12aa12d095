//! The quotas of buckets.

use futures::future::BoxFuture;

use super::Engine;
use crate::bucket::{BucketError, BucketRef, QuotaUsage, quota};

impl Engine {
    /// Sets or removes the quota of a bucket. One below its usage only stops its growth.
    pub fn set_quota<'a>(
        &'a self,
        bucket: &'a BucketRef,
        bytes: Option<u64>,
    ) -> BoxFuture<'a, Result<(), BucketError>> {
        Box::pin(quota::set(&self.store, bucket, bytes))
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
