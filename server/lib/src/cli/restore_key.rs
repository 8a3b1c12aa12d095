//! Finds the store key for a whole restore, and decides where the restored store keeps it. Without
//! the key, it names the backups that can be restored instead.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use coffer_control_plane::LaterCredentials;
use coffer_environment::config::Settings;
use coffer_environment::failure::Failure;
use coffer_environment::host::store_key_file;
use coffer_environment::units::utc;
use coffer_storage_engine::backup::{
    Backup, BackupError, Description, Repository, SealedKey, Which,
};
use coffer_storage_engine::format::store_key::StoreKey;
use zeroize::Zeroizing;

use crate::backup::failure;
use crate::backup::passphrase::Readings;
use crate::key_service::KeyServiceClient;

/// What a restore was told about the store key.
pub struct KeyOptions {
    /// The file with the passphrase that encrypts the store key in the backup.
    pub passphrase_file: Option<PathBuf>,
    /// Whether the command names a file with the store key.
    pub has_store_key_file: bool,
    /// The file that keeps the store key, so that the drives do not.
    pub external_key_file: Option<PathBuf>,
    /// Restore even if the store key is missing or wrong.
    pub without_store_key: bool,
}

/// The key of a restored store.
pub(super) struct RestoreKey {
    /// The key, if it opens the secrets of the backup.
    pub(super) opening: Option<StoreKey>,
    /// Whether it is an earlier key than the one that was given.
    pub(super) is_earlier: bool,
    pub(super) place: KeyPlace,
    /// The keys that were given or found, which may open later backups too.
    known: Vec<StoreKey>,
    passphrase: Option<Readings>,
}

/// What the backups after the restored one say about credentials.
#[derive(Default)]
pub(super) struct LaterBackups {
    /// Those of the newest that can be opened and read.
    pub(super) credentials: Option<LaterCredentials>,
    /// A line for each that is newer still, with the reason why it says nothing.
    pub(super) unchecked: Vec<String>,
}

impl RestoreKey {
    /// Reads the backups after `backup`, from the newest back to the first that can be read.
    pub(super) async fn later_backups(
        &mut self,
        repository: &Repository,
        backup: &Backup,
    ) -> Result<LaterBackups, BackupError> {
        let (all, mut later) = (repository.list().await?, LaterBackups::default());
        let mut tried = Vec::new();
        for (number, description) in all.into_iter().filter(|it| it.0 > backup.number) {
            let read = match description.and_then(|it| self.key_of(it, &mut tried)) {
                Ok(key) => {
                    let found = repository.find(Which::Number(number)).await?;
                    LaterCredentials::read(&found, &key).await
                }
                Err(error) => Err(error),
            };
            match read {
                Ok(credentials) => {
                    later.credentials = Some(credentials);
                    break;
                }
                Err(error @ BackupError::Target(_)) => return Err(error),
                // That may be why an older backup is restored, so it does not stop the restore.
                Err(error) => later.unchecked.push(format!("backup {number}: {error}")),
            }
        }
        Ok(later)
    }

    /// The store key of another backup. The passphrase is `tried` once on each sealed key.
    fn key_of(
        &mut self,
        other: Description,
        tried: &mut Vec<SealedKey>,
    ) -> Result<StoreKey, BackupError> {
        let Description { key_id, sealed_key, .. } = other;
        if self.known.iter().all(|key| key.id() != key_id)
            && let Some((passphrase, sealed)) = self.passphrase.as_ref().zip(sealed_key)
            && !tried.contains(&sealed)
        {
            self.known.extend(passphrase.open(&sealed));
            tried.push(sealed);
        }
        self.known.iter().find(|key| key.id() == key_id).cloned().ok_or_else(|| {
            BackupError::Store(format!(
                "it has another store key, with the ID {key_id}: to check it, restore again with \
                 that key or its passphrase"
            ))
        })
    }
}

/// Where a restore puts the key.
#[derive(PartialEq, Eq)]
pub(super) enum KeyPlace {
    Drives,
    File(PathBuf),
    /// On the drives, wrapped by the key service.
    Wrapped,
    /// Nowhere: the settings have it, or there is none and the store generates one.
    Unchanged,
}

/// A backup in the target whose manifest can be read.
struct Candidate {
    number: u64,
    description: Description,
}

impl Candidate {
    /// The newest first.
    async fn all(repository: &Repository) -> Result<Vec<Self>, BackupError> {
        let readable = |(number, read): (u64, Result<Description, BackupError>)| {
            Some(Self { number, description: read.ok()? })
        };
        Ok(repository.list().await?.into_iter().filter_map(readable).collect())
    }

    fn name(&self) -> String {
        format!("Backup {} of {}", self.number, utc(self.description.summary.time))
    }
}

impl KeyOptions {
    /// Puts the key for `backup` into `settings`, and into the external key file if there is one.
    pub(super) async fn prepare(
        &self,
        repository: &Repository,
        backup: &Backup,
        drives: &[PathBuf],
        settings: &mut Settings,
        key_service: Option<&KeyServiceClient>,
    ) -> Result<RestoreKey, Failure> {
        let wrapper = key_service.filter(|it| it.store_key_name().is_some());
        if let Some(wrapper) = wrapper {
            unwrap_configured(wrapper, settings).await?;
        }
        let configured = settings.store_key.clone().map(StoreKey::new);
        let passphrase = self.passphrase_file.as_deref().map(Readings::of).transpose()?;
        let given = match &passphrase {
            Some(passphrase) => open(passphrase, repository, backup, configured.as_ref()).await?,
            None => configured.clone(),
        };
        let found = match &given {
            Some(given) => backup.key_from(given).await.map_err(failure)?,
            None => None,
        };
        let opens = found.is_some();
        if !opens && !self.without_store_key {
            return Err(self.ask_for_key(
                backup,
                given.as_ref(),
                &Candidate::all(repository).await.map_err(failure)?,
            ));
        }
        let is_earlier = opens && found != given;
        let known: Vec<_> = [&found, &given, &configured].into_iter().flatten().cloned().collect();
        let Some(key) = found.clone().or(given) else {
            return Ok(RestoreKey {
                opening: None,
                is_earlier,
                place: KeyPlace::Unchanged,
                known,
                passphrase,
            });
        };
        let is_configured = configured.as_ref() == Some(&key);
        let place = if let Some(file) = &self.external_key_file {
            // It may be a pipe, which cannot be read again.
            let has_key = is_configured
                && settings.wrapped_store_key.is_none()
                && settings.store_key_file.as_ref() == Some(file);
            save_key(file, drives, (!has_key).then_some(&key))?;
            KeyPlace::File(file.clone())
        } else if wrapper.is_some() {
            KeyPlace::Wrapped
        } else if self.has_store_key_file || (self.passphrase_file.is_some() && !is_configured) {
            KeyPlace::Drives
        } else if is_configured {
            // A key that the settings name stays off the drives, as it does for a server.
            KeyPlace::Unchanged
        } else {
            return Err(Failure::usage(
                "this backup was made before the store key was rotated: configure the earlier \
                 key, or pass the current one with --store-key-file, which writes the earlier key \
                 to the drives or to a new --external-key-file. Nothing was changed",
            ));
        };
        settings.store_key = Some(Zeroizing::new(*key.as_bytes()));
        Ok(RestoreKey { opening: found, is_earlier, place, known, passphrase })
    }

    fn ask_for_key(&self, backup: &Backup, given: Option<&StoreKey>, all: &[Candidate]) -> Failure {
        let has_passphrase = self.passphrase_file.is_some();
        let what = match given {
            _ if has_passphrase => "the passphrase does not open the store key of this backup",
            Some(_) => "this is not the store key of the backup",
            None => "the store key is required",
        };
        let or = if backup.has_key() && !has_passphrase {
            ", or the backup's passphrase with --passphrase-file"
        } else {
            ""
        };
        let (id, others) = (backup.key_id(), other_backups(backup, given, all).concat());
        Failure::usage(format!(
            "{what}: pass your copy of store.key with --store-key-file{or}. Its ID is {id}. \
             {others}As a last resort, --without-store-key restores everything except users, access \
             keys, share links, targets and the upstream settings of repositories, and leaves \
             objects encrypted with SSE-S3 or SSE-KMS unreadable. Nothing was changed"
        ))
    }
}

/// Makes sure that the service can wrap the restored key, and decrypts a wrapped one in the settings.
async fn unwrap_configured(
    wrapper: &KeyServiceClient,
    settings: &mut Settings,
) -> Result<(), Failure> {
    wrapper.check_store_key().await.map_err(|error| {
        Failure::failed(format!(
            "{error}. To restore without the service, unset key_service.store_key, and pass your \
             recovery copy with --store-key-file. Nothing was changed"
        ))
    })?;
    if settings.wrapped_store_key.is_some() {
        let key = wrapper.unwrap_store_key(settings, &[]).await;
        settings.store_key = key.map_err(|error| Failure::failed(error.to_string()))?;
    }
    Ok(())
}

/// Checks the external key file, and writes the key that it lacks, if any.
fn save_key(file: &Path, drives: &[PathBuf], key: Option<&StoreKey>) -> Result<(), Failure> {
    let name = file.display();
    if store_key_file::is_on_a_drive(file, drives) {
        return Err(Failure::usage(format!(
            "{name} is on a drive: name a file elsewhere with --external-key-file. Nothing was \
             changed"
        )));
    }
    let Some(key) = key else { return Ok(()) };
    store_key_file::save(file, key).map_err(|error| match error.kind() {
        ErrorKind::AlreadyExists => Failure::usage(format!(
            "{name} exists, but this backup needs another store key, with the ID {}: name a \
             new file with --external-key-file, and pass the key that you have with \
             --store-key-file or --passphrase-file. Nothing was changed",
            key.id()
        )),
        _ => Failure::failed(format!("cannot write the store key to {name}: {error}")),
    })
}

/// The key that a passphrase opens: that of `backup`, or else of the newest other backup. A later key
/// leads to the one of `backup`, and an earlier key to the advice to restore an earlier backup.
async fn open(
    passphrase: &Readings,
    repository: &Repository,
    backup: &Backup,
    configured: Option<&StoreKey>,
) -> Result<Option<StoreKey>, Failure> {
    let own = backup.sealed_key();
    let known = match &own {
        Some(sealed) => passphrase.open(sealed),
        None => configured.filter(|key| backup.opens_with(key)).cloned(),
    };
    if known.is_some() {
        return Ok(known);
    }
    let all = Candidate::all(repository).await.map_err(failure)?.into_iter();
    let mut others: Vec<_> = all.filter_map(|other| other.description.sealed_key).collect();
    // Each attempt is slow, and most backups have the sealed key of the one before.
    others.dedup();
    others.retain(|sealed| Some(sealed) != own.as_ref());
    match others.iter().find_map(|sealed| passphrase.open(sealed)) {
        None if own.is_some() => Err(failure(BackupError::Passphrase)),
        opened => Ok(opened.or_else(|| configured.cloned())),
    }
}

/// Sentences about the backups that can be restored without the key of `backup`.
fn other_backups(backup: &Backup, given: Option<&StoreKey>, all: &[Candidate]) -> Vec<String> {
    let mut others = all.iter().filter(|other| other.description.key_id != backup.key_id());
    let opened = given.and_then(|key| others.clone().find(|it| it.description.key_id == key.id()));
    if let Some(other) = opened {
        return vec![format!(
            "{} has another store key, and opens with what you gave: restore it with --number {}. ",
            other.name(),
            other.number
        )];
    }
    let with_key = others.clone().find(|other| other.description.sealed_key.is_some());
    let with_key = with_key.map(|other| {
        format!(
            "{} includes its own key: restore it with --number {} and its --passphrase-file. ",
            other.name(),
            other.number
        )
    });
    let earlier = others.find(|other| other.number < backup.number).map(|other| {
        format!(
            "{} needs an earlier key, with the ID {}: if you have that, add --number {}. ",
            other.name(),
            other.description.key_id,
            other.number
        )
    });
    with_key.into_iter().chain(earlier).collect()
}
