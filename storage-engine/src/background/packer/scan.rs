//! Finds the small extents of a group that are in no pack yet.
//!
//! The first pass reads all rows of `extents`, and later ones only new rows: ids ascend within each
//! writer epoch. An extent that is committed long after newer ones is found after the next start.

use std::collections::BTreeMap;
use std::ops::Bound;

use coffer_types::{ExtentId, GroupId, WriterEpoch};

use super::Candidate;
use crate::limits::BLOCK_LEN;
use crate::metadata::MetadataError;
use crate::metadata::rows::{ExtentRow, Packing, Row};
use crate::store::Store;

pub(super) struct Scan {
    group: GroupId,
    /// The first counter of each epoch that was not looked at.
    cursors: BTreeMap<WriterEpoch, u64>,
    /// The epoch that the current pass has reached.
    epoch: WriterEpoch,
    /// The group's position at the end of the previous pass. What was written since waits for the next
    /// one, so that short-lived objects are never packed.
    horizon: u64,
}

impl Scan {
    pub(super) fn new(store: &Store, group: GroupId) -> Self {
        let horizon = store.view(group).position().index;
        Self { group, cursors: BTreeMap::new(), epoch: WriterEpoch(0), horizon }
    }

    /// The candidates among the next rows; `None` at the end of a pass, after which another begins.
    pub(super) fn next_page(
        &mut self,
        store: &Store,
    ) -> Result<Option<Vec<Candidate>>, MetadataError> {
        let (view, limits) = (store.view(self.group), store.limits());
        let from = ExtentId { epoch: self.epoch, counter: self.cursor(self.epoch) }.to_bytes();
        let mut rows = view.range(ExtentRow::TABLE, Bound::Included(&from), Bound::Unbounded);
        let mut found = Vec::new();
        for scanned in 0..limits.sweep_rows {
            let Some((key, value)) = rows.next().transpose()? else {
                if scanned > 0 {
                    break;
                }
                (self.epoch, self.horizon) = (WriterEpoch(0), view.position().index);
                return Ok(None);
            };
            let id = (*key).try_into().map_err(|_| MetadataError::Row { table: "extents" })?;
            let (id, row) = (ExtentId::from_bytes(id), ExtentRow::decode(&value)?);
            self.epoch = id.epoch;
            if id.counter < self.cursor(id.epoch) {
                break;
            }
            if row.packing == Packing::None && row.len <= limits.small_max.min(BLOCK_LEN) as u64 {
                if row.owner.version.0 > self.horizon {
                    self.epoch = WriterEpoch(id.epoch.0 + 1);
                    break;
                }
                found.push(Candidate { id, len: row.len });
            }
            self.cursors.insert(id.epoch, id.counter + 1);
        }
        Ok(Some(found))
    }

    fn cursor(&self, epoch: WriterEpoch) -> u64 {
        self.cursors.get(&epoch).copied().unwrap_or(0)
    }
}
