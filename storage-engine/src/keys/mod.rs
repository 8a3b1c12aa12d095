//! The keys that encrypt objects.
//!
//! ```text
//! store key ─seals─► master keys, in group 0 ─┐
//!                       or the client's key ──┴─► with a body's salt ─► data key ─► frames
//! ```
//!
//! A stored key belongs to an account, and encrypts only in that account's buckets. It has one
//! master key for each of its versions: rotation adds one for new bodies, and keeps the others.

mod by_default;
mod error;
pub(crate) mod external;
pub(crate) mod follow;
mod import;
pub(crate) mod manage;
mod open;
mod reseal;
mod resolve;
mod ring;
mod seal;
pub(crate) mod store_key;
#[cfg(test)]
pub(crate) mod tests;
pub(crate) mod usage;

use std::ops::RangeInclusive;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use coffer_types::{AccountId, BucketName, Timestamp};

pub(crate) use self::by_default::{encrypt_by_default, encrypt_in_cluster, encrypts_by_default};
pub(crate) use self::error::KeyAccessError;
pub use self::error::{EncryptionError, KeyError};
pub use self::external::{ExternalKeyInfo, KeyServiceState, KeyServiceStatus, WrappedStoreKey};
pub use self::import::disabled_since;
pub(crate) use self::import::{ForeignKeys, import, recreate};
pub(crate) use self::open::{BodyOpener, Span};
pub(crate) use self::resolve::{
    check_default, effective, for_metadata, for_part, for_read, for_write, reveal,
};
pub(crate) use self::seal::BodySealer;
pub use self::store_key::{StoreKeyError, StoreKeyStatus};
use crate::drive::buffers::Buffers;
use crate::encryption::frames::STORED_FRAME_LEN;
pub use crate::model::kinds::KEY_DOCUMENTS;
pub use crate::model::{
    BucketEncryption, CustomerKey, DefaultEncryption, EncryptionInfo, EncryptionRequest,
    InvalidKeyName, KeyName, KeyState,
};
use crate::store::Store;
pub use crate::store::key_service::{KeyServiceConfig, StoreKeyWrapping};

/// The waiting periods, in days, that a deletion may have.
pub const DELETION_DAYS: RangeInclusive<u32> = 7..=30;
/// Frames that are encrypted or decrypted into one buffer: as many as a drive reads at once.
const BUFFER_FRAMES: usize = 4;

/// Names a key.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct KeyRef {
    /// Its account.
    pub owner: AccountId,
    /// Its name.
    pub name: KeyName,
}

/// A key, without its secrets.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeyInfo {
    /// Its name.
    pub name: KeyName,
    /// Its state.
    pub state: KeyState,
    /// When it was created.
    pub created: Timestamp,
    /// When it was last rotated, if ever.
    pub rotated: Option<Timestamp>,
    /// How many versions it has.
    pub versions: usize,
    /// The buckets whose default encryption uses it.
    pub default_of: Vec<BucketName>,
    /// Set if it depends on a key service.
    pub external: Option<ExternalKeyInfo>,
}

/// A change of a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeyChange {
    /// Creates it, enabled.
    Create,
    /// Adds a version for new objects. Existing objects keep theirs.
    Rotate,
    /// Lets it encrypt and decrypt.
    Enable,
    /// Stops it from encrypting and decrypting.
    Disable,
    /// Disables it, and allows [`Self::Delete`] after a waiting period.
    ScheduleDeletion {
        /// The waiting period, within [`DELETION_DAYS`].
        days: u32,
    },
    /// Cancels a scheduled deletion. The key stays disabled.
    CancelDeletion,
    /// Deletes it after its waiting period. Objects that it encrypts can never be read again.
    Delete,
}

/// What one bucket has encrypted with a key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeyUsage {
    /// The bucket.
    pub bucket: BucketName,
    /// How many versions.
    pub versions: u64,
    /// Their bytes.
    pub bytes: u64,
}

/// Counters since the start, for metrics.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct EncryptionCounters {
    /// Plaintext bytes that were encrypted.
    pub encrypted_bytes: u64,
    /// Plaintext bytes that were decrypted.
    pub decrypted_bytes: u64,
    /// Calls rejected because a stored key was missing, disabled or scheduled for deletion.
    pub unavailable_keys: u64,
    /// Calls rejected because of a wrong customer key.
    pub wrong_customer_keys: u64,
    /// Frames that failed authentication.
    pub failed_frames: u64,
}

/// The pool of buffers into which frames are encrypted and decrypted.
pub(crate) fn frame_buffers() -> Arc<Buffers> {
    Buffers::new(BUFFER_FRAMES * STORED_FRAME_LEN)
}

pub(crate) fn counters(store: &Store) -> EncryptionCounters {
    let keyring = store.keyring();
    EncryptionCounters {
        encrypted_bytes: keyring.encrypted_bytes.load(Ordering::Relaxed),
        decrypted_bytes: keyring.decrypted_bytes.load(Ordering::Relaxed),
        unavailable_keys: keyring.unavailable_keys.load(Ordering::Relaxed),
        wrong_customer_keys: keyring.wrong_customer_keys.load(Ordering::Relaxed),
        failed_frames: keyring.failed_frames.load(Ordering::Relaxed),
    }
}
