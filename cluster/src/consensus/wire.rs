//! The messages of the consensus service, version 1.
//!
//! Each node opens one channel to each peer, and only sends on it. The first frame is a [`Hello`];
//! every later one is a sequence of [`PeerMessage`]s. All are in postcard, so the order of fields and
//! variants is part of the protocol. The library's protobuf parser never sees input.

use std::time::Duration;

use coffer_storage_engine::ports::network::NetworkError;
use coffer_storage_engine::replica::{RaftPosition, Rejection};
use coffer_types::{ClusterId, NodeId};
use raft::eraftpb::{Message, MessageType};
use serde::{Deserialize, Serialize};

use super::starts::{Start, Starts};
use super::stored::{LogEntry, Payload};

pub(super) const VERSION: u8 = 1;

/// Far above any real term or index, and far below an overflow.
const NUMBER_MAX: u64 = 1 << 62;

/// The library's messages that travel, by their code.
const KINDS: [MessageType; 9] = [
    MessageType::MsgAppend,
    MessageType::MsgAppendResponse,
    MessageType::MsgHeartbeat,
    MessageType::MsgHeartbeatResponse,
    MessageType::MsgRequestPreVote,
    MessageType::MsgRequestPreVoteResponse,
    MessageType::MsgRequestVote,
    MessageType::MsgRequestVoteResponse,
    MessageType::MsgTimeoutNow,
];

/// Who sends on a channel, and to whom.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Hello {
    pub(super) version: u8,
    pub(super) cluster: ClusterId,
    pub(super) from: u64,
    pub(super) to: u64,
    /// With `address`, for a receiver whose topology is too old to have the sender.
    pub(super) node: NodeId,
    pub(super) address: String,
    pub(super) starts: Starts,
    /// The latest start of the receiver that the sender has seen.
    pub(super) receiver_start: Option<Start>,
}

/// Names one attempt to submit a command or to pass a barrier. No id is used twice.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct RequestId {
    pub(super) raft_id: u64,
    /// That of the node's start.
    pub(super) nonce: u64,
    pub(super) sequence: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum PeerMessage {
    Raft(RaftMessage),
    /// A command for the leader of this term, and for no other.
    Propose {
        id: RequestId,
        term: u64,
        /// By the leader's clock. From then on, its caller may have been told that it has failed.
        expires: Duration,
        command: Payload,
    },
    /// The command was not appended. Without a rejection it may be sent again.
    Declined {
        id: RequestId,
        rejection: Option<Rejection>,
    },
    /// Asks the leader to ignore the sender's commands up to this id, if they have not arrived yet.
    Fence {
        id: RequestId,
        term: u64,
    },
    /// Those commands are at or before this index, or will never be in the log.
    Fenced {
        id: RequestId,
        term: u64,
        index: u64,
    },
    /// Asks for the commit position. `term` is the sender's.
    BarrierRequest {
        id: RequestId,
        term: u64,
    },
    BarrierResponse {
        id: RequestId,
        term: u64,
        index: u64,
    },
    LeaderStatus(LeaderStatus),
    FollowerStatus(FollowerStatus),
    /// The sender continues on fewer drives once this start of it is flushed.
    RecordStart(Start),
    StartRecorded(Start),
}

/// Sent to each node with the periodic heartbeat.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct LeaderStatus {
    pub(super) term: u64,
    /// The leader's monotonic clock.
    pub(super) sent_at: Duration,
    /// Up to where the receiver has acknowledged the log.
    pub(super) matched: u64,
    /// Up to where all members have applied it.
    pub(super) applied_by_all: u64,
    /// The last trimmed entry, if the receiver seems to need it.
    pub(super) trimmed: Option<RaftPosition>,
}

/// The response to a [`LeaderStatus`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct FollowerStatus {
    pub(super) applied: u64,
    pub(super) is_caught_up: bool,
    pub(super) can_lead: bool,
}

/// The fields of the library's message that are in use.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct RaftMessage {
    kind: usize,
    term: u64,
    index: u64,
    /// In a heartbeat, where the library has no use for it: the term of the entry at `commit`.
    log_term: u64,
    commit: u64,
    commit_term: u64,
    reject: bool,
    reject_hint: u64,
    context: Payload,
    entries: Vec<LogEntry>,
}

impl RaftMessage {
    /// `None` for a kind that does not travel.
    pub(super) fn of(message: &Message) -> Option<Self> {
        Some(Self {
            kind: KINDS.iter().position(|kind| *kind == message.msg_type)?,
            term: message.term,
            index: message.index,
            log_term: message.log_term,
            commit: message.commit,
            commit_term: message.commit_term,
            reject: message.reject,
            reject_hint: message.reject_hint,
            context: Payload(message.context.clone()),
            entries: message.entries.iter().map(LogEntry::of).collect(),
        })
    }

    /// `None` if no node would send this. The library takes term 0 for a local message.
    pub(super) fn into_message(self, from: u64, to: u64) -> Option<Message> {
        if !(1..NUMBER_MAX).contains(&self.term) || self.index >= NUMBER_MAX {
            return None;
        }
        let entries = self.entries.into_iter().zip(self.index + 1..);
        Some(Message {
            msg_type: *KINDS.get(self.kind)?,
            from,
            to,
            term: self.term,
            index: self.index,
            log_term: self.log_term,
            commit: self.commit,
            commit_term: self.commit_term,
            reject: self.reject,
            reject_hint: self.reject_hint,
            context: self.context.0,
            entries: entries.map(|(entry, index)| entry.into_entry(index)).collect(),
            ..Message::default()
        })
    }
}

pub(super) fn decode_frame(mut frame: &[u8]) -> Result<Vec<PeerMessage>, NetworkError> {
    let mut messages = Vec::new();
    while !frame.is_empty() {
        let (message, rest) = postcard::take_from_bytes(frame).or(Err(NetworkError::Malformed))?;
        messages.push(message);
        frame = rest;
    }
    Ok(messages)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::stored::append;

    const APPEND: &[u8] = b"\0\0\x05\x09\x04\x08\0\0\0\0\x01\x05\0\x02id\x03put";

    fn raft_message(frame: &[u8]) -> Option<Message> {
        let PeerMessage::Raft(message) = decode_frame(frame).unwrap().remove(0) else { panic!() };
        message.into_message(1, 2)
    }

    #[test]
    fn golden_frame() {
        let golden = [APPEND, &[6, 2, 7, 1, 5, 8]].concat();
        let messages = decode_frame(&golden).unwrap();
        let id = RequestId { raft_id: 2, nonce: 7, sequence: 1 };
        assert_eq!(messages[1], PeerMessage::BarrierResponse { id, term: 5, index: 8 });
        assert_eq!(messages.iter().fold(Vec::new(), |frame, next| append(next, frame)), golden);

        let message = raft_message(APPEND).unwrap();
        assert_eq!(message.msg_type, MessageType::MsgAppend);
        assert_eq!([message.term, message.index, message.log_term, message.commit], [5, 9, 4, 8]);
        assert_eq!(message.entries[0].index, 10);
    }

    #[test]
    fn malformed_messages_do_not_reach_the_library() {
        for len in 1..APPEND.len() {
            assert_eq!(decode_frame(&APPEND[..len]), Err(NetworkError::Malformed));
        }
        assert_eq!(raft_message(&[&[0, 9], &APPEND[2..]].concat()), None, "unknown kind");
        assert_eq!(raft_message(&[&[0, 0, 0], &APPEND[3..]].concat()), None, "term 0");
    }
}
