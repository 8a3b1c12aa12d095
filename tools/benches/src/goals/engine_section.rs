//! The tail latency of the engine's writes, measured in this process. `coffer-engine-bench` compares
//! the engine with other designs.

use std::time::Duration;

use anyhow::Context as _;

use super::{Bench, Reading, Report};
use crate::engine::{Filled, PutFigures, PutPlan, Way, require_disk};
use crate::load::{KeySpace, Order};

pub(super) const NAMES: &[&str] = &["engine-60s-p99", "engine-60s-max"];

/// Objects that exist before the measurement.
const EXISTING: u64 = 1_000_000;
/// The window ends early when this many bytes were put; its length is reported with its figures.
const BYTES_MAX: u64 = 32 << 30;
/// Writes under way.
const OUTSTANDING: usize = 64;

pub(super) fn measure(bench: &Bench, report: &mut Report) -> anyhow::Result<()> {
    require_disk(&bench.dir)?;
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build()?;
    let figures = runtime.block_on(write_to_filled_store(bench))?;
    let detail = format!(
        "{:.0}/s over {:.0} s, p50 {:.2} ms, p99 {:.2} ms, max {:.2} ms",
        figures.per_second, figures.seconds, figures.p50_ms, figures.p99_ms, figures.max_ms
    );
    for (name, value) in [("engine-60s-p99", figures.p99_ms), ("engine-60s-max", figures.max_ms)] {
        report.add(Reading { name, value, scale: 1.0, detail: detail.clone() });
    }
    Ok(())
}

async fn write_to_filled_store(bench: &Bench) -> anyhow::Result<PutFigures> {
    let plan = PutPlan {
        size: 4 << 10,
        outstanding: OUTSTANDING,
        keys: KeySpace { prefix: "bench/".to_owned(), order: Order::Random, seed: 5, folders: 0 },
        first: 0,
        warmup: bench.warmup() / 4,
        duration: Duration::from_secs(if bench.quick { 10 } else { 60 }),
        bytes_max: BYTES_MAX,
    };
    let mut filled = Filled::open(&bench.dir, &[Way::Coffer], &plan.keys, EXISTING).await?;
    let measured = filled.compare(&[Way::Coffer], &plan, 1).await?.pop();
    filled.close(Way::Coffer).await?;
    measured.map(|(_, figures)| figures).context("the engine was not measured")
}
