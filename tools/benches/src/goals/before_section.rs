//! PUT, GET, HEAD and DELETE of 4 KiB, and PUT and GET of 1 MiB, compared with an earlier binary.
//! Each of the two has a drive of its own, and they run in turn.

use std::path::Path;
use std::time::Duration;

use super::object_section::{clean_run, cpu_us, plan};
use super::rounds::{median, spread};
use super::server::Drive;
use super::{Bench, Reading, Report};
use crate::load::{KeySpace, Kind, Operation, Order, Plan, prepare};

pub(super) const NAMES: &[&str] = &[
    "before-put",
    "before-get",
    "before-head",
    "before-delete",
    "before-large-put",
    "before-large-get",
];

/// Objects that are read.
const OBJECTS: u64 = 50_000;
const LARGE_OBJECTS: u64 = 256;
/// The most large objects that a round writes.
const LARGE_PUTS: u64 = 500;

/// One of the two binaries, and what each operation costs with it, round by round.
struct Side<'a> {
    binary: &'a Path,
    drive: Drive,
    costs: [Vec<f64>; NAMES.len()],
    rates: [Vec<f64>; NAMES.len()],
}

pub(super) fn measure(bench: &Bench, report: &mut Report) -> anyhow::Result<()> {
    let Some(before) = &bench.before else {
        let why = "not measured: name an earlier binary with --before or COFFER_BENCH_BEFORE";
        report.skip(NAMES, why);
        return Ok(());
    };
    let rounds = if bench.quick { 3 } else { 7 };
    let side = |binary| -> anyhow::Result<Side<'_>> {
        let drive = Drive::new(&bench.dir)?;
        Ok(Side { binary, drive, costs: Default::default(), rates: Default::default() })
    };
    let mut sides = [side(before)?, side(&bench.binary)?];
    // The first round writes the objects that all rounds read, and is not counted.
    for round in 0..=rounds {
        let order = if round % 2 == 0 { [0, 1] } else { [1, 0] };
        for side in order {
            sides[side].run(bench, round)?;
        }
    }
    let [old, new] = &sides;
    for (what, name) in NAMES.iter().enumerate() {
        if bench.wants(name) {
            report.add(Reading {
                name,
                value: median(&new.costs[what]) / median(&old.costs[what]),
                scale: 1.0,
                detail: format!(
                    "{rounds} rounds in turn, server CPU: now {} us, before {} us; \
                     rate: now {}/s, before {}/s",
                    spread(&new.costs[what], 1),
                    spread(&old.costs[what], 1),
                    spread(&new.rates[what], 0),
                    spread(&old.rates[what], 0)
                ),
            });
        }
    }
    Ok(())
}

impl Side<'_> {
    /// Starts a server for this round only, so that neither binary works while the other is
    /// measured.
    fn run(&mut self, bench: &Bench, round: u64) -> anyhow::Result<()> {
        let server = self.drive.start(self.binary)?;
        let mut gets = plan(bench, &server, Kind::Get, "before");
        gets.objects = if round == 0 { OBJECTS } else { 0 };
        prepare(server.endpoint(), &gets)?;
        gets.objects = OBJECTS;
        gets.warmup = Duration::from_millis(if bench.quick { 300 } else { 1_000 });
        gets.duration = Some(Duration::from_secs(if bench.quick { 1 } else { 3 }));
        let prefix = format!("put-{round}/");
        let keys = KeySpace { prefix, order: Order::Asc, seed: 5, folders: 0 };
        let puts = Plan { operation: Operation::One(Kind::Put), keys, ..gets.clone() };
        let heads = Plan { operation: Operation::One(Kind::Head), ..gets.clone() };
        let put = clean_run(&server, &puts)?;
        // At least as many objects exist as the window counted, because the warm-up wrote some too.
        let there = put.all.operations;
        let operation = Operation::One(Kind::Delete);
        let deletes = Plan { operation, objects: there, warmup: Duration::ZERO, ..puts };
        let (get, head) = (clean_run(&server, &gets)?, clean_run(&server, &heads)?);
        let delete = clean_run(&server, &deletes)?;

        let bucket = "before-large".to_owned();
        let mut large_gets = Plan { bucket, size: 1 << 20, concurrency: 32, ..gets };
        large_gets.objects = if round == 0 { LARGE_OBJECTS } else { 0 };
        prepare(server.endpoint(), &large_gets)?;
        large_gets.objects = LARGE_OBJECTS;
        let large_get = clean_run(&server, &large_gets)?;
        let large_puts = Plan {
            operation: Operation::One(Kind::Put),
            first: LARGE_OBJECTS + round * LARGE_PUTS,
            count: Some(LARGE_PUTS),
            warmup: Duration::ZERO,
            ..large_gets
        };
        let large_put = clean_run(&server, &large_puts)?;
        if round > 0 {
            for (what, measured) in
                [put, get, head, delete, large_put, large_get].iter().enumerate()
            {
                self.costs[what].push(cpu_us(measured));
                self.rates[what].push(measured.all.per_second);
            }
        }
        server.stop()
    }
}
