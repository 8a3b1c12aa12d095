//! Replication between two Coffer stores.
//!
//! The sender adds [`GREETING`] to `GetBucketVersioning`, which other stores ignore. Each later
//! request is `POST /BUCKET?coffer-replica`. Its body is a [`Message`] in JSON, and then the bytes of
//! the version, if any. The signed header [`MESSAGE`] has the length and digest of the JSON, which
//! in turn has the checksums of the bytes. The response names the version's id there, if it exists.
//!
//! If a large version is cut off, the receiver waits for the rest. [`Action::Find`] then returns
//! [`RECEIVED`], and the sender repeats its message with that offset.
//!
//! Stores of different releases exchange these messages, so no field may be renamed or removed. An
//! older release ignores new fields, and rejects new actions.

use coffer_access::acl::Acl;
use coffer_storage_engine::attributes::Attributes;
use coffer_storage_engine::feed::{Placement, RemoteChange, SealedVersion, VersionIdentity};
use coffer_storage_engine::keys::DefaultEncryption;
use coffer_storage_engine::object::{ChecksumKind, PartLayout, StoredHeader, checksum_of};
use coffer_types::{AccountId, ChecksumAlgorithm, ChecksumValue, ObjectKey};
use serde::{Deserialize, Serialize};

/// The query parameter.
pub const PARAMETER: &str = "coffer-replica";
/// The header whose value [`describe`] gives.
pub const MESSAGE: &str = "x-amz-coffer-message";
/// In a request `READER.CREATED`; in the response [`READY`], or why the bucket takes no replicas.
pub const GREETING: &str = "x-coffer-replication";
/// Beside it in the response: a value that changes if the bucket is created again.
pub const BUCKET_ID: &str = "x-coffer-bucket";
/// Also beside it, except from older releases: `true` if the bucket has object lock, or `false`.
pub const OBJECT_LOCK: &str = "x-coffer-object-lock";
/// Also beside it, from a standby site that obeys [`Hints::class`]: `true`.
pub const CLASSES: &str = "x-coffer-classes";
/// The bucket takes replicas from this sender.
pub const READY: &str = "ready";

/// In the response to [`Action::Find`]: how many bytes of the version have arrived so far.
pub const RECEIVED: &str = "x-coffer-received";
/// Also there, if a version with another date has its id: that date, in milliseconds.
pub const DATE_OF_ID: &str = "x-coffer-date-of-id";

/// The message of the error for a change that would destroy newer data.
pub const HAS_NEWER: &str = "The destination has a newer object under this key, and keeps it.";

/// A request about one version.
#[derive(Debug, Serialize, Deserialize)]
pub struct Message {
    /// Its key.
    pub key: ObjectKey,
    /// The version.
    pub version: VersionIdentity,
    /// What to do.
    pub action: Action,
    /// What else the sender knows.
    #[serde(default)]
    pub hints: Hints,
}

/// The parts of a message that older releases neither send nor read.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Hints {
    /// The null version that a client has replaced with this one, whatever their dates are.
    pub replaces: Option<VersionIdentity>,
    /// How many of the version's bytes are left out, because they have arrived before.
    pub offset: u64,
    /// Whether the change comes from a backup, so that a later one must stay.
    pub keeps_later: bool,
    /// For a standby site: the storage class that the version must have afterwards.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub class: Option<u8>,
}

/// What to do with a version. Each can be repeated.
#[derive(Debug, Serialize, Deserialize)]
pub enum Action {
    /// Nothing.
    Find,
    /// Adds it; without content, as a delete marker.
    Add(Placement, Option<Box<Content>>),
    /// Changes or removes it.
    Change(RemoteChange),
    /// Adds it from its ciphertext, because only a customer has its key.
    AddSealed(Placement, Box<Content>, Box<SealedVersion>),
    /// Sets its access control list.
    SetAcl {
        /// The list, with the accounts of the sender.
        acl: Acl,
        /// The owner of the sender's bucket.
        bucket_owner: AccountId,
    },
}

/// Everything about a replica except its bytes.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Content {
    /// Its length.
    pub size: u64,
    /// Its parts; none if it is in one piece.
    pub parts: PartLayout,
    /// Its checksums.
    pub checksums: Vec<ChecksumValue>,
    /// What those are computed over.
    pub checksum_kind: ChecksumKind,
    /// `Content-Type` and the like.
    pub headers: Vec<StoredHeader>,
    /// Its user metadata.
    pub user_metadata: Vec<StoredHeader>,
    /// Its storage class.
    pub class: u8,
    /// Its tags and locks.
    pub attributes: Attributes,
    /// How it must be encrypted.
    pub encryption: Option<DefaultEncryption>,
    /// The name of its key at the source, for an `encryption` that names none.
    #[serde(default)]
    pub source_key: Option<String>,
}

/// The length and SHA-256 of a message.
pub fn describe(json: &[u8]) -> String {
    let digest = checksum_of(ChecksumAlgorithm::Sha256, &[json]);
    format!("{}:{}", json.len(), base64_simd::STANDARD.encode_to_string(digest.as_bytes()))
}
