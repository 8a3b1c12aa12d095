//! The parsers of this module, for fuzz targets. What they accept must survive a round trip.

use coffer_storage_engine::ports::network::{decode, encode};

use super::stored::{DurableState, LogEntry, append, decode_entries};
use super::wire::{Hello, PeerMessage, RaftMessage, decode_frame};

/// Parses bytes as a frame of the consensus service.
pub fn consensus_frame(bytes: &[u8]) {
    if let Ok(hello) = decode::<Hello>(bytes) {
        assert_eq!(decode(&encode(&hello)), Ok(hello));
    }
    for message in decode_frame(bytes).unwrap_or_default() {
        assert_eq!(decode_frame(&append(&message, Vec::new())), Ok(vec![message.clone()]));
        if let PeerMessage::Raft(message) = message
            && let Some(converted) = message.clone().into_message(1, 2)
        {
            assert_eq!(RaftMessage::of(&converted), Some(message));
        }
    }
}

/// Parses bytes as the state of a consensus log, and as one of its entries.
pub fn consensus_row(bytes: &[u8]) {
    if let Ok(Some(state)) = DurableState::decode(bytes) {
        assert_eq!(DurableState::decode(&state.encode()), Ok(Some(state)));
    }
    if let Ok(entries) = decode_entries(1, &[bytes.to_vec()]) {
        assert_eq!(decode_entries(1, &[LogEntry::of(&entries[0]).encode()]), Ok(entries));
    }
}
