//! Reads the audit log oldest first, for a follower that must notice every missing entry.

use std::ops::Range;

use coffer_types::GroupId;

use super::span::Span;
use super::{AuditCursor, StoredEntry, Trail, trails};
use crate::metadata::MetadataError;
use crate::store::Store;

/// A fixed view of the entries that one group has of one trail. They are numbered from 0 without
/// holes, identically on every node.
pub struct AuditStream(Span);

impl AuditStream {
    /// The streams that have ever had an entry.
    pub(crate) fn all(store: &Store) -> Result<Vec<Self>, MetadataError> {
        let mut streams = Vec::new();
        for trail in trails(store)? {
            let spans = Span::all(store, trail)?.into_iter();
            streams.extend(spans.filter(|span| span.numbers.end > 0).map(Self));
        }
        Ok(streams)
    }

    /// Its trail.
    pub fn trail(&self) -> Trail {
        self.0.trail
    }

    /// Its group.
    pub fn group(&self) -> GroupId {
        self.0.group
    }

    /// The numbers of the stored entries. Lower ones have been trimmed.
    pub fn numbers(&self) -> Range<u64> {
        self.0.numbers.clone()
    }

    /// The entry with this number; `None` outside [`Self::numbers`].
    pub fn entry(&self, number: u64) -> Result<Option<StoredEntry>, MetadataError> {
        if !self.0.numbers.contains(&number) {
            return Ok(None);
        }
        let row = self.0.row(number)?;
        let cursor = AuditCursor::of(self.0.group, &row);
        Ok(Some(StoredEntry { cursor, time: row.time, bytes: row.bytes }))
    }
}
