//! Every node pings every other, for ever, and tells its engine who is up.

use std::collections::btree_map::Entry;
use std::future::pending;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use coffer_storage_engine::jobs::{JobSpec, Step};
use coffer_storage_engine::ports::network::{Channel, NetworkError, Peer, Service};
use coffer_storage_engine::replica::{Liveness, NODES_MAX, PeerState};
use coffer_types::NodeId;

use super::client::{advice, no_response};
use super::clocks::is_own_clock_wrong;
use super::member::Member;
use super::peers::{PeerRecord, Verdict};
use super::protocol::{Ping, Pong, Request, Standing};
use crate::error::{Exit, StartError};
use crate::tasks::{lock, timeout};

pub(super) const PING_EVERY: Duration = Duration::from_millis(500);
/// A node is away after this much silence.
pub(crate) const AWAY_AFTER: Duration = Duration::from_secs(3);

/// Keeps one task for each other node of the topology.
pub(crate) async fn run(member: Arc<Member>) {
    let mut changes = member.replica.watch_topology();
    loop {
        let step = Step::begin();
        let topology = Arc::clone(&changes.borrow_and_update());
        {
            let mut peers = lock(&member.peers);
            peers.retain(|node, _| topology.nodes.contains_key(node));
            for node in topology.nodes.keys().filter(|node| **node != member.id.node) {
                if let Entry::Vacant(entry) = peers.entry(*node) {
                    entry.insert(PeerRecord::unheard(member.now()));
                    let (spec, node) = (JobSpec::every_node("ping").event_driven(), *node);
                    let ping = move |member| keep_pinging(member, node);
                    member.spawn_job(spec.instance(node.to_string()), ping);
                }
            }
        }
        publish(&member);
        step.succeed();
        changes.changed().await;
    }
}

fn publish(member: &Member) {
    // Under the lock, so that an older state never replaces a newer one.
    let peers = lock(&member.peers);
    // If all respond slowly, the cause is this node, or load.
    let has_quick_peer = peers.values().any(PeerRecord::is_quick);
    let state =
        |peer: &PeerRecord| PeerState { is_slow: has_quick_peer && peer.is_slow(), ..peer.state() };
    let mut liveness: Liveness = peers.iter().map(|(node, peer)| (*node, state(peer))).collect();
    let own = PeerState { is_log_full: member.replica.is_log_full(), ..PeerState::default() };
    liveness.insert(member.id.node, own);
    member.liveness.set(liveness);
    // The last report of a node that is away counts too.
    let mut reports = peers.values().filter_map(|peer| peer.report.as_ref());
    let any_encrypts = reports.any(|report| report.encrypts_by_default);
    member.engine.encrypt_by_default(member.config.encrypts_by_default || any_encrypts);
    member.raft.avoid_leading(is_own_clock_wrong(&peers) || member.replica.is_hung());
}

async fn keep_pinging(member: Arc<Member>, node: NodeId) {
    let mut pinger = Pinger { member: &member, node, silence: None };
    while let Some(peer) = member.peer(node) {
        if let Err(error) = pinger.session(&peer).await {
            pinger.note_failure(&peer, error);
            pinger.wait(PING_EVERY, pending::<()>()).await;
        }
    }
}

struct Pinger<'a> {
    member: &'a Member,
    node: NodeId,
    /// For how long this process has waited since the node's last response; `None` while it is away.
    silence: Option<Duration>,
}

impl Pinger<'_> {
    /// The time until the node is away, but enough for one attempt.
    fn timeout(&self) -> Duration {
        AWAY_AFTER.saturating_sub(self.silence.unwrap_or_default()).max(PING_EVERY)
    }

    /// The result of `work`, or `None` after `limit`. It waits in steps, and a step that ends late
    /// counts no more than the others: a process that was paused has learned nothing about its peers.
    async fn wait<T>(&mut self, limit: Duration, work: impl Future<Output = T>) -> Option<T> {
        let mut work = pin!(work);
        let (member, mut left) = (self.member, limit);
        while !left.is_zero() {
            let (began, step) = (member.now(), left.min(PING_EVERY));
            let result = timeout(&*member.client.world.runtime, step, work.as_mut()).await;
            let took = if result.is_some() { member.now().saturating_sub(began) } else { step };
            self.silence = self.silence.map(|silence| silence + took.min(step));
            if result.is_some() {
                return result;
            }
            left = left.saturating_sub(step);
        }
        None
    }

    /// Pings on one channel until that fails, or the node moves or is removed.
    async fn session(&mut self, peer: &Peer) -> Result<(), NetworkError> {
        let member = self.member;
        let open = member.client.network.open(peer, Service::Membership);
        let mut channel = self.wait(self.timeout(), open).await.ok_or_else(no_response)??;
        while member.peer(self.node).as_ref() == Some(peer) {
            let asked_at = member.now();
            let response = self.wait(self.timeout(), exchange(member, &mut channel)).await;
            self.note_response(peer, response.ok_or_else(no_response)??, asked_at);
            // Reading meanwhile notices at once when the node stops.
            if let Some(frame) = self.wait(PING_EVERY, channel.receive_frame()).await {
                return Err(frame.err().unwrap_or(NetworkError::Malformed));
            }
        }
        Ok(())
    }

    fn note_response(&mut self, peer: &Peer, pong: Pong, asked_at: Duration) {
        let member = self.member;
        // A node that is behind may know of this node's removal, but not of its readmission.
        let is_behind = pong.report.epoch < member.topology().epoch;
        member.engine.note_drive_report(self.node, &pong.drives);
        if self.silence.replace(Duration::ZERO).is_none() {
            tracing::info!(node = %self.node, address = peer.address, "a node is up");
        }
        if let Some(record) = lock(&member.peers).get_mut(&self.node) {
            // A slow response says little about the clock.
            if member.now() < asked_at + PING_EVERY {
                let own = member.client.world.clock.wall().as_millis();
                let offset = pong.report.clock.as_millis().wrapping_sub(own);
                record.clock_offset_ms = Some(offset.cast_signed());
            }
            record.note_round_trip(member.now().saturating_sub(asked_at));
            record.reaches_us = pong.reaches_caller;
            record.heard(pong.report, asked_at);
        }
        publish(member);
        match pong.standing {
            Standing::Removed => lock(&member.findings).is_removed |= !is_behind,
            Standing::Member { raft_id } if raft_id > member.raft_id => {
                lock(&member.findings).superseded_in.get_or_insert(member.id.cluster);
            }
            Standing::Duplicate { address } => {
                member.request_exit(Exit::Failed(StartError::Duplicate(address).to_string()));
            }
            Standing::Member { .. } | Standing::Unknown => {}
        }
    }

    fn note_failure(&mut self, peer: &Peer, error: NetworkError) {
        let now = self.member.now();
        // A connection may break while both nodes are fine. Every other error comes from the peer.
        let is_silence = matches!(error, NetworkError::Unreachable(_));
        if is_silence && self.silence.is_some_and(|silence| silence < AWAY_AFTER) {
            return;
        }
        if let Some(record) = lock(&self.member.peers).get_mut(&self.node) {
            if self.silence.take().is_some() {
                let reason = advice(&error);
                tracing::info!(node = %self.node, address = peer.address, reason, "a node is offline");
            }
            record.lost(error, now);
        }
        publish(self.member);
    }
}

async fn exchange(member: &Member, channel: &mut Channel) -> Result<Pong, NetworkError> {
    let address = member.config.advertise.clone();
    channel.send(&Request::Ping(Ping { node: member.id.node, address, run: member.run })).await?;
    channel.receive().await
}

pub(super) fn respond(member: &Member, ping: &Ping) -> Pong {
    let mut standing = member.standing_of(ping.node);
    if standing == Standing::Unknown {
        note_newcomer(member, ping);
    } else if let Some(known) = member.peer(ping.node).filter(|at| at.address != ping.address) {
        let judge = |peer: &mut PeerRecord| peer.judge(ping, member.now());
        let verdict = lock(&member.peers).get_mut(&ping.node).map(judge);
        match verdict {
            Some(Verdict::Moved) => member.raft.set_address(ping.node, ping.address.clone()),
            Some(Verdict::Duplicate) => standing = Standing::Duplicate { address: known.address },
            Some(Verdict::Undecided) | None => {}
        }
    }
    // An earlier run of the caller may still count as up.
    let is_this_run = |peer: &PeerRecord| peer.current().is_some_and(|last| last.run == ping.run);
    let reaches_caller = lock(&member.peers).get(&ping.node).is_some_and(is_this_run);
    Pong { standing, reaches_caller, drives: member.engine.drive_report(), report: member.report() }
}

/// After a long absence, the leader may be a node that this one has never heard of.
fn note_newcomer(member: &Member, ping: &Ping) {
    let newcomers = &mut lock(&member.findings).newcomers;
    if newcomers.get(&ping.node) != Some(&ping.address) {
        if newcomers.len() >= NODES_MAX {
            newcomers.pop_first();
        }
        newcomers.insert(ping.node, ping.address.clone());
        member.raft.set_address(ping.node, ping.address.clone());
    }
}
