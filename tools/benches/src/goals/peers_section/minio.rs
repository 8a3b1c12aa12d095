//! Starts MinIO, without its console, update check and telemetry.
//!
//! By default it flushes shards and metadata before it responds. `MINIO_FS_OSYNC` stays off: it
//! adds a `sync` of the whole machine per drive and object, which is unfair on a shared disk.

use std::net::SocketAddr;
use std::path::Path;

use super::node::{Certificate, Node, Topology, free_addresses};
use crate::goals::server::Drive;
use crate::goals::wait;

/// `settings` are further environment variables.
pub(super) fn start(
    binary: &Path,
    base: &Path,
    topology: Topology,
    settings: &[(&str, &str)],
) -> anyhow::Result<Vec<Node>> {
    let mut first = Drive::new(base)?;
    if topology.has_tls() {
        let certificate = Certificate::create(&first)?;
        first = first.with_tls(certificate.client);
    }
    let certificates = Certificate::directory(&first);
    let scheme = if topology.has_tls() { "https" } else { "http" };
    let drives = if topology.is_cluster() {
        vec![first.sibling(base)?, first.sibling(base)?, first]
    } else {
        vec![first]
    };
    let addresses = free_addresses(drives.len())?;
    let mut volumes = Vec::new();
    for (drive, address) in drives.iter().zip(&addresses) {
        let host = if drives.len() > 1 { format!("{scheme}://{address}") } else { String::new() };
        let mut paths = drive.further_drives(topology.drives_per_node())?;
        paths.push(drive.store());
        volumes.extend(paths.iter().map(|path| format!("{host}{}", path.display())));
    }
    let mut nodes = Vec::new();
    for (drive, address) in drives.into_iter().zip(addresses) {
        nodes.push(spawn(binary, drive, address, &volumes, &certificates, topology, settings)?);
    }
    for node in &nodes {
        node.retry(|| wait::probe(&node.server, "/minio/health/cluster"))?;
    }
    Ok(nodes)
}

fn spawn(
    binary: &Path,
    drive: Drive,
    address: SocketAddr,
    volumes: &[String],
    certificates: &Path,
    topology: Topology,
    settings: &[(&str, &str)],
) -> anyhow::Result<Node> {
    let mut command = drive.command(binary)?;
    command
        .args(["server", "--quiet", "--address", &address.to_string(), "--certs-dir"])
        .arg(certificates)
        .args(volumes)
        .env_clear()
        .envs(settings.iter().copied())
        .env("HOME", drive.store().with_file_name("home"))
        .env("MINIO_ROOT_USER", &drive.credentials().access_key)
        .env("MINIO_ROOT_PASSWORD", &drive.credentials().secret_key)
        // In a container, a node would otherwise wait for an address that is not loopback.
        .env("_MINIO_SERVER_LOCAL", address.to_string())
        .env("MINIO_BROWSER", "off")
        .env("MINIO_UPDATE", "off")
        .env("MINIO_CALLHOME_ENABLE", "off");
    if let Some(parity) = topology.parity() {
        command.env("MINIO_STORAGE_CLASS_STANDARD", format!("EC:{parity}"));
        // Allows drives that are directories of the root file system.
        command.env("MINIO_CI_CD", "1");
    }
    Ok(Node { server: drive.spawn(command, "make bench", [address, address])?, drive })
}
