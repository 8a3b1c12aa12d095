//! Rows of the tables: a version byte, then a compact encoding (postcard) of the struct.
//!
//! A row of a version newer than this build knows, or that does not decode to its last byte, is
//! [`MetadataError::Row`], never a default. A new column means a new version and a decoder for
//! each older one; golden bytes of every version are in the tests.

mod attributes;
mod audit;
mod extent;
mod pack;
mod receipt;
mod sweep;
mod upload;
mod version;

#[cfg(test)]
mod tests;

use coffer_types::{AccountId, BucketId, GroupId, ObjectKey, Timestamp};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::MetadataError;
use super::tables::{self, table_name};
use crate::index::TableId;
use crate::model::{BucketEncryption, BucketStats, Compression, LockConfiguration, Versioning};

pub(crate) use attributes::AttributesRow;
pub(crate) use audit::{AuditRow, TrailRow};
pub(crate) use extent::{
    ExtentRow, ExtentRun, GcReason, GcRow, Owner, Packing, Piece, RefRow, cut,
};
pub(crate) use pack::{DeletedMemberRow, Member, PackRow, SPARSE_PACKS, SparsePackRow};
pub(crate) use receipt::{QueuedReceiptRow, ReceiptQueueRow, ReceiptRow};
pub(crate) use sweep::{PartsSweep, PrefixSweep, SweepRow};
pub(crate) use upload::{CompletionDueRow, CompletionRow, PartRow, UploadRow};
pub(crate) use version::{AliasRow, NullRow, ObjectRow, PartsRef, Transform, VersionRow};

/// A row that is stored.
pub(crate) trait Row: Serialize + DeserializeOwned {
    /// The table that holds it.
    const TABLE: TableId;
    /// The version that is written.
    const VERSION: u8 = 1;

    /// Its bytes.
    fn encode(&self) -> Vec<u8> {
        // Enough for most rows; growing from one byte would reallocate several times.
        let mut buffer = Vec::with_capacity(128);
        buffer.push(Self::VERSION);
        crate::encoding::append(self, buffer).expect("rows hold only what postcard encodes")
    }

    /// From its bytes.
    fn decode(bytes: &[u8]) -> Result<Self, MetadataError> {
        let row = match bytes.split_first() {
            Some((&version, rest)) if version == Self::VERSION => whole(rest),
            Some((&version, rest)) => Self::decode_older(version, rest),
            None => None,
        };
        row.ok_or(MetadataError::Row { table: table_name(Self::TABLE) })
    }

    /// From the bytes after an older version byte; `None` if there is no such version or they do
    /// not decode.
    fn decode_older(_version: u8, _bytes: &[u8]) -> Option<Self> {
        None
    }
}

/// Decodes a value, which must use all the bytes.
pub(super) fn whole<T: DeserializeOwned>(bytes: &[u8]) -> Option<T> {
    match postcard::take_from_bytes(bytes) {
        Ok((value, [])) => Some(value),
        _ => None,
    }
}

/// Decodes a value without its last field, for which it uses this byte.
fn followed_by<T: DeserializeOwned>(bytes: &[u8], last: u8) -> Option<T> {
    whole(&[bytes, &[last]].concat())
}

/// Decodes a value without its last fields, each of which becomes zero, false, empty or `None`.
fn without_last<T: DeserializeOwned>(bytes: &[u8], fields: usize) -> Option<T> {
    // Every request decodes a bucket's row this way, so short rows are padded on the stack.
    if let Some(padded) = [0; 64].get_mut(..bytes.len() + fields) {
        padded[..bytes.len()].copy_from_slice(bytes);
        return whole(padded);
    }
    let mut padded = Vec::with_capacity(bytes.len() + fields);
    padded.extend_from_slice(bytes);
    padded.resize(bytes.len() + fields, 0);
    whole(&padded)
}

/// The group that holds the keys of a bucket from a start key on.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Route {
    pub(crate) start_key: String,
    pub(crate) group: GroupId,
}

/// `names`: a bucket's name.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct NameRow {
    pub(crate) bucket: BucketId,
    pub(crate) owner: AccountId,
    pub(crate) created: Timestamp,
    /// One entry today; the first starts at the empty key.
    pub(crate) routing: Vec<Route>,
    /// The location that the client requested, as it was sent. Version 1 lacks it.
    pub(crate) location: Option<String>,
}

impl Row for NameRow {
    const TABLE: TableId = tables::NAMES;
    const VERSION: u8 = 2;

    fn decode_older(version: u8, bytes: &[u8]) -> Option<Self> {
        (version == 1).then(|| followed_by(bytes, 0))?
    }
}

impl NameRow {
    /// The group of the bucket's rows.
    pub(crate) fn group(&self) -> Result<GroupId, MetadataError> {
        let damaged = MetadataError::Row { table: "names" };
        self.routing.first().map(|route| route.group).ok_or(damaged)
    }
}

/// `loads`: what a group carries, to choose the group of a new bucket.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct LoadRow {
    pub(crate) buckets: u64,
}

impl Row for LoadRow {
    const TABLE: TableId = tables::LOADS;
}

/// Whether a bucket takes changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum BucketState {
    Open,
    /// It is being deleted, and accepts no changes.
    Sealed,
}

/// Keys of a bucket that were dropped together and are not swept yet.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct DropMark {
    /// Position of the command.
    pub(crate) at: u64,
    /// What the keys begin with; empty for all.
    pub(crate) prefix: String,
    /// What still exists below the prefix.
    pub(crate) left: Left,
}

/// What still exists below a dropped prefix. Variants are only ever appended; the first two are
/// stored like the boolean that they replaced.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Left {
    /// Nothing: all was older than the command, and nothing was written since.
    Nothing,
    /// Only what was written since the command.
    Newer,
    /// What was written after this position, which is before that of the command.
    Behind(u64),
}

impl DropMark {
    /// Whether the key begins with its prefix.
    pub(crate) fn covers(&self, key: &str) -> bool {
        key.starts_with(&self.prefix)
    }

    /// What is below the prefix and older than this position no longer exists.
    pub(crate) fn before(&self) -> u64 {
        match self.left {
            Left::Nothing | Left::Newer => self.at,
            Left::Behind(position) => position.saturating_add(1),
        }
    }
}

/// `buckets`: a bucket's settings that its own commands read.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct BucketRow {
    pub(crate) state: BucketState,
    pub(crate) created: Timestamp,
    pub(crate) versioning: Versioning,
    /// Its object lock, if that is enabled. Versions 1 and 2 always have `None` here.
    pub(crate) lock: Option<LockConfiguration>,
    /// The most bytes it may hold.
    pub(crate) quota: Option<u64>,
    /// What was dropped and is not swept yet, oldest first.
    pub(crate) drops: Vec<DropMark>,
    /// How it encrypts writes that request nothing. Version 2 ends before this field.
    pub(crate) encryption: Option<BucketEncryption>,
    /// Whether it has ever had a row in `attributes`. Only then is that table read.
    pub(crate) has_attributes: bool,
    /// The revision of its lifecycle rules, if it has any.
    pub(crate) lifecycle: Option<u64>,
    /// How it compresses new objects, unless it follows the default. Version 3 lacks it.
    pub(crate) compression: Option<Compression>,
}

impl BucketRow {
    /// An open bucket without settings.
    pub(crate) fn new(created: Timestamp) -> Self {
        Self {
            state: BucketState::Open,
            created,
            versioning: Versioning::Off,
            lock: None,
            quota: None,
            drops: Vec::new(),
            encryption: None,
            has_attributes: false,
            lifecycle: None,
            compression: None,
        }
    }

    /// Versions and uploads of a key exist only if their position is after this one.
    pub(crate) fn floor(&self, key: &ObjectKey) -> u64 {
        let covering = self.drops.iter().filter(|mark| mark.covers(key.as_str()));
        covering.map(|mark| mark.before().saturating_sub(1)).max().unwrap_or(0)
    }

    /// The drop whose sweep removes what was written at this position. If several drops cover it,
    /// this is the first one.
    pub(crate) fn hidden_by(&self, key: &str, position: u64) -> Option<&DropMark> {
        self.drops.iter().find(|mark| mark.before() > position && mark.covers(key))
    }
}

impl Row for BucketRow {
    const TABLE: TableId = tables::BUCKETS;
    const VERSION: u8 = 4;

    fn decode_older(version: u8, bytes: &[u8]) -> Option<Self> {
        match version {
            1 => without_last(bytes, 5),
            2 => without_last(bytes, 4),
            3 => without_last(bytes, 1),
            _ => None,
        }
    }
}

/// `stats`: exact counters.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct StatsRow {
    pub(crate) counts: BucketStats,
    /// Bytes of parts of open uploads.
    pub(crate) multipart_bytes: u64,
    /// Position of the last command that added a version, a delete marker or an upload, or of the
    /// one that opened the bucket. 0 if unknown: older builds did not record it.
    pub(crate) written: u64,
    /// How many bytes compression saves in the counted versions. Version 2 lacks it.
    pub(crate) saved_bytes: u64,
}

impl Row for StatsRow {
    const TABLE: TableId = tables::STATS;
    const VERSION: u8 = 3;

    fn decode_older(version: u8, bytes: &[u8]) -> Option<Self> {
        match version {
            1 => without_last(bytes, 2),
            2 => without_last(bytes, 1),
            _ => None,
        }
    }
}

/// `documents`: a small document that another crate stores.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct DocumentRow {
    pub(crate) revision: u64,
    /// Whether `bytes` are sealed by the store key.
    pub(crate) sealed: bool,
    pub(crate) bytes: Vec<u8>,
}

impl Row for DocumentRow {
    const TABLE: TableId = tables::DOCUMENTS;
}
