//! The compression of buckets.

use coffer_storage_engine::bucket::{BucketError, BucketRef, Compression, CompressionUsage};
use coffer_types::AuditTopic;
use futures::future::BoxFuture;

use super::Store;
use crate::Authorized;
use crate::action::{ListBucket, SetBucketCompression};
use crate::model::entry::properties;

impl Store {
    /// Sets how a bucket compresses new objects; `None` makes it follow the server's default.
    pub fn set_compression(
        &self,
        set: Authorized<SetBucketCompression, BucketRef>,
        setting: Option<Compression>,
    ) -> BoxFuture<'_, Result<CompressionUsage, BucketError>> {
        Box::pin(async move {
            let described = |setting: Option<Compression>| {
                properties(setting.map(|it| ("compression", it.name().to_owned())))
            };
            let mut entry = self.access.entry(AuditTopic::Buckets, &set);
            entry.before = described(self.engine.compression(set.input())?.setting);
            entry.after = described(setting);
            self.audited(&set, &entry).set_compression(set.input(), setting).await?;
            entry.log();
            self.engine.compression(set.input())
        })
    }

    /// The compression of a bucket, for a caller who may list it.
    pub fn compression(
        &self,
        list: &Authorized<ListBucket, BucketRef>,
    ) -> Result<CompressionUsage, BucketError> {
        self.engine.compression(list.input())
    }
}
