//! What the cluster needs from an engine to add, resynchronize, remove and recover nodes.

use std::collections::BTreeSet;
use std::sync::Arc;

use coffer_types::{StoreId, WriterEpoch};
use futures::future::BoxFuture;
use futures::future::join_all;

use super::{Engine, OpenError};
use crate::drive::pool::SegmentPool;
use crate::metadata::{MetadataError, cluster};
use crate::start::install;
pub use crate::start::install::{
    Invitation, Readability, SnapshotError, SnapshotSink, SnapshotSource, StoredNode,
    erase_secrets, format_for_joining, inspect, restore_key,
};

impl Engine {
    /// The store's id, which all its nodes share.
    pub fn store_id(&self) -> StoreId {
        self.store.identity().store
    }

    /// Bytes of shards on this node. Touches no file.
    pub fn stored_bytes(&self) -> u64 {
        self.store.drives().serving().iter().map(|drive| drive.shards().live_bytes()).sum()
    }

    /// Whether the store opened read-only, but all its drives are there and have space by now. Then
    /// opening it again makes it writable.
    pub fn has_regained_space(&self) -> BoxFuture<'_, bool> {
        Box::pin(async move {
            let members = Arc::clone(&self.store.drives().members());
            if !self.store.drives().set().is_read_only() || members.away().next().is_some() {
                return false;
            }
            let checks = members.in_service().map(|pool| pool.run("space", has_space));
            join_all(checks).await.into_iter().all(|result| result == Some(true))
        })
    }

    /// What an empty node needs to join this store.
    pub fn invitation(&self) -> Invitation {
        Invitation::to(&self.store)
    }

    /// All metadata as it is now, for another node.
    pub fn export_snapshot(&self) -> Result<SnapshotSource, SnapshotError> {
        SnapshotSource::take(&self.store)
    }

    /// Begins to receive a snapshot. It can be committed only if no command is applied meanwhile.
    pub fn import_snapshot(&self) -> SnapshotSink {
        SnapshotSink::for_member(&self.store)
    }

    /// Whether this member has accepted a loss since it got its raft id.
    pub fn has_lost_log(&self) -> BoxFuture<'_, Result<bool, OpenError>> {
        Box::pin(install::has_lost_log(&self.store))
    }

    /// Records that this member's state cannot be trusted under its current cluster and raft id.
    pub fn mark_lost_log(&self) -> BoxFuture<'_, Result<(), OpenError>> {
        Box::pin(install::mark_lost_log(&self.store))
    }

    /// Records that this node was removed, so that it does not start again.
    pub fn mark_removed(&self) -> BoxFuture<'_, Result<(), OpenError>> {
        Box::pin(install::mark_removed(&self.store))
    }

    /// Takes that back, after the node was readmitted.
    pub fn unmark_removed(&self) -> BoxFuture<'_, Result<(), OpenError>> {
        Box::pin(install::unmark_removed(&self.store))
    }

    /// How much could be read with only the drives in these cluster slots.
    pub fn readability(
        &self,
        slots: BTreeSet<u16>,
    ) -> BoxFuture<'_, Result<Readability, OpenError>> {
        Box::pin(install::readability(&self.store, slots))
    }

    /// The index of the last entry in the consensus log that concerned the contents of a bucket.
    pub fn last_bucket_entry(&self) -> Result<u64, MetadataError> {
        self.store.data_groups().try_fold(0, |last: u64, group| {
            Ok(last.max(cluster::last_entry(&self.store.view(group))?.position.index))
        })
    }

    /// Keeps this node's shards up to an epoch even if no metadata refers to them.
    pub fn keep_orphans(&self, epoch: WriterEpoch) -> BoxFuture<'_, Result<(), OpenError>> {
        Box::pin(install::keep_orphans(&self.store, epoch))
    }
}

/// Whether the file system has space for another segment. Blocks.
fn has_space(pool: &SegmentPool) -> bool {
    pool.refresh_space().is_ok() && pool.available() >= pool.identity().segment_len
}
