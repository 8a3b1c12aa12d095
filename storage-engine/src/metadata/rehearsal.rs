//! The rows with which a group undoes a rehearsal. They exist only during one, and since format 6.
//!
//! | key in `commands_seen` | row |
//! |---|---|
//! | `us` | [`RehearsalRow`] |
//! | `ub` ‖ bucket id | [`ChangesRow`] |
//! | `uv` ‖ key of `versions` | [`UndoRow`] |
//!
//! The versions of a key sort newest first. So in the order of these rows, what the rehearsal has
//! written is gone before an earlier version with the same id, the null version, comes back.

use coffer_types::{BucketId, ObjectKey, VersionSeq};
use serde::{Deserialize, Serialize};

use super::MetadataError;
use super::lifecycle::Source;
use super::rows::Row;
use super::tables::{COMMANDS_SEEN, parse_version_key};
use crate::index::TableId;

const DAMAGED: MetadataError = MetadataError::Row { table: "commands_seen" };

/// The group is in a rehearsal.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct RehearsalRow {
    /// The position at which it began. All later versions and uploads are its own.
    pub(crate) since: u64,
    /// Whether it is being discarded.
    pub(crate) is_stopped: bool,
}

/// What the rehearsal has done to a bucket. The counters are those of its [`UndoRow`]s.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ChangesRow {
    pub(crate) is_new: bool,
    pub(crate) written: u64,
    pub(crate) removed: u64,
    pub(crate) changed: u64,
}

/// What the rehearsal has done at a position of a key. Rows in it keep their own bytes, and so their
/// own versions.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum UndoRow {
    /// It has written this version or delete marker.
    Written,
    /// It has begun this upload, which may have ended since.
    Begun,
    /// It has changed the attributes of this earlier version.
    Changed(SavedAttributes),
    /// It has removed this earlier version, which still holds its extents and parts.
    Removed { version: Vec<u8>, attributes: SavedAttributes, has_tier_work: bool },
}

/// The rows that a change of attributes writes, as they were when the rehearsal began.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct SavedAttributes {
    pub(crate) attributes: Option<Vec<u8>>,
    pub(crate) times: Option<Vec<u8>>,
}

impl Row for RehearsalRow {
    const TABLE: TableId = COMMANDS_SEEN;
}

impl Row for ChangesRow {
    const TABLE: TableId = COMMANDS_SEEN;
}

impl Row for UndoRow {
    const TABLE: TableId = COMMANDS_SEEN;
}

impl RehearsalRow {
    pub(crate) const KEY: &[u8] = b"us";
}

impl ChangesRow {
    const PREFIX: &[u8] = b"ub";

    pub(crate) fn key(bucket: BucketId) -> Vec<u8> {
        [Self::PREFIX, &bucket.to_bytes()].concat()
    }

    /// The counter that includes such a row.
    pub(crate) fn counter(&mut self, row: &UndoRow) -> Option<&mut u64> {
        match row {
            UndoRow::Written => Some(&mut self.written),
            UndoRow::Begun => None,
            UndoRow::Changed(_) => Some(&mut self.changed),
            UndoRow::Removed { .. } => Some(&mut self.removed),
        }
    }
}

impl UndoRow {
    const PREFIX: &[u8] = b"uv";

    pub(crate) fn key(version_key: &[u8]) -> Vec<u8> {
        [Self::PREFIX, version_key].concat()
    }
}

/// The buckets that the rehearsal has touched.
pub(crate) fn changes(
    rows: &impl Source,
) -> impl Iterator<Item = Result<(BucketId, ChangesRow), MetadataError>> {
    rows.below(COMMANDS_SEEN, ChangesRow::PREFIX, None).map(|row| {
        let (key, value) = row?;
        let bucket = key.last_chunk().copied().map(BucketId::from_bytes).ok_or(DAMAGED)?;
        Ok((bucket, ChangesRow::decode(&value)?))
    })
}

/// What is to be undone, in that order, each with its key in `versions`.
pub(crate) fn undo_rows(
    rows: &impl Source,
) -> impl Iterator<Item = Result<(Vec<u8>, UndoRow), MetadataError>> {
    rows.below(COMMANDS_SEEN, UndoRow::PREFIX, None).map(|row| {
        let (key, value) = row?;
        Ok((key[UndoRow::PREFIX.len()..].to_vec(), UndoRow::decode(&value)?))
    })
}

/// The bucket, key and position of such a key.
pub(crate) fn place(key: &[u8]) -> Result<(BucketId, ObjectKey, VersionSeq), MetadataError> {
    let (bucket, (key, seq)) = key.first_chunk().zip(parse_version_key(key)).ok_or(DAMAGED)?;
    Ok((BucketId::from_bytes(*bucket), key, seq))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn assert_golden<R: Row + PartialEq + std::fmt::Debug>(row: &R, golden: &[u8]) {
        assert_eq!(row.encode(), golden);
        assert_eq!(R::decode(golden).expect("decodes"), *row);
    }

    #[test]
    fn golden_bytes() {
        assert_golden(&RehearsalRow { since: 300, is_stopped: true }, &[1, 0xac, 2, 1]);
        let changes = ChangesRow { is_new: true, written: 2, removed: 3, changed: 4 };
        assert_golden(&changes, &[1, 1, 2, 3, 4]);
        let attributes = SavedAttributes { attributes: Some(vec![8]), times: None };
        assert_golden(&UndoRow::Written, &[1, 0]);
        assert_golden(&UndoRow::Begun, &[1, 1]);
        assert_golden(&UndoRow::Changed(attributes.clone()), &[1, 2, 1, 1, 8, 0]);
        let removed = UndoRow::Removed { version: vec![9], attributes, has_tier_work: true };
        assert_golden(&removed, &[1, 3, 1, 9, 1, 1, 8, 0, 1]);
    }
}
