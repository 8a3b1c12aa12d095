//! What the driver keeps in the consensus log, version 1.
//!
//! The state is a version byte and a [`DurableState`] in postcard; an entry is a [`LogEntry`] in
//! postcard. The order of fields is part of the format. The log itself adds checksums. A
//! [`DriveGuard`] follows the state, except in the logs of early releases.

use std::collections::BTreeMap;
use std::fmt;

use bytes::Bytes;
use coffer_storage_engine::consensus_log::ConsensusLogError;
use coffer_types::ClusterId;
use raft::eraftpb::{Entry, EntryType};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::driver::Members;
use super::starts::{Start, Starts};
use super::witnesses::{DriveGuard, Testimony};

const VERSION: u8 = 1;

/// Everything but the entries that must survive a restart.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct DurableState {
    pub(super) cluster: ClusterId,
    pub(super) raft_id: u64,
    pub(super) term: u64,
    pub(super) vote: u64,
    pub(super) committed: u64,
    /// The term of the entry before the first one in the log.
    pub(super) base_term: u64,
    pub(super) starts: Starts,
    /// The latest start of each peer, by raft id.
    pub(super) peer_starts: BTreeMap<u64, Start>,
    /// Why this raft id must not be used any more.
    pub(super) retired: Option<String>,
    #[serde(skip)]
    pub(super) guard: DriveGuard,
}

impl DurableState {
    pub(super) fn new(cluster: ClusterId, raft_id: u64) -> Self {
        Self {
            cluster,
            raft_id,
            term: 0,
            vote: 0,
            committed: 0,
            base_term: 0,
            starts: Starts::default(),
            peer_starts: BTreeMap::new(),
            retired: None,
            guard: DriveGuard::default(),
        }
    }

    pub(super) fn encode(&self) -> Vec<u8> {
        append(&(self, &self.guard), vec![VERSION])
    }

    fn parse(bytes: &[u8]) -> Result<Self, coffer_storage_engine::encoding::DecodeError> {
        match postcard::take_from_bytes::<Self>(bytes)? {
            (state, []) => Ok(state),
            (state, rest) => Ok(Self { guard: postcard::from_bytes(rest)?, ..state }),
        }
    }

    /// `None` if the node may have forgotten what it has recorded.
    pub(super) fn testimony(&self, members: &Members) -> Option<Testimony> {
        let Self { cluster, raft_id, .. } = *self;
        let seen = members.keys().map(|id| (*id, self.peer_starts.get(id).copied())).collect();
        self.retired.is_none().then_some(Testimony { cluster, raft_id, seen, claim: None })
    }

    /// `None` for a log that was never written.
    pub(super) fn decode(bytes: &[u8]) -> Result<Option<Self>, ConsensusLogError> {
        match bytes.split_first() {
            None => Ok(None),
            Some((&VERSION, rest)) => Self::parse(rest)
                .map(Some)
                .map_err(|_| ConsensusLogError::Damaged("its state is malformed".to_owned())),
            Some((&version, _)) => Err(ConsensusLogError::UnknownVersion(version)),
        }
    }
}

/// An entry on the drives and on the network. Its index follows from where it is.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct LogEntry {
    pub(super) term: u64,
    pub(super) changes_members: bool,
    /// The encoded id of the request; empty in a leader's first entry.
    pub(super) request: Payload,
    pub(super) command: Payload,
}

impl LogEntry {
    pub(super) fn of(entry: &Entry) -> Self {
        Self {
            term: entry.term,
            changes_members: entry.entry_type != EntryType::EntryNormal,
            request: Payload(entry.context.clone()),
            command: Payload(entry.data.clone()),
        }
    }

    pub(super) fn into_entry(self, index: u64) -> Entry {
        // The library never parses these entries. Their type only keeps a node from campaigning
        // before it has applied them.
        let entry_type = if self.changes_members {
            EntryType::EntryConfChangeV2
        } else {
            EntryType::EntryNormal
        };
        let Self { term, request: Payload(context), command: Payload(data), .. } = self;
        Entry { entry_type, term, index, data, context, ..Entry::default() }
    }

    pub(super) fn encode(&self) -> Vec<u8> {
        append(self, Vec::with_capacity(self.command.0.len() + 64))
    }
}

/// Decodes consecutive entries of the log.
pub(super) fn decode_entries(from: u64, rows: &[Vec<u8>]) -> Result<Vec<Entry>, ConsensusLogError> {
    let entries = rows.iter().zip(from..).map(|(row, index)| {
        postcard::from_bytes::<LogEntry>(row)
            .map(|entry| entry.into_entry(index))
            .map_err(|_| ConsensusLogError::Damaged(format!("entry {index} is malformed")))
    });
    entries.collect()
}

/// Appends a value to a buffer in postcard.
pub(super) fn append(value: &impl Serialize, buffer: Vec<u8>) -> Vec<u8> {
    coffer_storage_engine::encoding::append(value, buffer)
        .expect("a vector takes any value of known length")
}

/// Bytes that are encoded with one copy; serde would visit those of a vector one by one.
#[derive(Clone, Default, PartialEq, Eq)]
pub(super) struct Payload(pub(super) Bytes);

impl fmt::Debug for Payload {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} bytes", self.0.len())
    }
}

impl Serialize for Payload {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_bytes(&self.0)
    }
}

impl<'de> Deserialize<'de> for Payload {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        <&[u8]>::deserialize(deserializer).map(|bytes| Self(Bytes::copy_from_slice(bytes)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const EMPTY_GUARD: [u8; 4] = [0; 4];

    #[test]
    fn golden_state() {
        let mut state = DurableState {
            term: 300,
            vote: 3,
            committed: 9,
            base_term: 4,
            peer_starts: [(3, Start { number: 5, nonce: 6 })].into(),
            retired: Some("x".to_owned()),
            ..DurableState::new(ClusterId::from_bytes([7; 16]), 2)
        };
        state.starts.push(8);
        let fields = [2, 0xac, 2, 3, 9, 4, 1, 1, 8, 1, 3, 5, 6, 1, 1, b'x'];
        let golden = [&[1][..], &[7; 16], &fields].concat();
        assert_eq!(state.encode(), [&golden[..], &EMPTY_GUARD].concat());
        assert_eq!(DurableState::decode(&golden), Ok(Some(state)));
        for len in 1..golden.len() {
            assert!(DurableState::decode(&golden[..len]).is_err());
        }
        assert_eq!(DurableState::decode(&[2]), Err(ConsensusLogError::UnknownVersion(2)));
    }

    #[test]
    fn golden_guard() {
        let plain = DurableState::new(ClusterId::from_bytes([7; 16]), 2);
        let guard = DriveGuard {
            drives: [coffer_types::DriveId::from_bytes([9; 16])].into(),
            witnesses: [3].into(),
            to_ask: [3, 4].into(),
            is_pending: true,
        };
        let encoded = plain.encode();
        let fields = encoded.strip_suffix(&EMPTY_GUARD).expect("it has no drives");
        let golden = [fields, &[1], &[9; 16], &[1, 3, 2, 3, 4, 1]].concat();
        let state = DurableState { guard, ..plain };
        assert_eq!(state.encode(), golden);
        assert_eq!(DurableState::decode(&golden), Ok(Some(state)));
    }

    #[test]
    fn golden_entry() {
        let golden = [b"\x05\x01\x02id\x03put".to_vec()];
        let entry = &decode_entries(7, &golden).unwrap()[0];
        assert_eq!((entry.index, entry.term, &*entry.data), (7, 5, &b"put"[..]));
        assert_eq!(entry.entry_type, EntryType::EntryConfChangeV2);
        assert_eq!(LogEntry::of(entry).encode(), golden[0]);
    }
}
