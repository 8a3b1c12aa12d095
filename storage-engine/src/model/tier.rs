//! Tiers: other stores that hold the bytes of a storage class (`docs/decisions/0067-tiers.md`).

use coffer_types::{ExtentId, GroupId, Timestamp, WriterEpoch};
use serde::{Deserialize, Serialize};

/// The storage classes that can have a tier.
pub(crate) const TIER_CLASSES: std::ops::Range<u8> = 1..8;

/// Where a tier keeps its files. The engine only passes this to the port.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TierLocation {
    /// The name of the server and its credentials.
    pub target: String,
    /// The bucket on that server.
    pub bucket: String,
    /// Empty, or ends with a slash.
    pub prefix: String,
    /// The storage class to request from that server for object data.
    pub remote_class: Option<String>,
}

/// The definition of a tier.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tier {
    /// Its storage class.
    pub class: u8,
    /// What users call that class.
    pub name: String,
    /// Random, so that several stores and tiers can share a location.
    pub id: u64,
    /// Where it is.
    pub location: TierLocation,
    /// Its name in the lifecycle rules of a store that is imported.
    pub alias: Option<String>,
    /// How long the copy of a deleted version is kept.
    pub keep_deleted_days: u32,
    /// When an operator last allowed moving what was labelled before the tier existed.
    pub confirmed: Option<Timestamp>,
    /// Whether everything is being moved back.
    pub is_draining: bool,
    /// When it was created.
    pub created: Timestamp,
}

impl Tier {
    /// What the names of all its files begin with.
    pub fn directory(&self) -> String {
        format!("{}coffer-{:016x}/", self.location.prefix, self.id)
    }

    /// The name of the file with which its server is tested.
    pub fn test_file(&self) -> String {
        self.directory() + "test"
    }

    pub(crate) fn piece_prefix(&self, group: GroupId) -> String {
        format!("{}data/{:x}", self.directory(), group.0)
    }

    /// Names sort like ids.
    pub(crate) fn piece_name(&self, id: ExtentId, nonce: u64) -> String {
        format!("{}data/{:016x}-{nonce:016x}", self.directory(), id.counter)
    }
}

/// The ids of pieces: extents whose bytes are in a tier.
///
/// No writer has epoch 0, so reads of other extents need no lookup to rule a tier out. The counter is
/// the group (4 bits), the position of the command that reserved the id, and a number within that
/// command (6 bits). An extent with such an id can also be local, after a restore.
pub(crate) struct PieceId;

impl PieceId {
    const EPOCH: WriterEpoch = WriterEpoch(0);
    const GROUP_SHIFT: u32 = 60;
    /// How many ids one command can reserve.
    pub(crate) const PER_COMMAND: u64 = 64;
    /// What their keys begin with.
    pub(crate) const PREFIX: [u8; 4] = [0; 4];

    pub(crate) fn at(group: GroupId, position: u64, number: u64) -> ExtentId {
        let counter = u64::from(group.0) << Self::GROUP_SHIFT;
        ExtentId { epoch: Self::EPOCH, counter: counter + position * Self::PER_COMMAND + number }
    }

    pub(crate) fn matches(id: ExtentId) -> bool {
        id.epoch == Self::EPOCH
    }

    /// The position of the command that reserved it.
    pub(crate) fn position(id: ExtentId) -> u64 {
        id.counter % (1 << Self::GROUP_SHIFT) / Self::PER_COMMAND
    }
}

/// What a tier holds, and what waits for it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TierCounts {
    /// Versions whose first byte is in the tier.
    pub versions: u64,
    /// Files with the bytes of existing versions.
    pub pieces: u64,
    /// Their bytes.
    pub bytes: u64,
    /// Those of them that are missing or corrupt.
    pub damaged: u64,
    /// Versions that wait to move to the tier.
    pub queued: u64,
    /// Versions that wait to be restored.
    pub restoring: u64,
    /// Files that wait for their removal.
    pub deleted_pieces: u64,
    /// Their bytes.
    pub deleted_bytes: u64,
}

impl std::ops::AddAssign for TierCounts {
    fn add_assign(&mut self, other: Self) {
        self.versions += other.versions;
        self.pieces += other.pieces;
        self.bytes += other.bytes;
        self.damaged += other.damaged;
        self.queued += other.queued;
        self.restoring += other.restoring;
        self.deleted_pieces += other.deleted_pieces;
        self.deleted_bytes += other.deleted_bytes;
    }
}

/// A request to keep a version of a tier on the local drives for a while.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RestoreStatus {
    /// Whether some of its bytes have yet to arrive.
    pub is_ongoing: bool,
    /// When it returns to the tier.
    pub until: Timestamp,
}

/// Why bytes could not be read from a tier. The text is for any user, so it names no server.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error, Serialize, Deserialize)]
#[error("the tier {tier} {}", match .problem {
    TierProblem::Unavailable(_) => "is unavailable, and it holds this object",
    TierProblem::Missing => "does not have the bytes of this object",
    TierProblem::Corrupt => "returns other bytes than were stored for this object",
})]
pub struct TierReadError {
    /// The name of the tier.
    pub tier: String,
    /// What went wrong.
    pub problem: TierProblem,
}

/// What went wrong in a tier.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error, Serialize, Deserialize)]
pub enum TierProblem {
    /// The request failed, which says nothing about the file. The text contains no secrets.
    #[error("{0}")]
    Unavailable(String),
    /// The server works, and has no such file.
    #[error("it does not have a file that was written to it")]
    Missing,
    /// The file is truncated, or has other bytes.
    #[error("it returns fewer or other bytes than were written to it")]
    Corrupt,
}

impl TierProblem {
    /// Whether the file itself is lost or damaged.
    pub fn is_damage(&self) -> bool {
        !matches!(self, Self::Unavailable(_))
    }
}
