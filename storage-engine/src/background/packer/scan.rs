//! Finds the small extents of a group that are in no pack yet.
//!
//! The first pass reads all rows of `extents`, and later ones only new rows: ids ascend within each
//! writer epoch. Only a new scan finds an extent that is committed long after newer ones.

use std::collections::BTreeMap;
use std::ops::Bound;

use coffer_types::{ExtentId, GroupId, WriterEpoch};

use super::Candidate;
use crate::limits::BLOCK_LEN;
use crate::metadata::MetadataError;
use crate::metadata::rows::{ExtentRow, Packing, Row};
use crate::metadata::tables::parse_extent_key;
use crate::store::Store;

pub(super) struct Scan {
    group: GroupId,
    epochs: BTreeMap<WriterEpoch, Progress>,
    /// The next id of the current pass.
    next: ExtentId,
    /// The group's position when the scan began.
    began_at: u64,
}

/// Counters within one epoch.
#[derive(Clone, Copy, Default)]
struct Progress {
    /// All before this one were offered, or are no candidates.
    done: u64,
    /// All before this one existed in the previous pass. Later ones wait for the next, so that
    /// short-lived objects are never packed.
    old: u64,
    /// All before this one were seen.
    seen: u64,
    /// Whether the current pass has left one for the next.
    has_waiting: bool,
}

const FIRST: ExtentId = ExtentId { epoch: WriterEpoch(0), counter: 0 };

impl Scan {
    pub(super) fn new(store: &Store, group: GroupId) -> Self {
        let began_at = store.view(group).position().index;
        Self { group, epochs: BTreeMap::new(), next: FIRST, began_at }
    }

    /// The candidates among the next rows; `None` at the end of a pass, after which another begins.
    pub(super) fn next_page(
        &mut self,
        store: &Store,
    ) -> Result<Option<Vec<Candidate>>, MetadataError> {
        let (view, limits) = (store.view(self.group), store.limits());
        let from = self.next.to_bytes();
        let mut rows = view.range(ExtentRow::TABLE, Bound::Included(&from), Bound::Unbounded);
        let mut found = Vec::new();
        for scanned in 0..limits.sweep_rows {
            let Some((key, value)) = rows.next().transpose()? else {
                if scanned > 0 {
                    break;
                }
                self.end_pass();
                return Ok(None);
            };
            let (id, row) = (parse_extent_key(&key)?, ExtentRow::decode(&value)?);
            let progress = self.epochs.entry(id.epoch).or_default();
            if id.counter < progress.done {
                self.next = ExtentId { counter: progress.done, ..id };
                break;
            }
            self.next = ExtentId { counter: id.counter + 1, ..id };
            progress.seen = self.next.counter;
            if progress.has_waiting {
                continue;
            }
            if row.packing == Packing::None && row.len <= limits.small_max.min(BLOCK_LEN) as u64 {
                // A young owner alone says nothing: a copy can inherit an old extent.
                if id.counter >= progress.old && row.owner.version.0 > self.began_at {
                    progress.has_waiting = true;
                    continue;
                }
                found.push(Candidate { id, len: row.len });
            }
            progress.done = self.next.counter;
        }
        Ok(Some(found))
    }

    fn end_pass(&mut self) {
        self.next = FIRST;
        for progress in self.epochs.values_mut() {
            (progress.old, progress.has_waiting) = (progress.seen, false);
        }
    }
}
