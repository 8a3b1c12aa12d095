//! Memory while indexes are rebuilt for many small objects: by `coffer store rebuild-index`, and by a
//! start without the drive index.

use std::fs;
use std::sync::Arc;
use std::time::Duration;

use super::server::Drive;
use super::{Bench, Reading, Report};
use crate::engine::{Coffer, PutPlan, Store, measure_puts};
use crate::load::{KeySpace, Order};
use crate::process::Usage;

pub(super) const NAMES: &[&str] = &["rebuild-20m", "start-anew-20m"];

/// Objects in the store; a quick run has only [`OBJECTS_QUICK`].
const OBJECTS: u64 = 20_000_000;
const OBJECTS_QUICK: u64 = 1_000_000;
/// Bytes of each.
const SIZE: usize = 100;
/// Writes under way while the store is filled.
const OUTSTANDING: usize = 2_048;
/// How long indexes may take to be built.
const BUILD_MAX: Duration = Duration::from_mins(30);

pub(super) fn measure(bench: &Bench, report: &mut Report) -> anyhow::Result<()> {
    let drive = Drive::new(&bench.dir)?;
    let objects = if bench.quick { OBJECTS_QUICK } else { OBJECTS };
    fill(&drive, objects)?;
    if bench.wants("rebuild-20m") {
        let (usage, took) = drive.rebuild_index(&bench.binary, BUILD_MAX)?;
        report.add(reading("rebuild-20m", objects, usage, took));
    }
    if bench.wants("start-anew-20m") {
        fs::remove_file(drive.store().join("idx/shards.redb"))?;
        let server = drive.start_within(&bench.binary, BUILD_MAX)?;
        report.add(reading("start-anew-20m", objects, server.usage()?, server.ready_after()));
        server.stop()?;
    }
    Ok(())
}

fn reading(name: &'static str, objects: u64, usage: Usage, took: Duration) -> Reading {
    #[expect(clippy::cast_precision_loss, reason = "memory is far below 2^52 bytes")]
    let value = usage.resident_peak as f64 / 1e6;
    let (took, cpu) = (took.as_secs_f64(), usage.cpu.as_secs_f64());
    let detail = format!("{objects} objects of {SIZE} bytes, {took:.0} s, {cpu:.0} CPU-s");
    Reading { name, value, scale: 1.0, detail }
}

/// Fills the store through the engine in this process: with S3 requests, this would take most of
/// the time.
fn fill(drive: &Drive, objects: u64) -> anyhow::Result<()> {
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build()?;
    runtime.block_on(async {
        let store: Arc<dyn Store> = Arc::new(Coffer::open(&drive.store()).await?.0);
        let plan = PutPlan {
            size: SIZE,
            outstanding: OUTSTANDING,
            keys: KeySpace { prefix: String::new(), order: Order::Asc, seed: 5, folders: 0 },
            first: 0,
            warmup: Duration::ZERO,
            duration: Duration::from_hours(24),
            bytes_max: objects * SIZE as u64,
        };
        let filled = measure_puts(&store, &plan).await?;
        eprintln!("filled with {objects} objects in {:.0} s", filled.seconds);
        store.close().await
    })
}
