//! Whether the log is the one that an index has applied.
//!
//! A store may be copied, and both copies used: then they give the same numbers to different
//! commands. If files of one are copied over those of the other, an index may meet a log that
//! continues another history. Every position of an index is the end of a batch, and the generations
//! of segments differ between copies, so a batch shows it:
//!
//! ```text
//! index   applied up to command 40, which is all before sequence 90 = segment 7 at 8192
//! log     sequences 85-92                   90 is no end of a batch here
//!         sequences 85-89 in segment 9      it ends in another segment
//!         command 41 at sequence 88         the index would have it
//!         command 40 at sequence 95         the index had it before
//! ```

use std::collections::BTreeMap;

use coffer_types::GroupId;

use crate::drive::log::recovery::{Entry, ReadBatch};
use crate::index::Position;
use crate::metadata::state_machine::StateMachines;

/// Up to where each index had applied the log before it was read.
pub(super) struct Lineage(BTreeMap<GroupId, Position>);

impl Lineage {
    pub(super) fn of(states: &StateMachines) -> Self {
        Self(states.positions().collect())
    }

    /// A group whose index has applied another log than the one that this batch is in.
    pub(super) fn contradicted_by(&self, batch: &ReadBatch<'_>) -> Option<GroupId> {
        let elsewhere = self.0.iter().find(|(_, position)| ends_elsewhere(position, batch));
        let is_wrong = |entry: &Entry<'_>| match entry {
            Entry::Command { group, index, term, .. } if *term >= batch.term => {
                let position = self.0.get(group)?;
                let is_applied = *index <= position.index;
                let wrong = if is_applied {
                    batch.first >= position.sequence
                } else {
                    batch.end.sequence <= position.sequence
                };
                wrong.then_some(*group)
            }
            // A command that was written again may have been applied from its first place.
            _ => None,
        };
        elsewhere.map(|(group, _)| *group).or_else(|| batch.entries.iter().find_map(is_wrong))
    }
}

/// Whether a position lies in or directly after this batch by its sequence, but not by its place.
/// After an accepted loss, a position has no place.
fn ends_elsewhere(position: &Position, batch: &ReadBatch<'_>) -> bool {
    let Position { segment, offset, sequence, .. } = *position;
    let end = batch.end;
    let is_here = batch.first < sequence && sequence <= end.sequence;
    is_here
        && segment != 0
        && (segment, offset, sequence) != (end.generation, end.offset, end.sequence)
}
