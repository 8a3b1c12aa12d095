//! Read barriers: a node learns a commit position that the leader had after the barrier began, and
//! waits until it has applied that.
//!
//! Barriers share the node's *next* request, and requests share the leader's *next* confirmation by a
//! majority. Neither is ever repeated under its old id, because a late response to the first would
//! then count for callers that came after it.

use std::collections::{BTreeMap, VecDeque};
use std::mem;
use std::time::Duration;

use coffer_storage_engine::PlantedBug;
use coffer_storage_engine::replica::Barrier;
use raft::ReadState;
use tokio::sync::oneshot;

use super::Driver;
use crate::consensus::wire::{PeerMessage, RequestId};

const TIMEOUT: Duration = Duration::from_secs(8);
/// A request of this age may have been lost on the way.
const RETRY_AFTER: Duration = Duration::from_millis(300);
/// How often an idle node begins a barrier of its own. That one passes shows that it is ready.
const PROBE_EVERY: Duration = Duration::from_millis(400);

/// Dropped if the barrier fails.
pub(crate) type BarrierReply = oneshot::Sender<Barrier>;

pub(crate) struct PassedBarrier {
    pub(crate) reply: BarrierReply,
    pub(crate) barrier: Barrier,
}

#[derive(Default)]
pub(super) struct Barriers {
    /// Those that wait for a position, oldest first.
    waiting: VecDeque<Waiter>,
    /// Those that wait until their position is applied.
    positioned: VecDeque<Positioned>,
    last_sequence: u64,
    outstanding: Option<Request>,
    last_began: Option<Duration>,
    pub(super) caught_up_at: Option<Duration>,
    confirmations: Confirmations,
}

struct Waiter {
    /// `None` for a probe.
    reply: Option<BarrierReply>,
    began: Duration,
    /// The first request that is sent after it began.
    sequence: u64,
}

struct Positioned {
    waiter: Waiter,
    index: u64,
    barrier: Barrier,
}

#[derive(Clone, Copy)]
struct Request {
    term: u64,
    sent_at: Duration,
}

/// The leader's side. Only the latest request of a node is kept, since its response serves all before.
#[derive(Default)]
struct Confirmations {
    term: u64,
    round: u64,
    running: BTreeMap<u64, RequestId>,
    next: BTreeMap<u64, RequestId>,
}

impl Driver {
    pub(crate) fn barrier(&mut self, reply: BarrierReply) {
        self.stats.barriers += 1;
        if self.planted.is(PlantedBug::NoBarrier)
            && let Some(leader) = self.leadership().leader
        {
            let barrier = Barrier { leader, term: self.term() };
            self.output.barriers.push(PassedBarrier { reply, barrier });
        } else if !self.is_stranded() {
            self.begin_barrier(Some(reply));
        }
    }

    fn begin_barrier(&mut self, reply: Option<BarrierReply>) {
        let sequence = self.barriers.last_sequence + 1;
        self.barriers.waiting.push_back(Waiter { reply, began: self.now, sequence });
        self.barriers.last_began = Some(self.now);
    }

    pub(super) fn tick_barriers(&mut self) {
        if self.barriers.last_began.is_none_or(|began| self.since(began) >= PROBE_EVERY) {
            self.begin_barrier(None);
        }
        let now = self.now;
        let is_stranded = self.is_stranded();
        let may_pass = |waiter: &Waiter| !is_stranded && now < waiter.began + TIMEOUT;
        self.barriers.waiting.retain(may_pass);
        self.barriers.positioned.retain(|positioned| may_pass(&positioned.waiter));
    }

    pub(super) fn request_barrier(&mut self) {
        let term = self.term();
        let outstanding = self.barriers.outstanding;
        let is_fresh = |last: Request| last.term == term && self.since(last.sent_at) < RETRY_AFTER;
        if self.barriers.waiting.is_empty() || outstanding.is_some_and(is_fresh) {
            return;
        }
        let Some(leader) = self.leader() else { return };
        if outstanding.is_some() && self.planted.is(PlantedBug::BarrierIdReused) {
            for waiter in &mut self.barriers.waiting {
                waiter.sequence = self.barriers.last_sequence;
            }
        } else {
            self.barriers.last_sequence += 1;
        }
        self.barriers.outstanding = Some(Request { term, sent_at: self.now });
        self.stats.barrier_rounds += 1;
        let id = self.request_id(self.barriers.last_sequence);
        self.send(leader, PeerMessage::BarrierRequest { id, term });
    }

    pub(super) fn on_barrier_response(&mut self, from: u64, id: RequestId, term: u64, index: u64) {
        let Some(leader) = self.node_id(from).filter(|_| self.is_own(id)) else { return };
        let Barriers { waiting, positioned, last_sequence, outstanding, .. } = &mut self.barriers;
        if id.sequence == *last_sequence {
            *outstanding = None;
        }
        let barrier = Barrier { leader, term };
        let served = waiting.partition_point(|waiter| waiter.sequence <= id.sequence);
        positioned.extend(waiting.drain(..served).map(|waiter| Positioned {
            waiter,
            index,
            barrier,
        }));
    }

    pub(super) fn pass_barriers(&mut self) {
        let Barriers { positioned, caught_up_at, .. } = &mut self.barriers;
        let passed = positioned.iter().take_while(|next| next.index <= self.applied.index).count();
        for Positioned { waiter, barrier, .. } in positioned.drain(..passed) {
            *caught_up_at = Some(waiter.began);
            self.output.barriers.extend(waiter.reply.map(|reply| PassedBarrier { reply, barrier }));
        }
    }

    pub(super) fn on_barrier_request(&mut self, id: RequestId, term: u64) {
        if !self.serves(id, term) {
            return;
        }
        // The sender was in this term after its barriers began, and so is the leader. If the two are a
        // majority, no later term had committed anything by then.
        let witnesses = [self.id(), id.raft_id].into_iter().collect();
        if self.node.raft.commit_to_current_term() && self.node.raft.prs().has_quorum(&witnesses) {
            let index = self.committed();
            return self.send(id.raft_id, PeerMessage::BarrierResponse { id, term, index });
        }
        let confirmations = &mut self.barriers.confirmations;
        if confirmations.term != term {
            *confirmations =
                Confirmations { term, round: confirmations.round, ..Confirmations::default() };
        }
        confirmations.next.insert(id.raft_id, id);
    }

    /// Asks a majority whether this node still leads. Heartbeats repeat the question until they do.
    pub(super) fn confirm_leadership(&mut self) {
        let Confirmations { term, running, next, .. } = &self.barriers.confirmations;
        let is_due = running.is_empty() && !next.is_empty() && *term == self.term();
        // The library drops the question silently unless these hold.
        if is_due && self.leads() && self.node.raft.commit_to_current_term() {
            let confirmations = &mut self.barriers.confirmations;
            confirmations.running = mem::take(&mut confirmations.next);
            confirmations.round += u64::from(!self.planted.is(PlantedBug::BarrierIdReused));
            self.node.read_index(confirmations.round.to_le_bytes().to_vec());
        }
    }

    pub(super) fn on_leadership_confirmed(&mut self, read: &ReadState) {
        let Confirmations { term, round, .. } = self.barriers.confirmations;
        if read.request_ctx == round.to_le_bytes() {
            for (to, id) in mem::take(&mut self.barriers.confirmations.running) {
                self.send(to, PeerMessage::BarrierResponse { id, term, index: read.index });
            }
        }
    }
}
