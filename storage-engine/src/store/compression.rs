//! Whether the store may compress, and how a bucket does.

use std::sync::Arc;

use super::Store;
use crate::compression::Codec;
use crate::format::identity::COMPRESSION;
use crate::metadata::MetadataError;
use crate::metadata::rows::BucketRow;
use crate::model::Compression;
use crate::model::topology::SPACE_LEVEL;

impl Store {
    pub(crate) fn codec(&self) -> &Arc<Codec> {
        &self.shared.codec
    }

    /// The setting that applies to new objects in a bucket.
    pub(crate) fn compression_of(&self, bucket: &BucketRow) -> Compression {
        bucket.compression.unwrap_or_else(|| self.codec().default_setting())
    }

    /// Marks the drives with the bit `COMPRESSION`, unless the cluster's level is too low for it.
    pub(crate) async fn use_compression(&self) -> Result<bool, MetadataError> {
        if self.level() < SPACE_LEVEL {
            return Ok(false);
        }
        self.require_feature(COMPRESSION).await.map(|()| true)
    }
}
