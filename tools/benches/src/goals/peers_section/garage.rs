//! Starts three nodes of Garage that flush data and metadata.
//!
//! It keeps three copies, the fewest with which it accepts consistent writes while a node is down.
//! Compression is off, because the objects are incompressible. No trace sink or discovery is set.

use std::fs;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, ensure};

use super::node::{Node, free_addresses};
use crate::goals::server::{Drive, random_hex};
use crate::goals::wait;
use crate::load::Credentials;

const NODES: usize = 3;

pub(super) fn start(binary: &Path, base: &Path) -> anyhow::Result<Vec<Node>> {
    let key = Credentials {
        access_key: format!("GK{}", random_hex(12)?),
        secret_key: random_hex(32)?,
        session_token: None,
    };
    let rpc_secret = random_hex(32)?;
    let mut nodes = Vec::new();
    for addresses in free_addresses(3 * NODES)?.as_chunks().0 {
        let drive = Drive::new(base)?.with_credentials(key.clone());
        nodes.push(spawn(binary, drive, *addresses, &rpc_secret)?);
    }
    for node in &nodes {
        node.retry(|| run(binary, node, &["status"]))?;
    }
    let first = &nodes[0];
    for (number, node) in nodes.iter().enumerate() {
        let address = run(binary, node, &["node", "id", "--quiet"])?;
        for earlier in &nodes[..number] {
            run(binary, earlier, &["node", "connect", &address])?;
        }
        let (id, _) = address.split_once('@').context("a node's id has no address")?;
        let zone = format!("zone-{number}");
        let assign = ["layout", "assign", "--zone", &zone, "--capacity", "100G", id];
        first.retry(|| run(binary, first, &assign))?;
    }
    run(binary, first, &["layout", "apply", "--version", "1"])?;
    for node in &nodes {
        node.retry(|| wait::probe(&node.server, "/health"))?;
    }
    run(binary, first, &["key", "import", "--yes", &key.access_key, &key.secret_key])?;
    run(binary, first, &["key", "allow", "--create-bucket", &key.access_key])?;
    Ok(nodes)
}

fn spawn(
    binary: &Path,
    drive: Drive,
    [s3, admin, rpc]: [SocketAddr; 3],
    rpc_secret: &str,
) -> anyhow::Result<Node> {
    let config = format!(
        r#"metadata_dir = '{store}/meta'
data_dir = '{store}/data'
metadata_fsync = true
data_fsync = true
db_engine = "lmdb"
replication_factor = {NODES}
compression_level = "none"
rpc_bind_addr = "{rpc}"
rpc_public_addr = "{rpc}"
rpc_secret = "{rpc_secret}"

[s3_api]
s3_region = "us-east-1"
api_bind_addr = "{s3}"

[admin]
api_bind_addr = "{admin}"
"#,
        store = drive.store().display()
    );
    fs::write(config_file(&drive), config)?;
    let mut command = drive.command(binary)?;
    configure(&mut command, &drive).arg("server");
    Ok(Node { server: drive.spawn(command, "make bench", [s3, admin])?, drive })
}

/// Runs an administrative command against a node, and returns what it prints.
fn run(binary: &Path, node: &Node, arguments: &[&str]) -> anyhow::Result<String> {
    let output = configure(&mut Command::new(binary), &node.drive).args(arguments).output()?;
    ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr).trim());
    Ok(String::from_utf8(output.stdout)?.trim().to_owned())
}

fn configure<'a>(command: &'a mut Command, drive: &Drive) -> &'a mut Command {
    // At its default level, Garage logs every request.
    command.env_clear().env("RUST_LOG", "warn").arg("--config").arg(config_file(drive))
}

fn config_file(drive: &Drive) -> PathBuf {
    drive.store().with_file_name("garage.toml")
}
