//! Gives a cluster member the state of another one: formatting for a join, and snapshots.
//!
//! ```text
//! sender     views of all groups ─► parts, each a small dump                       (export)
//! receiver   parts ─► dump/incoming-group-N on each metadata drive ─► marker       (stage)
//! next start delete indexes and old dumps ─► rename the staged files ─► no marker  (apply)
//!            ─► the indexes are built from their dumps, as if they had been lost
//! ```
//!
//! The marker is the commit point. Every step after it can be repeated. The WAL and all shards stay:
//! the staged dumps have positions after the last local command, so replay skips what is older.

mod apply;
mod export;
mod join;
mod markers;
mod recovery;
mod stage;

use std::io;

pub(super) use self::apply::apply_staged;
pub use self::export::SnapshotSource;
pub use self::join::{
    Invitation, StoredNode, erase_secrets, format_for_joining, inspect, restore_key,
};
pub(super) use self::markers::note_loss;
pub(crate) use self::markers::{has_lost_log, mark_lost_log, mark_removed, unmark_removed};
pub use self::recovery::Readability;
pub(crate) use self::recovery::{keep_orphans, readability};
pub use self::stage::SnapshotSink;
use crate::error::{OpenError, chain};
use crate::format::dump::DumpError;
use crate::index::IndexError;

/// Why a snapshot could not be read or staged.
#[derive(Debug, thiserror::Error)]
pub enum SnapshotError {
    /// A part or a staged file is damaged, or could not be written.
    #[error("{}", chain(.0))]
    Dump(#[from] DumpError),
    /// The sender's index could not be read.
    #[error("{}", chain(.0))]
    Index(#[from] IndexError),
    /// A drive failed or is full.
    #[error("a drive cannot store the snapshot: {0}")]
    Io(#[from] io::Error),
    /// The store could not be loaded, or has stopped.
    #[error(transparent)]
    Store(#[from] OpenError),
    /// Parts are missing or out of order.
    #[error("the snapshot is incomplete")]
    Incomplete,
    /// The sender is a newer version.
    #[error("the snapshot has the unknown table {0}: upgrade this node")]
    UnknownTable(String),
    /// Installing it would undo commands.
    #[error(
        "this node has applied commands that the snapshot may lack; if the other nodes were rolled \
         back, empty this one, or run `coffer node recover` on it"
    )]
    Outdated,
}
