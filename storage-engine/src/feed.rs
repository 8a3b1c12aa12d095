//! The feeds of buckets: what applied commands changed, in the order of the log, for readers with a
//! durable position (decision 51).
//!
//! A [`BucketFeed`] has the events of one bucket, with the rules that read them.

mod bucket;
mod left_out;
mod reader;
mod rejected;
mod requester;
mod sealed;
mod standby;

pub use self::bucket::{Backlog, BucketFeed, BucketFeedError, LISTEN_LEASE};
pub use self::reader::{FailedKey, FeedReader, KeyState, Scope, TrackedVersion};
pub use self::sealed::{SealedBody, SealedPart, SealedVersion};
pub use crate::metadata::command::RemoteChange;
pub use crate::model::{
    BucketEvent, Cause, ChangeTimes, Control, Destination, EventKind, EventSubject, FeedRules,
    FeedState, NotificationRule, Origin, Placement, Reader, ReplicaRecord, ReplicationRule,
    ReplicationStatus, RuleOptions, Scan, SharedAttributes, VersionChange, VersionIdentity,
};
pub use crate::model::{RejectedEvent, Requester};
