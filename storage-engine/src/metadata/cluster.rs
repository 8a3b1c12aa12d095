//! The rows that only members of a cluster have: the topology in group 0, and in every group the
//! last entry that it has applied.
//!
//! They share the table `commands_seen`, so that indexes and dumps need no conversion when a store
//! founds a cluster.

use coffer_types::Timestamp;
use serde::{Deserialize, Serialize};

use super::rows::{Row, whole};
use super::tables::{COMMANDS_SEEN, table_name};
use super::{MetadataError, query};
use crate::index::{IndexView, TableId};
use crate::model::topology::{RaftPosition, Topology};

pub(super) const LAST_ENTRY_KEY: &[u8] = b"p";
pub(super) const TOPOLOGY_KEY: &[u8] = b"t";

/// The last entry of the consensus log that a group has applied.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct LastEntryRow {
    pub(crate) position: RaftPosition,
    /// Lets a node that begins with a snapshot continue the log time.
    pub(crate) log_time: Timestamp,
}

impl Row for LastEntryRow {
    const TABLE: TableId = COMMANDS_SEEN;
}

/// Version 2 appends the placement policy.
impl Row for Topology {
    const TABLE: TableId = COMMANDS_SEEN;
    const VERSION: u8 = 2;

    fn encode(&self) -> Vec<u8> {
        crate::encoding::append(&(self, &self.policy), vec![Self::VERSION])
            .expect("rows hold only what postcard encodes")
    }

    fn decode(bytes: &[u8]) -> Result<Self, MetadataError> {
        let topology = match bytes.split_first() {
            Some((1, rest)) => whole(rest),
            Some((2, rest)) => whole(rest).map(|(topology, policy)| Self { policy, ..topology }),
            _ => None,
        };
        topology.ok_or(MetadataError::Row { table: table_name(Self::TABLE) })
    }
}

/// The topology in a view of group 0; `None` in a store without peers.
pub(crate) fn topology(system: &IndexView) -> Result<Option<Topology>, MetadataError> {
    query::get(system, TOPOLOGY_KEY)
}

/// A group's last entry. The highest of all groups is the position of the node.
pub(crate) fn last_entry(view: &IndexView) -> Result<LastEntryRow, MetadataError> {
    Ok(query::get(view, LAST_ENTRY_KEY)?.unwrap_or_default())
}

/// Whether a row must be left out of a store without peers.
pub(crate) fn is_cluster_row(table: TableId, key: &[u8]) -> bool {
    table == COMMANDS_SEEN && [LAST_ENTRY_KEY, TOPOLOGY_KEY].contains(&key)
}
