//! Versions of objects: their ids, their metadata, and conditions on them.

use std::fmt;

use coffer_types::{ChecksumAlgorithm, ChecksumValue, ObjectKey, Timestamp, VersionSeq};
use serde::{Deserialize, Serialize};

use super::attributes::Attributes;
use super::encryption::EncryptionInfo;
use super::foreign_id::ForeignId;
use super::options::Expiration;
use super::parts::PartLayout;
use super::tier::RestoreStatus;

/// The entity tag of a version: text that changes when the bytes do. For an object put in one
/// piece it is the MD5 of its bytes as 32 lower-case hexadecimal digits.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ETag(Box<str>);

impl ETag {
    /// From its text, without quotes.
    pub fn new(text: impl Into<Box<str>>) -> Self {
        Self(text.into())
    }

    /// Its text, without quotes.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for ETag {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl fmt::Debug for ETag {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "etag:{}", self.0)
    }
}

/// Names one version of a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum VersionId {
    /// The null version, which a write creates if versioning is not enabled.
    Null,
    /// A version written while versioning was enabled, by its position in the store that first
    /// had it. [`VersionInfo::position`] is its position here.
    Seq(VersionSeq),
    /// A version that was imported from another kind of store.
    Foreign(ForeignId),
}

impl fmt::Display for VersionId {
    /// `null`, or text that clients treat as opaque.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Null => f.write_str("null"),
            Self::Seq(seq) => seq.fmt(f),
            Self::Foreign(id) => id.fmt(f),
        }
    }
}

/// A version id that no version can have.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0:?} is not a version id")]
pub struct InvalidVersionId(String);

impl std::str::FromStr for VersionId {
    type Err = InvalidVersionId;

    fn from_str(text: &str) -> Result<Self, InvalidVersionId> {
        match text {
            "null" => Ok(Self::Null),
            text => text.parse().map(Self::Seq).or_else(|_| {
                let foreign = ForeignId::parse(text).map(Self::Foreign);
                foreign.ok_or_else(|| InvalidVersionId(text.to_owned()))
            }),
        }
    }
}

/// A header that is stored and returned unchanged, under its lower-case name.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredHeader {
    /// Lower-case name.
    pub name: String,
    /// Value as the client sent it.
    pub value: String,
}

/// Everything about a version but its bytes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VersionInfo {
    /// Its key.
    pub key: ObjectKey,
    /// Its id.
    pub version: VersionId,
    /// Whether a read without a version id finds it.
    pub is_latest: bool,
    /// Whether it is a delete marker; then the size is 0 and the tag empty.
    pub is_delete_marker: bool,
    /// When it was committed.
    pub modified: Timestamp,
    /// Logical size in bytes.
    pub size: u64,
    /// Its entity tag.
    pub etag: ETag,
    /// Its storage class, by the number that it was put with; 0 is the standard one.
    pub class: u8,
    /// Content-Type, Cache-Control and so on, as given.
    pub headers: Vec<StoredHeader>,
    /// The user's own metadata, names without the protocol's prefix.
    pub user_metadata: Vec<StoredHeader>,
    /// Checksums of the object: those that the client sent or requested, or else the CRC-64/NVME.
    pub checksums: Vec<ChecksumValue>,
    /// What the checksums are computed over.
    pub checksum_kind: ChecksumKind,
    /// The parts it was made of; empty for an object put in one piece.
    pub parts: PartLayout,
    /// Its position in the log, which tells two null versions of a key apart.
    pub position: VersionSeq,
    /// Its attributes. Boxed, because most versions have none.
    pub attributes: Option<Box<Attributes>>,
    /// How it is encrypted, if it is.
    pub encryption: Option<EncryptionInfo>,
    /// When a lifecycle rule will remove it, if one will.
    pub expiration: Option<Expiration>,
    /// Its part in replication. Listings only mark replicas.
    pub replication: Option<ReplicationStatus>,
    /// Set if it was asked back from its tier. Listings leave this out.
    pub restore: Option<RestoreStatus>,
}

/// A version's part in replication. Of several destinations, the greatest counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ReplicationStatus {
    /// Another store has sent it.
    Replica,
    /// It has arrived, with its current attributes.
    Completed,
    /// It waits to be sent.
    Pending,
    /// It waits, and the last attempt for its key failed.
    Failed,
}

/// What the checksum of an object is computed over.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum ChecksumKind {
    /// Its bytes.
    #[default]
    FullObject,
    /// The checksums of its parts, in order.
    Composite,
}

/// Which checksums a version has, without their values: in one byte, so that a listing need not
/// read the versions. Five bits select algorithms, and one marks composite checksums.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChecksumSet(pub(crate) u8);

impl ChecksumSet {
    /// Not recorded, as in rows of earlier builds: the version itself has to be read.
    pub(crate) const UNTOLD: Self = Self(0x80);
    const COMPOSITE: u8 = 0x40;
    /// The low five bits stand for the second row of [`Self::ALGORITHMS`].
    const SECOND_ROW: u8 = 0x20;
    /// The algorithms of the low five bits. No version has checksums from both rows: a client
    /// selects one algorithm, and the store itself uses only the first row.
    const ALGORITHMS: [[ChecksumAlgorithm; 5]; 2] = {
        use ChecksumAlgorithm as A;
        [
            [A::Crc32, A::Crc32c, A::Crc64Nvme, A::Sha1, A::Sha256],
            [A::Md5, A::Sha512, A::XxHash64, A::XxHash3, A::XxHash128],
        ]
    };

    /// The set for these values.
    pub fn of(values: &[ChecksumValue], kind: ChecksumKind) -> Self {
        let kind = if kind == ChecksumKind::Composite { Self::COMPOSITE } else { 0 };
        let [first, second] = Self::ALGORITHMS.map(|row| {
            let has = |algorithm| values.iter().any(|value| value.algorithm() == algorithm);
            row.into_iter().rev().fold(0, |bits, algorithm| bits << 1 | u8::from(has(algorithm)))
        });
        Self(kind | if second == 0 { first } else { Self::SECOND_ROW | second })
    }

    /// The algorithms.
    pub fn algorithms(self) -> impl Iterator<Item = ChecksumAlgorithm> {
        let row = Self::ALGORITHMS[usize::from(self.0 & Self::SECOND_ROW != 0)];
        let set = row.into_iter().enumerate().filter(move |(bit, _)| self.0 >> bit & 1 != 0);
        set.map(|(_, algorithm)| algorithm)
    }

    /// What they are computed over.
    pub fn kind(self) -> ChecksumKind {
        if self.0 & Self::COMPOSITE == 0 {
            ChecksumKind::FullObject
        } else {
            ChecksumKind::Composite
        }
    }
}

/// One condition on an entity tag.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TagCondition {
    /// Any existing version: `*`.
    Any,
    /// One of these tags.
    OneOf(Vec<ETag>),
}

/// What a write or delete requires of the current version. It is checked when the command is
/// applied, because only then the order of all commands is fixed.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[allow(clippy::struct_field_names)] // each is an "if", as in the protocols
pub struct WriteCondition {
    /// The current version must match.
    pub if_match: Option<TagCondition>,
    /// The current version must not match; `Any` means that there must be none.
    pub if_none_match: Option<TagCondition>,
    /// The current version must have been modified at this time, to the second.
    pub if_modified_at: Option<Timestamp>,
    /// The current version must have this size.
    pub if_size: Option<u64>,
}

/// What a read requires of the version that it finds, in the order of RFC 9110 section 13.2.2.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[allow(clippy::struct_field_names)] // each is an "if", as in the protocols
pub struct ReadCondition {
    /// Must match, or the read fails.
    pub if_match: Option<TagCondition>,
    /// Must not match, or the read returns "not modified".
    pub if_none_match: Option<TagCondition>,
    /// Must be newer, to the second, or the read returns "not modified".
    pub if_modified_since: Option<Timestamp>,
    /// Must not be newer, to the second, or the read fails.
    pub if_unmodified_since: Option<Timestamp>,
    /// Must hold for a range to count. If it does not, everything is returned.
    pub if_range: Option<RangeCondition>,
}

/// The version of which a client already has a part. Only of that one is a further range any use.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RangeCondition {
    /// It had this tag.
    Tag(ETag),
    /// It was modified at this time, to the second.
    Modified(Timestamp),
    /// It cannot be told which one.
    Unknown,
}

/// Names a version in a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum VersionName {
    /// The version without an id.
    Null,
    /// See [`VersionId::Seq`].
    Seq(VersionSeq),
    /// See [`VersionId::Foreign`].
    Foreign(ForeignId),
}

impl From<VersionId> for VersionName {
    fn from(id: VersionId) -> Self {
        match id {
            VersionId::Null => Self::Null,
            VersionId::Seq(seq) => Self::Seq(seq),
            VersionId::Foreign(id) => Self::Foreign(id),
        }
    }
}

impl From<VersionName> for VersionId {
    fn from(name: VersionName) -> Self {
        match name {
            VersionName::Null => Self::Null,
            VersionName::Seq(seq) => Self::Seq(seq),
            VersionName::Foreign(id) => Self::Foreign(id),
        }
    }
}

/// An entity tag as stored: the usual MD5 in 16 bytes, anything else as text.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TagRow {
    /// MD5 of the bytes.
    Md5([u8; 16]),
    /// Free text.
    Text(String),
}

impl TagRow {
    /// As clients see it.
    pub fn to_etag(&self) -> ETag {
        match self {
            Self::Md5(digest) => {
                ETag::new(hex_simd::encode_to_string(digest, hex_simd::AsciiCase::Lower))
            }
            Self::Text(text) => ETag::new(text.as_str()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_checksum_algorithm_has_its_stored_byte() {
        let stored = [0x01, 0x02, 0x04, 0x08, 0x10, 0x21, 0x22, 0x24, 0x28, 0x30];
        for (algorithm, byte) in ChecksumSet::ALGORITHMS.concat().into_iter().zip(stored) {
            let value = ChecksumValue::new(algorithm, &vec![0; algorithm.len()]).expect("fits");
            let set = ChecksumSet::of(&[value], ChecksumKind::Composite);
            assert_eq!(set.0, byte | 0x40, "{algorithm:?}");
            assert_eq!(set.algorithms().collect::<Vec<_>>(), [algorithm]);
        }
    }
}
