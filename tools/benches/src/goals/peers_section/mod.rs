//! Coffer's rate against that of versitygw, MinIO and Garage, in alternating rounds of one run.
//! `tools/benches/README.md` describes the method and each server's configuration.

pub(super) mod delivery;
mod deployment;
mod garage;
pub(super) mod import;
mod minio;
mod node;
mod side;
mod table;
pub(super) mod tier;

use std::fmt::Write as _;
use std::fs::File;
use std::os::unix::fs::FileExt as _;
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::Context as _;

use self::deployment::Deployment;
use self::side::Side;
use self::table::{GROUPS, Group, Row};
use super::rounds::turns;
use super::{Bench, Report, block, wait};
use crate::engine::settle;
use crate::load::Kind;

/// A running peer.
struct Rival {
    /// Its position among the peers of the group, and so among the goals of each row.
    column: usize,
    side: Side,
}

pub(super) fn names() -> Vec<&'static str> {
    GROUPS.iter().flat_map(|group| group.rows).flat_map(|row| row.goals).copied().collect()
}

pub(super) fn measure(bench: &Bench, report: &mut Report) -> anyhow::Result<()> {
    for group in GROUPS {
        let mut rivals = start_peers(bench, report, group);
        if rivals.is_empty() {
            continue;
        }
        // The disk may still be discarding the files of the previous group.
        block(settle(&bench.dir))?;
        let mut coffer = Deployment::coffer(bench, group.topology).map(Side::new);
        for row in group.rows {
            let wanted = rivals.iter_mut().filter(|rival| bench.wants(row.goals[rival.column]));
            let (goals, peers): (Vec<_>, Vec<_>) =
                wanted.map(|rival| (row.goals[rival.column], &mut rival.side)).unzip();
            match &mut coffer {
                Ok(_) if goals.is_empty() => {}
                Ok(coffer) => {
                    let mut sides = vec![coffer];
                    sides.extend(peers);
                    if let Err(error) = compare(bench, report, row, &mut sides, &goals) {
                        report.fail(&goals, &format!("{error:#}"));
                    }
                }
                Err(error) => report.fail(&goals, &format!("coffer: {error:#}")),
            }
        }
    }
    Ok(())
}

/// Starts MinIO on one drive, with further environment variables.
pub(super) fn single_minio(
    binary: &Path,
    bench: &Bench,
    settings: &[(&str, &str)],
) -> anyhow::Result<node::Node> {
    minio::start(binary, &bench.dir, node::Topology::OneDrive, settings)?.pop().context("no node")
}

/// Starts the wanted peers. One that is missing or does not start affects only its own goals.
fn start_peers(bench: &Bench, report: &mut Report, group: &Group) -> Vec<Rival> {
    let mut rivals = Vec::new();
    for (column, peer) in group.peers.iter().enumerate() {
        let goals: Vec<_> = group.rows.iter().map(|row| row.goals[column]).collect();
        if !bench.wants_any(&goals) {
            continue;
        }
        match peer.binary(bench) {
            Err(reason) => report.skip(&goals, &format!("not measured: {reason}")),
            Ok(binary) => match peer.start(binary, &bench.dir, group.topology) {
                Ok(deployment) => rivals.push(Rival { column, side: Side::new(deployment) }),
                Err(error) => report.fail(&goals, &format!("{}: {error:#}", peer.name())),
            },
        }
    }
    rivals
}

/// Measures one row. The first side is Coffer, and each of the others has a goal.
fn compare(
    bench: &Bench,
    report: &mut Report,
    row: &Row,
    sides: &mut [&mut Side],
    goals: &[&'static str],
) -> anyhow::Result<()> {
    let pids: Vec<u32> = sides.iter().flat_map(|side| side.deployment.pids()).collect();
    for side in &mut *sides {
        side.warm_up(bench, row).context(side.deployment.name)?;
    }
    let mut disturbed = 0;
    for round in 0..if bench.quick { 3 } else { 5 } {
        for side in turns(sides, round) {
            // No server may pay for the dirty pages or the background jobs of another.
            rustix::fs::syncfs(File::open(&bench.dir)?)?;
            let timeout = Duration::from_secs(if bench.quick { 2 } else { 20 });
            if !wait::until_idle(&pids, Duration::from_millis(200), timeout)? {
                disturbed += 1;
            }
            side.measure_round(bench, row).context(side.deployment.name)?;
        }
    }
    for (goal, peer) in goals.iter().zip(&sides[1..]) {
        let mut reading = sides[0].rounds.beside(&peer.rounds, peer.deployment.name, goal);
        if row.flush_bound {
            write!(reading.detail, "; the disk: {:.0} flushes a second", flush_rate(&bench.dir)?)?;
        }
        if row.kind == Kind::Put && row.size >= 1 << 20 {
            write!(reading.detail, "; the disk: {:.0} MiB a second", write_rate(&bench.dir)?)?;
        }
        if disturbed > 0 {
            write!(reading.detail, "; rounds that began while a server was busy: {disturbed}")?;
        }
        report.add(reading);
    }
    Ok(())
}

/// Flushed writes of 4 KiB per second, into a file that is already written, as a WAL segment is.
fn flush_rate(directory: &Path) -> anyhow::Result<f64> {
    const PAGES: u32 = 1_000;
    let file = tempfile::tempfile_in(directory)?;
    let write = |page: u32, byte: u8| file.write_all_at(&[byte; 4096], u64::from(page) * 4096);
    (0..PAGES).try_for_each(|page| write(page, 0))?;
    file.sync_all()?;
    let began = Instant::now();
    for page in 0..PAGES {
        write(page, 1)?;
        file.sync_data()?;
    }
    Ok(f64::from(PAGES) / began.elapsed().as_secs_f64())
}

/// Sequential writes with one flush at their end, in MiB per second.
fn write_rate(directory: &Path) -> anyhow::Result<f64> {
    const MEBIBYTES: u32 = 512;
    let (file, bytes) = (tempfile::tempfile_in(directory)?, vec![1; 1 << 20]);
    let began = Instant::now();
    (0..MEBIBYTES).try_for_each(|at| file.write_all_at(&bytes, u64::from(at) << 20))?;
    file.sync_data()?;
    Ok(f64::from(MEBIBYTES) / began.elapsed().as_secs_f64())
}
