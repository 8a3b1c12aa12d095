//! The addresses of a running server, and the file from which other commands read them.
//!
//! A server writes `endpoints` into the directory of its drive when it is ready, or earlier in a long
//! start, and removes it when it stops. It holds a lock on the file while it runs. So a file that a killed server left behind,
//! or one in a copy of the directory, is not mistaken for that of a running server. It is TOML:
//!
//! ```text
//! # comment
//! s3 = "http://127.0.0.1:9000"
//! management = "http://127.0.0.1:9001"
//! region = "us-east-1"
//! local = "http://127.0.0.1:9001"
//! ```
//!
//! The first two may be names that only others can reach, such as that of a proxy. `local` is the
//! management port as this machine reaches it.

use std::fs::{self, File, TryLockError};
use std::io::{self, Read, Write};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use coffer_cli_common::variables::DEFAULT_REGION;
use coffer_connectors::endpoint::Endpoint;
use serde::{Deserialize, Serialize};

use crate::config::Settings;

/// Name of the file within the drive's directory; the engine accepts a file of this name there.
const FILE: &str = "endpoints";
/// Its name while it is written.
const TEMPORARY: &str = "endpoints.tmp";
const COMMENT: &str = "# Where the running server is reached; `coffer env` reads it.\n";

/// How a server is reached.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Endpoints {
    /// The S3 endpoint.
    pub s3: String,
    /// The URL of the management port.
    pub management: String,
    /// The region that signatures name.
    pub region: String,
    /// The URL that reaches the management port from this machine.
    pub local: String,
}

/// The file of a server that runs.
#[derive(Debug)]
pub(crate) struct Published {
    path: PathBuf,
    /// Holds the lock.
    file: File,
}

impl Endpoints {
    /// Those of a server that listens on these addresses. The one place that decides them.
    pub fn of(settings: &Settings, s3: SocketAddr, management: SocketAddr) -> Self {
        let tls = settings.has_tls();
        // An ACME certificate is not valid for the listener's address.
        let public_url = |set: Option<&Endpoint>, address: SocketAddr| match (
            set,
            settings.acme_domains().first(),
        ) {
            (None, Some(domain)) if address.port() == 443 => format!("https://{domain}"),
            (None, Some(domain)) => format!("https://{domain}:{}", address.port()),
            _ => public_url(set, address, tls),
        };
        Self {
            s3: public_url(settings.s3_url.as_ref(), s3),
            management: public_url(settings.management_url.as_ref(), management),
            region: settings.region.clone().unwrap_or_else(|| DEFAULT_REGION.to_owned()),
            local: url(management, tls),
        }
    }

    /// Those of the server that runs on this drive; if there is none, those of one that would be
    /// started with these settings.
    pub fn find(settings: &Settings, drive: &Path) -> Self {
        match read(drive) {
            Ok(Some(found)) => return found,
            Ok(None) => {}
            Err(error) => {
                let file = drive.join(FILE);
                let file = file.display();
                tracing::warn!(%file, %error, "cannot be read; the settings are used instead");
            }
        }
        Self::of(settings, settings.s3_listen, settings.management_listen)
    }

    /// Whether a server runs on this drive, and has said where.
    pub fn are_published(drive: &Path) -> bool {
        read(drive).is_ok_and(|found| found.is_some())
    }

    /// Writes them to the drive's directory, for other commands to read.
    pub(crate) fn publish(&self, drive: &Path) -> io::Result<Published> {
        let temporary = drive.join(TEMPORARY);
        let mut file = File::create(&temporary)?;
        file.try_lock()?;
        let text = toml::to_string(self).map_err(io::Error::other)?;
        file.write_all(format!("{COMMENT}{text}").as_bytes())?;
        let path = drive.join(FILE);
        fs::rename(temporary, &path)?;
        Ok(Published { path, file })
    }
}

impl Published {
    /// Removes the file, unless a later one has replaced it.
    pub(crate) fn remove(self) {
        if self.file.metadata().is_ok_and(|own| own.nlink() == 0) {
            return;
        }
        if let Err(error) = fs::remove_file(&self.path) {
            // Without the lock the file is ignored.
            tracing::debug!(file = %self.path.display(), %error, "the file could not be removed");
        }
    }
}

/// The URL of a port that is shown to users: the one that was set, or else that of its listener.
fn public_url(set: Option<&Endpoint>, address: SocketAddr, tls: bool) -> String {
    set.map_or_else(|| url(address, tls), Endpoint::url)
}

/// The URL that reaches a listener from this machine: an address that stands for all addresses is
/// reached over the loopback.
fn url(address: SocketAddr, tls: bool) -> String {
    let ip = match address.ip() {
        // A listener on [::] also accepts IPv4, and containers often have no ::1.
        ip if ip.is_unspecified() => IpAddr::V4(Ipv4Addr::LOCALHOST),
        ip => ip,
    };
    let scheme = if tls { "https" } else { "http" };
    format!("{scheme}://{}", SocketAddr::new(ip, address.port()))
}

/// The endpoints that a running server has published; `None` if none runs on this drive.
fn read(drive: &Path) -> io::Result<Option<Endpoints>> {
    let mut file = match File::open(drive.join(FILE)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        opened => opened?,
    };
    match file.try_lock_shared() {
        Ok(()) => return Ok(None),
        Err(TryLockError::WouldBlock) => {}
        Err(TryLockError::Error(error)) => return Err(error),
    }
    let mut text = String::new();
    file.read_to_string(&mut text)?;
    toml::from_str(&text).map(Some).map_err(io::Error::other)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn endpoints() -> Endpoints {
        Endpoints {
            s3: "http://127.0.0.1:7".to_owned(),
            management: "https://[::1]:8".to_owned(),
            region: "eu-1".to_owned(),
            local: "https://127.0.0.1:8".to_owned(),
        }
    }

    #[test]
    fn a_running_server_is_believed_and_what_is_left_of_one_is_not() {
        let folder = tempfile::tempdir().expect("a folder");
        let (drive, copy) = (folder.path().join("drive"), folder.path().join("copy"));
        for folder in [&drive, &copy] {
            fs::create_dir(folder).expect("made");
        }
        assert_eq!(read(&drive).expect("read"), None);
        let published = endpoints().publish(&drive).expect("written");
        assert_eq!(read(&drive).expect("read"), Some(endpoints()));
        fs::copy(drive.join(FILE), copy.join(FILE)).expect("copied");
        assert_eq!(read(&copy).expect("read"), None);
        // As after `kill -9`.
        drop(published);
        assert_eq!(read(&drive).expect("read"), None);

        let [replaced, newer] = [(); 2].map(|()| endpoints().publish(&drive).expect("written"));
        replaced.remove();
        assert!(Endpoints::are_published(&drive));
        newer.remove();
        assert_eq!(fs::read_dir(&drive).expect("read").count(), 0);
    }

    #[test]
    fn urls_reach_the_listener_from_this_machine() {
        for (address, tls, expected) in [
            ("127.0.0.1:9000", false, "http://127.0.0.1:9000"),
            ("0.0.0.0:9000", true, "https://127.0.0.1:9000"),
            ("[::]:80", false, "http://127.0.0.1:80"),
            ("192.0.2.7:443", true, "https://192.0.2.7:443"),
        ] {
            assert_eq!(url(address.parse().expect("an address"), tls), expected);
        }
    }
}
