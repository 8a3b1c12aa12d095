//! Where the shards of an extent are, and where they should be. Pure.

use std::ops::Bound;

use coffer_types::{ExtentId, GroupId};

use super::UNIT_MAX;
use super::nodes::DomainMap;
use crate::drive::placement;
use crate::format::geometry::Geometry;
use crate::format::roster::Slot;
use crate::index::IndexView;
use crate::limits::Limits;
use crate::metadata::MetadataError;
use crate::metadata::command::NewExtent;
use crate::metadata::rows::{ExtentRow, ExtentRun, Row};
use crate::metadata::tables::parse_extent_key;
use crate::ports::HeldShard;

/// A geometry, and the drive of each of its shards.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Layout {
    pub(crate) geometry: Geometry,
    pub(crate) drives: Vec<Slot>,
}

impl Layout {
    /// That of every extent in a store of one drive.
    pub(crate) fn only() -> Self {
        Self { geometry: Geometry::new(1, 0, 0), drives: vec![0] }
    }

    /// The drive and the number of each shard.
    pub(crate) fn shards(&self) -> impl Iterator<Item = (Slot, u16)> + Clone {
        self.drives.iter().enumerate().map(|(index, slot)| (*slot, self.geometry.shard(index)))
    }
}

/// An extent and its place.
#[derive(Clone, Debug)]
pub(crate) struct Extent {
    pub(crate) group: GroupId,
    pub(crate) id: ExtentId,
    pub(crate) len: u64,
    pub(crate) crc64: u64,
    pub(crate) layout: Layout,
}

impl Extent {
    /// From the row of a group's view; `None` if it has none, or has no shards.
    pub(crate) fn get(
        view: &IndexView,
        group: GroupId,
        id: ExtentId,
    ) -> Result<Option<Self>, MetadataError> {
        let key = id.to_bytes();
        view.get(ExtentRow::TABLE, &key)?.map_or(Ok(None), |row| Self::of_row(group, &key, &row))
    }

    /// The next ones with shards in a group's view: at most `rows`, and none after `bytes` are reached.
    pub(crate) fn page(
        view: &IndexView,
        group: GroupId,
        (after, before): (Option<ExtentId>, ExtentId),
        (rows, bytes): (u32, u64),
    ) -> Result<Vec<Self>, MetadataError> {
        let (after, before) = (after.map(ExtentId::to_bytes), before.to_bytes());
        let after = after.as_ref().map_or(Bound::Unbounded, |key| Bound::Excluded(key.as_slice()));
        let (mut page, mut sum) = (Vec::new(), 0);
        for row in view.range(ExtentRow::TABLE, after, Bound::Excluded(&before)) {
            let (key, value) = row?;
            let Some(extent) = Self::of_row(group, &key, &value)? else { continue };
            sum += extent.len;
            page.push(extent);
            if sum >= bytes || page.len() >= rows as usize {
                break;
            }
        }
        Ok(page)
    }

    /// `None` if it is in a pack or a tier, and so has no shards.
    pub(crate) fn of_row(
        group: GroupId,
        key: &[u8],
        row: &[u8],
    ) -> Result<Option<Self>, MetadataError> {
        Self::with_row(group, parse_extent_key(key)?, ExtentRow::decode(row)?)
    }

    pub(super) fn with_row(
        group: GroupId,
        id: ExtentId,
        row: ExtentRow,
    ) -> Result<Option<Self>, MetadataError> {
        if !row.has_shards() {
            return Ok(None);
        }
        let ExtentRow { geometry, code, drives, len, crc64, .. } = row;
        let geometry = Geometry::of_row(geometry, code, drives.len());
        let geometry = geometry.ok_or(MetadataError::Row { table: "extents" })?;
        Ok(Some(Self { group, id, len, crc64, layout: Layout { geometry, drives } }))
    }

    /// From a command that names it.
    pub(super) fn of_new(group: GroupId, new: &NewExtent) -> Option<Self> {
        let geometry = Geometry::of_row(new.geometry, new.code, new.drives.len())?;
        let layout = Layout { geometry, drives: new.drives.clone() };
        Some(Self { group, id: new.id, len: new.len, crc64: new.crc64, layout })
    }

    pub(crate) fn whole(&self) -> ExtentRun {
        ExtentRun { extent: self.id, offset: 0, len: self.len }
    }

    pub(crate) fn shard_len(&self) -> u64 {
        self.layout.geometry.shard_len(self.len)
    }

    /// Whether what a drive holds of one of its shards is complete and not known to be damaged.
    pub(crate) fn is_whole_shard(&self, held: &HeldShard) -> bool {
        held.is_whole && held.len == Some(self.shard_len())
    }

    /// As a command names it.
    pub(crate) fn into_new(self) -> NewExtent {
        let Self { id, len, crc64, layout: Layout { geometry, drives }, .. } = self;
        let (geometry, code) = geometry.to_row();
        NewExtent { id, geometry, code, drives, len, crc64 }
    }
}

/// The drives that shards may go to.
#[derive(Clone, Debug)]
pub(crate) struct Targets {
    pub(crate) parity: u8,
    /// Shards may stay on these.
    pub(crate) all: Vec<Slot>,
    /// Those of them that take new shards, and their room.
    pub(crate) rooms: Vec<(Slot, u64)>,
    unit: usize,
    small_max: u64,
    /// In a cluster, the nodes over which shards are spread.
    nodes: Option<DomainMap>,
    /// The drives that copies go to first.
    preferred: Vec<Slot>,
}

impl Targets {
    pub(crate) fn new(
        parity: u8,
        all: Vec<Slot>,
        rooms: Vec<(Slot, u64)>,
        limits: &Limits,
    ) -> Self {
        let (unit, small_max) = (UNIT_MAX.min(limits.fragment_max), limits.small_max as u64);
        Self { parity, all, rooms, unit, small_max, nodes: None, preferred: Vec::new() }
    }

    pub(super) fn in_cluster(self, nodes: Option<DomainMap>, fragment_len: usize) -> Self {
        Self { nodes, unit: UNIT_MAX.min(fragment_len), ..self }
    }

    /// A copy on the node that receives it saves a transfer. A drive with less than half the average
    /// free space is not preferred, so that a node that gets most requests does not fill up alone.
    pub(super) fn prefer_for_copies(&mut self, is_local: impl Fn(Slot) -> bool) {
        let count = self.rooms.len() as u64;
        let average: u64 = self.rooms.iter().map(|(_, free)| free / count).sum();
        let local =
            self.rooms.iter().filter(|(slot, free)| is_local(*slot) && *free >= average / 2);
        self.preferred = local.map(|(slot, _)| *slot).collect();
    }

    /// Whether a layout is spread over nodes as [`Self::mend`] wants it.
    pub(crate) fn allows(&self, layout: &Layout) -> bool {
        self.nodes.as_ref().is_none_or(|nodes| nodes.is_even(layout, &self.all))
    }

    /// Whether too few drives have space for any new extent.
    pub(crate) fn is_full(&self) -> bool {
        self.width_with_space() <= self.parity.into()
    }

    /// How many shards of one extent these drives can take.
    fn width(&self, slots: impl ExactSizeIterator<Item = Slot>) -> usize {
        match &self.nodes {
            Some(nodes) => nodes.capacity(slots, self.parity.into()),
            None => slots.len(),
        }
    }

    fn width_with_space(&self) -> usize {
        self.width(self.rooms.iter().map(|(slot, _)| *slot))
    }

    /// A layout of copies that keeps the `whole` ones.
    pub(super) fn copies(&self, id: ExtentId, whole: &[(Slot, u16)]) -> Option<Layout> {
        self.fill(Geometry::new(1, self.parity, self.unit), id, whole)
    }

    fn geometry(&self, drives: usize, len: u64) -> Geometry {
        let is_small = len <= self.small_max;
        let data = if is_small { 1 } else { placement::data_shards(drives, self.parity) };
        Geometry::new(data, self.parity, self.unit)
    }

    /// The geometry of a large extent, if all drives have room.
    pub(super) fn widest(&self) -> Geometry {
        self.geometry(self.width(self.all.iter().copied()), u64::MAX)
    }

    /// The layout of a new extent of up to this length; `None` if too few drives have room.
    pub(crate) fn place(&self, id: ExtentId, len: u64) -> Option<Layout> {
        self.fill(self.geometry(self.width_with_space(), len), id, &[])
    }

    /// The layout that an extent should have, with as many of its `whole` shards as can stay; `None`
    /// if there is no room for it. It is coded anew only if it must be, or becomes twice as wide.
    pub(crate) fn mend(&self, extent: &Extent, whole: &[(Slot, u16)]) -> Option<Layout> {
        let old = extent.layout.geometry;
        let best = self.geometry(self.width(self.all.iter().copied()), extent.len);
        let choices = [
            Some(best).filter(|best| best.data >= 2 * old.data),
            Some(old).filter(|old| old.parity == self.parity),
            Some(best),
            Some(self.geometry(self.width_with_space(), extent.len)),
        ];
        choices.into_iter().flatten().find_map(|geometry| self.fill(geometry, extent.id, whole))
    }

    /// A layout of this geometry, with as many of the `whole` shards as can stay.
    pub(crate) fn fill(
        &self,
        geometry: Geometry,
        id: ExtentId,
        whole: &[(Slot, u16)],
    ) -> Option<Layout> {
        let mut kept = Vec::with_capacity(geometry.width());
        for index in 0..geometry.width() {
            let own = whole.iter().filter(|(_, shard)| *shard == geometry.shard(index));
            let stays = |slot: &Slot| self.all.contains(slot) && !kept.contains(&Some(*slot));
            kept.push(own.map(|(slot, _)| *slot).find(stays));
        }
        let free = self.rooms.iter().copied().filter(|(slot, _)| !kept.contains(&Some(*slot)));
        let mut free = placement::by_room(free, id.counter);
        if let Some(nodes) = &self.nodes {
            if !geometry.is_coded() {
                free.sort_by_key(|slot| !self.preferred.contains(slot));
            }
            return nodes.fill(geometry, &kept, free);
        }
        let mut free = free.into_iter();
        let drives = kept.iter().map(|kept| kept.or_else(|| free.next())).collect::<Option<_>>()?;
        Some(Layout { geometry, drives })
    }
}

#[cfg(test)]
mod tests {
    use coffer_types::WriterEpoch;

    use super::*;

    #[test]
    fn an_extent_moves_as_little_as_it_can() {
        // Data and parity shards on the first drives; the drives now, those of them that are full,
        // and their parity. Then the data shards afterwards, and how many shards are written.
        for (data, parity, all, full, now, wanted) in [
            (3, 2, 0..6, 0, 2, Some((3, 0))),
            (4, 2, 1..7, 0, 2, Some((4, 1))),
            (4, 2, 2..6, 0, 2, Some((2, 4))),
            (1, 0, 0..2, 0, 1, Some((1, 1))),
            (1, 0, 0..4, 0, 2, Some((2, 4))),
            (1, 1, 0..3, 2, 1, Some((1, 0))),
            (1, 1, 1..2, 0, 0, Some((1, 0))),
            (4, 2, 0..6, 0, 3, Some((3, 6))),
            (4, 2, 1..6, 3, 2, None),
        ] {
            let geometry = Geometry::new(data, parity, 64);
            let layout = Layout { geometry, drives: (0..).take(geometry.width()).collect() };
            let (id, whole) =
                (ExtentId { epoch: WriterEpoch(1), counter: 1 }, Vec::from_iter(layout.shards()));
            let rooms = all.clone().skip(full).map(|slot| (slot, 1)).collect();
            let targets = Targets {
                parity: now,
                all: all.collect(),
                rooms,
                unit: 64,
                small_max: 1,
                nodes: None,
                preferred: Vec::new(),
            };
            let new =
                targets.mend(&Extent { group: GroupId(1), id, len: 999, crc64: 0, layout }, &whole);
            let written =
                |new: &Layout| new.shards().filter(|shard| !whole.contains(shard)).count();
            assert_eq!(new.map(|new| (new.geometry.data, written(&new))), wanted, "{targets:?}");
        }
    }
}
