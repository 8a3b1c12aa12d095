//! A cache in a group: the cost of a hit, `npm install` against Verdaccio, and parallel misses.

use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use bytes::Bytes;
use serde_json::json;

use super::origin::Origin;
use super::tools::{Call, Tools};
use super::{Figures, READS, beside, bodies, settle};
use crate::goals::server::{Drive, Server};
use crate::goals::webhook::manage;
use crate::goals::{Bench, Reading, Report, block, wait};
use crate::load::{Client, Endpoint, PayloadSigning, Request, Sink};
use crate::process::CpuTimer;

pub(in crate::goals) const NAMES: &[&str] =
    &["cache-hit", "cache-npm", "cache-parallel-requests", "cache-parallel-memory"];

const CACHED: &str = "/r/group/theirs/1.0.0/file.bin";
const HOSTED: &str = "/r/hosted/ours/1.0.0/file.bin";
/// It has about 70 dependencies.
const PROJECT: &str = "express@5.1.0";
const CLIENTS: usize = 100;
const TIMEOUT: Duration = Duration::from_secs(90);

#[expect(clippy::unnecessary_wraps, reason = "a section is a function that may fail")]
pub(in crate::goals) fn measure(bench: &Bench, report: &mut Report) -> anyhow::Result<()> {
    measure_part(bench, report, &NAMES[..1], hits);
    match &bench.verdaccio {
        Some(binary) => measure_part(bench, report, &NAMES[1..2], |bench| installs(bench, binary)),
        None => report.skip(&NAMES[1..2], "not measured: name the binary with --verdaccio"),
    }
    measure_part(bench, report, &NAMES[2..], parallel_misses);
    Ok(())
}

/// A failure, such as an unreachable registry, affects only the goals of its part.
fn measure_part(
    bench: &Bench,
    report: &mut Report,
    names: &[&'static str],
    part: impl FnOnce(&Bench) -> anyhow::Result<Figures>,
) {
    if !bench.wants_any(names) {
        return;
    }
    match part(bench) {
        Ok(figures) => {
            for (&name, (value, detail)) in names.iter().zip(figures) {
                report.add(Reading { name, value, scale: 1.0, detail });
            }
        }
        Err(error) => report.fail(names, &format!("{error:#}")),
    }
}

/// Creates the repositories `hosted`, `cache` and `group`. No list expires during a run.
fn create_group(server: &Server, format: &str, upstream: &str, public: bool) -> anyhow::Result<()> {
    let sources = json!({"upstream": upstream, "listSeconds": 3600});
    for (name, terms) in [
        ("hosted", json!({"public": public})),
        ("cache", json!({"public": public, "allowPrivateUpstream": true, "sources": sources})),
        ("group", json!({"public": public, "sources": {"members": ["hosted", "cache"]}})),
    ] {
        let body = json!({"name": name, "format": format, "terms": terms});
        manage(server, "POST", "repositories", Some(body))
            .with_context(|| format!("creating the repository {name}"))?;
    }
    Ok(())
}

/// The file is small, so that sending it does not hide the cost of the group and the cache.
fn hits(bench: &Bench) -> anyhow::Result<Figures> {
    const SIZE: usize = 4 << 10;
    let origin = Origin::start(bodies::noise(0, SIZE).into())?;
    let drive = Drive::new(&bench.dir)?;
    let tools = Tools::start(bench, &drive)?;
    create_group(&tools.server, "files", &origin.url, false)?;
    tools.cost(1, 1, |_| Call::new("PUT", HOSTED.to_owned(), bodies::noise(1, SIZE)))?;
    tools.cost(1, 1, |_| Call::get(CACHED))?;
    let before = origin.requests();
    let ratio = beside(|side, _| tools.cost(2 * READS, 16, |_| Call::get([CACHED, HOSTED][side])))?;
    ensure!(origin.requests() == before, "a cached file was requested upstream again");
    Ok(vec![ratio])
}

fn installs(bench: &Bench, verdaccio: &Path) -> anyhow::Result<Figures> {
    let upstream = npm(Path::new("."), &["config", "get", "registry"])?;
    let drives = [Drive::new(&bench.dir)?, Drive::new(&bench.dir)?];
    let servers =
        [drives[0].start(&bench.binary)?, drives[1].start_verdaccio(verdaccio, &upstream)?];
    create_group(&servers[0], "npm", &upstream, true)?;
    let install = |side: usize| {
        let server = &servers[side];
        let registry = format!("http://{}/{}", server.endpoint().address, ["r/group/", ""][side]);
        let packages = npm_install(&bench.dir, &registry)?;
        // Work that a server defers is part of the cost.
        wait::until_idle(&server.pids(), Duration::from_millis(200), Duration::from_secs(3))?;
        anyhow::Ok(packages)
    };
    // Only these two installs reach the upstream.
    let (ours, theirs) = (install(0).context("coffer")?, install(1).context("verdaccio")?);
    ensure!(ours == theirs, "{ours} packages came from Coffer, but {theirs} from Verdaccio");
    settle(&servers[0])?;
    let (ratio, detail) = beside(|side, _| {
        let timer = CpuTimer::start(servers[side].pids()[0])?;
        install(side)?;
        Ok(timer.elapsed()?.as_secs_f64() * 1e6)
    })?;
    Ok(vec![(ratio, format!("{PROJECT}, {ours} packages: {detail}"))])
}

/// Installs [`PROJECT`] without a lock file, a client cache or the user's settings. Returns how
/// many packages have their tarball at the registry.
fn npm_install(base: &Path, registry: &str) -> anyhow::Result<usize> {
    const FLAGS: &str = "--prefix=. --cache=cache --userconfig=npmrc --no-package-lock --no-audit \
        --no-fund --ignore-scripts --no-update-notifier --no-omit-lockfile-registry-resolved \
        --fetch-retries=0 --fetch-timeout=30000 --noproxy=127.0.0.1";
    let project = tempfile::Builder::new().prefix("coffer-bench-").tempdir_in(base)?;
    let mut arguments = vec!["install", PROJECT, "--registry", registry];
    arguments.extend(FLAGS.split_ascii_whitespace());
    npm(project.path(), &arguments)?;
    let installed = fs::read_to_string(project.path().join("node_modules/.package-lock.json"))?;
    let packages = installed.matches(registry).count();
    ensure!(packages > 0, "no tarball came from {registry}");
    Ok(packages)
}

fn npm(directory: &Path, arguments: &[&str]) -> anyhow::Result<String> {
    let output = Command::new("npm").current_dir(directory).args(arguments).output();
    let output = output.context("npm could not be started")?;
    ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    Ok(String::from_utf8(output.stdout)?.trim().to_owned())
}

fn parallel_misses(bench: &Bench) -> anyhow::Result<Figures> {
    let file = Bytes::from(bodies::noise(0, 64 << 20));
    let origin = Origin::start(file.clone())?;
    let drive = Drive::new(&bench.dir)?;
    let server = drive.start(&bench.binary)?;
    create_group(&server, "files", &origin.url, true)?;
    settle(&server)?;
    let anonymous = Endpoint { credentials: None, ..server.endpoint().clone() };
    let client = Client::new(&anonymous, PayloadSigning::Unsigned);
    let (idle, began) = (server.usage()?.resident, Instant::now());
    block(futures::future::try_join_all((0..CLIENTS).map(|_| fetch(&client, &file))))?;
    let seconds = began.elapsed().as_secs_f64();
    let [idle, peak] = [idle, server.usage()?.resident_peak].map(|it| it as f64 / 1_048_576.0);
    Ok(vec![
        (f64::from(origin.requests()), format!("{CLIENTS} correct bodies in {seconds:.1} s")),
        (peak - idle, format!("peak {peak:.0} MiB, idle {idle:.0} MiB")),
    ])
}

/// Compares the body while it arrives, because all of them together would need over 6 GiB.
async fn fetch(client: &Client, file: &[u8]) -> anyhow::Result<()> {
    let mut head = Vec::new();
    client.head(Request { method: "GET", path: CACHED, ..Request::default() }, &mut head);
    let (mut connection, mut remaining) = (client.connection(256 << 10), Remaining(Some(file)));
    let exchange = connection.exchange(&head, b"", true, &mut remaining);
    let status = tokio::time::timeout(TIMEOUT, exchange).await??.status;
    ensure!(status == 200, "{CACHED}: status {status}");
    ensure!(matches!(remaining.0, Some([])), "{CACHED}: the body differs from the upstream's");
    Ok(())
}

/// The bytes that are still expected; `None` after a wrong one.
struct Remaining<'a>(Option<&'a [u8]>);

impl Sink for Remaining<'_> {
    fn take(&mut self, _status: u16, bytes: &[u8]) {
        self.0 = self.0.and_then(|expected| expected.strip_prefix(bytes));
    }
}
