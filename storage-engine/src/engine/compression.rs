//! The compression of buckets.

use futures::future::BoxFuture;

use super::Engine;
use crate::bucket::{BucketError, BucketRef, Compression, CompressionUsage, compression};

impl Engine {
    /// Sets how this node compresses new objects in buckets that have no setting of their own.
    pub fn compress_by_default(&self, setting: Compression) {
        self.store.codec().set_default(setting);
    }

    /// Sets how a bucket compresses new objects; `None` makes it follow the default.
    pub fn set_compression<'a>(
        &'a self,
        bucket: &'a BucketRef,
        setting: Option<Compression>,
    ) -> BoxFuture<'a, Result<(), BucketError>> {
        Box::pin(compression::set(&self.store, bucket, setting))
    }

    /// The setting of a bucket, and what compression saves in it.
    pub fn compression(&self, bucket: &BucketRef) -> Result<CompressionUsage, BucketError> {
        compression::get(&self.store, bucket)
    }
}
