//! Packs: each member lies inside a pack that lists it, and each pack counts its members' bytes.

use std::collections::BTreeMap;

use coffer_types::ExtentId;

use super::Walk;
use crate::metadata::MetadataError;
use crate::metadata::query;
use crate::metadata::rows::{DeletedMemberRow, ExtentRow, GcRow, Packing, Row, SparsePackRow};
use crate::metadata::tables::{PACKS, gc_key, parse_extent_key};

pub(super) fn check(walk: &mut Walk<'_>) -> Result<(), MetadataError> {
    let view = walk.view;
    let mut deleted_bytes = BTreeMap::<ExtentId, u64>::new();
    for row in query::with_prefix(view, PACKS, DeletedMemberRow::PREFIX) {
        let (key, value) = row?;
        let id = parse_extent_key(&key[DeletedMemberRow::PREFIX.len()..])?;
        let DeletedMemberRow { sequence, member } = Row::decode(&value)?;
        *deleted_bytes.entry(member.pack).or_default() += member.len;
        if query::get::<GcRow>(view, &gc_key(sequence, id))?.is_none() {
            walk.findings.push(format!("extent {id:?} was deleted, and is never collected"));
        }
    }
    // Members that name a pack, less those that packs list.
    let mut unlisted = 0_i64;
    for row in query::with_prefix(view, ExtentRow::TABLE, &[]) {
        let (key, value) = row?;
        let (id, row) = (parse_extent_key(&key)?, ExtentRow::decode(&value)?);
        unlisted += i64::from(row.member().is_some());
        if row.packing != Packing::Pack {
            continue;
        }
        let mut live = deleted_bytes.remove(&id).unwrap_or(0);
        for member in query::members(view, id)? {
            unlisted -= 1;
            live += member.place.len;
            if member.place.offset + member.place.len > row.len {
                walk.findings.push(format!("extent {:?} ends behind its pack", member.id));
            }
        }
        let is_marked = query::get::<SparsePackRow>(view, &SparsePackRow::key(id))?.is_some();
        if live != row.live || live == 0 || is_marked != row.is_sparse() {
            let counted = row.live;
            walk.findings.push(format!("pack {id:?} counts {counted} live bytes, and has {live}"));
        }
    }
    if unlisted != 0 || !deleted_bytes.is_empty() {
        walk.findings.push("some extents name a pack that does not have them".to_owned());
    }
    Ok(())
}
