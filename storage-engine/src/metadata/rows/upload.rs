//! Uploads in parts: open ones, their parts, and completions that are remembered.

use coffer_types::{BucketId, ChecksumValue, ObjectKey, Timestamp, UploadId};
use serde::{Deserialize, Serialize};

use super::{AttributesRow, ExtentRun, Row, Transform, without_last};
use crate::index::TableId;
use crate::metadata::tables;
use crate::model::{ChecksumKind, StoredHeader, TagRow, UploadChecksum, VersionName};

/// `uploads`: an open upload.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct UploadRow {
    pub(crate) initiated: Timestamp,
    pub(crate) headers: Vec<StoredHeader>,
    pub(crate) user_metadata: Vec<StoredHeader>,
    pub(crate) checksum: Option<UploadChecksum>,
    /// Position of the last command that changed its parts; at first that of the upload itself.
    pub(crate) changed: u64,
    /// Bytes of its parts.
    pub(crate) bytes: u64,
    /// The storage class of the object; 0 is the standard one. Version 1 lacks it.
    pub(crate) class: u8,
    /// The attributes of the object. Version 2 ends before this field.
    pub(crate) attributes: Option<AttributesRow>,
    /// How its parts are encrypted; only with encryption.
    pub(crate) key_envelope: Option<Vec<u8>>,
}

impl Row for UploadRow {
    const TABLE: TableId = tables::UPLOADS;
    const VERSION: u8 = 3;

    fn decode_older(version: u8, bytes: &[u8]) -> Option<Self> {
        match version {
            1 => without_last(bytes, 3),
            2 => without_last(bytes, 2),
            _ => None,
        }
    }
}

/// `parts`: a part of an upload, or of a version made by one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct PartRow {
    pub(crate) size: u64,
    pub(crate) stored_size: u64,
    pub(crate) modified: Timestamp,
    pub(crate) etag: TagRow,
    /// Plain CRC64-NVME of its bytes.
    pub(crate) crc64: u64,
    /// Checksums that were sent with it or that its upload requires.
    pub(crate) checksums: Vec<ChecksumValue>,
    pub(crate) extents: Vec<ExtentRun>,
    pub(crate) transform: Transform,
    /// The data key, sealed; only with encryption.
    pub(crate) key_envelope: Option<Vec<u8>>,
    /// Always 0: the length of a frame follows from the envelope.
    pub(crate) frame_len: u32,
}

impl Row for PartRow {
    const TABLE: TableId = tables::PARTS;
}

/// `completions`: how a completed upload was answered.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct CompletionRow {
    pub(crate) key: ObjectKey,
    /// MD5 of the list of parts in the request, to recognize a repeated request.
    pub(crate) list: [u8; 16],
    pub(crate) version: VersionName,
    /// Whether the response includes the version id.
    pub(crate) versioned: bool,
    pub(crate) etag: TagRow,
    pub(crate) size: u64,
    pub(crate) checksums: Vec<ChecksumValue>,
    pub(crate) checksum_kind: ChecksumKind,
    pub(crate) parts: u16,
    /// The envelope of the version; only with encryption. Version 1 lacks it.
    pub(crate) key_envelope: Option<Vec<u8>>,
}

impl Row for CompletionRow {
    const TABLE: TableId = tables::COMPLETIONS;
    const VERSION: u8 = 2;

    fn decode_older(version: u8, bytes: &[u8]) -> Option<Self> {
        (version == 1).then(|| without_last(bytes, 1))?
    }
}

/// `completions_due`: when a completion is forgotten.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct CompletionDueRow {
    pub(crate) bucket: BucketId,
    pub(crate) upload: UploadId,
    /// Log time from which on it may be forgotten.
    pub(crate) due: Timestamp,
}

impl Row for CompletionDueRow {
    const TABLE: TableId = tables::COMPLETIONS_DUE;
}
