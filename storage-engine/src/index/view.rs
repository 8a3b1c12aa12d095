//! Reading an index: one snapshot, all tables at one position.

use std::ops::Bound;
use std::sync::Arc;

use super::error::IndexError;
use super::range::{Range, Sources};
use super::shared::Snapshot;
use super::value::Value;
use super::{IndexOptions, Position, TableId};

/// The state of an index at one position. Cheap to clone; it never changes.
///
/// While a view is in use, the database cannot reuse the pages that the view needs, even if newer
/// checkpoints have replaced them. Hold it for a query, not for a connection.
#[derive(Clone, Debug)]
pub struct IndexView {
    snapshot: Arc<Snapshot>,
}

impl IndexView {
    pub(super) fn new(snapshot: Arc<Snapshot>) -> Self {
        Self { snapshot }
    }

    /// The position up to which commands are applied in it.
    pub fn position(&self) -> Position {
        self.snapshot.position
    }

    /// The name, the tables and the cache size of the index.
    pub fn options(&self) -> &IndexOptions {
        &self.snapshot.base.options
    }

    /// The value of a key.
    pub fn get(&self, table: TableId, key: &[u8]) -> Result<Option<Value<'_>>, IndexError> {
        Sources::of(&self.snapshot).get(table, key)
    }

    /// The rows between two bounds, in order of their keys.
    pub fn range(&self, table: TableId, from: Bound<&[u8]>, to: Bound<&[u8]>) -> Range<'_> {
        Sources::of(&self.snapshot).range(table, from, to)
    }
}
