//! What the members of a cluster store and send to each other: whatever parses is written back to
//! the same value.

use coffer_cluster::fuzzing::{consensus_frame, consensus_row, membership_frame};
use coffer_cluster::quic::ClusterKeys;
use coffer_storage_engine::format::consensus_entry::ConsensusEntry;
use coffer_storage_engine::format::crc64;
use coffer_storage_engine::format::marker::Marker;
use coffer_storage_engine::fuzzing as engine;
use coffer_storage_engine::ports::network::encode;

/// A frame between nodes, a row of the consensus log, a marker, an entry's command, or a key file.
pub fn consensus(data: &[u8]) {
    let Some((mode, bytes)) = crate::split_mode(data, 12) else { return };
    match mode {
        0 => consensus_frame(bytes),
        1 => consensus_row(bytes),
        2 => marker(bytes),
        3 => {
            if let Ok(entry) = ConsensusEntry::parse(bytes) {
                assert_eq!(ConsensusEntry::parse(&entry.encode()), Ok(entry));
            }
        }
        4 => membership_frame(bytes),
        5 => round_trip(engine::drive_requests, bytes),
        6 => round_trip(engine::drive_responses, bytes),
        // A report is accepted with any number of reclaimable sizes.
        7 => drop(stable_encoding(engine::drive_report, bytes)),
        8 => round_trip(engine::maintenance_request, bytes),
        9 => round_trip(engine::maintenance_response, bytes),
        10 => with_fragment(bytes),
        _ => {
            if let Ok(keys) = ClusterKeys::parse(&String::from_utf8_lossy(bytes)) {
                assert!(!keys.fingerprints().is_empty());
            }
        }
    }
}

/// Numbers have several encodings, so only the second trip must change nothing.
fn stable_encoding(reencode: fn(&[u8]) -> Option<Vec<u8>>, bytes: &[u8]) -> Option<Vec<u8>> {
    let encoded = reencode(bytes)?;
    assert_eq!(reencode(&encoded).as_ref(), Some(&encoded));
    Some(encoded)
}

fn round_trip(reencode: fn(&[u8]) -> Option<Vec<u8>>, bytes: &[u8]) {
    if let Some(encoded) = stable_encoding(reencode, bytes) {
        assert_eq!(reencode(&encoded[..encoded.len() - 1]), None, "a truncated frame");
    }
}

/// Ends a request with a payload and its checksum, which a fuzzer would never find.
fn with_fragment(start: &[u8]) {
    let payload: &[u8] = b"x";
    let checksums = encode(&vec![crc64(payload)]);
    round_trip(engine::drive_requests, &[start, &checksums[..], payload].concat());
    let len = encode(&payload.len());
    round_trip(engine::maintenance_request, &[start, &checksums[..], &len[..], payload].concat());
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
