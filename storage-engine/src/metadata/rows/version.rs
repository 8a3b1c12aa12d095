//! Versions of objects.

use coffer_types::{ChecksumValue, Timestamp, VersionSeq};
use serde::{Deserialize, Serialize};

use super::{ExtentRun, Row, followed_by, whole};
use crate::index::TableId;
use crate::metadata::tables;
use crate::model::{
    ChecksumKind, ChecksumSet, Compressed, FrameIndex, PartLayout, StoredHeader, TagRow,
    VersionIdentity, VersionName,
};

/// `objects`: the current version, as a listing shows it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ObjectRow {
    pub(crate) version: VersionSeq,
    pub(crate) size: u64,
    pub(crate) modified: Timestamp,
    pub(crate) etag: TagRow,
    /// Storage class; 0 is the standard one.
    pub(crate) class: u8,
    /// Whether it is the null version.
    pub(crate) null: bool,
    /// Which checksums it has. Unknown in version 1.
    pub(crate) checksums: ChecksumSet,
}

impl Row for ObjectRow {
    const TABLE: TableId = tables::OBJECTS;
    const VERSION: u8 = 2;

    fn decode_older(version: u8, bytes: &[u8]) -> Option<Self> {
        (version == 1).then(|| followed_by(bytes, ChecksumSet::UNTOLD.0))?
    }
}

/// How stored bytes differ from what the client sent.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Transform {
    #[default]
    None,
    /// Encrypted as the row's envelope describes.
    Encrypted,
    /// Compressed, and then encrypted if the row has an envelope.
    Compressed(Compressed),
}

impl Transform {
    /// How the bytes are compressed, if they are.
    pub(crate) fn compressed(&self) -> Option<&Compressed> {
        match self {
            Self::Compressed(compressed) => Some(compressed),
            Self::None | Self::Encrypted => None,
        }
    }

    /// The index of a compressed body.
    pub(crate) fn frames(&self) -> Option<&FrameIndex> {
        match self.compressed()? {
            Compressed::Body(index) => Some(index),
            Compressed::Parts => None,
        }
    }
}

/// `versions`: everything about a version.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct VersionRow {
    pub(crate) delete_marker: bool,
    pub(crate) null: bool,
    pub(crate) class: u8,
    pub(crate) transform: Transform,
    pub(crate) size: u64,
    pub(crate) stored_size: u64,
    pub(crate) modified: Timestamp,
    pub(crate) etag: TagRow,
    /// Its id, if that is neither null nor derived from its position. An [`AliasRow`] leads here.
    pub(crate) foreign_version: Option<VersionName>,
    pub(crate) headers: Vec<StoredHeader>,
    pub(crate) user_metadata: Vec<StoredHeader>,
    pub(crate) checksums: Vec<ChecksumValue>,
    /// What the checksums are computed over.
    pub(crate) checksum_kind: ChecksumKind,
    /// The parts that hold its bytes, if it has parts; then `extents` is empty.
    pub(crate) parts: Option<PartsRef>,
    pub(crate) extents: Vec<ExtentRun>,
    /// The data key, sealed; only with encryption.
    pub(crate) key_envelope: Option<Vec<u8>>,
    /// Set if it was imported: the revision of its attributes as the import left them, or 0 if it
    /// left none. [`Self::REPLICA`] if replication wrote it.
    pub(crate) imported: Option<u64>,
}

/// Parts that a version is made of: rows of `parts`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct PartsRef {
    /// The position they are kept under: that of the upload, or of the copy that created them.
    pub(crate) holder: u64,
    /// Their numbers and sizes.
    pub(crate) layout: PartLayout,
}

/// Version 1 of [`VersionRow`]; nothing ever wrote parts into it.
#[derive(Deserialize)]
struct VersionRowV1 {
    delete_marker: bool,
    null: bool,
    class: u8,
    transform: Transform,
    size: u64,
    stored_size: u64,
    modified: Timestamp,
    etag: TagRow,
    foreign_version: Option<VersionName>,
    headers: Vec<StoredHeader>,
    user_metadata: Vec<StoredHeader>,
    checksums: Vec<ChecksumValue>,
    /// How many parts follow: none.
    parts: u8,
    extents: Vec<ExtentRun>,
    key_envelope: Option<Vec<u8>>,
    imported: Option<u64>,
}

impl Row for VersionRow {
    const TABLE: TableId = tables::VERSIONS;
    const VERSION: u8 = 2;

    fn decode_older(version: u8, bytes: &[u8]) -> Option<Self> {
        let old: VersionRowV1 = (version == 1).then(|| whole(bytes))??;
        (old.parts == 0).then_some(Self {
            delete_marker: old.delete_marker,
            null: old.null,
            class: old.class,
            transform: old.transform,
            size: old.size,
            stored_size: old.stored_size,
            modified: old.modified,
            etag: old.etag,
            foreign_version: old.foreign_version,
            headers: old.headers,
            user_metadata: old.user_metadata,
            checksums: old.checksums,
            checksum_kind: ChecksumKind::FullObject,
            parts: None,
            extents: old.extents,
            key_envelope: old.key_envelope,
            imported: old.imported,
        })
    }
}

impl VersionRow {
    pub(crate) const REPLICA: Option<u64> = Some(u64::MAX);

    pub(crate) fn is_replica(&self) -> bool {
        self.imported == Self::REPLICA
    }

    /// Whether a row that was found under one of this version's ids is that version.
    pub(crate) fn is(&self, version: &VersionIdentity) -> bool {
        self.modified == version.modified && self.etag.to_etag() == version.etag
    }

    pub(crate) fn identity(&self, position: VersionSeq) -> VersionIdentity {
        VersionIdentity {
            id: self.name(position).into(),
            modified: self.modified,
            etag: self.etag.to_etag(),
        }
    }

    /// The id by which clients name it, given its position.
    pub(crate) fn name(&self, position: VersionSeq) -> VersionName {
        if self.null {
            VersionName::Null
        } else {
            self.foreign_version.unwrap_or(VersionName::Seq(position))
        }
    }

    /// The row of `objects` that shows this version.
    pub(crate) fn summary(&self, version: VersionSeq) -> ObjectRow {
        ObjectRow {
            version,
            size: self.size,
            modified: self.modified,
            etag: self.etag.clone(),
            class: self.class,
            null: self.null,
            checksums: self.checksum_set(),
        }
    }

    /// How many bytes compression saves.
    pub(crate) fn saved_bytes(&self) -> u64 {
        self.size.saturating_sub(self.stored_size)
    }

    /// Which checksums it has.
    pub(crate) fn checksum_set(&self) -> ChecksumSet {
        ChecksumSet::of(&self.checksums, self.checksum_kind)
    }

    /// A version of no bytes.
    pub(crate) fn empty(modified: Timestamp) -> Self {
        Self {
            delete_marker: false,
            null: false,
            class: 0,
            transform: Transform::None,
            size: 0,
            stored_size: 0,
            modified,
            etag: TagRow::Text(String::new()),
            foreign_version: None,
            headers: Vec::new(),
            user_metadata: Vec::new(),
            checksums: Vec::new(),
            checksum_kind: ChecksumKind::FullObject,
            parts: None,
            extents: Vec::new(),
            key_envelope: None,
            imported: None,
        }
    }

    /// A delete marker.
    pub(crate) fn marker(null: bool, modified: Timestamp) -> Self {
        Self { delete_marker: true, null, ..Self::empty(modified) }
    }
}

/// `nulls`: which version of a key is the null version.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct NullRow {
    pub(crate) version: VersionSeq,
}

impl Row for NullRow {
    const TABLE: TableId = tables::NULLS;
}

/// `manifests`: the position of a version that has a [`VersionRow::foreign_version`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct AliasRow {
    pub(crate) version: VersionSeq,
}

impl Row for AliasRow {
    const TABLE: TableId = tables::ALIASES;
}
