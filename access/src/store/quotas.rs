//! The quotas of buckets. The operator sets them for all accounts; owners can only read them.

use coffer_storage_engine::bucket::{BucketError, BucketRef, QuotaUsage};
use coffer_types::{AuditTopic, BucketName};
use futures::future::BoxFuture;

use super::Store;
use crate::action::{ListBucket, ListLimits, SetBucketQuota};
use crate::model::entry::properties;
use crate::{Authorized, Server};

impl Store {
    /// Sets or removes the quota of a bucket of any account.
    pub fn set_quota<'a>(
        &'a self,
        set: Authorized<SetBucketQuota, Server>,
        name: &'a BucketName,
        bytes: Option<u64>,
    ) -> BoxFuture<'a, Result<QuotaUsage, BucketError>> {
        Box::pin(async move {
            let bucket = BucketRef::from(&self.bucket(name)?);
            let described =
                |quota: Option<u64>| properties(quota.map(|bytes| ("quota", bytes.to_string())));
            let mut entry = self.access.entry(AuditTopic::Buckets, &set);
            entry.target = format!("bucket/{name}");
            entry.before = described(self.engine.quota(&bucket)?.quota);
            entry.after = described(bytes);
            // This bucket may have filled the drive.
            self.audited(&set, &entry).urgent().set_quota(&bucket, bytes).await?;
            entry.log();
            self.engine.quota(&bucket)
        })
    }

    /// The quota of a bucket, for a caller who may list it.
    pub fn quota(
        &self,
        list: &Authorized<ListBucket, BucketRef>,
    ) -> Result<QuotaUsage, BucketError> {
        self.engine.quota(list.input())
    }

    /// The quota of a bucket of any account.
    pub fn any_quota(
        &self,
        _: &Authorized<ListLimits, Server>,
        bucket: &BucketRef,
    ) -> Result<QuotaUsage, BucketError> {
        self.engine.quota(bucket)
    }

    /// All buckets that have a quota.
    pub fn quotas(
        &self,
        _: &Authorized<ListLimits, Server>,
    ) -> Result<Vec<QuotaUsage>, BucketError> {
        self.engine.quotas()
    }
}
