//! GET of 1 and 10 MiB, compared with two other servers that have the same objects: versitygw,
//! which keeps each of them as a file, and a program that only reads, verifies and sends files. All
//! three have warm caches. They are measured in turn, and are idle while another one is.

use std::process::Command;
use std::time::Duration;

use anyhow::Context as _;

use super::object_section::{clean_run_at, plan};
use super::rounds::{Rounds, turns};
use super::server::{Drive, Server};
use super::{Bench, Report, block};
use crate::child::ChildServer;
use crate::engine::settle;
use crate::load::{Endpoint, Kind, Plan, prepare};

/// Each length, then each number of clients, then each of the other servers.
pub(super) const NAMES: &[&str] = &[
    "large-get-1m-1-files",
    "large-get-1m-1-peer",
    "large-get-1m-32-files",
    "large-get-1m-32-peer",
    "large-get-10m-1-files",
    "large-get-10m-1-peer",
    "large-get-10m-32-files",
    "large-get-10m-32-peer",
];

/// MiB of all objects of one length: more than the CPU's caches hold.
const SET: usize = 320;

/// A server that has the objects.
struct Side {
    title: &'static str,
    endpoint: Endpoint,
    pids: Vec<u32>,
    rounds: Rounds,
}

impl Side {
    fn new(title: &'static str, endpoint: &Endpoint, pids: Vec<u32>) -> Self {
        Self { title, endpoint: endpoint.clone(), pids, rounds: Rounds::default() }
    }
}

pub(super) fn measure(bench: &Bench, report: &mut Report) -> anyhow::Result<()> {
    if !can_compare(bench, report, NAMES) {
        return Ok(());
    }
    let drives = [Drive::new(&bench.dir)?, Drive::new(&bench.dir)?, Drive::new(&bench.dir)?];
    let coffer = drives[0].start(&bench.binary)?;
    let mut plain_files = Command::new(&bench.program);
    plain_files.arg("--plain-files").arg(drives[1].store());
    let files = ChildServer::start(plain_files).context("the server of plain files")?;
    let versitygw = bench.versitygw.as_ref();
    let versitygw = versitygw.map(|binary| drives[2].start_versitygw(binary)).transpose()?;
    let mut sides = vec![
        Side::new("coffer", coffer.endpoint(), coffer.pids()),
        Side::new("plain files", files.endpoint(), vec![files.pid()]),
    ];
    sides.extend(versitygw.iter().map(|it| Side::new("versitygw", it.endpoint(), it.pids())));
    for (mib, names) in [1, 10].into_iter().zip(NAMES.as_chunks::<4>().0) {
        if !bench.wants_any(names) {
            continue;
        }
        let gets = fill(bench, &coffer, &sides, mib)?;
        for (concurrency, names) in [1, 32].into_iter().zip(names.as_chunks::<2>().0) {
            if !bench.wants_any(names) {
                continue;
            }
            compare(bench, &mut sides, &Plan { concurrency, ..gets.clone() })?;
            for (name, other) in names.iter().zip(&sides[1..]) {
                if bench.wants(name) {
                    report.add(sides[0].rounds.beside(&other.rounds, other.title, name));
                }
            }
        }
    }
    coffer.stop()
}

/// Whether any of these goals is wanted and can be measured. Those that compare with versitygw are
/// skipped if it was not named.
pub(super) fn can_compare(bench: &Bench, report: &mut Report, names: &[&'static str]) -> bool {
    if bench.versitygw.is_some() {
        return bench.wants_any(names);
    }
    let (with_peer, others): (Vec<&'static str>, Vec<&'static str>) =
        names.iter().copied().partition(|name| name.ends_with("-peer"));
    let why = "not measured: name a versitygw with --versitygw or COFFER_BENCH_VERSITYGW";
    report.skip(&with_peer, why);
    bench.wants_any(&others)
}

/// Writes the objects of one length to all servers; returns how to read them.
fn fill(bench: &Bench, coffer: &Server, sides: &[Side], mib: usize) -> anyhow::Result<Plan> {
    let mut gets = plan(bench, coffer, Kind::Get, &format!("large-{mib}"));
    gets.size = mib << 20;
    gets.objects = (SET / mib) as u64;
    gets.warmup = Duration::from_millis(300);
    gets.duration = Some(Duration::from_secs(if bench.quick { 1 } else { 2 }));
    for side in sides {
        prepare(&side.endpoint, &gets).context(side.title)?;
    }
    // Only Coffer has flushed them. The rest must not be written while reads are measured.
    block(settle(&bench.dir))?;
    Ok(gets)
}

fn compare(bench: &Bench, sides: &mut [Side], gets: &Plan) -> anyhow::Result<()> {
    let rounds = if bench.quick { 3 } else { 5 };
    for side in &mut *sides {
        side.rounds = Rounds::default();
    }
    // The first round is not counted: it warms the caches, and the client compares the bytes. Later
    // it does not, because that would take time from the cores that the servers need.
    for round in 0..=rounds {
        for side in turns(sides, round) {
            let gets = Plan { pids: side.pids.clone(), verify: round == 0, ..gets.clone() };
            let measured = clean_run_at(&side.endpoint, &gets).context(side.title)?;
            if round > 0 {
                side.rounds.add(measured);
            }
        }
    }
    Ok(())
}
