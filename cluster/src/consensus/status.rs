//! What the driver reports about itself.

use std::collections::BTreeMap;
use std::time::Duration;

use coffer_types::NodeId;

/// This node's part in the consensus.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct RaftState {
    pub(crate) term: u64,
    pub(crate) leader: Option<NodeId>,
    /// It leads, and has applied the first entry of its term.
    pub(crate) is_leader: bool,
    /// The monotonic time at which the latest barrier that has passed began.
    pub(crate) caught_up_at: Option<Duration>,
    pub(crate) need: Option<Need>,
    /// Empty unless it leads.
    pub(crate) followers: BTreeMap<NodeId, Follower>,
    pub(crate) stats: ConsensusStats,
}

/// What the leader knows about another node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Follower {
    pub(crate) is_caught_up: bool,
}

/// What keeps a node from following the log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Need {
    /// The leader no longer has the entries that it lacks.
    Snapshot,
    /// It may have forgotten a vote or acknowledged entries, so its raft id must never be used again.
    NewRaftId { reason: String },
    /// Its drives do not take the entries.
    Repair { reason: String },
}

/// Figures for metrics. Counters begin at zero when the store is opened.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ConsensusStats {
    /// The current term.
    pub term: u64,
    /// The highest index that this node knows to be committed.
    pub committed: u64,
    /// The highest index that it has applied.
    pub applied: u64,
    /// Terms in which it has seen a leader.
    pub leader_changes: u64,
    /// Commands submitted on this node.
    pub proposals: u64,
    /// Those whose outcome it did not learn in time.
    pub unknown_outcomes: u64,
    /// Read barriers requested on this node.
    pub barriers: u64,
    /// Requests for the leader's commit position, which barriers share.
    pub barrier_rounds: u64,
    /// Flushes of the consensus log.
    pub flushes: u64,
    /// Their total duration in microseconds.
    pub flush_micros: u64,
    /// Entries in the consensus log.
    pub log_entries: u64,
    /// Their approximate size.
    pub log_bytes: u64,
    /// Whether this node leads.
    pub is_leader: bool,
    /// Whether it knows a leader.
    pub has_leader: bool,
}
