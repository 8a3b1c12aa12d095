//! One sweep of one repository.

use std::sync::atomic::{AtomicU64, Ordering};

use tokio::sync::Semaphore;

use super::report::SweepReport;
use super::{blobs, record, versions};
use crate::declarative::loaded::Loaded;
use crate::failure::{Failure, Kind};
use crate::store::Writer;

/// Repositories with the default schedule are all due at once, and each sweep holds a list of blobs.
const CONCURRENT_SWEEPS: usize = 4;

/// What the sweeps of all repositories share. The counters include only complete sweeps.
pub(crate) struct Sweeps {
    permits: Semaphore,
    pub(crate) completed: AtomicU64,
    pub(crate) failed: AtomicU64,
    pub(crate) versions: AtomicU64,
    pub(crate) blobs: AtomicU64,
}

impl Default for Sweeps {
    fn default() -> Self {
        let (completed, failed, versions, blobs) = Default::default();
        Self { permits: Semaphore::new(CONCURRENT_SWEEPS), completed, failed, versions, blobs }
    }
}

/// Applies retention and collects blobs. A dry run only reports what that would delete.
pub(crate) async fn sweep(
    writer: &Writer,
    loaded: &Loaded,
    dry_run: bool,
) -> Result<SweepReport, Failure> {
    if !loaded.schema.gc.enabled {
        let message = "the schema disables garbage collection: set gc.enabled to true, and \
                       remove features.gc_enabled if it is false";
        return Err(Failure::new(Kind::Conflict, message).coded("GC_DISABLED"));
    }
    let sweeps = writer.shared.state::<Sweeps>();
    let _permit = sweeps.permits.acquire().await.expect("it is never closed");
    let result = run(writer, loaded, dry_run).await;
    match &result {
        _ if dry_run => {}
        Ok(report) => {
            sweeps.completed.fetch_add(1, Ordering::Relaxed);
            sweeps.versions.fetch_add(report.versions, Ordering::Relaxed);
            sweeps.blobs.fetch_add(report.blobs, Ordering::Relaxed);
        }
        Err(_) => {
            sweeps.failed.fetch_add(1, Ordering::Relaxed);
        }
    }
    result
}

async fn run(writer: &Writer, loaded: &Loaded, dry_run: bool) -> Result<SweepReport, Failure> {
    let mut report = SweepReport::new(writer.shared.now(), dry_run);
    blobs::require_settled(writer)?;
    // A follower receives its source's deletions. Its own could remove a version that the source
    // has tagged meanwhile.
    let is_follower = writer.shared.access.connections(writer.repository()).follow.is_some();
    let mut pending = versions::Pending::default();
    if !is_follower {
        pending = versions::apply_retention(writer, loaded, &mut report).await?;
    }
    blobs::collect(writer, loaded, &pending, &mut report).await?;
    if !dry_run {
        record::store(writer, &report).await?;
    }
    Ok(report)
}
