//! Writes the shards of small extents in shared batches. Each batch is padded to a page, so a shard
//! of 1 KiB in a batch of its own would take four times its size.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use coffer_types::ExtentId;
use futures::future::join_all;

use super::plan::Move;
use crate::extents::Extent;
use crate::format::crc64;
use crate::format::roster::Slot;
use crate::ports::Fragment;
use crate::store::Store;

/// What [`PackedShards::write`] has made durable: the new shards of these extents on these drives.
pub(super) struct PackedShards {
    extents: BTreeSet<ExtentId>,
    drives: BTreeSet<Slot>,
}

impl PackedShards {
    /// Writes the new shards of the small extents among `moves`. Whatever fails is left to the
    /// caller, which writes extents one by one, and so still fills a drive that has little space.
    pub(super) async fn write(store: &Store, moves: &[Move<'_>]) -> Self {
        let limits = store.limits();
        let mut extents = BTreeSet::new();
        let mut by_drive = BTreeMap::<Slot, Vec<Fragment>>::new();
        for Move { extent, to, shards } in moves {
            let is_new = |shard| !shards.whole.contains(&shard);
            if extent.len > limits.small_max as u64 || !to.shards().any(is_new) {
                continue;
            }
            let Some(bytes) = read_verified(store, extent).await else { continue };
            let moved = Extent { layout: to.clone(), ..(*extent).clone() };
            for (slot, fragment) in moved.fragments(bytes, limits.fragment_max) {
                if is_new((slot, fragment.key.shard)) {
                    extents.insert(extent.id);
                    by_drive.entry(slot).or_default().push(fragment);
                }
            }
        }
        let mut writes = Vec::new();
        for (slot, fragments) in by_drive {
            let Some(drive) = store.drive_ports().get(slot) else { continue };
            writes.push(async move { drive.write_together(fragments).await.map(|()| slot) });
        }
        Self { extents, drives: join_all(writes).await.into_iter().flatten().collect() }
    }

    /// The shards of a move that were whole before, and those that were written here.
    pub(super) fn whole(&self, planned: &Move<'_>) -> Vec<(Slot, u16)> {
        let mut whole = planned.shards.whole.clone();
        if self.extents.contains(&planned.extent.id) {
            let new = planned.to.shards().filter(|shard| !planned.shards.whole.contains(shard));
            whole.extend(new.filter(|(slot, _)| self.drives.contains(slot)));
        }
        whole
    }
}

/// All bytes of an extent, if they match the checksum in its row.
async fn read_verified(store: &Store, extent: &Extent) -> Option<Bytes> {
    let mut reader = store.extents().reader(extent.group, extent.whole());
    let mut bytes = Vec::new();
    while let Some(piece) = reader.next().await {
        bytes.extend_from_slice(&piece.ok()?);
    }
    (crc64(&bytes) == extent.crc64).then(|| bytes.into())
}
