//! A store key that is kept off the drives: its file, and the copies that drives still have.
//!
//! Losing the key loses all secrets. So a copy is removed only if the server can see a lasting one
//! elsewhere, and an alert names every key file that stays. Everything here blocks.

use std::fs::{self, File, OpenOptions};
use std::io::{self, ErrorKind, Write};
use std::os::unix::fs::{MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

use coffer_storage_engine::drive::OsFileSystem;
use coffer_storage_engine::drive::layout::DrivePaths;
use coffer_storage_engine::format::store_key::StoreKey;
use coffer_storage_engine::ports::FileSystem;
use zeroize::Zeroizing;

use crate::config::{Settings, key_of_file};
use coffer_cli_common::credentials_file;
use coffer_cli_common::text_file::read_bytes;

/// How the names of key files on a drive begin: the current key, replaced ones, and unfinished writes.
const PREFIX: &str = "store.key";

/// Flushes a key file and its name. `cp` and editors do not, so a power cut could bring back an
/// earlier key, or leave an empty file.
pub fn flush(file: &Path) -> io::Result<()> {
    if !file.is_file() {
        return Ok(());
    }
    let link = std::path::absolute(file)?;
    let target = file.canonicalize()?;
    // Mounted secrets may not support flushing, and their directory may be unreadable.
    let impossible = [
        ErrorKind::InvalidInput,
        ErrorKind::Unsupported,
        ErrorKind::ReadOnlyFilesystem,
        ErrorKind::PermissionDenied,
    ];
    for path in [Some(file), target.parent(), link.parent()].into_iter().flatten() {
        if let Err(error) = File::open(path).and_then(|opened| opened.sync_all())
            && !impossible.contains(&error.kind())
        {
            return Err(error);
        }
    }
    Ok(())
}

/// Makes sure that `file` holds `key`, durably. An existing file is never changed: another key in it is
/// the error `AlreadyExists`.
pub fn save(file: &Path, key: &StoreKey) -> io::Result<()> {
    match OpenOptions::new().write(true).create_new(true).mode(0o600).open(file) {
        Ok(mut new) => {
            let text = hex_simd::encode_to_string(key.as_bytes(), hex_simd::AsciiCase::Lower);
            if let Err(error) = new.write_all(Zeroizing::new(text).as_bytes()) {
                // Otherwise the next attempt would take it for another key.
                let _ = fs::remove_file(file);
                return Err(error);
            }
        }
        Err(_) if file.is_file() && holds(file, key)? => {}
        Err(error) => return Err(error),
    }
    flush(file)
}

fn holds(file: &Path, key: &StoreKey) -> io::Result<bool> {
    Ok(key_of_file(&read_bytes(file)?).is_ok_and(|found| StoreKey::new(found) == *key))
}

/// Whether a file is in one of these directories or in any other drive, which may be out of service;
/// or is a drive's key file under another name, as a bind mount makes it.
pub fn is_on_a_drive(file: &Path, drives: &[PathBuf]) -> bool {
    let inode = |path: &Path| fs::metadata(path).ok().map(|it| (it.dev(), it.ino()));
    let is_among = |path: &Path, others: &[PathBuf]| {
        inode(path).is_some_and(|own| others.iter().any(|other| inode(other) == Some(own)))
    };
    let target = file.canonicalize().unwrap_or_else(|_| OsFileSystem.absolute(file));
    let is_drive = |path: &Path| DrivePaths::new(path).id().exists() || is_among(path, drives);
    target.ancestors().any(is_drive) || drives.iter().any(|drive| is_among(file, &key_files(drive)))
}

/// Links are left out: they hold no key, and the settings may lead through one.
fn key_files(drive: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(drive).into_iter().flatten().flatten();
    entries
        .filter(|entry| entry.file_name().to_string_lossy().starts_with(PREFIX))
        .filter(|entry| entry.file_type().is_ok_and(|kind| kind.is_file()))
        .map(|entry| entry.path())
        .collect()
}

/// Whether the store key is configured or wrapped, so that the drives should hold no secret.
pub(super) fn is_external(settings: &Settings) -> bool {
    let service = settings.key_service.as_ref();
    settings.store_key.is_some() || service.is_some_and(|service| service.store_key.is_some())
}

/// Where a start gets the store key.
#[derive(Clone, Debug)]
pub enum Source {
    /// The environment.
    Variable,
    /// `store_key_file`, in plaintext.
    File(PathBuf),
    /// The key service, which has decrypted the wrapped key on the drives.
    KeyService,
}

impl Source {
    /// For settings with an external store key.
    pub fn of(settings: &Settings) -> Self {
        match settings.store_key {
            Some(_) => settings.store_key_file.clone().map_or(Self::Variable, Self::File),
            None => Self::KeyService,
        }
    }

    /// Whether it is a copy of its own. A variable, a pipe or one of systemd's `credentials` only
    /// passes the key on, possibly from a drive.
    fn is_lasting(&self, drives: &[PathBuf], credentials: Option<&Path>) -> bool {
        match self {
            Self::Variable => false,
            Self::File(file) => {
                file.is_file()
                    && credentials.is_none_or(|directory| !file.starts_with(directory))
                    && !is_on_a_drive(file, drives)
            }
            Self::KeyService => true,
        }
    }
}

/// Removes the copies of `key` from the drives, if its source is a lasting one.
pub fn remove_copies(key: &StoreKey, source: &Source, drives: &[PathBuf]) {
    let credentials = std::env::var_os("CREDENTIALS_DIRECTORY").map(PathBuf::from);
    if !source.is_lasting(drives, credentials.as_deref()) {
        return;
    }
    for copy in drives.iter().flat_map(|drive| key_files(drive)) {
        let path = copy.display();
        let remove = || {
            if let Source::File(file) = source {
                flush(file)?;
            }
            OsFileSystem.erase_file(&copy)
        };
        match holds(&copy, key).and_then(|is_same| is_same.then(remove).transpose()) {
            Ok(Some(())) => tracing::info!(
                file = %path,
                "removed a copy of the store key from a drive: keep the configured key safe"
            ),
            Ok(None) => {}
            Err(error) => tracing::warn!(
                file = %path,
                %error,
                "a store key could not be removed from a drive: move it elsewhere"
            ),
        }
    }
}

/// The files on the drives that hold a key in plaintext, although the store key is external.
#[derive(Clone, Debug)]
pub struct ExposedKeys {
    /// `store_key_file`, if that is one of them.
    configured: Option<PathBuf>,
    found: Arc<Mutex<Vec<PathBuf>>>,
    has_root_key: Arc<AtomicBool>,
}

impl ExposedKeys {
    /// `None` if the store key belongs on the drives.
    pub fn of(settings: &Settings) -> Option<Self> {
        let configured = match Source::of(settings) {
            Source::File(file) if is_on_a_drive(&file, &settings.drives) => Some(file),
            _ => None,
        };
        is_external(settings).then(|| Self {
            configured,
            found: Arc::default(),
            has_root_key: Arc::default(),
        })
    }

    pub(super) fn search(&self, drives: &[PathBuf]) {
        let mut files: Vec<_> = drives.iter().flat_map(|drive| key_files(drive)).collect();
        files.extend(self.configured.clone());
        files.sort();
        files.dedup();
        *self.found.lock().unwrap_or_else(PoisonError::into_inner) = files;
        let has_root_key = drives.iter().any(|drive| credentials_file::path(drive).exists());
        self.has_root_key.store(has_root_key, Ordering::Relaxed);
    }

    /// Whether the last search found a `credentials` file.
    pub fn has_root_key(&self) -> bool {
        self.has_root_key.load(Ordering::Relaxed)
    }

    /// The store keys that the last search found. It does not touch the drives.
    pub fn files(&self) -> Vec<PathBuf> {
        self.found.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }
}

#[cfg(test)]
mod tests {
    use std::io::Read;
    use std::os::unix::fs::symlink;

    use super::*;

    fn key(byte: u8) -> StoreKey {
        StoreKey::new(Zeroizing::new([byte; 32]))
    }

    /// Two drives with key 1.
    fn drives(root: &Path) -> [PathBuf; 2] {
        ["a", "b"].map(|name| {
            let drive = root.join(name);
            fs::create_dir(&drive).expect("created");
            fs::write(drive.join(PREFIX), key(1).encode()).expect("written");
            drive
        })
    }

    #[test]
    fn only_copies_of_the_configured_key_are_removed() {
        let root = tempfile::tempdir().expect("a directory");
        let (drives, file) = (drives(root.path()), root.path().join("key"));
        let (earlier, linked) = (drives[0].join("store.key.0123"), root.path().join("linked"));
        save(&file, &key(1)).expect("saved");
        fs::write(&earlier, key(2).encode()).expect("written");
        fs::write(drives[0].join("store.key.tmp"), key(1).encode()).expect("written");
        fs::hard_link(drives[1].join(PREFIX), &linked).expect("linked");
        let mut open = File::open(drives[0].join(PREFIX)).expect("opened");
        remove_copies(&key(1), &Source::File(file), &drives);
        let mut left = Vec::new();
        open.read_to_end(&mut left).expect("read");
        assert!(left.iter().all(|byte| *byte == 0), "it was not overwritten");
        assert_eq!(drives.map(|drive| key_files(&drive)).concat(), [earlier]);
        assert!(holds(&linked, &key(1)).expect("read"), "another name of it was overwritten");
    }

    #[test]
    fn nothing_is_removed_if_the_configured_key_may_depend_on_a_drive() {
        let root = tempfile::tempdir().expect("a directory");
        let drives = drives(root.path());
        let (own, inside) = (drives[0].join(PREFIX), drives[1].join("key"));
        let (soft, hard) = (root.path().join("soft"), root.path().join("hard"));
        symlink(&own, &soft).expect("linked");
        fs::hard_link(&own, &hard).expect("linked");
        save(&inside, &key(1)).expect("saved");
        let offline = root.path().join("offline");
        fs::create_dir(&offline).expect("created");
        fs::write(DrivePaths::new(&offline).id(), "").expect("written");
        save(&offline.join(PREFIX), &key(1)).expect("saved");
        let not_a_file = PathBuf::from("/dev/null");
        let files = [own, inside, soft, hard, offline.join(PREFIX), not_a_file];
        for source in files.map(Source::File).into_iter().chain([Source::Variable]) {
            remove_copies(&key(1), &source, &drives);
            assert!(drives.iter().all(|drive| drive.join(PREFIX).exists()), "{source:?}");
        }
    }

    #[test]
    fn a_systemd_credential_is_no_lasting_copy() {
        let root = tempfile::tempdir().expect("a directory");
        let file = root.path().join("key");
        save(&file, &key(1)).expect("saved");
        let source = Source::File(file);
        assert!(!source.is_lasting(&[], Some(root.path())));
        assert!(source.is_lasting(&[], Some(Path::new("/run/credentials/coffer.service"))));
    }

    #[test]
    fn saving_never_replaces_another_key() {
        let root = tempfile::tempdir().expect("a directory");
        let file = root.path().join("key");
        save(&file, &key(1)).expect("saved");
        assert_eq!(fs::metadata(&file).expect("there").mode() & 0o777, 0o600);
        assert_eq!(save(&file, &key(2)).expect_err("rejected").kind(), ErrorKind::AlreadyExists);
        save(&file, &key(1)).expect("it still has the first");
    }
}
