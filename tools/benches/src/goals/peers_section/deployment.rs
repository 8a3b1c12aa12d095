//! Starts Coffer or a peer in a given topology, on new directories and loopback ports.

use std::path::Path;

use super::node::{Certificate, Node, Topology};
use super::{garage, minio};
use crate::goals::cluster_section::Cluster;
use crate::goals::server::{Drive, START_MAX, Server};
use crate::goals::{Bench, wait};

/// Another S3 server.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Peer {
    /// Only with one drive.
    Versitygw,
    Minio,
    /// Only with three nodes.
    Garage,
}

/// Why a peer's goals are skipped.
#[derive(Debug, thiserror::Error)]
#[error("name a {0} binary with --{0} or COFFER_BENCH_{upper}", upper = .0.to_uppercase())]
pub(super) struct NotInstalled(&'static str);

impl Peer {
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Versitygw => "versitygw",
            Self::Minio => "minio",
            Self::Garage => "garage",
        }
    }

    pub(super) fn binary(self, bench: &Bench) -> Result<&Path, NotInstalled> {
        let binary = match self {
            Self::Versitygw => &bench.versitygw,
            Self::Minio => &bench.minio,
            Self::Garage => &bench.garage,
        };
        binary.as_deref().ok_or(NotInstalled(self.name()))
    }

    pub(super) fn start(
        self,
        binary: &Path,
        base: &Path,
        topology: Topology,
    ) -> anyhow::Result<Deployment> {
        let nodes = match self {
            Self::Versitygw => {
                let drive = Drive::new(base)?;
                vec![Node { server: drive.start_versitygw(binary)?, drive }]
            }
            Self::Minio => minio::start(binary, base, topology, &[])?,
            Self::Garage => garage::start(binary, base)?,
        };
        Ok(Deployment { name: self.name(), processes: Processes::Nodes(nodes) })
    }
}

/// A running store.
pub(super) struct Deployment {
    pub(super) name: &'static str,
    processes: Processes,
}

enum Processes {
    Nodes(Vec<Node>),
    CofferCluster(Cluster),
}

impl Deployment {
    pub(super) fn coffer(bench: &Bench, topology: Topology) -> anyhow::Result<Self> {
        let mut drive = Drive::new(&bench.dir)?;
        if topology.has_tls() {
            let certificate = Certificate::create(&drive)?;
            drive = drive
                .with_setting("COFFER_TLS_CERT", certificate.chain.display().to_string())
                .with_setting("COFFER_TLS_KEY", certificate.key.display().to_string())
                .with_tls(certificate.client);
        }
        if topology.is_cluster() {
            let mut cluster = Cluster::start(bench, drive)?;
            cluster.await_health(bench)?;
            return Ok(Self { name: "coffer", processes: Processes::CofferCluster(cluster) });
        }
        let others = drive.further_drives(topology.drives_per_node())?;
        let server = drive.start_with(&bench.binary, (&others, topology.parity()), START_MAX)?;
        wait::until_healthy(&server, START_MAX)?;
        Ok(Self { name: "coffer", processes: Processes::Nodes(vec![Node { server, drive }]) })
    }

    /// The node that clients call. In Coffer's cluster it is a follower, which is the longer path.
    pub(super) fn entry(&self) -> &Server {
        match &self.processes {
            Processes::Nodes(nodes) => &nodes[0].server,
            Processes::CofferCluster(cluster) => &cluster.nodes[0],
        }
    }

    pub(super) fn pids(&self) -> Vec<u32> {
        match &self.processes {
            Processes::Nodes(nodes) => nodes.iter().flat_map(|node| node.server.pids()).collect(),
            Processes::CofferCluster(cluster) => {
                cluster.nodes.iter().flat_map(Server::pids).collect()
            }
        }
    }
}
