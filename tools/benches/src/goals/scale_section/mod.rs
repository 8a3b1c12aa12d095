//! Fills six drives with millions of tiny objects under random keys: pauses, the decline of the write
//! rate, bytes written, memory, disk space, reads, and starts after a crash.
#![expect(clippy::cast_precision_loss, reason = "sizes are far below 2^52 bytes")]

mod election;
mod page_cache;
mod reads;

use std::path::Path;
use std::time::{Duration, Instant};

use self::page_cache::PageCacheLimit;
use super::growth_section::{DRIVES, TIMEOUT, allocated, mib, puts, start_binary};
use super::object_section::{clean_run, cpu_us};
use super::rounds::{median, spread};
use super::server::{Drive, Server};
use super::{Bench, Reading, Report, space, wait};
use crate::disk::Disk;
use crate::load::{Measurement, Plan, prepare};

pub(super) const NAMES: &[&str] = &[
    "scale-fill-pause",
    "scale-fill-rate",
    "scale-fill-memory",
    "scale-fill-written",
    "scale-fill-last-rate",
    "scale-fill-disk",
    "scale-crash-ready",
    "scale-crash-healthy",
    reads::NAMES[0],
    reads::NAMES[1],
    reads::NAMES[2],
    reads::NAMES[3],
    SMALL_CACHE,
    election::NAME,
];
const SMALL_CACHE: &str = "scale-small-cache";

/// Rates and starts are compared after the first step and after the tenth.
const STEP: u64 = 250_000;
/// Bytes written and the last rate are those of this many steps, because only some steps have an index
/// snapshot.
const AVERAGED_STEPS: usize = 4;
/// Longer than the pauses of the jobs that free space.
const IDLE: Duration = Duration::from_secs(70);
const OBJECT_BYTES: usize = 16;
const INDEX_COPIES: u64 = 3;
const CRASHES: u64 = 3;
/// Objects that are written between two crashes, so that each start has a WAL to replay.
const BETWEEN_CRASHES: u64 = 15_000;

pub(super) fn measure(bench: &Bench, report: &mut Report) -> anyhow::Result<()> {
    if bench.wants_any(&NAMES[..NAMES.len() - 2]) {
        fill_and_crash(bench, report)?;
    }
    if bench.wants(election::NAME) {
        report.add(election::measure(bench)?);
    }
    if bench.wants(SMALL_CACHE) {
        match PageCacheLimit::create() {
            Ok(limit) => report.add(fill_with_small_cache(bench, &limit)?),
            Err(error) => report.skip(&[SMALL_CACHE], &format!("no memory cgroup: {error:#}")),
        }
    }
    Ok(())
}

fn fill_and_crash(bench: &Bench, report: &mut Report) -> anyhow::Result<()> {
    let mut fill = Fill::begin(bench, &bench.binary)?;
    let first_rate = fill.write(STEP)?.all.per_second;
    let (mut fill, small) = fill.crash_repeatedly()?;
    fill.write_up_to((10 - AVERAGED_STEPS as u64) * STEP)?;
    // The process's own counter is too high where the page cache has large folios.
    let disk = Disk::under(&bench.dir)?;
    let before = disk.figures();
    fill.write_up_to(9 * STEP)?;
    let last_rate = fill.write(STEP)?.all.per_second;
    match before.zip(disk.figures()) {
        Some((before, after)) => {
            let puts = AVERAGED_STEPS as u64 * STEP;
            let value = (after.written - before.written) as f64 / 1024.0 / puts as f64;
            let detail = format!("mean of the last {puts} PUTs, by the disk's counter");
            report.add(Reading { name: "scale-fill-written", value, scale: 1.0, detail });
        }
        None => report.skip(&["scale-fill-written"], "the disk has no counters"),
    }
    let (mut fill, large) = fill.crash_repeatedly()?;

    let detail = format!("{last_rate:.0} against {first_rate:.0} a second");
    report.add(Reading {
        name: "scale-fill-rate",
        value: last_rate / first_rate,
        scale: 1.0,
        detail,
    });
    report.add(compare_starts("scale-crash-ready", &large.ready, &small.ready));
    report.add(compare_starts("scale-crash-healthy", &large.healthy, &small.healthy));

    let at_the_end =
        ["scale-fill-pause", "scale-fill-memory", "scale-fill-last-rate", "scale-fill-disk"];
    if bench.wants_any(&at_the_end) || bench.wants_any(&reads::NAMES) {
        fill.write_up_to(bench.scale_objects)?;
    }
    let rate = fill.last_rate();
    let detail = format!("{} objects: {rate:.0} against {first_rate:.0} a second", fill.objects);
    report.add(Reading {
        name: "scale-fill-last-rate",
        value: rate / first_rate,
        scale: 1.0,
        detail,
    });
    let pause = fill.pause("scale-fill-pause")?;
    let detail = pause.detail.clone();
    report.add(pause);
    report.add(Reading {
        name: "scale-fill-memory",
        value: mib(fill.peak_memory),
        scale: 1.0,
        detail,
    });
    if bench.wants("scale-fill-disk") {
        report.add(fill.disk_use()?);
    }
    if bench.wants_any(&reads::NAMES) {
        reads::measure(&fill, report)?;
    }
    Ok(())
}

fn fill_with_small_cache(bench: &Bench, limit: &PageCacheLimit) -> anyhow::Result<Reading> {
    let mut fill = Fill::begin(bench, &bench.binary)?;
    while fill.objects < bench.scale_objects {
        limit.hold(fill.server.pids()[0], fill.index_bytes()? / 4, || fill.write(STEP))?;
    }
    fill.pause(SMALL_CACHE)
}

/// Only the first start follows sustained writes, so the median alone would hide what they cost.
fn compare_starts(name: &'static str, large: &[f64], small: &[f64]) -> Reading {
    let describe = |cpu: &[f64]| format!("{} CPU-s, first start {:.2}", spread(cpu, 2), cpu[0]);
    Reading {
        name,
        value: (large[0] / small[0]).max(median(large) / median(small)),
        scale: 1.0,
        detail: format!("{}; a tenth of the objects: {}", describe(large), describe(small)),
    }
}

/// The CPU seconds of each start.
#[derive(Default)]
struct Starts {
    ready: Vec<f64>,
    healthy: Vec<f64>,
}

/// A store that is being filled.
struct Fill<'a> {
    bench: &'a Bench,
    binary: &'a Path,
    server: Server,
    drive: Drive,
    objects: u64,
    seconds: f64,
    slowest_ms: f64,
    peak_memory: u64,
    /// How long each whole step took.
    step_seconds: Vec<f64>,
}

impl<'a> Fill<'a> {
    fn begin(bench: &'a Bench, binary: &'a Path) -> anyhow::Result<Self> {
        let drive = Drive::new(&bench.dir)?;
        let server = start_binary(binary, &drive)?;
        wait::until_healthy(&server, TIMEOUT)?;
        prepare(server.endpoint(), &puts(bench, &server, 0..0))?;
        Ok(Self {
            bench,
            binary,
            server,
            drive,
            objects: 0,
            seconds: 0.0,
            slowest_ms: 0.0,
            peak_memory: 0,
            step_seconds: Vec::new(),
        })
    }

    fn write(&mut self, count: u64) -> anyhow::Result<Measurement> {
        let plan = puts(self.bench, &self.server, self.objects..self.objects + count);
        let measured =
            clean_run(&self.server, &Plan { size: OBJECT_BYTES, timeout: TIMEOUT, ..plan })?;
        self.objects += count;
        self.seconds += measured.seconds;
        self.slowest_ms = self.slowest_ms.max(measured.all.max_ms);
        self.peak_memory = self.peak_memory.max(self.server.usage()?.resident_peak);
        eprintln!(
            "{} objects: {:.0} a second, slowest {:.0} ms, server CPU {:.0} us, peak {:.0} MiB",
            self.objects,
            measured.all.per_second,
            measured.all.max_ms,
            cpu_us(&measured),
            mib(self.peak_memory),
        );
        if count == STEP {
            self.step_seconds.push(measured.seconds);
        }
        Ok(measured)
    }

    fn last_rate(&self) -> f64 {
        let last = &self.step_seconds[self.step_seconds.len().saturating_sub(AVERAGED_STEPS)..];
        (last.len() as u64 * STEP) as f64 / last.iter().sum::<f64>()
    }

    fn disk_use(&self) -> anyhow::Result<Reading> {
        let used = space::at_rest(&self.server, &self.drive, IDLE)?;
        let value = used.total() as f64 / 1e3 / self.objects as f64;
        let detail = format!("{} objects: {used}", self.objects);
        Ok(Reading { name: "scale-fill-disk", value, scale: 1.0, detail })
    }

    fn write_up_to(&mut self, objects: u64) -> anyhow::Result<()> {
        while self.objects < objects {
            self.write(STEP.min(objects - self.objects))?;
        }
        Ok(())
    }

    fn crash_repeatedly(mut self) -> anyhow::Result<(Self, Starts)> {
        let mut starts = Starts::default();
        for crash in 0..if self.bench.quick { 1 } else { CRASHES } {
            if crash > 0 {
                self.write(BETWEEN_CRASHES)?;
            }
            drop(self.server);
            let began = Instant::now();
            self.server = start_binary(self.binary, &self.drive)?;
            starts.ready.push(self.server.usage()?.cpu.as_secs_f64());
            wait::until_healthy(&self.server, TIMEOUT)?;
            starts.healthy.push(self.server.usage()?.cpu.as_secs_f64());
            let ready = self.server.ready_after();
            eprintln!("after a crash: ready in {ready:.1?}, healthy in {:.1?}", began.elapsed());
        }
        Ok((self, starts))
    }

    /// The size of one copy of the indexes.
    fn index_bytes(&self) -> anyhow::Result<u64> {
        let mut bytes = allocated(&self.drive.store().join("idx"))?;
        for drive in self.drive.further_drives(DRIVES)? {
            bytes += allocated(&drive.join("idx"))?;
        }
        Ok(bytes / INDEX_COPIES)
    }

    fn pause(&self, name: &'static str) -> anyhow::Result<Reading> {
        let (rate, index) = (self.objects as f64 / self.seconds, mib(self.index_bytes()?));
        let detail =
            format!("{} objects at {rate:.0} a second, index {index:.0} MiB", self.objects);
        Ok(Reading { name, value: self.slowest_ms / 1e3, scale: 1.0, detail })
    }
}
