//! The commands that were submitted on this node, until their outcome is known.
//!
//! A command must not be applied twice. So each attempt is for the leader of one term, and another
//! follows only when it is certain that the last will never be committed:
//! - the leader has declined it;
//! - this node has applied an entry of a later term without seeing it; or
//! - the leader has fenced it at an index, and this node has applied that without seeing it.
//!
//! An attempt expires no later than its caller's timeout. So a command with an unknown outcome is in
//! the log by then or never, and cannot undo what the client writes next.

use std::collections::BTreeMap;
use std::mem;
use std::time::Duration;

use bytes::Bytes;
use coffer_storage_engine::PlantedBug;
use coffer_storage_engine::metadata::Applied;
use coffer_storage_engine::replica::{Rejection, SubmitError};
use raft::eraftpb::Entry;
use tokio::sync::oneshot;

use super::Driver;
use crate::consensus::stored::Payload;
use crate::consensus::wire::{PeerMessage, RequestId};

/// How long a caller waits. A command that is bound to a term has no timeout while that lasts.
const TIMEOUT: Duration = Duration::from_secs(10);
/// An attempt of this age may have been lost on the way.
const FENCE_AFTER: Duration = Duration::from_millis(500);

/// A command and its caller.
pub(crate) struct Submission {
    pub(crate) command: Bytes,
    /// The only term in which it may be committed.
    pub(crate) term: Option<u64>,
    pub(crate) reply: oneshot::Sender<Result<Applied, SubmitError>>,
}

#[derive(Default)]
pub(super) struct Commands {
    /// Sent as soon as there is a leader.
    unsent: Vec<Pending>,
    /// Sent again at the next tick.
    declined: Vec<Pending>,
    /// By sequence number, and so also by term and age.
    attempts: BTreeMap<u64, Attempt>,
    last_sequence: u64,
}

struct Pending {
    submission: Submission,
    deadline: Duration,
}

struct Attempt {
    pending: Pending,
    term: u64,
    sent_at: Duration,
    fenced_at: Option<u64>,
}

impl Pending {
    fn finish(self, result: Result<Applied, SubmitError>) {
        // The caller may have given up.
        let _ = self.submission.reply.send(result);
    }
}

impl Driver {
    pub(crate) fn submit(&mut self, submission: Submission) {
        self.stats.proposals += 1;
        self.commands.unsent.push(Pending { submission, deadline: self.now + TIMEOUT });
    }

    pub(super) fn send_commands(&mut self) {
        let mut unsent = self.take_failed_attempts();
        unsent.append(&mut self.commands.unsent);
        let term = self.term();
        // By the time this node has applied an entry of the term, the leader is about ready.
        let leader = self.leader().filter(|_| self.applied.term == term);
        let cannot_apply = !self.can_apply();
        for pending in unsent {
            let Submission { command, term: bound, reply } = &pending.submission;
            let is_overdue =
                self.now >= pending.deadline || bound.is_some_and(|bound| bound != term);
            if cannot_apply || is_overdue || reply.is_closed() {
                pending.finish(Err(SubmitError::NotCommitted));
            } else if let Some(leader) = leader
                && let Some(expires) = self.by_leader_clock(pending.deadline)
            {
                self.commands.last_sequence += 1;
                let id = self.request_id(self.commands.last_sequence);
                let command = Payload(command.clone());
                let attempt = Attempt { pending, term, sent_at: self.now, fenced_at: None };
                self.commands.attempts.insert(id.sequence, attempt);
                self.send(leader, PeerMessage::Propose { id, term, expires, command });
            } else {
                self.commands.unsent.push(pending);
            }
        }
    }

    /// Removes the attempts that will never be committed. They are always the oldest.
    fn take_failed_attempts(&mut self) -> Vec<Pending> {
        let resends_early = self.planted.is(PlantedBug::CommandResentEarly);
        let term = if resends_early { self.term() } else { self.applied.term };
        let index = if resends_early { u64::MAX } else { self.applied.index };
        let mut failed = Vec::new();
        while let Some(oldest) = self.commands.attempts.first_entry()
            && (oldest.get().term < term || oldest.get().fenced_at.is_some_and(|at| at <= index))
        {
            tracing::debug!(sequence = oldest.key(), "a command was not committed");
            failed.push(oldest.remove().pending);
        }
        failed
    }

    pub(super) fn complete_command(&mut self, entry: &Entry, outcome: Applied) {
        if let Ok(id) = postcard::from_bytes(&entry.context)
            && let Some(attempt) = self.take_attempt(id)
        {
            attempt.pending.finish(Ok(outcome));
        }
    }

    pub(super) fn on_declined(&mut self, id: RequestId, rejection: Option<Rejection>) {
        let Some(Attempt { pending, .. }) = self.take_attempt(id) else { return };
        match rejection {
            Some(rejection) => pending.finish(Err(SubmitError::Rejected(rejection))),
            None => self.commands.declined.push(pending),
        }
    }

    pub(super) fn on_fenced(&mut self, id: RequestId, term: u64, index: u64) {
        if self.is_own(id) {
            for (_, attempt) in self.commands.attempts.range_mut(..=id.sequence) {
                if attempt.term == term {
                    attempt.fenced_at.get_or_insert(index);
                }
            }
        }
    }

    fn take_attempt(&mut self, id: RequestId) -> Option<Attempt> {
        if self.is_own(id) { self.commands.attempts.remove(&id.sequence) } else { None }
    }

    pub(super) fn tick_commands(&mut self) {
        let now = self.now;
        let is_stranded = self.is_stranded();
        // Even while the drives fail: a caller that gave up would release its lock, and the command
        // could be applied under the next holder.
        let live_term = self.leads().then(|| self.term());
        let Commands { unsent, declined, attempts, .. } = &mut self.commands;
        unsent.splice(..0, mem::take(declined));
        let sent = attempts.values_mut().map(|attempt| &mut attempt.pending);
        for pending in unsent.iter_mut().chain(sent) {
            if live_term.is_some() && pending.submission.term == live_term {
                pending.deadline = now + TIMEOUT;
            }
        }
        let overdue =
            |_: &u64, attempt: &mut Attempt| is_stranded || now >= attempt.pending.deadline;
        for (sequence, attempt) in attempts.extract_if(.., overdue) {
            tracing::debug!(sequence, term = attempt.term, "the outcome of a command is unknown");
            self.stats.unknown_outcomes += 1;
            attempt.pending.finish(Err(SubmitError::Unknown));
        }
        self.fence_old_attempts();
    }

    fn fence_old_attempts(&mut self) {
        let term = self.term();
        let newest = self.commands.attempts.iter().rfind(|(_, attempt)| {
            attempt.term == term
                && attempt.fenced_at.is_none()
                && self.since(attempt.sent_at) >= FENCE_AFTER
        });
        if let Some((&sequence, _)) = newest
            && let Some(leader) = self.leader()
        {
            self.send(leader, PeerMessage::Fence { id: self.request_id(sequence), term });
        }
    }
}
