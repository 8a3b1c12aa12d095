//! The leader's side of a command: it is appended or declined at once, and never queued.

use std::collections::BTreeMap;
use std::mem;
use std::time::Duration;

use bytes::Bytes;
use coffer_storage_engine::ports::network::encode;
use coffer_storage_engine::replica::Rejection;

use super::Driver;
use crate::consensus::stored::{LogEntry, Payload};
use crate::consensus::wire::{PeerMessage, RequestId};

/// Commands are declined while the leader has this many bytes that it has not applied.
const UNAPPLIED_MAX: u64 = 16 << 20;

/// The engine's say in what the leader appends.
pub(crate) trait Gate: Send {
    /// The data of the command's entry, which is then appended. All earlier terms are applied.
    fn admit(&mut self, term: u64, command: &[u8]) -> Result<Bytes, Rejection>;

    /// Whether the command may change the voters or learners.
    fn changes_members(&self, command: &[u8]) -> bool;
}

pub(super) struct Admission {
    gate: Box<dyn Gate>,
    /// For each raft id, the attempt up to which commands are ignored.
    fences: BTreeMap<u64, RequestId>,
    has_unsent_entries: bool,
}

impl Admission {
    pub(super) fn new(gate: Box<dyn Gate>) -> Self {
        Self { gate, fences: BTreeMap::new(), has_unsent_entries: false }
    }

    fn is_fenced(&self, id: RequestId) -> bool {
        let fence = self.fences.get(&id.raft_id);
        fence.is_some_and(|fence| fence.nonce == id.nonce && id.sequence <= fence.sequence)
    }
}

impl Driver {
    pub(super) fn on_propose(
        &mut self,
        id: RequestId,
        term: u64,
        expires: Duration,
        command: &[u8],
    ) {
        let changes_members = self.admission.gate.changes_members(command);
        let raft = &self.node.raft;
        let unapplied = raft.store().bytes_after(self.applied.index)
            + raft.raft_log.unstable.entries_size as u64;
        let is_open = self.serves(id, term)
            && self.applied.term == term
            && raft.lead_transferee.is_none()
            && self.fitness.failure().is_none()
            && unapplied < UNAPPLIED_MAX;
        // Majorities of two configurations overlap only if these differ by one voter.
        let must_wait = changes_members && raft.has_pending_conf();
        if !is_open || must_wait || self.now >= expires || self.admission.is_fenced(id) {
            return self.send(id.raft_id, PeerMessage::Declined { id, rejection: None });
        }
        let command = match self.admission.gate.admit(term, command) {
            Ok(data) => Payload(data),
            Err(rejection) => {
                let rejection = Some(rejection);
                return self.send(id.raft_id, PeerMessage::Declined { id, rejection });
            }
        };
        // `propose` would send a message per command, and parse changes of members as protobuf.
        let index = self.last_index() + 1;
        let entry = LogEntry { term, changes_members, request: Payload(encode(&id)), command };
        let is_appended = self.node.raft.append_entry(&mut [entry.into_entry(index)]);
        assert!(is_appended, "the library has no limit on uncommitted entries");
        if changes_members {
            self.node.raft.pending_conf_index = index;
        }
        self.admission.has_unsent_entries = true;
    }

    pub(super) fn on_fence(&mut self, id: RequestId, term: u64) {
        if self.serves(id, term) {
            if !self.admission.is_fenced(id) {
                self.admission.fences.insert(id.raft_id, id);
            }
            self.send(id.raft_id, PeerMessage::Fenced { id, term, index: self.last_index() });
        }
    }

    /// Whether this node leads in that term, and the request is from a member.
    pub(super) fn serves(&self, id: RequestId, term: u64) -> bool {
        self.leads() && term == self.term() && self.members.contains_key(&id.raft_id)
    }

    /// Sends new entries when the leader's own flush of them begins, so that all nodes flush the same
    /// batches at the same time.
    pub(super) fn broadcast_entries(&mut self) {
        if self.flushes.running_since().is_none()
            && mem::take(&mut self.admission.has_unsent_entries)
            && self.leads()
        {
            self.node.raft.bcast_append();
        }
    }
}
