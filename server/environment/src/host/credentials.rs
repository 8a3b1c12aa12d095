//! The file with the root account's access key.
//!
//! The key is kept in the store itself. The file `credentials` in the drive's directory is a copy
//! that only its owner can read (mode 0600). It is written under a temporary name, synced and
//! renamed, then the directory is synced. Every start makes it agree with the store again, so a
//! crash or a lost file does no harm. A configured key is not written to it. The file is a
//! configuration file of curl, and also TOML. So `curl --config` can sign with it, and the secret
//! appears neither on a terminal nor in a list of processes:
//!
//! ```text
//! # comment
//! user = "ACCESSKEYID:secret"
//! ```

use std::fs::{self, File, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::{OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};

use coffer_access::Credentials;
pub use coffer_cli_common::credentials_file::{CredentialsError, path, read, read_file};
use coffer_storage_engine::drive::OsFileSystem;
use coffer_storage_engine::ports::FileSystem;
use zeroize::Zeroizing;

use crate::config::Settings;
use crate::host::store_key_file;

/// The file's name while it is written.
const TEMPORARY: &str = "credentials.tmp";

/// What the settings mean for the file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Exposure {
    /// The store key is on the drives, so they are not expected to be free of secrets.
    Accepted,
    /// The file defeats an external store key, and the root key is configured off the drives.
    Avoidable,
    /// The file defeats an external store key, but may be the only copy of the root key.
    OnlyCopy,
}

impl Exposure {
    /// For these settings.
    pub fn of(settings: &Settings) -> Self {
        let is_on_a_drive = |file: &PathBuf| store_key_file::is_on_a_drive(file, &settings.drives);
        if !store_key_file::is_external(settings) {
            Self::Accepted
        } else if settings.root.is_none()
            || settings.root_key_file.as_ref().is_some_and(is_on_a_drive)
        {
            Self::OnlyCopy
        } else {
            Self::Avoidable
        }
    }
}

/// Whether others than the owner may read the file.
fn is_exposed(path: &Path) -> bool {
    fs::metadata(path).is_ok_and(|metadata| metadata.permissions().mode() & 0o077 != 0)
}

/// Writes a drive's credentials file. When this returns, it survives a power cut.
fn write(drive: &Path, root: &Credentials) -> Result<PathBuf, CredentialsError> {
    let path = path(drive);
    write_durably(drive, &path, root)
        .map_err(|error| CredentialsError::Write(path.clone(), error))?;
    Ok(path)
}

fn write_durably(drive: &Path, path: &Path, root: &Credentials) -> io::Result<()> {
    let temporary = drive.join(TEMPORARY);
    // A file left by a crash may have any mode; a new one has ours from its first byte.
    match fs::remove_file(&temporary) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
        _ => {}
    }
    let mut file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(&temporary)?;
    let text = Zeroizing::new(format!(
        "# Root access key of this Coffer store. Anyone who reads it may do everything.\n\
         # For curl: --config with this file. For aws-cli and SDKs: eval \"$(coffer env)\"\n\
         user = \"{}:{}\"\n",
        *escaped(&root.access_key),
        *escaped(root.secret.expose()),
    ));
    file.write_all(text.as_bytes())?;
    file.sync_all()?;
    fs::rename(&temporary, path)?;
    File::open(drive)?.sync_all()
}

/// Makes a drive's file agree with the root account's valid key. A key that is `configured`
/// is not written down, and a file with another one is removed, because it misleads.
pub fn synchronize(
    drive: &Path,
    valid: &Credentials,
    configured: bool,
) -> Result<(), CredentialsError> {
    let present = match read(drive) {
        Ok(present) => present,
        Err(CredentialsError::Malformed(_) | CredentialsError::Encoding(..)) => None,
        Err(error) => return Err(error),
    };
    let path = path(drive);
    let file = path.display();
    if present.as_ref() == Some(valid) {
        if is_exposed(&path) {
            tracing::warn!(%file, "others may read the root account's secret: chmod 600 this file");
        }
    } else if !configured {
        write(drive, valid)?;
        tracing::info!(%file, "the root account's access key was written");
    } else if remove(drive)? {
        tracing::info!(%file, "removed, because the root account's key is configured");
    }
    Ok(())
}

/// Removes a drive's credentials file; returns whether there was one.
pub(super) fn remove(drive: &Path) -> Result<bool, CredentialsError> {
    let path = path(drive);
    match OsFileSystem.erase_file(&path) {
        Ok(()) => Ok(true),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(false),
        Err(error) => Err(CredentialsError::Write(path, error)),
    }
}

/// Escapes a text for the quotes of curl's files and of TOML.
fn escaped(text: &str) -> Zeroizing<String> {
    Zeroizing::new(text.replace('\\', "\\\\").replace('"', "\\\""))
}

#[cfg(test)]
mod tests {
    use super::*;
    use coffer_access::Secret;
    use coffer_runtime::SystemRand;

    #[test]
    fn a_written_key_reads_back_and_only_its_owner_may() {
        let drive = tempfile::tempdir().expect("a folder");
        assert_eq!(read(drive.path()).expect("readable"), None);
        let stale = drive.path().join(TEMPORARY);
        fs::write(&stale, "left by a crash").expect("written");
        fs::set_permissions(&stale, fs::Permissions::from_mode(0o666)).expect("set");

        let root = Credentials::generate(&SystemRand);
        let path = write(drive.path(), &root).expect("written");
        let mode = fs::metadata(&path).expect("there").permissions().mode();
        assert_eq!(mode & 0o777, 0o600);
        assert!(!stale.exists());
        assert_eq!(read(drive.path()).expect("readable"), Some(root));
        assert!(!is_exposed(&path));
        fs::set_permissions(&path, fs::Permissions::from_mode(0o644)).expect("set");
        assert!(is_exposed(&path));
    }

    #[test]
    fn quotes_and_backslashes_in_a_secret_come_back() {
        let drive = tempfile::tempdir().expect("a folder");
        let root = Credentials {
            access_key: "chosen".to_owned(),
            secret: Secret::new(r#"a"b\c\\d:e'f#g"#),
        };
        write(drive.path(), &root).expect("written");
        assert_eq!(read(drive.path()).expect("readable"), Some(root));
        assert!(remove(drive.path()).expect("removed"));
        assert!(!remove(drive.path()).expect("nothing to remove"));
    }

    #[test]
    fn the_file_follows_the_valid_key() {
        let drive = tempfile::tempdir().expect("a folder");
        let drive = drive.path();
        let (first, second) =
            (Credentials::generate(&SystemRand), Credentials::generate(&SystemRand));
        synchronize(drive, &first, false).expect("written");
        assert_eq!(read(drive).expect("readable"), Some(first.clone()));
        synchronize(drive, &first, true).expect("left");
        assert_eq!(read(drive).expect("readable"), Some(first));
        synchronize(drive, &second, true).expect("removed");
        assert_eq!(read(drive).expect("readable"), None);
        for damaged in [&b"half a li"[..], b"\0\0\0\0", b"\xe9"] {
            fs::write(path(drive), damaged).expect("written");
            synchronize(drive, &second, false).expect("written again");
            assert_eq!(read(drive).expect("readable").as_ref(), Some(&second));
        }
    }

    #[test]
    fn a_damaged_file_is_refused_with_its_name() {
        let drive = tempfile::tempdir().expect("a folder");
        for text in ["", "user = 1", "user = \"nocolon\"", "user = \":x\""] {
            fs::write(path(drive.path()), text).expect("written");
            let error = read(drive.path()).expect_err("refused");
            assert!(matches!(error, CredentialsError::Malformed(_)), "{text}");
        }
    }
}
