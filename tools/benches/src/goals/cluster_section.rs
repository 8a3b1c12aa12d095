//! Three nodes with one drive each against one node. Clients call a follower, which is the longer
//! path, and the CPU time of all three nodes is summed.

use std::io::Write as _;
use std::net::UdpSocket;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::Context as _;
use rustix::process::Signal;
use tempfile::NamedTempFile;

use super::object_section::{clean_run, cpu_us, plan};
use super::rounds::{Rounds, median};
use super::server::{Drive, Server};
use super::{Bench, Reading, Report};
use crate::load::{Kind, Measurement, Plan, prepare};

pub(super) const NAMES: &[&str] = &[
    "cluster-put-cpu",
    "cluster-put-latency",
    "cluster-get-cpu",
    "cluster-get-64m",
    "cluster-frozen-put",
    "cluster-frozen-get",
];

const START_TIMEOUT: Duration = Duration::from_secs(120);
/// How long a node is frozen before the measurement begins.
const FROZEN_FOR: Duration = Duration::from_secs(6);

/// A workload, and the figure that a goal compares.
#[derive(Clone, Copy)]
struct Case {
    name: &'static str,
    kind: Kind,
    size: usize,
    clients: usize,
    objects: u64,
    figure: fn(&Measurement) -> f64,
}

const PUT: Case = Case {
    name: "cluster-put-cpu",
    kind: Kind::Put,
    size: 4096,
    clients: 64,
    objects: 0,
    figure: cpu_us,
};
const LATENCY: Case =
    Case { name: "cluster-put-latency", clients: 1, figure: |run| run.all.p50_ms, ..PUT };
const GET: Case = Case { name: "cluster-get-cpu", kind: Kind::Get, objects: 5_000, ..PUT };
const LARGE: Case = Case { name: "cluster-get-64m", size: 64 << 20, clients: 2, objects: 4, ..GET };
const FROZEN: [Case; 2] = [
    Case { name: "cluster-frozen-get", figure: |run| run.all.p99_ms, ..GET },
    Case { name: "cluster-frozen-put", figure: |run| run.all.p99_ms, ..PUT },
];

pub(super) fn measure(bench: &Bench, report: &mut Report) -> anyhow::Result<()> {
    let mut cluster = Cluster::start(bench, Drive::new(&bench.dir)?)?;
    for (case, drives) in [(PUT, 1), (LATENCY, 1), (GET, 1), (LARGE, 3)] {
        if bench.wants(case.name) {
            cluster.await_health(bench)?;
            report.add(against_one_node(bench, &cluster, case, drives)?);
        }
    }
    for case in FROZEN.into_iter().filter(|case| bench.wants(case.name)) {
        report.add(against_all_up(bench, &mut cluster, case)?);
    }
    Ok(())
}

fn against_one_node(
    bench: &Bench,
    cluster: &Cluster,
    case: Case,
    drives: usize,
) -> anyhow::Result<Reading> {
    let drive = Drive::new(&bench.dir)?;
    let others = drive.further_drives(drives)?;
    let single = [drive.start_with(&bench.binary, (&others, None), START_TIMEOUT)?];
    case.prepare(bench, &single)?;
    case.prepare(bench, &cluster.nodes)?;
    let mut one = Rounds::default();
    let mut three = Rounds::default();
    for round in 0..if bench.quick { 3 } else { 7 } {
        one.add(case.run(bench, &single, round)?);
        three.add(case.run(bench, &cluster.nodes, round)?);
    }
    Ok(case.reading(&three, &one, format!("three nodes: {three}; one node: {one}")))
}

fn against_all_up(bench: &Bench, cluster: &mut Cluster, case: Case) -> anyhow::Result<Reading> {
    cluster.await_health(bench)?;
    case.prepare(bench, &cluster.nodes)?;
    let mut up = Rounds::default();
    let mut frozen = Rounds::default();
    // The sides do not alternate: a node that returns would still be catching up.
    let rounds = if bench.quick { 3 } else { 5 };
    for round in 0..rounds {
        up.add(case.run(bench, &cluster.nodes, round)?);
    }
    cluster.nodes[1].signal(Signal::STOP)?;
    thread::sleep(FROZEN_FOR);
    for round in rounds..2 * rounds {
        frozen.add(case.run(bench, &cluster.nodes, round)?);
    }
    cluster.nodes[1].signal(Signal::CONT)?;
    Ok(case.reading(&frozen, &up, format!("frozen: {frozen}; all up: {up}")))
}

impl Case {
    /// Clients call the first of the servers.
    fn plan(self, bench: &Bench, servers: &[Server]) -> Plan {
        Plan {
            size: self.size,
            concurrency: self.clients,
            objects: self.objects,
            pids: servers.iter().flat_map(Server::pids).collect(),
            warmup: bench.warmup() / 2,
            duration: Some(bench.window() / 3),
            ..plan(bench, &servers[0], self.kind, self.name)
        }
    }

    fn prepare(self, bench: &Bench, servers: &[Server]) -> anyhow::Result<()> {
        Ok(prepare(servers[0].endpoint(), &self.plan(bench, servers))?)
    }

    fn run(self, bench: &Bench, servers: &[Server], round: u64) -> anyhow::Result<Measurement> {
        // Each round writes new keys, so that none pays for collecting the objects of another.
        let plan = Plan { first: round * 10_000_000, ..self.plan(bench, servers) };
        clean_run(&servers[0], &plan)
    }

    fn reading(self, measured: &Rounds, baseline: &Rounds, detail: String) -> Reading {
        let value = median(&measured.each(self.figure)) / median(&baseline.each(self.figure));
        Reading { name: self.name, value, scale: 1.0, detail }
    }
}

pub(super) struct Cluster {
    pub(super) nodes: Vec<Server>,
    /// In the order of the nodes.
    drives: Vec<Drive>,
    _key_file: NamedTempFile,
}

impl Cluster {
    /// Each node gets the keys and settings of `template`.
    pub(super) fn start(bench: &Bench, template: Drive) -> anyhow::Result<Self> {
        let mut key = [0; 32];
        aws_lc_rs::rand::fill(&mut key).ok().context("no random bytes")?;
        let mut key_file = NamedTempFile::new_in(&bench.dir)?;
        key.iter().try_for_each(|byte| write!(key_file, "{byte:02x}"))?;
        let mut peers = Vec::new();
        for socket in [(); 3].map(|()| UdpSocket::bind("127.0.0.1:0")) {
            peers.push(socket?.local_addr()?.to_string());
        }
        let template = template
            .with_setting("COFFER_CLUSTER_PEERS", peers.join(","))
            .with_setting("COFFER_CLUSTER_KEY_FILE", key_file.path().display().to_string());
        let mut drives = Vec::new();
        for peer in peers {
            drives.push(template.sibling(&bench.dir)?.with_setting("COFFER_CLUSTER_LISTEN", peer));
        }
        // None is ready before all have started.
        let nodes = thread::scope(|scope| {
            let starts: Vec<_> =
                drives.iter().map(|drive| scope.spawn(|| drive.start(&bench.binary))).collect();
            let started =
                starts.into_iter().map(|start| start.join().ok().context("a start panicked")?);
            started.collect::<anyhow::Result<_>>()
        })?;
        // The settings may name files in its directory.
        drives.push(template);
        Ok(Self { nodes, drives, _key_file: key_file })
    }

    /// Kills the last of the nodes, and starts it again.
    pub(super) fn restart_leader(&mut self, bench: &Bench) -> anyhow::Result<()> {
        self.nodes.pop();
        self.nodes.push(self.drives[2].start(&bench.binary)?);
        Ok(())
    }

    /// Waits until the leader reports a healthy cluster, and makes it the last of the nodes.
    pub(super) fn await_health(&mut self, bench: &Bench) -> anyhow::Result<()> {
        let leads = |node: &Server| {
            let output =
                node.command(&bench.binary, &["node", "list", "--json"]).unwrap_or_default();
            let status: serde_json::Value = serde_json::from_str(&output).unwrap_or_default();
            status["healthy"] == true && status["leader"] == status["self"]
        };
        let began = Instant::now();
        while began.elapsed() < START_TIMEOUT {
            if let Some(leader) = self.nodes.iter().position(leads) {
                self.nodes.swap(leader, 2);
                self.drives.swap(leader, 2);
                return Ok(());
            }
            thread::sleep(Duration::from_millis(500));
        }
        anyhow::bail!("the cluster is not healthy within {START_TIMEOUT:?}")
    }
}
