//! Extents, references to them, and extents without references.

use coffer_types::{BucketId, ExtentId, VersionSeq};
use serde::{Deserialize, Serialize};

use super::{Member, Row};
use crate::index::TableId;
use crate::metadata::tables;
use crate::model::TierCounts;

/// A run of an extent that belongs to a version or a part.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ExtentRun {
    pub(crate) extent: ExtentId,
    pub(crate) offset: u64,
    pub(crate) len: u64,
}

/// Cuts `len` bytes from `first` on out of some runs, of which the first begins at `start`.
pub(crate) fn cut(runs: &[ExtentRun], start: u64, first: u64, len: u64) -> Vec<ExtentRun> {
    let mut wanted = Vec::new();
    let mut start = start;
    for run in runs {
        let end = start + run.len;
        let from = first.max(start);
        let to = first.saturating_add(len).min(end);
        if from < to {
            let offset = run.offset + (from - start);
            wanted.push(ExtentRun { extent: run.extent, offset, len: to - from });
        }
        start = end;
    }
    wanted
}

/// The holder of an extent: a version without parts, or a part that is kept under a position.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Owner {
    pub(crate) bucket: BucketId,
    /// Position of the command that made the version, the upload, or the copy with parts.
    pub(crate) version: VersionSeq,
    /// Number of the part; 0 for a version without parts.
    pub(crate) part: u16,
}

/// `extents`: an extent that something refers to.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ExtentRow {
    /// See [`crate::format::geometry`]; 0 is a copy on each drive.
    pub(crate) geometry: u8,
    /// Erasure code: 0 is none.
    pub(crate) code: u8,
    /// Roster slots of the drives that hold its shards, in shard order.
    pub(crate) drives: Vec<u16>,
    pub(crate) len: u64,
    /// Plain CRC64-NVME of its bytes.
    pub(crate) crc64: u64,
    /// The holder of the first reference, which has no row in `refs`.
    pub(crate) owner: Owner,
    /// The number of other references, each a row of `refs`.
    pub(crate) shared: u32,
    /// Bytes that all references cover together. Of a pack, those of its members.
    pub(crate) live: u64,
    /// Follows the other fields in version 2. `None` is stored as version 1, which saves a byte in most rows.
    #[serde(skip)]
    pub(crate) packing: Packing,
}

/// What an extent has to do with packs and tiers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Packing {
    #[default]
    None,
    /// It is a pack. It has no owner.
    Pack,
    /// Its bytes are in a pack. It has no drives.
    Member { pack: ExtentId, offset: u64 },
    /// Its bytes are in a tier. It has no drives.
    Tiered(Box<Piece>),
}

/// A file in a tier, which has exactly the bytes of one extent.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Piece {
    /// The storage class of the tier.
    pub(crate) class: u8,
    /// The random part of its name. Copies of a store give the same ids to different bytes.
    pub(crate) nonce: u64,
    /// Whether its version begins with it.
    pub(crate) is_first: bool,
    pub(crate) block_len: u32,
    /// Plain CRC64-NVME of each block.
    pub(crate) checksums: Vec<u64>,
}

impl TierCounts {
    pub(crate) fn add_piece(&mut self, piece: &Piece, len: u64) {
        self.versions += u64::from(piece.is_first);
        self.pieces += 1;
        self.bytes += len;
    }

    pub(crate) fn remove_piece(&mut self, piece: &Piece, len: u64) {
        self.versions = self.versions.saturating_sub(piece.is_first.into());
        self.pieces = self.pieces.saturating_sub(1);
        self.bytes = self.bytes.saturating_sub(len);
    }
}

impl ExtentRow {
    const WITH_PACKING: u8 = 2;

    /// Its place in a pack, if it is in one.
    pub(crate) fn member(&self) -> Option<Member> {
        let Packing::Member { pack, offset } = self.packing else { return None };
        Some(Member { pack, offset, len: self.len, crc64: self.crc64 })
    }

    /// Its file in a tier, if it has one.
    pub(crate) fn piece(&self) -> Option<&Piece> {
        if let Packing::Tiered(piece) = &self.packing { Some(piece) } else { None }
    }

    /// Whether drives have shards under its own id.
    pub(crate) fn has_shards(&self) -> bool {
        matches!(self.packing, Packing::None | Packing::Pack)
    }

    /// Whether a pack has lost more than a quarter of its bytes.
    pub(crate) fn is_sparse(&self) -> bool {
        self.live < self.len - self.len / 4
    }

    /// Whether a pack has lost more than an eighth of its bytes, but is not sparse.
    pub(crate) fn is_thin(&self) -> bool {
        self.live < self.len - self.len / 8 && !self.is_sparse()
    }
}

impl Row for ExtentRow {
    const TABLE: TableId = tables::EXTENTS;

    fn encode(&self) -> Vec<u8> {
        let mut buffer = Vec::with_capacity(128);
        let encoded = if self.packing == Packing::None {
            buffer.push(Self::VERSION);
            crate::encoding::append(self, buffer)
        } else {
            buffer.push(Self::WITH_PACKING);
            crate::encoding::append(&(self, &self.packing), buffer)
        };
        encoded.expect("rows hold only what postcard encodes")
    }

    fn decode_older(version: u8, bytes: &[u8]) -> Option<Self> {
        let (row, packing) = (version == Self::WITH_PACKING).then(|| super::whole(bytes))??;
        (packing != Packing::None).then_some(Self { packing, ..row })
    }
}

/// `refs`: a reference to an extent, besides that of its owner.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct RefRow {
    /// Bytes that it covers.
    pub(crate) len: u64,
}

impl Row for RefRow {
    const TABLE: TableId = tables::REFS;
}

/// Why an extent awaits collection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum GcReason {
    /// Its last reference was removed.
    Unreferenced,
    /// Its command was refused.
    Refused,
    /// Its bytes have moved to a pack, or it is a pack without members. No backup needs its shards.
    Packed,
}

/// `gc`: an extent whose shards may be deleted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct GcRow {
    pub(crate) reason: GcReason,
}

impl Row for GcRow {
    const TABLE: TableId = tables::GC;
}
