//! The last check of new extents before the command that names them is logged.
//!
//! An extent gets its layout when its first byte arrives. By the end of the upload a drive may have
//! returned, joined, failed or been drained, and the store may be healthy with a higher parity. What
//! is acknowledged must have the redundancy of that later moment.

use std::sync::Arc;

use coffer_types::GroupId;

use super::{Extent, Extents};
use crate::format::roster::Slot;
use crate::metadata::Command;
use crate::planted::PlantedBug;
use crate::ports::{Drive, DriveError, SmallShard};

/// Keeps drives from leaving the store while they hold shards that no row names yet.
#[derive(Default)]
pub(crate) struct DrivePins(Vec<Arc<()>>);

impl Extents {
    /// Gives the command's new extents their full parity on drives that stay in the store, and
    /// updates their layouts in the command. Small shards are skipped: the log places them when it
    /// writes them. After an error all new extents are released.
    pub(crate) async fn reinforce(
        self: &Arc<Self>,
        group: GroupId,
        command: &mut Command,
        small: &[SmallShard],
    ) -> Result<DrivePins, DriveError> {
        let (mut extents, mut pins) = (Vec::new(), DrivePins::default());
        command.each_new_extent(&mut |new| {
            if small.iter().all(|shard| shard.extent != new.id) {
                extents.extend(Extent::of_new(group, new));
            }
        });
        let ids: Vec<_> = extents.iter().map(|extent| extent.id).collect();
        // Also releases them if the caller goes away meanwhile.
        let unnamed = self.written(ids);
        for mut extent in extents {
            // Pin first: a drive that is found to stay cannot leave before the commit.
            self.pin(&extent, &mut pins);
            if self.is_fully_protected(&extent)
                || self.limits.planted.is(PlantedBug::StaleLayoutCommitted)
            {
                continue;
            }
            Box::pin(self.replace_shards(&mut extent)).await?;
            self.pin(&extent, &mut pins);
            let updated = extent.into_new();
            command.each_new_extent(&mut |new| {
                if new.id == updated.id {
                    new.clone_from(&updated);
                }
            });
        }
        unnamed.hand_over();
        Ok(pins)
    }

    pub(super) fn pin(&self, extent: &Extent, pins: &mut DrivePins) {
        let drives = extent.layout.drives.iter().filter_map(|slot| self.drives.get(*slot));
        pins.0.extend(drives.map(|drive| Arc::clone(&drive.writers)));
    }

    fn is_fully_protected(&self, extent: &Extent) -> bool {
        let (members, layout) = (self.drives.members(), &extent.layout);
        let is_target = |slot: &Slot| members.targets().any(|pool| pool.slot() == *slot);
        layout.geometry.parity >= members.parity()
            && layout.drives.iter().all(is_target)
            // A drive that was away in between may have lost its shard.
            && (!self.is_doubtful(extent.id) || self.whole_shards(extent).len() == layout.drives.len())
    }

    /// The shards of the layout that drives in service have completely.
    fn whole_shards(&self, extent: &Extent) -> Vec<(Slot, u16)> {
        let len = Some(extent.shard_len());
        let is_whole = |(slot, shard): &(Slot, u16)| {
            let drive = self.drives.get(*slot).filter(|drive| !drive.pool().has_failed());
            let held = drive.and_then(|drive| drive.held(extent.id).ok()).unwrap_or_default();
            held.iter().any(|held| held.shard == *shard && held.is_whole && held.len == len)
        };
        extent.layout.shards().filter(is_whole).collect()
    }

    /// Writes the shards that the extent lacks for today's drives. The mover releases obsolete ones.
    async fn replace_shards(self: &Arc<Self>, extent: &mut Extent) -> Result<(), DriveError> {
        let whole = self.whole_shards(extent);
        self.doubt_unfinished();
        extent.layout = self.targets()?.mend(extent, &whole).ok_or(DriveError::Full)?;
        let lost = |_| DriveError::NotNow("the drives have changed during the upload".to_owned());
        let stripes = self.rewrite(extent, &whole).await.map_err(lost)?;
        self.complete(extent, stripes, whole).await
    }
}
