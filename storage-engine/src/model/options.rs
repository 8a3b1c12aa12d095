//! What a write or read can request beyond the bytes. The defaults request nothing.

use coffer_types::{Timestamp, VersionSeq};

use super::attributes::Attributes;
use super::encryption::{CustomerKey, EncryptionRequest};

/// Options of a call that creates a version or begins an upload.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct WriteOptions {
    /// The attributes of the new version. Boxed, because most writes have none.
    pub attributes: Option<Box<Attributes>>,
    /// Its encryption; `None` for the default of the bucket, or else of the store.
    pub encryption: Option<EncryptionRequest>,
}

/// Options of a call that reads a version.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ReadOptions {
    /// The key, if the version is encrypted with the client's.
    pub customer_key: Option<CustomerKey>,
    /// The position of the version for which the call was authorized. If the call finds another
    /// one, it fails with a conflict.
    pub expected: Option<VersionSeq>,
}

/// When a lifecycle rule will remove a version or an upload.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Expiration {
    /// The date.
    pub date: Timestamp,
    /// The id of the rule.
    pub rule: String,
}
