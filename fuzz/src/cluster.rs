//! What the members of a cluster store and send to each other: whatever parses is written back to
//! the same value.

use coffer_cluster::fuzzing::{consensus_frame, consensus_row};
use coffer_storage_engine::format::consensus_entry::ConsensusEntry;
use coffer_storage_engine::format::crc64;
use coffer_storage_engine::format::marker::Marker;

/// A frame of the consensus service, a row of the consensus log, a marker, or an entry's command.
pub fn consensus(data: &[u8]) {
    match crate::split_mode(data, 4) {
        Some((0, bytes)) => consensus_frame(bytes),
        Some((1, bytes)) => consensus_row(bytes),
        Some((2, bytes)) => marker(bytes),
        Some((_, bytes)) => {
            if let Ok(entry) = ConsensusEntry::parse(bytes) {
                assert_eq!(ConsensusEntry::parse(&entry.encode()), Ok(entry));
            }
        }
        None => {}
    }
}

fn marker(fields: &[u8]) {
    let mut bytes = [b"CMRK", fields].concat();
    bytes.extend(crc64(&bytes).to_le_bytes());
    if let Ok(marker) = Marker::parse(&bytes) {
        assert_eq!(marker.encode(), bytes);
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn generated_inputs() {
        crate::sweep(super::consensus);
    }
}
