//! Gives some extents of one group their new layouts.
//!
//! ```text
//! verify what stays ─► write the new shards ─► list them ─► commit the rows ─► release the others
//! ```
//!
//! After an interruption at any point, each row names whole shards, and the next count finds the
//! others as strays.

use std::collections::{BTreeMap, BTreeSet};

use coffer_types::GroupId;

use super::nodes::Nodes;
use super::transfer::{Transfer, Wanted};
use super::{PassError, marks};
use crate::background::cluster::protocol::{Operation, ShardId};
use crate::background::mover::bytes;
use crate::background::mover::plan::Move;
use crate::extents::Extent;
use crate::format::roster::Slot;
use crate::metadata::command::MovedExtent;
use crate::metadata::{Command, MetadataError};
use crate::store::Store;

/// Returns the bytes of the new shards. Moves that fail are left to a later pass.
pub(super) async fn execute(
    store: &Store,
    nodes: &mut Nodes<'_>,
    mut moves: Vec<Move<'_>>,
) -> Result<u64, PassError> {
    let Some(group) = moves.first().map(|planned| planned.extent.group) else { return Ok(0) };
    let oldest = moves.iter().map(|planned| planned.extent.id.epoch).min().unwrap_or_default();
    if !marks::remove(store, nodes, oldest).await {
        tracing::debug!("moves are postponed: too few drives have dropped the redundancy mark");
        return Ok(0);
    }
    verify_kept(nodes, group, &mut moves).await?;
    let mut transfer = Transfer::new(store, nodes, group);
    let wanted = moves
        .iter()
        .map(|planned| Wanted { extent: target(planned), whole: &planned.shards.whole })
        .collect();
    transfer.write(wanted).await;
    let failed = transfer.finish().await;
    moves.retain(|planned| !failed.contains(&planned.extent.id));
    checkpoint_replaced(nodes, group, &mut moves).await;

    // A row may name only what its drives have listed through their fences.
    let targets: Vec<_> = moves.iter().map(target).collect();
    let listing = nodes.list(&targets).await?;
    moves.retain(|planned| listing.shards(&target(planned)).whole.len() == planned.to.drives.len());
    commit(store, group, &moves).await?;

    let mut strays = BTreeMap::<Slot, Vec<_>>::new();
    for planned in &moves {
        let row = Extent::get(&store.view(group), group, planned.extent.id)?;
        let Some(row) = row.filter(|row| row.layout == planned.to) else { continue };
        for (slot, shard) in listing.shards(&row).strays {
            strays.entry(slot).or_default().push(ShardId { extent: row.id, shard });
        }
    }
    nodes.send(group, strays, Operation::Release).await;
    Ok(moves.iter().map(|planned| bytes(planned.extent, &planned.to, &planned.shards)).sum())
}

fn target(planned: &Move<'_>) -> Extent {
    Extent { layout: planned.to.clone(), ..planned.extent.clone() }
}

/// Reads the shards that stay, where a move releases more than it writes: the copy that is about to
/// go may be the only good one. Those that turn out to be damaged are written again.
async fn verify_kept(
    nodes: &mut Nodes<'_>,
    group: GroupId,
    moves: &mut Vec<Move<'_>>,
) -> Result<(), PassError> {
    let mut kept = BTreeMap::<Slot, Vec<_>>::new();
    for planned in moves.iter().filter(|planned| planned.drops_shards()) {
        for (slot, shard) in planned.to.shards().filter(|new| planned.shards.whole.contains(new)) {
            kept.entry(slot).or_default().push(ShardId { extent: planned.extent.id, shard });
        }
    }
    if kept.is_empty() {
        return Ok(());
    }
    send_or_cancel(nodes, group, kept, Operation::Verify, moves).await;
    let extents: Vec<_> = moves.iter().map(|planned| planned.extent.clone()).collect();
    let listing = nodes.list(&extents).await?;
    for planned in moves {
        planned.shards = listing.shards(planned.extent);
    }
    Ok(())
}

/// Of two places of a shard, a start keeps the one that the drive index has: perhaps the damaged one.
async fn checkpoint_replaced(nodes: &Nodes<'_>, group: GroupId, moves: &mut Vec<Move<'_>>) {
    let mut drives = Vec::new();
    for planned in &*moves {
        if planned.shards.are_replaced(&planned.extent.layout, &planned.to) {
            drives.extend(planned.to.drives.iter().map(|slot| (*slot, ())));
        }
    }
    let drives = drives.into_iter().collect();
    send_or_cancel(nodes, group, drives, |()| Operation::Checkpoint, moves).await;
}

/// Cancels the moves to drives that do not confirm an operation.
async fn send_or_cancel<T>(
    nodes: &Nodes<'_>,
    group: GroupId,
    arguments: BTreeMap<Slot, T>,
    operation: fn(T) -> Operation,
    moves: &mut Vec<Move<'_>>,
) {
    let mut failed: BTreeSet<_> = arguments.keys().copied().collect();
    let done = nodes.send(group, arguments, operation).await;
    failed.retain(|slot| !done.contains_key(slot));
    moves.retain(|planned| !planned.to.drives.iter().any(|slot| failed.contains(slot)));
}

/// Returns only when the command is applied, or never will be. Until then its new shards look like
/// strays, so the rebalancer must not go on.
async fn commit(store: &Store, group: GroupId, moves: &[Move<'_>]) -> Result<(), MetadataError> {
    let mut swaps = Vec::new();
    for planned in moves.iter().filter(|planned| planned.to != planned.extent.layout) {
        let old = &planned.extent.layout;
        tracing::debug!(extent = ?planned.extent.id, ?old, new = ?planned.to, "an extent moves");
        let from = (old.geometry.to_row().0, old.drives.clone());
        swaps.push(MovedExtent { from, to: target(planned).into_new() });
    }
    if swaps.is_empty() {
        return Ok(());
    }
    let Err(error) = store.propose(group, Command::MoveExtents(swaps)).await else { return Ok(()) };
    // The leader orders its own commands as they were submitted, so a later one settles this one.
    while !matches!(error, MetadataError::DriveFull)
        && store.propose(group, Command::MoveExtents(Vec::new())).await.is_err()
    {
        store.sleep(store.limits().look_every).await;
    }
    Err(error)
}
