//! Estimates how much the drives of a cluster hold, given that no node takes more shards of an
//! extent than its parity.

use std::collections::BTreeMap;

use coffer_types::NodeId;

use crate::drive::placement;
use crate::remote::{DriveInfo, DriveView};

/// What a drain would leave, in bytes of objects.
pub(crate) struct DrainEstimate {
    pub(crate) stored: u64,
    /// What the drives that stay can hold.
    pub(crate) capacity: u64,
    /// The parity afterwards.
    pub(crate) parity: u8,
    /// Raw bytes on the drives that leave.
    pub(crate) leaving: u64,
    /// Raw bytes that have to be written.
    pub(crate) to_write: u64,
    /// The address of each node that stays, and the raw bytes that its remaining drives gain.
    pub(crate) gains: Vec<(String, u64)>,
}

/// The bytes of large objects that still fit.
pub(crate) fn usable(view: &DriveView) -> u64 {
    let parity = view.topology.parity;
    let targets = view.drives.values().filter(|drive| drive.is_serving && !drive.is_draining);
    placement::usable(shard_capacities(targets, parity, free_for_shards), parity)
}

pub(crate) fn estimate_drain(
    view: &DriveView,
    leaves: impl Fn(&DriveInfo) -> bool,
) -> DrainEstimate {
    let parity = view.topology.parity;
    let width = shard_capacities(view.drives.values(), parity, size).len();
    // No extent has fewer parity bytes than the widest geometry, so this is an upper bound.
    let data = u64::from(placement::data_shards(width, parity));
    let live: u64 = view.drives.values().map(|drive| drive.live_bytes).sum();
    let stored = live / (data + u64::from(parity)) * data;

    let staying = || view.drives.values().filter(|drive| !drive.is_draining && !leaves(drive));
    // The parity follows the number of drives, unless a higher one was configured.
    let is_configured = parity > placement::parity(view.drives.len(), 0);
    let parity = placement::parity(staying().count(), if is_configured { parity } else { 0 });
    let targets: Vec<_> = staying().filter(|drive| drive.is_serving).collect();
    let capacities = shard_capacities(targets.iter().copied(), parity, size);
    let shares = placement::shares(stored, &capacities, parity);
    let leaving = view.drives.values().filter(|drive| leaves(drive));
    let leaving = leaving.map(|drive| drive.live_bytes).sum();
    // With another number of data shards, every large extent is coded again.
    let keeps_shards = u64::from(placement::data_shards(capacities.len(), parity)) == data;
    let to_write = if keeps_shards { leaving } else { shares.iter().sum() };
    let gains = gains_by_node(view, &targets, parity, shares);
    // New shards are written before the old ones are released, so a drain needs space to work in.
    let capacity = placement::usable(capacities, parity) / 10 * 9;
    DrainEstimate { stored, capacity, parity, leaving, to_write, gains }
}

/// `shares` is in the order of [`shard_capacities`], which is that of the nodes' ids.
fn gains_by_node(
    view: &DriveView,
    targets: &[&DriveInfo],
    parity: u8,
    shares: Vec<u64>,
) -> Vec<(String, u64)> {
    let mut shares = shares.into_iter();
    let mut gains = Vec::new();
    for (node, info) in &view.topology.nodes {
        let drives = || targets.iter().copied().filter(|drive| drive.node == *node);
        let shards = shard_capacities(drives(), parity, size).len();
        let after: u64 = shares.by_ref().take(shards).sum();
        let before = drives().map(|drive| drive.live_bytes).sum();
        if shards > 0 {
            gains.push((info.address.clone(), after.saturating_sub(before)));
        }
    }
    gains.sort_unstable();
    gains
}

/// The space for shards, used or free.
fn size(drive: &DriveInfo) -> u64 {
    free_for_shards(drive) + drive.live_bytes
}

/// A drive stops taking shards while it still has space for the log.
fn free_for_shards(drive: &DriveInfo) -> u64 {
    if drive.accepts_shards { drive.free_bytes } else { 0 }
}

/// Merges the drives of each node into at most `parity`, each of which takes one shard of an extent.
fn shard_capacities<'a>(
    drives: impl Iterator<Item = &'a DriveInfo>,
    parity: u8,
    size: impl Fn(&DriveInfo) -> u64,
) -> Vec<u64> {
    let mut nodes = BTreeMap::<NodeId, Vec<u64>>::new();
    for drive in drives {
        nodes.entry(drive.node).or_default().push(size(drive));
    }
    nodes.into_values().flat_map(|sizes| merge(sizes, parity.max(1))).collect()
}

/// Shares out the space evenly, except that a large drive cannot take two shards.
fn merge(mut sizes: Vec<u64>, shards: u8) -> Vec<u64> {
    sizes.sort_unstable();
    let mut left: u64 = sizes.iter().sum();
    let shards = (sizes.len() as u64).min(shards.into());
    let mut merged = Vec::new();
    for sharing in (1..=shards).rev() {
        let share = (left / sharing).max(sizes.pop().unwrap_or(0)).min(left);
        merged.push(share);
        left -= share;
    }
    merged
}

#[cfg(test)]
mod tests {
    use super::merge;

    #[test]
    fn a_node_counts_for_at_most_parity_drives() {
        assert_eq!(merge(vec![10], 2), [10]);
        assert_eq!(merge(vec![10, 10, 10], 2), [15, 15]);
        assert_eq!(merge(vec![10, 100, 10], 2), [100, 20]);
        assert_eq!(merge(vec![10, 20], 1), [30]);
    }
}
