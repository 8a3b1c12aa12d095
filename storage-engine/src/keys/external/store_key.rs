//! The store key, wrapped by a key service: opening it for a start, and keeping each drive's copy current.

use std::cmp::Reverse;
use std::path::PathBuf;

use futures::future::join_all;

use super::{config, encrypt_verified, observed};
use crate::drive::layout::member::MemberFolder;
use crate::error::chain;
use crate::format::store_key::StoreKey;
use crate::format::wrapped_key::WrappedKey;
use crate::limits::Limits;
use crate::ports::{KeyService, KeyServiceError, World};
use crate::store::Store;
use crate::store::key_service::StoreKeyWrapping;
use crate::tasks::blocking;

/// The intact wrapped keys in these directories, without duplicates, and the newest first.
pub(crate) async fn find(world: &World, drives: Vec<PathBuf>) -> Vec<WrappedKey> {
    let own = world.clone();
    let read = move || {
        // Only the timeout is used, which is the same for all sizes.
        let limits = Limits::for_drive(1 << 30);
        let folders = drives.iter().map(|root| MemberFolder { world: &own, root, limits: &limits });
        folders.filter_map(|folder| folder.in_time(|it| it.wrapped_key()).ok()?).collect()
    };
    newest_first(blocking(world, read).await.unwrap_or_default())
}

fn newest_first(mut keys: Vec<WrappedKey>) -> Vec<WrappedKey> {
    keys.sort_by_key(|key| (Reverse((key.rotations, key.version)), key.ciphertext.clone()));
    keys.dedup();
    keys
}

/// The current store key, if all drives in service had it in wrapped form at the last check.
pub(crate) fn on_drives(store: &Store) -> Option<StoreKey> {
    let id = observed(store).store_key.as_ref()?.id;
    Some(store.key()).filter(|key| key.id() == id)
}

/// Gives each drive in service the current store key, wrapped by the latest version of the service's key.
pub(crate) async fn keep(store: &Store) {
    let Some(config) = config(store) else { return };
    let Some(wrapping) = &config.store_key else { return };
    let result = update(store, &*config.service, wrapping).await;
    let mut observed = observed(store);
    match result {
        Ok(written) => {
            observed.store_key = written.or(observed.store_key.take());
            observed.store_key_error = None;
        }
        Err(error) => observed.store_key_error = Some(error),
    }
}

/// `None` if too few drives are in service to be sure that the next start has one of them.
async fn update(
    store: &Store,
    service: &dyn KeyService,
    wrapping: &StoreKeyWrapping,
) -> Result<Option<WrappedKey>, KeyServiceError> {
    let (keys, name) = (store.last_keys(), &wrapping.service_key);
    let (id, rotations) = (keys.current.id(), keys.earlier.len() as u64);
    let found = on_each_drive(store, |folder| folder.wrapped_key()).await;
    let found = newest_first(found.into_iter().flatten().flatten().collect());
    // A node that is catching up knows only an earlier key than its drives.
    if found.first().is_some_and(|newest| newest.rotations > rotations) && !wrapping.is_plaintext {
        return Ok(None);
    }
    let (mut usable, mut rejection) = (None, None);
    for key in found.into_iter().filter(|key| key.id == id) {
        match service.decrypt(name, &key.ciphertext).await {
            Ok(secret) if *secret == *keys.current.as_bytes() => {
                usable = Some(key);
                break;
            }
            Ok(_) => {}
            Err(error @ KeyServiceError::Rejected(_)) => rejection = Some(error),
            Err(error) => return Err(error),
        }
    }
    if let Some(error) = rejection.as_ref().filter(|_| usable.is_none() && !wrapping.is_configured)
    {
        return Err(error.clone());
    }
    // From here on, a rejection does not keep a start from using the files.
    let harmless = |error: KeyServiceError| KeyServiceError::Unavailable(error.to_string());
    let version = service.latest_version(name).await.map_err(harmless)?;
    let wanted = match usable.filter(|key| key.version >= version) {
        Some(key) => WrappedKey { rotations, ..key },
        None => {
            let ciphertext = encrypt_verified(service, name, keys.current.as_bytes()).await;
            WrappedKey { ciphertext: ciphertext.map_err(harmless)?, id, rotations, version }
        }
    };
    if store.drives().members().may_write().is_err() {
        return Ok(None);
    }
    let key = wanted.clone();
    for written in on_each_drive(store, move |folder| folder.keep_wrapped_key(&key)).await {
        let Some(written) = written else { return Ok(None) };
        written.map_err(|error| KeyServiceError::Unavailable(chain(&error)))?;
    }
    Ok(Some(wanted))
}

/// Runs blocking work in each drive in service; `None` for one that fails meanwhile.
async fn on_each_drive<T: Send + 'static>(
    store: &Store,
    work: impl Fn(MemberFolder<'_>) -> T + Clone + Send + 'static,
) -> Vec<Option<T>> {
    let mut results = Vec::new();
    for drive in store.drives().serving() {
        let (store, work) = (store.clone(), work.clone());
        results.push(drive.pool().run("wrapped store key", move |pool| {
            let _writing = pool.lock_key_file();
            let root = pool.paths().root();
            work(MemberFolder { world: pool.world(), root, limits: store.limits() })
        }));
    }
    join_all(results).await
}
