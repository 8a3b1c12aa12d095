//! Whether the store may compress, and how a bucket does.

use std::sync::Arc;

use super::Store;
use crate::compression::Codec;
use crate::metadata::rows::BucketRow;
use crate::model::Compression;

impl Store {
    pub(crate) fn codec(&self) -> &Arc<Codec> {
        &self.shared.codec
    }

    /// The setting that applies to new objects in a bucket.
    pub(crate) fn compression_of(&self, bucket: &BucketRow) -> Compression {
        bucket.compression.unwrap_or_else(|| self.codec().default_setting())
    }
}
