//! The rows of `lifecycle_due` and their keys, as the parent module lists them.

use coffer_types::{BucketId, ObjectKey, Timestamp};
use serde::{Deserialize, Serialize};

use super::{DAMAGED, Source};
use crate::index::TableId;
use crate::metadata::MetadataError;
use crate::metadata::command::Scan;
use crate::metadata::rows::Row;
use crate::metadata::tables::LIFECYCLE_DUE;
use crate::model::{LifecycleProgress, LifecycleRules, TrustedClock};

const STATES: &[u8] = b"b";
const PURGES: &[u8] = b"x";

/// How far a bucket is in carrying out its rules.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct StateRow {
    pub(crate) revision: u64,
    pub(crate) clock: TrustedClock,
    pub(crate) scan: Scan,
    /// The last day on which something was due.
    pub(crate) latest: LifecycleProgress,
    /// All days since the bucket has had rules.
    pub(crate) total: LifecycleProgress,
    /// The sum of [`HintRow::locked`].
    pub(crate) locked: u64,
}

/// The rules of a bucket as they were written.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ConfigurationRow {
    pub(crate) rules: LifecycleRules,
}

/// The hint of a key, by key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct HintRow {
    pub(crate) due: Timestamp,
    /// The position of the command that last wrote it.
    pub(crate) changed: u64,
    /// Versions that were due but locked at the last evaluation.
    pub(crate) locked: u64,
}

/// The hint of a key, by date. Its key says everything.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct DueRow;

/// Obsolete hints.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct PurgeRow {
    pub(crate) revision: u64,
    /// The last row that was removed. Starting behind it spares reading past the removed ones.
    pub(crate) after: Option<Vec<u8>>,
}

impl Row for StateRow {
    const TABLE: TableId = LIFECYCLE_DUE;
}

impl Row for ConfigurationRow {
    const TABLE: TableId = LIFECYCLE_DUE;
}

impl Row for HintRow {
    const TABLE: TableId = LIFECYCLE_DUE;
}

impl Row for DueRow {
    const TABLE: TableId = LIFECYCLE_DUE;
}

impl Row for PurgeRow {
    const TABLE: TableId = LIFECYCLE_DUE;
}

impl StateRow {
    pub(crate) fn key(bucket: BucketId) -> Vec<u8> {
        [STATES, &bucket.to_bytes()].concat()
    }
}

impl ConfigurationRow {
    pub(crate) fn key(bucket: BucketId) -> Vec<u8> {
        [&b"c"[..], &bucket.to_bytes()].concat()
    }
}

impl HintRow {
    pub(crate) fn key(revision: u64, key: &ObjectKey) -> Vec<u8> {
        [&hints_prefix(revision)[..], b"k", key.as_bytes()].concat()
    }
}

impl DueRow {
    pub(crate) fn key(revision: u64, due: Timestamp, key: &ObjectKey) -> Vec<u8> {
        [&hints_prefix(revision)[..], b"d", &due.as_millis().to_be_bytes(), key.as_bytes()].concat()
    }
}

impl PurgeRow {
    pub(crate) fn key(revision: u64) -> Vec<u8> {
        [PURGES, &revision.to_be_bytes()].concat()
    }
}

/// What the keys of all hints of a revision begin with.
pub(crate) fn hints_prefix(revision: u64) -> [u8; 9] {
    let mut prefix = [b'h'; 9];
    prefix[1..].copy_from_slice(&revision.to_be_bytes());
    prefix
}

/// A hint, as its row by date states it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct DueHint {
    pub(crate) due: Timestamp,
    pub(crate) key: ObjectKey,
}

/// The hints of a revision by date; only those behind the row `after` if it is given.
pub(crate) fn due_hints<'s, S: Source>(
    source: &'s S,
    revision: u64,
    after: Option<&[u8]>,
) -> impl Iterator<Item = Result<DueHint, MetadataError>> + use<'s, S> {
    let prefix = [&hints_prefix(revision)[..], b"d"].concat();
    source.below(LIFECYCLE_DUE, &prefix, after).map(move |row| {
        let (row_key, _) = row?;
        let (due, key) = row_key[prefix.len()..].split_first_chunk::<8>().ok_or(DAMAGED)?;
        let key = str::from_utf8(key).ok().and_then(|key| ObjectKey::parse(key).ok());
        let due = Timestamp::from_millis(u64::from_be_bytes(*due));
        Ok(DueHint { due, key: key.ok_or(DAMAGED)? })
    })
}

/// The buckets of a group that have rules.
pub(crate) fn buckets_with_rules(source: &impl Source) -> Result<Vec<BucketId>, MetadataError> {
    let buckets = source.below(LIFECYCLE_DUE, STATES, None).map(|row| {
        let (key, _) = row?;
        key[STATES.len()..].try_into().map(BucketId::from_bytes).map_err(|_| DAMAGED)
    });
    buckets.collect()
}

/// The revisions whose hints are obsolete, oldest first.
pub(crate) fn purges<S: Source>(
    source: &S,
) -> impl Iterator<Item = Result<PurgeRow, MetadataError>> {
    source.below(LIFECYCLE_DUE, PURGES, None).map(|row| PurgeRow::decode(&row?.1))
}
