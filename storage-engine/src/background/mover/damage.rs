//! Watches the lists of damaged shards that this node's drives keep.

use std::collections::BTreeSet;

use crate::background::{JobError, damaged};
use crate::format::roster::Slot;
use crate::ports::{DamagedFragment, ShardKey};
use crate::store::Store;

/// The listed shards for which a count was already requested.
#[derive(Default)]
pub(crate) struct KnownDamage {
    listed: BTreeSet<(Slot, ShardKey)>,
}

impl KnownDamage {
    /// Reads again what reads, compaction and the scrub have listed. New damage asks for a count.
    pub(crate) async fn refresh(&mut self, store: &Store) -> Result<(), JobError> {
        let mut listed = BTreeSet::new();
        for drive in store.drive_ports().serving() {
            for DamagedFragment { key, exists } in drive.damaged(damaged::SHARDS_MAX).await? {
                let is_known = self.listed.contains(&(drive.slot(), key));
                if exists && !is_known {
                    store.extents().count_again();
                }
                if exists && (is_known || drive.recheck(key).await.unwrap_or(true)) {
                    listed.insert((drive.slot(), key));
                } else {
                    drive.forget_damaged(key).await?;
                }
            }
        }
        self.listed = listed;
        Ok(())
    }
}
