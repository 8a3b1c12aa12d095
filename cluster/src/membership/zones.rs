//! Compares the zones that nodes are configured with to those in the topology.

use std::collections::BTreeMap;

use coffer_storage_engine::replica::{Topology, TopologyChange};
use coffer_types::NodeId;

use super::member::Member;
use super::peers::PeerRecord;

/// Why the configured zones do not take effect.
#[derive(Debug, thiserror::Error)]
#[error(
    "the new zones are ignored, because the data would not fit with them: make the zones equally \
     large, add drives, or delete objects"
)]
pub(crate) struct ZonesDeferred;

/// The next change that brings the topology up to date, if it needs one.
pub(crate) fn next_change(
    member: &Member,
    topology: &Topology,
    records: &BTreeMap<NodeId, PeerRecord>,
) -> Result<Option<TopologyChange>, ZonesDeferred> {
    let change = |(node, record): (&NodeId, &PeerRecord)| {
        let zone = record.current()?.location.zone.as_ref();
        (zone != topology.policy.zones.get(node))
            .then(|| TopologyChange::SetZone { node: *node, zone: zone.cloned() })
    };
    let mut changes: Vec<_> = records.iter().filter_map(change).collect();
    if changes.is_empty() {
        return Ok(None);
    }
    let mut zoned = topology.clone();
    if changes.iter().any(|change| zoned.apply(change).is_err()) {
        // The leader of an old cluster has not raised its level yet.
        return Ok(None);
    }
    if member.engine.fits_zones(&zoned) { Ok(changes.pop()) } else { Err(ZonesDeferred) }
}
