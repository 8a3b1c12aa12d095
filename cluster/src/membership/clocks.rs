//! Decides whether this node's own clock is the wrong one.
//!
//! Such a node rejects every signed request and misjudges what has expired. As the leader it would
//! do so for the whole cluster. It keeps its vote and its shards, which do not depend on clocks.

use std::collections::BTreeMap;

use coffer_types::NodeId;

use super::peers::PeerRecord;
use super::voters::majority;

/// Clocks that are this close agree.
pub(crate) const CLOCK_OFFSET_MAX_MS: u64 = 30_000;
/// Signatures tolerate this much.
const SIGNATURE_SKEW_MAX_MS: u64 = 15 * 60 * 1_000;

/// Whether most nodes agree on a time that is far from this node's. Without such a majority no
/// clock counts as wrong, so this never takes all nodes out of service.
///
/// A node that is offline still counts with its last reading, if one that is up confirms it.
pub(super) fn is_own_clock_wrong(peers: &BTreeMap<NodeId, PeerRecord>) -> bool {
    let distant = |peer: &PeerRecord| {
        peer.clock_offset_ms.filter(|offset| offset.unsigned_abs() > SIGNATURE_SKEW_MAX_MS)
    };
    peers.values().filter(|peer| peer.is_up()).filter_map(distant).any(|offset| {
        let readings = peers.values().filter_map(distant);
        let agreeing = readings.filter(|other| other.abs_diff(offset) <= CLOCK_OFFSET_MAX_MS);
        agreeing.count() >= majority(peers.len() + 1)
    })
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    const HOUR: i64 = 3_600_000;

    fn is_wrong(offsets: &[i64]) -> bool {
        let mut peers = BTreeMap::<_, PeerRecord>::new();
        for (number, offset) in (0..u8::MAX).zip(offsets) {
            let peer = peers.entry(NodeId::from_bytes([number; 16])).or_default();
            peer.clock_offset_ms = Some(*offset);
        }
        is_own_clock_wrong(&peers)
    }

    #[test]
    fn a_clock_stays_wrong_while_a_node_is_offline_until_it_is_corrected() {
        for (offset, is_wrong) in [(HOUR, true), (0, false)] {
            let (mut offline, mut up) =
                (PeerRecord::unheard(Duration::ZERO), PeerRecord::default());
            (offline.clock_offset_ms, up.clock_offset_ms) = (Some(HOUR), Some(offset));
            let peers = [(NodeId::from_bytes([1; 16]), offline), (NodeId::from_bytes([2; 16]), up)];
            assert_eq!(is_own_clock_wrong(&peers.into()), is_wrong);
        }
    }

    #[test]
    fn only_a_majority_that_agrees_overrules_a_clock() {
        assert!(is_wrong(&[HOUR, HOUR + 900]));
        assert!(is_wrong(&[-HOUR, -HOUR, -HOUR, 0]));
        assert!(!is_wrong(&[HOUR, 0]), "the other node is wrong");
        assert!(!is_wrong(&[HOUR, 2 * HOUR]), "all differ");
        assert!(!is_wrong(&[HOUR, HOUR, 0]), "two against two");
        assert!(!is_wrong(&[HOUR / 6, HOUR / 6]), "signatures still work");
        assert!(!is_wrong(&[]));
    }
}
