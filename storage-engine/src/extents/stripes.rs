//! Cuts the bytes of one extent into fragments of its shards, and queues them on their drives.

use std::sync::{Arc, Weak};

use bytes::Bytes;
use coffer_types::{ExtentId, GroupId};
use futures::future::join_all;

use super::code::encode;
use super::{Extent, Extents, Pieces};
use crate::drive::port_set::{DrivePin, PinnedDrive};
use crate::format::Crc64;
use crate::format::geometry::Geometry;
use crate::format::roster::Slot;
use crate::limits::BLOCK_LEN;
use crate::ports::{Drive, DriveError, Fragment, LaneNumber, Receipt, ShardKey};
use crate::remote::{ClusterDrives, ShardUpload};

/// Writes some or all shards of an extent. One whose drive fails is left out from then on.
pub(crate) struct Stripes {
    id: ExtentId,
    group: GroupId,
    geometry: Geometry,
    /// The bytes that make one fragment of each shard.
    step: usize,
    /// Whether only the last fragment of a shard may be shorter than the others.
    is_step_fixed: bool,
    waiting: Pieces,
    fragments: u32,
    shard_offset: u32,
    shards: Vec<Shard>,
    /// Why the first shard was left out.
    error: Option<DriveError>,
}

struct Shard {
    index: usize,
    slot: Slot,
    sink: Sink,
}

enum Sink {
    Local(LocalSink),
    /// `None` once it is flushed.
    Cluster(Option<ShardUpload>),
}

impl Shard {
    async fn append(&mut self, fragment: Fragment) -> Result<(), DriveError> {
        match &mut self.sink {
            Sink::Local(sink) => sink.append(fragment).await,
            Sink::Cluster(upload) => {
                Box::pin(upload.as_mut().ok_or_else(drive_has_left)?.append(fragment)).await
            }
        }
    }

    async fn flush(&mut self) -> Result<(), DriveError> {
        match &mut self.sink {
            Sink::Local(sink) => sink.flush().await,
            Sink::Cluster(upload) => upload.take().ok_or_else(drive_has_left)?.finish().await,
        }
    }
}

struct LocalSink {
    /// Weak, because a drive that has failed cannot be opened again while anything holds it, and a
    /// client can keep an upload open for as long as it likes.
    drive: Weak<dyn Drive>,
    lane: LaneNumber,
    is_urgent: bool,
    receipts: Vec<Receipt>,
    _pin: DrivePin,
}

impl LocalSink {
    fn drive(&self) -> Result<Arc<dyn Drive>, DriveError> {
        self.drive.upgrade().ok_or_else(drive_has_left)
    }

    async fn append(&mut self, fragment: Fragment) -> Result<(), DriveError> {
        let drive = self.drive()?;
        self.receipts.push(drive.append(self.lane, fragment, self.is_urgent).await?);
        Ok(())
    }

    async fn flush(&mut self) -> Result<(), DriveError> {
        let drive = self.drive()?;
        drive.flush(std::mem::take(&mut self.receipts)).await
    }
}

fn drive_has_left() -> DriveError {
    DriveError::NotNow("a drive has left".to_owned())
}

impl Stripes {
    /// For the shards of its layout that are not `whole` yet.
    pub(super) fn new(
        extents: &Extents,
        extent: &Extent,
        whole: &[(Slot, u16)],
        is_urgent: bool,
    ) -> Self {
        Self::with_sinks(extent, whole, extents.limits.fragment_max, |slot| {
            let PinnedDrive { drive, pin } = extents.drives.pin(slot)?;
            let (lane, receipts) = (drive.choose_lane(), Vec::new());
            Some(Sink::Local(LocalSink {
                drive: Arc::downgrade(&drive),
                lane,
                is_urgent,
                receipts,
                _pin: pin,
            }))
        })
    }

    /// The same for a new extent in a cluster.
    pub(super) fn in_cluster(
        cluster: &Arc<ClusterDrives>,
        extent: &Extent,
        whole: &[(Slot, u16)],
        is_urgent: bool,
    ) -> Self {
        let view = cluster.view();
        let stripes = Self::with_sinks(extent, whole, view.fragment_len(), |slot| {
            let upload = cluster.upload(view.drives.get(&slot)?.address(), extent.id, is_urgent);
            Some(Sink::Cluster(Some(upload.ok()?)))
        });
        Self { is_step_fixed: true, ..stripes }
    }

    fn with_sinks(
        extent: &Extent,
        whole: &[(Slot, u16)],
        fragment_len: usize,
        open: impl Fn(Slot) -> Option<Sink>,
    ) -> Self {
        let (&Extent { id, group, .. }, geometry) = (extent, extent.layout.geometry);
        let wanted = extent.layout.shards().enumerate().filter(|(_, shard)| !whole.contains(shard));
        let shards =
            wanted.filter_map(|(index, (slot, _))| Some(Shard { index, slot, sink: open(slot)? }));
        let step = step(geometry, fragment_len);
        let (waiting, shards) = (Pieces::default(), shards.collect());
        Self {
            id,
            group,
            geometry,
            step,
            is_step_fixed: geometry.is_coded(),
            waiting,
            fragments: 0,
            shard_offset: 0,
            shards,
            error: None,
        }
    }

    /// Whether no shard is being written.
    pub(super) fn is_idle(&self) -> bool {
        self.shards.is_empty()
    }

    /// Fails if the extent could not be read from the shards that are left.
    pub(super) fn suffice(&self) -> Result<(), DriveError> {
        if self.shards.len() < self.geometry.data.into() { Err(self.error()) } else { Ok(()) }
    }

    pub(super) fn error(&self) -> DriveError {
        self.error.clone().unwrap_or_else(drive_has_left)
    }

    /// Queues the next bytes, of which there have to be some.
    pub(super) async fn push(&mut self, pieces: impl IntoIterator<Item = Bytes>, is_end: bool) {
        pieces.into_iter().for_each(|piece| self.waiting.push(piece));
        while self.waiting.len >= self.step || (is_end && self.waiting.len > 0) {
            let next = self.waiting.take(self.step);
            self.append(next, is_end && self.waiting.len == 0).await;
        }
    }

    /// Holds no pieces of the body any more: they count towards the memory of all uploads. A copy
    /// gets a short fragment; a stripe has to wait for its rest, in memory of its own.
    pub(super) async fn let_go(&mut self) {
        let waiting = std::mem::take(&mut self.waiting);
        if self.is_step_fixed {
            self.waiting.push(waiting.list.concat().into());
        } else if waiting.len > 0 {
            self.append(waiting, false).await;
        }
    }

    async fn append(&mut self, bytes: Pieces, last: bool) {
        let (geometry, group, shard_offset) = (self.geometry, self.group, self.shard_offset);
        let needs_parity = self.shards.iter().any(|shard| shard.index >= geometry.data.into());
        let cut = Cut::of(geometry, bytes, needs_parity);
        for mut shard in std::mem::take(&mut self.shards) {
            let (payload, checksums) = cut.fragment(shard.index);
            let key = ShardKey {
                extent: self.id,
                shard: geometry.shard(shard.index),
                fragment: self.fragments,
            };
            let fragment = Fragment { key, group, shard_offset, last, payload, checksums };
            match shard.append(fragment).await {
                Ok(()) => self.shards.push(shard),
                Err(error) => _ = self.error.get_or_insert(error),
            }
        }
        self.fragments += 1;
        self.shard_offset += cut.len;
    }

    /// Makes the shards durable, on all drives at once. Returns those that are.
    pub(crate) async fn flush(&mut self) -> Vec<(Slot, u16)> {
        let flushes = self.shards.iter_mut().map(Shard::flush);
        let (flushed, mut durable) = (join_all(flushes.collect::<Vec<_>>()).await, Vec::new());
        for (shard, flushed) in self.shards.iter().zip(flushed) {
            match flushed {
                Ok(()) => durable.push((shard.slot, self.geometry.shard(shard.index))),
                Err(error) => _ = self.error.get_or_insert(error),
            }
        }
        durable
    }
}

/// The bytes of an extent that make one fragment of each shard.
fn step(geometry: Geometry, fragment_max: usize) -> usize {
    let stripe = usize::try_from(geometry.stripe_len()).expect("a stripe is bounded");
    if geometry.is_coded() { stripe } else { fragment_max }
}

/// One step of an extent, as its shards hold it.
struct Cut {
    /// The length of each fragment.
    len: u32,
    /// By the indexes of the shards; none for copies.
    units: Vec<Bytes>,
    copy: (Vec<Bytes>, Vec<u64>),
}

impl Cut {
    fn of(geometry: Geometry, mut bytes: Pieces, needs_parity: bool) -> Self {
        let len =
            u32::try_from(geometry.shard_len(bytes.len as u64)).expect("a fragment is bounded");
        if !geometry.is_coded() {
            let checksums = block_checksums(&bytes.list);
            return Self { len, units: Vec::new(), copy: (bytes.list, checksums) };
        }
        bytes.push(vec![0; len as usize * usize::from(geometry.data) - bytes.len].into());
        let mut units: Vec<_> =
            (0..geometry.data).map(|_| bytes.take(len as usize).join()).collect();
        if needs_parity && geometry.parity > 0 {
            units.extend(encode(geometry, &units));
        }
        Self { len, units, copy: Default::default() }
    }

    /// The payload and the checksums of a shard's fragment.
    fn fragment(&self, index: usize) -> (Vec<Bytes>, Vec<u64>) {
        match self.units.get(index) {
            Some(unit) => (vec![unit.clone()], crate::format::block_checksums(unit)),
            None => self.copy.clone(),
        }
    }
}

impl Extent {
    /// All its fragments, each with its drive, from all its bytes.
    pub(crate) fn fragments(&self, bytes: Bytes, fragment_max: usize) -> Vec<(Slot, Fragment)> {
        let (geometry, mut left, mut all) = (self.layout.geometry, Pieces::default(), Vec::new());
        left.push(bytes);
        let (mut fragment, mut shard_offset) = (0, 0);
        while left.len > 0 {
            let cut = Cut::of(geometry, left.take(step(geometry, fragment_max)), true);
            let (group, last) = (self.group, left.len == 0);
            for (index, (slot, shard)) in self.layout.shards().enumerate() {
                let (key, (payload, checksums)) =
                    (ShardKey { extent: self.id, shard, fragment }, cut.fragment(index));
                all.push((slot, Fragment { key, group, shard_offset, last, payload, checksums }));
            }
            (fragment, shard_offset) = (fragment + 1, shard_offset + cut.len);
        }
        all
    }
}

/// The plain checksum of each 64 KiB block of a payload that consists of several pieces.
fn block_checksums(pieces: &[Bytes]) -> Vec<u64> {
    let mut checksums = Vec::new();
    let mut digest = Crc64::new();
    let mut room = BLOCK_LEN;
    for piece in pieces {
        let mut left = &piece[..];
        while !left.is_empty() {
            let (now, later) = left.split_at(left.len().min(room));
            digest.update(now);
            room -= now.len();
            left = later;
            if room == 0 {
                checksums.push(digest.finalize());
                digest = Crc64::new();
                room = BLOCK_LEN;
            }
        }
    }
    if room < BLOCK_LEN {
        checksums.push(digest.finalize());
    }
    checksums
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn checksums_do_not_depend_on_the_pieces(
            cuts in proptest::collection::vec(1..100_000_usize, 1..6),
        ) {
            let whole: Vec<u8> = (0..cuts.iter().sum::<usize>()).map(|i| u8::try_from(i % 251).expect("small")).collect();
            let mut bytes = Bytes::from(whole.clone());
            let pieces: Vec<_> = cuts.iter().map(|cut| bytes.split_to(*cut)).collect();
            prop_assert_eq!(block_checksums(&pieces), crate::format::block_checksums(&whole));
        }
    }
}
