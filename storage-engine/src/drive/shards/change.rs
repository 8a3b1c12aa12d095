//! One transaction of the drive index: rows and the counts of their segments, together.

use std::collections::BTreeMap;

use super::segment_row::SegmentRow;
use super::table::{DAMAGED, MARK, META, SEGMENTS, SHARDS, SUSPECTS, ShardIndexError};
use crate::format::segment::Stream;
use crate::format::shard_row::{Location, Place, ShardKey};
use crate::index::{IndexWriter, TableId, Transaction};

/// How far a segment is scanned once the entries that are passed along with this value are in the
/// drive index.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Scanned {
    /// Number of the segment.
    pub segment: u32,
    /// Slot counter of its generation.
    pub generation: u64,
    /// The stream that it belongs to.
    pub stream: Stream,
    /// The end of the last batch that these entries come from.
    pub end: u64,
}

/// A live shard that has a copy elsewhere.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Move {
    /// What was copied.
    pub key: ShardKey,
    /// Where it was copied from. If its row points to another place by now, the copy is dead.
    pub from: Place,
    /// Where the copy lies.
    pub to: Location,
}

/// A transaction in progress. If it is dropped without [`Self::commit`], nothing changes.
pub(super) struct Change<'s> {
    transaction: Transaction<'s>,
    segments: &'s mut BTreeMap<u32, SegmentRow>,
    /// Segments as this change leaves them; `None` for one that is removed from the index.
    touched: BTreeMap<u32, Option<SegmentRow>>,
    rows: u64,
}

impl<'s> Change<'s> {
    pub(super) fn begin(
        writer: &'s mut IndexWriter,
        segments: &'s mut BTreeMap<u32, SegmentRow>,
    ) -> Self {
        Self { transaction: writer.begin(), segments, touched: BTreeMap::new(), rows: 0 }
    }

    /// The segment as changed so far.
    pub(super) fn segment(&self, segment: u32) -> Option<SegmentRow> {
        match self.touched.get(&segment) {
            Some(row) => *row,
            None => self.segments.get(&segment).copied(),
        }
    }

    fn set_segment(&mut self, segment: u32, row: SegmentRow) {
        self.touched.insert(segment, Some(row));
    }

    /// Removes segments from the index; rows that point into them are stale from now on.
    pub(super) fn forget_segments(&mut self, which: impl Fn(u32, &SegmentRow) -> bool) {
        let gone = self.segments.iter().filter(|(segment, row)| which(**segment, row));
        if gone.clone().any(|(_, row)| row.live_records > 0) {
            // Nothing else would show that their shards are lost.
            self.transaction.put(META, MARK, &[]);
        }
        self.touched.extend(gone.map(|(segment, _)| (*segment, None)));
    }

    /// Whether the place is in the current generation of its segment.
    pub(super) fn is_current(&self, place: Place) -> bool {
        self.segment(place.segment).is_some_and(|row| row.generation == place.generation)
    }

    /// Moves the scanned offset of a segment. Returns false if the segment was recycled since, or
    /// was already scanned up to there: then its entries must not be inserted.
    pub(super) fn advance(&mut self, to: &Scanned) -> bool {
        let fresh = SegmentRow::fresh(to.stream, to.generation);
        let mut row = match self.segment(to.segment) {
            Some(row) if row.generation > to.generation => return false,
            Some(row) if row.generation == to.generation => row,
            _ => fresh,
        };
        if row.scanned >= to.end {
            return false;
        }
        row.scanned = to.end;
        self.set_segment(to.segment, row);
        true
    }

    /// The row of a key in a table that holds locations, if it is not stale.
    pub(super) fn current(
        &self,
        table: TableId,
        key: ShardKey,
    ) -> Result<Option<Location>, ShardIndexError> {
        let Some(row) = self.transaction.get(table, &key.to_bytes())? else {
            return Ok(None);
        };
        let location = Location::from_bytes(&row)?;
        Ok(self.is_current(location.place()).then_some(location))
    }

    /// Inserts the row of a key that has none, or a stale one.
    pub(super) fn insert(&mut self, key: ShardKey, location: &Location) {
        let Some(mut row) = self.segment(location.segment) else {
            return;
        };
        debug_assert_eq!(row.generation, location.generation, "{key:?} lies in another life");
        row.add(location.len);
        self.set_segment(location.segment, row);
        self.put_row(SHARDS, key, location);
    }

    /// Sets the row of a key without changing the counts of any segment.
    pub(super) fn put_row(&mut self, table: TableId, key: ShardKey, location: &Location) {
        self.transaction.put(table, &key.to_bytes(), &location.to_bytes());
        self.rows += 1;
    }

    /// Lists a shard as damaged, unless it is listed already.
    pub(super) fn list_damaged(
        &mut self,
        key: ShardKey,
        location: &Location,
    ) -> Result<(), ShardIndexError> {
        if self.current(DAMAGED, key)?.is_none() {
            self.put_row(DAMAGED, key, location);
        }
        Ok(())
    }

    /// Removes the row of a key.
    pub(super) fn remove(&mut self, key: ShardKey) -> Result<(), ShardIndexError> {
        let bytes = key.to_bytes();
        if let Some(location) = self.current(SHARDS, key)? {
            let mut row = self.segment(location.segment).expect("a current row has its segment");
            row.subtract(location.len);
            self.set_segment(location.segment, row);
        }
        self.transaction.remove(SHARDS, &bytes);
        self.rows += 1;
        Ok(())
    }

    pub(super) fn put_suspect(&mut self, key: ShardKey) {
        self.transaction.put(SUSPECTS, &key.extent.to_bytes(), &[]);
    }

    pub(super) fn transaction(&mut self) -> &mut Transaction<'s> {
        self.rows += 1;
        &mut self.transaction
    }

    /// Makes the change visible, and updates the sum of the live bytes of all segments.
    pub(super) fn commit(mut self, live_bytes: &mut u64) {
        for (segment, row) in self.touched {
            *live_bytes -= self.segments.get(&segment).map_or(0, |old| old.live_bytes);
            *live_bytes += row.map_or(0, |new| new.live_bytes);
            let key = segment.to_be_bytes();
            if let Some(row) = row {
                self.segments.insert(segment, row);
                self.transaction.put(SEGMENTS, &key, &row.to_bytes());
            } else {
                self.segments.remove(&segment);
                self.transaction.remove(SEGMENTS, &key);
            }
            self.rows += 1;
        }
        // The drive index has no log of its own, so its position only counts changed rows.
        let mut position = self.transaction.position();
        position.index += self.rows;
        self.transaction.commit(position);
    }
}
