//! The audit: in each group, the entries of a trail have consecutive numbers.

use coffer_types::Timestamp;
use serde::{Deserialize, Serialize};

use super::Row;
use crate::index::TableId;
use crate::metadata::tables;

/// `trails`: the group has the entries with the numbers `first..next`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct TrailRow {
    pub(crate) first: u64,
    pub(crate) next: u64,
}

impl Row for TrailRow {
    const TABLE: TableId = tables::TRAILS;
}

/// `audit`: one entry.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct AuditRow {
    /// By the clock: the date that people see.
    pub(crate) time: Timestamp,
    /// Log time: it orders the entries of different groups, and measures their age.
    pub(crate) logged: Timestamp,
    /// The position of its command in the group.
    pub(crate) index: u64,
    pub(crate) bytes: Vec<u8>,
}

impl Row for AuditRow {
    const TABLE: TableId = tables::AUDIT;
}
