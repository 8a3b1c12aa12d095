//! What the nodes of Coffer and of every peer are set up with.

use std::net::{SocketAddr, TcpListener};
use std::path::PathBuf;
use std::{fs, io};

use anyhow::Context as _;

use crate::goals::server::{Drive, START_MAX, Server};
use crate::goals::wait;
use crate::load::Tls;

/// How the servers of a comparison are set up.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Topology {
    OneDrive,
    OneDriveWithTls,
    /// Any two drives may be lost.
    SixDrives,
    /// Each has one drive, and any one may be lost.
    ThreeNodes,
    /// MinIO encrypts between its nodes only if its clients use TLS too, so those of Coffer do.
    ThreeNodesWithTls,
}

impl Topology {
    pub(super) fn is_cluster(self) -> bool {
        matches!(self, Self::ThreeNodes | Self::ThreeNodesWithTls)
    }

    pub(super) fn has_tls(self) -> bool {
        matches!(self, Self::OneDriveWithTls | Self::ThreeNodesWithTls)
    }

    pub(super) fn drives_per_node(self) -> usize {
        if self == Self::SixDrives { 6 } else { 1 }
    }

    pub(super) fn parity(self) -> Option<u8> {
        match self {
            Self::OneDrive | Self::OneDriveWithTls => None,
            Self::SixDrives => Some(2),
            Self::ThreeNodes | Self::ThreeNodesWithTls => Some(1),
        }
    }
}

/// A process and its directory. Dropping it kills the process first.
pub(in crate::goals) struct Node {
    pub(in crate::goals) server: Server,
    pub(in crate::goals) drive: Drive,
}

impl Node {
    /// Repeats a step of the start until it succeeds; an error includes the end of the log.
    pub(super) fn retry<T>(&self, step: impl Fn() -> anyhow::Result<T>) -> anyhow::Result<T> {
        wait::retry(&self.server, START_MAX, step).with_context(|| self.drive.tail_of_log())
    }
}

/// A self-signed certificate for loopback, in files with the names that MinIO requires.
pub(super) struct Certificate {
    pub(super) chain: PathBuf,
    pub(super) key: PathBuf,
    pub(super) client: Tls,
}

impl Certificate {
    pub(super) fn directory(drive: &Drive) -> PathBuf {
        drive.store().with_file_name("certs")
    }

    pub(super) fn create(drive: &Drive) -> anyhow::Result<Self> {
        let generated = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()])?;
        let directory = Self::directory(drive);
        let chain = directory.join("public.crt");
        let key = directory.join("private.key");
        fs::create_dir(&directory)?;
        fs::write(&chain, generated.cert.pem())?;
        fs::write(&key, generated.signing_key.serialize_pem())?;
        Ok(Self { chain, key, client: Tls::trusting(generated.cert.der().clone())? })
    }
}

/// Different loopback addresses that were free a moment ago.
pub(super) fn free_addresses(count: usize) -> io::Result<Vec<SocketAddr>> {
    let listeners = (0..count).map(|_| TcpListener::bind("127.0.0.1:0"));
    listeners.collect::<io::Result<Vec<_>>>()?.iter().map(TcpListener::local_addr).collect()
}
