//! Releases this node's shards of the extents that applied `Collected` commands have named.
//!
//! A release may get lost: in a crash, with a snapshot, or while a drive is away. Each of these is
//! followed by a search of all shards ([`super::orphans`]), which has them collected again.

use std::sync::atomic::Ordering;

use coffer_types::ExtentId;

use super::MemberStore;
use crate::background::gc::ROWS_MAX;
use crate::jobs::Step;
use crate::metadata::MetadataError;
use crate::metadata::query;
use crate::store::Store;

/// Releases until it is dropped.
pub(super) async fn run(member: MemberStore) {
    let store = &member.store;
    let _missed = MissedOnDrop(store);
    loop {
        let collected = member.cluster.next_collected().await;
        let step = Step::begin();
        let released = release(store, &collected.extents).await;
        if collected.overflowed || released.is_err() {
            tracing::debug!(?released, "releases were missed, so all shards are searched");
            store.maintenance().missed_releases.fetch_add(1, Ordering::Relaxed);
        }
        // Segments are recycled only after a checkpoint. If this one fails, a later one counts.
        if let Err(error) = store.extents().checkpoint().await {
            tracing::debug!(%error, "releases are not durable yet");
        }
        // The search makes up for a release that has failed, and this job may not step again soon.
        if released.is_ok() { step.succeed() } else { step.postpone() }
    }
}

/// A panic loses the extents that were being released.
struct MissedOnDrop<'a>(&'a Store);

impl Drop for MissedOnDrop<'_> {
    fn drop(&mut self) {
        self.0.maintenance().missed_releases.fetch_add(1, Ordering::Relaxed);
    }
}

async fn release(store: &Store, collected: &[ExtentId]) -> Result<(), MetadataError> {
    for page in collected.chunks(ROWS_MAX) {
        let mut garbage = Vec::with_capacity(page.len());
        for &extent in page {
            // No extent with shards has rows in both `gc` and `extents`, unless a command was committed twice.
            // Such a bug must not cost the bytes on all nodes at once.
            if has_shards(store, extent)? {
                tracing::warn!(?extent, "a collected extent is still in use, and is kept");
            } else {
                garbage.push(extent);
            }
        }
        tracing::trace!(?garbage, "collected extents are released");
        store.extents().release(&garbage).await?;
        store.world().runtime.pause().await;
    }
    Ok(())
}

fn has_shards(store: &Store, extent: ExtentId) -> Result<bool, MetadataError> {
    for group in store.data_groups() {
        if query::has_shards(&store.view(group), extent)? {
            return Ok(true);
        }
    }
    Ok(false)
}
