//! Where a restore puts each extent. Rows are restored before bytes, and in another order, and both
//! must get the same layouts.

use std::collections::BTreeMap;

use coffer_types::GroupId;

use crate::extents::{Layout, Targets};
use crate::format::backup::Extent;
use crate::format::roster::Slot;
use crate::limits::PAGE_LEN;

/// The order of the rows of extents.
type Key = (GroupId, [u8; 12]);

pub(super) struct Plan {
    first: Targets,
    /// From each key on, one drive less takes shards, because it will be full.
    later: Vec<(Key, Targets)>,
    rooms: BTreeMap<Slot, u64>,
}

impl Plan {
    pub(super) fn new(first: Targets) -> Self {
        // The rest is for indexes, dumps and the unused ends of segments.
        let rooms = first.rooms.iter().map(|(slot, room)| (*slot, room - room / 5)).collect();
        Self { first, later: Vec::new(), rooms }
    }

    pub(super) fn parity(&self) -> u8 {
        self.first.parity
    }

    /// Places the extent of the next row.
    pub(super) fn add(&mut self, group: GroupId, extent: Extent) -> Layout {
        loop {
            let layout = self.layout(group, extent);
            let needs = layout.geometry.shard_len(extent.len) + PAGE_LEN as u64 / 8;
            let targets = self.later.last().map_or(&self.first, |(_, targets)| targets);
            let full = layout.drives.iter().find(|slot| self.rooms[slot] < needs);
            let Some(full) = full.filter(|_| targets.rooms.len() > usize::from(targets.parity) + 1)
            else {
                for slot in &layout.drives {
                    self.rooms.entry(*slot).and_modify(|room| *room = room.saturating_sub(needs));
                }
                return layout;
            };
            let mut targets = targets.clone();
            targets.rooms.retain(|(slot, _)| slot != full);
            self.later.push(((group, extent.id.to_bytes()), targets));
        }
    }

    /// What [`Self::add`] gave.
    pub(super) fn layout(&self, group: GroupId, extent: Extent) -> Layout {
        let key = (group, extent.id.to_bytes());
        let since = self.later.iter().rev().find(|(since, _)| *since <= key);
        let targets = since.map_or(&self.first, |(_, targets)| targets);
        targets.place(extent.id, extent.len).expect("there is a drive for each copy")
    }
}

#[cfg(test)]
mod tests {
    use coffer_types::{ExtentId, WriterEpoch};

    use super::*;
    use crate::limits::Limits;

    #[test]
    fn stripes_get_narrower_when_the_smallest_drive_is_full() {
        let (rooms, limits) =
            (vec![(0, 40 << 20), (1, 160 << 20), (2, 160 << 20)], Limits::for_drive(1 << 30));
        let mut plan = Plan::new(Targets::new(1, vec![0, 1, 2], rooms.clone(), &limits));
        let extent = |counter| Extent {
            id: ExtentId { epoch: WriterEpoch(1), counter },
            len: 2 << 20,
            crc64: 0,
        };
        let layouts: Vec<_> = (250..320).map(|at| (at, plan.add(GroupId(1), extent(at)))).collect();
        for (slot, room) in rooms {
            let own = layouts.iter().filter(|(_, it)| it.drives.contains(&slot));
            assert!(
                own.map(|(_, it)| it.geometry.shard_len(2 << 20)).sum::<u64>() < room,
                "{slot}"
            );
        }
        for (at, layout) in layouts {
            assert_eq!(
                (layout.geometry.parity, &layout),
                (1, &plan.layout(GroupId(1), extent(at)))
            );
        }
    }
}
