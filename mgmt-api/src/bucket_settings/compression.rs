//! The compression of a bucket's objects.

use serde::{Deserialize, Serialize};

/// Which new objects are compressed with zstd.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub enum CompressionMode {
    /// Those that the server setting `compression.default` selects.
    Default,
    /// None.
    Off,
    /// Objects that are not encrypted.
    Unencrypted,
    /// Also objects with SSE-S3 or SSE-KMS. Their stored size then reveals something about their
    /// content.
    All,
}

/// Gets the compression of the bucket in the path.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct GetBucketCompression {}

/// Sets how the bucket in the path compresses new objects. Existing objects stay as they are.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SetBucketCompression {
    /// The new setting.
    pub mode: CompressionMode,
}

/// How a bucket compresses new objects, and what compression saves in it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct BucketCompression {
    /// The bucket's own setting.
    pub mode: CompressionMode,
    /// The setting that applies: the bucket's, or else the server's. Never `default`.
    pub effective_mode: CompressionMode,
    /// The size of all versions, as clients see it.
    pub bytes: u64,
    /// How many fewer bytes are stored, before copies and parity.
    pub saved_bytes: u64,
}
