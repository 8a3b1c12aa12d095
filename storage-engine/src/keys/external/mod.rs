//! Named keys that depend on a key service (decision 66).
//!
//! Requests do not call the service. Each node decrypts the external secrets in the background, and
//! may use one until its lease ends. A rejection ends the lease at once; an outage only keeps it from
//! being extended. Neither changes anything that is stored.

mod status;
pub(crate) mod store_key;

use std::collections::BTreeSet;
use std::sync::MutexGuard;

use coffer_types::GroupId;
use futures::{StreamExt, stream};
use zeroize::Zeroizing;

pub use self::status::{ExternalKeyInfo, KeyServiceState, KeyServiceStatus, WrappedStoreKey};
pub(crate) use self::status::{info, status};
use super::{EncryptionError, KeyChange, KeyError, KeyInfo, KeyRef, manage, ring};
use crate::encryption::external::{ExternalSecret, SecretId, combine};
use crate::encryption::{KeyRecord, MasterKey};
use crate::metadata::MetadataError;
use crate::ports::{KeyService, KeyServiceError};
use crate::store::Store;
use crate::store::key_service::{CachedSecret, KeyServiceConfig, Lease, Observed};
use crate::sync::lock;

/// Calls to the service that run at the same time.
const CONCURRENCY: usize = 8;
/// How many replaced ciphertexts a secret keeps.
const EARLIER_MAX: usize = 16;

fn config(store: &Store) -> Option<&KeyServiceConfig> {
    store.key_service().config.get()
}

fn observed(store: &Store) -> MutexGuard<'_, Observed> {
    lock(&store.key_service().observed)
}

/// The master key of a version.
pub(super) fn master_key(
    store: &Store,
    record: &KeyRecord,
    version: &MasterKey,
) -> Result<Zeroizing<[u8; 32]>, EncryptionError> {
    let Some(external) = record.external_of(version.id) else {
        return Ok(Zeroizing::new(version.secret));
    };
    Ok(combine(&*leased(store, record, external.id)?, &version.secret))
}

/// Fails if a key needs the service for new objects, and may not use it now. Its other versions are
/// then unusable too, wherever they came from.
pub(super) fn check(store: &Store, record: &KeyRecord) -> Result<(), EncryptionError> {
    let external = record.external_of(record.current.id);
    external.map_or(Ok(()), |external| leased(store, record, external.id).map(drop))
}

fn leased(
    store: &Store,
    record: &KeyRecord,
    id: SecretId,
) -> Result<Zeroizing<[u8; 32]>, EncryptionError> {
    let (now, name) = (store.world().clock.monotonic(), || record.name.to_string());
    match observed(store).secrets.get(&id) {
        Some(CachedSecret { lease: Some(lease), .. }) if now < lease.until => {
            Ok(lease.secret.clone())
        }
        Some(CachedSecret { error: Some(KeyServiceError::Rejected(_)), .. }) => {
            Err(EncryptionError::KeyRevoked(name()))
        }
        _ => Err(EncryptionError::KeyServiceUnavailable(name())),
    }
}

/// Encrypts a secret, and proves that the service decrypts it again.
async fn encrypt_verified(
    service: &dyn KeyService,
    key: &str,
    secret: &[u8; 32],
) -> Result<String, KeyServiceError> {
    let ciphertext = service.encrypt(key, secret).await?;
    if *service.decrypt(key, &ciphertext).await? != *secret {
        let why = "the key service does not decrypt what it has encrypted";
        return Err(KeyServiceError::Unavailable(why.to_owned()));
    }
    Ok(ciphertext)
}

struct Decrypted {
    secret: Zeroizing<[u8; 32]>,
    is_earlier: bool,
}

/// Decrypts the newest ciphertext that the service accepts. A revocation rejects them all.
async fn decrypt(
    service: &dyn KeyService,
    external: &ExternalSecret,
) -> Result<Decrypted, KeyServiceError> {
    let rejection = match service.decrypt(&external.service_key, &external.ciphertext).await {
        Err(rejection @ KeyServiceError::Rejected(_)) => rejection,
        other => return other.map(|secret| Decrypted { secret, is_earlier: false }),
    };
    for ciphertext in &external.earlier {
        match service.decrypt(&external.service_key, ciphertext).await {
            Ok(secret) => return Ok(Decrypted { secret, is_earlier: true }),
            Err(KeyServiceError::Rejected(_)) => {}
            Err(KeyServiceError::Unavailable(_)) => break,
        }
    }
    Err(rejection)
}

/// Creates a named key that depends on an existing key of the service.
pub(crate) async fn create(
    store: &Store,
    key: &KeyRef,
    service_key: &str,
) -> Result<KeyInfo, KeyError> {
    let config = config(store).ok_or(KeyError::NoService)?;
    let until = store.world().clock.monotonic() + config.cache_time;
    let (mut id, mut secret) = (SecretId::default(), Zeroizing::new([0; 32]));
    store.rand().fill(&mut id);
    store.rand().fill(&mut *secret);
    let version = config.service.latest_version(service_key).await?;
    let ciphertext = encrypt_verified(&*config.service, service_key, &secret).await?;
    let service_key = service_key.to_owned();
    let (earlier, masters) = (Vec::new(), Vec::new());
    let external = ExternalSecret { id, service_key, version, ciphertext, earlier, masters };
    let created = manage::change_with(store, key, KeyChange::Create, Some(&external)).await?;
    let cached = CachedSecret { lease: Some(Lease { secret, until }), ..CachedSecret::default() };
    observed(store).secrets.insert(id, cached);
    let keys = ring::load(store)?;
    let external = keys.named(key.owner, key.name.as_str()).and_then(|it| info(store, it));
    Ok(KeyInfo { external, ..created })
}

/// Whether a key has appeared that this node has not tried to decrypt.
pub(crate) fn has_new_keys(store: &Store) -> Result<bool, MetadataError> {
    let (keys, observed) = (ring::load(store)?, observed(store));
    let mut secrets = keys.external().flat_map(|record| &record.external);
    Ok(secrets.any(|secret| !observed.secrets.contains_key(&secret.id)))
}

/// Decrypts the secrets of a key that another node has only just created, so that its first write
/// does not fail.
pub(super) async fn open_if_new(store: &Store, record: &KeyRecord) {
    let Some(config) = config(store) else { return };
    for external in &record.external {
        let is_new = !observed(store).secrets.contains_key(&external.id);
        if is_new {
            Box::pin(refresh_one(store, config, external, &Ok(()))).await;
        }
    }
}

/// Checks the service, and extends or ends the lease of each external secret.
pub(crate) async fn refresh(store: &Store) -> Result<(), MetadataError> {
    let Some(config) = config(store) else { return Ok(()) };
    let checked = config.service.check().await;
    observed(store).check = Some(checked.clone());
    let keys = ring::load(store)?;
    let secrets: Vec<_> = keys.external().flat_map(|record| &record.external).collect();
    let ids: BTreeSet<_> = secrets.iter().map(|secret| secret.id).collect();
    observed(store).secrets.retain(|id, _| ids.contains(id));
    let calls: Vec<_> = secrets.iter().map(|it| refresh_one(store, config, it, &checked)).collect();
    stream::iter(calls).buffered(CONCURRENCY).collect::<()>().await;
    Ok(())
}

async fn refresh_one(
    store: &Store,
    config: &KeyServiceConfig,
    external: &ExternalSecret,
    checked: &Result<(), KeyServiceError>,
) {
    // Counted from before the call, because the key may be revoked while the response is on its way.
    let began = store.world().clock.monotonic();
    let decrypted = match checked {
        Ok(()) => decrypt(&*config.service, external).await,
        Err(error) => Err(KeyServiceError::Unavailable(error.to_string())),
    };
    let mut observed = observed(store);
    let cached = observed.secrets.entry(external.id).or_default();
    match decrypted {
        Ok(Decrypted { secret, is_earlier }) => {
            let lease = Lease { secret, until: began + config.cache_time };
            *cached = CachedSecret { lease: Some(lease), error: None, needs_earlier: is_earlier };
        }
        Err(error) => {
            let is_rejected = matches!(error, KeyServiceError::Rejected(_));
            cached.lease.take_if(|lease| is_rejected || lease.until <= began);
            cached.error = Some(error);
        }
    }
    crate::jobs::progress();
}

/// On the leader: encrypts the external secrets again whose key was rotated in the service.
pub(crate) async fn rewrap(store: &Store) {
    let mut problem = None;
    if let (Some(config), Some(term), Ok(keys)) =
        (config(store), store.leader_term(), ring::load(store))
    {
        for record in keys.external() {
            for external in &record.external {
                match term.scope(rewrap_one(store, &*config.service, record, external)).await {
                    Err(KeyError::Service(error)) => {
                        let name = &record.name;
                        problem.get_or_insert(format!(
                            "the key {name} cannot follow rotations in the key service: {error}"
                        ));
                    }
                    // A standby gets the primary's result. Other failures of the store have their
                    // own alerts, and the next round tries again.
                    Err(error) => tracing::debug!(%error, "a key was not wrapped again"),
                    Ok(()) => {}
                }
                crate::jobs::progress();
            }
        }
    }
    observed(store).rewrap_error = problem;
}

async fn rewrap_one(
    store: &Store,
    service: &dyn KeyService,
    record: &KeyRecord,
    external: &ExternalSecret,
) -> Result<(), KeyError> {
    let needs_earlier = match observed(store).secrets.get(&external.id) {
        Some(CachedSecret { error: None, needs_earlier, .. }) => *needs_earlier,
        _ => return Ok(()),
    };
    let key = &external.service_key;
    let version = service.latest_version(key).await?;
    if version <= external.version && !needs_earlier {
        return Ok(());
    }
    // Not from the cache: that would undo a revocation of the old version.
    let Decrypted { secret, is_earlier } = decrypt(service, external).await?;
    if version <= external.version && !is_earlier {
        return Ok(());
    }
    let ciphertext = encrypt_verified(service, key, &secret).await?;
    let keys = ring::load(store)?;
    let Some(mut record) = keys.named(record.owner, record.name.as_str()).cloned() else {
        return Ok(());
    };
    if let Some(stored) = record.external.iter_mut().find(|stored| stored.id == external.id) {
        stored.version = version;
        stored.earlier.insert(0, std::mem::replace(&mut stored.ciphertext, ciphertext));
        stored.earlier.truncate(EARLIER_MAX);
        store.urgent().propose(GroupId::SYSTEM, ring::put(store, &keys, &record)).await?;
    }
    Ok(())
}
