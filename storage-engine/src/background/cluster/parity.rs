//! An operator's change of the parity, and its preview. The rebalancer converts the stored data.

use std::sync::Arc;

use super::{space, tolerance};
use crate::model::topology::{Topology, TopologyChange, TopologyError};
use crate::remote::{DriveView, ParityRule};
use crate::store::Store;

/// A cluster with some parity. The figures are estimates for large objects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ParityEffect {
    /// Parity shards.
    pub parity: u8,
    /// Data shards.
    pub data: u8,
    /// How many nodes may fail, by votes and by shards.
    pub tolerates: u8,
    /// The bytes of objects that all drives hold.
    pub capacity: u64,
}

/// A change of the parity that would be accepted.
#[derive(Clone, Debug)]
pub struct ParityPreview {
    /// The cluster as it is.
    pub before: ParityEffect,
    /// The cluster afterwards.
    pub after: ParityEffect,
    /// The bytes of objects, all of which are written again.
    pub stored: u64,
    /// What makes the change, as long as the nodes and drives are those of this preview.
    pub change: TopologyChange,
}

/// Why the parity cannot be changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ParityError {
    /// The space of some drives is unknown.
    #[error("the parity can change only while all nodes and drives are up, and none is draining")]
    Incomplete,
    /// The drives and settings allow only this range.
    #[error("with these drives and the setting `parity`, the parity must be from {0} to {1}")]
    OutOfRange(u8, u8),
    /// The data would not fit.
    #[error(
        "with that parity, the drives can hold about {} MiB of up to {} MiB: add a node or a \
         drive, or delete something", .capacity >> 20, .stored.div_ceil(1 << 20)
    )]
    NoSpace {
        /// The bytes of objects.
        stored: u64,
        /// The bytes that would fit.
        capacity: u64,
    },
    /// The topology rejects it.
    #[error(transparent)]
    Rejected(#[from] TopologyError),
}

pub(crate) fn preview(store: &Store, parity: u8) -> Result<ParityPreview, ParityError> {
    let view = store.extents().cluster().map(|cluster| cluster.view());
    let view = view.filter(|view| view.is_complete()).ok_or(ParityError::Incomplete)?;
    let change = TopologyChange::ChooseParity { parity, epoch: view.topology.epoch };
    Topology::clone(&view.topology).apply(&change)?;
    let rule = ParityRule::of(&view);
    if !(rule.lowest()..=rule.highest()).contains(&parity) {
        return Err(ParityError::OutOfRange(rule.lowest(), rule.highest()));
    }
    let before = effect(store, &view, view.topology.parity);
    let after = effect(store, &view, parity);
    let stored = space::stored(&view);
    // New shards are written before the old ones are released.
    let capacity = after.capacity / 10 * 9;
    if after.capacity < before.capacity && stored > capacity {
        return Err(ParityError::NoSpace { stored, capacity });
    }
    Ok(ParityPreview { before, after, stored, change })
}

fn effect(store: &Store, view: &DriveView, parity: u8) -> ParityEffect {
    let mut changed = view.clone();
    Arc::make_mut(&mut changed.topology).parity = parity;
    let targets = store.extents().targets_with(&changed, &[]);
    let by_shards = targets.map_or(0, |targets| tolerance::of_uploads(view, &targets));
    let by_votes = view.topology.voters().count().saturating_sub(1) / 2;
    ParityEffect {
        parity,
        data: space::data_shards(view, parity),
        tolerates: u8::try_from(by_shards.min(by_votes)).unwrap_or(u8::MAX),
        capacity: space::capacity(view, parity),
    }
}
