//! The store key in a target, under a passphrase. It is saved once, and opens all backups that this
//! key has sealed; the passphrase is kept nowhere.
//!
//! The file is a version byte (1), a salt of 16 bytes, and the key as a sealed value
//! ([`crate::encryption`]). What seals it is Argon2id of the passphrase, with 32 MiB and 6 passes.

use argon2::{Algorithm, Argon2, Params, Version};
use zeroize::Zeroizing;

use super::repository::KEYS;
use super::{Backup, BackupError, Repository};
use crate::encryption::Sealer;
use crate::format::store_key::StoreKey;
use crate::store::Store;

const VERSION: u8 = 1;
const SALT: usize = 16;

pub(super) async fn save(
    repository: &Repository,
    store: &Store,
    passphrase: &str,
) -> Result<(), BackupError> {
    let (key, mut salt) = (store.key(), [0; SALT]);
    store.rand().fill(&mut salt);
    let sealed = sealer(passphrase, &salt).seal(&key.id().0, key.as_bytes(), store.rand());
    let file = [&[VERSION], &salt[..], &sealed].concat();
    Ok(repository.target.put(&format!("{KEYS}/{}", name(key.id().0)), file.into()).await?)
}

impl Backup {
    /// Whether its store key is in the target, under a passphrase.
    pub async fn has_key(&self) -> Result<bool, BackupError> {
        Ok(self.key_file().await?.is_some())
    }

    /// That key.
    pub async fn key(&self, passphrase: &str) -> Result<StoreKey, BackupError> {
        let (name, len) = self.key_file().await?.ok_or(BackupError::Passphrase)?;
        let file = self.repository.unverified(&format!("{KEYS}/{name}"), 0..len).await?;
        let open = || {
            let (salt, sealed) = file.strip_prefix(&[VERSION])?.split_first_chunk()?;
            let key = sealer(passphrase, salt).open(&self.manifest.key, sealed).ok()?;
            Some(StoreKey::new(Zeroizing::new(key.as_slice().try_into().ok()?)))
        };
        open().ok_or(BackupError::Passphrase)
    }

    async fn key_file(&self) -> Result<Option<(String, u64)>, BackupError> {
        let files = self.repository.target.list(KEYS).await?;
        Ok(files.into_iter().find(|(found, _)| *found == name(self.manifest.key)))
    }
}

fn name(id: [u8; 8]) -> String {
    format!("{:016x}", u64::from_be_bytes(id))
}

fn sealer(passphrase: &str, salt: &[u8; SALT]) -> Sealer {
    let params = Params::new(32 << 10, 6, 1, None).expect("within the bounds of Argon2");
    let mut key = Zeroizing::new([0; 32]);
    Argon2::new(Algorithm::Argon2id, Version::V0x13, params)
        .hash_password_into(passphrase.as_bytes(), salt, &mut *key)
        .expect("a passphrase has less than 4 GiB");
    Sealer::new(&key)
}
