//! Reads what remains before redundancy is given up. Rot is invisible until something reads the
//! bytes, and the copy that is about to go may be the only good one.

use std::collections::BTreeSet;

use super::plan::Move;
use crate::background::{JobError, scrub};
use crate::planted::PlantedBug;
use crate::ports::ShardRange;
use crate::store::Store;
use crate::tasks::blocking;

/// Reads the shards that moves keep, where a move releases more than it writes. A damaged shard no
/// longer counts as whole, so the move writes it again from the others.
pub(super) async fn kept_shards(store: &Store, moves: &mut [Move<'_>]) -> Result<(), JobError> {
    if store.limits().planted.is(PlantedBug::DrainWithoutVerifying) {
        return Ok(());
    }
    for drive in store.drive_ports().serving() {
        let slot = drive.slot();
        let kept = |planned: &Move<'_>| {
            let mut kept = planned.to.shards().filter(|it| planned.shards.whole.contains(it));
            let (_, shard) = kept.find(|(on, _)| *on == slot)?;
            let len = planned.to.geometry.shard_len(planned.extent.len);
            Some(ShardRange { extent: planned.extent.id, shard, offset: 0, len })
        };
        let ranges: Vec<_> = moves.iter().filter(|it| it.drops_shards()).filter_map(kept).collect();
        if ranges.is_empty() {
            continue;
        }
        let damaged: BTreeSet<_> = drive.verify_shards(ranges).await?.into_keys().collect();
        for planned in moves.iter_mut().filter(|planned| damaged.contains(&planned.extent.id)) {
            planned.shards.whole.retain(|(on, _)| *on != slot);
        }
    }
    Ok(())
}

/// Reads the indexes, the dumps and the log once for each drain. The drained drive keeps its copies
/// until this is done, and until whatever it finds is repaired.
pub(crate) async fn metadata_for_drain(store: &Store) -> Result<(), JobError> {
    let members = store.drive_ports().members().clone();
    if !members.is_draining() || store.extents().is_metadata_verified() {
        return Ok(());
    }
    if store.is_unchecked() {
        // Until the check has ended, it is not known which of two differing copies is right.
        return Ok(());
    }
    let own = store.clone();
    blocking(store.world(), move || scrub::verify_metadata(&own)).await??;
    store.extents().census().metadata_verified = Some(members.stamp());
    Ok(())
}
