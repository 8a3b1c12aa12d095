//! One running member of a cluster: the entry for the server and the simulator.

mod confirmation;
mod monitor;
mod recover;
mod rival;
mod start;
mod status;
mod tolerance;
mod warnings;

use std::fmt;
use std::sync::Arc;

use coffer_storage_engine::engine::ParityPreview;
use coffer_storage_engine::metadata::MetadataError;
use coffer_storage_engine::ports::World;
use coffer_storage_engine::ports::network::{Network, Peer};
use coffer_storage_engine::replica::TopologyChange;
use coffer_storage_engine::{Engine, EngineConfig, StartReport};
use coffer_types::NodeId;
use futures::future::BoxFuture;

pub use self::recover::{RecoverOptions, Recovery, recover};
pub use self::status::{ClusterStatus, NodeState, NodeStatus};
pub use self::tolerance::StopBlocker;
pub use self::warnings::Agreement;
use crate::config::NodeConfig;
use crate::consensus::ConsensusStats;
use crate::error::{ChangeError, Exit, StartError};
use crate::membership::changes::{self, DrainPreview};
use crate::membership::client::Client;
use crate::membership::member::Member;
use crate::membership::protocol::Operation;
use crate::membership::readiness::NotReady;
use crate::tasks::lock;

/// A member of a cluster with its engine. Cheap to clone. It runs until [`Self::stop`].
#[derive(Clone)]
pub struct Node {
    member: Arc<Member>,
    report: Arc<StartReport>,
}

impl fmt::Debug for Node {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Node").field(&self.id()).finish()
    }
}

impl Node {
    /// Opens the node's store, after founding or joining a cluster if it is not a member yet.
    ///
    /// That waits for the peers without a limit, and logs for whom. A member starts without them,
    /// unless it lacks half of its drives.
    pub fn start(
        config: NodeConfig,
        engine: EngineConfig,
        world: World,
        network: Arc<dyn Network>,
    ) -> BoxFuture<'static, Result<Self, StartError>> {
        Box::pin(
            async move { Box::pin(start::start(config, engine, Client { world, network })).await },
        )
    }

    /// The engine. Reads are current only after its barrier.
    pub fn engine(&self) -> &Engine {
        &self.member.engine
    }

    /// What the engine found at this start.
    pub fn report(&self) -> &StartReport {
        &self.report
    }

    /// This node's id.
    pub fn id(&self) -> NodeId {
        self.member.id.node
    }

    /// The cluster as this node sees it. Needs no leader.
    pub fn status(&self) -> ClusterStatus {
        status::read(&self.member)
    }

    /// The leader, if this node knows one.
    pub fn leader(&self) -> Option<NodeId> {
        self.member.raft.state().leader
    }

    /// The counters of consensus.
    pub fn stats(&self) -> ConsensusStats {
        self.member.raft.stats()
    }

    /// Whether this node has caught up, and has had a leader lately.
    pub fn is_ready(&self) -> bool {
        self.readiness().is_ok()
    }

    /// The same as [`Self::is_ready`], with the reason.
    pub fn readiness(&self) -> Result<(), NotReady> {
        self.member.readiness()
    }

    /// Whether this node has learned that it was drained or removed.
    pub fn is_removed(&self) -> bool {
        self.member.is_removed()
    }

    /// Where a member is reached.
    pub fn peer(&self, node: NodeId) -> Option<Peer> {
        self.member.peer(node)
    }

    /// Whether a member responds to this node's pings.
    pub fn is_up(&self, node: NodeId) -> bool {
        self.member.is_up(node)
    }

    /// Whether a member has last reported a version that supports a lower level than this one.
    pub fn runs_older_version(&self, node: NodeId) -> bool {
        let peers = lock(&self.member.peers);
        let report = peers.get(&node).and_then(|peer| peer.report.as_ref());
        report.is_some_and(|report| report.max_level < self.member.config.max_level)
    }

    /// Whether the other nodes have the same settings digest.
    pub fn settings_agree(&self) -> Agreement {
        warnings::agreement(&self.member)
    }

    /// Makes the checks of [`Self::drain`], and changes nothing.
    pub fn preview_drain(&self, node: &str) -> Result<DrainPreview, ChangeError> {
        changes::preview_drain(&self.member, node)
    }

    /// Begins to move all data off the node with this id or address. The leader removes it when it
    /// is empty.
    pub fn drain<'a>(&'a self, node: &'a str) -> BoxFuture<'a, Result<NodeId, ChangeError>> {
        Box::pin(async move { changes::request(&self.member, Operation::Drain, node).await })
    }

    /// Keeps a node that is being drained.
    pub fn cancel_drain<'a>(&'a self, node: &'a str) -> BoxFuture<'a, Result<NodeId, ChangeError>> {
        Box::pin(async move { changes::request(&self.member, Operation::CancelDrain, node).await })
    }

    /// Gives up a node that is away, and its shards, for good. Fails if objects may need them.
    pub fn remove<'a>(&'a self, node: &'a str) -> BoxFuture<'a, Result<NodeId, ChangeError>> {
        Box::pin(async move { changes::request(&self.member, Operation::Remove, node).await })
    }

    /// The same as [`Self::remove`], even if objects are lost with the node.
    pub fn remove_accepting_loss<'a>(
        &'a self,
        node: &'a str,
    ) -> BoxFuture<'a, Result<NodeId, ChangeError>> {
        Box::pin(async move {
            changes::request(&self.member, Operation::RemoveAcceptingLoss, node).await
        })
    }

    /// Lets a node that was given up return with its shards.
    pub fn readmit(&self, node: NodeId, address: String) -> BoxFuture<'_, Result<(), ChangeError>> {
        Box::pin(changes::propose(&self.member, TopologyChange::Readmit { node, address }))
    }

    /// Changes the parity, unless the nodes or drives have changed since the preview.
    pub fn set_parity(&self, preview: &ParityPreview) -> BoxFuture<'_, Result<(), ChangeError>> {
        Box::pin(changes::propose(&self.member, preview.change.clone()))
    }

    /// Passes leadership on before a stop, so that the others need no election timeout.
    pub fn hand_over(&self) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            self.member.raft.hand_over().await;
        })
    }

    /// Waits until the node cannot continue. The caller then stops it.
    pub fn until_exit(&self) -> BoxFuture<'_, Exit> {
        Box::pin(async move {
            let exit = self.member.exit.subscribe().wait_for(Option::is_some).await;
            exit.expect("it was waited for")
        })
    }

    /// Ends all tasks and closes the engine. The node can be started again at once.
    pub fn stop(&self) -> BoxFuture<'_, Result<(), MetadataError>> {
        Box::pin(async move {
            self.member.tasks.stop().await;
            self.member.raft.stop().await;
            self.member.engine.close().await
        })
    }
}
