//! Decides when an index file is compacted, so that the space of deleted rows returns to the file
//! system. Also finishes the migration of an older store: it marks the drives that a start could not
//! mark, and converts indexes to sorted runs, both as soon as there is space.
//!
//! Counting rows costs nothing, while measuring their bytes reads them. So an index is measured only
//! after it has lost a quarter of its rows, and once after a start. One index is compacted at a time.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::JobError;
use crate::drive::pool::SegmentPool;
use crate::error::chain;
use crate::format::roster::Slot;
use crate::index::{CompactError, Index};
use crate::jobs::{self, Step};
use crate::model::all_groups;
use crate::store::Store;
use crate::tasks::blocking;

/// Indexes are looked at after this many times [`crate::limits::Limits::look_every`].
const LOOKS: u32 = 10;
/// A file that has lost rows is compacted if it is this many times as long as they need. A dense one
/// is up to twice as long, because redb doubles its file.
const RATIO_AFTER_DELETES: u64 = 3;
/// The same after a start, when nothing is known about deletes. A file that has only grown has
/// half-filled pages, too, and is left alone.
const RATIO_AFTER_START: u64 = 6;
/// No file is compacted for fewer bytes than this, or than two checkpoints if those are smaller.
const GAIN_MIN: u64 = 2 << 20;
/// After a failure, twice as many turns are skipped as after the one before, up to this many.
const SKIPPED_MAX: u32 = 32;

/// What is remembered about one index between turns.
#[derive(Default)]
struct History {
    /// The most rows that it had since it was last measured.
    peak_rows: u64,
    is_measured: bool,
    /// The bytes of its rows, if a conversion has measured them and then failed. Measuring reads all
    /// rows, and a drive can lack the space for weeks.
    bytes_to_convert: Option<u64>,
    /// Compactions in a row that did not finish.
    failures: u32,
    turns_to_skip: u32,
    /// Why the last attempt failed, unless that is transient or reported elsewhere.
    error: Option<String>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Owner {
    Group(coffer_types::GroupId),
    Drive(Slot),
}

/// Compacts indexes until the store closes.
pub(super) async fn run(store: Store) {
    let mut histories = BTreeMap::<Owner, History>::new();
    let is_older = all_groups().any(|group| store.index(group).lacks_runs());
    let mut looks = if is_older { 1 } else { LOOKS };
    loop {
        jobs::pause(store.sleep(store.limits().look_every * looks)).await;
        looks = LOOKS;
        let step = Step::begin();
        mark_drives(&store).await;
        let groups = all_groups().map(|group| (Owner::Group(group), store.index(group).clone()));
        let drives = store.drives().serving().into_iter();
        let drives = drives.map(|it| (Owner::Drive(it.slot()), it.shards().index().clone()));
        let mut failure = None;
        for (owner, index) in groups.chain(drives).collect::<Vec<_>>() {
            let (own, mut history) = (store.clone(), histories.remove(&owner).unwrap_or_default());
            let work = move || {
                history.turn(&Candidate { store: own, owner, index });
                history
            };
            let history = blocking(store.world(), work).await.unwrap_or_default();
            failure = failure.or_else(|| history.error.clone());
            histories.insert(owner, history);
        }
        match failure {
            Some(error) => step.fail(&error),
            None => step.succeed(),
        }
    }
}

/// Marks the drives that were too full at the start, and those of a cluster whose last node was
/// upgraded since. The level of that cluster already keeps older versions out.
async fn mark_drives(store: &Store) {
    let marks = store.format_marks();
    for drive in store.drives().serving().iter().filter(|it| it.pool().lacks_marks(marks)) {
        let mark = move |pool: &SegmentPool| pool.timed(|| pool.mark_format(marks));
        if let Some(Err(error)) = drive.pool().run("format", mark).await {
            drive.pool().judge("drive.id", &error);
        }
    }
}

impl History {
    fn turn(&mut self, candidate: &Candidate) {
        if self.turns_to_skip > 0 {
            self.turns_to_skip -= 1;
            return;
        }
        self.error = None;
        let Err(error) = self.compact_if_due(candidate) else {
            self.failures = 0;
            return;
        };
        self.turns_to_skip = 2_u32.saturating_pow(self.failures).min(SKIPPED_MAX) - 1;
        self.failures += 1;
        // A failed drive or a damaged index is reported elsewhere.
        let is_transient = error.downcast_ref().is_some_and(CompactError::is_transient);
        if !is_transient && candidate.goes_on() {
            let (index, error) = (&candidate.index.options().name, chain(&*error));
            tracing::warn!(index, error, "an index could not be compacted; this will be retried");
            self.error = Some(format!("{index}: {error}"));
        }
    }

    fn compact_if_due(&mut self, candidate: &Candidate) -> Result<(), JobError> {
        let Candidate { store, owner, index } = candidate;
        let (rows, len) = (index.row_count()?, index.file_len()?);
        self.peak_rows = self.peak_rows.max(rows.stored);
        let gain_min = GAIN_MIN.min(2 * store.limits().checkpoint_bytes as u64);
        if store.checkpoints().is_unchecked(index) || !candidate.goes_on() {
            return Ok(());
        }
        let has_shrunk = rows.stored < self.peak_rows - self.peak_rows / 4;
        if index.lacks_runs() {
            if has_shrunk {
                (self.peak_rows, self.bytes_to_convert) = (rows.stored, None);
            }
            return self.convert(candidate);
        }
        if len <= gain_min {
            return Ok(());
        }
        if let Owner::Group(group) = owner
            && rows.removed > rows.stored / 4
        {
            // In a store that is idle, the last removals would stay in the overlay.
            store.local().log.checkpoint(*group);
        }
        let ratio = match self {
            _ if has_shrunk => RATIO_AFTER_DELETES,
            Self { is_measured: false, .. } => RATIO_AFTER_START,
            _ => return Ok(()),
        };
        let goes_on = || candidate.goes_on();
        if let Some(bytes) = index.stored_bytes((len - gain_min) / ratio, &goes_on)? {
            candidate.make_room(bytes)?;
            index.compact(&goes_on)?;
            let (name, now) = (&index.options().name, index.file_len()?);
            tracing::info!(index = name, before = len, after = now, "an index was compacted");
        }
        (self.peak_rows, self.is_measured) = (rows.stored, true);
        Ok(())
    }

    fn convert(&mut self, candidate: &Candidate) -> Result<(), JobError> {
        let (index, goes_on) = (&candidate.index, || candidate.goes_on());
        if self.bytes_to_convert.is_none() {
            self.bytes_to_convert = index.stored_bytes(u64::MAX, &goes_on)?;
        }
        candidate.make_room(self.bytes_to_convert.ok_or(CompactError::Interrupted)?)?;
        let before = index.file_len()?;
        index.compact(&goes_on)?;
        let (name, after) = (&index.options().name, index.file_len()?);
        tracing::info!(index = name, before, after, "an index was converted to sorted runs");
        *self = Self { is_measured: true, ..Self::default() };
        Ok(())
    }
}

struct Candidate {
    store: Store,
    owner: Owner,
    index: Index,
}

impl Candidate {
    /// The drives that have a copy.
    fn pools(&self) -> Vec<Arc<SegmentPool>> {
        let slots = match self.owner {
            Owner::Group(_) => self.index.mirror().slots(),
            Owner::Drive(slot) => vec![slot],
        };
        let drives = slots.into_iter().filter_map(|slot| self.store.drives().get(slot));
        drives.map(|drive| Arc::clone(drive.pool())).collect()
    }

    fn goes_on(&self) -> bool {
        !self.store.is_closing()
            && self.index.mirror().damage().is_none()
            && !self.pools().iter().any(|pool| pool.has_failed())
    }

    /// Fails unless each of its drives has space for a new file with rows of this many bytes. Free
    /// segments are given up for that, since more space returns afterwards.
    fn make_room(&self, bytes: u64) -> Result<(), CompactError> {
        let (pools, needed) = (self.pools(), bytes + bytes / 4);
        if !pools.iter().all(|pool| pool.make_room(needed)) {
            return Err(CompactError::Interrupted);
        }
        Ok(())
    }
}
