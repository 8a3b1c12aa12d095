//! Encryption at rest: the default of a bucket, and the named keys of SSE-KMS.

use std::fmt;

use coffer_types::{BucketName, Timestamp};
use serde::{Deserialize, Serialize};

use crate::At;

/// Where the key of an encrypted object comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub enum EncryptionMode {
    /// SSE-S3: the server manages the key.
    SseS3,
    /// SSE-KMS: a named key.
    SseKms,
    /// SSE-C: the client sends the key with each request, so only S3 clients can read the object.
    /// It cannot be a bucket's default.
    SseC,
}

/// How an object is encrypted, or how a bucket encrypts new objects.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Encryption {
    /// Where the key comes from.
    pub mode: EncryptionMode,
    /// For `sseKms`: the name of the key; the default key if absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key: Option<String>,
}

/// Sets the default encryption of the bucket in the path. Existing objects stay as they are.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct SetBucketEncryption {
    /// How to encrypt objects that are written without encryption headers.
    pub encryption: Encryption,
    /// Whether to reject writes with SSE-C; unchanged if absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub block_customer_keys: Option<bool>,
}

/// Removes the default encryption of the bucket in the path. Existing objects stay encrypted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct DeleteBucketEncryption {}

/// The name of a key in a path. The server validates it further.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct KmsKeyName(String);

impl KmsKeyName {
    /// Parses a name. The error says what is wrong.
    pub fn parse(text: &str) -> Result<Self, String> {
        let is_allowed = |c: char| c.is_ascii_alphanumeric() || "-_.".contains(c);
        if text.starts_with(|c: char| c.is_ascii_alphanumeric()) && text.chars().all(is_allowed) {
            return Ok(Self(text.to_owned()));
        }
        Err("a key name starts with a letter or digit, and has only those, '-', '_' and '.'".into())
    }

    /// The name as text.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for KmsKeyName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl At for KmsKeyName {
    const INVALID: &'static str = "invalid-key-name";

    fn in_path(&self) -> &str {
        self.as_str()
    }

    fn from_path(text: &str) -> Result<Self, String> {
        Self::parse(text)
    }
}

/// The state of a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub enum KmsKeyState {
    /// It encrypts and decrypts.
    Enabled,
    /// Its objects cannot be read, and none can be written, until it is enabled again.
    Disabled,
    /// It is disabled, and can be deleted from `deletableAt` on.
    PendingDeletion,
}

/// A key of the caller's account. Its secret never leaves the server.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct KmsKey {
    /// Its name, which S3 clients send as the key ID.
    pub name: String,
    /// Its state.
    pub state: KmsKeyState,
    /// Whether it is the key of SSE-S3, which can only be rotated.
    pub managed: bool,
    /// Whether it is used for SSE-KMS requests that name no key.
    pub default: bool,
    /// When it was created.
    pub created_at: Timestamp,
    /// When it was last rotated.
    pub rotated_at: Option<Timestamp>,
    /// How many versions it has: 1, plus 1 for each rotation.
    pub versions: u64,
    /// When its waiting period ends, if its deletion is scheduled.
    pub deletable_at: Option<Timestamp>,
    /// Whether that period has ended.
    #[serde(default)]
    pub deletable: bool,
    /// The buckets whose default encryption uses it.
    pub default_of: Vec<BucketName>,
    /// Present if it depends on the key service.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub external: Option<ExternalKey>,
}

/// How a named key depends on the key service, as the responding node sees it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct ExternalKey {
    /// The name of the key in the service.
    pub service_key: String,
    /// The oldest version of that key which is still needed.
    pub version: u64,
    /// Whether the service lets the key be used now.
    pub usable: bool,
    /// Why the last call to the service failed. During an outage, the key stays usable for a while.
    pub problem: Option<String>,
}

/// Whether the key service can be used.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub enum KeyServiceState {
    /// The settings name none.
    NotConfigured,
    /// The first check has not ended.
    Connecting,
    /// It accepts the server's credentials.
    Available,
    /// It is down or sealed, or signing in fails.
    Failed,
}

/// Vault or OpenBao, as the responding node sees it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct KeyServiceStatus {
    /// Whether it can be used.
    pub state: KeyServiceState,
    /// Everything that needs attention.
    pub problems: Vec<String>,
    /// Its key that wraps the store key, if one does.
    pub store_key: Option<String>,
    /// The version of that key on the node's drives; absent until they have the current store key.
    pub store_key_version: Option<u64>,
}

/// Counts what is encrypted with the key in the path. This scans the account's objects.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct GetKmsKeyUsage {}

/// What is encrypted with a key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct KmsKeyUsage {
    /// The buckets that hold such versions.
    pub buckets: Vec<KmsKeyUse>,
}

/// What one bucket has encrypted with a key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct KmsKeyUse {
    /// The bucket.
    pub bucket: BucketName,
    /// The number of versions.
    pub versions: u64,
    /// Their size in bytes.
    pub bytes: u64,
}

/// Lists the named keys.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ListKmsKeys {}

/// All named keys.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct KmsKeys {
    /// The keys, by name.
    pub keys: Vec<KmsKey>,
    /// The key service. Only the root account has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub service: Option<KeyServiceStatus>,
}

/// Creates a named key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct CreateKmsKey {
    /// Its name.
    pub name: String,
    /// An existing key of the key service, without which this one cannot be used.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub service_key: Option<String>,
}

/// Rotates the key in the path. No object is rewritten, and all stay readable.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct RotateKmsKey {}

/// Disables the key in the path.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct DisableKmsKey {}

/// Enables the key in the path.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct EnableKmsKey {}

/// Disables the key in the path now, and allows its deletion after a waiting period. Nothing is
/// deleted automatically.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ScheduleKmsKeyDeletion {
    /// The waiting period, from 7 to 30 days. The default is 30.
    #[serde(default)]
    pub days: Option<u32>,
}

/// Cancels the scheduled deletion of the key in the path. The key stays disabled.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct CancelKmsKeyDeletion {}

/// Deletes the key in the path, whose waiting period must have ended. Objects that are encrypted
/// with it can never be read again.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct DeleteKmsKey {}
