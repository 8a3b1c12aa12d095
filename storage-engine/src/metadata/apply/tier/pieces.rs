//! The life of a piece. Its name is in the log before its file is written, so no crash leaks a file.
//!
//! ```text
//! Reserve ─► unused ─► Swap ─► in `extents` ─► its holder lets go ─► deleted ─► Forget
//!               └──────────────── Abandon ─────────────────────────────┘
//! ```

use std::ops::Bound;

use coffer_types::{BucketId, ExtentId, VersionSeq};

use super::{CLOSED, PAGE, change, state};
use crate::metadata::MetadataError;
use crate::metadata::apply::{LogPoint, Tables, extent};
use crate::metadata::command::{Outcome, Replacement, StoredRange, Swap};
use crate::metadata::rows::{
    ExtentRow, ExtentRun, Owner, Packing, PartRow, Piece, Row, VersionRow, cut,
};
use crate::metadata::tables::{LIFECYCLE_DUE, parse_version_key, part_key};
use crate::metadata::tier::{
    DamagedRow, DeletedPieceRow, RestoreRow, StoredPiece, UnusedRow, key_suffix,
};
use crate::model::PieceId;

pub(super) fn reserve(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    class: u8,
    nonce: u64,
    lens: &[u64],
) -> Result<Outcome, MetadataError> {
    if !state(tables, class)?.is_open {
        return Ok(CLOSED);
    }
    for (number, &len) in (0..PieceId::PER_COMMAND).zip(lens) {
        let id = PieceId::at(at.group, at.index, number);
        tables.put(&UnusedRow::key(class, &id.to_bytes()), &UnusedRow { nonce, len });
    }
    Ok(Outcome::Done)
}

pub(super) fn abandon(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    class: u8,
) -> Result<(), MetadataError> {
    let prefix = UnusedRow::key(class, &[]);
    for (key, value) in tables.page(LIFECYCLE_DUE, Bound::Included(&prefix), Some(&prefix), PAGE)? {
        let UnusedRow { nonce, len } = UnusedRow::decode(&value)?;
        tables.remove::<UnusedRow>(&key);
        let piece = Piece { class, nonce, is_first: false, block_len: 0, checksums: Vec::new() };
        add_deleted(tables, at, key_suffix(&key), piece, len)?;
    }
    Ok(())
}

/// Called before a piece loses its row in `extents`.
pub(in crate::metadata::apply) fn delete_piece(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    StoredPiece { id, len, piece }: StoredPiece,
) -> Result<(), MetadataError> {
    set_damaged(tables, id, false)?;
    change(tables, piece.class, |row| row.counts.remove_piece(&piece, len))?;
    add_deleted(tables, at, &id.to_bytes(), piece, len)
}

fn add_deleted(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    id: &[u8],
    piece: Piece,
    len: u64,
) -> Result<(), MetadataError> {
    change(tables, piece.class, |row| {
        row.counts.deleted_pieces += 1;
        row.counts.deleted_bytes += len;
    })?;
    let key = DeletedPieceRow::key(piece.class, id);
    tables.put(&key, &DeletedPieceRow { piece, len, position: at.index, time: at.times.log });
    Ok(())
}

pub(super) fn forget(
    tables: &mut Tables<'_, '_>,
    class: u8,
    id: ExtentId,
) -> Result<(), MetadataError> {
    let key = DeletedPieceRow::key(class, &id.to_bytes());
    let Some(deleted) = tables.get::<DeletedPieceRow>(&key)? else { return Ok(()) };
    tables.remove::<DeletedPieceRow>(&key);
    change(tables, class, |row| {
        row.counts.deleted_pieces = row.counts.deleted_pieces.saturating_sub(1);
        row.counts.deleted_bytes = row.counts.deleted_bytes.saturating_sub(deleted.len);
    })
}

pub(super) fn set_damaged(
    tables: &mut Tables<'_, '_>,
    id: ExtentId,
    is_damaged: bool,
) -> Result<(), MetadataError> {
    let key = DamagedRow::key(&id.to_bytes());
    if tables.get::<DamagedRow>(&key)?.is_some() == is_damaged {
        return Ok(());
    }
    let Some(StoredPiece { piece, .. }) = StoredPiece::live(&*tables.tx, id)? else {
        return Ok(());
    };
    if is_damaged {
        tables.put(&key, &DamagedRow);
        change(tables, piece.class, |row| row.counts.damaged += 1)
    } else {
        tables.remove::<DamagedRow>(&key);
        change(tables, piece.class, |row| row.counts.damaged = row.counts.damaged.saturating_sub(1))
    }
}

/// The row that has the runs of a range.
enum Body {
    Version(Box<VersionRow>),
    Part { key: Vec<u8>, row: Box<PartRow> },
}

/// A range that still has the runs which a swap expects.
struct Found {
    body: Body,
    holder: Owner,
    class: u8,
}

impl Body {
    fn runs(&mut self) -> &mut Vec<ExtentRun> {
        match self {
            Self::Version(row) => &mut row.extents,
            Self::Part { row, .. } => &mut row.extents,
        }
    }
}

fn find(tables: &Tables<'_, '_>, range: &StoredRange) -> Result<Option<Found>, MetadataError> {
    let Some(version) = tables.get::<VersionRow>(&range.version)? else { return Ok(None) };
    let parsed = range.version.first_chunk().zip(parse_version_key(&range.version));
    let (bucket, (_, seq)) = parsed.ok_or(MetadataError::Row { table: "versions" })?;
    let (bucket, class) = (BucketId::from_bytes(*bucket), version.class);
    let (mut body, holder) = match &version.parts {
        None => (Body::Version(Box::new(version)), Owner { bucket, version: seq, part: 0 }),
        Some(parts) => {
            let key = part_key(bucket, parts.holder, range.part);
            let Some(row) = tables.get::<PartRow>(&key)? else { return Ok(None) };
            let holder = Owner { bucket, version: VersionSeq(parts.holder), part: range.part };
            (Body::Part { key, row: Box::new(row) }, holder)
        }
    };
    let is_unchanged = cut(body.runs(), 0, range.offset, range.len()) == range.runs;
    Ok(is_unchanged.then_some(Found { body, holder, class }))
}

/// Replaces a range, unless something has changed since it was read. The extents that it had are
/// then collected like those of a deleted version, which protects readers and running backups.
pub(super) fn swap(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    class: u8,
    Swap { range, to }: &Swap,
) -> Result<(), MetadataError> {
    let (len, found) = (range.len(), find(tables, range)?);
    let is_restored = tables.get::<RestoreRow>(&RestoreRow::key(&range.version))?.is_some();
    let belongs_in_tier = state(tables, class)?.is_open && !is_restored;
    let (id, mut found) = match (to, found) {
        (Replacement::Piece { id, crc64, piece }, Some(found)) => {
            let reserved = UnusedRow::key(class, &id.to_bytes());
            if found.class != class
                || !belongs_in_tier
                || tables.get(&reserved)? != Some(UnusedRow { nonce: piece.nonce, len })
            {
                return Ok(());
            }
            tables.remove::<UnusedRow>(&reserved);
            change(tables, class, |row| row.counts.add_piece(piece, len))?;
            let row = ExtentRow {
                geometry: 0,
                code: 0,
                drives: Vec::new(),
                len,
                crc64: *crc64,
                owner: found.holder,
                shared: 0,
                live: len,
                packing: Packing::Tiered(Box::new(piece.clone())),
            };
            tables.put(&id.to_bytes(), &row);
            (*id, found)
        }
        // It stays reserved, until the job abandons it.
        (Replacement::Piece { .. }, None) => return Ok(()),
        (Replacement::Local(new), Some(found)) if new.len == len && !belongs_in_tier => {
            extent::adopt(tables, new, found.holder);
            (new.id, found)
        }
        (Replacement::Local(new), _) => {
            // If the command was applied before, the extent is in use.
            if tables.get::<ExtentRow>(&new.id.to_bytes())?.is_none() {
                extent::refuse(tables, at, std::slice::from_ref(new));
            }
            return Ok(());
        }
    };
    let runs = found.body.runs();
    let (before, after) =
        (cut(runs, 0, 0, range.offset), cut(runs, 0, range.offset + len, u64::MAX));
    extent::exchange(tables, at, runs, &[&before[..], &after].concat(), found.holder)?;
    *runs = [before, vec![ExtentRun { extent: id, offset: 0, len }], after].concat();
    match found.body {
        Body::Version(row) => tables.put(&range.version, &*row),
        Body::Part { key, row } => tables.put(&key, &*row),
    }
    Ok(())
}
