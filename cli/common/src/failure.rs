//! Why a command ends without success: an exit code, and one sentence with its remedy.

use std::error::Error;
use std::fmt;
use std::io;
use std::net::SocketAddr;
use std::path::Path;
use std::process::ExitCode;

#[cfg(unix)]
use rustix::process::geteuid;

/// What the exit code says.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Exit {
    /// It could not be done.
    Failed = 1,
    /// The arguments or the settings were wrong.
    Usage = 2,
    /// It was done, and found something wrong.
    Found = 3,
}

/// A command that did not succeed.
#[derive(Debug)]
pub struct Failure {
    exit: Exit,
    text: String,
    is_conflict: bool,
}

impl Failure {
    /// Could not be done.
    pub fn failed(text: impl Into<String>) -> Self {
        Self { exit: Exit::Failed, text: text.into(), is_conflict: false }
    }

    /// The arguments or the settings were wrong.
    pub fn usage(text: impl Into<String>) -> Self {
        Self { exit: Exit::Usage, text: text.into(), is_conflict: false }
    }

    /// Found something wrong.
    pub fn found(text: impl Into<String>) -> Self {
        Self { exit: Exit::Found, text: text.into(), is_conflict: false }
    }

    /// Could not be done because of an error, which is printed with its causes.
    pub fn from_error(error: &dyn Error) -> Self {
        Self::failed(chain(error))
    }

    /// The store did not open. The engine cannot know which user it runs as.
    #[cfg(unix)]
    pub fn of_start(error: &dyn Error) -> Self {
        let (text, user) = (chain(error), geteuid().as_raw());
        if !text.contains(&io::Error::from(rustix::io::Errno::ACCESS).to_string()) {
            return Self::failed(text);
        }
        Self::failed(format!("{text}: give all files of the store to user {user} (chown -R)"))
    }

    /// The server could not listen on this address. `flag` is the option that chooses another one.
    pub fn bind(address: SocketAddr, flag: &str, error: &io::Error) -> Self {
        Self::failed(match error.kind() {
            io::ErrorKind::AddrInUse => format!(
                "{address} is in use by another program, perhaps by Coffer itself: stop it, or \
                 choose another address with {flag}"
            ),
            io::ErrorKind::AddrNotAvailable => format!(
                "{address} is not an address of this machine: choose one of its own with {flag}"
            ),
            io::ErrorKind::PermissionDenied => format!(
                "this user may not listen on {address}: choose a port from 1024 up with {flag}"
            ),
            _ => format!("cannot listen on {address} ({error}): choose another with {flag}"),
        })
    }

    /// The directory of a drive could not be made or used.
    #[cfg(unix)]
    pub fn drive(path: &Path, error: &io::Error) -> Self {
        let (path, user) = (path.display(), geteuid().as_raw());
        Self::failed(match error.kind() {
            io::ErrorKind::NotFound => {
                format!("{path} cannot be created because its parent is missing: create that first")
            }
            io::ErrorKind::PermissionDenied => format!(
                "this user may not write to {path}: change its owner (chown -R {user} DIRECTORY; \
                 for a \
                 container, on its host), or choose another directory"
            ),
            io::ErrorKind::ReadOnlyFilesystem => format!(
                "{path} is on a read-only file system: mount it writable, or choose another \
                 directory"
            ),
            io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => {
                format!("{path} has no space left: free some, or choose another directory")
            }
            io::ErrorKind::NotADirectory | io::ErrorKind::AlreadyExists => {
                format!("{path} is not a directory: specify a data directory")
            }
            _ => format!("{path} cannot be used ({error}): choose another directory"),
        })
    }

    /// Says whether a write failed only because another one came first.
    #[must_use]
    pub fn conflicting(self, is_conflict: bool) -> Self {
        Self { is_conflict, ..self }
    }

    /// Whether reading and writing again may succeed.
    pub fn is_conflict(&self) -> bool {
        self.is_conflict
    }

    /// The exit code.
    pub fn code(&self) -> ExitCode {
        ExitCode::from(self.exit as u8)
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

/// Why a file that the settings name cannot be read, and what helps.
pub fn unreadable(file: &Path, error: &io::Error) -> String {
    let remedy = match error.kind() {
        #[cfg(unix)]
        io::ErrorKind::PermissionDenied => format!("; let user {} read it", geteuid().as_raw()),
        io::ErrorKind::IsADirectory => {
            "; docker mounts a directory where a file is missing".to_owned()
        }
        _ => String::new(),
    };
    format!("cannot read {}: {error}{remedy}", file.display())
}

/// An error and its causes in one line.
pub fn chain(error: &dyn Error) -> String {
    let mut text = error.to_string();
    let mut cause = error.source();
    while let Some(next) = cause {
        let next_text = next.to_string();
        // Transparent errors show their cause as their own text.
        if !text.ends_with(&next_text) {
            text = format!("{text}: {next_text}");
        }
        cause = next.source();
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Debug, thiserror::Error)]
    #[error("outer")]
    struct Outer(#[source] io::Error);

    #[test]
    fn causes_are_told_once() {
        let error = Outer(io::Error::other("inner"));
        assert_eq!(chain(&error), "outer: inner");
        assert_eq!(chain(&io::Error::other(error)), "outer: inner");
    }

    #[test]
    fn every_refusal_is_one_sentence_with_a_remedy() {
        let address = SocketAddr::from(([127, 0, 0, 1], 9000));
        for kind in [
            io::ErrorKind::AddrInUse,
            io::ErrorKind::AddrNotAvailable,
            io::ErrorKind::PermissionDenied,
            io::ErrorKind::Other,
        ] {
            let text = Failure::bind(address, "--listen", &kind.into()).to_string();
            assert!(text.contains("127.0.0.1:9000") && text.contains("--listen"), "{text}");
        }
        for kind in [
            io::ErrorKind::NotFound,
            io::ErrorKind::PermissionDenied,
            io::ErrorKind::ReadOnlyFilesystem,
            io::ErrorKind::StorageFull,
            io::ErrorKind::NotADirectory,
            io::ErrorKind::Other,
        ] {
            let text = Failure::drive(Path::new("/mnt/d"), &kind.into()).to_string();
            assert!(text.starts_with(['/', 't']) && text.contains(": "), "{text}");
            assert!(text.contains("/mnt/d") && !text.ends_with('.'), "{text}");
        }
    }
}
