//! Backups to a folder on the same file system: the first, the next, and requests meanwhile. Keys
//! are random, so the 1 % that change are spread over the whole index.

#![expect(clippy::cast_precision_loss, reason = "sizes are far below 2^52 bytes")]

use std::path::Path;
use std::time::Duration;
use std::{fs, thread};

use anyhow::{Context, ensure};

use super::object_section::{clean_run, plan};
use super::server::{Drive, Server};
use super::{Bench, Reading, Report};
use crate::load::{Kind, Operation, Order, Plan, prepare};

pub(super) const NAMES: &[&str] = &[
    "backup-large",
    "backup-large-bytes",
    "backup-large-cpu",
    "backup-large-p99",
    "backup-small",
    "backup-small-bytes",
    "backup-small-cpu",
    "backup-small-p99",
];

pub(super) fn measure(bench: &Bench, report: &mut Report) -> anyhow::Result<()> {
    let stores = [(100_000, (10 << 30) / 100_000), (1_000_000, 4 << 10)];
    for (names, (objects, size)) in NAMES.chunks(4).zip(stores) {
        if bench.wants_any(names) {
            let objects = if bench.quick { objects / 10 } else { objects };
            for (name, (value, detail)) in names.iter().zip(store(bench, objects, size)?) {
                report.add(Reading { name, value, scale: 1.0, detail });
            }
        }
    }
    Ok(())
}

fn store(bench: &Bench, objects: u64, size: usize) -> anyhow::Result<[(f64, String); 4]> {
    let drive = Drive::new(&bench.dir)?;
    let (server, target) = (drive.start(&bench.binary)?, drive.store().with_file_name("backups"));
    let mut puts = Plan { warmup: Duration::ZERO, ..plan(bench, &server, Kind::Put, "saved") };
    puts.keys.order = Order::Random;
    let fill = Plan { size, count: Some(objects), duration: None, ..puts.clone() };
    prepare(server.endpoint(), &fill)?;
    clean_run(&server, &fill)?;
    let gets = Plan { operation: Operation::One(Kind::Get), objects, ..fill.clone() };
    let back_up = || back_up(bench, &server, &target);
    let reading = cpu_of(&server, || clean_run(&server, &gets).map(drop))?;
    let (first, all) = (cpu_of(&server, back_up)?, bytes_in(&target)?);
    ensure!(all > objects * size as u64, "packs were equal, so not all were written");
    clean_run(&server, &Plan { count: Some(objects / 100), ..fill })?;
    let (second, added) = (cpu_of(&server, back_up)?, bytes_in(&target)? - all);

    fs::remove_dir_all(&target)?;
    cpu_of(&server, || Ok(()))?;
    let mut puts = Plan { first: objects, duration: Some(Duration::from_secs(4)), ..puts };
    let alone = p99(&server, &mut puts, |round| round < 3)?;
    let beside = thread::scope(|scope| {
        let backup = scope.spawn(back_up);
        let beside = p99(&server, &mut puts, |round| round < 3 && !backup.is_finished());
        backup.join().expect("it does not panic").and(beside)
    })?;
    server.stop()?;
    Ok([
        (first / reading, format!("{first:.2} and {reading:.2} CPU-s")),
        (100.0 * added as f64 / all as f64, format!("{} of {} MiB", added >> 20, all >> 20)),
        (100.0 * second / first, format!("{second:.2} CPU-s")),
        (beside / alone, format!("{beside:.1} and {alone:.1} ms, medians of rounds of 4 s")),
    ])
}

/// The server's CPU time for some work, once the background jobs for earlier work are done.
fn cpu_of(server: &Server, work: impl FnOnce() -> anyhow::Result<()>) -> anyhow::Result<f64> {
    let cpu = || server.usage().map(|usage| usage.cpu.as_secs_f64());
    let mut before = f64::MIN;
    while cpu()? - before > 0.03 {
        before = cpu()?;
        thread::sleep(Duration::from_secs(2));
    }
    let before = cpu()?;
    work()?;
    Ok(cpu()? - before)
}

fn p99(server: &Server, puts: &mut Plan, goes_on: impl Fn(usize) -> bool) -> anyhow::Result<f64> {
    let mut rounds = Vec::new();
    while rounds.is_empty() || goes_on(rounds.len()) {
        rounds.push(clean_run(server, puts)?.all.p99_ms);
        puts.first += 1_000_000;
    }
    rounds.sort_by(f64::total_cmp);
    Ok(rounds[rounds.len() / 2])
}

pub(super) fn back_up(bench: &Bench, server: &Server, target: &Path) -> anyhow::Result<()> {
    let target = target.to_str().context("the folder has a plain name")?;
    server.command(&bench.binary, &["backup", "create", "--take-over", target]).map(drop)
}

pub(super) fn bytes_in(path: &Path) -> std::io::Result<u64> {
    if path.is_file() {
        return Ok(path.metadata()?.len());
    }
    fs::read_dir(path)?.map(|entry| bytes_in(&entry?.path())).sum()
}
