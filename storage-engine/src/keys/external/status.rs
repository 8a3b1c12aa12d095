//! What this node knows about its key service, from the results of its last calls.

use super::{check, config, leased, observed};
use crate::encryption::KeyRecord;
use crate::keys::ring;
use crate::metadata::MetadataError;
use crate::ports::KeyServiceError;
use crate::store::Store;

const NOT_CONFIGURED: &str = "this server has no key service: set key_service.url";

/// Whether the key service can be used.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum KeyServiceState {
    /// The settings name none.
    #[default]
    NotConfigured,
    /// The first check has not ended.
    Connecting,
    /// It accepts this node's credentials.
    Available,
    /// It is down or sealed, or signing in fails.
    Failed,
}

/// The key service, and what depends on it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct KeyServiceStatus {
    /// Whether it can be used.
    pub state: KeyServiceState,
    /// Everything that needs attention, in words. They may name keys and the service.
    pub problems: Vec<String>,
    /// The named keys whose objects cannot be read now because of it.
    pub unusable_keys: u64,
    /// The store key, if the service wraps it.
    pub store_key: Option<WrappedStoreKey>,
}

/// The store key's wrapped form on this node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WrappedStoreKey {
    /// The name of the service's key.
    pub service_key: String,
    /// Its version in the files on the drives; `None` until they have the current store key.
    pub version: Option<u64>,
    /// Whether the service rejects those files, so that a start cannot use them.
    pub is_rejected: bool,
}

/// How a named key depends on the key service.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExternalKeyInfo {
    /// The name of the service's key.
    pub service_key: String,
    /// The oldest version of it that the named key needs.
    pub version: u64,
    /// Whether this node can use the key now.
    pub is_usable: bool,
    /// Why the last call failed. During an outage, the key stays usable for a while.
    pub problem: Option<String>,
}

/// `None` if new objects need no service, even if restored versions of the key do.
pub(crate) fn info(store: &Store, record: &KeyRecord) -> Option<ExternalKeyInfo> {
    let main = record.external_of(record.current.id)?;
    let of_same_key = record.external.iter().filter(|it| it.service_key == main.service_key);
    let problem = match config(store) {
        Some(_) => error_of(store, record).map(|error| error.to_string()),
        None => Some(NOT_CONFIGURED.to_owned()),
    };
    Some(ExternalKeyInfo {
        service_key: main.service_key.clone(),
        version: of_same_key.map(|it| it.version).min()?,
        is_usable: check(store, record).is_ok(),
        problem,
    })
}

fn error_of(store: &Store, record: &KeyRecord) -> Option<KeyServiceError> {
    let observed = observed(store);
    record.external.iter().find_map(|it| observed.secrets.get(&it.id)?.error.clone())
}

pub(crate) fn status(store: &Store) -> Result<KeyServiceStatus, MetadataError> {
    let mut status = KeyServiceStatus::default();
    let config = config(store);
    let checked = observed(store).check.clone();
    status.state = match (config, checked) {
        (None, _) => KeyServiceState::NotConfigured,
        (_, None) => KeyServiceState::Connecting,
        (_, Some(Ok(()))) => KeyServiceState::Available,
        (_, Some(Err(error))) => {
            status.problems.push(error.to_string());
            KeyServiceState::Failed
        }
    };
    for record in ring::load(store)?.external() {
        let error = error_of(store, record);
        // Without an error, a key is new, and this node is about to decrypt it.
        let is_unusable = (config.is_none() || error.is_some())
            && record.external.iter().any(|it| leased(store, record, it.id).is_err());
        status.unusable_keys += u64::from(is_unusable);
        if let Some(error) = error.filter(|_| status.state != KeyServiceState::Failed) {
            status.problems.push(format!("the key {}: {error}", record.name));
        }
    }
    if config.is_none() && status.unusable_keys > 0 {
        status.problems.push(NOT_CONFIGURED.to_owned());
    }
    add_store_key(store, &mut status);
    if status.state != KeyServiceState::Failed {
        status.problems.extend(observed(store).rewrap_error.clone());
    }
    Ok(status)
}

fn add_store_key(store: &Store, status: &mut KeyServiceStatus) {
    let Some(wrapping) = config(store).and_then(|config| config.store_key.as_ref()) else { return };
    let (current, observed) = (store.key().id(), observed(store));
    let version =
        observed.store_key.as_ref().filter(|key| key.id == current).map(|key| key.version);
    let is_rejected = matches!(observed.store_key_error, Some(KeyServiceError::Rejected(_)));
    match &observed.store_key_error {
        Some(_) if status.state == KeyServiceState::Failed => {}
        Some(error) => status.problems.push(format!("the wrapped store key: {error}")),
        None if wrapping.is_plaintext && version.is_some() => status.problems.push(
            "the store key is wrapped, but the settings still supply it in plaintext: move that \
             copy to a safe place, unset store_key_file or COFFER_STORE_KEY, and restart"
                .to_owned(),
        ),
        None => {}
    }
    let service_key = wrapping.service_key.clone();
    status.store_key = Some(WrappedStoreKey { service_key, version, is_rejected });
}
