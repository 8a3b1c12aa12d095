//! Stored keys in memory, and their form in documents.
//!
//! Bytes of a document, before the store key seals them: a version byte (2), then [`KeyRecord`]
//! and its list of [`ExternalSecret`]s (postcard). Version 1 lacks that list.
//! The order of fields is part of the format.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64};

use arc_swap::ArcSwap;
use coffer_types::{AccountId, Rand, Timestamp};
use serde::{Deserialize, Serialize};
use zeroize::{Zeroize, Zeroizing};

use super::external::ExternalSecret;
use crate::model::{KeyName, KeyState, Master, MasterId};

const VERSION: u8 = 2;

/// One version of a stored key.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct MasterKey {
    pub(crate) id: MasterId,
    pub(crate) secret: [u8; 32],
}

impl MasterKey {
    pub(crate) fn generate(rand: &dyn Rand) -> Self {
        let mut key = Self { id: MasterId::default(), secret: [0; 32] };
        rand.fill(&mut key.id);
        rand.fill(&mut key.secret);
        key
    }
}

impl Drop for MasterKey {
    fn drop(&mut self) {
        self.secret.zeroize();
    }
}

/// A stored key.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct KeyRecord {
    pub(crate) owner: AccountId,
    pub(crate) name: KeyName,
    pub(crate) state: KeyState,
    pub(crate) created: Timestamp,
    pub(crate) rotated: Option<Timestamp>,
    /// The version for new bodies.
    pub(crate) current: MasterKey,
    /// Versions that only decrypt: rotated out, or imported with a backup.
    pub(crate) retired: Vec<MasterKey>,
    /// What its versions need from a key service. A restore or a standby may add further ones.
    #[serde(skip)]
    pub(crate) external: Vec<ExternalSecret>,
}

impl KeyRecord {
    /// A new, enabled key.
    pub(crate) fn generate(
        owner: AccountId,
        name: KeyName,
        now: Timestamp,
        rand: &dyn Rand,
    ) -> Self {
        let (state, current) = (KeyState::Enabled, MasterKey::generate(rand));
        let (retired, external) = (Vec::new(), Vec::new());
        Self { owner, name, state, created: now, rotated: None, current, retired, external }
    }

    /// The external secret that a version needs, if any.
    pub(crate) fn external_of(&self, version: MasterId) -> Option<&ExternalSecret> {
        self.external.iter().find(|secret| secret.masters.contains(&version))
    }

    /// Makes a version depend on an external secret.
    pub(crate) fn bind(&mut self, version: MasterId, secret: &ExternalSecret) {
        match self.external.iter_mut().find(|own| own.id == secret.id) {
            Some(own) => own.masters.push(version),
            None => self.external.push(ExternalSecret { masters: vec![version], ..secret.clone() }),
        }
    }

    /// Adds a version for new bodies, which needs the same external secret as the one before.
    pub(crate) fn rotate(&mut self, now: Timestamp, rand: &dyn Rand) {
        let next = MasterKey::generate(rand);
        if let Some(secret) = self.external_of(self.current.id).cloned() {
            self.bind(next.id, &secret);
        }
        self.retired.push(std::mem::replace(&mut self.current, next));
        self.rotated = Some(now);
    }

    /// Adds a version of another record as a retired one.
    pub(crate) fn adopt(&mut self, from: &Self, version: &MasterKey) {
        self.retired.push(version.clone());
        if let Some(secret) = from.external_of(version.id) {
            self.bind(version.id, secret);
        }
    }

    pub(crate) fn versions(&self) -> impl Iterator<Item = &MasterKey> {
        std::iter::once(&self.current).chain(&self.retired)
    }

    /// How envelopes refer to its current version.
    pub(crate) fn master(&self) -> Master {
        let id = self.current.id;
        if self.name.is_managed() {
            Master::Managed { id }
        } else {
            Master::Named { id, name: self.name.clone() }
        }
    }

    pub(crate) fn encode(&self) -> Zeroizing<Vec<u8>> {
        // Large enough never to grow, which would leave secrets in freed memory.
        let external = crate::encoding::append(&self.external, Vec::new());
        let external = external.expect("postcard encodes text and numbers");
        let mut bytes =
            Vec::with_capacity(256 + size_of_val(self.retired.as_slice()) + external.len());
        bytes.push(VERSION);
        let mut bytes = crate::encoding::append(self, bytes).expect("postcard encodes a key");
        bytes.extend_from_slice(&external);
        Zeroizing::new(bytes)
    }

    /// `None` if the bytes are damaged, or of a newer version.
    pub(crate) fn decode(bytes: &[u8]) -> Option<Self> {
        let (version, bytes) = bytes.split_first()?;
        let (mut record, mut rest) = postcard::take_from_bytes::<Self>(bytes).ok()?;
        match *version {
            1 => {}
            VERSION => (record.external, rest) = postcard::take_from_bytes(rest).ok()?,
            _ => return None,
        }
        rest.is_empty().then_some(record)
    }
}

/// All keys of a store at one revision.
#[derive(Default)]
pub(crate) struct KeySet {
    /// The revision of the document that every change of a key rewrites; 0 before the first.
    pub(crate) revision: u64,
    by_owner: BTreeMap<AccountId, BTreeMap<String, Arc<KeyRecord>>>,
    by_id: BTreeMap<MasterId, Arc<KeyRecord>>,
    external: Vec<Arc<KeyRecord>>,
}

/// One version of a key, with the key.
pub(crate) struct KeyVersion<'a> {
    pub(crate) record: &'a KeyRecord,
    pub(crate) key: &'a MasterKey,
}

impl KeySet {
    pub(crate) fn new(revision: u64, records: impl IntoIterator<Item = KeyRecord>) -> Self {
        let mut set = Self { revision, ..Self::default() };
        for record in records.into_iter().map(Arc::new) {
            set.by_id.extend(record.versions().map(|key| (key.id, Arc::clone(&record))));
            set.external.extend((!record.external.is_empty()).then(|| Arc::clone(&record)));
            set.by_owner.entry(record.owner).or_default().insert(record.name.to_string(), record);
        }
        set
    }

    pub(crate) fn named(&self, owner: AccountId, name: &str) -> Option<&KeyRecord> {
        self.by_owner.get(&owner)?.get(name).map(Arc::as_ref)
    }

    /// The keys of an account, by name.
    pub(crate) fn of_owner(&self, owner: AccountId) -> impl Iterator<Item = &KeyRecord> {
        self.by_owner.get(&owner).into_iter().flat_map(BTreeMap::values).map(Arc::as_ref)
    }

    /// The keys of all accounts that depend on a key service.
    pub(crate) fn external(&self) -> impl Iterator<Item = &KeyRecord> {
        self.external.iter().map(Arc::as_ref)
    }

    pub(crate) fn version(&self, id: MasterId) -> Option<KeyVersion<'_>> {
        let record = self.by_id.get(&id)?;
        Some(KeyVersion { record, key: record.versions().find(|key| key.id == id)? })
    }
}

/// The keys, and the position of group 0 at which they were last found to be current.
#[derive(Default)]
pub(crate) struct CachedKeys {
    pub(crate) position: u64,
    pub(crate) keys: Arc<KeySet>,
}

/// What a running store keeps in memory for the encryption of objects.
#[derive(Default)]
pub(crate) struct Keyring {
    pub(crate) cached: ArcSwap<CachedKeys>,
    /// Whether writes are encrypted if neither they nor their bucket ask for it.
    pub(crate) encrypts_by_default: AtomicBool,
    pub(crate) encrypted_bytes: AtomicU64,
    pub(crate) decrypted_bytes: AtomicU64,
    pub(crate) unavailable_keys: AtomicU64,
    pub(crate) wrong_customer_keys: AtomicU64,
    pub(crate) failed_frames: AtomicU64,
}
