//! Collects the extents that the WAL has added or moved since the redundancy marks (decision 53).

use coffer_types::{ExtentId, GroupId};

use super::{Loaded, Member};
use crate::drive::log::recovery::{Entry, ReadBatch};
use crate::format::redundancy_mark::RedundancyMark;
use crate::metadata::Command;

/// With more, a full count is no slower.
const EXTENTS_MAX: usize = 1 << 20;

pub(super) struct Unmarked {
    /// The oldest of all drives.
    mark: RedundancyMark,
    /// The sequence up to which the WAL was seen without a gap.
    reached: u64,
    extents: Vec<(GroupId, ExtentId)>,
}

impl Unmarked {
    /// `None` unless every drive has a mark, from the same start and for the same drives.
    pub(super) fn begin(drives: &[Member]) -> Option<Self> {
        let marks = drives.iter().map(|drive| drive.shards.redundancy_mark());
        let marks: Vec<_> = marks.collect::<Option<_>>()?;
        let mark = *marks.iter().min_by_key(|mark| mark.sequence)?;
        let agree =
            marks.iter().all(|it| RedundancyMark { sequence: mark.sequence, ..*it } == mark);
        (agree && mark.drives == drives.len() as u64).then(|| Self {
            mark,
            reached: mark.sequence,
            extents: Vec::new(),
        })
    }

    /// Adds the next batch. `None` if the list can no longer be complete.
    pub(super) fn with(mut self, batch: &ReadBatch<'_>) -> Option<Self> {
        // The batch that ends at the mark is included: if it is the last, the start writes it again.
        if batch.end.sequence < self.mark.sequence {
            return Some(self);
        }
        if batch.first > self.reached || self.extents.len() > EXTENTS_MAX {
            return None;
        }
        self.reached = batch.end.sequence;
        for entry in &batch.entries {
            let Entry::Command { group, body: Some(body), .. } = entry else { continue };
            let mut command = Command::decode(body).ok()?;
            command.each_new_extent(&mut |new| self.extents.push((*group, new.id)));
            if let Command::MoveExtents(moves) = command.innermost() {
                self.extents.extend(moves.iter().map(|it| (*group, it.to.id)));
            }
        }
        Some(self)
    }

    /// The extents, if all others are known to have their shards.
    pub(super) fn finish(self, loaded: &Loaded) -> Option<Vec<(GroupId, ExtentId)>> {
        let members = loaded.segments.set().members();
        let is_valid = self.mark.term == loaded.end.term
            && self.reached == loaded.end.sequence + 1
            && members.is_stable()
            && members.parity_for(&members.roster) == self.mark.parity
            && loaded.losses.is_empty()
            && loaded.report.damage.is_empty()
            && loaded.report.rebuilt_indexes.is_empty();
        is_valid.then_some(self.extents)
    }
}
