//! Adds up extents, and the objects that they belong to, by their redundancy.

use std::collections::BTreeMap;

use coffer_types::GroupId;
use roaring::RoaringTreemap;

use crate::extents::{Redundancy, Tally};

/// How many more drives an extent could lose; the worst first.
#[derive(Clone, Copy)]
pub(crate) enum Level {
    Unreadable,
    LastCopy,
    Reduced,
    Full,
}

/// By level. Objects are known by their positions in the log of their group, which takes one or two
/// bytes for each.
#[derive(Default)]
pub(crate) struct Tallies {
    extents: [Tally; 4],
    objects: BTreeMap<GroupId, [RoaringTreemap; 4]>,
}

impl Tallies {
    /// Counts an extent, with the positions of all that refer to it.
    pub(crate) fn add(
        &mut self,
        level: Level,
        len: u64,
        group: GroupId,
        holders: impl Iterator<Item = u64>,
    ) {
        self.extents[level as usize].extents += 1;
        self.extents[level as usize].bytes += len;
        self.objects.entry(group).or_default()[level as usize].extend(holders);
    }

    /// An object counts once, at its worst level.
    pub(crate) fn sum(&self) -> Redundancy {
        let mut all = self.extents;
        for levels in self.objects.values() {
            let mut worse = RoaringTreemap::new();
            for (tally, objects) in all.iter_mut().zip(levels) {
                let before = worse.len();
                worse |= objects;
                tally.objects += worse.len() - before;
            }
        }
        let [unreadable, last_copy, reduced, full] = all;
        Redundancy { full, reduced, last_copy, unreadable }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_object_is_as_safe_as_its_weakest_extent() {
        let mut all = Tallies::default();
        // Object 7 has three parts, 9 is a copy of its last one, and 7 of group 2 is another object.
        all.add(Level::Full, 10, GroupId(1), [7].into_iter());
        all.add(Level::LastCopy, 20, GroupId(1), [7].into_iter());
        all.add(Level::Full, 30, GroupId(1), [7, 9].into_iter());
        all.add(Level::Full, 40, GroupId(2), [7].into_iter());
        let full = Tally { objects: 2, extents: 3, bytes: 80 };
        let last_copy = Tally { objects: 1, extents: 1, bytes: 20 };
        assert_eq!(all.sum(), Redundancy { full, last_copy, ..Redundancy::default() });
    }
}
