//! The leader's job of bringing the topology up to date: addresses, zones, nodes that have joined or
//! left, voters, and the level. It also records `encryption.by_default`. It keeps no state of its own,
//! so the next leader simply continues.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use coffer_storage_engine::jobs;
use coffer_storage_engine::replica::{
    NodeInfo, PREVIOUS_LEVEL, Phase, Role, Topology, TopologyChange,
};
use coffer_types::NodeId;

use super::changes::commit;
use super::member::Member;
use super::peers::PeerRecord;
use super::readiness::is_drained;
use super::voters::{self, Fitness, Nominee, Step};
use super::zones;
use crate::consensus::RaftState;

const CHECK_EVERY: Duration = Duration::from_millis(250);
/// How long a voter may be out of service before a learner takes its place.
const REPLACE_AFTER: Duration = Duration::from_mins(1);
/// How long a drained node keeps serving while it is not ready, so that balancers notice first.
const REMOVE_AFTER: Duration = Duration::from_secs(5);
/// How long a replaced node stays at least. It may only be moving to another address, and scripts
/// that remove it by its address expect to find it.
const RETIRE_AFTER: Duration = Duration::from_secs(15);

pub(crate) async fn run(member: Arc<Member>) {
    let member = &*member;
    let mut leaving_since = BTreeMap::new();
    loop {
        let topology = member.topology();
        let is_leaving = |node: &NodeId| is_drained(&topology, *node) || member.is_replaced(*node);
        let leaving = topology.nodes.keys().copied().filter(is_leaving);
        let since =
            |node| (node, leaving_since.get(&node).copied().unwrap_or_else(|| member.now()));
        leaving_since = leaving.map(since).collect();
        let records = member.records(&topology);
        let view = View {
            member,
            topology,
            records,
            raft: member.raft.state(),
            leaving_since: &leaving_since,
        };
        if !jobs::step(take_step(&view)).await {
            record_encryption(&view).await;
            member.sleep(CHECK_EVERY).await;
        }
    }
}

/// Returns whether the topology has changed.
async fn take_step(view: &View<'_>) -> bool {
    let member = view.member;
    let of_nodes = view.topology.nodes.iter().find_map(|(node, info)| view.update(*node, info));
    let of_zones = || zones::next_change(member, &view.topology, &view.records).ok().flatten();
    let change = view.raise_level().or(of_nodes).or_else(of_zones).or_else(|| view.change_role());
    let Some(change) = change else {
        return false;
    };
    if let TopologyChange::SetRole { node, .. } | TopologyChange::RemoveDrained { node } = change
        && node == member.id.node
    {
        // Its successor makes the change, so that the cluster is never without a leader.
        member.raft.transfer_leadership().await;
        return false;
    }
    match commit(member, change.clone()).await {
        Ok(()) => log_change(&change),
        Err(error) => tracing::debug!(?change, %error, "the topology was not changed"),
    }
    member.topology().epoch != view.topology.epoch
}

/// One node turns it on. Turning it off takes all, because one that is away may have the setting.
async fn record_encryption(view: &View<'_>) {
    let reports = || view.records.values().map(PeerRecord::current);
    let is_on = reports().flatten().any(|report| report.encrypts_by_default);
    // The previous release reports the setting only once it has started.
    let is_known = is_on || reports().all(|report| report.is_some_and(|it| it.is_ready));
    if is_known && let Err(error) = view.member.engine.encrypt_in_cluster(is_on).await {
        tracing::debug!(%error, "encryption.by_default was not recorded");
    }
}

fn log_change(change: &TopologyChange) {
    match change {
        TopologyChange::SetAddress { node, address } => {
            tracing::info!(%node, address, "a node has moved");
        }
        TopologyChange::SetPhase { node, .. } => tracing::info!(%node, "a node has joined"),
        TopologyChange::SetRole { node, role, .. } => {
            tracing::info!(%node, ?role, "a node has a new role");
        }
        TopologyChange::RemoveDrained { node } => tracing::info!(%node, "removed a drained node"),
        TopologyChange::RemoveReplaced { node, .. } => {
            tracing::info!(%node, "removed a replaced node");
        }
        TopologyChange::SetZone { node, zone } => {
            tracing::info!(%node, zone, "a node has a new zone");
        }
        TopologyChange::RaiseLevel(level) if *level > PREVIOUS_LEVEL => {
            tracing::info!(cluster_level = level, "all nodes are upgraded");
        }
        _ => {}
    }
}

struct View<'a> {
    member: &'a Member,
    topology: Arc<Topology>,
    records: BTreeMap<NodeId, PeerRecord>,
    raft: Arc<RaftState>,
    leaving_since: &'a BTreeMap<NodeId, Duration>,
}

impl View<'_> {
    fn fitness(&self, node: NodeId) -> Fitness {
        let record = &self.records[&node];
        let is_caught_up = self.raft.followers.get(&node).is_some_and(|one| one.is_caught_up);
        // What is known about a node's former raft id says nothing about its new one.
        let raft_id = self.topology.nodes[&node].raft_id;
        let has_its_id = record.current().is_some_and(|report| report.raft_id == raft_id);
        match record.out_since {
            _ if node == self.member.id.node => Fitness::Leading,
            Some(since) if self.member.now() >= since + REPLACE_AFTER => Fitness::Lost,
            None if is_caught_up && has_its_id => Fitness::Working,
            _ => Fitness::Unavailable,
        }
    }

    fn update(&self, node: NodeId, info: &NodeInfo) -> Option<TopologyChange> {
        let address = self.member.peer(node)?.address;
        if address != info.address && self.records[&node].is_up() {
            return Some(TopologyChange::SetAddress { node, address });
        }
        // A node that responds but cannot log never closes its writer epochs, and drains wait for them.
        if self.records[&node].is_up() && self.fitness(node) == Fitness::Lost {
            let epochs: Vec<_> = self.topology.epochs_of(node).collect();
            if !epochs.is_empty() {
                return Some(TopologyChange::CloseEpochs(epochs));
            }
        }
        let has_drives = self.topology.slots_of(node).next().is_some();
        let has_waited = |delay| {
            self.leaving_since.get(&node).is_some_and(|at| self.member.now() >= *at + delay)
        };
        let change = match info.phase {
            Phase::Joining if has_drives && self.fitness(node) >= Fitness::Working => {
                TopologyChange::SetPhase { node, phase: Phase::Active }
            }
            Phase::Draining
                if !has_drives && has_waited(REMOVE_AFTER) && info.role == Role::Learner =>
            {
                TopologyChange::RemoveDrained { node }
            }
            // While an extent names its drives, the old disks may be needed again.
            _ if info.role == Role::Learner
                && has_waited(RETIRE_AFTER)
                && self.member.is_replaced(node)
                && self.member.engine.holds_no_shards(node) =>
            {
                TopologyChange::RemoveReplaced { node, epoch: self.topology.epoch }
            }
            _ => return None,
        };
        // A change that is always rejected would keep all others from being made.
        (*self.topology).clone().apply(&change).is_ok().then_some(change)
    }

    fn change_role(&self) -> Option<TopologyChange> {
        let joined = self.topology.nodes.iter().filter(|(_, info)| info.phase != Phase::Joining);
        let nominee = |(node, info): (&NodeId, &NodeInfo)| Nominee {
            node: *node,
            is_voter: info.role == Role::Voter,
            domain: self.topology.domain_of(*node),
            is_draining: info.phase == Phase::Draining || self.member.is_replaced(*node),
            fitness: self.fitness(*node),
        };
        let (node, role) = match voters::next_step(&joined.map(nominee).collect::<Vec<_>>())? {
            Step::Promote(node) => (node, Role::Voter),
            Step::Demote(node) => (node, Role::Learner),
        };
        Some(TopologyChange::SetRole { node, raft_id: self.topology.nodes[&node].raft_id, role })
    }

    /// A node that is away may return with the previous release, so all must be up. Older releases
    /// are shut out at once.
    fn raise_level(&self) -> Option<TopologyChange> {
        if self.topology.level < PREVIOUS_LEVEL {
            return Some(TopologyChange::RaiseLevel(PREVIOUS_LEVEL));
        }
        let levels = self.records.values().map(|record| Some(record.current()?.max_level));
        let lowest = levels.min().flatten()?;
        (lowest > self.topology.level).then_some(TopologyChange::RaiseLevel(lowest))
    }
}
