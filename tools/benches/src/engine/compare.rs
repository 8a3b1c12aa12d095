//! Measures the ways to store objects in turns: on empty stores, a new one for each window, or on
//! filled ones.

use std::fs::File;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use tempfile::TempDir;

use super::{PutFigures, PutPlan, Store, Way, measure_puts};
use crate::disk::Disk;
use crate::load::KeySpace;

/// `f_type` of a file system in memory.
const TMPFS: i64 = 0x0102_1994;
/// `f_type` of a file system in memory that is never swapped out.
const RAMFS: i64 = 0x8584_58f6;

/// The pause between two looks at a disk that settles.
const SETTLE_PAUSE: Duration = Duration::from_millis(300);
/// The most looks, because a disk that other processes keep busy never settles.
const SETTLE_LOOKS: u32 = 20;

/// Refuses a folder whose files are kept in memory, where a flush costs nothing.
pub fn require_disk(folder: &Path) -> anyhow::Result<()> {
    let kind = rustix::fs::statfs(folder).with_context(|| folder.display().to_string())?.f_type;
    #[allow(clippy::unnecessary_cast, reason = "the type differs between architectures")]
    let kind = kind as i64;
    anyhow::ensure!(
        kind != TMPFS && kind != RAMFS,
        "{} is on a file system in memory, where flushes cost nothing: choose a folder on a disk",
        folder.display()
    );
    Ok(())
}

/// Waits until the dirty data of earlier windows is written, and until the disk has received the
/// discards of everything that they freed. Either would slow down the next window.
pub async fn settle(folder: &Path) -> anyhow::Result<()> {
    rustix::fs::syncfs(File::open(folder)?)?;
    let disk = Disk::under(folder)?;
    let mut before = None;
    for _ in 0..SETTLE_LOOKS {
        let Some(figures) = disk.figures() else {
            break;
        };
        if before == Some(figures.discards) && figures.in_flight == 0 {
            break;
        }
        before = Some(figures.discards);
        tokio::time::sleep(SETTLE_PAUSE).await;
    }
    Ok(())
}

/// Measures each way on an empty store of its own, in turns; returns each way's median round.
pub async fn compare_empty(
    base: &Path,
    ways: &[Way],
    plan: &PutPlan,
    rounds: usize,
) -> anyhow::Result<Vec<(Way, PutFigures)>> {
    let mut measured: Vec<(Way, Vec<PutFigures>)> = ways.iter().map(|w| (*w, vec![])).collect();
    // Removed only at the end, because a disk is slower while it handles the discards.
    let mut folders = Vec::new();
    for _ in 0..rounds.max(1) {
        for (way, figures) in &mut measured {
            let folder = new_folder(base)?;
            settle(base).await?;
            let store = way.open(folder.path()).await?;
            figures.push(measure_puts(&store, plan).await.with_context(|| way.name())?);
            store.close().await?;
            folders.push(folder);
        }
    }
    Ok(medians(measured))
}

/// A new folder that is deleted when the value is dropped.
fn new_folder(base: &Path) -> anyhow::Result<TempDir> {
    let builder = tempfile::Builder::new().prefix("coffer-bench-").tempdir_in(base);
    builder.with_context(|| format!("no folder could be made in {}", base.display()))
}

fn medians(measured: Vec<(Way, Vec<PutFigures>)>) -> Vec<(Way, PutFigures)> {
    let median = |(way, mut rounds): (Way, Vec<PutFigures>)| {
        rounds.sort_by(|a, b| a.per_second.total_cmp(&b.per_second));
        (way, rounds.swap_remove(rounds.len() / 2))
    };
    measured.into_iter().map(median).collect()
}

/// Stores of several ways that hold the same objects.
pub struct Filled {
    base: TempDir,
    stores: Vec<FilledStore>,
}

struct FilledStore {
    way: Way,
    store: Arc<dyn Store>,
    folder: TempDir,
    next: u64,
}

impl Filled {
    /// Opens each way and fills it with objects `0..count`.
    pub async fn open(
        base: &Path,
        ways: &[Way],
        keys: &KeySpace,
        count: u64,
    ) -> anyhow::Result<Self> {
        let base = new_folder(base)?;
        let mut stores = Vec::new();
        for &way in ways {
            let folder = new_folder(base.path())?;
            let store = way.open_filled(folder.path(), keys, count).await?;
            stores.push(FilledStore { way, store, folder, next: count });
        }
        Ok(Self { base, stores })
    }

    /// Measures all ways in turns; numbers of objects continue after those that exist. Returns each
    /// way's median round.
    pub async fn compare(
        &mut self,
        ways: &[Way],
        plan: &PutPlan,
        rounds: usize,
    ) -> anyhow::Result<Vec<(Way, PutFigures)>> {
        let mut measured: Vec<(Way, Vec<PutFigures>)> = ways.iter().map(|w| (*w, vec![])).collect();
        for _ in 0..rounds.max(1) {
            for (way, figures) in &mut measured {
                settle(self.base.path()).await?;
                let known = self.stores.iter_mut().find(|filled| filled.way == *way);
                let filled = known.with_context(|| format!("{} was not filled", way.name()))?;
                let plan = PutPlan { first: filled.next, ..plan.clone() };
                let round = measure_puts(&filled.store, &plan).await.context(way.name())?;
                filled.next = round.next;
                figures.push(round);
            }
        }
        Ok(medians(measured))
    }

    /// Closes all stores. Returns the folder of one way, and the number that its next object would
    /// have.
    pub async fn close(self, keep: Way) -> anyhow::Result<Option<(TempDir, u64)>> {
        let mut kept = None;
        for filled in self.stores {
            filled.store.close().await?;
            if filled.way == keep {
                let moved = new_folder(self.base.path().parent().context("it has a parent")?)?;
                std::fs::rename(filled.folder.path(), moved.path())?;
                kept = Some((moved, filled.next));
            }
        }
        Ok(kept)
    }
}
