//! The commands that change the settings of a bucket and the attributes of a version.

use coffer_types::{BucketId, ObjectKey, VersionSeq};
use serde::{Deserialize, Serialize};

use crate::model::{AttributeChange, BucketEncryption, Compression, LockConfiguration};

/// A setting that is kept in the bucket's own group.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum BucketSetting {
    /// Enables object lock, or changes its default retention. Versioning must be enabled.
    Lock(LockConfiguration),
    /// Sets or removes the default encryption.
    Encryption(Option<BucketEncryption>),
    /// Sets or removes the most bytes that the bucket may hold.
    Quota(Option<u64>),
    /// Sets how it compresses new objects, or makes it follow the default.
    Compression(Option<Compression>),
}

/// Changes one attribute of a version.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetAttribute {
    /// Its bucket.
    pub bucket: BucketId,
    /// Its key.
    pub key: ObjectKey,
    /// Its position. The command is rejected if that version no longer exists.
    pub position: VersionSeq,
    /// Whether the command is also rejected if the version is no longer the current one.
    pub must_be_current: bool,
    /// The change.
    pub change: AttributeChange,
}
