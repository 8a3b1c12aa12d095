//! `simulator`: runs many seeds and reports what was tried and what broke.
//!
//! Exit codes: 0 nothing broke, 2 wrong usage, 3 a promise was broken.

#![allow(
    clippy::disallowed_methods,
    reason = "the shell around simulated worlds measures real time and uses real threads"
)]

use std::ops::{Range, RangeInclusive};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use clap::Parser;
use coffer_simulator::{
    ClusterFault, ClusterOptions, ClusterScenario, FailureKind, LogContext, Place, RunOptions,
    Scenario, Summary, run,
};
use tracing_subscriber::fmt::format::Writer;

/// Milliseconds after which a run counts as hanging. The longest runs take ten seconds on an idle
/// machine, and a busy one may be many times slower.
const HANG_MILLIS: u64 = 1_200_000;

/// Runs the storage engine in a simulated world and judges what its clients saw.
#[derive(Debug, Parser)]
#[allow(clippy::struct_excessive_bools)] // independent flags
struct Arguments {
    /// Seeds to run: one seed, or a range without its end, such as `0..1000`.
    #[arg(long, default_value = "0..100", value_parser = seeds)]
    seeds: Range<u64>,
    /// Drives fail, return, join and leave. A store begins with so many, such as `2` or `1..8`.
    #[arg(long, value_parser = drives, conflicts_with = "rot")]
    drives: Option<RangeInclusive<u64>>,
    /// Runs scenarios instead of random operations: `all`, or some of full, copy-on-write, grow,
    /// rot-drain, catch-up, spanning, outage, retention, backups and clean-stop, separated by commas.
    /// The seed picks one of them. Not part of `all` are feed, replicas, crash, panics,
    /// drive-index-rot, key-service, tiers and rehearsal.
    #[arg(long, value_parser = scenarios, conflicts_with_all = ["rot", "drives", "places", "until_cuts"])]
    scenario: Option<Scenarios>,
    /// With --scenario: uses the product's own limits, on drives of 100 MiB and more. Much slower.
    #[arg(long, requires = "scenario")]
    real_sizes: bool,
    /// Runs a cluster, with these scenarios or else with all. --drives then counts for each node,
    /// and --cuts is the number of faults in a row.
    #[arg(long, num_args = 0.., value_delimiter = ',', conflicts_with_all = ["rot", "scenario", "places", "until_cuts"])]
    cluster: Option<Vec<ClusterScenario>>,
    /// With --cluster random: only these kinds of faults.
    #[arg(long, value_delimiter = ',', requires = "cluster")]
    faults: Vec<ClusterFault>,
    /// With --cluster: how many nodes it begins with, such as `3` or `3..7`.
    #[arg(long, value_parser = nodes, requires = "cluster")]
    nodes: Option<RangeInclusive<u64>>,
    /// With --cluster: writes what clients saw to SEED.jsonl in this directory, for the checker in
    /// tests/linearizability.
    #[arg(long, requires = "cluster")]
    histories: Option<PathBuf>,
    /// With --cluster: prints the faults and the log of all nodes, with a filter such as `info` or
    /// `info,coffer_cluster=debug`. Meant for a single seed.
    #[arg(long, requires = "cluster")]
    log: Option<String>,
    /// Number of client operations in each run.
    #[arg(long, default_value_t = 200)]
    ops: u64,
    /// Maximum number of faults per run that end the process, such as a power cut.
    #[arg(long, default_value_t = 4)]
    cuts: u64,
    /// Where to inject these faults; may be given several times. By default anywhere.
    #[arg(long = "place")]
    places: Vec<Place>,
    /// For each place in turn, runs seeds until this many faults hit it, or no seeds are left.
    #[arg(long)]
    until_cuts: Option<u64>,
    /// With --until-cuts: then injects faults anywhere until there were this many in total.
    #[arg(long, default_value_t = 0)]
    cuts_in_all: u64,
    /// Number of threads that run seeds.
    #[arg(long, default_value_t = 1)]
    jobs: usize,
    /// Ends after this many seconds, even if seeds are left.
    #[arg(long)]
    seconds: Option<u64>,
    /// Ends after this many failing seeds.
    #[arg(long, default_value_t = 5)]
    failures: usize,
    /// Plants each known bug in the engine and counts the seeds that find it.
    #[cfg(feature = "planted-bugs")]
    #[arg(long)]
    planted: bool,
    /// Plants only the bugs whose names contain this.
    #[cfg(feature = "planted-bugs")]
    #[arg(long, default_value = "")]
    bug: String,
    /// Runs the seeds with this bug planted.
    #[cfg(feature = "planted-bugs")]
    #[arg(long, value_parser = bug, conflicts_with = "planted")]
    plant: Option<coffer_storage_engine::Planted>,
    /// After each run, damages one piece of stored data of every kind, one at a time, and checks
    /// how the store handles it.
    #[arg(long)]
    rot: bool,
    /// Prints every event, and the log messages of the engine. Meant for a single seed.
    #[arg(long)]
    trace: bool,
}

#[derive(Clone, Debug)]
struct Scenarios(Vec<Scenario>);

fn scenarios(text: &str) -> Result<Scenarios, String> {
    if text == "all" {
        return Ok(Scenarios(Scenario::ALL.to_vec()));
    }
    text.split(',').map(str::parse).collect::<Result<_, _>>().map(Scenarios)
}

fn seeds(text: &str) -> Result<Range<u64>, String> {
    let number = |text: &str| text.parse::<u64>().map_err(|error| format!("{text:?}: {error}"));
    match text.split_once("..") {
        Some((first, end)) => Ok(number(first)?..number(end)?),
        None => number(text).map(|seed| seed..seed + 1),
    }
}

fn drives(text: &str) -> Result<RangeInclusive<u64>, String> {
    let Range { start, end } = seeds(text)?;
    let end = if text.contains("..") { end } else { start };
    if 0 < start && start <= end {
        Ok(start..=end)
    } else {
        Err("a store needs a drive".to_owned())
    }
}

fn nodes(text: &str) -> Result<RangeInclusive<u64>, String> {
    let nodes = drives(text).ok().filter(|nodes| *nodes.start() >= 3 && *nodes.end() <= 32);
    nodes.ok_or_else(|| "a cluster has 3 to 32 nodes".to_owned())
}

#[cfg(feature = "planted-bugs")]
fn bug(name: &str) -> Result<coffer_storage_engine::Planted, String> {
    let all = coffer_simulator::planted::all;
    let bug = all().find(|bug| format!("{bug:?}") == name).map(coffer_storage_engine::Planted::one);
    bug.ok_or_else(|| format!("choose from {:?}", all().collect::<Vec<_>>()))
}

fn write_history(directory: &Path, seed: u64, history: &str) {
    let path = directory.join(format!("{seed}.jsonl"));
    let written = std::fs::create_dir_all(directory).and_then(|()| std::fs::write(&path, history));
    if let Err(error) = written {
        eprintln!("cannot write {}: {error}", path.display());
        std::process::exit(2);
    }
}

fn main() -> ExitCode {
    let arguments = Arguments::parse();
    coffer_simulator::keep_panics();
    if let Some(filter) = &arguments.log {
        let prefix: fn(&mut Writer<'_>) -> std::fmt::Result =
            |line| write!(line, "{}", LogContext::current());
        tracing_subscriber::fmt()
            .with_env_filter(filter)
            .with_ansi(false)
            .with_timer(prefix)
            .init();
    } else if arguments.trace {
        tracing_subscriber::fmt().without_time().init();
    }
    let started = Instant::now();
    #[cfg(feature = "planted-bugs")]
    if arguments.planted {
        return hunt_all(&arguments);
    }
    let summary = if arguments.until_cuts.is_some() {
        every_place(&arguments, started)
    } else {
        all_seeds(&arguments, &arguments.places, u64::MAX, started)
    };
    println!("{summary}");
    println!("seconds           {:.1}", started.elapsed().as_secs_f64());
    if summary.is_good() { ExitCode::SUCCESS } else { ExitCode::from(3) }
}

/// Aims at each place in turn until it was struck often enough, then anywhere.
fn every_place(arguments: &Arguments, started: Instant) -> Summary {
    let mut summary = Summary::default();
    let places =
        if arguments.places.is_empty() { Place::ALL.to_vec() } else { arguments.places.clone() };
    for place in places {
        let each = arguments.until_cuts.unwrap_or_default();
        let wanted = match place {
            Place::Anywhere => {
                arguments.cuts_in_all.saturating_sub(summary.cuts_in_all()).max(each)
            }
            _ => each,
        };
        let part = all_seeds(arguments, &[place], wanted, started);
        eprintln!(
            "{}: {} runs, {} cuts, {:.0} s",
            place.name(),
            part.runs,
            part.cuts_in_all(),
            started.elapsed().as_secs_f64()
        );
        summary.merge(part);
        if summary.failures.len() >= arguments.failures {
            break;
        }
    }
    summary
}

fn run_options(arguments: &Arguments, places: &[Place]) -> RunOptions {
    RunOptions {
        operations: arguments.ops,
        cuts: arguments.cuts,
        places: places.to_vec(),
        rot: arguments.rot,
        drives: arguments.drives.clone(),
        scenarios: arguments.scenario.clone().map(|it| it.0).unwrap_or_default(),
        real_sizes: arguments.real_sizes,
        cluster: arguments.cluster.clone().map(|scenarios| ClusterOptions {
            scenarios,
            faults: arguments.faults.clone(),
            nodes: arguments.nodes.clone(),
            exports_history: arguments.histories.is_some(),
        }),
        trace: arguments.trace,
        #[cfg(feature = "planted-bugs")]
        planted: arguments.plant.unwrap_or_default(),
    }
}

fn all_seeds(
    arguments: &Arguments,
    places: &[Place],
    wanted_cuts: u64,
    started: Instant,
) -> Summary {
    let options = run_options(arguments, places);
    let next = AtomicU64::new(arguments.seeds.start);
    let limit = arguments.seconds.map_or(Duration::MAX, Duration::from_secs);
    let cuts = AtomicU64::new(0);
    let failures = AtomicU64::new(0);
    let running: Vec<Running> = (0..arguments.jobs.max(1)).map(|_| Running::default()).collect();
    let work = |mine: &Running| {
        let mut summary = Summary::default();
        loop {
            let enough = started.elapsed() >= limit
                || cuts.load(Ordering::Relaxed) >= wanted_cuts
                || failures.load(Ordering::Relaxed) >= arguments.failures as u64;
            let seed = next.fetch_add(1, Ordering::Relaxed);
            if enough || seed >= arguments.seeds.end {
                return summary;
            }
            mine.begin(seed, started);
            let report = run(seed, &options);
            mine.end();
            if let Some(directory) = &arguments.histories {
                write_history(directory, seed, &report.history);
            }
            let struck = |place: &Place| match place {
                Place::Anywhere => report.cuts.values().sum(),
                _ => report.cuts.get(place).copied().unwrap_or_default(),
            };
            match &report.failure {
                Some(failure) if failure.kind == FailureKind::Undecided => {}
                Some(failure) => {
                    failures.fetch_add(1, Ordering::Relaxed);
                    tell(seed, &failure.text, &options);
                }
                None => {
                    cuts.fetch_add(places.iter().map(struck).sum(), Ordering::Relaxed);
                }
            }
            summary.add(report);
        }
    };
    std::thread::scope(|scope| {
        let threads: Vec<_> = running.iter().map(|mine| scope.spawn(|| work(mine))).collect();
        while threads.iter().any(|thread| !thread.is_finished()) {
            std::thread::sleep(Duration::from_millis(20));
            for one in &running {
                one.watch(started, &options);
            }
        }
        let mut summary = Summary::default();
        for thread in threads {
            summary.merge(thread.join().expect("runs catch their panics"));
        }
        summary
    })
}

/// The seed that a thread runs, so that a seed that hangs can be reported.
#[derive(Default)]
struct Running {
    seed: AtomicU64,
    /// Milliseconds since the program began; 0 while nothing runs.
    since: AtomicU64,
}

impl Running {
    fn begin(&self, seed: u64, started: Instant) {
        self.seed.store(seed, Ordering::Relaxed);
        self.since.store(millis(started) + 1, Ordering::Relaxed);
    }

    fn end(&self) {
        self.since.store(0, Ordering::Relaxed);
    }

    /// Ends the program if the seed hangs inside one poll, where the run itself cannot stop it.
    fn watch(&self, started: Instant, options: &RunOptions) {
        let since = self.since.load(Ordering::Relaxed);
        if since > 0 && millis(started).saturating_sub(since) > HANG_MILLIS {
            tell(self.seed.load(Ordering::Relaxed), "it hangs and never yields", options);
            std::process::exit(3);
        }
    }
}

fn millis(started: Instant) -> u64 {
    u64::try_from(started.elapsed().as_millis()).unwrap_or(u64::MAX)
}

/// Plants bug after bug; a bug that is not found is a failure.
#[cfg(feature = "planted-bugs")]
fn hunt_all(arguments: &Arguments) -> ExitCode {
    let options =
        RunOptions { operations: arguments.ops, cuts: arguments.cuts, ..RunOptions::default() };
    let mut all = true;
    for bug in coffer_simulator::planted::all() {
        if !format!("{bug:?}").contains(&arguments.bug) {
            continue;
        }
        let hunt = coffer_simulator::planted::hunt(bug, &options);
        println!("{hunt}");
        all &= hunt.always_found();
    }
    if all { ExitCode::SUCCESS } else { ExitCode::from(3) }
}

/// Prints what broke and the command that replays it.
fn tell(seed: u64, text: &str, options: &RunOptions) {
    let drives =
        options.drives.as_ref().map(|it| format!(" --drives {}..{}", it.start(), it.end()));
    let mut places = drives.unwrap_or_default();
    for place in &options.places {
        places.push_str(" --place ");
        places.push_str(place.name());
    }
    if let Some(scenario) = Scenario::pick(seed, &options.scenarios) {
        places.push_str(" --scenario ");
        places.push_str(scenario.name());
        places.push_str(if options.real_sizes { " --real-sizes" } else { "" });
    }
    let rot = if options.rot { " --rot" } else { "" };
    let last = match &options.cluster {
        Some(cluster) => format!("{} --log info", cluster.arguments(seed)),
        None => "--trace".to_owned(),
    };
    eprintln!("seed {seed} failed: {text}");
    eprintln!(
        "  replay: cargo run -p coffer-simulator -- --seeds {seed} --ops {} --cuts {}{places}{rot} {last}",
        options.operations, options.cuts
    );
}
