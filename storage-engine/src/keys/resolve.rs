//! Finding the data key of a write or a read.

use std::sync::atomic::Ordering;

use coffer_types::{AccountId, ChecksumValue, GroupId};
use zeroize::Zeroizing;

use super::{
    CustomerKey, DefaultEncryption, EncryptionError, EncryptionRequest, KeyAccessError, KeyName,
    KeyState, external, ring,
};
use crate::encryption::{DataKey, KeyRecord, KeySet, KeyVersion};
use crate::metadata::rows::BucketRow;
use crate::metadata::{MetadataError, query};
use crate::model::{BucketRef, ChecksumKind, ETag, EncryptionInfo, Envelope};
use crate::store::Store;
use crate::store::fence::Changed;

/// How a write is encrypted: as it requests, or else as its bucket or the store does by default.
pub(crate) fn effective(
    store: &Store,
    bucket: &BucketRow,
    requested: Option<&EncryptionRequest>,
) -> Option<EncryptionRequest> {
    // A standby stores what its primary has, also a version that is older than the bucket's default.
    let default = bucket.encryption.as_ref().filter(|_| !store.is_unfenced());
    let of_bucket = || default.map(|it| request_of(&it.default));
    let of_store = || super::encrypts_by_default(store).then_some(EncryptionRequest::Managed);
    requested.cloned().or_else(of_bucket).or_else(of_store)
}

fn request_of(default: &DefaultEncryption) -> EncryptionRequest {
    match default {
        DefaultEncryption::Managed => EncryptionRequest::Managed,
        DefaultEncryption::Named(name) => EncryptionRequest::Named(name.clone()),
    }
}

/// A fresh data key for a body in this bucket, if it is to be encrypted. Keys and the future are
/// boxed, so that unencrypted writes do not carry their size.
pub(crate) async fn for_write(
    store: &Store,
    bucket: &BucketRef,
    request: Option<EncryptionRequest>,
) -> Result<Option<Box<DataKey>>, KeyAccessError> {
    let Some(request) = request else { return Ok(None) };
    let key = Box::pin(generate(store, bucket, request)).await;
    counted(store, key).map(|key| Some(Box::new(key)))
}

async fn generate(
    store: &Store,
    bucket: &BucketRef,
    request: EncryptionRequest,
) -> Result<DataKey, KeyAccessError> {
    let name = match &request {
        EncryptionRequest::Customer(key) => return Ok(DataKey::generate_for(key, store.rand())),
        EncryptionRequest::Managed => KeyName::MANAGED,
        EncryptionRequest::Named(name) => requested_name(name.as_deref())?,
    };
    let missing = || EncryptionError::KeyMissing(name.to_owned());
    let owner = owner(store, bucket)?.ok_or_else(missing)?;
    for _ in 0..ring::TRIES {
        let keys = ring::load(store)?;
        if let Some(record) = keys.named(owner, name) {
            external::open_if_new(store, record).await;
        }
        if let Some(record) = usable(store, &keys, owner, name)? {
            let secret = external::master_key(store, record, &record.current)?;
            return Ok(DataKey::generate(record.master(), &secret, store.rand()));
        }
        let name = KeyName::parse(name).expect("a built-in name");
        let record = KeyRecord::generate(owner, name, store.world().clock.wall(), store.rand());
        // A rehearsal may not change keys, but its writes need these. A standby keeps its built-in ones.
        store.check_fence(&Changed::Data)?;
        // If another write has created it first, the next round finds that one.
        let put = ring::put(store, &keys, &record);
        Box::pin(store.unfenced().propose(GroupId::SYSTEM, put)).await?;
    }
    Err(missing().into())
}

/// The managed key cannot be requested by name.
fn requested_name(name: Option<&str>) -> Result<&str, EncryptionError> {
    match name {
        Some(KeyName::MANAGED) => Err(EncryptionError::KeyMissing(KeyName::MANAGED.to_owned())),
        name => Ok(name.unwrap_or(KeyName::DEFAULT)),
    }
}

/// A key that can encrypt; `None` for a built-in one that is yet to be created.
fn usable<'k>(
    store: &Store,
    keys: &'k KeySet,
    owner: AccountId,
    name: &str,
) -> Result<Option<&'k KeyRecord>, EncryptionError> {
    match keys.named(owner, name) {
        Some(record) => check_state(store, record).map(|()| Some(record)),
        None if [KeyName::MANAGED, KeyName::DEFAULT].contains(&name) => Ok(None),
        None => Err(EncryptionError::KeyMissing(name.to_owned())),
    }
}

/// Fails if writes to a bucket would fail with this default.
pub(crate) fn check_default(
    store: &Store,
    bucket: &BucketRef,
    default: &DefaultEncryption,
) -> Result<(), KeyAccessError> {
    let DefaultEncryption::Named(name) = default else { return Ok(()) };
    let name = requested_name(name.as_deref())?;
    let owner =
        owner(store, bucket)?.ok_or_else(|| EncryptionError::KeyMissing(name.to_owned()))?;
    let keys = ring::load(store)?;
    usable(store, &keys, owner, name)?;
    Ok(())
}

fn owner(store: &Store, bucket: &BucketRef) -> Result<Option<AccountId>, MetadataError> {
    if let Some(owner) = bucket.owner() {
        return Ok(Some(owner));
    }
    Ok(query::name(&store.view(GroupId::SYSTEM), bucket.name())?.map(|row| row.owner))
}

/// A fresh data key for a part, under the master key of its upload.
pub(crate) fn for_part(
    store: &Store,
    upload_envelope: Option<&[u8]>,
    customer_key: Option<&CustomerKey>,
) -> Result<Option<Box<DataKey>>, KeyAccessError> {
    let Some(upload) = for_read(store, upload_envelope, customer_key)? else { return Ok(None) };
    if let Some(key) = customer_key {
        return Ok(Some(Box::new(DataKey::generate_for(key, store.rand()))));
    }
    let (keys, envelope) = (ring::load(store)?, upload.envelope());
    let secret = master_key(store, &keys, envelope, None)?;
    Ok(Some(Box::new(DataKey::generate(envelope.master.clone(), &secret, store.rand()))))
}

/// The data key of a row with this envelope; `None` if it has none.
pub(crate) fn for_read(
    store: &Store,
    envelope: Option<&[u8]>,
    customer_key: Option<&CustomerKey>,
) -> Result<Option<Box<DataKey>>, KeyAccessError> {
    counted(store, open(store, envelope, customer_key))
}

/// The same for a call that returns only metadata, and so also works without the key: `None` if
/// that is not available. A wrong key is still an error.
pub(crate) fn for_metadata(
    store: &Store,
    envelope: Option<&[u8]>,
    customer_key: Option<&CustomerKey>,
) -> Result<Option<Box<DataKey>>, KeyAccessError> {
    match open(store, envelope, customer_key) {
        Err(KeyAccessError::Encryption(error))
            if error.is_unavailable_key() || error == EncryptionError::CustomerKeyRequired =>
        {
            Ok(None)
        }
        other => counted(store, other),
    }
}

/// Turns stored checksums into the real ones. Without the key that hides them, they are removed.
pub(crate) fn reveal(
    key: Option<&DataKey>,
    encryption: Option<&EncryptionInfo>,
    checksums: &mut Vec<ChecksumValue>,
    kind: ChecksumKind,
    etag: &ETag,
) {
    if let Some(key) = key {
        key.toggle_checksums(checksums, kind, etag);
    } else if encryption.is_some_and(EncryptionInfo::hides_digests) {
        checksums.clear();
    }
}

fn open(
    store: &Store,
    envelope: Option<&[u8]>,
    customer_key: Option<&CustomerKey>,
) -> Result<Option<Box<DataKey>>, KeyAccessError> {
    let envelope = match (envelope, customer_key) {
        (None, None) => return Ok(None),
        (None, Some(_)) => return Err(EncryptionError::CustomerKeyNotExpected.into()),
        (Some(bytes), _) => decode(bytes)?,
    };
    let keys = ring::load(store)?;
    let secret = master_key(store, &keys, &envelope, customer_key)?;
    let key = DataKey::open(envelope, &secret);
    if key.is_wrong() {
        return Err(EncryptionError::WrongCustomerKey.into());
    }
    Ok(Some(Box::new(key)))
}

pub(super) fn decode(envelope: &[u8]) -> Result<Envelope, MetadataError> {
    Envelope::decode(envelope).ok_or(MetadataError::Row { table: "versions" })
}

fn master_key(
    store: &Store,
    keys: &KeySet,
    envelope: &Envelope,
    customer_key: Option<&CustomerKey>,
) -> Result<Zeroizing<[u8; 32]>, EncryptionError> {
    match (envelope.master.stored(), customer_key) {
        (None, Some(key)) => Ok(Zeroizing::new(*key.expose())),
        (None, None) => Err(EncryptionError::CustomerKeyRequired),
        (Some(_), Some(_)) => Err(EncryptionError::CustomerKeyNotExpected),
        (Some(stored), None) => {
            let missing = || EncryptionError::KeyMissing(stored.name.to_owned());
            let KeyVersion { record, key } = keys.version(stored.id).ok_or_else(missing)?;
            check_state(store, record)?;
            external::master_key(store, record, key)
        }
    }
}

fn check_state(store: &Store, record: &KeyRecord) -> Result<(), EncryptionError> {
    // The sites of a pair share their keys, so a version stays unreadable when it is copied to the other.
    if store.is_unfenced() {
        return Ok(());
    }
    let name = || record.name.to_string();
    match record.state {
        KeyState::Enabled => external::check(store, record),
        KeyState::Disabled => Err(EncryptionError::KeyDisabled(name())),
        KeyState::PendingDeletion { .. } => Err(EncryptionError::KeyPendingDeletion(name())),
    }
}

fn counted<T>(store: &Store, result: Result<T, KeyAccessError>) -> Result<T, KeyAccessError> {
    if let Err(KeyAccessError::Encryption(error)) = &result {
        if error.is_unavailable_key() {
            store.keyring().unavailable_keys.fetch_add(1, Ordering::Relaxed);
        } else if *error == EncryptionError::WrongCustomerKey {
            store.keyring().wrong_customer_keys.fetch_add(1, Ordering::Relaxed);
        }
    }
    result
}
