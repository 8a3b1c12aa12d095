//! The entries that one group has of one trail, to be taken from either end.

use std::ops::Range;

use coffer_types::GroupId;

use crate::index::IndexView;
use crate::metadata::rows::{AuditRow, TrailRow};
use crate::metadata::tables::{audit_key, trail_key};
use crate::metadata::{MetadataError, query};
use crate::model::{Trail, all_groups};
use crate::store::Store;

pub(super) struct Span {
    view: IndexView,
    pub(super) trail: Trail,
    pub(super) group: GroupId,
    /// The entries that were not taken yet.
    pub(super) numbers: Range<u64>,
}

impl Span {
    /// Those of all groups.
    pub(super) fn all(store: &Store, trail: Trail) -> Result<Vec<Self>, MetadataError> {
        let of = |group| {
            let view = store.view(group);
            let row = query::get::<TrailRow>(&view, &trail_key(trail))?.unwrap_or_default();
            Ok(Self { view, trail, group, numbers: row.first..row.next })
        };
        all_groups().map(of).collect()
    }

    pub(super) fn pop_newest(&mut self) -> Result<Option<AuditRow>, MetadataError> {
        self.numbers.next_back().map(|number| self.row(number)).transpose()
    }

    pub(super) fn pop_oldest(&mut self) -> Result<Option<AuditRow>, MetadataError> {
        self.numbers.next().map(|number| self.row(number)).transpose()
    }

    /// Keeps the oldest entries, up to the first one for which `is_old` is false. A binary search.
    pub(super) fn keep_while(
        &mut self,
        is_old: impl Fn(&AuditRow, GroupId) -> bool,
    ) -> Result<(), MetadataError> {
        let mut low = self.numbers.start;
        while low < self.numbers.end {
            let middle = low.midpoint(self.numbers.end);
            if is_old(&self.row(middle)?, self.group) {
                low = middle + 1;
            } else {
                self.numbers.end = middle;
            }
        }
        Ok(())
    }

    /// A missing entry is an error: an audit with a hole must not look complete.
    pub(super) fn row(&self, number: u64) -> Result<AuditRow, MetadataError> {
        let row = query::get(&self.view, &audit_key(self.trail, number))?;
        row.ok_or(MetadataError::Row { table: "audit" })
    }
}
