//! `coffer import s3` against `rclone copy` with its defaults, from one MinIO into a new store for
//! each round. The store's caches grow with any writer, so its memory is compared too.

#![expect(clippy::cast_precision_loss, reason = "sizes are far below 2^52 bytes")]

use std::fs::{self, File};
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};

use super::deployment::Peer;
use super::node::Topology;
use crate::goals::object_section::{clean_run, plan};
use crate::goals::rounds::{median, spread, turns};
use crate::goals::server::{Drive, Server};
use crate::goals::{Bench, Reading, Report};
use crate::load::{Kind, Operation, Plan, prepare};

pub(in crate::goals) const NAMES: &[&str] = &["import-4k", "import-10m", "import-memory"];
pub(super) const BUCKET: &str = "moved";

/// The rounds of one way to copy.
#[derive(Default)]
struct Copier<'a> {
    /// `None` for the import.
    rclone: Option<&'a Path>,
    rates: Vec<f64>,
    peak_mib: Vec<f64>,
}

pub(in crate::goals) fn measure(bench: &Bench, report: &mut Report) -> anyhow::Result<()> {
    let (Some(minio), Some(rclone)) = (&bench.minio, &bench.rclone) else {
        report.skip(NAMES, "not measured: name the binaries with --minio and --rclone");
        return Ok(());
    };
    for (name, size, objects) in [(NAMES[0], 4 << 10, 20_000), (NAMES[1], 10 << 20, 200)] {
        let objects = if bench.quick { objects / 4 } else { objects };
        let source = Peer::Minio.start(minio, &bench.dir, Topology::OneDrive)?;
        let fill = Plan {
            size,
            objects,
            count: Some(objects),
            concurrency: 8,
            duration: None,
            warmup: Duration::ZERO,
            ..plan(bench, source.entry(), Kind::Put, BUCKET)
        };
        prepare(source.entry().endpoint(), &fill)?;
        clean_run(source.entry(), &fill)?;
        let mut copiers = [Copier::default(), Copier { rclone: Some(rclone), ..Copier::default() }];
        for round in 0..3 {
            for copier in turns(&mut copiers, round) {
                copier.round(bench, source.entry(), &fill)?;
            }
        }
        let [ours, theirs] = copiers;
        let compared = |ours: &[f64], theirs: &[f64]| {
            format!("import {}, rclone {}", spread(ours, 1), spread(theirs, 1))
        };
        let value = median(&ours.rates) / median(&theirs.rates);
        report.add(Reading {
            name,
            value,
            scale: 1.0,
            detail: compared(&ours.rates, &theirs.rates) + " objects a second",
        });
        if name == NAMES[0] {
            let value = median(&ours.peak_mib) - median(&theirs.peak_mib);
            report.add(Reading {
                name: NAMES[2],
                value,
                scale: 1.0,
                detail: compared(&ours.peak_mib, &theirs.peak_mib) + " MiB",
            });
        }
    }
    Ok(())
}

impl Copier<'_> {
    fn round(&mut self, bench: &Bench, source: &Server, fill: &Plan) -> anyhow::Result<()> {
        let drive = Drive::new(&bench.dir)?;
        let server = drive.start(&bench.binary)?;
        create_target(bench, &drive, &server, "old", source)?;
        rustix::fs::syncfs(File::open(&bench.dir)?)?;

        let began = Instant::now();
        match self.rclone {
            Some(rclone) => rclone_copy(rclone, source, &server)?,
            None => drop(server.command(&bench.binary, &["import", "s3", "old", BUCKET])?),
        }
        self.rates.push(fill.objects as f64 / began.elapsed().as_secs_f64());
        self.peak_mib.push(server.usage()?.resident_peak as f64 / f64::from(1 << 20));
        clean_run(&server, &Plan { operation: Operation::One(Kind::Get), ..fill.clone() })?;
        server.stop()
    }
}

/// Saves `remote` as a target of the store on `drive`.
pub(super) fn create_target(
    bench: &Bench,
    drive: &Drive,
    server: &Server,
    name: &str,
    remote: &Server,
) -> anyhow::Result<()> {
    let secret = drive.store().with_file_name("secret");
    let key = remote.endpoint().credentials.as_ref().context("MinIO has a key")?;
    fs::write(&secret, &key.secret_key)?;
    let url = format!("--url=http://{}", remote.endpoint().address);
    let secret = format!("--secret-file={}", secret.display());
    let arguments = ["target", "create", name, &url, &secret, "--access-key", &key.access_key];
    server.command(&bench.binary, &arguments).map(drop)
}

/// Copies [`BUCKET`].
pub(super) fn rclone_copy(rclone: &Path, from: &Server, to: &Server) -> anyhow::Result<()> {
    let mut command = Command::new(rclone);
    command.env_clear().args(["--config", "/dev/null", "copy"]);
    for (remote, server) in [("OLD", from), ("NEW", to)] {
        let key = server.endpoint().credentials.as_ref().context("the server has a key")?;
        let settings = [
            ("TYPE", "s3"),
            ("PROVIDER", "Minio"),
            ("ENDPOINT", &format!("http://{}", server.endpoint().address)),
            ("ACCESS_KEY_ID", &key.access_key),
            ("SECRET_ACCESS_KEY", &key.secret_key),
        ];
        command
            .envs(settings.map(|(name, value)| (format!("RCLONE_CONFIG_{remote}_{name}"), value)));
        command.arg(format!("{remote}:{BUCKET}"));
    }
    let output = command.output()?;
    ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    Ok(())
}
