//! What compression saves on logs and JSON, compared with MinIO's, and what it costs for data that
//! does not shrink.

use std::fmt::Write as _;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context as _, ensure};

use super::object_section::{clean_run, cpu_us, plan};
use super::peers_section::single_minio;
use super::policies_section::call;
use super::rounds::{median, spread};
use super::server::{Drive, Server};
use super::webhook::manage;
use super::{Bench, Reading, Report};
use crate::load::{Client, Kind, PayloadSigning, Plan, Request, prepare};

pub(super) const NAMES: &[&str] = &[SIZE, CPU];

const SIZE: &str = "compression-size";
const CPU: &str = "compression-cpu";
const BUCKET: &str = "compression";
const OBJECTS: u64 = 8;
const OBJECT_LEN: usize = 8 << 20;
/// MinIO compresses only the extensions that it is given.
const MINIO_SETTINGS: &[(&str, &str)] =
    &[("MINIO_COMPRESSION_ENABLE", "on"), ("MINIO_COMPRESSION_EXTENSIONS", ".log,.json")];

pub(super) fn measure(bench: &Bench, report: &mut Report) -> anyhow::Result<()> {
    match &bench.minio {
        _ if !bench.wants(SIZE) => {}
        Some(minio) => report.add(size(bench, minio)?),
        None => report.skip(&[SIZE], "not measured: it needs --minio"),
    }
    if bench.wants(CPU) {
        report.add(cpu(bench)?);
    }
    Ok(())
}

fn drive(bench: &Bench, setting: &str) -> anyhow::Result<Drive> {
    Ok(Drive::new(&bench.dir)?.with_setting("COFFER_COMPRESSION_DEFAULT", setting.to_owned()))
}

fn saved_bytes(server: &Server, bucket: &str) -> anyhow::Result<u64> {
    let state = manage(server, "GET", &format!("buckets/{bucket}/compression"), None)?;
    state["savedBytes"].as_u64().context("the response has no savedBytes")
}

/// Coffer's stored bytes as a multiple of MinIO's, for the kind of text where that is highest.
#[allow(clippy::cast_precision_loss, reason = "sizes far below 2^53")]
fn size(bench: &Bench, minio: &Path) -> anyhow::Result<Reading> {
    let drive = drive(bench, "unencrypted")?;
    let (coffer, minio) =
        (drive.start(&bench.binary)?, single_minio(minio, bench, MINIO_SETTINGS)?);
    let (mut value, mut detail) = (0.0_f64, Vec::new());
    let plain = OBJECTS * OBJECT_LEN as u64;
    for kind in ["log", "json"] {
        for server in [&coffer, &minio.server] {
            upload(server, kind)?;
        }
        let ours = plain - saved_bytes(&coffer, kind)?;
        let theirs = bytes_below(&minio.drive.store().join(kind))?;
        ensure!(theirs < plain, "MinIO did not compress: {theirs} of {plain} bytes");
        value = value.max(ours as f64 / theirs as f64);
        detail.push(format!("{kind}, {plain} bytes: coffer stores {ours}, minio {theirs}"));
    }
    coffer.stop()?;
    Ok(Reading { name: SIZE, value, scale: 1.0, detail: detail.join("; ") })
}

/// Fills a bucket that is named after the kind of text.
fn upload(server: &Server, kind: &str) -> anyhow::Result<()> {
    let client = Client::new(server.endpoint(), PayloadSigning::Signed);
    let put = |path: &str, body: &[u8]| {
        call(&client, Request { method: "PUT", path, body, ..Request::default() }).map(drop)
    };
    put(&format!("/{kind}"), &[])?;
    (0..OBJECTS).try_for_each(|seed| put(&format!("/{kind}/{seed}.{kind}"), &text(kind, seed)))
}

/// Generated requests of a web server, as an access log or as lines of JSON.
fn text(kind: &str, seed: u64) -> Vec<u8> {
    const PATHS: [&str; 4] = ["/api/v2/orders", "/api/v2/users", "/static/img", "/search/results"];
    const AGENTS: [&str; 3] =
        ["curl/8.5.0", "Mozilla/5.0 (X11; Linux x86_64) Firefox/131.0", "okhttp/4.12.0"];
    let mut state = seed;
    let mut draw = |below: usize| {
        state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        usize::try_from(state >> 33).expect("31 bits") % below
    };
    let (mut text, mut time) = (String::new(), 1_700_000_000_000);
    while text.len() < OBJECT_LEN {
        time += draw(50);
        let client = format!("10.0.{}.{}", draw(8), draw(250));
        let path = format!("{}/{}", PATHS[draw(PATHS.len())], draw(100_000));
        let status = [200, 200, 200, 200, 304, 404][draw(6)];
        let (bytes, id, agent) = (draw(50_000), draw(1 << 31), AGENTS[draw(AGENTS.len())]);
        let _ = if kind == "log" {
            writeln!(text, "{client} [{time}] \"GET {path}\" {status} {bytes} \"{agent}\" {id:08x}")
        } else {
            writeln!(
                text,
                "{{\"time\":{time},\"client\":\"{client}\",\"path\":\"{path}\",\"status\":{status},\
                 \"bytes\":{bytes},\"agent\":\"{agent}\",\"request\":\"{id:08x}\"}}"
            )
        };
    }
    text.truncate(OBJECT_LEN);
    text.into_bytes()
}

/// The lengths of all files below a directory.
fn bytes_below(directory: &Path) -> anyhow::Result<u64> {
    let mut bytes = 0;
    for entry in std::fs::read_dir(directory)? {
        let (path, metadata) = entry.and_then(|it| Ok((it.path(), it.metadata()?)))?;
        bytes += if metadata.is_dir() { bytes_below(&path)? } else { metadata.len() };
    }
    Ok(bytes)
}

/// The server CPU of a PUT of random bytes with compression on, as a multiple of that without, for
/// the size where that is highest.
fn cpu(bench: &Bench) -> anyhow::Result<Reading> {
    let rounds = if bench.quick { 3 } else { 7 };
    let (mut value, mut detail) = (0.0_f64, format!("{rounds} interleaved rounds, server CPU"));
    for (size, concurrency, count) in [(4 << 10, 64, 60_000), (8 << 20, 8, 128)] {
        let (mut off, mut on) = (Vec::new(), Vec::new());
        for round in 0..rounds {
            for is_on in [round % 2 == 0, round % 2 != 0] {
                let drive = drive(bench, if is_on { "unencrypted" } else { "off" })?;
                let server = drive.start(&bench.binary)?;
                let puts = Plan {
                    size,
                    concurrency,
                    warmup: Duration::ZERO,
                    duration: None,
                    count: Some(count),
                    ..plan(bench, &server, Kind::Put, BUCKET)
                };
                prepare(server.endpoint(), &puts)?;
                let side = if is_on { &mut on } else { &mut off };
                side.push(cpu_us(&clean_run(&server, &puts)?));
                ensure!(saved_bytes(&server, BUCKET)? == 0, "the bodies were compressible");
                server.stop()?;
            }
        }
        value = value.max(median(&on) / median(&off));
        write!(detail, "; {size} bytes: {} us on, {} us off", spread(&on, 1), spread(&off, 1))?;
    }
    Ok(Reading { name: CPU, value, scale: 1.0, detail })
}
