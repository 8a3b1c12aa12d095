//! The commands for a bucket's feed, and for the replicas that it receives.

use coffer_types::{AccountId, BucketName, ObjectKey, Timestamp, VersionSeq};
use serde::{Deserialize, Serialize};

use crate::model::RejectedEvent;
use crate::model::{
    AttributeChange, Control, FeedRules, Placement, ReplicaRecord, Scan, VersionIdentity,
};

/// What a feed needs if the command is its first.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewFeed {
    pub(crate) name: BucketName,
    pub(crate) owner: AccountId,
    pub(crate) keep: u64,
}

/// A command for one bucket's feed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum FeedCommand {
    /// Replaces the rules, if they still have this revision.
    Configure { feed: NewFeed, revision: u64, rules: FeedRules },
    /// Records events for this many seconds, also without rules.
    Listen { feed: NewFeed, seconds: u32 },
    /// Changes a reader.
    Reader { id: u64, change: ReaderChange },
    /// Removes at most this many rows that are no longer needed.
    Trim { limit: u32 },
    /// Applies what another store has done to a version.
    Follow { key: ObjectKey, version: VersionIdentity, change: RemoteChange },
    /// The same, but it removes no other null version than the named one, keeps later tags, and
    /// can set access data.
    FollowExactly { key: ObjectKey, version: VersionIdentity, change: RemoteChange },
    /// Gives a version the class that it has at the primary site. In a cluster, it needs level 11.
    SetClass { key: ObjectKey, position: VersionSeq, class: u8 },
    /// Gives a version the id that it has at the primary site. In a cluster, it needs level 11.
    SetId { key: ObjectKey, version: VersionIdentity },
}

/// A change of a reader.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ReaderChange {
    /// It has finished the events before `next`, and has missed `lost` in total.
    Advance { generation: u64, next: u64, lost: u64 },
    /// Its scan has got further, or has ended.
    Scanned { generation: u64, scan: Option<Scan> },
    /// An operator's request.
    Control(Control),
    /// Stores the record of a version.
    Record { key: ObjectKey, record: ReplicaRecord },
    /// Marks a key for a retry, or removes the mark.
    Failure { key: ObjectKey, error: Option<String> },
    /// Names the bucket that the destination is now. If it was another, everything is compared.
    Peer(String),
    /// Removes the record of a version.
    Forget { key: ObjectKey, version: VersionIdentity },
    /// Marks a key with replicas that the destination lacks, or removes the mark.
    LeftOut { key: ObjectKey, is_left_out: bool },
    /// Changes the events that it has set aside.
    Rejected(RejectedChange),
}

/// A change of the events that a reader has set aside. Numbers that name none are ignored.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RejectedChange {
    /// Sets an event aside.
    Add(Box<RejectedEvent>),
    /// Replaces one that is still there, and ends its retry.
    Update(Box<RejectedEvent>),
    /// Marks these to be sent again.
    Retry(Vec<u64>),
    /// Removes these.
    Remove(Vec<u64>),
}

/// What another store has done to a version.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RemoteChange {
    /// It has removed it.
    Removed,
    /// It has changed an attribute at this time.
    Attribute(AttributeChange, Timestamp),
}

/// How a replica enters the history of its key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewReplica {
    pub(crate) version: VersionIdentity,
    pub(crate) placement: Placement,
    /// The positions that the command takes after that of the replica, for versions that must stay
    /// above it.
    pub(crate) slots: u8,
}

impl FeedCommand {
    pub(super) fn frees_space(&self) -> bool {
        match self {
            Self::Configure { .. } | Self::Listen { .. } | Self::SetId { .. } => false,
            Self::Reader { change, .. } => !matches!(
                change,
                ReaderChange::Record { .. }
                    | ReaderChange::Failure { error: Some(_), .. }
                    | ReaderChange::LeftOut { is_left_out: true, .. }
                    | ReaderChange::Rejected(RejectedChange::Add(_))
            ),
            // A full standby needs its tier most.
            Self::Trim { .. } | Self::SetClass { .. } => true,
            Self::Follow { change, .. } | Self::FollowExactly { change, .. } => {
                *change == RemoteChange::Removed
            }
        }
    }
}
