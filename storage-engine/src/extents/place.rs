//! Where the bytes of an extent are.

use coffer_types::{ExtentId, GroupId};

use super::Extent;
use crate::index::IndexView;
use crate::metadata::rows::{DeletedMemberRow, ExtentRow, Member, Packing};
use crate::metadata::tier::StoredPiece;
use crate::metadata::{MetadataError, query};

/// The location of an extent. Match on it without a wildcard, so that a new one gets a decision.
pub(crate) enum Place {
    Shards(Extent),
    InPack(Member),
    InTier(StoredPiece),
}

impl Place {
    /// `None` if the extent has no row, unless it is a deleted member or piece that can still be read.
    pub(crate) fn get(
        view: &IndexView,
        group: GroupId,
        id: ExtentId,
    ) -> Result<Option<Self>, MetadataError> {
        let Some(row) = query::get::<ExtentRow>(view, &id.to_bytes())? else {
            return Ok(match query::get::<DeletedMemberRow>(view, &DeletedMemberRow::key(id))? {
                Some(row) => Some(Self::InPack(row.member)),
                None => StoredPiece::deleted(view, id)?.map(Self::InTier),
            });
        };
        Ok(match row.packing {
            Packing::None | Packing::Pack => Extent::with_row(group, id, row)?.map(Self::Shards),
            Packing::Member { .. } => row.member().map(Self::InPack),
            Packing::Tiered(_) => StoredPiece::of(id, &row).map(Self::InTier),
        })
    }

    /// The pack, if it is in one.
    pub(crate) fn pack(&self) -> Option<ExtentId> {
        match self {
            Self::Shards(_) | Self::InTier(_) => None,
            Self::InPack(member) => Some(member.pack),
        }
    }
}
