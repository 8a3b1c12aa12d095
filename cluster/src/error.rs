//! Why a node does not start, why it stops, and why a change of members is rejected.

use coffer_storage_engine::engine::OpenError;
use coffer_storage_engine::engine::membership::SnapshotError;
use coffer_types::NodeId;
use serde::{Deserialize, Serialize};

/// Why a node did not start. Each message says what to do.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// The store could not be opened or formatted.
    #[error(transparent)]
    Open(#[from] OpenError),
    /// A snapshot could not be stored.
    #[error(transparent)]
    Snapshot(#[from] SnapshotError),
    /// The node was drained or removed.
    #[error(
        "this node was removed from its cluster: empty its directories to let it join as a new node"
    )]
    Removed,
    /// Its drives say so, but no peer confirms it. The marker may have outlasted a readmission, or
    /// the cluster may be gone, so the node must keep its keys.
    #[error("{}", StartError::Removed)]
    MarkedRemoved,
    /// Another process runs as the same node, at this address.
    #[error(
        "this node's directories are a copy of the node that is running at {0}: start a new node \
         with empty directories"
    )]
    Duplicate(String),
    /// There is no cluster yet, and too few peers to found one.
    #[error(
        "founding a cluster takes at least three nodes, but cluster.peers names {0}: name three \
         or more"
    )]
    TooFewPeers(usize),
    /// A store that is not a member, and cannot be the founder.
    #[error(
        "this node has a store, but only the first of cluster.peers may bring one into a cluster, \
         and this node is {0}: name it first on all nodes, or start it with empty directories; \
         nothing was changed"
    )]
    NotFirstPeer(String),
    /// A store that is not a member, beside a cluster at this address.
    #[error(
        "this node has a store of its own, and {0} already belongs to another cluster; stores \
         cannot be merged: correct cluster.peers, or start with empty directories; nothing was \
         changed"
    )]
    OtherCluster(String),
    /// The cluster uses a newer format than this program.
    #[error(
        "the cluster is at level {level}, but this version supports only level {supported}: \
         upgrade this node"
    )]
    TooOld {
        /// The cluster's level.
        level: u32,
        /// The highest that this program supports.
        supported: u32,
    },
    /// The member at this address runs a release from before the previous one.
    #[error(
        "the node {0} runs a version that is too old to serve beside this one: stop all nodes, \
         upgrade all of them, and then start them"
    )]
    PeerTooOld(String),
    /// The leader does not accept the node, or a named node is unknown.
    #[error(transparent)]
    Rejected(#[from] ChangeError),
}

impl StartError {
    /// A failure of the node's own storage, with all its causes.
    pub(crate) fn storage(error: &(dyn std::error::Error + 'static)) -> Self {
        let causes = std::iter::successors(Some(error), |error| error.source());
        let causes: Vec<_> = causes.map(ToString::to_string).collect();
        Self::Open(OpenError::Refused(causes.join(": ")))
    }

    /// The cluster was recovered at `address`, and this node was not kept.
    pub(crate) fn given_up(address: &str, node: NodeId, own_address: &str) -> Self {
        Self::Open(OpenError::Refused(format!(
            "the cluster was recovered on {address} without this node. To hand in its shards, run \
             `coffer node readmit {node} {own_address}` there, and start it again; its metadata is then replaced. \
             If no object is unreadable, you can also empty its directories to let it join as a new \
             node. To continue with the old cluster instead, and lose what was written since the \
             recovery, stop the recovered nodes first"
        )))
    }

    pub(crate) fn check_level(level: u32, supported: u32) -> Result<(), Self> {
        if level > supported { Err(Self::TooOld { level, supported }) } else { Ok(()) }
    }
}

/// Why a running node must be stopped.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Exit {
    /// It has received a snapshot, which the next start installs, or its drives have space again.
    Reopen,
    /// It was drained or removed while it served. It will not start again.
    Removed,
    /// It cannot be a member until an operator acts. The text says what to do.
    Failed(String),
}

/// Why the members were not changed. The order of the variants is part of the protocol.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum ChangeError {
    /// No member has this id or address.
    #[error("no node has the id or address {0}: `coffer node list` shows them")]
    UnknownNode(String),
    /// The change may or may not take effect. Repeating it is safe.
    #[error("the cluster cannot change its members now, try again: {0}")]
    Unavailable(String),
    /// Several members have this address.
    #[error("several nodes have the address {0}: name one by its id from `coffer node list`")]
    Ambiguous(String),
    /// The cluster would no longer survive the loss of a node.
    #[error("fewer than three nodes would be left: add another node first")]
    TooFewNodes,
    /// Too few of the remaining nodes could take the data.
    #[error("fewer than three other nodes are up: bring them back, or add another node first")]
    TooFewUp,
    /// Only a node that is away can be given up.
    #[error("the node {0} is running: use `coffer node drain`, which moves its data away first")]
    StillUp(String),
    /// Only a node that is up can be drained.
    #[error(
        "the node {0} is not up: bring it back or, if it is lost for good, use `coffer node remove`"
    )]
    NotUp(String),
    /// The topology or the free space does not allow it.
    #[error("{0}")]
    Impossible(String),
    /// A removed node cannot return with its shards, and these objects may need them.
    #[error(
        "some objects ({0}) cannot be read without the nodes and drives that are offline: bring \
         back what you can and wait until the data is rebuilt or, to give these objects up, run \
         `coffer node remove` with --accept-loss"
    )]
    WouldLoseData(u64),
    /// A node that cannot write its log can neither finish a drain nor count as away.
    #[error(
        "the node {0} cannot write its log: repair its drives, or stop it and then use `coffer \
         node remove`"
    )]
    Broken(String),
}
