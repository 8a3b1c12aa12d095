//! What the store remembers about backups: the S3 endpoint, and the last backup to each target.

use coffer_storage_engine::format::store_key::StoreKeyId;
use coffer_types::Timestamp;

use crate::model::credentials::Credentials;
use crate::model::secret::Secret;

/// Where `s3://` targets are.
#[derive(Clone, Debug)]
pub struct Remote {
    /// The endpoint.
    pub url: String,
    /// The region to sign for.
    pub region: String,
    /// The key to sign with.
    pub key: Credentials,
    /// Its session token, if it is temporary.
    pub session_token: Option<Secret>,
    /// Whether the bucket goes into the host name instead of the path.
    pub virtual_host: bool,
}

/// The last backups to a target.
#[derive(Clone, Copy, Debug)]
pub struct LastBackup {
    /// The moment that the last one shows.
    pub made: Timestamp,
    /// The same for the last one of which no damage is known.
    pub good: Option<Timestamp>,
    /// Whether a later one was begun and not made.
    pub unfinished: bool,
    /// Whether the target was on a disk of the store, and would fail with it.
    pub is_on_own_disk: bool,
    /// Whether the last one only refers to the data in tiers.
    pub needs_tiers: bool,
    /// The store key of the last one; `None` if an earlier release made it.
    pub key: Option<BackupKey>,
}

/// The store key that a backup needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BackupKey {
    /// The key that was current when the backup began.
    pub id: StoreKeyId,
    /// Whether the backup includes it, under a passphrase.
    pub is_included: bool,
}
