//! What many small objects cost on six drives: startup, memory, disk space and incremental backups.
//! Startup is compared with a store that has a tenth of the objects.

#![expect(clippy::cast_precision_loss, reason = "sizes are far below 2^52 bytes")]

use std::ops::Range;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;
use std::time::Duration;
use std::{fs, io};

use anyhow::ensure;

use super::backup_section::{back_up, bytes_in};
use super::object_section::{clean_run, plan};
use super::rounds::{median, spread, turns};
use super::server::{Drive, Server};
use super::space::DiskUse;
use super::{Bench, Reading, Report, wait};
use crate::load::{Kind, Order, Plan, prepare};
use crate::process::Usage;

pub(super) const NAMES: &[&str] =
    &["growth-ready", "growth-healthy", "growth-memory", "growth-disk", "growth-incremental"];

pub(super) const DRIVES: usize = 6;
/// For each wait; long enough for ten million objects.
pub(super) const TIMEOUT: Duration = Duration::from_mins(20);
/// Before the second backup, 1 % of every so many consecutive objects are overwritten.
const OVERWRITE_STEP: usize = 10_000;

/// A stopped store, and what was measured with it.
struct Store {
    drive: Drive,
    objects: u64,
    /// The server that wrote the objects, once it was idle.
    filled: Usage,
    starts: Vec<Start>,
}

/// What a server had used at two moments after a clean stop.
struct Start {
    ready: Usage,
    healthy: Usage,
}

pub(super) fn measure(bench: &Bench, report: &mut Report) -> anyhow::Result<()> {
    let mut large = Store::fill(bench, bench.growth_objects)?;
    let scope = format!("{} objects of {} bytes", large.objects, bench.growth_size);
    let mut add = |reading: Reading| {
        report.add(Reading { detail: format!("{scope}: {}", reading.detail), ..reading });
    };
    add(large.disk_use(bench)?);
    if bench.wants_any(&["growth-ready", "growth-healthy", "growth-memory"]) {
        let mut small = Store::fill(bench, bench.growth_objects / 10)?;
        for round in 0..if bench.quick { 3 } else { 5 } {
            for store in turns(&mut [&mut small, &mut large], round) {
                store.measure_start(bench)?;
            }
        }
        add(large.start_cost("growth-ready", &small, |start| start.ready));
        add(large.start_cost("growth-healthy", &small, |start| start.healthy));
        add(large.memory(&small));
    }
    if bench.wants("growth-incremental") {
        add(large.incremental_backup(bench)?);
    }
    Ok(())
}

impl Store {
    fn fill(bench: &Bench, objects: u64) -> anyhow::Result<Self> {
        let drive = Drive::new(&bench.dir)?;
        let server = start(bench, &drive)?;
        wait::until_healthy(&server, TIMEOUT)?;
        let puts = puts(bench, &server, 0..objects);
        prepare(server.endpoint(), &puts)?;
        clean_run(&server, &puts)?;
        let filled = usage_when_idle(&server)?;
        server.stop()?;
        Ok(Self { drive, objects, filled, starts: Vec::new() })
    }

    fn measure_start(&mut self, bench: &Bench) -> anyhow::Result<()> {
        let server = start(bench, &self.drive)?;
        let ready = server.usage()?;
        wait::until_healthy(&server, TIMEOUT)?;
        self.starts.push(Start { ready, healthy: server.usage()? });
        server.stop()
    }

    fn each_start(&self, figure: impl Fn(&Start) -> f64) -> Vec<f64> {
        self.starts.iter().map(figure).collect()
    }

    fn start_cost(&self, name: &'static str, small: &Self, moment: fn(&Start) -> Usage) -> Reading {
        let cpu = |store: &Self| store.each_start(|start| moment(start).cpu.as_secs_f64());
        let describe = |cpu: &[f64]| format!("{} CPU-s, first start {:.2}", spread(cpu, 2), cpu[0]);
        let [many, few] = [self, small].map(cpu);
        let detail = format!("{}; a tenth of them: {}", describe(&many), describe(&few));
        // Only the first start follows writes, so the median alone would hide what they cost.
        let value = (many[0] / few[0]).max(median(&many) / median(&few));
        Reading { name, value, scale: 1.0, detail }
    }

    fn memory(&self, small: &Self) -> Reading {
        let restarted =
            |store: &Self| median(&store.each_start(|start| mib(start.healthy.resident)));
        let describe = |store: &Self| {
            format!(
                "{:.0} MiB after writing (peak {:.0}), {:.0} after a start (peak {:.0})",
                mib(store.filled.resident),
                mib(store.filled.resident_peak),
                restarted(store),
                median(&store.each_start(|start| mib(start.healthy.resident_peak))),
            )
        };
        Reading {
            name: "growth-memory",
            value: restarted(self).max(mib(self.filled.resident)),
            scale: 1.0,
            detail: format!("{}; a tenth of them: {}", describe(self), describe(small)),
        }
    }

    fn disk_use(&self, bench: &Bench) -> anyhow::Result<Reading> {
        let used = DiskUse::of(&self.drive)?;
        let value = mib(used.total()) / mib(self.objects * bench.growth_size as u64);
        Ok(Reading { name: "growth-disk", value, scale: 1.0, detail: used.to_string() })
    }

    fn incremental_backup(&self, bench: &Bench) -> anyhow::Result<Reading> {
        let server = start(bench, &self.drive)?;
        wait::until_healthy(&server, TIMEOUT)?;
        let target = self.drive.store().with_file_name("backups");
        let cpu_of_backup = || {
            let before = usage_when_idle(&server)?.cpu;
            back_up(bench, &server, &target)?;
            anyhow::Ok(server.usage()?.cpu.saturating_sub(before).as_secs_f64())
        };
        let first = cpu_of_backup()?;
        let first_mib = mib(bytes_in(&target)?);
        // Objects of all ages: the extents of similar ones are adjacent, which is the cheapest case.
        for first in (0..self.objects).step_by(OVERWRITE_STEP) {
            let count = (self.objects - first).min(OVERWRITE_STEP as u64).div_ceil(100);
            clean_run(&server, &puts(bench, &server, first..first + count))?;
        }
        let second = cpu_of_backup()?;
        let added = mib(bytes_in(&target)?) - first_mib;
        server.stop()?;
        Ok(Reading {
            name: "growth-incremental",
            value: 100.0 * second / first,
            scale: 1.0,
            detail: format!("{second:.2} of {first:.2} CPU-s, {added:.1} of {first_mib:.1} MiB"),
        })
    }
}

pub(super) fn start(bench: &Bench, drive: &Drive) -> anyhow::Result<Server> {
    start_binary(&bench.binary, drive)
}

pub(super) fn start_binary(binary: &Path, drive: &Drive) -> anyhow::Result<Server> {
    drive.start_with(binary, (&drive.further_drives(DRIVES)?, None), TIMEOUT)
}

/// Writes or overwrites the objects with these numbers, whose keys are spread over the whole index.
pub(super) fn puts(bench: &Bench, server: &Server, numbers: Range<u64>) -> Plan {
    let mut puts = Plan {
        size: bench.growth_size,
        first: numbers.start,
        count: Some(numbers.end - numbers.start),
        warmup: Duration::ZERO,
        duration: None,
        ..plan(bench, server, Kind::Put, "growth")
    };
    puts.keys.order = Order::Random;
    puts.sending.distinct = true;
    puts
}

fn usage_when_idle(server: &Server) -> anyhow::Result<Usage> {
    let is_idle = wait::until_idle(&server.pids(), Duration::from_secs(3), TIMEOUT)?;
    ensure!(is_idle, "background jobs are still running after {TIMEOUT:?}");
    server.usage()
}

/// The bytes allocated for a file or a directory tree, as `du` counts them.
pub(super) fn allocated(path: &Path) -> io::Result<u64> {
    let metadata = path.symlink_metadata()?;
    let mut bytes = metadata.blocks() * 512;
    if metadata.is_dir() {
        for entry in fs::read_dir(path)? {
            bytes += allocated(&entry?.path())?;
        }
    }
    Ok(bytes)
}

pub(super) fn mib(bytes: u64) -> f64 {
    bytes as f64 / f64::from(1 << 20)
}
