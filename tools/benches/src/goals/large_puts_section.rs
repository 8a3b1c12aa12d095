//! PUT of 1 and 10 MiB by one client into new stores: compared with versitygw, the slow ones
//! compared with the median, and the bytes that reach the disk.
//!
//! The disk counts the bytes, from the moment the store is ready until everything is flushed. So
//! they include the index, the file system's journal, and the zeros that the store writes into log
//! segments meanwhile. What was written to make the store is reported, but is not part of the
//! figure. `/proc/PID/io` would leave out the journal, which every flush writes to.

use std::path::Path;
use std::time::Duration;

use anyhow::Context as _;

use super::large_gets_section::can_compare;
use super::object_section::{clean_run, megabytes, plan};
use super::rounds::{Rounds, median, spread, turns};
use super::server::{Drive, Server};
use super::{Bench, Reading, Report, block};
use crate::disk::Disk;
use crate::engine::settle;
use crate::load::{Kind, prepare};

/// For each length three.
pub(super) const NAMES: &[&str] = &[
    "large-put-1m-peer",
    "large-put-1m-p99",
    "large-put-1m-written",
    "large-put-10m-peer",
    "large-put-10m-p99",
    "large-put-10m-written",
];

/// Bytes of objects that each store gets; a quick run puts only [`BYTES_QUICK`].
const BYTES: u64 = 2 << 30;
const BYTES_QUICK: u64 = 512 << 20;

/// One of the servers, and what was measured with it, round by round.
struct Side<'a> {
    binary: &'a Path,
    start: fn(&Drive, &Path) -> anyhow::Result<Server>,
    rounds: Rounds,
    /// Megabytes that making the store wrote.
    made: Vec<f64>,
    /// Bytes written for each byte of an object.
    written: Vec<f64>,
    /// Deleted only at the end, because a disk is slower while it handles the discards.
    drives: Vec<Drive>,
}

pub(super) fn measure(bench: &Bench, report: &mut Report) -> anyhow::Result<()> {
    if !can_compare(bench, report, NAMES) {
        return Ok(());
    }
    let disk = Disk::under(&bench.dir)?;
    for (mib, names) in [1, 10].into_iter().zip(NAMES.as_chunks::<3>().0) {
        // If one length fails, the other is still measured.
        if bench.wants_any(names)
            && let Err(error) = new_stores(bench, report, &disk, mib << 20, names)
        {
            report.fail(names, &format!("{error:#}"));
        }
    }
    Ok(())
}

fn new_stores(
    bench: &Bench,
    report: &mut Report,
    disk: &Disk,
    size: usize,
    names: &[&'static str],
) -> anyhow::Result<()> {
    let rounds = if bench.quick { 3 } else { 5 };
    let mut sides = vec![Side::new(&bench.binary, Drive::start)];
    if let Some(binary) = &bench.versitygw
        && bench.wants(names[0])
    {
        sides.push(Side::new(binary, Drive::start_versitygw));
    }
    for round in 0..rounds {
        for side in turns(&mut sides, round) {
            let filled = side.fill(bench, disk, size);
            filled.with_context(|| side.binary.display().to_string())?;
        }
    }
    let coffer = &sides[0];
    if let Some(versitygw) = sides.get(1) {
        report.add(coffer.rounds.beside(&versitygw.rounds, "versitygw", names[0]));
    }
    if bench.wants(names[1]) {
        let times = coffer.rounds.each(|round| round.all.p99_ms / round.all.p50_ms);
        let detail = format!("{rounds} new stores, {}: {}", spread(&times, 1), coffer.rounds);
        report.add(Reading { name: names[1], value: median(&times), scale: 1.0, detail });
    }
    if bench.wants(names[2]) {
        coffer.report_written(report, names[2]);
    }
    Ok(())
}

impl<'a> Side<'a> {
    fn new(binary: &'a Path, start: fn(&Drive, &Path) -> anyhow::Result<Server>) -> Self {
        let (made, written, drives) = (Vec::new(), Vec::new(), Vec::new());
        Self { binary, start, rounds: Rounds::default(), made, written, drives }
    }

    /// Makes a new store and puts objects into it.
    fn fill(&mut self, bench: &Bench, disk: &Disk, size: usize) -> anyhow::Result<()> {
        let drive = Drive::new(&bench.dir)?;
        block(settle(&bench.dir))?;
        let empty = disk.figures();
        let server = (self.start)(&drive, self.binary)?;
        let mut puts = plan(bench, &server, Kind::Put, "large");
        prepare(server.endpoint(), &puts)?;
        puts.size = size;
        puts.concurrency = 1;
        puts.warmup = Duration::ZERO;
        puts.duration = None;
        let bytes = if bench.quick { BYTES_QUICK } else { BYTES };
        puts.count = Some(bytes / size as u64);
        let ready = disk.figures();
        let measured = clean_run(&server, &puts)?;
        block(settle(&bench.dir))?;
        if let (Some(empty), Some(ready), Some(full)) = (empty, ready, disk.figures()) {
            self.made.push(megabytes(ready.written - empty.written));
            let written = megabytes(full.written - ready.written);
            self.written.push(written / megabytes(measured.bytes));
        }
        self.rounds.add(measured);
        self.drives.push(drive);
        Ok(())
    }

    fn report_written(&self, report: &mut Report, name: &'static str) {
        if self.written.is_empty() {
            report.skip(&[name], "not measured: --dir is not on a single block device");
            return;
        }
        let (written, made) = (spread(&self.written, 3), spread(&self.made, 0));
        let detail = format!("{written} for each byte; {made} MB before, to make the store");
        report.add(Reading { name, value: median(&self.written), scale: 1.0, detail });
    }
}
