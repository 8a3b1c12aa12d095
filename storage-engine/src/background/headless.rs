//! Removes segments that have lost their header from this node's drives.

use super::{JobError, keepers};
use crate::ports::Drive;
use crate::store::Store;

/// Deletes the segments without a header whose shards are healed. They may have been log, too.
pub(super) async fn discard(store: &Store) -> Result<(), JobError> {
    for drive in store.drives().serving() {
        for id in drive.pool().headless() {
            let row = drive.shards().segment(id);
            if row.is_some_and(|row| row.live_records > 0) || !keepers::have_all(store) {
                continue;
            }
            row.map(|row| drive.shards().forget_segment(id, row.generation)).transpose()?;
            drive.checkpoint().await?;
            drive.pool().run("discard", move |pool| pool.discard(id)).await.transpose()?;
        }
    }
    Ok(())
}
