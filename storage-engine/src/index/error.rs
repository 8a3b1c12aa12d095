//! What can go wrong with an index, per operation.

use std::io;

use crate::format::dump::DumpError;
pub(super) use crate::ports::is_full;

/// Part of every message about damage in an open index.
const DAMAGED: &str = "the index is damaged";

/// Why an index could not be read.
#[derive(Debug, thiserror::Error)]
pub enum IndexError {
    /// The database could not read its file. After a drive error, only data in its cache can be
    /// read until the index is opened again.
    #[error("the index database could not be read")]
    Read(#[source] redb::Error),
    /// A read or a check has found damage in it.
    #[error("{DAMAGED}: restart the server, which rebuilds it")]
    Damaged,
    /// The index was closed while a view of it was still in use.
    #[error("the index is closed")]
    Closed,
}

impl IndexError {
    pub(super) fn read(error: impl Into<redb::Error>) -> Self {
        match error.into() {
            redb::Error::DatabaseClosed => Self::Closed,
            error => Self::Read(error),
        }
    }
}

/// Why a checkpoint was not taken. Unless the index was closed, it stays readable as far as the
/// drive can be read.
#[derive(Debug, thiserror::Error)]
pub enum CheckpointError {
    /// The database could not write its file: the drive failed, or is full.
    #[error("the index database could not be written")]
    Write(#[source] redb::Error),
    /// An earlier checkpoint of this index failed. No more are taken until [`super::Index::resume`]
    /// succeeds or the index is opened again.
    #[error("an earlier checkpoint of this index failed")]
    FailedBefore,
    /// A checkpoint is under way.
    #[error("a checkpoint of this index is under way")]
    UnderWay,
    /// The index was closed.
    #[error("the index is closed")]
    Closed,
}

impl CheckpointError {
    /// Whether the only cause is a full drive. Then [`super::Index::resume`] can allow checkpoints
    /// again.
    pub(crate) fn is_full(&self) -> bool {
        matches!(self, Self::Write(redb::Error::Io(error)) if is_full(error))
    }
}

/// Why checkpoints of an index could not be resumed.
#[derive(Debug, thiserror::Error)]
pub enum ResumeError {
    /// No checkpoint of it failed, or it is closed.
    #[error("no checkpoint of this index failed")]
    NotFailed,
    /// The drive was not just full, it failed. It is not trusted again before the next start.
    #[error("the drive failed while a checkpoint was written")]
    Failed(Option<io::Error>),
    /// The file could not be opened again. Reads still work as before, and resuming may be tried
    /// again.
    #[error("the index file could not be opened again")]
    Open(#[source] OpenIndexError),
}

impl ResumeError {
    /// Whether the only cause is that the drive is still full.
    pub(crate) fn is_full(&self) -> bool {
        matches!(self, Self::Open(OpenIndexError::Io(error)) if is_full(error))
    }
}

/// Why an index could not be opened or created. Opening does not change the rows of a file that it
/// refuses.
#[derive(Debug, thiserror::Error)]
pub enum OpenIndexError {
    /// There is no such file.
    #[error("there is no index file")]
    Absent,
    /// The file is damaged or is not an index: set it aside and rebuild the index from a dump.
    #[error("the index file is damaged: {0}")]
    Damaged(String),
    /// The file belongs to another index.
    #[error("the index file belongs to {found:?}, not to {expected:?}")]
    Foreign {
        /// The name in the file.
        found: String,
        /// The expected name.
        expected: String,
    },
    /// A newer version of this program wrote the file.
    #[error("the index file has format {found}, this program knows up to {known}")]
    NewerVersion {
        /// The version in the file.
        found: u16,
        /// The newest known version.
        known: u16,
    },
    /// The file system returned an error.
    #[error("the index file could not be read or written")]
    Io(#[source] io::Error),
}

/// Why an index was not compacted. It is unchanged.
#[derive(Debug, thiserror::Error)]
pub(crate) enum CompactError {
    /// The caller stopped it, a checkpoint failed or outran it, or a copy came or went.
    #[error("the compaction was interrupted")]
    Interrupted,
    /// The index could not be read.
    #[error("the index to be compacted could not be read")]
    Read(#[from] IndexError),
    /// The new file could not be written.
    #[error("the compacted index could not be written")]
    Write(#[from] redb::Error),
}

impl CompactError {
    /// Whether nothing is wrong with the drive or the index.
    pub(crate) fn is_transient(&self) -> bool {
        match self {
            Self::Interrupted | Self::Read(IndexError::Closed) => true,
            Self::Write(redb::Error::Io(error)) => is_full(error),
            Self::Read(_) | Self::Write(_) => false,
        }
    }
}

/// Why a dump was not taken. Older dumps are still there.
#[derive(Debug, thiserror::Error)]
pub enum TakeDumpError {
    /// The index could not be read.
    #[error("the index to be dumped could not be read")]
    Index(#[from] IndexError),
    /// The dump could not be written, or was damaged when it was read back.
    #[error("the index snapshot could not be made")]
    Dump(#[from] DumpError),
    /// What was read back is a dump, but not the one that was written.
    #[error("the index snapshot read back from the drive is not the one that was written")]
    Unverified,
    /// The store began to shut down.
    #[error("the index snapshot was abandoned for a shutdown")]
    Stopped,
    /// The file system returned an error.
    #[error("the index snapshot's file could not be written")]
    Io(#[from] io::Error),
}

impl TakeDumpError {
    /// Whether the only cause is a full drive.
    pub(crate) fn is_full(&self) -> bool {
        matches!(self, Self::Io(error) | Self::Dump(DumpError::Io(error)) if is_full(error))
    }
}

/// Why an index was not rebuilt from a dump. The index file is as it was.
#[derive(Debug, thiserror::Error)]
pub enum RestoreError {
    /// The dump could not be read.
    #[error("the index snapshot could not be read")]
    Dump(#[from] DumpError),
    /// The dump has a table that this program does not know: a newer one wrote it.
    #[error("the index snapshot has a table {name:?} that this program does not know")]
    UnknownTable {
        /// The table.
        name: String,
    },
    /// The new index could not be written, or the dump belongs to another index.
    #[error("the index could not be built from the index snapshot")]
    Open(#[from] OpenIndexError),
}

/// The error of a read whose page does not match its checksum.
pub(super) fn damaged_page(page: u64) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, format!("page {page} of {DAMAGED}"))
}

/// Whether an error with its causes, as text, says that an open index was found damaged.
pub(crate) fn reports_damage(message: &str) -> bool {
    message.contains(DAMAGED)
}
