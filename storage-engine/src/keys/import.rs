//! Takes over keys from a backup, for objects that are restored as ciphertext.

use coffer_types::{AccountId, GroupId};
use zeroize::Zeroizing;

use super::{EncryptionError, KeyAccessError, KeyRef, KeyState, resolve, ring};
use crate::encryption::{KeyRecord, KeySet, KeyVersion};
use crate::store::Store;

/// The keys of the store that a backup was made of.
pub(crate) struct ForeignKeys(KeySet);

impl ForeignKeys {
    /// Decodes documents of the kind [`super::KEY_DOCUMENTS`].
    pub(crate) fn decode<'a>(documents: impl Iterator<Item = &'a Zeroizing<Vec<u8>>>) -> Self {
        Self(KeySet::new(0, documents.filter_map(|bytes| KeyRecord::decode(bytes))))
    }
}

/// Compares a document of the kind [`super::KEY_DOCUMENTS`] with its `later` form. If the key was
/// enabled and has since been disabled or deleted, returns it with a document in which it is disabled.
pub fn disabled_since(saved: &[u8], later: Option<&[u8]>) -> Option<(KeyRef, Zeroizing<Vec<u8>>)> {
    let mut key = KeyRecord::decode(saved)?;
    let still_works = later.and_then(KeyRecord::decode).is_some_and(|later| {
        later.state == KeyState::Enabled && later.versions().any(|it| it.id == key.current.id)
    });
    // A managed key could not be enabled again.
    if still_works || key.state != KeyState::Enabled || key.name.is_managed() {
        return None;
    }
    key.state = KeyState::Disabled;
    Some((KeyRef { owner: key.owner, name: key.name.clone() }, key.encode()))
}

/// Makes sure that the store has the master key of an envelope. One that it lacks becomes a retired
/// version of the owner's key of the same name, which is created if need be.
pub(crate) async fn import(
    store: &Store,
    owner: AccountId,
    envelope: &[u8],
    foreign: Option<&ForeignKeys>,
) -> Result<(), KeyAccessError> {
    let envelope = resolve::decode(envelope)?;
    let Some(stored) = envelope.master.stored() else { return Ok(()) };
    // Restores run side by side, so a round can be lost to each of the others. Every lost round is
    // another's progress, which is why there is no limit.
    let mut tried = None;
    loop {
        let keys = ring::load(store)?;
        if keys.version(stored.id).is_some() {
            return Ok(());
        }
        let found = foreign.and_then(|foreign| foreign.0.version(stored.id));
        let found = found.filter(|_| tried != Some(keys.revision));
        let KeyVersion { record: saved, key } =
            found.ok_or_else(|| EncryptionError::KeyMissing(stored.name.to_owned()))?;
        let record = keys.named(owner, saved.name.as_str()).cloned();
        let mut record = record.unwrap_or_else(|| recreated(store, owner, saved));
        record.adopt(saved, key);
        store.propose(GroupId::SYSTEM, ring::put(store, &keys, &record)).await?;
        tried = Some(keys.revision);
    }
}

/// Creates the key `name` of `owner` if the store lacks it, and `saved_owner` had it in the backup. It
/// gets no saved version, and so opens nothing that was shredded with it.
pub(crate) async fn recreate(
    store: &Store,
    owner: AccountId,
    (saved_owner, name): (AccountId, &str),
    foreign: &ForeignKeys,
) -> Result<(), KeyAccessError> {
    let Some(saved) = foreign.0.named(saved_owner, name) else { return Ok(()) };
    for _ in 0..ring::TRIES {
        let keys = ring::load(store)?;
        if keys.named(owner, name).is_some() {
            return Ok(());
        }
        let put = ring::put(store, &keys, &recreated(store, owner, saved));
        store.propose(GroupId::SYSTEM, put).await?;
    }
    Err(EncryptionError::KeyMissing(name.to_owned()).into())
}

/// A key like a saved one. New objects get a version that the other store does not have.
fn recreated(store: &Store, owner: AccountId, saved: &KeyRecord) -> KeyRecord {
    let now = store.world().clock.wall();
    let mut new = KeyRecord::generate(owner, saved.name.clone(), now, store.rand());
    if let Some(secret) = saved.external_of(saved.current.id) {
        new.bind(new.current.id, secret);
    }
    KeyRecord { state: saved.state, ..new }
}
