//! Requests to a bucket, replies to them, and what the replies must be.

use std::sync::Arc;

use coffer_storage_engine::bucket::{BucketMoment, BucketStats, Versioning};
use coffer_storage_engine::object::get::ByteRange;
use coffer_storage_engine::object::{ETag, VersionId};
use coffer_types::{BucketId, Timestamp, UploadId, VersionSeq};

use super::Bucket;
use super::listing::{ListAction, ListReply};
use super::reach::{Reach, Uploads, Versions};
use crate::model::content::{Content, ReadBytes};
use crate::model::machine::OpId;

/// A condition of a write, on the current version.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum ObjectCondition {
    /// None.
    Always,
    /// There must be no current version.
    IfAbsent,
    /// The current version must have the tag of this content.
    IfMatch(Content),
    /// The current version must not have the tag of this content.
    IfNoneMatch(Content),
}

/// A request to a bucket.
#[derive(Clone, Debug)]
pub(crate) enum BucketAction {
    Create,
    Delete,
    SetVersioning(Versioning),
    Lookup,
    Stats,
    Put {
        key: Arc<str>,
        content: Content,
        condition: ObjectCondition,
    },
    /// A put whose body breaks off or is not what it claims.
    PutBroken {
        key: Arc<str>,
    },
    Remove {
        key: Arc<str>,
        version: Option<VersionId>,
        condition: ObjectCondition,
    },
    Get {
        key: Arc<str>,
        version: Option<VersionId>,
        range: Option<ByteRange>,
        head: bool,
    },
    List(ListAction),
    /// Reads everything while no other operation runs.
    Observe,
    /// What a copy reads: a version with this tag, and the range of its bytes.
    Source {
        key: Arc<str>,
        version: Option<VersionId>,
        tag: ETag,
        range: Option<ByteRange>,
    },
    /// The headers are derived from the number.
    Begin {
        key: Arc<str>,
        number: u64,
    },
    PutPart {
        key: Arc<str>,
        upload: UploadId,
        number: u16,
        content: Content,
    },
    /// A part whose body breaks off or is not what it claims.
    PartBroken {
        key: Arc<str>,
        upload: UploadId,
    },
    Complete(Completing),
    Abort {
        key: Arc<str>,
        upload: UploadId,
    },
    ListParts {
        key: Arc<str>,
        upload: UploadId,
        after: u16,
        limit: usize,
    },
    ListUploads {
        prefix: String,
        after: Option<String>,
        limit: usize,
    },
    /// Reads the bucket's current moment, which separates earlier writes from later ones.
    Moment,
    /// Deletes everything below a prefix that existed at a moment. The id is that of the operation
    /// that read the moment.
    Drop {
        prefix: Arc<str>,
        until: (OpId, BucketMoment),
    },
}

/// A request to complete an upload.
#[derive(Clone, Debug)]
pub(crate) struct Completing {
    pub(crate) key: Arc<str>,
    pub(crate) upload: UploadId,
    /// Part numbers in ascending order, with their tags.
    pub(crate) list: Vec<(u16, ETag)>,
    pub(crate) condition: ObjectCondition,
    /// The minimum size of every part but the last.
    pub(crate) part_min: u64,
    /// Whether a completion may have been forgotten by now.
    pub(crate) may_forget: bool,
}

/// A reply.
#[derive(Clone, Debug)]
pub(crate) enum BucketReply {
    NoBucket,
    Created(BucketId),
    Exists,
    NotEmpty,
    Done,
    Found {
        id: BucketId,
        versioning: Versioning,
    },
    Counted(BucketStats),
    PreconditionFailed,
    NothingToMatch,
    BodyRefused,
    Written {
        version: Option<VersionId>,
        etag: String,
        size: u64,
        modified: Timestamp,
    },
    Removed {
        version: Option<VersionId>,
        marker: bool,
    },
    NoKey {
        marker: Option<VersionId>,
    },
    NoVersion,
    IsMarker {
        version: VersionId,
    },
    RangeOutside {
        size: u64,
    },
    /// A version and its bytes; without bytes if the request had `head` set.
    Read {
        seen: Box<SeenVersion>,
        range: Option<(u64, u64)>,
        bytes: Option<ReadBytes>,
    },
    Listed(ListReply),
    Observed(Box<Observed>),
    /// The source of a copy, if its bucket shows versions.
    Source {
        version: Option<VersionId>,
    },
    Begun(UploadId),
    PartPut {
        etag: String,
        size: u64,
        modified: Timestamp,
    },
    NoUpload,
    PartRefused(PartRefusal),
    Completed {
        version: Option<VersionId>,
        etag: String,
        size: u64,
        parts: u16,
    },
    PartsListed {
        parts: Vec<SeenPart>,
        truncated: bool,
    },
    Moment(BucketMoment),
    NoSuchMoment,
    UploadsListed {
        uploads: Vec<(String, UploadId)>,
        next: Option<(String, Option<UploadId>)>,
    },
}

/// Why a list of parts is refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PartRefusal {
    /// This part does not exist, or has another tag.
    Invalid(u16),
    /// This part is too small.
    TooSmall(u16),
}

/// A part as a reply shows it.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct SeenPart {
    pub(crate) number: u16,
    pub(crate) size: u64,
    pub(crate) etag: String,
    pub(crate) modified: Timestamp,
}

/// An open upload with all its parts.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct SeenUpload {
    pub(crate) key: String,
    pub(crate) upload: UploadId,
    pub(crate) parts: Vec<SeenPart>,
}

/// A version as a reply shows it.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct SeenVersion {
    pub(crate) key: String,
    /// Not shown in listings of current objects.
    pub(crate) version: Option<VersionId>,
    pub(crate) latest: bool,
    pub(crate) marker: bool,
    pub(crate) size: u64,
    pub(crate) etag: String,
    pub(crate) class: u8,
    pub(crate) modified: Timestamp,
    /// Headers and metadata in one text; none in listings.
    pub(crate) headers: Option<String>,
    /// Numbers and sizes of its parts; not shown in listings of current objects.
    pub(crate) parts: Option<Vec<(u16, u64)>>,
}

/// Everything about a bucket, read while no other operation ran.
#[derive(Clone, Debug, Default)]
pub(crate) struct Observed {
    pub(crate) bucket: Option<(BucketId, Versioning)>,
    pub(crate) versions: Vec<SeenVersion>,
    pub(crate) uploads: Vec<SeenUpload>,
    /// Whether everything that was dropped has been swept, so that the counters must be exact.
    pub(crate) swept: bool,
    pub(crate) stats: Option<BucketStats>,
}

/// What an operation must answer, as far as the machine knows.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum BucketOutcome {
    NoBucket,
    Exists,
    NotEmpty,
    NoSuchMoment,
    Created,
    Done,
    PreconditionFailed,
    NothingToMatch,
    BodyRefused,
    /// The version that the operation itself made.
    Written {
        versioning: Versioning,
    },
    /// The operation made a delete marker, or removed the object if the bucket was never versioned.
    Hidden {
        versioning: Versioning,
    },
    /// The version that the request named is gone. `marker` tells whether it was a delete marker.
    RemovedVersion {
        version: VersionId,
        marker: bool,
    },
    /// The state that a read saw.
    Seen(Option<Bucket>),
    Begun,
    PartPut,
    NoUpload,
    PartRefused(PartRefusal),
    /// The version that this completion made, or an earlier one of the same upload.
    Completed(Completed),
}

/// What is remembered of a completion.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Completed {
    pub(crate) by: OpId,
    pub(crate) versioning: Versioning,
    pub(crate) etag: ETag,
    pub(crate) size: u64,
    pub(crate) parts: usize,
    /// The number of its version, if it has one and a reply has shown it.
    pub(super) seq: Option<VersionSeq>,
}

impl BucketAction {
    /// Whether it changes nothing.
    pub(super) fn only_reads(&self) -> bool {
        match self {
            Self::Create
            | Self::Delete
            | Self::SetVersioning(_)
            | Self::Put { .. }
            | Self::Remove { .. }
            | Self::Begin { .. }
            | Self::PutPart { .. }
            | Self::Complete(_)
            | Self::Abort { .. }
            | Self::Drop { .. } => false,
            Self::Lookup
            | Self::Stats
            | Self::PutBroken { .. }
            | Self::Get { .. }
            | Self::List(_)
            | Self::Observe
            | Self::Moment
            | Self::Source { .. }
            | Self::PartBroken { .. }
            | Self::ListParts { .. }
            | Self::ListUploads { .. } => true,
        }
    }

    /// The key of an action on the versions of one key.
    pub(super) fn key(&self) -> Option<&Arc<str>> {
        match self {
            Self::Put { key, .. }
            | Self::PutBroken { key }
            | Self::Remove { key, .. }
            | Self::Get { key, .. }
            | Self::Source { key, .. }
            | Self::Complete(Completing { key, .. }) => Some(key),
            _ => None,
        }
    }

    /// What it sees or changes.
    pub(super) fn reach(&self) -> Reach<'_> {
        let versions = self.key().map_or(Versions::None, |key| Versions::Of(key));
        let uploads = Uploads::None;
        match self {
            Self::Create | Self::Delete | Self::Observe | Self::Moment => {
                Reach { versions: Versions::Below(""), uploads: Uploads::Below("") }
            }
            Self::SetVersioning(_) | Self::Lookup | Self::Stats | Self::List(_) => {
                Reach { versions: Versions::Below(""), uploads }
            }
            Self::Drop { prefix, .. } => {
                Reach { versions: Versions::Below(prefix), uploads: Uploads::Below(prefix) }
            }
            Self::ListUploads { prefix, .. } => Reach { versions, uploads: Uploads::Below(prefix) },
            Self::Begin { key, .. } => Reach { versions, uploads: Uploads::New(key) },
            Self::PutPart { key, upload, number, .. } => {
                Reach { versions, uploads: Uploads::Part(key, *upload, *number) }
            }
            Self::Complete(Completing { key, upload, .. })
            | Self::PartBroken { key, upload }
            | Self::Abort { key, upload }
            | Self::ListParts { key, upload, .. } => {
                Reach { versions, uploads: Uploads::All(key, *upload) }
            }
            Self::Put { .. }
            | Self::PutBroken { .. }
            | Self::Remove { .. }
            | Self::Get { .. }
            | Self::Source { .. } => Reach { versions, uploads },
        }
    }
}
