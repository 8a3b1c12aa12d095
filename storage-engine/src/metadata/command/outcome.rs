//! Outcomes of commands. They are returned to the proposer, and never stored.

use std::sync::Arc;

use coffer_types::{BucketId, Timestamp, UploadId};

use super::lifecycle::LifecycleOutcome;
use crate::model::topology::{Topology, TopologyError};
use crate::model::{Attributes, BucketStats, LockReason, TagRow, VersionName};

/// What applying a command did. Refusals are outcomes too: they are decided in log order and are
/// the same on every replay.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// Done, without further details.
    Done,
    /// The bucket has its name.
    Named {
        /// When it got the name, by the clock.
        created: Timestamp,
    },
    /// The name is taken.
    NameTaken,
    /// The bucket is not in the state that the command requires. Usually it does not exist.
    NoBucket,
    /// The bucket still has versions or delete markers.
    NotEmpty,
    /// A version was committed.
    Put {
        /// Its name.
        version: VersionName,
        /// Whether the bucket keeps or kept versions, so that clients get the id.
        versioned: bool,
        /// When it was committed, by the clock.
        modified: Timestamp,
        /// Its bytes.
        size: u64,
        /// Its entity tag.
        etag: TagRow,
    },
    /// A version was removed, or a delete marker was added, unless there was nothing to do.
    Deleted {
        /// The version that the command named, or the new delete marker; `None` if the command
        /// named no version and the bucket never kept any.
        version: Option<VersionName>,
        /// Whether that is a delete marker.
        delete_marker: bool,
        /// Whether anything changed.
        changed: bool,
    },
    /// A condition did not hold.
    PreconditionFailed(&'static str),
    /// A condition on an existing version found none.
    NothingToMatch,
    /// All writes of a batch were made.
    Batch {
        /// The revision of the documents that were written; 0 if it has only removed.
        revision: u64,
    },
    /// A write of a batch to an object was refused.
    WriteRefused {
        /// Its position in the batch.
        write: usize,
        /// What it would have been answered as a command of its own.
        why: Box<Outcome>,
    },
    /// A document has another revision.
    DocumentConflict {
        /// Its position in the batch.
        write: usize,
        /// The revision it has; 0 if it does not exist.
        actual: u64,
    },
    /// An upload began.
    UploadBegun {
        /// Its id.
        upload: UploadId,
    },
    /// A part was committed.
    PartPut {
        /// When, by the clock.
        modified: Timestamp,
    },
    /// There is no such upload.
    NoUpload,
    /// The parts of the upload have changed since the command was made.
    UploadChanged,
    /// The version to copy is not there any more.
    SourceGone,
    /// Too many prefixes of the bucket are still being swept.
    TooManyDrops,
    /// The group has a receipt for this request.
    Repeated,
    /// The group cannot store another receipt until older ones expire.
    TooManyReceipts,
    /// Rows were swept.
    Swept {
        /// Whether there is nothing more to sweep.
        idle: bool,
        /// If the command worked on a dropped prefix: its bucket, the prefix, and everything that
        /// was removed so far.
        prefix: Option<(BucketId, String, BucketStats)>,
    },
    /// There is no such reader.
    NoFeed,
    /// An attribute was changed; these are all attributes of the version now.
    AttributesSet(Box<Attributes>),
    /// The version no longer exists, or is no longer the current one.
    VersionGone,
    /// Object lock protects the version.
    Locked(Box<LockReason>),
    /// The command sets a lock in a bucket without object lock.
    LockNotEnabled,
    /// The command would leave a bucket with object lock but without versioning.
    LockNeedsVersioning,
    /// The command would drop versions of a bucket with object lock without looking at them.
    BucketLocked,
    /// The write would take the bucket beyond its quota.
    QuotaExceeded,
    /// The group is in a rehearsal, which could not undo the command, or the command's rehearsal is over.
    Fenced,
    /// The outcome of [`super::Command::Lifecycle`].
    Lifecycle(LifecycleOutcome),
    /// The topology after a change, or why that was rejected.
    Topology(Result<Arc<Topology>, TopologyError>),
}

impl Outcome {
    /// Whether the command was carried out, and not refused.
    pub fn took_effect(&self) -> bool {
        match self {
            Self::Done
            | Self::Named { .. }
            | Self::Put { .. }
            | Self::Batch { .. }
            | Self::UploadBegun { .. }
            | Self::PartPut { .. }
            | Self::Swept { .. }
            | Self::AttributesSet(_) => true,
            Self::Lifecycle(outcome) => outcome.took_effect(),
            Self::Topology(result) => result.is_ok(),
            Self::Deleted { changed, .. } => *changed,
            Self::NameTaken
            | Self::NoBucket
            | Self::NotEmpty
            | Self::PreconditionFailed(_)
            | Self::NothingToMatch
            | Self::DocumentConflict { .. }
            | Self::WriteRefused { .. }
            | Self::NoUpload
            | Self::UploadChanged
            | Self::SourceGone
            | Self::TooManyDrops
            | Self::Repeated
            | Self::TooManyReceipts
            | Self::VersionGone
            | Self::Locked(_)
            | Self::LockNotEnabled
            | Self::LockNeedsVersioning
            | Self::BucketLocked
            | Self::QuotaExceeded
            | Self::Fenced
            | Self::NoFeed => false,
        }
    }
}
