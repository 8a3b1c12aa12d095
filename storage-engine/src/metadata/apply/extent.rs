//! Extents: references to them, and what happens when there are none.
//!
//! An extent is kept as long as its owner or a row of `refs` exists. When the owner is deleted, the
//! first remaining reference becomes the owner; when there is none, the extent enters `gc`. A
//! version or part that uses several runs of an extent has one reference for all of them.

use coffer_types::ExtentId;

use super::{LogPoint, Tables, pack, tier};
use crate::metadata::MetadataError;
use crate::metadata::command::{MovedExtent, NewExtent, Outcome};
use crate::metadata::rows::{ExtentRow, ExtentRun, GcReason, GcRow, Owner, Packing, RefRow};
use crate::metadata::tables::{REFS, gc_key, parse_ref_key, ref_key};
use crate::metadata::tier::StoredPiece;

/// All of a new extent.
pub(super) fn whole(new: &NewExtent) -> ExtentRun {
    ExtentRun { extent: new.id, offset: 0, len: new.len }
}

/// Creates the row of a new extent.
pub(super) fn adopt(tables: &mut Tables<'_, '_>, new: &NewExtent, owner: Owner) {
    tables.put(&new.id.to_bytes(), &first_row(new, owner));
}

pub(super) fn first_row(new: &NewExtent, owner: Owner) -> ExtentRow {
    ExtentRow {
        geometry: new.geometry,
        code: new.code,
        drives: new.drives.clone(),
        len: new.len,
        crc64: new.crc64,
        owner,
        shared: 0,
        live: new.len,
        packing: Packing::None,
    }
}

/// Marks the extents of a refused command for collection: nothing will ever refer to them.
pub(super) fn refuse(tables: &mut Tables<'_, '_>, at: LogPoint, extents: &[NewExtent]) {
    for extent in extents {
        let key = gc_key(at.index, extent.id);
        tables.put(&key, &GcRow { reason: GcReason::Refused });
    }
}

/// Adds a holder to existing extents. It must not hold any of them yet.
pub(super) fn hold(
    tables: &mut Tables<'_, '_>,
    runs: &[ExtentRun],
    holder: Owner,
) -> Result<(), MetadataError> {
    covered(runs).into_iter().try_for_each(|(extent, len)| hold_one(tables, extent, len, holder))
}

/// Removes a holder from extents.
pub(super) fn release(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    runs: &[ExtentRun],
    holder: Owner,
) -> Result<(), MetadataError> {
    for (extent, len) in covered(runs) {
        release_one(tables, at, extent, len, holder)?;
    }
    Ok(())
}

/// Replaces the runs that a holder holds. Old and new runs may be of the same extents.
pub(super) fn exchange(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    old: &[ExtentRun],
    new: &[ExtentRun],
    holder: Owner,
) -> Result<(), MetadataError> {
    let (old, new) = (covered(old), covered(new));
    let find = |list: &[(ExtentId, u64)], extent| {
        let at = list.binary_search_by_key(&extent, |(extent, _)| *extent).ok()?;
        Some(list[at].1)
    };
    for &(extent, len) in &new {
        match find(&old, extent) {
            None => hold_one(tables, extent, len, holder)?,
            Some(before) if before == len => {}
            Some(before) => {
                let mut row = get(tables, extent)?;
                row.live = row.live - before + len;
                tables.put(&extent.to_bytes(), &row);
                if row.owner != holder {
                    tables.put(&ref_of(extent, holder), &RefRow { len });
                }
            }
        }
    }
    for &(extent, len) in old.iter().filter(|(extent, _)| find(&new, *extent).is_none()) {
        release_one(tables, at, extent, len, holder)?;
    }
    Ok(())
}

/// Bytes that runs cover of each extent, in the order of extents.
fn covered(runs: &[ExtentRun]) -> Vec<(ExtentId, u64)> {
    let mut sums: Vec<_> = runs.iter().map(|run| (run.extent, run.len)).collect();
    sums.sort_unstable_by_key(|(extent, _)| *extent);
    sums.dedup_by(|(extent, len), (before, sum)| {
        let same = extent == before;
        if same {
            *sum += *len;
        }
        same
    });
    sums
}

pub(super) fn get(tables: &Tables<'_, '_>, extent: ExtentId) -> Result<ExtentRow, MetadataError> {
    let row = tables.get::<ExtentRow>(&extent.to_bytes())?;
    row.ok_or(MetadataError::Row { table: "extents" })
}

fn ref_of(extent: ExtentId, holder: Owner) -> Vec<u8> {
    ref_key(extent, holder.bucket, holder.version, holder.part)
}

fn hold_one(
    tables: &mut Tables<'_, '_>,
    extent: ExtentId,
    len: u64,
    holder: Owner,
) -> Result<(), MetadataError> {
    let mut row = get(tables, extent)?;
    row.live += len;
    row.shared += 1;
    tables.put(&extent.to_bytes(), &row);
    tables.put(&ref_of(extent, holder), &RefRow { len });
    Ok(())
}

fn release_one(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    extent: ExtentId,
    len: u64,
    holder: Owner,
) -> Result<(), MetadataError> {
    let key = extent.to_bytes();
    let mut row = get(tables, extent)?;
    row.live = row.live.saturating_sub(len);
    if row.owner != holder {
        tables.remove::<RefRow>(&ref_of(extent, holder));
        row.shared = row.shared.saturating_sub(1);
        tables.put(&key, &row);
        return Ok(());
    }
    match next_owner(tables, &row, extent)? {
        Some((ref_row, owner)) => {
            tables.remove::<RefRow>(&ref_row);
            row.owner = owner;
            row.shared -= 1;
            tables.put(&key, &row);
        }
        None => {
            if let Some(piece) = StoredPiece::of(extent, &row) {
                tier::delete_piece(tables, at, piece)?;
            }
            tables.remove::<ExtentRow>(&key);
            let gc = gc_key(at.index, extent);
            tables.put(&gc, &GcRow { reason: GcReason::Unreferenced });
            if let Some(member) = row.member() {
                pack::delete_member(tables, at, extent, member)?;
            }
        }
    }
    Ok(())
}

fn next_owner(
    tables: &Tables<'_, '_>,
    row: &ExtentRow,
    extent: ExtentId,
) -> Result<Option<(Vec<u8>, Owner)>, MetadataError> {
    if row.shared == 0 {
        return Ok(None);
    }
    let damaged = || MetadataError::Row { table: "refs" };
    let (key, _) = tables.first_key(REFS, &extent.to_bytes())?.ok_or_else(damaged)?;
    let (bucket, version, part) = parse_ref_key(&key).ok_or_else(damaged)?;
    Ok(Some((key, Owner { bucket, version, part })))
}

/// Gives extents their new layouts. One that was deleted or packed meanwhile is collected once more,
/// because its new shards may have been written after the first time.
pub(super) fn moved(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    moves: &[MovedExtent],
) -> Result<Outcome, MetadataError> {
    for MovedExtent { from, to } in moves {
        match tables.get::<ExtentRow>(&to.id.to_bytes())? {
            Some(row) if row.member().is_some() => pack::discard_shards(tables, at, to.id),
            Some(row) if (row.geometry, &row.drives) == (from.0, &from.1) => {
                let NewExtent { id, geometry, code, drives, .. } = to.clone();
                tables.put(&id.to_bytes(), &ExtentRow { geometry, code, drives, ..row });
            }
            Some(_) => {}
            None => refuse(tables, at, std::slice::from_ref(to)),
        }
    }
    Ok(Outcome::Done)
}

/// Forgets extents whose shards are gone.
pub(super) fn collected(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    rows: &[(u64, ExtentId)],
) -> Result<Outcome, MetadataError> {
    for &(sequence, extent) in rows {
        tables.remove::<GcRow>(&gc_key(sequence, extent));
        pack::collect_member(tables, at, sequence, extent)?;
    }
    Ok(Outcome::Done)
}
