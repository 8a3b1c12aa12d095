//! Reads small extents, which have shards of their own or lie inside a pack.
//!
//! The checksums of shards cover blocks of 64 KiB, and so the neighbours of a member too. To read only
//! its own bytes, a member is verified with the checksum in its row instead. Whenever that does not
//! succeed, the pack is read like any other extent, which also reports the damage.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use coffer_types::GroupId;
use futures::FutureExt;
use futures::future::join_all;

use super::code::Decoder;
use super::read::SLOW_AFTER;
use super::{Extent, Extents, Pieces, Place};
use crate::format::crc64;
use crate::format::geometry::{GRAIN, UnitRange};
use crate::metadata::rows::{ExtentRun, Member};
use crate::planted::PlantedBug;
use crate::ports::{ReadError, ShardRange};
use crate::remote::{DriveInfo, first};

/// Why a shard was not read.
enum Unread {
    /// Its drive is out of service, or slow.
    Away,
    /// Its drive has returned an error.
    Failed,
}

impl Extents {
    /// Reads a run of at most one block. A read for a client waits briefly for missing nodes.
    pub(crate) async fn read_small(
        self: &Arc<Self>,
        group: GroupId,
        run: ExtentRun,
        is_for_client: bool,
    ) -> Result<Bytes, ReadError> {
        let place = || {
            Place::get(&self.view(group), group, run.extent)
                .map_err(|error| ReadError::Index(crate::error::chain(&error)))
        };
        // Without the index, a search of the drives can still find shards.
        let mut tried = place().unwrap_or(None);
        loop {
            let read = match &tried {
                Some(Place::InPack(member)) => {
                    self.read_member(group, run, *member, is_for_client).await
                }
                Some(Place::Shards(extent)) => {
                    self.read_whole(group, run, Some(extent), is_for_client).await
                }
                // `open` reads those.
                Some(Place::InTier(_)) => {
                    Err(ReadError::Absent { extent: run.extent, offset: run.offset })
                }
                None => self.read_whole(group, run, None, is_for_client).await,
            };
            let Err(error) = read else { return read };
            // Packing waits for no reader, so the bytes may have moved to a pack meanwhile.
            let now = place()?;
            let pack_of = |place: &Option<Place>| place.as_ref().and_then(Place::pack);
            if pack_of(&now).is_none_or(|pack| Some(pack) == pack_of(&tried)) {
                return Err(error);
            }
            tried = now;
        }
    }

    async fn read_member(
        self: &Arc<Self>,
        group: GroupId,
        run: ExtentRun,
        member: Member,
        is_for_client: bool,
    ) -> Result<Bytes, ReadError> {
        let in_pack = ExtentRun { extent: member.pack, offset: member.offset, len: member.len };
        let pack = Extent::get(&self.view(group), group, member.pack).unwrap_or(None);
        let is_trusted = self.limits.planted.is(PlantedBug::MemberNotVerified);
        let is_intact = |bytes: &Bytes| is_trusted || crc64(bytes) == member.crc64;
        let mut bytes = None;
        if let Some(pack) = pack.as_ref().filter(|pack| pack.layout.geometry.is_coded()) {
            bytes = self.read_unverified(pack, in_pack).await.filter(is_intact);
        }
        if bytes.is_none() {
            let verified = self.read_whole(group, in_pack, pack.as_ref(), is_for_client).boxed();
            bytes = Some(verified.await?).filter(is_intact);
        }
        let cut = |bytes: Bytes| {
            let (offset, len) = (run.offset.try_into().ok()?, run.len.try_into().ok()?);
            bytes.get(offset..)?.get(..len).map(|wanted| bytes.slice_ref(wanted))
        };
        bytes.and_then(cut).ok_or(ReadError::Corrupt { extent: run.extent, offset: 0 })
    }

    /// Reads exactly a run of a coded extent.
    async fn read_unverified(&self, extent: &Extent, run: ExtentRun) -> Option<Bytes> {
        let mut pieces = Pieces::default();
        for range in extent.layout.geometry.unit_ranges(run.offset, run.len, extent.shard_len())? {
            pieces.push(match self.read_unit(extent, range).await {
                Ok(bytes) => bytes,
                Err(Unread::Away) => self.decode_unit(extent, range).boxed().await?,
                Err(Unread::Failed) => return None,
            });
        }
        Some(pieces.join())
    }

    /// Computes a range of a data shard from the same range of others. The code treats each grain of a
    /// unit by itself, so the rest of the stripe is not needed.
    async fn decode_unit(&self, extent: &Extent, lost: UnitRange) -> Option<Bytes> {
        let geometry = extent.layout.geometry;
        let offset = lost.offset - lost.offset % GRAIN;
        let len = (lost.offset + lost.len).next_multiple_of(GRAIN) - offset;
        let mut others = (0..geometry.width()).filter(|index| *index != lost.index);
        let mut units = BTreeMap::new();
        while let lacking @ 1.. = usize::from(geometry.data) - units.len() {
            let reads = others.by_ref().take(lacking).map(|index| async move {
                (index, self.read_unit(extent, UnitRange { index, offset, len }).await)
            });
            let reads: Vec<_> = reads.collect();
            for (index, read) in join_all((reads.len() == lacking).then_some(reads)?).await {
                match read {
                    Ok(unit) => drop(units.insert(index, unit)),
                    Err(Unread::Away) => {}
                    Err(Unread::Failed) => return None,
                }
            }
        }
        let unit = Decoder::default().decode(geometry, units).swap_remove(lost.index);
        let skipped = usize::try_from(lost.offset - offset).ok()?;
        Some(unit.slice(skipped..skipped + usize::try_from(lost.len).ok()?))
    }

    async fn read_unit(&self, extent: &Extent, range: UnitRange) -> Result<Bytes, Unread> {
        let UnitRange { index, offset, len } = range;
        let (slot, shard) = (extent.layout.drives[index], extent.layout.geometry.shard(index));
        let range = ShardRange { extent: extent.id, shard, offset, len };
        // In a block, so that no timer is set if the bytes are in memory.
        let timeout = async { self.runtime.sleep(SLOW_AFTER).await }.map(|()| None);
        let read = if let Some(cluster) = self.cluster() {
            let address =
                cluster.view().drives.get(&slot).filter(|it| it.is_serving).map(DriveInfo::address);
            let address = address.filter(|it| !cluster.slow_nodes().contains(&it.node));
            first(cluster.read_unverified(address.ok_or(Unread::Away)?, range).map(Some), timeout)
                .await
        } else {
            let drive = self.drives.get(slot).filter(|drive| drive.fault().is_none());
            first(drive.ok_or(Unread::Away)?.read_unverified(range).map(Some), timeout).await
        };
        read.ok_or(Unread::Away)?.map_err(|_| Unread::Failed)
    }
}
