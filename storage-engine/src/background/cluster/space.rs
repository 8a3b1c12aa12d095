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
    let size = |drive: &DriveInfo| free_for_shards(drive) + drive.live_bytes;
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
    let capacities = shard_capacities(staying().filter(|drive| drive.is_serving), parity, size);
    // New shards are written before the old ones are released, so a drain needs space to work in.
    let capacity = placement::usable(capacities, parity) / 10 * 9;
    DrainEstimate { stored, capacity, parity }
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
