//! The last check of new extents before the command that names them is logged.
//!
//! An extent gets its layout when its first byte arrives. By the end of the upload a drive may have
//! returned, joined, failed or been drained, and the store may be healthy with a higher parity. What
//! is acknowledged must have the redundancy of that later moment.

use std::sync::Arc;

use coffer_types::GroupId;

use super::{Extent, Extents, Layout};
use crate::drive::port_set::DrivePin;
use crate::format::roster::Slot;
use crate::metadata::Command;
use crate::metadata::command::NewExtent;
use crate::planted::PlantedBug;
use crate::ports::{DriveError, SmallShard};

/// Keeps drives from leaving the store while they hold shards that no row names yet.
#[derive(Default)]
pub(crate) struct DrivePins(Vec<DrivePin>);

/// The command's new extents whose shards are already on drives. The `small` ones are skipped: the
/// log places them when it writes them.
pub(crate) fn large_extents(command: &mut Command, small: &[SmallShard]) -> Vec<NewExtent> {
    let mut large = Vec::new();
    command.each_new_extent(&mut |new| {
        if small.iter().all(|shard| shard.extent != new.id) {
            large.push(new.clone());
        }
    });
    large
}

impl Extents {
    /// Gives the command's [`large_extents`] their full parity on drives that stay in the store, and
    /// updates their layouts in the command. After an error all of them are released.
    pub(crate) async fn reinforce(
        self: &Arc<Self>,
        group: GroupId,
        command: &mut Command,
        large: &[NewExtent],
    ) -> Result<DrivePins, DriveError> {
        let mut pins = DrivePins::default();
        let extents: Vec<_> = large.iter().filter_map(|new| Extent::of_new(group, new)).collect();
        let ids: Vec<_> = extents.iter().map(|extent| extent.id).collect();
        // Also releases them if the caller goes away meanwhile.
        let unnamed = self.written(ids);
        for mut extent in extents {
            // Pin first: a drive that is found to stay cannot leave before the commit.
            self.pin(&extent, &mut pins);
            if self.is_fully_protected(&extent).await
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
        let drives = extent.layout.drives.iter().filter_map(|slot| self.drives.pin(*slot));
        pins.0.extend(drives.map(|pinned| pinned.pin));
    }

    async fn is_fully_protected(&self, extent: &Extent) -> bool {
        self.suits_members(&extent.layout)
            // A drive that was away in between may have lost its shard.
            && (!self.is_doubtful(extent.id)
                || self.whole_shards(extent).await.len() == extent.layout.drives.len())
    }

    /// Whether a layout has the current parity, on drives that stay in the store.
    fn suits_members(&self, layout: &Layout) -> bool {
        let members = self.drives.members();
        let is_target = |slot: &Slot| members.target_slots().any(|target| target == *slot);
        layout.geometry.parity >= members.parity() && layout.drives.iter().all(is_target)
    }

    /// The shards of the layout that drives in service have completely.
    async fn whole_shards(&self, extent: &Extent) -> Vec<(Slot, u16)> {
        let mut whole = Vec::new();
        for (slot, shard) in extent.layout.shards() {
            let Some(drive) = self.drives.get(slot).filter(|drive| drive.fault().is_none()) else {
                continue;
            };
            let held = drive.held(extent.id).await.unwrap_or_default();
            if held.iter().any(|held| held.shard == shard && extent.is_whole_shard(held)) {
                whole.push((slot, shard));
            }
        }
        whole
    }

    /// Writes the shards that the extent lacks for today's drives. The mover releases obsolete ones.
    async fn replace_shards(self: &Arc<Self>, extent: &mut Extent) -> Result<(), DriveError> {
        let whole = self.whole_shards(extent).await;
        self.doubt_unfinished();
        extent.layout = self.targets()?.mend(extent, &whole).ok_or(DriveError::Full)?;
        let lost = |_| DriveError::NotNow("the drives have changed during the upload".to_owned());
        let stripes = self.rewrite(extent, &whole).await.map_err(lost)?;
        self.complete(extent, stripes, whole).await
    }
}
