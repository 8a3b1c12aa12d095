//! Counts the instructions of small requests with callgrind. Unlike CPU time, the count hardly depends
//! on the machine's load. It excludes the kernel, and valgrind hides the CPU's SHA extensions.

use std::fs;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, ensure};

use super::object_section::{clean_run, plan};
use super::server::{Drive, Server};
use super::{Bench, Reading, Report};
use crate::load::{Kind, Plan, prepare};

pub(super) const NAMES: &[&str] = &["instructions-get", "instructions-head", "instructions-put"];

const OBJECTS: u64 = 500;
const REQUESTS: u32 = 2_000;

pub(super) fn measure(bench: &Bench, report: &mut Report) -> anyhow::Result<()> {
    if Command::new("valgrind").arg("--version").output().is_err() {
        report.skip(NAMES, "not measured: valgrind is not installed");
        return Ok(());
    }
    let callgrind = &["valgrind", "--tool=callgrind", "--callgrind-out-file=counts"];
    let drive = Drive::new(&bench.dir)?.with_wrapper(callgrind);
    let server = drive.start(&bench.binary)?;
    // With one client, each PUT has a batch of its own in every run.
    let requests = |kind| Plan {
        concurrency: 1,
        objects: OBJECTS,
        first: OBJECTS,
        warmup: Duration::ZERO,
        duration: None,
        count: Some(REQUESTS.into()),
        ..plan(bench, &server, kind, "instructions")
    };
    prepare(server.endpoint(), &requests(Kind::Get))?;
    for (dump, (name, kind)) in (1..).zip(NAMES.iter().zip([Kind::Get, Kind::Head, Kind::Put])) {
        control(&server, "--zero")?;
        clean_run(&server, &requests(kind))?;
        control(&server, "--dump")?;
        let counts = fs::read_to_string(drive.store().with_file_name(format!("counts.{dump}")))?;
        let total = counts.lines().find_map(|line| line.strip_prefix("totals: "));
        let value = total.context("the dump has no total")?.parse::<f64>()? / f64::from(REQUESTS);
        report.add(Reading { name, value, scale: 1.0, detail: format!("{REQUESTS} requests") });
    }
    Ok(())
}

fn control(server: &Server, flag: &str) -> anyhow::Result<()> {
    let pid = server.pids()[0].to_string();
    let output = Command::new("callgrind_control").args([flag, &pid]).output()?;
    ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    Ok(())
}
