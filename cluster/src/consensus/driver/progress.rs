//! What leader and followers tell each other besides raft's own messages, and the resulting status.

use std::collections::BTreeMap;
use std::time::Duration;

use coffer_storage_engine::replica::RaftPosition;
use raft::eraftpb::{Message, MessageType};

use super::Driver;
use crate::consensus::status::{ConsensusStats, Follower, RaftState};
use crate::consensus::wire::{FollowerStatus, LeaderStatus, PeerMessage};

/// For how long a follower's status is believed.
const STATUS_VALID_FOR: Duration = Duration::from_secs(1);
/// A node is caught up if it has applied all that was committed this long ago.
const CAUGHT_UP_WITHIN: Duration = Duration::from_secs(2);

#[derive(Default)]
pub(super) struct Progress {
    /// By raft id, from the terms in which this node led.
    reports: BTreeMap<u64, Report>,
    pub(super) applied_by_all: u64,
    pub(super) needs_snapshot: bool,
    leader_clock: Option<ClockReading>,
}

/// The leader's monotonic time when it sent a status, and this node's when that arrived.
#[derive(Clone, Copy)]
struct ClockReading {
    term: u64,
    sent_at: Duration,
    received_at: Duration,
}

struct Report {
    status: FollowerStatus,
    received_at: Duration,
}

impl Driver {
    pub(super) fn tick_progress(&mut self) {
        // In the same frame as the heartbeat.
        if self.leads() && self.node.raft.heartbeat_elapsed() == 0 {
            self.send_leader_status();
        }
    }

    /// The least that the leader's clock will show at a time of this node's. `None` until the
    /// leader of this term has sent a status.
    pub(super) fn by_leader_clock(&self, time: Duration) -> Option<Duration> {
        if self.leads() {
            return Some(time);
        }
        let reading = self.progress.leader_clock.filter(|reading| reading.term == self.term())?;
        Some(reading.sent_at.saturating_add(time).saturating_sub(reading.received_at))
    }

    pub(super) fn send_leader_status(&mut self) {
        self.progress.reports.retain(|id, _| self.members.contains_key(id));
        let followers: Vec<_> =
            self.members.keys().copied().filter(|id| *id != self.id()).collect();
        let applied = followers.iter().map(|id| self.applied_by(*id));
        let applied_by_all = applied.fold(self.applied.index, u64::min);
        self.progress.applied_by_all = applied_by_all;
        let base = self.node.store().base();
        for id in followers {
            let Some(progress) = self.node.raft.prs().get(id) else { continue };
            let status = LeaderStatus {
                term: self.term(),
                sent_at: self.now,
                matched: progress.matched,
                applied_by_all,
                trimmed: (progress.next_idx <= base.index).then_some(base),
            };
            self.send(id, PeerMessage::LeaderStatus(status));
        }
    }

    pub(super) fn on_leader_status(&mut self, from: u64, status: LeaderStatus) {
        if status.term < self.term() || !self.members.contains_key(&self.id()) {
            return;
        }
        if status.matched > self.last_index() {
            return self.retire_for_lost_entry(status.matched);
        }
        // A higher term counts only once raft's own messages bring it: the leader may not have flushed it.
        if status.term > self.term() {
            return;
        }
        let LeaderStatus { term, sent_at, .. } = status;
        self.progress.leader_clock = Some(ClockReading { term, sent_at, received_at: self.now });
        self.progress.applied_by_all = status.applied_by_all;
        self.progress.needs_snapshot =
            status.trimmed.is_some_and(|base| !self.resume_at(from, base));
        let caught_up_at = self.barriers.caught_up_at.filter(|_| self.can_apply());
        let status = FollowerStatus {
            applied: self.applied.index,
            is_caught_up: caught_up_at.is_some_and(|time| self.since(time) < CAUGHT_UP_WITHIN),
            can_lead: self.can_lead(),
        };
        self.send(from, PeerMessage::FollowerStatus(status));
    }

    /// The leader sends nothing, since it believes that this node needs trimmed entries. After a
    /// snapshot that is wrong, and acknowledging the last trimmed entry says so.
    fn resume_at(&mut self, leader: u64, base: RaftPosition) -> bool {
        let log = &self.node.raft.raft_log;
        if log.committed < base.index && !log.match_term(base.index, base.term) {
            return false;
        }
        self.step(Message {
            msg_type: MessageType::MsgAppend,
            from: leader,
            to: self.id(),
            term: self.term(),
            index: base.index,
            log_term: base.term,
            commit: base.index,
            ..Message::default()
        });
        true
    }

    pub(super) fn on_follower_status(&mut self, from: u64, status: FollowerStatus) {
        self.progress.reports.insert(from, Report { status, received_at: self.now });
    }

    pub(super) fn recent_status(&self, id: u64) -> Option<FollowerStatus> {
        let report = self.progress.reports.get(&id)?;
        (self.since(report.received_at) < STATUS_VALID_FOR).then_some(report.status)
    }

    pub(super) fn heard_at(&self, id: u64) -> Option<Duration> {
        self.progress.reports.get(&id).map(|report| report.received_at)
    }

    fn applied_by(&self, id: u64) -> u64 {
        self.progress.reports.get(&id).map_or(0, |report| report.status.applied)
    }

    pub(crate) fn status(&self) -> RaftState {
        let leader = self.leadership().leader;
        let is_leader = self.leads() && leader.is_some();
        let others = self.members.iter().filter(|(id, _)| is_leader && **id != self.id());
        let log = self.node.store();
        RaftState {
            term: self.term(),
            leader,
            is_leader,
            caught_up_at: self.barriers.caught_up_at,
            need: self.need(),
            followers: others.map(|(id, member)| (member.node, self.follower(*id))).collect(),
            stats: ConsensusStats {
                term: self.term(),
                committed: self.committed(),
                applied: self.applied.index,
                log_entries: log.last() - log.base().index,
                log_bytes: log.bytes_after(log.base().index),
                is_leader,
                has_leader: leader.is_some(),
                ..self.stats
            },
        }
    }

    fn follower(&self, id: u64) -> Follower {
        Follower { is_caught_up: self.recent_status(id).is_some_and(|status| status.is_caught_up) }
    }
}
