//! Chooses the drives of each extent during a restore. Pure.
//!
//! A store may have been nearly full, so a restore must pack at least as tightly as the store did:
//! it uses the widest stripes for as long as enough drives have space, and when space is scarce it
//! takes the drives that have the most. Between two measurements of the drives it works with
//! estimates that are slightly too high.

use std::cmp::Reverse;

use crate::drive::placement;
use crate::extents::{Layout, Targets};
use crate::format::backup::Extent;
use crate::format::geometry::Geometry;
use crate::format::roster::Slot;
use crate::limits::Limits;

/// Space is scarce unless the drives could hold this many times the backup. The factor covers small
/// objects, which are stored as full copies.
const PLENTY: u64 = 4;
/// Bytes for the record header of a shard, and for its row in the drive index.
const SHARD_OVERHEAD: u64 = 512;

#[derive(Clone, Copy, Default)]
struct DriveSpace {
    /// At the last measurement.
    measured: u64,
    /// What was placed on it since.
    placed: u64,
    /// For dumps and copies of indexes, which are written after the extents.
    reserved: u64,
    /// It has rejected a write, whatever was measured.
    is_full: bool,
}

impl DriveSpace {
    fn free(self) -> u64 {
        if self.is_full { 0 } else { self.measured.saturating_sub(self.placed) }
    }

    fn unreserved(self) -> u64 {
        self.free().saturating_sub(self.reserved)
    }
}

pub(super) struct Plan<'a> {
    limits: &'a Limits,
    parity: u8,
    /// By slot.
    drives: Vec<DriveSpace>,
    is_scarce: bool,
    /// From this length on, small extents are coded too.
    coded_min: u64,
}

impl<'a> Plan<'a> {
    /// For `bytes` of extents on drives with this much free space.
    pub(super) fn new(limits: &'a Limits, parity: u8, free: &[u64], bytes: u64) -> Self {
        let is_scarce = bytes.saturating_mul(PLENTY) > placement::usable(free.to_vec(), parity);
        let drives = vec![DriveSpace::default(); free.len()];
        // The store may have had its small extents in packs, so copies of them may not fit. Below this
        // length, the additional shards cost more than coding saves.
        let coded_min = if is_scarce { 2 * SHARD_OVERHEAD } else { u64::MAX };
        let mut plan = Self { limits, parity, drives, is_scarce, coded_min };
        plan.measured(free);
        plan
    }

    /// The geometry of an extent that is stored as full copies.
    pub(super) fn copies(&self) -> Geometry {
        Geometry::new(1, self.parity, 0)
    }

    /// Keeps extents out of this much of a drive, unless they fit nowhere else.
    pub(super) fn reserve(&mut self, slot: usize, bytes: u64) {
        self.drives[slot].reserved += bytes;
    }

    /// Replaces the estimates by the free space of each drive.
    pub(super) fn measured(&mut self, free: &[u64]) {
        for (drive, free) in self.drives.iter_mut().zip(free) {
            (drive.measured, drive.placed) = (*free, 0);
        }
    }

    /// Whether a drive has used so much of its space that the error of the estimates could matter.
    pub(super) fn needs_measuring(&self) -> bool {
        self.drives.iter().any(|drive| drive.placed > drive.unreserved())
    }

    /// Notes that a drive has rejected a write. Returns whether other layouts are worth a try.
    pub(super) fn exclude(&mut self, slot: usize) -> bool {
        let was_full = std::mem::replace(&mut self.drives[slot].is_full, true);
        !was_full && self.drives.iter().filter(|drive| !drive.is_full).count() > self.parity.into()
    }

    /// Gives the drives that have rejected a write another chance, because they have more space.
    pub(super) fn include_all(&mut self) {
        for drive in &mut self.drives {
            drive.is_full = false;
        }
    }

    /// Whether an extent is expected to fit somewhere.
    pub(super) fn fits(&self, extent: Extent) -> bool {
        self.widest(extent, DriveSpace::free).is_ok()
    }

    /// Whether the drives have space for an extent even if the estimates are far off.
    pub(super) fn fits_safely(&self, layout: &Layout, extent: Extent) -> bool {
        let mut drives = layout.drives.iter().map(|slot| self.drives[usize::from(*slot)]);
        drives.all(|drive| drive.placed + cost(layout, extent) <= drive.measured / 2)
    }

    /// Counts the shards of an extent against the free space.
    pub(super) fn add(&mut self, layout: &Layout, extent: Extent) {
        for slot in &layout.drives {
            self.drives[usize::from(*slot)].placed += cost(layout, extent);
        }
    }

    /// The best layout for an extent. If none fits, the drives have the last word.
    pub(super) fn layout(&self, extent: Extent) -> Layout {
        self.widest(extent, DriveSpace::unreserved)
            .or_else(|_| self.widest(extent, DriveSpace::free))
            .unwrap_or_else(|narrowest| narrowest)
    }

    /// The widest layout that fits, or else the narrowest one as the error.
    fn widest(&self, extent: Extent, free: fn(DriveSpace) -> u64) -> Result<Layout, Layout> {
        let mut candidates: Vec<(Slot, u64)> =
            (0..).zip(&self.drives).map(|(slot, drive)| (slot, free(*drive))).collect();
        candidates.sort_by_key(|(slot, free)| (Reverse(*free), self.is_full(*slot)));
        loop {
            let slots: Vec<_> = candidates.iter().map(|(slot, _)| *slot).collect();
            let targets = Targets::new(self.parity, slots.clone(), candidates.clone(), self.limits);
            let len = if extent.len >= self.coded_min { u64::MAX } else { extent.len };
            let mut layout = targets.place(extent.id, len).expect("there is a drive for each copy");
            let (width, cost) = (layout.drives.len(), cost(&layout, extent));
            let fits = |slot: &Slot| free(self.drives[usize::from(*slot)]) >= cost;
            if self.is_scarce || !layout.drives.iter().all(fits) {
                layout.drives = slots[..width].to_vec();
                // Otherwise the same drives would hold all parity shards, and serve no reads.
                let turn = extent.id.counter % width as u64;
                layout.drives.rotate_left(turn.try_into().expect("less than the width"));
            }
            if layout.drives.iter().all(fits) {
                return Ok(layout);
            }
            if width <= usize::from(self.parity) + 1 {
                return Err(layout);
            }
            candidates.truncate(width - 1);
        }
    }

    fn is_full(&self, slot: Slot) -> bool {
        self.drives[usize::from(slot)].is_full
    }
}

/// The most that one shard takes, with the padding of batches and the unused ends of segments.
fn cost(layout: &Layout, extent: Extent) -> u64 {
    let len = layout.geometry.shard_len(extent.len);
    len + len / 12 + SHARD_OVERHEAD
}

#[cfg(test)]
mod tests {
    use coffer_types::{ExtentId, WriterEpoch};

    use super::*;

    const MIB: u64 = 1 << 20;

    /// Places extents of the given lengths as a restore does. Returns what each drive has left, or
    /// `None` if one overflows.
    fn fill(sizes: &[u64], parity: u8, lens: &[u64]) -> Option<Vec<u64>> {
        let limits = Limits::for_drive(1 << 30);
        let mut free: Vec<_> = sizes.iter().map(|size| size * MIB).collect();
        let mut plan = Plan::new(&limits, parity, &free, lens.iter().sum());
        for (counter, &len) in (0..).zip(lens) {
            let id = ExtentId { epoch: WriterEpoch(1), counter };
            let extent = Extent { id, len, crc64: 0 };
            let layout = plan.layout(extent);
            plan.add(&layout, extent);
            assert_eq!(layout.geometry.parity, parity);
            for slot in layout.drives {
                let free = &mut free[usize::from(slot)];
                *free = free.checked_sub(layout.geometry.shard_len(len))?;
            }
            if plan.needs_measuring() {
                plan.measured(&free);
            }
        }
        Some(free)
    }

    #[test]
    fn large_objects_fill_98_percent_of_the_usable_capacity() {
        for (sizes, parity) in [
            (&[200; 6][..], 2),
            (&[200; 7], 2),
            (&[40, 160, 160], 1),
            (&[100, 100, 400, 400, 400, 900], 2),
            (&[50, 60, 70, 80, 90, 100, 110, 120, 500], 2),
        ] {
            let usable = placement::usable(sizes.to_vec(), parity);
            let lens = vec![MIB; usize::try_from(usable * 98 / 100).expect("few")];
            assert!(fill(sizes, parity, &lens).is_some(), "{sizes:?}");
        }
    }

    #[test]
    fn small_objects_leave_the_small_drives_to_stripes() {
        // Stripes of 2 + 1 need all of the first drive, and the copies the rest of the others.
        let lens = [vec![MIB / 16; 58 * 16], vec![MIB; 78]].concat();
        assert!(fill(&[40, 100, 100], 1, &lens).is_some());
    }

    #[test]
    fn with_plenty_of_space_every_drive_gets_a_share() {
        let free = fill(&[1_000, 2_000, 4_000], 1, &[MIB / 16; 200]).expect("it fits");
        assert!(free[0] < 1_000 * MIB, "{free:?}");
    }

    #[test]
    fn a_drive_that_rejects_writes_is_avoided_while_others_suffice() {
        let limits = Limits::for_drive(1 << 30);
        let mut plan = Plan::new(&limits, 1, &[100 * MIB; 3], MIB);
        let id = ExtentId { epoch: WriterEpoch(1), counter: 0 };
        assert!(plan.exclude(1));
        let mut drives = plan.layout(Extent { id, len: MIB, crc64: 0 }).drives;
        drives.sort_unstable();
        assert_eq!(drives, [0, 2]);
        assert!(!plan.exclude(0));
    }

    #[test]
    fn only_half_of_the_measured_space_is_safe() {
        let limits = Limits::for_drive(1 << 30);
        let mut plan = Plan::new(&limits, 1, &[3 * MIB, 100 * MIB], MIB);
        let id = ExtentId { epoch: WriterEpoch(1), counter: 0 };
        let extent = Extent { id, len: MIB, crc64: 0 };
        let layout = plan.layout(extent);
        for expected in [(true, true), (true, false), (false, false)] {
            assert_eq!((plan.fits(extent), plan.fits_safely(&layout, extent)), expected);
            plan.add(&layout, extent);
        }
    }
}
