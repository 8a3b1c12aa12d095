//! The ranges of extent ids whose writer epochs have closed since a job last looked.

use std::collections::BTreeSet;
use std::ops::Range;

use coffer_types::WriterEpoch;

use crate::model::topology::Topology;

/// The closed writer epochs at one moment. They close in any order, and never open again.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct ClosedEpochs {
    below: u32,
    except: BTreeSet<u32>,
}

impl ClosedEpochs {
    pub(super) fn of(topology: &Topology) -> Self {
        let except = topology.open_epochs.keys().map(|epoch| epoch.0).collect();
        Self { below: topology.next_epoch.0, except }
    }

    /// All up to and including `last`.
    pub(super) fn through(last: WriterEpoch) -> Self {
        Self { below: last.0.saturating_add(1), except: BTreeSet::new() }
    }

    /// All below this one are closed.
    pub(super) fn first_open(&self) -> WriterEpoch {
        WriterEpoch(self.except.first().copied().unwrap_or(self.below))
    }

    /// Those that were not closed `earlier`, in order.
    pub(super) fn since(&self, earlier: &Self) -> Vec<Range<WriterEpoch>> {
        let mut ranges: Vec<_> =
            earlier.except.difference(&self.except).map(|&epoch| epoch..epoch + 1).collect();
        let mut start = earlier.below;
        for &end in self.except.range(earlier.below..).chain([&self.below]) {
            ranges.push(start..end);
            start = end.saturating_add(1);
        }
        ranges.retain(|range| !range.is_empty());
        ranges.into_iter().map(|range| WriterEpoch(range.start)..WriterEpoch(range.end)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn since(now: &ClosedEpochs, earlier: &ClosedEpochs) -> Vec<u32> {
        now.since(earlier).into_iter().flat_map(|range| range.start.0..range.end.0).collect()
    }

    #[test]
    fn each_closed_epoch_is_returned_once_and_no_open_one() {
        let first = ClosedEpochs { below: 7, except: [3, 4, 6].into() };
        let second = ClosedEpochs { below: 11, except: [3, 8].into() };
        assert_eq!(since(&first, &ClosedEpochs::through(WriterEpoch(0))), [1, 2, 5]);
        assert_eq!(since(&second, &first), [4, 6, 7, 9, 10]);
        assert!(since(&second, &second).is_empty());
        assert!(since(&second, &ClosedEpochs::through(WriterEpoch(20))).is_empty());
    }
}
