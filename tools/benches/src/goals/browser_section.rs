//! The object browser: zip downloads against GETs of the same objects, and the first page of a
//! large folder against that of a small one.

use std::time::{Duration, Instant};

use anyhow::Context as _;
use serde_json::json;

use super::object_section::{clean_run, cpu_us, plan};
use super::policies_section::call;
use super::rounds::{median, spread};
use super::server::{Drive, Server};
use super::{Bench, Reading, Report, block};
use crate::load::{Client, Kind, PayloadSigning, Plan, Request, Sink, prepare};

const ZIP_NAMES: [&str; 3] = ["browser-zip-4k", "browser-zip-1m", "browser-zip-memory"];
const PAGE_NAME: &str = "browser-first-page";
pub(super) const NAMES: &[&str] = &[ZIP_NAMES[0], ZIP_NAMES[1], ZIP_NAMES[2], PAGE_NAME];

const ROUNDS: usize = 5;
/// CPU time has a resolution of 10 ms, so each round downloads for this long.
const ROUND: Duration = Duration::from_secs(2);
const TIMEOUT: Duration = Duration::from_mins(2);

pub(super) fn measure(bench: &Bench, report: &mut Report) -> anyhow::Result<()> {
    if bench.wants_any(&ZIP_NAMES) {
        zips(bench, report)?;
    }
    if bench.wants(PAGE_NAME) {
        report.add(first_page(bench)?);
    }
    Ok(())
}

fn zips(bench: &Bench, report: &mut Report) -> anyhow::Result<()> {
    let drive = Drive::new(&bench.dir)?;
    let server = drive.start(&bench.binary)?;
    let gets = |bucket, size, objects| Plan {
        size,
        objects,
        concurrency: 4,
        warmup: Duration::from_millis(300),
        duration: Some(ROUND),
        verify: false,
        ..plan(bench, &server, Kind::Get, bucket)
    };
    let (small, large) = (gets("small", 4 << 10, 20_000), gets("large", 1 << 20, 1_024));
    let few = gets("few", 1 << 20, 16);
    for plan in [&small, &large, &few] {
        prepare(server.endpoint(), &Plan { concurrency: 32, ..plan.clone() })?;
    }
    // A restart resets the peak of resident memory.
    server.stop()?;
    let server = drive.start(&bench.binary)?;
    download(&server, &few)?;
    let before = server.usage()?.resident_peak;
    download(&server, &large)?;
    let after = server.usage()?.resident_peak;
    let megabytes = |bytes: u64| f64::from(u32::try_from(bytes / 1_000).unwrap_or(u32::MAX)) / 1e3;
    let (before, after) = (megabytes(before), megabytes(after));
    let detail = format!("peak {before:.1} MB after 16 MiB, {after:.1} MB after 1 GiB");
    report.add(Reading { name: ZIP_NAMES[2], value: after - before, scale: 1.0, detail });
    for (name, gets) in [(ZIP_NAMES[0], small), (ZIP_NAMES[1], large)] {
        if bench.wants(name) {
            report.add(zip_against_gets(&server, &Plan { pids: server.pids(), ..gets }, name)?);
        }
    }
    server.stop()
}

fn zip_against_gets(server: &Server, gets: &Plan, name: &'static str) -> anyhow::Result<Reading> {
    let (mut get_us, mut zip_us) = (Vec::new(), Vec::new());
    for _ in 0..ROUNDS {
        get_us.push(cpu_us(&clean_run(server, gets)?));
        let (started, before, mut objects) = (Instant::now(), server.usage()?.cpu, 0);
        while started.elapsed() < ROUND {
            download(server, gets)?;
            objects += u32::try_from(gets.objects)?;
        }
        let cpu = server.usage()?.cpu.saturating_sub(before);
        zip_us.push(cpu.as_secs_f64() * 1e6 / f64::from(objects));
    }
    let detail = format!("us per object: zip {}, GET {}", spread(&zip_us, 1), spread(&get_us, 1));
    Ok(Reading { name, value: median(&zip_us) / median(&get_us), scale: 1.0, detail })
}

/// Counts the bytes of a response.
struct Length(u64);

impl Sink for Length {
    fn take(&mut self, _status: u16, bytes: &[u8]) {
        self.0 += bytes.len() as u64;
    }
}

/// Prepares and downloads the zip file of a plan's bucket.
fn download(server: &Server, objects: &Plan) -> anyhow::Result<()> {
    let client = Client::of_service(server.management(), PayloadSigning::Signed, "coffer");
    let path = format!("/api/v1/buckets/{}/downloads", objects.bucket);
    let body = json!({ "selection": { "prefixes": [""] } }).to_string();
    let post = Request { method: "POST", path: &path, body: body.as_bytes(), ..Request::default() };
    let prepared = call(&client, post)?;
    let path = prepared["url"].as_str().context("the response has no URL")?;
    let (mut head, mut length) = (Vec::new(), Length(0));
    client.head(Request { method: "GET", path, ..Request::default() }, &mut head);
    block(async {
        let mut connection = client.connection(256 << 10);
        let exchange = connection.exchange(&head, &[], true, &mut length);
        Ok(tokio::time::timeout(TIMEOUT, exchange).await??)
    })?;
    let contents = objects.objects * objects.size as u64;
    anyhow::ensure!(length.0 > contents, "a zip of {contents} bytes has only {}", length.0);
    Ok(())
}

/// Each folder is in a store of its own, so that the size of the index counts too.
fn first_page(bench: &Bench) -> anyhow::Result<Reading> {
    let drives = [Drive::new(&bench.dir)?, Drive::new(&bench.dir)?];
    let mut servers = Vec::new();
    for (drive, objects) in drives.iter().zip([1_000, 1_000_000]) {
        let server = drive.start(&bench.binary)?;
        let mut filling = Plan { size: 64, objects, ..plan(bench, &server, Kind::Get, "pages") };
        "folder/".clone_into(&mut filling.keys.prefix);
        prepare(server.endpoint(), &filling)?;
        // After a restart, both read from the index on disk rather than from its overlay.
        server.stop()?;
        servers.push(drive.start(&bench.binary)?);
    }
    let mut times = [Vec::new(), Vec::new()];
    for _ in 0..2 * ROUNDS {
        for (server, times) in servers.iter().zip(&mut times) {
            times.push(page_ms(server)?);
        }
    }
    servers.into_iter().try_for_each(Server::stop)?;
    let [small, large] = &times;
    let detail = format!("ms: 1 M keys {}, 1,000 keys {}", spread(large, 3), spread(small, 3));
    Ok(Reading { name: PAGE_NAME, value: median(large) / median(small), scale: 1.0, detail })
}

/// The median latency of the folder's first page.
fn page_ms(server: &Server) -> anyhow::Result<f64> {
    let client = Client::of_service(server.management(), PayloadSigning::Signed, "coffer");
    let (path, query) = ("/api/v1/buckets/pages/objects", "prefix=folder%2F");
    let get = Request { method: "GET", path, query, ..Request::default() };
    let listed = call(&client, get)?["entries"].as_array().map_or(0, Vec::len);
    anyhow::ensure!(listed == 200, "a page has {listed} objects");
    block(async {
        let (mut connection, mut times) = (client.connection(64 << 10), Vec::new());
        for _ in 0..200 {
            let started = Instant::now();
            client.call_on(&mut connection, get, TIMEOUT).await?;
            times.push(started.elapsed().as_secs_f64() * 1e3);
        }
        Ok(median(&times))
    })
}
