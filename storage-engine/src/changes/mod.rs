//! Changing several objects of a bucket in one commit.
//!
//! ```text
//! body ─► stage ─► Staged: hashed, readable, and without a key
//!                     │
//!    copy, delete, require ─► commit ─► one command, one flush ─► all of them, or none
//! ```

mod commit;
mod copy;
mod staged;

use coffer_types::{ObjectKey, PartNumber, UploadId};

use crate::metadata::MetadataError;
use crate::object::copy::NewMetadata;
use crate::object::{ETag, ObjectError, WriteCondition};

pub(crate) use commit::commit;
pub(crate) use copy::stage_copy;
pub use copy::{Reference, StagedCopy};
pub use staged::Staged;
pub(crate) use staged::stage;

/// One change of a commit. It sees the effects of those before it; only the source of a copy has
/// to exist before the commit.
#[derive(Debug)]
#[allow(missing_docs)] // a condition is about the current version of the key
pub enum Change {
    /// Puts what was staged.
    Put { key: ObjectKey, body: Staged, metadata: NewMetadata, condition: WriteCondition },
    /// Copies the current version of `from` by reference, and encrypted as it is. It has to have the
    /// entity tag, if one is given. Without `metadata`, the copy gets that of its source. A version
    /// in a tier is read instead, and stored like a new body.
    Copy {
        key: ObjectKey,
        from: ObjectKey,
        etag: Option<ETag>,
        metadata: Option<NewMetadata>,
        condition: WriteCondition,
    },
    /// Like an unconditional [`Self::Copy`], for a source that a later change deletes. What is in a
    /// tier stays there, and is not read.
    Move { key: ObjectKey, from: ObjectKey },
    /// Copies a version of any bucket by reference. [`StagedCopy::into_change`] makes this change.
    Refer { key: ObjectKey, source: Reference, metadata: NewMetadata, condition: WriteCondition },
    /// Deletes the object, or hides it where versions are kept. It need not exist.
    Delete { key: ObjectKey, condition: WriteCondition },
    /// Puts what was staged as a part of an upload that was begun without a checksum.
    Part { upload: (ObjectKey, UploadId), number: PartNumber, body: Staged },
    /// Makes an object of all parts of an upload, under any key. Together they must have this size.
    Complete { key: ObjectKey, upload: (ObjectKey, UploadId), size: u64 },
    /// Changes nothing, but the condition has to hold.
    Require { key: ObjectKey, condition: WriteCondition },
    /// Changes nothing, but no key may begin with the prefix.
    RequireEmpty { prefix: String },
}

/// Why a commit has changed nothing. After [`Self::Failed`] it is unknown whether it has.
#[derive(Debug, thiserror::Error)]
pub enum CommitError {
    /// One of the changes cannot be made.
    #[error("change {change} of the commit was rejected")]
    Refused {
        /// Its position in the list, from 0.
        change: usize,
        /// Why.
        #[source]
        why: ObjectError,
    },
    /// One command cannot hold so much.
    #[error("the commit has too many changes")]
    TooLarge,
    /// The commit as a whole could not be made.
    #[error(transparent)]
    Failed(#[from] ObjectError),
}

impl From<MetadataError> for CommitError {
    fn from(error: MetadataError) -> Self {
        Self::Failed(error.into())
    }
}
