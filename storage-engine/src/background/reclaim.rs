//! Tells compaction when the store lacks space before a drive does.
//!
//! Compaction leaves up to a quarter of a drive dead while that has space. But a rebuild stops at the
//! clients' reserve, and the uploads of a cluster at the log's, so neither would ever get it back.

use crate::metadata::query;
use crate::metadata::rows::PackRow;
use crate::remote::headroom;
use crate::store::Store;

/// Deleting the members of a pack frees nothing until the others are packed again. So uploads leave
/// this many segments for that: one for each lane, and one until compaction has caught up.
const SEGMENTS_FOR_PACKING: u64 = 3;

pub(super) fn update(store: &Store) {
    let has_pack =
        |group| !matches!(query::next_pack(&store.view(group), PackRow::PREFIX, None), Ok(None));
    let has_packs = store.cluster().is_none() && store.data_groups().any(has_pack);
    let for_packing = has_packs.then_some(SEGMENTS_FOR_PACKING * store.limits().segment_len);
    store.extents().set_headroom(for_packing.unwrap_or(0));
    let is_repair_waiting = store.extents().census().lacks_room;
    for drive in store.drives().serving() {
        let (pool, kept) = (
            drive.pool(),
            store.cluster().map(|_| headroom(&drive, store.limits())).or(for_packing),
        );
        let stops_uploads = kept.is_some_and(|kept| pool.room() <= 2 * kept);
        pool.set_headroom(kept.unwrap_or(0));
        pool.set_space_wanted(is_repair_waiting || stops_uploads);
    }
}
