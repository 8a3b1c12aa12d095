//! A store key that is kept off the drives: its file, and the copies that drives still have.
//!
//! Losing the key loses all secrets, so a copy is removed only if it is the configured key, and the
//! configured file is durable and does not depend on a drive. Everything here blocks.

use std::fs::{self, File, OpenOptions};
use std::io::{self, ErrorKind, Read, Write};
use std::os::unix::fs::{MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

use coffer_storage_engine::drive::OsFileSystem;
use coffer_storage_engine::drive::layout::DrivePaths;
use coffer_storage_engine::format::store_key::StoreKey;
use coffer_storage_engine::ports::FileSystem;
use zeroize::Zeroizing;

use crate::config::key_of_file;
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

/// Removes the copies of the configured `key`, which comes from `file` or else from the environment,
/// and logs what was removed and what is left.
pub fn remove_copies(key: &StoreKey, file: Option<&Path>, drives: &[PathBuf]) {
    if let Some(file) = file.filter(|file| is_on_a_drive(file, drives)) {
        let file = file.display();
        return tracing::warn!(
            %file,
            "store_key_file is on a drive, so a stolen drive can be decrypted: move it elsewhere"
        );
    }
    let credentials = std::env::var_os("CREDENTIALS_DIRECTORY").map(PathBuf::from);
    let may_be_last = file.is_some_and(|file| is_transient(file, credentials.as_deref()));
    for copy in drives.iter().flat_map(|drive| key_files(drive)) {
        let path = copy.display();
        if may_be_last {
            tracing::warn!(
                file = %path,
                "a drive has a store key, which stays because store_key_file may be fed from it: \
                 make sure that you have the key elsewhere, then delete this file"
            );
            continue;
        }
        let remove = || file.map_or(Ok(()), flush).and_then(|()| erase(&copy));
        match holds(&copy, key).and_then(|is_same| is_same.then(remove).transpose()) {
            Ok(Some(())) => tracing::info!(
                file = %path,
                "removed a copy of the store key from a drive: keep the configured key safe"
            ),
            Ok(None) => tracing::warn!(
                file = %path,
                "a drive has another store key, which may reveal its secrets: move it elsewhere"
            ),
            Err(error) => tracing::warn!(
                file = %path,
                %error,
                "a store key could not be removed from a drive: move it elsewhere"
            ),
        }
    }
}

/// Whether a file is a pipe or one of systemd's credentials, which do not show where the key is kept.
fn is_transient(file: &Path, credentials: Option<&Path>) -> bool {
    !file.is_file() || credentials.is_some_and(|directory| file.starts_with(directory))
}

/// Deletes a file, and overwrites its bytes unless it has another name. The name goes first, so that
/// a crash leaves no damaged key file.
fn erase(path: &Path) -> io::Result<()> {
    let writable = OpenOptions::new().write(true).open(path);
    fs::remove_file(path)?;
    path.parent().map_or(Ok(()), |drive| File::open(drive)?.sync_all())?;
    // Best effort: a full or copy-on-write file system keeps the old blocks anyway.
    if let Ok(mut file) = writable
        && let Ok(metadata) = file.metadata()
        && metadata.nlink() == 0
    {
        let mut zeros = io::repeat(0).take(metadata.len());
        let _ = io::copy(&mut zeros, &mut file).and_then(|_| file.sync_data());
    }
    Ok(())
}

#[cfg(test)]
mod tests {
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
        remove_copies(&key(1), Some(&file), &drives);
        assert_eq!(drives.map(|drive| key_files(&drive)).concat(), [earlier]);
        assert!(holds(&linked, &key(1)).expect("read"), "another name of it was overwritten");
    }

    #[test]
    fn nothing_is_removed_if_the_configured_file_depends_on_a_drive() {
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
        for file in [own, inside, soft, hard, offline.join(PREFIX), not_a_file] {
            remove_copies(&key(1), Some(&file), &drives);
            assert!(drives.iter().all(|drive| drive.join(PREFIX).exists()), "{}", file.display());
        }
    }

    #[test]
    fn a_systemd_credential_is_no_lasting_copy() {
        let root = tempfile::tempdir().expect("a directory");
        let file = root.path().join("key");
        save(&file, &key(1)).expect("saved");
        assert!(is_transient(&file, Some(root.path())));
        assert!(!is_transient(&file, Some(Path::new("/run/credentials/coffer.service"))));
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
