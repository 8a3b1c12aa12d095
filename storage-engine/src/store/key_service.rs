//! The key service of a running store, and what this node has learned from it.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use zeroize::Zeroizing;

use super::Store;
use crate::encryption::external::SecretId;
use crate::format::wrapped_key::WrappedKey;
use crate::ports::{KeyService, KeyServiceError};

/// How a store uses its key service.
pub struct KeyServiceConfig {
    /// The service.
    pub service: Arc<dyn KeyService>,
    /// How long an external key stays usable after the service last decrypted it.
    pub cache_time: Duration,
    /// Set if the service wraps the store key.
    pub store_key: Option<StoreKeyWrapping>,
}

/// How the store key is wrapped.
pub struct StoreKeyWrapping {
    /// The name of the service's key.
    pub service_key: String,
    /// Whether the settings supply the store key too. Only then is a wrapped key that the service
    /// rejects replaced, since it may be the last one that the right service can decrypt.
    pub is_configured: bool,
    /// Whether they supply it in plaintext, so that a start does not need the service.
    pub is_plaintext: bool,
}

/// A decrypted secret, and the monotonic time until which it may be used.
pub(crate) struct Lease {
    pub(crate) secret: Zeroizing<[u8; 32]>,
    pub(crate) until: Duration,
}

/// What this node knows of one external secret.
#[derive(Default)]
pub(crate) struct CachedSecret {
    pub(crate) lease: Option<Lease>,
    /// Why the last attempt to decrypt it failed.
    pub(crate) error: Option<KeyServiceError>,
    /// Whether the service has decrypted only an earlier ciphertext.
    pub(crate) needs_earlier: bool,
}

/// The results of this node's last calls.
#[derive(Default)]
pub(crate) struct Observed {
    /// `None` before the first check.
    pub(crate) check: Option<Result<(), KeyServiceError>>,
    pub(crate) secrets: BTreeMap<SecretId, CachedSecret>,
    /// What all drives in service were last found to have.
    pub(crate) store_key: Option<WrappedKey>,
    /// Why the wrapped key could not be confirmed or updated. It is a rejection only if a start
    /// would fail with it.
    pub(crate) store_key_error: Option<KeyServiceError>,
    /// Why a key does not follow a rotation in the service.
    pub(crate) rewrap_error: Option<String>,
}

/// The key service of a running store.
#[derive(Default)]
pub(crate) struct ExternalState {
    pub(crate) config: OnceLock<KeyServiceConfig>,
    pub(crate) observed: Mutex<Observed>,
}

impl Store {
    pub(crate) fn key_service(&self) -> &ExternalState {
        &self.shared.key_service
    }
}
