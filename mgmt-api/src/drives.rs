//! The drives of the store, and what they protect. Paths are absolute, on the server's machine.

use coffer_types::Timestamp;
use serde::{Deserialize, Serialize};

/// Lists the drives.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ListDrives {}

/// Adds an empty directory as a drive, or brings a drive back online.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct AddDrive {
    /// The absolute path of the drive on the server. A range such as `/mnt/disk{5...8}` adds several.
    pub path: String,
    /// In a cluster: the address of the drive's node. By default it is the one that receives the request.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<String>,
}

/// Starts moving all data off a drive, which is then removed from the store.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct DrainDrive {
    /// The absolute path of the drive on the server.
    pub path: String,
    /// In a cluster: the address of the drive's node. By default it is the one that receives the request.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<String>,
    /// Only report the effect, and change nothing.
    #[serde(default)]
    pub preview: bool,
}

/// Cancels a drain, and keeps the drive.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct CancelDrain {
    /// The absolute path of the drive on the server.
    pub path: String,
    /// In a cluster: the address of the drive's node. By default it is the one that receives the request.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<String>,
}

/// Throttles rebuilds, drains and rebalancing. Data with no redundancy left is always rebuilt at
/// full speed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct SetPace {
    /// The percentage of time that this work may take while clients are served; 0 pauses it.
    pub percent: u8,
}

/// The effect of draining a drive.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Drain {
    /// Raw bytes on the drive. Less than this is added to the others if the parity drops.
    pub bytes: u64,
    /// The number of drive failures that the store survives before the drain.
    pub parity_before: u8,
    /// The same after the drain.
    pub parity_after: u8,
    /// The remaining drives.
    pub gains: Vec<Gain>,
}

/// The effect of a drain on a remaining drive.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Gain {
    /// The path of the drive; in a cluster, the address of a node, for all its remaining drives.
    pub path: String,
    /// The estimated growth of its raw usage.
    pub bytes: u64,
}

/// All drives, and the redundancy of the store.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
#[allow(clippy::struct_field_names)] // the name of the list in JSON
#[allow(clippy::struct_excessive_bools)] // independent facts
pub struct Drives {
    /// In a cluster: the address of the responding node, whose drives these are.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<String>,
    /// The drives.
    pub drives: Vec<DriveInfo>,
    /// The number of drive failures that the store is meant to survive.
    pub parity: u8,
    /// Whether all drives are online and all data has that parity.
    pub safe: bool,
    /// How many more drives may fail before writes stop. It can be less than `parity`.
    pub write_tolerance: u16,
    /// The default parity for this number of drives, if the store is too full for it.
    pub withheld_parity: Option<u8>,
    /// Whether the data of any one drive, or in a cluster node, could be rebuilt on the others.
    /// Absent if there are too few for that, or some are offline or draining.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rebuild_fits: Option<bool>,
    /// Groups of drives, by slot, that are on the same disk and would fail together.
    pub shared_devices: Vec<Vec<u16>>,
    /// Free space for object data, after parity and reserves.
    pub usable: u64,
    /// Null with one drive.
    pub redundancy: Option<Redundancy>,
    /// Whether a rebuild or drain is blocked by lack of free space.
    pub lacks_room: bool,
    /// Whether large index files are still being verified after startup.
    pub unchecked: bool,
    /// An estimate of how far the verification after startup is. Absent once it has ended.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub index_verification_percent: Option<u8>,
    /// The size of the index files whose verification has not ended.
    pub unchecked_bytes: u64,
    /// The bytes that verification has read so far. It reads some pages several times.
    pub checked_bytes: u64,
    /// Whether writes are being slowed down, because index checkpoints are behind.
    pub writes_slowed: bool,
    /// Whether too few drives are online to write.
    pub lacks_drives: bool,
    /// Whether so many drives are offline that acknowledged writes may be missing.
    pub lacks_changes: bool,
    /// Whether a drive can be added without a restart.
    pub accepts_drives: bool,
    /// The running rebuild, drain or rebalance.
    pub moving: Option<Moving>,
    /// The speed limit of that work, in percent; 0 if it is paused.
    pub pace: u8,
    /// The last ten rebuilds, drains and rebalances since startup, newest first.
    pub history: Vec<Moved>,
}

impl Drives {
    /// Whether no drive needs a scrub, and all data has its redundancy if there are several drives.
    pub fn are_healthy(&self) -> bool {
        !self.need_scrub() && (self.safe || self.redundancy.is_none())
    }

    /// Whether any drive needs a scrub.
    pub fn need_scrub(&self) -> bool {
        self.drives.iter().any(|drive| drive.needs_scrub)
    }

    /// A warning if parity does not protect against the failure of a disk as it seems to.
    pub fn shared_devices_warning(&self, has_other_nodes: bool) -> Option<String> {
        let names =
            |slots: &Vec<u16>| slots.iter().map(u16::to_string).collect::<Vec<_>>().join(", ");
        let groups: Vec<_> = self.shared_devices.iter().map(names).collect();
        let largest = self.shared_devices.iter().map(Vec::len).max()?;
        let effect = if !has_other_nodes && largest > self.parity.into() {
            "loses data"
        } else {
            "takes several drives offline"
        };
        Some(format!(
            "drives share a device ({}), so the failure of one disk {effect}: put each drive on its \
             own disk",
            groups.join("; ")
        ))
    }
}

/// A finished rebuild, drain or rebalance.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Moved {
    /// When it finished.
    pub ended: Timestamp,
    /// Its duration.
    pub millis: u64,
    /// Bytes written.
    pub bytes: u64,
}

/// One drive. If one of several is offline, its figures are zero.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct DriveInfo {
    /// The drive's number, which is never reused.
    pub slot: u16,
    /// The drive's directory.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub path: String,
    /// The drive's state.
    pub state: DriveState,
    /// Why it is offline.
    pub why: Option<String>,
    /// When it went offline, or when the server started without it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub offline_since: Option<Timestamp>,
    /// When the rebuild of its data starts, or started. Data with no redundancy left is rebuilt
    /// earlier. Absent if too few drives remain, if rebuilds are paused, and during a drain.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rebuild_at: Option<Timestamp>,
    /// Whether it is being drained, or replaced.
    pub leaving: bool,
    /// The size of its file system.
    pub total: u64,
    /// Free space on its file system, and in its own free segments.
    pub available: u64,
    /// Raw space used by its shards.
    pub stored: u64,
    /// Known corrupt fragments, up to 1,000.
    pub damaged: u64,
    /// Whether corruption was found on it, and no scrub has verified all of it since.
    #[serde(default)]
    pub needs_scrub: bool,
    /// Recent flush latency, or the time without a response if that is longer.
    pub latency_micros: u64,
    /// Whether its latency is far above that of the other drives. Writes wait for it.
    pub slow: bool,
}

/// The state of a drive.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub enum DriveState {
    /// Online.
    InService,
    /// Online, but still being rebuilt.
    CatchingUp,
    /// Its directory is missing or empty.
    Missing,
    /// Its file system is read-only.
    ReadOnly,
    /// It does not respond.
    Hung,
    /// It had an I/O error.
    Failed,
}

impl DriveState {
    /// Whether the drive is read and written.
    pub fn serves(self) -> bool {
        matches!(self, Self::InService | Self::CatchingUp)
    }
}

/// Stored data, grouped by how many more drive failures it survives.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Redundancy {
    /// Whether the background count is complete for the current drives.
    pub counted: bool,
    /// Data with full parity. While the store is `safe`, `objects` and `bytes` are the current
    /// totals of all object versions; otherwise they are from the last count.
    pub full: Tally,
    /// Data that survives at least one more failure, but fewer than intended.
    pub reduced: Tally,
    /// Data with no redundancy left.
    pub last_copy: Tally,
    /// Data that cannot be read.
    pub unreadable: Tally,
}

/// The amount of data at one level of redundancy.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Tally {
    /// Object versions and incomplete uploads, by their least redundant extent.
    pub objects: u64,
    /// Extents at the last count. An object has one per part and per 64 MiB.
    pub extents: u64,
    /// Logical bytes.
    pub bytes: u64,
}

/// The progress of a rebuild, drain or rebalance, in raw bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Moving {
    /// Bytes written so far.
    pub done: u64,
    /// The estimated total.
    pub expected: u64,
    /// The rate so far.
    pub bytes_per_second: u64,
    /// The estimated remaining time; null until there is a rate.
    pub seconds_left: Option<u64>,
}
