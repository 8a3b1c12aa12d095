//! The time until a small store on one drive is ready: at its first start, and after `kill -9`.

use std::time::Duration;

use super::object_section::{clean_run, plan};
use super::rounds::spread;
use super::server::Drive;
use super::{Bench, Reading, Report};
use crate::load::{Kind, Plan, prepare};

pub(super) const NAMES: &[&str] = &["ready-new", "ready-killed"];

const STARTS: usize = 10;
/// How long clients write before each kill.
const WRITE_TIME: Duration = Duration::from_millis(1_500);
const CLIENTS: usize = 4;
/// Rounds alternate between objects that are stored in the WAL and in bulk segments.
const SIZES: [usize; 2] = [4 << 10, 1 << 20];

pub(super) fn measure(bench: &Bench, report: &mut Report) -> anyhow::Result<()> {
    if bench.wants("ready-new") {
        report.add(slowest("ready-new", &first_starts(bench)?));
    }
    if bench.wants("ready-killed") {
        report.add(slowest("ready-killed", &starts_after_kills(bench)?));
    }
    Ok(())
}

fn first_starts(bench: &Bench) -> anyhow::Result<Vec<Duration>> {
    let mut starts = Vec::new();
    for _ in 0..STARTS {
        let drive = Drive::new(&bench.dir)?;
        let server = drive.start(&bench.binary)?;
        starts.push(server.ready_after());
        server.stop()?;
    }
    Ok(starts)
}

fn starts_after_kills(bench: &Bench) -> anyhow::Result<Vec<Duration>> {
    let drive = Drive::new(&bench.dir)?;
    let mut server = drive.start(&bench.binary)?;
    let mut starts = Vec::new();
    for round in 0..STARTS {
        let writes = Plan {
            size: SIZES[round % SIZES.len()],
            concurrency: CLIENTS,
            warmup: Duration::ZERO,
            duration: Some(WRITE_TIME),
            ..plan(bench, &server, Kind::Put, &format!("round-{round}"))
        };
        prepare(server.endpoint(), &writes)?;
        clean_run(&server, &writes)?;
        // Dropping a server kills it.
        drop(server);
        server = drive.start(&bench.binary)?;
        starts.push(server.ready_after());
    }
    server.stop()?;
    Ok(starts)
}

fn slowest(name: &'static str, starts: &[Duration]) -> Reading {
    let millis: Vec<f64> = starts.iter().map(|start| start.as_secs_f64() * 1e3).collect();
    Reading {
        name,
        value: millis.iter().copied().fold(f64::NAN, f64::max),
        scale: 1.0,
        detail: format!("{} starts, median {} ms", millis.len(), spread(&millis, 0)),
    }
}
