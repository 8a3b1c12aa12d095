//! What the survivors of a cluster can still read, and keeping the bytes that they cannot name.

use std::collections::BTreeSet;
use std::ops::Bound;

use coffer_types::WriterEpoch;

use crate::error::OpenError;
use crate::extents::Extent;
use crate::format::roster::Slot;
use crate::metadata::MetadataError;
use crate::metadata::tables::EXTENTS;
use crate::start::refused;
use crate::store::Store;
use crate::tasks::blocking;

/// How much data has too few shards on a set of drives.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Readability {
    /// All extents.
    pub extents: u64,
    /// Those that cannot be read.
    pub unreadable_extents: u64,
    /// The object bytes in those.
    pub unreadable_bytes: u64,
}

/// Counts by the layouts in the index; no shard is read.
pub(crate) async fn readability(
    store: &Store,
    slots: BTreeSet<Slot>,
) -> Result<Readability, OpenError> {
    let views: Vec<_> = store.data_groups().map(|group| (group, store.view(group))).collect();
    let count = move || {
        let mut found = Readability::default();
        for (group, view) in views {
            for row in view.range(EXTENTS, Bound::Unbounded, Bound::Unbounded) {
                let (key, value) = row?;
                let Some(Extent { layout, len, .. }) = Extent::of_row(group, &key, &value)? else {
                    continue;
                };
                let shards = layout.drives.iter().filter(|slot| slots.contains(slot)).count();
                found.extents += 1;
                if shards < layout.geometry.data.into() {
                    found.unreadable_extents += 1;
                    found.unreadable_bytes += len;
                }
            }
        }
        Ok::<_, MetadataError>(found)
    };
    blocking(store.world(), count).await?.map_err(|error| refused(&error))
}

/// Exempts the local shards up to an epoch from the orphan search: their commands may be lost.
pub(crate) async fn keep_orphans(store: &Store, epoch: WriterEpoch) -> Result<(), OpenError> {
    for drive in store.drives().serving() {
        drive.shards().keep_unnamed(epoch).map_err(|error| refused(&error))?;
        // The store runs, so this has to wait for a checkpoint that a background job has begun.
        let durable = drive.shards().checkpoint(&store.world().runtime).await;
        durable.map_err(|error| refused(&error))?;
    }
    Ok(())
}
