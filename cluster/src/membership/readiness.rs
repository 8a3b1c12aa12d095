//! Whether a balancer should send requests to this node.

use std::sync::atomic::Ordering;
use std::time::Duration;

use coffer_storage_engine::replica::{PREVIOUS_LEVEL, Phase, Topology};
use coffer_types::NodeId;

use super::clocks::is_own_clock_wrong;
use super::member::Member;
use super::pings::AWAY_AFTER;
use super::protocol::Condition;
use crate::tasks::lock;

/// Longer than an election, so that one alone makes no node unready.
const LEADER_WINDOW: Duration = Duration::from_secs(4);

/// Why a node should get no requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NotReady {
    /// It is stopping, drained or removed.
    #[error("the node is stopping")]
    Stopping,
    /// The cluster is new and empty, and has fewer than three voters.
    #[error("the cluster is waiting for three nodes to join")]
    Forming,
    /// It has just started.
    #[error("the node is contacting the others")]
    Connecting,
    /// It is joining, or behind the leader.
    #[error("the node is catching up with the cluster")]
    CatchingUp,
    /// It is cut off, or most voters are down.
    #[error(
        "the node cannot reach a majority of the cluster; `coffer node list` shows which nodes are offline"
    )]
    NoLeader,
    /// Its drives have failed, hang or are full.
    #[error("the node cannot write its log; `coffer status` shows its drives")]
    Failed,
    /// It would reject every signed request.
    #[error("the node's clock is more than 15 minutes from those of most nodes: synchronize them")]
    WrongClock,
}

/// The rebalancer removes each drive of a draining node once no extent and no upload can name it.
pub(super) fn is_drained(topology: &Topology, node: NodeId) -> bool {
    topology.nodes.get(&node).is_some_and(|info| info.phase == Phase::Draining)
        && topology.slots_of(node).next().is_none()
}

impl Member {
    pub(crate) fn readiness(&self) -> Result<(), NotReady> {
        let is_exiting = self.exit.borrow().is_some();
        if is_exiting || self.tasks.is_stopped() || self.is_removed() {
            return Err(NotReady::Stopping);
        }
        match self.condition() {
            Condition::Working => {}
            Condition::AwaitingSnapshot => return Err(NotReady::CatchingUp),
            Condition::Failed => return Err(NotReady::Failed),
        }
        let (state, topology) = (self.raft.state(), self.topology());
        if is_drained(&topology, self.id.node) {
            return Err(NotReady::Stopping);
        }
        if state.caught_up_at.is_none_or(|at| self.now() >= at + LEADER_WINDOW) {
            return Err(state.leader.map_or(NotReady::NoLeader, |_| NotReady::CatchingUp));
        }
        if !topology.is_formed && !self.was_in_use {
            return Err(NotReady::Forming);
        }
        if topology.level < PREVIOUS_LEVEL
            || topology.nodes.get(&self.id.node).is_none_or(|own| own.phase == Phase::Joining)
        {
            return Err(NotReady::CatchingUp);
        }
        if !self.has_been_ready.load(Ordering::Relaxed) {
            if self.now() < self.started_at + AWAY_AFTER && !self.is_connected(&topology) {
                return Err(NotReady::Connecting);
            }
            self.has_been_ready.store(true, Ordering::Relaxed);
        }
        if is_own_clock_wrong(&lock(&self.peers)) {
            return Err(NotReady::WrongClock);
        }
        Ok(())
    }

    /// Whether this node and all others know that they can use each other's drives. A rolling
    /// restart stops the next node as soon as this one is ready.
    fn is_connected(&self, topology: &Topology) -> bool {
        let peers = lock(&self.peers);
        topology.nodes.iter().all(|(node, info)| {
            *node == self.id.node
                || info.phase == Phase::Joining
                || peers.get(node).is_some_and(|peer| peer.reaches_us)
        })
    }
}
