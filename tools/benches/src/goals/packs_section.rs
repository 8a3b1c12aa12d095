//! Objects of 32 KiB on six drives: the space that they take once they are in packs, and what reading
//! them costs then. A second store has its rebalancer paused, and so keeps them as copies.
#![expect(clippy::cast_precision_loss, reason = "sizes are far below 2^52 bytes")]

use std::time::Duration;

use super::growth_section::{TIMEOUT, start};
use super::object_section::{clean_run, plan};
use super::rounds::{Rounds, turns};
use super::server::{Drive, Server};
use super::space::{self, DiskUse};
use super::{Bench, Reading, Report, wait};
use crate::load::{Kind, Order, Plan, prepare};

pub(super) const NAMES: &[&str] = &["packs-disk", "packs-get"];

const SIZE: usize = 32 << 10;
/// Longer than two rounds of packing.
const QUIET: Duration = Duration::from_secs(70);

struct Store {
    server: Server,
    drive: Drive,
    empty: DiskUse,
    gets: Plan,
    rounds: Rounds,
}

pub(super) fn measure(bench: &Bench, report: &mut Report) -> anyhow::Result<()> {
    if bench.wants("packs-disk") {
        let store = Store::fill(bench, if bench.quick { 100_000 } else { 400_000 }, true)?;
        let used = space::at_rest(&store.server, &store.drive, QUIET)?;
        let bytes = (store.gets.objects * SIZE as u64) as f64;
        report.add(Reading {
            name: "packs-disk",
            value: used.total().saturating_sub(store.empty.total()) as f64 / bytes,
            scale: 1.0,
            detail: format!("{} objects: {used}; when empty: {}", store.gets.objects, store.empty),
        });
    }
    if bench.wants("packs-get") {
        // Few enough for the page cache, also as copies.
        let mut stores = [Store::fill(bench, 30_000, true)?, Store::fill(bench, 30_000, false)?];
        space::at_rest(&stores[0].server, &stores[0].drive, QUIET)?;
        for round in 0..5 {
            for store in turns(&mut stores, round) {
                store.rounds.add(clean_run(&store.server, &store.gets)?);
            }
        }
        report.add(stores[0].rounds.beside(&stores[1].rounds, "as copies", "packs-get"));
    }
    Ok(())
}

impl Store {
    fn fill(bench: &Bench, objects: u64, packs: bool) -> anyhow::Result<Self> {
        let drive = Drive::new(&bench.dir)?;
        let server = start(bench, &drive)?;
        wait::until_healthy(&server, TIMEOUT)?;
        if !packs {
            server.command(&bench.binary, &["drive", "throttle", "0"])?;
        }
        let empty = space::at_rest(&server, &drive, Duration::from_secs(5))?;
        let mut gets = Plan {
            size: SIZE,
            objects,
            concurrency: 32,
            ..plan(bench, &server, Kind::Get, "packs")
        };
        gets.keys.order = Order::Random;
        prepare(server.endpoint(), &gets)?;
        Ok(Self { server, drive, empty, gets, rounds: Rounds::default() })
    }
}
