//! The members of packs, and which extents have shards of their own.

use std::ops::Bound;

use coffer_types::ExtentId;

use super::get;
use crate::index::IndexView;
use crate::metadata::MetadataError;
use crate::metadata::rows::{ExtentRow, Member, PackRow};
use crate::metadata::tables::{PACKS, parse_extent_key};

/// Whether drives should have shards under this id: it has a row, and is in no pack or tier.
pub(crate) fn has_shards(view: &IndexView, extent: ExtentId) -> Result<bool, MetadataError> {
    Ok(get::<ExtentRow>(view, &extent.to_bytes())?.is_some_and(|row| row.has_shards()))
}

/// A member that something refers to.
pub(crate) struct LiveMember {
    pub(crate) id: ExtentId,
    pub(crate) place: Member,
    pub(crate) row: ExtentRow,
}

/// The members of a pack that are not deleted. There are none if the extent is no pack.
pub(crate) fn members(view: &IndexView, pack: ExtentId) -> Result<Vec<LiveMember>, MetadataError> {
    let mut members = Vec::new();
    for id in get::<PackRow>(view, &PackRow::key(pack))?.into_iter().flat_map(|row| row.members) {
        if let Some(row) = get::<ExtentRow>(view, &id.to_bytes())?
            && let Some(place) = row.member().filter(|place| place.pack == pack)
        {
            members.push(LiveMember { id, place, row });
        }
    }
    Ok(members)
}

/// The next pack after `after` that has a row in `packs` with this prefix.
pub(crate) fn next_pack(
    view: &IndexView,
    prefix: &[u8],
    after: Option<ExtentId>,
) -> Result<Option<ExtentId>, MetadataError> {
    let from = after.map_or_else(|| prefix.to_vec(), |id| [prefix, &id.to_bytes()].concat());
    let row = view.range(PACKS, Bound::Excluded(&from), Bound::Unbounded).next().transpose()?;
    row.as_ref().and_then(|(key, _)| key.strip_prefix(prefix)).map(parse_extent_key).transpose()
}
