//! Writes the extents of a backup to the drives of a restore.
//!
//! The drive indexes are the only record of progress: an extent whose shards they all have, whole,
//! is neither downloaded nor written again when an interrupted restore is resumed.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use coffer_types::{ExtentId, GroupId};
use futures::future::join_all;

use super::plan::Plan;
use super::repository::{PACKS, PLACES, if_whole, path};
use super::{BackupError, Progress, Repository};
use crate::drive::bulk::Bulk;
use crate::extents::{self, Layout};
use crate::format::backup::{Blob, Extent, Packed};
use crate::format::batch::BatchBuilder;
use crate::format::crc64;
use crate::format::geometry::Geometry;
use crate::format::roster::Slot;
use crate::limits::Limits;
use crate::ports::{DriveError, Fragment, WriteClass};
use crate::start::Member;

/// With fewer free segments than this, the rest of the open one is worth looking up.
const FEW_SEGMENTS: u64 = 16;

/// Where extents were written.
pub(super) type Layouts = BTreeMap<ExtentId, Layout>;

/// Drives that get the extents of a backup.
pub(super) struct Filling<'a> {
    pub(super) repository: &'a Repository,
    pub(super) limits: &'a Limits,
    /// By slot.
    pub(super) members: &'a [Member],
    /// By slot.
    pub(super) bulks: &'a [Bulk],
    pub(super) plan: Plan<'a>,
    pub(super) progress: &'a Progress,
    pub(super) accept_loss: bool,
    pub(super) is_resumed: bool,
    /// Extents that could not be read from the backup.
    pub(super) lacking: u64,
}

impl Filling<'_> {
    /// Makes the extents of one chunk durable, except those that are `left_out`.
    pub(super) async fn chunk(
        &mut self,
        packed: &Packed,
        left_out: &BTreeSet<ExtentId>,
    ) -> Result<Layouts, BackupError> {
        let places = self.repository.places((PLACES, packed.places)).await?;
        let mut layouts = Layouts::new();
        for (pack, extents) in &places.packs {
            let mut wanted = Vec::with_capacity(extents.len());
            for &(extent, offset) in extents.iter().filter(|it| !left_out.contains(&it.0.id)) {
                match self.adopt(extent.id)? {
                    Some(layout) => drop(layouts.insert(extent.id, layout)),
                    None => wanted.push((extent, offset)),
                }
            }
            if !wanted.is_empty() {
                let whole = self.read(*pack, &wanted).await?;
                self.lacking += (wanted.len() - whole.len()) as u64;
                self.write(places.group, &whole, &mut layouts).await?;
            }
            self.progress.advance(pack.len);
        }
        Ok(layouts)
    }

    /// The layout in which an earlier attempt has written all of an extent. Removes any other shards
    /// of it.
    fn adopt(&self, id: ExtentId) -> Result<Option<Layout>, BackupError> {
        if !self.is_resumed {
            return Ok(None);
        }
        let mut held = Vec::new();
        for (slot, member) in (0..).zip(self.members) {
            let own = member.shards.held(id).map_err(BackupError::store)?;
            held.extend(own.into_iter().map(|shard| (slot, shard)));
        }
        let whole = held.iter().filter(|(_, held)| held.is_whole);
        let whole: Vec<_> = whole.map(|(slot, held)| (*slot, held.shard)).collect();
        let layout = whole.iter().find_map(|(_, shard)| {
            let (geometry, _) = Geometry::of_shard(*shard);
            let is_copy = !geometry.is_coded();
            complete(if is_copy { self.plan.copies() } else { geometry }, &whole)
        });
        for (slot, held) in held {
            let mut kept = layout.iter().flat_map(Layout::shards);
            if !kept.any(|kept| kept == (slot, held.shard)) {
                let shards = &self.members[usize::from(slot)].shards;
                // A fragment that the interruption has torn is not damage.
                for (key, _) in shards.fragments(id, held.shard).map_err(BackupError::store)? {
                    shards.forget_damaged(key).map_err(BackupError::store)?;
                }
                shards.remove_shard(id, held.shard).map_err(BackupError::store)?;
            }
        }
        Ok(layout)
    }

    /// The extents of a pack that are whole.
    async fn read(
        &self,
        pack: Blob,
        extents: &[(Extent, u64)],
    ) -> Result<Vec<(Extent, Bytes)>, BackupError> {
        let (repository, name) = (self.repository, path((PACKS, pack)));
        let file = if_whole(repository.read((PACKS, pack)).await)?;
        let mut whole = Vec::with_capacity(extents.len());
        for &(extent, at) in extents {
            let within = |offset| usize::try_from(offset).expect("within a file that is in memory");
            let bytes = match &file {
                Some(file) => Some(file.slice(within(at)..within(at + extent.len))),
                None if self.accept_loss => {
                    if_whole(repository.unverified(&name, at..at + extent.len).await)?
                }
                None => None,
            };
            match bytes.filter(|bytes| crc64(bytes) == extent.crc64) {
                Some(bytes) => whole.push((extent, bytes)),
                None if self.accept_loss => {}
                None => return Err(BackupError::DamagedPack(name)),
            }
        }
        Ok(whole)
    }

    /// Writes extents in steps, and measures the drives before each. Unless a drive is nearly full,
    /// one step takes them all. A step that fails leaves dead space on every drive, so an extent that
    /// might not fit has a step of its own.
    async fn write(
        &mut self,
        group: GroupId,
        mut rest: &[(Extent, Bytes)],
        layouts: &mut Layouts,
    ) -> Result<(), BackupError> {
        while let Some((next, _)) = rest.first() {
            self.plan.measured(&free_space(self.members, self.limits)?);
            if !self.plan.fits(*next) && self.use_reserve() {
                continue;
            }
            let mut step = Vec::new();
            for (extent, bytes) in rest {
                let (Extent { id, len, crc64 }, layout) = (*extent, self.plan.layout(*extent));
                if !step.is_empty() && !self.plan.fits_safely(&layout, *extent) {
                    break;
                }
                self.plan.add(&layout, *extent);
                step.push((extents::Extent { group, id, len, crc64, layout }, bytes.clone()));
                if self.plan.needs_measuring() {
                    break;
                }
            }
            match self.append(&step).await? {
                None => {
                    rest = &rest[step.len()..];
                    layouts.extend(step.into_iter().map(|(extent, _)| (extent.id, extent.layout)));
                }
                Some(full) if self.plan.exclude(full) || self.use_reserve() => {
                    self.undo(&step).await?;
                }
                Some(full) => {
                    let root = self.members[full].pool.paths().root();
                    return Err(BackupError::DriveFull(root.to_owned()));
                }
            }
            for member in self.members {
                member.shards.checkpoint_now().map_err(BackupError::store)?;
            }
        }
        Ok(())
    }

    /// The last resort: a full store keeps small objects in segments that are reserved for its log, so
    /// its backup may need them too. Returns whether there was more to take.
    fn use_reserve(&mut self) -> bool {
        let lent = self.members.iter().filter(|member| member.pool.lend_log_segment()).count();
        if lent > 0 {
            self.plan.include_all();
        }
        lent > 0
    }

    /// Returns the slot of a drive that was full, if any. Small extents share a batch, which would
    /// otherwise take a page more for each.
    async fn append(
        &self,
        step: &[(extents::Extent, Bytes)],
    ) -> Result<Option<usize>, BackupError> {
        let mut drives: Vec<Batches> = self.bulks.iter().map(|_| Batches::default()).collect();
        for (extent, bytes) in step {
            for (slot, fragment) in extent.fragments(bytes.clone(), self.limits.fragment_max) {
                drives[usize::from(slot)].push(fragment, self.limits.copy_batch_max());
            }
        }
        let writes = drives.into_iter().zip(self.bulks).map(|(own, bulk)| own.write(bulk));
        let mut full = None;
        for (slot, written) in join_all(writes).await.into_iter().enumerate() {
            match written {
                Err(DriveError::Full) => full = full.or(Some(slot)),
                written => written.map_err(BackupError::store)?,
            }
        }
        Ok(full)
    }

    /// Removes what a failed step has written.
    async fn undo(&self, step: &[(extents::Extent, Bytes)]) -> Result<(), BackupError> {
        let ids: Vec<_> = step.iter().map(|(extent, _)| extent.id).collect();
        for (member, bulk) in self.members.iter().zip(self.bulks) {
            bulk.forget(&ids).await;
            member.shards.remove_extents(&ids).map_err(BackupError::store)?;
        }
        Ok(())
    }
}

/// The fragments for one drive.
#[derive(Default)]
struct Batches {
    all: Vec<Vec<Fragment>>,
    /// The bytes of the last batch.
    cost: usize,
}

impl Batches {
    fn push(&mut self, fragment: Fragment, batch_max: usize) {
        let cost = BatchBuilder::cost(fragment.len());
        match self.all.last_mut() {
            Some(batch) if self.cost + cost <= batch_max => {
                self.cost += cost;
                batch.push(fragment);
            }
            _ => {
                self.cost = cost;
                self.all.push(vec![fragment]);
            }
        }
    }

    async fn write(self, bulk: &Bulk) -> Result<(), DriveError> {
        let mut receipts = Vec::new();
        for batch in self.all {
            receipts.push(bulk.append_all(batch).await?);
        }
        bulk.flush(receipts).await
    }
}

/// The layout of this geometry, if each of its shards is among `whole` on a drive of its own.
fn complete(geometry: Geometry, whole: &[(Slot, u16)]) -> Option<Layout> {
    let mut drives = Vec::with_capacity(geometry.width());
    for index in 0..geometry.width() {
        let (slot, _) = whole
            .iter()
            .find(|(slot, shard)| *shard == geometry.shard(index) && !drives.contains(slot))?;
        drives.push(*slot);
    }
    Some(Layout { geometry, drives })
}

/// The bytes that each drive still takes.
pub(super) fn free_space(members: &[Member], limits: &Limits) -> Result<Vec<u64>, BackupError> {
    let measure = |Member { pool, shards }: &Member| {
        pool.refresh_space().map_err(BackupError::store)?;
        let mut free = pool.room();
        if free < FEW_SEGMENTS * limits.segment_len && pool.admits(WriteClass::Normal) {
            for (id, row) in shards.segments() {
                free += pool.segment(id).map_or(0, |info| info.len.saturating_sub(row.scanned));
            }
        }
        Ok(free)
    };
    members.iter().map(measure).collect()
}
