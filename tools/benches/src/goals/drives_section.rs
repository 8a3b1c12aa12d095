//! Six drives beside one, and what it costs to lose, replace and add a drive. They are folders on
//! one disk, so CPU time and bytes count, not rates.

#![expect(clippy::cast_precision_loss, reason = "sizes are far below 2^52 bytes")]

use std::path::PathBuf;
use std::time::{Duration, Instant};
use std::{fs, thread};

use anyhow::{Context as _, ensure};
use coffer_mgmt_api::Drives;
use serde_json::json;

use super::object_section::{clean_run, cpu_s, cpu_us, plan};
use super::policies_section::call;
use super::rounds::{median, spread, turns};
use super::server::{Drive, Server};
use super::{Bench, Reading, Report, block};
use crate::load::{Client, Endpoint, Kind, PayloadSigning, Plan, Request, prepare};

pub(super) const NAMES: &[&str] = &[
    "drives-put",
    "drives-get",
    "drives-degraded",
    "drives-heal",
    "drives-heal-p99",
    "drives-add",
];

/// Also in a quick run: a new drive gets nothing unless its share is more than a segment.
const OBJECTS: u64 = 16;
const SIZE: usize = 64 << 20;
const GIGABYTES: f64 = OBJECTS as f64 * SIZE as f64 / 1e9;
/// How long any wait may take.
const LIMIT: Duration = Duration::from_secs(150);
const LOOK_AGAIN: Duration = Duration::from_millis(50);
const DRIVES: &str = "/api/v1/drives";

pub(super) fn measure(bench: &Bench, report: &mut Report) -> anyhow::Result<()> {
    if bench.wants("drives-put") {
        let six = Site::on(bench, 6)?;
        report.add(beside_one(bench, &six, "drives-put", Site::small_puts)?);
        six.server.stop()?;
    }
    if bench.wants_any(&["drives-add", "drives-heal-p99"]) {
        let five = Site::on(bench, 5)?;
        five.large_gets(bench)?;
        match sixth_drive(&five) {
            Ok(reading) => report.add(reading),
            Err(error) => report.fail(&["drives-add"], &format!("{error:#}")),
        }
        report.add(requests_while_healing(bench, &five)?);
        five.server.stop()?;
    }
    if bench.wants("drives-get") {
        let six = Site::on(bench, 6)?;
        report.add(beside_one(bench, &six, "drives-get", Site::large_gets)?);
        six.server.stop()?;
    }
    if bench.wants("drives-heal") {
        let (scale, six) = (bench.scale()?.get_scale(), Site::on(bench, 6)?);
        six.large_gets(bench)?;
        report.add(healing(&six, scale)?);
        six.server.stop()?;
    }
    if bench.wants("drives-degraded") {
        let (scale, seven) = (bench.scale()?.get_scale(), Site::with(bench, 7, Some(3))?);
        report.add(two_gone(&seven, &seven.large_gets(bench)?, scale)?);
        seven.server.stop()?;
    }
    Ok(())
}

/// The same load on six drives and on one, in turn.
fn beside_one(
    bench: &Bench,
    six: &Site,
    name: &'static str,
    load: fn(&Site, &Bench) -> anyhow::Result<Plan>,
) -> anyhow::Result<Reading> {
    let one = Site::on(bench, 1)?;
    let mut sides = [(six, load(six, bench)?, Vec::new()), (&one, load(&one, bench)?, Vec::new())];
    let rounds = if bench.quick { 3 } else { 5 };
    // The first round fills the caches, and is not counted.
    for round in 0..=rounds {
        for (site, requests, costs) in turns(&mut sides, round) {
            let measured = clean_run(&site.server, requests)?;
            requests.first += 1_000_000;
            if round > 0 {
                costs.push(cpu_us(&measured));
            }
        }
    }
    let [many, single] = sides.map(|(_, _, costs)| costs);
    one.server.stop()?;
    let detail = format!(
        "{rounds} rounds in turn, server CPU: six drives {} us, one {} us",
        spread(&many, 1),
        spread(&single, 1)
    );
    Ok(Reading { name, value: median(&many) / median(&single), scale: 1.0, detail })
}

/// Ideally the new drive gets a sixth of all shards, and nothing else moves.
fn sixth_drive(site: &Site) -> anyhow::Result<Reading> {
    let ideal = site.drives()?.drives.iter().map(|drive| drive.stored).sum::<u64>() / 6;
    let before = site.moved()?;
    site.add(6)?;
    site.until_safe()?;
    site.until_quiet()?;
    let moved = site.moved()? - before;
    let detail = format!("{} MiB moved, ideally {} MiB", moved >> 20, ideal >> 20);
    ensure!(ideal > 0 && 2 * moved >= ideal, "the new drive did not get its share: {detail}");
    Ok(Reading { name: "drives-add", value: moved as f64 / ideal as f64, scale: 1.0, detail })
}

/// One drive of six is replaced, so each object lacks a shard.
fn healing(site: &Site, scale: f64) -> anyhow::Result<Reading> {
    let (cpu, moved) = (site.cpu()?, site.moved()?);
    site.lose(&[2])?;
    site.add(7)?;
    site.until_safe()?;
    let (cpu, moved) = (site.cpu()? - cpu, site.moved()? - moved);
    let detail = format!("{cpu:.2} CPU-s, {} MiB of shards written", moved >> 20);
    ensure!(4 * moved >= OBJECTS * SIZE as u64, "not every object was healed: {detail}");
    Ok(Reading { name: "drives-heal", value: GIGABYTES / cpu, scale, detail })
}

/// The rounds without healing come last, or their objects would have to be healed as well.
fn requests_while_healing(bench: &Bench, site: &Site) -> anyhow::Result<Reading> {
    let duration = Some(Duration::from_millis(500));
    let mut puts = Plan { duration, ..site.small_puts(bench)? };
    let mut round = || {
        puts.first += 1_000_000;
        clean_run(&site.server, &puts).map(|measured| measured.all.p99_ms)
    };
    site.lose(&[2])?;
    site.add(7)?;
    until("healing to begin", || Ok(site.drives()?.moving.is_some()))?;
    let mut beside = vec![round()?];
    while beside.len() < 9 && site.drives()?.moving.is_some() {
        beside.push(round()?);
    }
    site.until_safe()?;
    site.until_quiet()?;
    let alone = (0..9).map(|_| round()).collect::<anyhow::Result<Vec<_>>>()?;
    let detail = format!(
        "{} ms in {} rounds of 0.5 s, {} ms afterwards",
        spread(&beside, 1),
        beside.len(),
        spread(&alone, 1)
    );
    let value = median(&beside) / median(&alone);
    Ok(Reading { name: "drives-heal-p99", value, scale: 1.0, detail })
}

/// With 4+3, not 4+2: last copies would be healed at once, and that would be measured, too. A read
/// needs four shards either way. Parity is a larger share here, so fewer of the lost ones are data.
fn two_gone(site: &Site, gets: &Plan, scale: f64) -> anyhow::Result<Reading> {
    site.lose(&[3, 5])?;
    site.until_quiet()?;
    let moved = site.moved()?;
    let round = |_| clean_run(&site.server, gets).map(|it| it.bytes as f64 / 1e9 / cpu_s(&it));
    // The first round fills the caches, and is not counted.
    let rates = (0..4).map(round).collect::<anyhow::Result<Vec<_>>>()?.split_off(1);
    ensure!(site.moved()? == moved, "objects were healed meanwhile");
    let detail = format!("3 rounds with 4+3: {} GB", spread(&rates, 2));
    Ok(Reading { name: "drives-degraded", value: median(&rates), scale, detail })
}

fn mover_rests(all: &Drives) -> bool {
    all.moving.is_none() && all.redundancy.is_some_and(|count| count.counted)
}

fn until(what: &str, holds: impl Fn() -> anyhow::Result<bool>) -> anyhow::Result<()> {
    let began = Instant::now();
    while !holds()? {
        ensure!(began.elapsed() < LIMIT, "waited {LIMIT:?} for {what}");
        thread::sleep(LOOK_AGAIN);
    }
    Ok(())
}

/// The folder of a further drive; these are numbered from 2.
fn folder(first: &Drive, number: usize) -> PathBuf {
    first.store().with_file_name(format!("drive-{number}"))
}

/// A server with its drives.
struct Site {
    server: Server,
    first: Drive,
    api: Client,
}

impl Site {
    fn on(bench: &Bench, drives: usize) -> anyhow::Result<Self> {
        Self::with(bench, drives, None)
    }

    fn with(bench: &Bench, drives: usize, parity: Option<u8>) -> anyhow::Result<Self> {
        let first = Drive::new(&bench.dir)?;
        let others: Vec<_> = (2..=drives).map(|number| folder(&first, number)).collect();
        others.iter().try_for_each(fs::create_dir)?;
        let server = first.start_with(&bench.binary, (&others, parity), LIMIT)?;
        let api = Client::of_service(server.management(), PayloadSigning::Signed, "coffer");
        let site = Self { server, first, api };
        if drives > 1 {
            site.until_safe()?;
        }
        Ok(site)
    }

    /// Creates a bucket. Returns a round of PUTs into it.
    fn small_puts(&self, bench: &Bench) -> anyhow::Result<Plan> {
        let puts = Plan {
            warmup: Duration::from_millis(100),
            duration: Some(Duration::from_secs(if bench.quick { 1 } else { 2 })),
            ..plan(bench, &self.server, Kind::Put, "small")
        };
        prepare(self.server.endpoint(), &puts)?;
        Ok(puts)
    }

    /// Writes the large objects. Returns a round of as many GETs.
    fn large_gets(&self, bench: &Bench) -> anyhow::Result<Plan> {
        let gets = Plan {
            size: SIZE,
            objects: OBJECTS,
            concurrency: 4,
            warmup: Duration::ZERO,
            duration: None,
            count: Some(OBJECTS),
            ..plan(bench, &self.server, Kind::Get, "large")
        };
        prepare(self.server.endpoint(), &gets)?;
        self.until_quiet()?;
        Ok(gets)
    }

    fn add(&self, number: usize) -> anyhow::Result<()> {
        let path = folder(&self.first, number);
        fs::create_dir(&path)?;
        let body = json!({ "path": path.to_string_lossy() }).to_string();
        let post = Request { method: "POST", path: DRIVES, ..Request::default() };
        call(&self.api, Request { body: body.as_bytes(), ..post }).map(drop)
    }

    /// Moves the folders away, because deleting them would keep the disk busy.
    fn lose(&self, numbers: &[usize]) -> anyhow::Result<()> {
        for number in numbers {
            let path = folder(&self.first, *number);
            fs::rename(&path, path.with_extension("gone"))?;
        }
        until("the drives to be missed", || {
            let all = self.drives()?;
            Ok(all.drives.iter().filter(|drive| !drive.state.serves()).count() == numbers.len())
        })
    }

    fn until_safe(&self) -> anyhow::Result<()> {
        until("the store to be safe", || {
            let all = self.drives()?;
            Ok(all.safe && mover_rests(&all) && all.drives.iter().all(|it| it.state.serves()))
        })
    }

    fn until_quiet(&self) -> anyhow::Result<()> {
        until("background jobs to end", || {
            let before = self.cpu()?;
            thread::sleep(Duration::from_secs(1));
            Ok(self.cpu()? - before < 0.035)
        })
    }

    fn drives(&self) -> anyhow::Result<Drives> {
        let get = Request { method: "GET", path: DRIVES, ..Request::default() };
        Ok(serde_json::from_value(call(&self.api, get)?)?)
    }

    fn cpu(&self) -> anyhow::Result<f64> {
        Ok(self.server.usage()?.cpu.as_secs_f64())
    }

    /// Bytes of shards that the mover has written.
    fn moved(&self) -> anyhow::Result<u64> {
        let unsigned = Endpoint { credentials: None, ..self.server.management().clone() };
        let client = Client::new(&unsigned, PayloadSigning::Unsigned);
        let get = Request { method: "GET", path: "/metrics", ..Request::default() };
        let text = String::from_utf8(block(async { Ok(client.call(get, LIMIT).await?) })?)?;
        let figure = text.lines().find_map(|line| line.strip_prefix("coffer_moved_bytes_total "));
        Ok(figure.context("the metrics lack the moved bytes")?.parse()?)
    }
}
