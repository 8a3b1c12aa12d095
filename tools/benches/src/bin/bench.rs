//! `coffer-bench`: measures each goal of the store and says pass or miss.

use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::process::{Command, ExitCode};
use std::time::Duration;

use anyhow::Context as _;
use clap::Parser;
use coffer_benches::baseline::{self, HyperServer};
use coffer_benches::engine::require_disk;
use coffer_benches::goals::{Bench, GOALS};
use coffer_benches::plain_files;
use coffer_benches::process::busy_share;

/// Measures each goal of the store: goal, value, pass or miss.
///
/// The exit code is 3 if a goal was missed, 1 if a measurement failed, and otherwise 0, also if
/// goals were skipped for lack of a binary to compare with. Goals in CPU time are scaled by the time
/// that a plain hyper server needs in the same run on this machine.
#[derive(Parser)]
#[command(name = "coffer-bench", version)]
struct Arguments {
    /// The server binary to measure [default: `coffer` in the folder of this program].
    #[arg(long)]
    bin: Option<PathBuf>,
    /// An earlier server binary, to compare its CPU time per request with that of the new one.
    #[arg(long, env = "COFFER_BENCH_BEFORE")]
    before: Option<PathBuf>,
    /// A versitygw binary, to compare a single drive with.
    #[arg(long, env = "COFFER_BENCH_VERSITYGW")]
    versitygw: Option<PathBuf>,
    /// A MinIO binary, to compare erasure coding, multipart uploads, TLS and three nodes with.
    #[arg(long, env = "COFFER_BENCH_MINIO")]
    minio: Option<PathBuf>,
    /// An rclone binary, to compare imports from MinIO and moves to a tier with.
    #[arg(long, env = "COFFER_BENCH_RCLONE")]
    rclone: Option<PathBuf>,
    /// An mc binary, to set up notifications and replication in MinIO.
    #[arg(long, env = "COFFER_BENCH_MC")]
    mc: Option<PathBuf>,
    /// A Garage binary, to compare three nodes with.
    #[arg(long, env = "COFFER_BENCH_GARAGE")]
    garage: Option<PathBuf>,
    /// A Verdaccio executable, to compare an npm cache with.
    #[arg(long, env = "COFFER_BENCH_VERDACCIO")]
    verdaccio: Option<PathBuf>,
    /// A Vault binary, to compare a key in a key service with a local one.
    #[arg(long, env = "COFFER_BENCH_VAULT")]
    vault: Option<PathBuf>,
    /// Objects in the larger store of the growth goals, which are stated for the default.
    #[arg(long, default_value_t = 1_000_000, value_parser = clap::value_parser!(u64).range(100..))]
    growth_objects: u64,
    /// Bytes of each of those objects.
    #[arg(long, default_value = "1024")]
    growth_size: NonZeroUsize,
    /// Objects up to which the scale goals fill a store. They are stated for the default.
    #[arg(long, default_value_t = 10_000_000)]
    scale_objects: u64,
    /// Folder on the disk to measure. It needs 50 GB; only an interrupted run leaves files there.
    #[arg(long, default_value_os_t = std::env::temp_dir())]
    dir: PathBuf,
    /// Measure for a shorter time, for a rough first result.
    #[arg(long)]
    quick: bool,
    /// Measure only goals whose name contains this; may be given several times.
    #[arg(long)]
    only: Vec<String>,
    /// Print one JSON object per line.
    #[arg(long)]
    json: bool,
    /// Internal: be the plain hyper server.
    #[arg(long, hide = true)]
    plain_hyper: bool,
    /// Internal: be the server that only reads files, and keep them in this folder.
    #[arg(long, hide = true)]
    plain_files: Option<PathBuf>,
}

/// How long the load of the machine is watched before and after the measurement.
const LOOK: Duration = Duration::from_secs(2);
/// The share of all cores that other processes may use without spoiling the figures.
const QUIET: f64 = 0.05;

fn main() -> ExitCode {
    let arguments = Arguments::parse();
    let done = match &arguments.plain_files {
        Some(folder) => plain_files::serve(folder).map(|()| 0),
        None if arguments.plain_hyper => baseline::serve().map(|()| 0),
        None => measure(&arguments),
    };
    match done {
        Ok(code) => ExitCode::from(code),
        Err(error) => {
            eprintln!("coffer-bench: {error:#}");
            ExitCode::FAILURE
        }
    }
}

fn measure(arguments: &Arguments) -> anyhow::Result<u8> {
    require_disk(&arguments.dir)?;
    let unknown = |only: &&String| !GOALS.iter().any(|goal| goal.name.contains(only.as_str()));
    if let Some(only) = arguments.only.iter().find(unknown) {
        let names: Vec<&str> = GOALS.iter().map(|goal| goal.name).collect();
        anyhow::bail!("no goal's name contains {only:?}; the goals are {}", names.join(", "));
    }
    let own = std::env::current_exe()?;
    let binary = match &arguments.bin {
        Some(binary) => std::path::absolute(binary)?,
        None => own.with_file_name("coffer"),
    };
    let before = arguments.before.as_ref().map(std::path::absolute).transpose()?;
    let versitygw = arguments.versitygw.as_ref().map(std::path::absolute).transpose()?;
    let mut plain_hyper = Command::new(&own);
    plain_hyper.arg("--plain-hyper");
    let hyper = HyperServer::start(plain_hyper).context("the plain hyper server")?;
    let bench = Bench {
        binary,
        before,
        versitygw,
        rclone: arguments.rclone.clone(),
        mc: arguments.mc.clone(),
        minio: arguments.minio.as_ref().map(std::path::absolute).transpose()?,
        garage: arguments.garage.as_ref().map(std::path::absolute).transpose()?,
        verdaccio: arguments.verdaccio.as_ref().map(std::path::absolute).transpose()?,
        vault: arguments.vault.as_ref().map(std::path::absolute).transpose()?,
        growth_objects: arguments.growth_objects,
        growth_size: arguments.growth_size.get(),
        scale_objects: arguments.scale_objects,
        program: own,
        dir: arguments.dir.clone(),
        quick: arguments.quick,
        only: arguments.only.clone(),
        hyper,
    };
    let before = busy_share(LOOK)?;
    let report = bench.measure();
    let after = busy_share(LOOK)?;
    if arguments.json {
        println!("{}", report.json()?);
    } else {
        print!("{report}");
    }
    let busy = before.max(after);
    if busy > QUIET {
        eprintln!(
            "other processes used {:.0} % of the cores: measure again on a quiet machine",
            busy * 100.0
        );
    }
    Ok(report.exit_code())
}
