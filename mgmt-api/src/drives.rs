//! The drives of the store, and what they protect. Paths are absolute, on the server's machine.

use coffer_types::Timestamp;
use serde::{Deserialize, Serialize};

/// Asks for them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct ListDrives {}

/// Takes an empty folder into service, or a drive that has returned.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct AddDrive {
    /// Its folder.
    pub path: String,
}

/// Begins to move everything off a drive, which then leaves the store.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct DrainDrive {
    /// Its folder.
    pub path: String,
    /// Only say what that would mean.
    #[serde(default)]
    pub preview: bool,
}

/// Keeps a drive that is being drained.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct CancelDrain {
    /// Its folder.
    pub path: String,
}

/// Sets how fast shards are healed, drained and balanced. Last copies are always healed at full speed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct SetPace {
    /// The share of the time that this takes while clients are served; 0 pauses it altogether.
    pub percent: u8,
}

/// What draining a drive means.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Drain {
    /// The bytes that it has.
    pub bytes: u64,
    /// How many drives may be lost before.
    pub parity_before: u8,
    /// And afterwards.
    pub parity_after: u8,
    /// The drives that stay.
    pub gains: Vec<Gain>,
}

/// What a drain means for another drive.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Gain {
    /// Its folder.
    pub path: String,
    /// About how many bytes more it will hold.
    pub bytes: u64,
}

/// All drives.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
#[allow(clippy::struct_field_names)] // the name of the list in JSON
#[allow(clippy::struct_excessive_bools)] // independent facts
pub struct Drives {
    /// Each of them.
    pub drives: Vec<DriveInfo>,
    /// How many the store is meant to be able to lose.
    pub parity: u8,
    /// Whether it can do so now.
    pub safe: bool,
    /// How many more may fail before writes stop. It can be less than `parity`.
    #[serde(default)]
    pub write_tolerance: u16,
    /// The parity that so many drives usually have, if the store is too full for it.
    #[serde(default)]
    pub withheld_parity: Option<u8>,
    /// Groups of drives, by slot, that are on the same disk and would fail together.
    #[serde(default)]
    pub shared_devices: Vec<Vec<u16>>,
    /// Bytes of large objects that still fit with that parity.
    pub usable: u64,
    /// `None` with one drive.
    pub redundancy: Option<Redundancy>,
    /// Whether shards have to move, and no drive has room for them.
    pub lacks_room: bool,
    /// Whether long index files are still being checked after the start.
    pub unchecked: bool,
    /// Whether too few are in service to write.
    pub lacks_drives: bool,
    /// Whether so many are out of service that acknowledged changes may be missing.
    #[serde(default)]
    pub lacks_changes: bool,
    /// Whether a drive can be added without a restart.
    #[serde(default)]
    pub accepts_drives: bool,
    /// What is being healed, drained or balanced.
    pub moving: Option<Moving>,
    /// See [`SetPace`].
    pub pace: u8,
    /// The last ten times that something was moved since the server's start, the newest first.
    pub history: Vec<Moved>,
}

/// Shards that were healed, drained or balanced in one go.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Moved {
    /// When that ended.
    pub ended: Timestamp,
    /// How long it took.
    pub millis: u64,
    /// Their bytes.
    pub bytes: u64,
}

/// One drive. Its figures are zero while it is out of service beside others.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct DriveInfo {
    /// Its number, which no other drive of the store ever has.
    pub slot: u16,
    /// Its folder.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub path: String,
    /// What it does.
    pub state: DriveState,
    /// Why it is out of service.
    pub why: Option<String>,
    /// Whether it is being drained, or replaced.
    pub leaving: bool,
    /// Its size.
    pub total: u64,
    /// What is free.
    pub available: u64,
    /// What its shards take.
    pub stored: u64,
    /// Fragments that are known to be damaged, up to a thousand.
    pub damaged: u64,
    /// How long its flushes have taken lately, or how long it has not answered, if that is longer.
    pub latency_micros: u64,
    /// Whether that is far longer than on the other drives. Writes wait for it.
    pub slow: bool,
}

/// What a drive does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub enum DriveState {
    /// It is read and written.
    InService,
    /// The same, but it has not got all that it should have.
    CatchingUp,
    /// It is not in its folder.
    Missing,
    /// Its file system takes no writes.
    ReadOnly,
    /// It has stopped answering.
    Hung,
    /// It has had another error.
    Failed,
}

impl DriveState {
    /// Whether the drive is read and written.
    pub fn serves(self) -> bool {
        matches!(self, Self::InService | Self::CatchingUp)
    }
}

/// The last count of all that is stored, by how many more drives it could lose.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Redundancy {
    /// Whether the count is complete, for the drives as they are now.
    pub counted: bool,
    /// As many as the store is meant to. What was written since the count is not included.
    pub full: Tally,
    /// Fewer, but one at least.
    pub reduced: Tally,
    /// None.
    pub last_copy: Tally,
    /// They cannot be read.
    pub unreadable: Tally,
}

/// What has one level of redundancy.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Tally {
    /// Versions and open uploads whose weakest extent has it. Empty ones have no extent.
    pub objects: u64,
    /// Extents. An object has one for each part, and for each 64 MiB.
    pub extents: u64,
    /// The bytes of objects in them.
    pub bytes: u64,
}

/// Progress in bytes of the shards that are written.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Moving {
    /// So far.
    pub done: u64,
    /// In all.
    pub expected: u64,
    /// The rate so far.
    pub bytes_per_second: u64,
    /// At that rate; `None` until there is one.
    pub seconds_left: Option<u64>,
}
