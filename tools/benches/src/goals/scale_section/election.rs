//! Kills and restarts the leader of three nodes, at two sizes.

use std::ops::Range;
use std::time::{Duration, Instant};

use super::{BETWEEN_CRASHES, CRASHES, OBJECT_BYTES, compare_starts};
use crate::goals::cluster_section::Cluster;
use crate::goals::growth_section::{TIMEOUT, puts};
use crate::goals::object_section::clean_run;
use crate::goals::server::{Drive, Server};
use crate::goals::{Bench, Reading, wait};
use crate::load::{Plan, prepare};
use crate::process::Usage;

pub(super) const NAME: &str = "scale-election";

pub(super) fn measure(bench: &Bench) -> anyhow::Result<Reading> {
    let mut cluster = Cluster::start(bench, Drive::new(&bench.dir)?)?;
    cluster.await_health(bench)?;
    prepare(cluster.nodes[0].endpoint(), &puts(bench, &cluster.nodes[0], 0..0))?;
    let mut objects = 0;
    let mut elections_at = |size: u64| {
        let round = |_| {
            let numbers = objects..size.max(objects + BETWEEN_CRASHES);
            objects = numbers.end;
            write_and_elect(bench, &mut cluster, numbers)
        };
        (0..CRASHES).map(round).collect::<anyhow::Result<Vec<_>>>()
    };
    let small = elections_at(bench.scale_objects / 100)?;
    Ok(compare_starts(NAME, &elections_at(bench.scale_objects / 10)?, &small))
}

/// Returns the CPU seconds of all nodes from the kill until the cluster is healthy.
fn write_and_elect(
    bench: &Bench,
    cluster: &mut Cluster,
    numbers: Range<u64>,
) -> anyhow::Result<f64> {
    let pids = |nodes: &[Server]| nodes.iter().flat_map(Server::pids).collect::<Vec<_>>();
    let (leader, objects) = (&cluster.nodes[2], numbers.end);
    clean_run(
        leader,
        &Plan { size: OBJECT_BYTES, timeout: TIMEOUT, ..puts(bench, leader, numbers) },
    )?;
    wait::until_idle(&pids(&cluster.nodes), Duration::from_secs(1), Duration::from_secs(30))?;
    cluster.await_health(bench)?;
    let (before, began) = (Usage::of(&pids(&cluster.nodes[..2]))?.cpu, Instant::now());
    cluster.restart_leader(bench)?;
    cluster.await_health(bench)?;
    let cpu = Usage::of(&pids(&cluster.nodes))?.cpu.saturating_sub(before);
    eprintln!("{objects} objects: healthy in {:.1?}, with {cpu:.1?} of CPU", began.elapsed());
    Ok(cpu.as_secs_f64())
}
