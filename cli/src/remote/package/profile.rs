//! The user's configuration directory, and the logins in it. Only the user can read its files.

use std::collections::BTreeMap;
use std::fs::{DirBuilder, File};
use std::io::{self, ErrorKind, Write};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};

use coffer_mgmt_api::Hidden;
use coffer_server::failure::Failure;
use coffer_server::text_file::{ReadError, read_text};
use serde::{Deserialize, Serialize};
use tempfile::NamedTempFile;
use zeroize::Zeroizing;

use super::api::RepositoryUrl;

pub(super) const LOGINS_FILE: &str = "logins.toml";

/// A file in `$XDG_CONFIG_HOME/coffer`, or else in `~/.config/coffer`.
pub(super) fn path(name: &str) -> Result<PathBuf, Failure> {
    let directory = |name| std::env::var_os(name).map(PathBuf::from).filter(|it| it.is_absolute());
    let base = directory("XDG_CONFIG_HOME").or_else(|| Some(directory("HOME")?.join(".config")));
    let missing = || Failure::usage("no configuration directory: set HOME or XDG_CONFIG_HOME");
    Ok(base.ok_or_else(missing)?.join("coffer").join(name))
}

/// A flushed temporary file with mode 0600 next to `path`, for the caller to rename.
pub(super) fn stage_private(path: &Path, text: &str) -> io::Result<NamedTempFile> {
    let mut file = NamedTempFile::new_in(create_parent(path)?)?;
    file.write_all(text.as_bytes())?;
    file.as_file().sync_all()?;
    Ok(file)
}

fn create_parent(path: &Path) -> io::Result<&Path> {
    let parent = path.parent().filter(|it| !it.as_os_str().is_empty()).unwrap_or(Path::new("."));
    DirBuilder::new().recursive(true).mode(0o700).create(parent)?;
    Ok(parent)
}

#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Login {
    pub(super) token: Hidden,
    /// Whether the login created the token. A token that the user supplied may be in use
    /// elsewhere, so logging out does not revoke it.
    #[serde(default)]
    pub(super) issued: bool,
}

/// Logins by repository URL.
#[derive(Default, Serialize, Deserialize)]
#[serde(transparent)]
pub(super) struct Logins(BTreeMap<String, Login>);

impl Logins {
    pub(super) fn load() -> Result<Self, Failure> {
        let Ok(file) = path(LOGINS_FILE) else { return Ok(Self::default()) };
        let text = match read_text(&file) {
            Err(ReadError::Io(error)) if error.kind() == ErrorKind::NotFound => {
                return Ok(Self::default());
            }
            read => read.map_err(|error| Failure::failed(error.describe(&file)))?,
        };
        // The parser's message would quote a token.
        toml::from_str(&text).map_err(|_| {
            Failure::failed(format!("{} is not valid: delete it and log in again", file.display()))
        })
    }

    pub(super) fn get(&self, url: &RepositoryUrl) -> Option<&Login> {
        self.0.get(&url.to_string())
    }

    /// The given URL, or else the only one. A guess could publish private code to the wrong place.
    pub(super) fn choose(&self, given: Option<&str>) -> Result<RepositoryUrl, Failure> {
        let urls: Vec<_> = self.0.keys().map(String::as_str).collect();
        match (given, &urls[..]) {
            (Some(url), _) | (None, &[url]) => RepositoryUrl::parse(url),
            (None, []) => Err(Failure::usage("not logged in: run `coffer package login URL`")),
            (None, _) => Err(Failure::usage(format!(
                "logged in to several repositories: name one of {}",
                urls.join(", ")
            ))),
        }
    }

    /// Stores or removes a login, and returns the one that it replaces.
    pub(super) fn store(
        url: &RepositoryUrl,
        login: Option<Login>,
    ) -> Result<Option<Login>, Failure> {
        let file = path(LOGINS_FILE)?;
        let failed =
            |error: io::Error| Failure::failed(format!("cannot write {}: {error}", file.display()));
        // Concurrent commands must not lose each other's logins.
        create_parent(&file).map_err(failed)?;
        let lock = File::create(file.with_extension("lock")).map_err(failed)?;
        lock.lock().map_err(failed)?;
        let mut logins = Self::load()?;
        let previous = logins.0.remove(&url.to_string());
        logins.0.extend(login.map(|login| (url.to_string(), login)));
        let text = Zeroizing::new(toml::to_string(&logins).expect("tables of plain fields"));
        let staged = stage_private(&file, &text).map_err(failed)?;
        staged.persist(&file).map_err(|error| failed(error.error))?;
        Ok(previous)
    }
}
