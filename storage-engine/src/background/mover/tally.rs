//! Adds up extents, and the objects that they belong to, by their redundancy.

use std::collections::BTreeMap;

use coffer_types::{ExtentId, GroupId};
use roaring::RoaringTreemap;

use crate::extents::{Extent, Redundancy, Tally};
use crate::format::roster::Slot;
use crate::index::IndexView;
use crate::metadata::rows::{ExtentRow, ExtentRun, Packing};
use crate::metadata::{MetadataError, query};
use crate::store::Store;

/// How many more drives an extent could lose; the worst first.
#[derive(Clone, Copy)]
pub(crate) enum Level {
    Unreadable,
    LastCopy,
    Reduced,
    Full,
}

/// Bytes of an extent that objects refer to: all of it, or one member of a pack.
pub(crate) struct Content {
    id: ExtentId,
    offset: u64,
    len: u64,
    /// The positions of those objects.
    holders: Vec<u64>,
    /// Whether it is a member that can be read although its pack cannot.
    survives: bool,
}

impl Content {
    /// All of an extent. There is none if it was deleted or moved into a pack meanwhile.
    pub(crate) fn of(view: &IndexView, extent: ExtentId) -> Result<Vec<Self>, MetadataError> {
        let content = |id, offset, row: &ExtentRow| {
            let holders = query::holders_of_row(view, id, row)?;
            let holders = holders.into_iter().map(|(_, position)| position).collect();
            Ok(Self { id, offset, len: row.len, holders, survives: false })
        };
        match query::get::<ExtentRow>(view, &extent.to_bytes())? {
            Some(row) if row.packing == Packing::None => Ok(vec![content(extent, 0, &row)?]),
            Some(row) if row.packing == Packing::Pack => {
                let members = query::members(view, extent)?;
                members.iter().map(|it| content(it.id, it.place.offset, &it.row)).collect()
            }
            _ => Ok(Vec::new()),
        }
    }

    /// Finds the members of an unreadable pack that can still be read. If the pack has damaged shards
    /// and not only absent ones, a member may lie beside the damage, which only a read can tell.
    /// That is tried if the caller knows that the drives `respond`.
    pub(crate) async fn find_survivors(
        contents: &mut [Self],
        store: &Store,
        pack: &Extent,
        whole: &[(Slot, u16)],
        respond: bool,
    ) {
        for member in contents.iter_mut().filter(|it| it.id != pack.id) {
            let run = ExtentRun { extent: member.id, offset: 0, len: member.len };
            member.survives = member.lies_on(pack, whole)
                || (respond && store.extents().read_small(pack.group, run, false).await.is_ok());
        }
    }

    fn lies_on(&self, pack: &Extent, whole: &[(Slot, u16)]) -> bool {
        let geometry = pack.layout.geometry;
        let is_whole = |index| whole.iter().any(|(_, shard)| *shard == geometry.shard(index));
        geometry.is_coded()
            && (geometry.unit_ranges(self.offset, self.len, pack.shard_len()))
                .is_some_and(|ranges| ranges.iter().all(|range| is_whole(range.index)))
    }
}

/// By level. Objects are known by their positions in the log of their group, which takes one or two
/// bytes for each.
#[derive(Default)]
pub(crate) struct Tallies {
    extents: [Tally; 4],
    objects: BTreeMap<GroupId, [RoaringTreemap; 4]>,
}

impl Tallies {
    /// Counts the contents of an extent at its level, and returns those that cannot be read.
    pub(crate) fn add_contents(
        &mut self,
        level: Level,
        extent: &Extent,
        contents: Vec<Content>,
    ) -> Vec<ExtentId> {
        let mut lost = Vec::new();
        for content in contents {
            let level = match level {
                Level::Unreadable if content.survives => Level::LastCopy,
                level => level,
            };
            lost.extend(matches!(level, Level::Unreadable).then_some(content.id));
            self.add(level, content.len, extent.group, content.holders.into_iter());
        }
        lost
    }

    /// Counts an extent, with the positions of all that refer to it.
    fn add(&mut self, level: Level, len: u64, group: GroupId, holders: impl Iterator<Item = u64>) {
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
