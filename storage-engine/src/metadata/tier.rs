//! The rows and documents of tiers.
//!
//! A tier is defined by a document in group 0. `apply` sees only its own group, so each data group
//! has a copy of what it needs. Its rows are in the table `lifecycle_due`, below `t`:
//!
//! | key | row |
//! |---|---|
//! | class ‖ `s` | [`TierRow`] |
//! | class ‖ `h` | [`HeldRow`] |
//! | class ‖ `o` or `b` ‖ key of a version | [`QueueRow`]: it waits to move out, or back |
//! | class ‖ `r` ‖ extent id | [`UnusedRow`]: reserved for an upload |
//! | class ‖ `d` ‖ extent id | [`DeletedPieceRow`] |
//! | 0 ‖ `u` ‖ key of a version | [`RestoreRow`] |
//! | 0 ‖ `x` ‖ extent id | [`DamagedRow`] |
//!
//! A piece that a version uses has its row in `extents`. It has several holders only after a rename in
//! a bucket that keeps versions.

use coffer_types::{BucketId, ExtentId, Timestamp};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::command::Direction;
use super::lifecycle::Source;
use super::rows::{DocumentRow, ExtentRow, ExtentRun, Piece, Row, VersionRow};
use super::tables::{DOCUMENTS, LIFECYCLE_DUE, document_key};
use super::{MetadataError, query};
use crate::index::{IndexView, TableId};
use crate::model::kinds::{self, DocumentKind};
use crate::model::{PieceId, RestoreStatus, TIER_CLASSES, Tier, TierCounts};

/// The kind of the documents that define tiers. Their names are the classes.
pub(crate) const TIER: DocumentKind = kinds::TIER;
const DOCUMENT_VERSION: u8 = 1;

/// What the keys of a class's rows begin with.
pub(crate) fn class_prefix(class: u8) -> [u8; 2] {
    [b't', class]
}

fn key(class: u8, kind: u8, rest: &[u8]) -> Vec<u8> {
    [&class_prefix(class)[..], &[kind], rest].concat()
}

/// What follows the class and the kind in a key.
pub(crate) fn key_suffix(key: &[u8]) -> &[u8] {
    key.get(3..).unwrap_or_default()
}

/// The state of a tier in one group. It stays, closed and empty, when the tier is deleted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct TierRow {
    /// Of the document that it follows.
    pub(crate) revision: u64,
    pub(crate) is_open: bool,
    pub(crate) confirmed: Option<Timestamp>,
    /// The confirmation whose scan has ended.
    pub(crate) scanned: Option<Timestamp>,
    /// When the scrub last looked for all pieces.
    pub(crate) checked: Option<Timestamp>,
    pub(crate) counts: TierCounts,
}

impl TierRow {
    pub(crate) fn key(class: u8) -> Vec<u8> {
        key(class, b's', &[])
    }

    pub(crate) fn read(source: &impl Source, class: u8) -> Result<Self, MetadataError> {
        Ok(source.row(&Self::key(class))?.unwrap_or_default())
    }

    /// The confirmation for which earlier labels still have to be queued.
    pub(crate) fn due_scan(&self) -> Option<Timestamp> {
        self.confirmed.filter(|_| self.is_open && self.confirmed != self.scanned)
    }
}

/// The buckets that had a transition to the class before its tier. Their rules only set labels.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct HeldRow {
    pub(crate) buckets: Vec<BucketId>,
}

impl HeldRow {
    pub(crate) fn key(class: u8) -> Vec<u8> {
        key(class, b'h', &[])
    }
}

/// A version that may need work.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct QueueRow {
    /// The position of the last command that queued it.
    pub(crate) position: u64,
}

impl QueueRow {
    pub(crate) fn key(class: u8, direction: Direction, version: &[u8]) -> Vec<u8> {
        key(class, if direction == Direction::Out { b'o' } else { b'b' }, version)
    }
}

/// A piece that may be in the tier, although no version has used it yet.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct UnusedRow {
    pub(crate) nonce: u64,
    pub(crate) len: u64,
}

impl UnusedRow {
    pub(crate) fn key(class: u8, id: &[u8]) -> Vec<u8> {
        key(class, b'r', id)
    }
}

/// A piece that awaits its removal. Downloads that began earlier can still read it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct DeletedPieceRow {
    /// Without checksums if no version has used it.
    pub(crate) piece: Piece,
    pub(crate) len: u64,
    /// The position of the deletion, which is also that of its row in `gc`.
    pub(crate) position: u64,
    /// The log time of the deletion.
    pub(crate) time: Timestamp,
}

impl DeletedPieceRow {
    pub(crate) fn key(class: u8, id: &[u8]) -> Vec<u8> {
        key(class, b'd', id)
    }
}

/// A version that stays on the drives until a date.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct RestoreRow {
    pub(crate) until: Timestamp,
}

impl RestoreRow {
    pub(crate) fn key(version: &[u8]) -> Vec<u8> {
        key(0, b'u', version)
    }
}

/// Marks a piece that is missing or corrupt.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct DamagedRow;

impl DamagedRow {
    pub(crate) fn key(id: &[u8]) -> Vec<u8> {
        key(0, b'x', id)
    }
}

macro_rules! rows {
    ($($row:ty),*) => {$(
        impl Row for $row {
            const TABLE: TableId = LIFECYCLE_DUE;
        }
    )*};
}

rows!(TierRow, HeldRow, QueueRow, UnusedRow, DeletedPieceRow, RestoreRow, DamagedRow);

/// A piece that can be read.
#[derive(Clone, Debug)]
pub(crate) struct StoredPiece {
    pub(crate) id: ExtentId,
    pub(crate) len: u64,
    pub(crate) piece: Piece,
}

impl StoredPiece {
    /// `None` if the extent is local.
    pub(crate) fn of(id: ExtentId, row: &ExtentRow) -> Option<Self> {
        row.piece().map(|piece| Self { id, len: row.len, piece: piece.clone() })
    }

    /// `None` if the extent is local, or no version uses it.
    pub(crate) fn live(source: &impl Source, id: ExtentId) -> Result<Option<Self>, MetadataError> {
        if !PieceId::matches(id) {
            return Ok(None);
        }
        Ok(source.row::<ExtentRow>(&id.to_bytes())?.and_then(|row| Self::of(id, &row)))
    }

    /// One that was deleted, and not yet removed. A restore may have given its id to a local extent.
    pub(crate) fn deleted(
        source: &impl Source,
        id: ExtentId,
    ) -> Result<Option<Self>, MetadataError> {
        if !PieceId::matches(id) {
            return Ok(None);
        }
        for class in TIER_CLASSES {
            if let Some(DeletedPieceRow { piece, len, .. }) =
                source.row(&DeletedPieceRow::key(class, &id.to_bytes()))?
            {
                return Ok(Some(Self { id, len, piece }));
            }
        }
        Ok(None)
    }
}

/// Whether any of these runs is in a tier.
pub(crate) fn has_pieces(source: &impl Source, runs: &[ExtentRun]) -> Result<bool, MetadataError> {
    for run in runs {
        if StoredPiece::live(source, run.extent)?.is_some() {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Whether any bytes of a version are in a tier.
pub(crate) fn is_tiered(
    view: &IndexView,
    bucket: BucketId,
    row: &VersionRow,
) -> Result<bool, MetadataError> {
    Ok(row.class != 0 && has_pieces(view, &query::stored_runs(view, bucket, row)?)?)
}

pub(crate) fn is_damaged(source: &impl Source, id: ExtentId) -> Result<bool, MetadataError> {
    Ok(PieceId::matches(id)
        && source.row::<DamagedRow>(&DamagedRow::key(&id.to_bytes()))?.is_some())
}

/// Whether a file of a version is known to be missing or corrupt in its tier.
pub(crate) fn has_damaged_piece(
    view: &IndexView,
    bucket: BucketId,
    row: &VersionRow,
) -> Result<bool, MetadataError> {
    if row.class == 0 {
        return Ok(false);
    }
    for run in query::stored_runs(view, bucket, row)? {
        if is_damaged(view, run.extent)? {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Whether any row has a key with this prefix.
pub(crate) fn has_rows(source: &impl Source, prefix: &[u8]) -> Result<bool, MetadataError> {
    Ok(source.below(LIFECYCLE_DUE, prefix, None).next().transpose()?.is_some())
}

pub(crate) fn restore_status(
    source: &impl Source,
    version: &[u8],
) -> Result<Option<RestoreStatus>, MetadataError> {
    let Some(RestoreRow { until }) = source.row(&RestoreRow::key(version))? else {
        return Ok(None);
    };
    let mut is_ongoing = false;
    for class in TIER_CLASSES {
        let queued = source.row::<QueueRow>(&QueueRow::key(class, Direction::Back, version))?;
        is_ongoing |= queued.is_some();
    }
    Ok(Some(RestoreStatus { is_ongoing, until }))
}

/// A document of tiers: a version byte, then postcard.
pub(crate) fn encode_document(value: &impl Serialize) -> Vec<u8> {
    crate::encoding::append(value, vec![DOCUMENT_VERSION]).expect("only plain fields")
}

pub(crate) fn decode_document<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, MetadataError> {
    let value = bytes.strip_prefix(&[DOCUMENT_VERSION]).and_then(super::rows::whole);
    value.ok_or(MetadataError::Row { table: "documents" })
}

/// A tier as it was read.
#[derive(Clone, Debug)]
pub(crate) struct StoredTier {
    pub(crate) tier: Tier,
    pub(crate) revision: u64,
}

impl StoredTier {
    fn of(row: &DocumentRow) -> Result<Self, MetadataError> {
        Ok(Self { tier: decode_document(&row.bytes)?, revision: row.revision })
    }

    pub(crate) fn get(system: &IndexView, class: u8) -> Result<Option<Self>, MetadataError> {
        let row = system.row::<DocumentRow>(&document_key(TIER, &class.to_string()))?;
        row.as_ref().map(Self::of).transpose()
    }

    pub(crate) fn all(system: &IndexView) -> Result<Vec<Self>, MetadataError> {
        let rows = system.below(DOCUMENTS, &document_key(TIER, ""), None);
        rows.map(|row| Self::of(&DocumentRow::decode(&row?.1)?)).collect()
    }
}

#[cfg(test)]
mod tests {
    use coffer_types::GroupId;

    use super::*;
    use crate::model::TierLocation;

    #[test]
    fn golden_bytes() {
        let at = Timestamp::from_millis;
        let counts = TierCounts { versions: 4, deleted_bytes: 5, ..TierCounts::default() };
        let (confirmed, scanned, checked) = (Some(at(2)), None, Some(at(3)));
        let state = TierRow { revision: 1, is_open: true, confirmed, scanned, checked, counts };
        assert_eq!(state.encode(), [1, 1, 1, 1, 2, 0, 1, 3, 4, 0, 0, 0, 0, 0, 0, 5]);
        assert_eq!(UnusedRow { nonce: 7, len: 8 }.encode(), [1, 7, 8]);
        let piece = Piece { class: 5, nonce: 7, is_first: true, block_len: 9, checksums: vec![6] };
        let deleted = DeletedPieceRow { piece, len: 8, position: 2, time: at(3) };
        assert_eq!(deleted.encode(), [1, 5, 7, 1, 9, 1, 6, 8, 2, 3]);
        assert_eq!(QueueRow::key(5, Direction::Back, b"v"), b"t\x05bv");

        let (target, bucket, prefix) = ("t".into(), "b".into(), "p/".into());
        let tier = Tier {
            class: 5,
            name: "N".into(),
            id: 0x1a,
            location: TierLocation { target, bucket, prefix, remote_class: None },
            alias: None,
            keep_deleted_days: 1,
            confirmed: None,
            is_draining: false,
            created: at(4),
        };
        let golden = b"\x01\x05\x01N\x1a\x01t\x01b\x02p/\0\0\x01\0\0\x04";
        assert_eq!(encode_document(&tier), golden);
        let id = PieceId::at(GroupId(3), 2, 1);
        assert_eq!(PieceId::position(id), 2);
        let name = "p/coffer-000000000000001a/data/3000000000000081-00000000000000ff";
        assert_eq!(tier.piece_name(id, 0xff), name);
        assert!(name.starts_with(&tier.piece_prefix(GroupId(3))));
    }
}
