//! The Zig API under a mixed load, and search in a large repository.

use std::time::Instant;

use super::corpus::{self, API, Words, package_url};
use super::tools::{Call, Tools};
use super::{Figures, ROUNDS, settle};
use crate::goals::Bench;
use crate::goals::rounds::{median, spread};
use crate::goals::server::Drive;

/// The requests for each kind of query.
const QUERIES: usize = 300;

/// A kind of query, and how to make one.
struct Query {
    label: &'static str,
    make: fn(&mut Words) -> String,
}

const PREFIXES: [Query; 3] = [
    Query { label: "1 letter", make: |words| words.text(1, "")[..1].to_owned() },
    Query { label: "2 letters", make: |words| words.text(1, "")[..2].to_owned() },
    Query { label: "4 letters", make: |words| words.text(1, "")[..4].to_owned() },
];

const SEARCHES: [Query; 5] = [
    Query { label: "1 word", make: |words| words.text(1, "") },
    Query { label: "3 words", make: |words| words.text(3, "+") },
    Query { label: "a word in every package", make: |_| corpus::word(1) },
    Query { label: "with a tag", make: |words| format!("tag:{}+{}", words.topic(), words.topic()) },
    Query { label: "by downloads", make: |words| words.topic() + "&sort=downloads" },
];

/// A server with this many packages. Rate limits are checked, but too high to be reached.
fn filled(bench: &Bench, drive: &Drive, packages: usize) -> anyhow::Result<Tools> {
    let tools = Tools::start(bench, drive)?;
    let mut create = vec!["registry", "create", "zig", "--format", "zig", "--package-limit", "0"];
    for limit in ["--user-per-hour", "--uploads-per-day", "--searches-per-minute"] {
        create.extend([limit, "1000000"]);
    }
    tools.server.command(&bench.binary, &create)?;
    tools.cost(packages, 32, |number| corpus::publish(number, 0))?;
    Ok(tools)
}

fn download(package: usize) -> Call {
    Call::get(&format!("{}/download/1.0.0.tar.gz", package_url(package)))
}

pub(super) fn mixed_load(bench: &Bench) -> anyhow::Result<Figures> {
    const PACKAGES: usize = 1_000;
    let drive = Drive::new(&bench.dir)?;
    let tools = filled(bench, &drive, PACKAGES)?;
    tools.cost(4 * PACKAGES, 32, |at| corpus::publish(at % PACKAGES, 1 + at / PACKAGES))?;
    let requests = if bench.quick { 5_000 } else { 50_000 };
    let latencies = tools.latencies(requests, 100, |request| {
        let mut words = Words::new(request);
        let package = words.below(PACKAGES);
        match words.below(100) {
            0..25 => Call::get(&package_url(package)),
            25..45 => Call::get(&format!("{}/releases", package_url(package))),
            45..50 => Call::get(&format!("{}/tags", package_url(package))),
            50..70 => download(package),
            70..85 => Call::get(&format!("{API}/search?q={}", words.topic())),
            85..95 => Call::get(&format!("{API}/autocomplete?q={}", &words.topic()[..2])),
            95..99 => Call::get(&format!("{API}/trending")),
            _ => corpus::publish(package, 5 + request),
        }
    })?;
    let millis = |share| latencies.quantile(share).as_secs_f64() * 1e3;
    let detail = format!("p50 {:.1}, p99 {:.1} ms; {requests} requests", millis(0.5), millis(0.99));
    Ok(vec![(millis(0.95), detail)])
}

pub(super) fn large_repository(bench: &Bench) -> anyhow::Result<Figures> {
    let packages = if bench.quick { 10_000 } else { 100_000 };
    let full = Drive::new(&bench.dir)?;
    let tools = filled(bench, &full, packages)?;
    tools.cost(packages, 32, |request| download(Words::new(request).below(packages)))?;
    tools.server.stop()?;
    let small = Drive::new(&bench.dir)?;
    filled(bench, &small, 1)?.server.stop()?;
    let slow = start_times(bench, &full)?;
    let fast = start_times(bench, &small)?;
    let starts = format!("{} beside {} ms", spread(&slow, 0), spread(&fast, 0));

    let tools = Tools::start(bench, &full)?;
    settle(&tools.server)?;
    let idle = tools.server.usage()?.resident;
    let built = first_search(&tools, packages)?;
    let autocomplete = slowest(&tools, "autocomplete", &PREFIXES, packages)?;
    let search = slowest(&tools, "search", &SEARCHES, packages)?;
    settle(&tools.server)?;
    let growth = tools.server.usage()?.resident.saturating_sub(idle) as f64 / 1e6;
    let estimate = tools.metric("coffer_registry_search_index_bytes")? / 1e6;
    let memory = format!("the index reports {estimate:.0} MB; {packages} packages in {built:.1} s");
    tools.server.stop()?;

    let after_restart = |_| {
        let tools = Tools::start(bench, &full)?;
        let millis = first_search(&tools, packages)? * 1e3;
        tools.server.stop().map(|()| millis)
    };
    let first = (0..ROUNDS).map(after_restart).collect::<anyhow::Result<Vec<_>>>()?;
    let detail = format!("{} ms; the very first search: {built:.1} s", spread(&first, 0));
    Ok(vec![
        autocomplete,
        search,
        (median(&slow) - median(&fast), starts),
        (growth, memory),
        (median(&first), detail),
    ])
}

/// The seconds that a search takes which has to load or build the index.
fn first_search(tools: &Tools, packages: usize) -> anyhow::Result<f64> {
    let began = Instant::now();
    tools.cost(1, 1, |_| Call::get(&format!("{API}/search?q={}", corpus::word(1))))?;
    let seconds = began.elapsed().as_secs_f64();
    let indexed = tools.metric("coffer_registry_search_index_packages")?;
    anyhow::ensure!(indexed >= packages as f64, "only {indexed} packages were indexed");
    Ok(seconds)
}

/// Milliseconds until the server is ready.
fn start_times(bench: &Bench, drive: &Drive) -> anyhow::Result<Vec<f64>> {
    let start = |_| {
        let server = drive.start(&bench.binary)?;
        let millis = server.ready_after().as_secs_f64() * 1e3;
        settle(&server)?;
        server.stop().map(|()| millis)
    };
    (0..ROUNDS).map(start).collect()
}

/// The CPU milliseconds of the most expensive kind of query. A download precedes each query and is
/// included, because in a live repository the counts that rank packages keep changing.
fn slowest(
    tools: &Tools,
    route: &str,
    queries: &[Query],
    packages: usize,
) -> anyhow::Result<(f64, String)> {
    let mut highest = 0.0_f64;
    let mut details = Vec::new();
    for Query { label, make } in queries {
        let each = tools.cost(2 * QUERIES, 1, |request| {
            let mut words = Words::new(request);
            match request % 2 {
                0 => download(words.below(packages)),
                _ => Call::get(&format!("{API}/{route}?q={}", make(&mut words))),
            }
        })?;
        let millis = 2.0 * each / 1e3;
        highest = highest.max(millis);
        details.push(format!("{label} {millis:.2}"));
    }
    Ok((highest, details.join(", ") + " ms"))
}
