//! The messages of the membership service. Each [`Request`] gets one response on its channel.
//!
//! The order of variants and fields is part of the protocol. Later versions may only append.

use std::collections::BTreeSet;

use coffer_storage_engine::ports::network::{MemberId, Peer};
use coffer_types::{NodeId, StoreId, Timestamp};
use serde::{Deserialize, Serialize};

use crate::error::ChangeError;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum Request {
    /// First contact, by a node that may have an id. The response is a [`Greeting`].
    Hello(Option<NodeId>),
    /// The response is the engine's `Invitation`.
    Invite,
    /// To the leader: add this node, or give it a new raft id. The response is an [`Admission`].
    Admit(Applicant),
    /// The response is a [`Pong`].
    Ping(Ping),
    /// To the leader, with an id or address. The response is a `Result<NodeId, ChangeError>`.
    Change(Operation, String),
    /// A member is at this address. The response says whether the node was looking for one.
    Announce(String),
    /// By a member that lacks drives. The response is an `Option<Testimony>`.
    Testify,
}

/// What a node is.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum Greeting {
    Waiting(Candidate),
    Member(Introduction),
}

/// A node that waits for a cluster to be founded.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Candidate {
    pub(crate) advertise: String,
    pub(crate) peers: Vec<String>,
    pub(crate) has_store: bool,
    pub(crate) max_level: u32,
}

/// What a member knows of its cluster.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Introduction {
    pub(crate) id: MemberId,
    pub(crate) advertise: String,
    pub(crate) store: StoreId,
    /// The cluster's level, but at least `PREVIOUS_LEVEL`. Only older releases name a lower one.
    pub(crate) level: u32,
    pub(crate) term: u64,
    pub(crate) applied: u64,
    pub(crate) condition: Condition,
    pub(crate) leader: Option<Contact>,
    /// That of the caller.
    pub(crate) standing: Standing,
}

impl Introduction {
    pub(crate) fn leader_peer(&self) -> Option<Peer> {
        let Contact { node, address } = self.leader.clone()?;
        Some(Peer { address, member: Some(MemberId { cluster: self.id.cluster, node }) })
    }
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Contact {
    pub(crate) node: NodeId,
    pub(crate) address: String,
}

/// What the responding node knows about the caller. It may be out of date, but raft ids only rise,
/// and only an operator undoes a removal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Standing {
    Unknown,
    Member { raft_id: u64 },
    Removed,
    Duplicate { address: String },
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Applicant {
    pub(crate) node: NodeId,
    pub(crate) address: String,
    pub(crate) max_level: u32,
}

/// `Member` has a raft id that no node has used.
pub(crate) type Admission = Result<Standing, ChangeError>;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Ping {
    pub(crate) node: NodeId,
    pub(crate) address: String,
    /// Differs with every start.
    pub(crate) run: u64,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Pong {
    pub(crate) standing: Standing,
    /// Whether the pings in the other direction succeed.
    pub(crate) reaches_caller: bool,
    /// The engine's report on the node's drives.
    pub(crate) drives: Vec<u8>,
    pub(crate) report: Report,
}

/// Where a node is, and how it reaches the others.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Location {
    pub(crate) zone: Option<String>,
    pub(crate) unreachable: BTreeSet<NodeId>,
    pub(crate) slow: BTreeSet<NodeId>,
}

/// What a node says about itself.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Report {
    pub(crate) run: u64,
    pub(crate) raft_id: u64,
    pub(crate) version: String,
    pub(crate) max_level: u32,
    pub(crate) settings_digest: Option<[u8; 32]>,
    pub(crate) clock: Timestamp,
    pub(crate) epoch: u64,
    pub(crate) applied: u64,
    pub(crate) stored: u64,
    pub(crate) condition: Condition,
    pub(crate) is_ready: bool,
    pub(crate) is_log_full: bool,
    pub(crate) encrypts_by_default: bool,
    pub(crate) location: Location,
}

/// Whether a node takes part in consensus.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Condition {
    #[default]
    Working,
    /// It only serves its shards until it has a snapshot.
    AwaitingSnapshot,
    /// It cannot write its log.
    Failed,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Operation {
    Drain,
    CancelDrain,
    Remove,
    RemoveAcceptingLoss,
}
