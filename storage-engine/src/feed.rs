//! The feed: what applied commands changed, in the order of the log, for readers with a durable
//! position.
//!
//! While a group has a reader, each of its commands that changes what clients may see leaves one
//! event, in the transaction that changes it: there is no event without its change and no change
//! without its event. A reader reports its progress with a command of its own; events are deleted
//! once every reader has read past them. A bucket's events are in one group, in the order of its
//! log; nothing orders the events of different groups.
//!
//! The number of kept events is bounded. A reader that falls further behind gets an error
//! ([`FeedError::Lost`]): it has to read the whole current state, and then continue with new
//! events.
//!
//! A [`BucketFeed`] has the events of one bucket, with the rules that read them.

mod bucket;
mod reader;

use coffer_types::GroupId;

use crate::metadata::MetadataError;
use crate::metadata::command::{Command, Outcome};
use crate::metadata::query;
use crate::model::all_groups;
use crate::store::Store;

pub use self::bucket::{Backlog, BucketFeed, BucketFeedError, LISTEN_LEASE};
pub use self::reader::{FailedKey, FeedReader, KeyState, Scope, TrackedVersion};
pub use crate::metadata::command::RemoteChange;
pub use crate::model::{
    BucketEvent, Cause, Change, ChangeTimes, Control, Destination, Event, EventKind, EventSubject,
    FeedRules, FeedState, NotificationRule, Origin, Placement, Reader, ReplicaRecord,
    ReplicationRule, ReplicationStatus, Scan, SharedAttributes, VersionChange, VersionIdentity,
};

/// The cluster level from which all nodes know subscriptions, access logs and inventories.
pub const LEVEL: u32 = 5;

/// Why a call to the feed failed.
#[derive(Debug, thiserror::Error)]
pub enum FeedError {
    /// No reader of this name was opened.
    #[error("there is no reader {0:?} of the feed")]
    NoReader(String),
    /// The reader is too far behind: events that it has not read were deleted.
    #[error("events up to position {lost} are gone, the reader was at {after}")]
    Lost {
        /// Where the reader was.
        after: u64,
        /// The position of the newest deleted event.
        lost: u64,
    },
    /// The metadata could not be read or written.
    #[error(transparent)]
    Metadata(#[from] MetadataError),
}

/// The groups that have events. Events are ordered only within a group.
pub fn groups() -> impl Iterator<Item = GroupId> {
    all_groups()
}

/// Creates a reader of all groups, which receives everything that is applied from now on. A reader
/// that exists already keeps its position.
pub(crate) async fn open(store: &Store, name: &str) -> Result<(), FeedError> {
    for group in all_groups() {
        let keep = store.limits().feed_keep;
        store.propose(group, Command::OpenFeed { name: name.to_owned(), keep }).await?;
    }
    Ok(())
}

/// The next events of a group, at most `limit`; none if the reader is at the end.
pub(crate) fn read(
    store: &Store,
    name: &str,
    group: GroupId,
    limit: usize,
) -> Result<Vec<Event>, FeedError> {
    let view = store.view(group);
    let reader = query::feed_reader(&view, name)?;
    let (feeds, reader) = reader.ok_or_else(|| FeedError::NoReader(name.to_owned()))?;
    if reader.after < feeds.lost {
        return Err(FeedError::Lost { after: reader.after, lost: feeds.lost });
    }
    Ok(query::events(&view, reader.after, limit)?)
}

/// Records durably that the reader has processed all events of a group up to and including `to`.
pub(crate) async fn advance(
    store: &Store,
    name: &str,
    group: GroupId,
    to: u64,
) -> Result<(), FeedError> {
    let command =
        Command::AdvanceFeed { name: name.to_owned(), to, limit: crate::limits::ROWS_MAX };
    match store.propose(group, command).await? {
        Outcome::NoFeed => Err(FeedError::NoReader(name.to_owned())),
        _ => Ok(()),
    }
}

/// Removes the reader.
pub(crate) async fn close(store: &Store, name: &str) -> Result<(), FeedError> {
    for group in all_groups() {
        store.propose(group, Command::CloseFeed { name: name.to_owned() }).await?;
    }
    Ok(())
}
