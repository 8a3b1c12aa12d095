//! The rows of the table `packs`. A pack is an erasure-coded extent that holds the bytes of small
//! extents, its *members* (`docs/decisions/0062-packs.md`).

use coffer_types::ExtentId;
use serde::{Deserialize, Serialize};

use super::Row;
use crate::index::TableId;
use crate::metadata::tables;

/// What the keys of [`SparsePackRow`] begin with.
pub(crate) const SPARSE_PACKS: &[u8] = b"s";

fn key(kind: &[u8], extent: ExtentId) -> Vec<u8> {
    [kind, &extent.to_bytes()].concat()
}

/// Where the bytes of a member are.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Member {
    pub(crate) pack: ExtentId,
    pub(crate) offset: u64,
    pub(crate) len: u64,
    pub(crate) crc64: u64,
}

/// The members that a pack was written with. Some may have been deleted or moved since.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct PackRow {
    pub(crate) members: Vec<ExtentId>,
}

impl Row for PackRow {
    const TABLE: TableId = tables::PACKS;
}

impl PackRow {
    /// What the keys of these rows begin with.
    pub(crate) const PREFIX: &[u8] = b"p";

    pub(crate) fn key(pack: ExtentId) -> Vec<u8> {
        key(Self::PREFIX, pack)
    }
}

/// Marks a pack that has lost so many members that the others are worth packing again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct SparsePackRow;

impl Row for SparsePackRow {
    const TABLE: TableId = tables::PACKS;
}

impl SparsePackRow {
    pub(crate) fn key(pack: ExtentId) -> Vec<u8> {
        key(SPARSE_PACKS, pack)
    }
}

/// A member that has lost its row in `extents` and awaits collection. Until then downloads and
/// backups that began earlier can read it, so it keeps its pack.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct DeletedMemberRow {
    /// That of the row in `gc` whose collection ends it. An earlier one may be for its old copies.
    pub(crate) sequence: u64,
    pub(crate) member: Member,
}

impl Row for DeletedMemberRow {
    const TABLE: TableId = tables::PACKS;
}

impl DeletedMemberRow {
    /// What the keys of these rows begin with.
    pub(crate) const PREFIX: &[u8] = b"d";

    pub(crate) fn key(member: ExtentId) -> Vec<u8> {
        key(Self::PREFIX, member)
    }
}
