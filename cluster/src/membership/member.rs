//! The state that the tasks of a running member share.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use coffer_storage_engine::Engine;
use coffer_storage_engine::jobs::JobSpec;
use coffer_storage_engine::ports::network::{MemberId, Peer};
use coffer_storage_engine::replica::{Liveness, Phase, Replica, Topology, watch};
use coffer_types::{ClusterId, NodeId};

use super::client::Client;
use super::peers::PeerRecord;
use super::protocol::{Condition, Location, Report, Standing};
use crate::config::NodeConfig;
use crate::consensus::{Need, Raft};
use crate::error::Exit;
use crate::tasks::{TaskGroup, lock};

pub(crate) struct Member {
    pub(crate) config: NodeConfig,
    pub(crate) client: Client,
    pub(crate) engine: Engine,
    pub(crate) replica: Replica,
    pub(crate) raft: Raft,
    pub(crate) id: MemberId,
    /// The raft id that this run began with. Only a snapshot brings another.
    pub(crate) raft_id: u64,
    pub(crate) run: u64,
    pub(crate) started_at: Duration,
    /// Whether the store had buckets or former members at the start.
    pub(crate) was_in_use: bool,
    pub(crate) tasks: TaskGroup,
    pub(crate) liveness: watch::Sender<Liveness>,
    pub(crate) exit: watch::Sender<Option<Exit>>,
    pub(crate) has_been_ready: AtomicBool,
    pub(crate) peers: Mutex<BTreeMap<NodeId, PeerRecord>>,
    pub(crate) findings: Mutex<Findings>,
}

/// What this node has learned from others, and not from its own log.
#[derive(Debug, Default)]
pub(crate) struct Findings {
    pub(crate) is_removed: bool,
    /// The cluster in which it has another raft id than it knows.
    pub(crate) superseded_in: Option<ClusterId>,
    /// The address of a node that was recovered separately, and serves the same store.
    pub(crate) rival: Option<String>,
    /// The addresses of callers that its topology does not have yet.
    pub(crate) newcomers: BTreeMap<NodeId, String>,
}

impl Member {
    pub(crate) fn now(&self) -> Duration {
        self.client.world.clock.monotonic()
    }

    /// Starts a job that runs until the node stops.
    pub(crate) fn spawn_job<F: Future<Output = ()> + Send + 'static>(
        self: &Arc<Self>,
        spec: JobSpec,
        body: impl Fn(Arc<Self>) -> F + Send + Sync + 'static,
    ) {
        let (member, name) = (Arc::clone(self), spec.name);
        self.tasks.spawn(name, self.engine.run_job(spec, move || body(Arc::clone(&member))));
    }

    pub(crate) async fn sleep(&self, duration: Duration) {
        self.client.world.runtime.sleep(duration).await;
    }

    pub(crate) fn topology(&self) -> Arc<Topology> {
        self.replica.topology()
    }

    pub(crate) fn is_up(&self, node: NodeId) -> bool {
        node == self.id.node || lock(&self.peers).get(&node).is_some_and(PeerRecord::is_up)
    }

    /// Whether a member responds at this address.
    pub(crate) fn is_up_at(&self, address: &str) -> bool {
        self.topology()
            .nodes
            .iter()
            .any(|(node, info)| info.address == address && self.is_up(*node))
    }

    /// Whether a node is away, and another has joined at its address, as after a change of disks.
    pub(crate) fn is_replaced(&self, node: NodeId) -> bool {
        let topology = self.topology();
        let has_joined = |other| self.is_up(other) && topology.nodes[&other].phase == Phase::Active;
        !self.is_up(node) && topology.sharing_address(node).any(has_joined)
    }

    pub(crate) fn is_removed(&self) -> bool {
        self.topology().removed.contains(&self.id.node) || lock(&self.findings).is_removed
    }

    /// Where a node is now.
    pub(crate) fn peer(&self, node: NodeId) -> Option<Peer> {
        let moved_to = if node == self.id.node {
            Some(self.config.advertise.clone())
        } else {
            lock(&self.peers).get(&node).and_then(|peer| peer.moved_to.clone())
        };
        let recorded = self.topology().nodes.get(&node)?.address.clone();
        Some(Peer {
            address: moved_to.unwrap_or(recorded),
            member: Some(MemberId { node, ..self.id }),
        })
    }

    /// Every address at which another member may be.
    pub(crate) fn known_addresses(&self) -> BTreeSet<String> {
        let mut addresses: BTreeSet<_> = self.config.other_peers().collect();
        let topology = self.topology();
        addresses.extend(topology.nodes.keys().filter_map(|node| Some(self.peer(*node)?.address)));
        addresses.extend(lock(&self.findings).newcomers.values().cloned());
        addresses.remove(&self.config.advertise);
        addresses
    }

    pub(crate) fn standing_of(&self, node: NodeId) -> Standing {
        let topology = self.topology();
        match topology.nodes.get(&node) {
            Some(info) => Standing::Member { raft_id: info.raft_id },
            None if topology.removed.contains(&node) => Standing::Removed,
            None => Standing::Unknown,
        }
    }

    pub(crate) fn condition(&self) -> Condition {
        match self.raft.state().need {
            Some(Need::Repair { .. }) => Condition::Failed,
            Some(_) => Condition::AwaitingSnapshot,
            None if lock(&self.findings).superseded_in.is_some() => Condition::AwaitingSnapshot,
            None if self.replica.is_hung() => Condition::Failed,
            None => Condition::Working,
        }
    }

    pub(crate) fn report(&self) -> Report {
        Report {
            run: self.run,
            raft_id: self.raft_id,
            version: self.config.version.clone(),
            max_level: self.config.max_level,
            settings_digest: self.config.settings_digest,
            clock: self.client.world.clock.wall(),
            epoch: self.topology().epoch,
            applied: self.replica.applied().index,
            stored: self.engine.stored_bytes(),
            condition: self.condition(),
            is_ready: self.readiness().is_ok(),
            is_log_full: self.replica.is_log_full(),
            encrypts_by_default: self.config.encrypts_by_default,
            location: self.location(),
        }
    }

    fn location(&self) -> Location {
        let slow = self.engine.slow_links();
        let peers = lock(&self.peers);
        let failing = peers.iter().filter(|(_, peer)| peer.error.is_some());
        let unreachable = failing.map(|(node, _)| *node).collect();
        Location { zone: self.config.zone.clone(), unreachable, slow }
    }

    /// A record for every node of a topology, this one included.
    pub(crate) fn records(&self, topology: &Topology) -> BTreeMap<NodeId, PeerRecord> {
        let mut own = PeerRecord::default();
        own.heard(self.report(), self.now());
        own.reaches_us = true;
        own.clock_offset_ms = Some(0);
        let peers = lock(&self.peers);
        let record = |node: &NodeId| {
            let known = if *node == self.id.node { Some(&own) } else { peers.get(node) };
            (*node, known.cloned().unwrap_or_else(|| PeerRecord::unheard(self.now())))
        };
        topology.nodes.keys().map(record).collect()
    }

    /// Asks the owner to stop this node. The first reason counts.
    pub(crate) fn request_exit(&self, exit: Exit) {
        self.exit.send_if_modified(|current| {
            let is_first = current.is_none();
            current.get_or_insert(exit);
            is_first
        });
    }
}
