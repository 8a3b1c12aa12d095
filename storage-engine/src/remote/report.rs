//! What a node tells the others about its drives, with every ping. The encoding is postcard: a
//! [`NodeReport`], and then the reclaimable bytes of its drives.

use std::time::Duration;

use bytes::Bytes;
use coffer_types::DriveId;
use serde::{Deserialize, Serialize};

use super::Context;
use crate::drive::LocalDrive;
use crate::limits::Limits;
use crate::ports::{Drive, network};

/// The most space of a drive that shards leave to the log, beyond two segments.
const HEADROOM_MAX: u64 = 1 << 30;
/// A node cannot give up its only drive when that hangs, and it still responds to pings. So uploads
/// avoid a drive on which a call has taken this long.
const OVERDUE_AFTER: Duration = Duration::from_secs(5);

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct NodeReport {
    pub(super) instance: Instance,
    /// The least parity that the node's settings and roster ask for.
    pub(super) parity: u8,
    /// The drives in service.
    pub(super) drives: Vec<DriveReport>,
}

/// Differs after every restart of the node and reopening of a drive, even if no peer saw it away.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Instance {
    pub(super) start: u64,
    roster_changes: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct DriveReport {
    pub(super) id: DriveId,
    pub(super) accepts_shards: bool,
    pub(super) accepts_urgent_shards: bool,
    pub(super) is_last_resort: bool,
    pub(super) free_bytes: u64,
    pub(super) live_bytes: u64,
    /// What compaction adds to `free_bytes` on demand.
    #[serde(skip)]
    pub(super) reclaimable_bytes: u64,
}

impl NodeReport {
    pub(super) fn encode(&self) -> Bytes {
        let reclaimable: Vec<_> = self.drives.iter().map(|it| it.reclaimable_bytes).collect();
        network::encode(&(self, reclaimable))
    }

    pub(super) fn decode(bytes: &[u8]) -> Option<Self> {
        let (mut report, reclaimable) = network::decode::<(Self, Vec<u64>)>(bytes).ok()?;
        for (drive, bytes) in report.drives.iter_mut().zip(reclaimable) {
            drive.reclaimable_bytes = bytes;
        }
        Some(report)
    }

    pub(super) fn of_this_node(context: &Context, start: u64, is_stopping: bool) -> Self {
        let members = context.drives.members();
        let report = |id: &DriveId| {
            let drive = context.drives.by_id(*id).filter(|drive| members.serves(drive.slot()))?;
            // While it counts as serving, uploads that need it for their parity wait for it and fail.
            if drive.pool().health().is_hung(context.now()) {
                return None;
            }
            let is_target =
                context.writable(*id).is_ok() && !members.roster.is_draining(drive.slot());
            let is_writable = is_target && drive.accepts_shards();
            let (room, headroom) = (drive.free_bytes(), headroom(&drive, &context.limits));
            let free = room.saturating_sub(headroom);
            let reclaimable = if is_target { drive.pool().reclaimable() } else { 0 };
            // Drives on one file system share its free space, but not their free segments.
            let shared = drive.pool().space().available.min(free);
            let sharing = drive.pool().device().map_or(1, |own| {
                let devices = members.targets().filter_map(|pool| pool.device());
                devices.filter(|device| device.file_system == own.file_system).count().max(1)
            });
            Some(DriveReport {
                id: *id,
                accepts_shards: is_writable && has_headroom(&drive, &context.limits),
                accepts_urgent_shards: is_writable,
                is_last_resort: is_stopping
                    || drive.pool().health().silence(context.now()) >= OVERDUE_AFTER,
                free_bytes: free - shared + shared / sharing as u64,
                live_bytes: drive.live_bytes(),
                reclaimable_bytes: reclaimable.saturating_sub(headroom.saturating_sub(room)),
            })
        };
        Self {
            instance: Instance { start, roster_changes: members.stamp().0 },
            parity: context.drives.wanted_parity(),
            drives: members.roster.drives.iter().filter_map(report).collect(),
        }
    }
}

/// Whether a drive has space for shards. Every node logs every command, so a node that shards have
/// filled completely would stop the writes of the whole cluster.
pub(super) fn has_headroom(drive: &LocalDrive, limits: &Limits) -> bool {
    drive.free_bytes() > headroom(drive, limits)
}

/// The free bytes of a drive that shards leave to the log.
pub(crate) fn headroom(drive: &LocalDrive, limits: &Limits) -> u64 {
    2 * limits.segment_len + (drive.pool().space().total / 32).min(HEADROOM_MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_reclaimable_bytes_follow_the_report() {
        let drive = DriveReport {
            id: DriveId::from_bytes([1; 16]),
            accepts_shards: true,
            accepts_urgent_shards: true,
            is_last_resort: false,
            free_bytes: 5,
            live_bytes: 6,
            reclaimable_bytes: 7,
        };
        let instance = Instance { start: 1, roster_changes: 2 };
        let report = NodeReport { instance, parity: 1, drives: vec![drive] };
        assert_eq!(report.encode(), [&network::encode(&report)[..], &[1, 7]].concat());
        assert_eq!(NodeReport::decode(&report.encode()), Some(report));
    }
}
