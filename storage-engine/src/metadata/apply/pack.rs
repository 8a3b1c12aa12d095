//! Packs: moving extents into them, and what happens when those leave.
//!
//! The `live` bytes of a pack are those of the members that name it, including deleted ones that
//! await collection. When none are left, the pack enters `gc`.

use coffer_types::{BucketId, ExtentId, VersionSeq, WriterEpoch};

use super::{LogPoint, Tables, extent};
use crate::metadata::MetadataError;
use crate::metadata::command::{NewMember, NewPack, Outcome};
use crate::metadata::rows::{
    DeletedMemberRow, ExtentRow, GcReason, GcRow, Member, Owner, PackRow, Packing, SparsePackRow,
};
use crate::metadata::tables::gc_key;
use crate::planted::PlantedBug;

/// No version holds a pack.
const NO_OWNER: Owner = Owner {
    bucket: BucketId { epoch: WriterEpoch(0), counter: 0 },
    version: VersionSeq(0),
    part: 0,
};

/// Moves those members into a pack that are still where they were read.
pub(super) fn create(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    new: &NewPack,
) -> Result<Outcome, MetadataError> {
    let pack = new.extent.id;
    // Applied a second time, it would find no member to move, and discard the pack with their bytes.
    if tables.get::<PackRow>(&PackRow::key(pack))?.is_some() {
        return Ok(Outcome::Done);
    }
    let (mut members, mut live, mut end) = (Vec::new(), 0, 0);
    for &NewMember { id, len, from } in &new.members {
        let offset = end;
        end += len;
        let row = tables.get::<ExtentRow>(&id.to_bytes())?.filter(|row| {
            row.len == len
                && !matches!(row.packing, Packing::Pack | Packing::Tiered(_))
                && row.member().map(|it| it.pack) == from
        });
        let Some(row) = row else { continue };
        match row.member() {
            Some(member) => leave(tables, at, member)?,
            None => discard_shards(tables, at, id),
        }
        let packing = Packing::Member { pack, offset };
        let row = ExtentRow { geometry: 0, code: 0, drives: Vec::new(), packing, ..row };
        tables.put(&id.to_bytes(), &row);
        members.push(id);
        live += len;
    }
    tables.put(&PackRow::key(pack), &PackRow { members });
    let row =
        ExtentRow { live, packing: Packing::Pack, ..extent::first_row(&new.extent, NO_OWNER) };
    update(tables, at, pack, &row);
    Ok(Outcome::Done)
}

/// Has the shards collected that an extent no longer needs: those of a member, or of an empty pack.
pub(super) fn discard_shards(tables: &mut Tables<'_, '_>, at: LogPoint, extent: ExtentId) {
    tables.put(&gc_key(at.index, extent), &GcRow { reason: GcReason::Packed });
}

/// Keeps the place of a member whose last reference was removed.
pub(super) fn delete_member(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    id: ExtentId,
    member: Member,
) -> Result<(), MetadataError> {
    if tables.planted.is(PlantedBug::DeletedMemberForgotten) {
        return leave(tables, at, member);
    }
    tables.put(&DeletedMemberRow::key(id), &DeletedMemberRow { sequence: at.index, member });
    Ok(())
}

/// Forgets the place of a deleted member, if this row of `gc` was that of its deletion.
pub(super) fn collect_member(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    sequence: u64,
    id: ExtentId,
) -> Result<(), MetadataError> {
    let key = DeletedMemberRow::key(id);
    let Some(row) = tables.get::<DeletedMemberRow>(&key)?.filter(|row| row.sequence == sequence)
    else {
        return Ok(());
    };
    tables.remove::<DeletedMemberRow>(&key);
    leave(tables, at, row.member)
}

fn leave(tables: &mut Tables<'_, '_>, at: LogPoint, member: Member) -> Result<(), MetadataError> {
    let mut row = extent::get(tables, member.pack)?;
    row.live = row.live.saturating_sub(member.len);
    update(tables, at, member.pack, &row);
    Ok(())
}

fn update(tables: &mut Tables<'_, '_>, at: LogPoint, pack: ExtentId, row: &ExtentRow) {
    if row.live == 0 {
        tables.remove::<ExtentRow>(&pack.to_bytes());
        tables.remove::<PackRow>(&PackRow::key(pack));
        tables.remove::<SparsePackRow>(&SparsePackRow::key(pack));
        return discard_shards(tables, at, pack);
    }
    tables.put(&pack.to_bytes(), row);
    if row.is_sparse() {
        tables.put(&SparsePackRow::key(pack), &SparsePackRow);
    }
}
