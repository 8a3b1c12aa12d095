//! Writing the bytes of one body as new extents. Nothing is committed here.

use std::sync::Arc;

use bytes::Bytes;
use coffer_types::{ExtentId, GroupId};
use crc_fast::{CrcAlgorithm, Digest};

use super::{Extents, ONLY_SHARD};
use crate::limits::BLOCK_LEN;
use crate::metadata::command::NewExtent;
use crate::ports::{DriveError, Fragment, LaneNumber, Receipt, ShardKey, SmallShard};

/// The most bytes of one extent, so that large objects spread over drives one day.
const EXTENT_MAX: u64 = 64 << 20;

/// Writes one body. Dropping it releases what it wrote.
pub(crate) struct ExtentWriter {
    group: GroupId,
    open: Option<OpenExtent>,
    closed: Vec<NewExtent>,
    receipts: Vec<Receipt>,
    written: Written,
}

/// The extent to which fragments are being written.
struct OpenExtent {
    id: ExtentId,
    lane: LaneNumber,
    len: u64,
    fragments: u32,
    crc: Digest,
}

/// Extents that were written and that no command has named yet. Dropping it releases them.
pub(crate) struct Written {
    extents: Arc<Extents>,
    ids: Vec<ExtentId>,
}

impl Written {
    /// From here on the extents belong to a command. If it is refused, `apply` puts them into `gc`;
    /// if it never reaches the log, the next start finds them as orphans.
    pub(crate) fn hand_over(mut self) {
        self.ids.clear();
    }
}

impl Drop for Written {
    fn drop(&mut self) {
        if !self.ids.is_empty() {
            self.extents.drive.abandon(std::mem::take(&mut self.ids));
        }
    }
}

impl Extents {
    /// A writer of extents that a command of this group will name.
    pub(crate) fn writer(self: &Arc<Self>, group: GroupId) -> ExtentWriter {
        let written = Written { extents: Arc::clone(self), ids: Vec::new() };
        ExtentWriter { group, open: None, closed: Vec::new(), receipts: Vec::new(), written }
    }
}

impl ExtentWriter {
    /// Whether nothing was appended.
    pub(crate) fn is_empty(&self) -> bool {
        self.written.ids.is_empty()
    }

    /// Queues the next bytes, at most [`crate::Limits::fragment_max`]. With the last ones, `is_end`
    /// has to be set.
    pub(crate) async fn append(
        &mut self,
        payload: Vec<Bytes>,
        is_end: bool,
    ) -> Result<(), DriveError> {
        let Written { extents, ids } = &mut self.written;
        let mut extent = self.open.take().unwrap_or_else(|| {
            let (id, lane) = (extents.next_id(), extents.drive.choose_lane());
            ids.push(id);
            OpenExtent { id, lane, len: 0, fragments: 0, crc: Digest::new(CrcAlgorithm::Crc64Nvme) }
        });
        let key = ShardKey { extent: extent.id, shard: ONLY_SHARD, fragment: extent.fragments };
        let shard_offset = u32::try_from(extent.len).expect("an extent is bounded");
        for piece in &payload {
            extent.crc.update(piece);
            extent.len += piece.len() as u64;
        }
        extent.fragments += 1;
        let last = is_end || extent.len + extents.fragment_max as u64 > EXTENT_MAX;
        let checksums = block_checksums(&payload);
        let fragment = Fragment { key, group: self.group, shard_offset, last, payload, checksums };
        self.receipts.push(extents.drive.append(extent.lane, fragment).await?);
        if last {
            self.closed.push(new_extent(extent.id, extent.len, extent.crc.finalize()));
        } else {
            self.open = Some(extent);
        }
        Ok(())
    }

    /// Makes an extent of a small body, which the log writes together with its command.
    pub(crate) fn small(&mut self, bytes: Bytes) -> SmallShard {
        let extent = self.written.extents.next_id();
        self.closed.push(new_extent(extent, bytes.len() as u64, crate::format::crc64(&bytes)));
        SmallShard { extent, checksums: crate::format::block_checksums(&bytes), bytes }
    }

    /// Makes what was appended durable, and returns the extents in order.
    pub(crate) async fn flush(self) -> Result<(Vec<NewExtent>, Written), DriveError> {
        debug_assert!(self.open.is_none(), "the last bytes end their extent");
        if !self.receipts.is_empty() {
            self.written.extents.drive.flush(self.receipts).await?;
        }
        Ok((self.closed, self.written))
    }
}

/// An extent on one drive: one copy, no erasure code.
fn new_extent(id: ExtentId, len: u64, crc64: u64) -> NewExtent {
    NewExtent { id, geometry: 0, code: 0, drives: vec![0], len, crc64 }
}

/// The plain checksum of each 64 KiB block of a payload that consists of several pieces.
fn block_checksums(pieces: &[Bytes]) -> Vec<u64> {
    let new = || Digest::new(CrcAlgorithm::Crc64Nvme);
    let mut checksums = Vec::new();
    let mut digest = new();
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
                digest = new();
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
