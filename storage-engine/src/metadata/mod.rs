//! Metadata: commands, the state machine that applies them, tables, queries.

pub(crate) mod apply;
pub(crate) mod bucket_feed;
pub(crate) mod clock;
pub(crate) mod cluster;
pub(crate) mod command;
pub(crate) mod condition;
pub(crate) mod consensus;
pub(crate) mod invariants;
pub(crate) mod lifecycle;
mod log;
pub(crate) mod query;
pub(crate) mod quota;
pub(crate) mod rehearsal;
pub(crate) mod rows;
pub(crate) mod state_machine;
pub(crate) mod tables;
pub(crate) mod tier;

use crate::error::ErrorKind;
use crate::ports::DriveError;

pub use command::{Command, Outcome};
pub use log::{Applied, MetadataLog};

/// Why metadata could not be read or written.
#[derive(Clone, Debug, thiserror::Error)]
pub enum MetadataError {
    /// The drive has no room left for writes. Reads and deletes still work.
    #[error("the drive is full: delete something or add space, then try again")]
    DriveFull,
    /// A write or flush of the drive failed, or its folder was moved or deleted. The drive takes no
    /// more writes until the next start.
    #[error("the drive takes no more writes until restart: {0}")]
    DriveFailed(String),
    /// Too few drives are in service for a write. Reads go on as far as they can.
    #[error("{0}")]
    TooFewDrives(String),
    /// The store is a standby site. The text says where to write instead.
    #[error("{0}")]
    Fenced(String),
    /// The sites are changing roles, and the change can be sent again soon. The text says so.
    #[error("{0}")]
    Switching(String),
    /// A command names a group that the store does not have: a bug in the caller.
    #[error("the store has no group {group}")]
    NoGroup {
        /// The group.
        group: u16,
    },
    /// The engine is stopping, or cannot take the command at the moment. The command was not
    /// applied, but if it was logged before the engine stopped, the next start may apply it.
    #[error("the store is stopping or overloaded, try again")]
    Unavailable,
    /// The index could not be read.
    #[error("the index could not be read")]
    Index(#[source] std::sync::Arc<crate::index::IndexError>),
    /// A stored row does not decode.
    #[error("a row of table {table} does not decode")]
    Row {
        /// The table.
        table: &'static str,
    },
}

impl From<crate::index::IndexError> for MetadataError {
    fn from(error: crate::index::IndexError) -> Self {
        match error {
            // A request can outlive its store, which a node closes to install a snapshot.
            crate::index::IndexError::Closed => Self::Unavailable,
            other => Self::Index(std::sync::Arc::new(other)),
        }
    }
}

impl From<DriveError> for MetadataError {
    fn from(error: DriveError) -> Self {
        match error {
            DriveError::Full => Self::DriveFull,
            DriveError::Failed(why) => Self::DriveFailed(why),
            DriveError::TooFew(why) => Self::TooFewDrives(why),
            DriveError::NotNow(_) | DriveError::Closing => Self::Unavailable,
        }
    }
}

impl MetadataError {
    /// What the caller can do.
    pub fn kind(&self) -> ErrorKind {
        match self {
            Self::DriveFull => ErrorKind::Full,
            Self::Fenced(_) => ErrorKind::Conflict,
            Self::DriveFailed(_)
            | Self::TooFewDrives(_)
            | Self::Switching(_)
            | Self::Unavailable => ErrorKind::Unavailable,
            Self::Index(_) | Self::NoGroup { .. } => ErrorKind::Internal,
            Self::Row { .. } => ErrorKind::Corrupt,
        }
    }
}
