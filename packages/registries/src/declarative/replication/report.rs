//! What applying a batch did, and how far replication has come.

use coffer_types::Timestamp;

/// What became of the events of a batch.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[allow(clippy::struct_field_names)] // the names are those of the management API
pub struct Applied {
    /// Events whose apply pipeline ran.
    pub applied: u64,
    /// Events that the repository already had.
    pub duplicates: u64,
    /// Events that were only logged, because their type has no apply pipeline or the source has
    /// collected their blob.
    pub skipped: u64,
    /// The sequence number of the last event that was received from this source.
    pub position: u64,
}

/// A repository's own event log, and its progress as a follower.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ReplicationStatus {
    /// The sequence number of the newest event in its own log.
    pub sequence: u64,
    /// The sequence number of the last event that was received from the most recent source.
    pub position: u64,
    /// `None` unless it follows another repository.
    pub follower: Option<FollowerStatus>,
}

/// The progress of a follower. The optional fields are `None` until it has contacted its source
/// since the server started.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FollowerStatus {
    /// The URL of the source repository.
    pub url: String,
    /// The sequence number of the source's newest event.
    pub source_sequence: Option<u64>,
    /// When the follower last had all of the source's events.
    pub caught_up_at: Option<Timestamp>,
    /// Why the last attempt failed, if it did.
    pub error: Option<String>,
}
