//! The commands that only a cluster has.

use std::sync::Arc;

use coffer_types::ExtentId;

use super::{LogPoint, Tables, pack};
use crate::metadata::MetadataError;
use crate::metadata::cluster::{LAST_ENTRY_KEY, LastEntryRow, TOPOLOGY_KEY};
use crate::metadata::command::{Command, Order, Outcome};
use crate::metadata::rows::{ExtentRow, GcReason, GcRow};
use crate::metadata::tables::gc_key;
use crate::model::topology::{Topology, TopologyChange, TopologyError};

/// Records that the group has applied an entry, whatever its outcome.
pub(super) fn record_entry(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    order: Order,
    command: &Command,
) -> Result<(), MetadataError> {
    let log_time = match command {
        // No leader has stamped an empty entry, so its times differ between nodes.
        Command::Noop => tables.get::<LastEntryRow>(LAST_ENTRY_KEY)?.unwrap_or_default().log_time,
        _ => at.times.log,
    };
    tables.put(LAST_ENTRY_KEY, &LastEntryRow { position: order.position, log_time });
    Ok(())
}

pub(super) fn set_topology(tables: &mut Tables<'_, '_>, topology: Topology) -> Outcome {
    tables.put(TOPOLOGY_KEY, &topology);
    Outcome::Topology(Ok(Arc::new(topology)))
}

pub(super) fn change_topology(
    tables: &mut Tables<'_, '_>,
    change: &TopologyChange,
) -> Result<Outcome, MetadataError> {
    let Some(mut topology) = tables.get::<Topology>(TOPOLOGY_KEY)? else {
        return Ok(Outcome::Topology(Err(TopologyError::UnknownNode)));
    };
    Ok(match topology.apply(change) {
        Ok(()) => set_topology(tables, topology),
        Err(error) => Outcome::Topology(Err(error)),
    })
}

/// Marks the extents that have no row for collection. Their epochs are closed, so none will get one.
/// The shards of those that are in a pack by now are collected too.
pub(super) fn orphans(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    extents: &[ExtentId],
) -> Result<Outcome, MetadataError> {
    for extent in extents {
        match tables.get::<ExtentRow>(&extent.to_bytes())? {
            None => {
                tables.put(&gc_key(at.index, *extent), &GcRow { reason: GcReason::Unreferenced });
            }
            Some(row) if row.member().is_some() => pack::discard_shards(tables, at, *extent),
            Some(_) => {}
        }
    }
    Ok(Outcome::Done)
}
