//! Commands: the deterministic changes of metadata that a group's log holds.
//!
//! Bytes: a version byte, then the enum in a compact encoding (postcard). The order of variants and
//! of fields is part of the format: variants are only ever appended, and so are fields, with a new
//! version. A command carries everything that decides its outcome; `apply` reads only the command,
//! its log position and its own group's tables.
//!
//! In version 1, commands with a storage class or a location lack that field, which is their last.
//! Version 3 is written for [`Command::Audited`] only: the entry, then the command as in version 2.
//! Version 4 is written for [`Command::Ordered`] only, and 5 and 6 for [`Command::Requested`].
//! Version 7 is for [`Command::Rehearsed`].

use coffer_types::{
    AccountId, BucketId, BucketName, ChecksumValue, ExtentId, GroupId, ObjectKey, PartNumber,
    UploadId, VersionSeq,
};
use serde::{Deserialize, Serialize};

mod bucket_feed;
mod changed;
mod drop_up_to;
mod extras;
mod lifecycle;
mod ordered;
mod outcome;
mod pack;
mod rehearsal;
mod requested;
mod restore_version;
mod settings;
mod tier;
mod write_batch;

use crate::model::Requester;
use crate::model::topology::{Topology, TopologyChange};
use crate::model::{
    AttributeChange, AuditEntry, ChecksumKind, PartLayout, StoredHeader, TagRow, Trail,
    UploadChecksum, VersionName, Versioning, WriteCondition,
};

pub(crate) use bucket_feed::RejectedChange;
pub use bucket_feed::RemoteChange;
pub(crate) use bucket_feed::{FeedCommand, NewFeed, NewReplica, ReaderChange};
pub(crate) use changed::Changed;
pub(crate) use drop_up_to::{DropOnce, DropUpTo};
pub(crate) use extras::{Encoded, ExtendedWrite, ObjectWrite, WriteExtras};
pub(crate) use lifecycle::{
    ExpiryBatch, KeyVerdict, LifecycleCommand, LifecycleOutcome, Removal, RuleContext, Scan,
    Schedule,
};
pub(crate) use ordered::Order;
pub use outcome::Outcome;
pub(crate) use pack::{NewMember, NewPack};
pub(crate) use rehearsal::RehearsalCommand;
pub use restore_version::STAGING_KEY;
pub(crate) use restore_version::{RestoreVersion, Restored, staging_key};
pub(crate) use settings::{BucketSetting, SetAttribute};
pub(crate) use tier::{Direction, Replacement, StoredRange, Swap, TierCommand, VersionKey};
pub(crate) use write_batch::{DocumentWrite, Write};

/// A new extent of a command. Its shards are durable already, or are in the same batch.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewExtent {
    /// Its id.
    pub id: ExtentId,
    /// How it is split into shards; 0 is a single shard.
    pub geometry: u8,
    /// The erasure code that restores lost shards; 0 is none.
    pub code: u8,
    /// Roster slots of its drives, in shard order.
    pub drives: Vec<u16>,
    /// Its bytes.
    pub len: u64,
    /// Plain CRC64-NVME of its bytes.
    pub crc64: u64,
}

/// An extent whose shards in a new layout are durable.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MovedExtent {
    /// The geometry and the drives that its row must still have.
    pub from: (u8, Vec<u16>),
    /// What it is from now on.
    pub to: NewExtent,
}

/// A new version of a key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PutVersion {
    /// Its bucket.
    pub bucket: BucketId,
    /// Its key.
    pub key: ObjectKey,
    /// Its bytes.
    pub size: u64,
    /// Its entity tag.
    pub etag: TagRow,
    /// Headers to return with the object.
    pub headers: Vec<StoredHeader>,
    /// The user's own metadata.
    pub user_metadata: Vec<StoredHeader>,
    /// Checksums that were computed from its bytes, and compared with those that the client sent.
    pub checksums: Vec<ChecksumValue>,
    /// Its bytes: the full contents of these extents, in this order.
    pub extents: Vec<NewExtent>,
    /// What must hold for the current version.
    pub condition: WriteCondition,
    /// Its storage class; 0 is the standard one.
    pub class: u8,
}

/// An upload in parts begins.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewUpload {
    /// Its bucket.
    pub bucket: BucketId,
    /// Its key.
    pub key: ObjectKey,
    /// Headers to return with the object.
    pub headers: Vec<StoredHeader>,
    /// The user's own metadata.
    pub user_metadata: Vec<StoredHeader>,
    /// The checksum of the object, if the client chose one. Its parts must have one with the same
    /// algorithm.
    pub checksum: Option<UploadChecksum>,
    /// The storage class of the object; 0 is the standard one.
    pub class: u8,
}

/// A new part of an upload. It replaces an earlier part with the same number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewPart {
    /// Bucket of its upload.
    pub bucket: BucketId,
    /// Key of its upload.
    pub key: ObjectKey,
    /// Its upload.
    pub upload: UploadId,
    /// Its number.
    pub number: PartNumber,
    /// Its bytes.
    pub size: u64,
    /// Its entity tag.
    pub etag: TagRow,
    /// Plain CRC64-NVME of its bytes.
    pub crc64: u64,
    /// Checksums that were sent with it or that its upload requires.
    pub checksums: Vec<ChecksumValue>,
    /// Where its bytes come from.
    pub bytes: PartBytes,
}

/// Where the bytes of a part come from.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum PartBytes {
    /// The full contents of these extents, in this order.
    New(Vec<NewExtent>),
    /// A range of an existing version.
    Copied {
        /// The version.
        source: SourceVersion,
        /// Offset of the first byte in the version.
        first: u64,
    },
}

/// The version that a copy is made from. If it no longer exists when the copy is applied, the copy
/// is refused.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SourceVersion {
    /// Its bucket, in the same group.
    pub bucket: BucketId,
    /// Its key.
    pub key: ObjectKey,
    /// Its position.
    pub version: VersionSeq,
}

/// An upload becomes a version of its key. Everything is computed from its parts as they were at
/// the position `changed`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Completion {
    /// Bucket of the upload.
    pub bucket: BucketId,
    /// Key of the upload.
    pub key: ObjectKey,
    /// The upload.
    pub upload: UploadId,
    /// Position of the last change of its parts that the proposer saw. If they were changed again,
    /// the command is refused.
    pub changed: u64,
    /// The parts of the version.
    pub layout: PartLayout,
    /// Whether the upload has parts that are not in the version. They are deleted.
    pub leaves_parts: bool,
    /// Entity tag of the version.
    pub etag: TagRow,
    /// Checksums of the version.
    pub checksums: Vec<ChecksumValue>,
    /// What they are computed over.
    pub checksum_kind: ChecksumKind,
    /// MD5 of the list of parts in the request, to recognize a repeated request.
    pub list: [u8; 16],
    /// How long the result is remembered for repeated requests, in milliseconds.
    pub remember_ms: u64,
    /// What must hold for the current version.
    pub condition: WriteCondition,
}

/// A copy of a version, with the same bytes, entity tag and parts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CopyVersion {
    /// Its bucket.
    pub bucket: BucketId,
    /// Its key.
    pub key: ObjectKey,
    /// What it is a copy of.
    pub source: SourceVersion,
    /// Headers to return with the object.
    pub headers: Vec<StoredHeader>,
    /// The user's own metadata.
    pub user_metadata: Vec<StoredHeader>,
    /// Its checksums.
    pub checksums: Vec<ChecksumValue>,
    /// What they are computed over.
    pub checksum_kind: ChecksumKind,
    /// What must hold for the current version of its key.
    pub condition: WriteCondition,
    /// Its storage class; 0 is the standard one.
    pub class: u8,
}

/// A change of one group's metadata.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Command {
    /// Data group: a bucket is created. It has no name yet.
    OpenBucket {
        /// The bucket.
        bucket: BucketId,
    },
    /// Data group: an empty bucket is sealed, and accepts no more changes.
    SealBucket {
        /// The bucket.
        bucket: BucketId,
    },
    /// Data group: the rows of a sealed bucket are removed.
    DropBucket {
        /// The bucket.
        bucket: BucketId,
    },
    /// Group 0: a name is given to an open bucket, if it is free.
    TakeName {
        /// The name.
        name: BucketName,
        /// The bucket.
        bucket: BucketId,
        /// Its owner.
        owner: AccountId,
        /// Its data group.
        group: GroupId,
        /// The location that the client requested, as it was sent.
        location: Option<String>,
    },
    /// Group 0: the name of this bucket is free again.
    FreeName {
        /// The name.
        name: BucketName,
        /// The bucket.
        bucket: BucketId,
    },
    /// Data group: the versioning of a bucket is set.
    SetVersioning {
        /// The bucket.
        bucket: BucketId,
        /// The new setting.
        versioning: Versioning,
    },
    /// Data group: a version is added.
    PutVersion(PutVersion),
    /// Data group: a version is deleted, or a delete marker hides the key.
    DeleteVersion {
        /// The bucket.
        bucket: BucketId,
        /// The key.
        key: ObjectKey,
        /// Which version; `None` is the current one.
        version: Option<VersionName>,
        /// Conditions on the version that is deleted.
        condition: WriteCondition,
    },
    /// Data group: the shards of these extents were deleted.
    Collected {
        /// Rows of `gc`: the index of the command that made each, and the extent.
        rows: Vec<(u64, ExtentId)>,
    },
    /// Group 0: a document is written, or removed if `bytes` is absent. Only older builds wrote this
    /// command: now [`Self::WriteBatch`] is written instead.
    PutDocument {
        /// Its kind.
        kind: String,
        /// Its name within the kind.
        name: String,
        /// The revision that it must have, 0 if it must not exist; `None` accepts any.
        expected_revision: Option<u64>,
        /// Whether the bytes are sealed by the store key.
        sealed: bool,
        /// Its contents.
        bytes: Option<Vec<u8>>,
    },
    /// Data group: an upload begins; its id is the position of the command.
    BeginUpload(NewUpload),
    /// Data group: a part of an upload is added or replaced.
    PutPart(NewPart),
    /// Data group: an upload becomes a version.
    CompleteUpload(Completion),
    /// Data group: an upload is aborted; its parts are deleted in the background.
    AbortUpload {
        /// Its bucket.
        bucket: BucketId,
        /// Its key.
        key: ObjectKey,
        /// The upload.
        upload: UploadId,
    },
    /// Data group: a version is copied.
    CopyVersion(CopyVersion),
    /// Data group: completions that are due are forgotten, the oldest first.
    ForgetCompletions {
        /// At most this many.
        limit: u32,
    },
    /// Data group: everything below a prefix is deleted; its rows are removed in the background.
    /// Only older builds wrote this command: now [`Self::DropUpTo`] is written instead.
    DropPrefix {
        /// The bucket.
        bucket: BucketId,
        /// What the keys begin with; empty for all.
        prefix: String,
    },
    /// Data group: some rows of what was deleted are removed, the oldest deletion first.
    Sweep {
        /// About how many rows it may change.
        limit: u32,
    },
    /// Retired, and changes nothing. It opened a reader of a group's feed, which only tests did
    /// (decision 55). This and the next two keep their places, so that every log still decodes.
    OpenFeed {
        /// The name of the reader.
        name: String,
        /// The most events to keep.
        keep: u64,
    },
    /// Retired, and changes nothing.
    AdvanceFeed {
        /// The name of the reader.
        name: String,
        /// Its position.
        to: u64,
        /// The most events to delete at once.
        limit: u32,
    },
    /// Retired, and changes nothing.
    CloseFeed {
        /// The name of the reader.
        name: String,
    },
    /// Data group: everything below a prefix that is not newer than a position is deleted; its rows
    /// are removed in the background.
    DropUpTo(DropUpTo),
    /// All of these writes, or none if one is refused. They take effect in their order.
    WriteBatch(Vec<Write>),
    /// Any group: the oldest entries of a trail of the audit are removed.
    TrimAudit {
        /// The trail.
        trail: Trail,
        /// The number of the first entry that stays.
        before: u64,
    },
    /// Data group: a version comes back from a backup.
    RestoreVersion(Box<RestoreVersion>),
    /// Any group: extents lie on other drives from now on. Without any, it changes nothing.
    MoveExtents(Vec<MovedExtent>),
    /// Data group: as [`Self::DropUpTo`], unless the same request was seen before.
    DropOnce(DropOnce),
    /// Data group: a write with attributes or encrypted bytes; see [`Self::with_extras`].
    Extended(Box<ExtendedWrite>),
    /// Data group: a setting of a bucket is changed.
    SetBucket {
        /// The bucket.
        bucket: BucketId,
        /// The new setting.
        setting: BucketSetting,
    },
    /// Data group: an attribute of a version is changed.
    SetAttribute(Box<SetAttribute>),
    /// Data group: a version is deleted, even if it has a retention in governance mode.
    DeleteGoverned {
        /// The bucket.
        bucket: BucketId,
        /// The key.
        key: ObjectKey,
        /// Which version.
        version: VersionName,
        /// Conditions on that version.
        condition: WriteCondition,
    },
    /// Data group: lifecycle rules are changed or carried out.
    Lifecycle(LifecycleCommand),
    /// Any group: changes nothing. It stands for an empty entry of the consensus log.
    Noop,
    /// Group 0: the store becomes the first member of a cluster.
    FoundCluster(Box<Topology>),
    /// Group 0: the topology is changed.
    ChangeTopology(TopologyChange),
    /// Data group: a node has shards of these extents of closed epochs. Those without a row are
    /// collected.
    Orphans(Vec<ExtentId>),
    /// Data group: an attribute of an imported version follows its source.
    ImportAttribute(Box<SetAttribute>),
    /// Data group: the feed of a bucket is changed.
    BucketFeed(BucketId, Box<FeedCommand>),
    /// Data group: the bytes of small extents are in a pack from now on.
    Pack(Box<NewPack>),
    /// Data group: a step in the work of the tier of a storage class.
    Tier(u8, Box<TierCommand>),
    /// Any group: a rehearsal begins, or is discarded. Since format 6.
    Rehearsal(RehearsalCommand),
    /// Any group: another command, and the entry that is stored if that takes effect. It is encoded
    /// by a version of its own, so that it cannot be nested. New variants go before this one.
    #[serde(skip)]
    Audited(AuditEntry, Box<Command>),
    /// Any group: another command, as an entry of the consensus log. It has its own version, too.
    #[serde(skip)]
    Ordered(Order, Box<Command>),
    /// Data group: another command, and whom its events name. It has its own version, too.
    #[serde(skip)]
    Requested(Box<Requester>, Box<Command>),
    /// Any group: another command, which takes effect only during a rehearsal, and is undone with it.
    /// It has its own version, too. Since format 6.
    #[serde(skip)]
    Rehearsed(Box<Command>),
}

/// A command that does not decode.
#[derive(Debug, thiserror::Error)]
pub enum CommandError {
    /// Written by a newer build.
    #[error("the command has version {0}, which this build does not know")]
    NewerVersion(u8),
    /// The bytes are not a command.
    #[error("the command does not decode")]
    Malformed,
}

/// The version that is written.
const VERSION: u8 = 2;
/// The version of a command that carries an entry of the audit.
const AUDITED: u8 = 3;

/// Numbers of the variants that version 1 wrote without their last field: `TakeName`, `PutVersion`,
/// `BeginUpload`, `CopyVersion`.
const SHORT_IN_VERSION_1: [u8; 4] = [3, 6, 10, 14];

impl Command {
    /// Its bytes.
    pub fn encode(&self) -> Vec<u8> {
        // Enough for most commands; growing from one byte would reallocate several times.
        let buffer = |version| {
            let mut bytes = Vec::with_capacity(256);
            bytes.push(version);
            bytes
        };
        let bytes = match self {
            Self::Audited(entry, command) => {
                crate::encoding::append(&(entry, command), buffer(AUDITED))
            }
            Self::Ordered(order, command) => return order.wrap(&command.encode()),
            Self::Requested(requester, command) => return requested::encode(requester, command),
            Self::Rehearsed(command) => return rehearsal::encode(command),
            plain => crate::encoding::append(plain, buffer(VERSION)),
        };
        bytes.expect("commands hold only what postcard encodes, and at most one entry")
    }

    /// From its bytes; every byte must be used.
    pub fn decode(bytes: &[u8]) -> Result<Self, CommandError> {
        let (&version, rest) = bytes.split_first().ok_or(CommandError::Malformed)?;
        let whole = |bytes: &[u8]| match postcard::take_from_bytes(bytes) {
            Ok((command, [])) => Ok(command),
            _ => Err(CommandError::Malformed),
        };
        match version {
            VERSION => whole(rest),
            ordered::ORDERED => ordered::decode(rest),
            requested::REQUESTED | requested::BY_FORM => requested::decode(version, rest),
            rehearsal::REHEARSED => rehearsal::decode(rest),
            AUDITED => {
                let taken = postcard::take_from_bytes(rest);
                let (entry, command) = taken.map_err(|_| CommandError::Malformed)?;
                Ok(Self::Audited(entry, Box::new(whole(command)?)))
            }
            // The missing last field is 0 or `None`. Both are encoded as a zero byte.
            1 if rest.first().is_some_and(|variant| SHORT_IN_VERSION_1.contains(variant)) => {
                whole(&[rest, &[0]].concat())
            }
            1 => whole(rest),
            newer => Err(CommandError::NewerVersion(newer)),
        }
    }

    /// The bucket to which the command adds a version or an upload, or whose settings it changes.
    /// `None` for commands on an existing upload: without its bucket there is no upload either.
    pub fn writes_to(&self) -> Option<BucketId> {
        match self {
            Self::SetVersioning { bucket, .. } | Self::SetBucket { bucket, .. } => Some(*bucket),
            Self::Extended(extended) => extended.write.command().writes_to(),
            Self::PutVersion(put) => Some(put.bucket),
            Self::BeginUpload(upload) => Some(upload.bucket),
            Self::CopyVersion(copy) => Some(copy.bucket),
            Self::RestoreVersion(restore) => Some(restore.version.place().0),
            Self::WriteBatch(writes) => writes.iter().find_map(Write::adds_to),
            Self::Audited(_, command)
            | Self::Ordered(_, command)
            | Self::Requested(_, command)
            | Self::Rehearsed(command) => command.writes_to(),
            _ => None,
        }
    }

    /// Whether it is proposed only for a bucket with object lock.
    pub(crate) fn implies_lock(&self) -> bool {
        match self {
            Self::Extended(extended) => {
                extended.extras.attributes.as_ref().is_some_and(|it| it.has_lock())
            }
            Self::Audited(_, command)
            | Self::Ordered(_, command)
            | Self::Requested(_, command)
            | Self::Rehearsed(command) => command.implies_lock(),
            _ => false,
        }
    }

    /// Visits the extents to which the command gives their first row.
    pub(crate) fn each_new_extent(&mut self, visit: &mut dyn FnMut(&mut NewExtent)) {
        match self {
            Self::PutVersion(PutVersion { extents, .. })
            | Self::PutPart(NewPart { bytes: PartBytes::New(extents), .. }) => {
                extents.iter_mut().for_each(visit);
            }
            Self::RestoreVersion(restore) => {
                if let Restored::Whole(put) = &mut restore.version {
                    put.extents.iter_mut().for_each(visit);
                }
            }
            Self::Pack(pack) => visit(&mut pack.extent),
            Self::Tier(_, command) => command.each_new_extent(visit),
            Self::WriteBatch(writes) => {
                writes.iter_mut().flat_map(Write::new_extents_mut).for_each(visit);
            }
            Self::Extended(extended) => extended.write.new_extents_mut().iter_mut().for_each(visit),
            Self::Audited(_, command)
            | Self::Ordered(_, command)
            | Self::Requested(_, command)
            | Self::Rehearsed(command) => {
                command.each_new_extent(visit);
            }
            _ => {}
        }
    }

    /// How many indices of the log it needs before its own.
    pub(crate) fn placeholders(&self) -> usize {
        match self {
            Self::WriteBatch(writes) => Write::positions(writes).saturating_sub(1),
            Self::Lifecycle(command) => command.placeholders(),
            Self::Extended(extended) => match &extended.write {
                ObjectWrite::Replica(_, replica) | ObjectWrite::ExactReplica(_, replica) => {
                    replica.slots.into()
                }
                _ => 0,
            },
            Self::Audited(_, command)
            | Self::Ordered(_, command)
            | Self::Requested(_, command)
            | Self::Rehearsed(command) => command.placeholders(),
            _ => 0,
        }
    }

    /// Whether the command may use the reserve of a full drive: it removes, or decides what can be.
    pub fn frees_space(&self) -> bool {
        match self {
            Self::SealBucket { .. }
            | Self::DropBucket { .. }
            | Self::FreeName { .. }
            | Self::DeleteVersion { .. }
            | Self::DeleteGoverned { .. }
            | Self::Collected { .. }
            | Self::MoveExtents(_)
            | Self::Pack(_)
            | Self::Rehearsal(_)
            | Self::Noop
            | Self::FoundCluster(_)
            | Self::ChangeTopology(_)
            | Self::Orphans(_)
            | Self::AbortUpload { .. }
            | Self::ForgetCompletions { .. }
            | Self::DropPrefix { .. }
            | Self::DropUpTo(_)
            | Self::DropOnce(_)
            | Self::Sweep { .. }
            | Self::AdvanceFeed { .. }
            | Self::TrimAudit { .. }
            | Self::CloseFeed { .. } => true,
            // A lock must be lifted before space can be freed, and extended before it lapses.
            // Tags can grant access, or make a rule delete the version.
            Self::SetAttribute(set) | Self::ImportAttribute(set) => match &set.change {
                AttributeChange::Tags(tags) => tags.is_empty(),
                change => change.is_of_lock(),
            },
            Self::Lifecycle(command) => command.frees_space(),
            Self::BucketFeed(_, command) => command.frees_space(),
            Self::Tier(_, command) => command.frees_space(),
            Self::Audited(_, command)
            | Self::Ordered(_, command)
            | Self::Requested(_, command)
            | Self::Rehearsed(command) => command.frees_space(),
            Self::PutDocument { bytes, .. } => bytes.is_none(),
            // An empty batch only carries an entry of the audit.
            Self::WriteBatch(writes) => !writes.is_empty() && writes.iter().all(Write::frees_space),
            Self::OpenBucket { .. }
            | Self::TakeName { .. }
            | Self::SetVersioning { .. }
            | Self::PutVersion(_)
            | Self::BeginUpload(_)
            | Self::PutPart(_)
            | Self::CompleteUpload(_)
            | Self::CopyVersion(_)
            | Self::RestoreVersion(_)
            | Self::Extended(_)
            | Self::SetBucket { .. }
            | Self::OpenFeed { .. } => false,
        }
    }
}

#[cfg(test)]
mod tests;
