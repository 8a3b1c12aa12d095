//! The rows of buckets' feeds, and what both commands and readers derive from them.
//!
//! | table | key after 0xff | row |
//! |---|---|---|
//! | `feeds` | `h` ‖ bucket | [`HeadRow`] |
//! | `feeds` | `s` ‖ bucket | [`FeedState`] |
//! | `events` | `e` ‖ bucket ‖ number | [`BucketEvent`] |
//! | `events` | `t` ‖ key of the version's alias | [`ChangeTimes`] |
//! | `events` | `r` ‖ reader ‖ `v` ‖ key of the version's alias ‖ `@` ‖ its date and ETag | [`ReplicaRecord`] |
//! | `events` | `r` ‖ reader ‖ `f` ‖ object key | [`FailureRow`] |
//! | `events` | `r` ‖ reader ‖ `o` ‖ object key | [`LeftOutRow`] |
//! | `events` | `r` ‖ reader ‖ `O` | [`LeftOutCountRow`] |
//! | `events` | `r` ‖ reader ‖ `j` ‖ number | [`RejectedEvent`] |
//! | `events` | `r` ‖ reader ‖ `q` ‖ number | [`DueRow`] |

use std::time::Duration;

use coffer_types::{BucketId, ObjectKey, Timestamp};
use serde::{Deserialize, Serialize};

use super::MetadataError;
use super::lifecycle::Source;
use super::rows::{BucketRow, Row, SweepRow, whole};
use super::tables::{EVENTS, FEEDS, SWEEPS, alias_key};
use crate::index::TableId;
use crate::model::RejectedEvent;
use crate::model::{
    BucketEvent, ChangeTimes, FeedState, ReplicaRecord, ReplicationStatus, SharedAttributes,
    VersionId, VersionIdentity, VersionInfo,
};

/// Sorts after the rows of the retired group feed, which only stores of tests have.
pub(crate) const MARK: u8 = 0xff;
pub(crate) const STATES: &[u8] = &[MARK, b's'];
pub(crate) const DAMAGED: MetadataError = MetadataError::Row { table: "events" };
/// How long delivered events can be replayed.
const REPLAY_PERIOD: Duration = Duration::from_hours(24);
/// How far a listener may fall behind.
const LISTENER_PERIOD: Duration = Duration::from_mins(5);

/// The part of a feed that every write reads.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct HeadRow {
    /// The number of the oldest event.
    pub(crate) first: u64,
    /// That of the next new one.
    pub(crate) next: u64,
    /// The most events that are kept.
    pub(crate) keep: u64,
    pub(crate) notifies: bool,
    pub(crate) replicates: bool,
    /// The log time until which listeners need events.
    pub(crate) listened_until: Timestamp,
}

/// Why a key could not be replicated.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct FailureRow(pub(crate) String);

/// A key with replicas that a rule covers but does not send, and that its destination lacks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct LeftOutRow;

/// How many such keys a reader has.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct LeftOutCountRow(pub(crate) u64);

/// The number of a rejected event that is to be sent again.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct DueRow(pub(crate) u64);

macro_rules! rows {
    ($($row:ty: $table:ident),+) => { $(impl Row for $row { const TABLE: TableId = $table; })+ };
}
rows!(HeadRow: FEEDS, FeedState: FEEDS, ChangeTimes: EVENTS, ReplicaRecord: EVENTS, FailureRow: EVENTS);
rows!(LeftOutRow: EVENTS, LeftOutCountRow: EVENTS, RejectedEvent: EVENTS, DueRow: EVENTS);

/// Version 1 lacks the requester, which is the last field.
impl Row for BucketEvent {
    const TABLE: TableId = EVENTS;
    const VERSION: u8 = 2;

    fn decode_older(version: u8, bytes: &[u8]) -> Option<Self> {
        whole(&[bytes, &[0]].concat()).filter(|it: &Self| version == 1 && it.requester.is_none())
    }
}

impl HeadRow {
    /// Whether anything but replication needs events.
    pub(crate) fn is_watched(&self, now: Timestamp) -> bool {
        self.notifies || now < self.listened_until
    }
}

fn bucket_key(kind: u8, bucket: BucketId) -> [u8; 2 + BucketId::LEN] {
    let mut key = [MARK; 2 + BucketId::LEN];
    key[1] = kind;
    key[2..].copy_from_slice(&bucket.to_bytes());
    key
}

pub(crate) fn head_key(bucket: BucketId) -> [u8; 2 + BucketId::LEN] {
    bucket_key(b'h', bucket)
}

pub(crate) fn state_key(bucket: BucketId) -> [u8; 2 + BucketId::LEN] {
    bucket_key(b's', bucket)
}

pub(crate) fn event_key(bucket: BucketId, number: u64) -> Vec<u8> {
    [&bucket_key(b'e', bucket)[..], &number.to_be_bytes()].concat()
}

pub(crate) fn times_key(bucket: BucketId, key: &ObjectKey, id: VersionId) -> Vec<u8> {
    [&[MARK, b't'], &*alias_key(bucket, key.as_bytes(), id.into())].concat()
}

fn reader_prefix(reader: u64) -> Vec<u8> {
    [&[MARK, b'r'][..], &reader.to_be_bytes()].concat()
}

/// `rest` is the key of an alias, or its beginning.
pub(crate) fn record_prefix(reader: u64, rest: &[u8]) -> Vec<u8> {
    [&*reader_prefix(reader), b"v", rest].concat()
}

/// The beginning of the records of all versions that have had this id.
pub(crate) fn id_prefix(reader: u64, bucket: BucketId, key: &ObjectKey, id: VersionId) -> Vec<u8> {
    let mut prefix = record_prefix(reader, &alias_key(bucket, key.as_bytes(), id.into()));
    prefix.push(b'@');
    prefix
}

/// A replica can take the id of a version whose deletion has yet to be sent, so the id is not enough.
/// Null versions replace each other at the destination too, and share one record.
pub(crate) fn record_key(
    reader: u64,
    bucket: BucketId,
    key: &ObjectKey,
    version: &VersionIdentity,
) -> Vec<u8> {
    let mut row_key = id_prefix(reader, bucket, key, version.id);
    if version.id != VersionId::Null {
        row_key.extend(
            format!("{:x}.{:.8}", version.modified.as_millis(), version.etag.as_str()).bytes(),
        );
    }
    row_key
}

pub(crate) fn failure_key(reader: u64, key: &[u8]) -> Vec<u8> {
    [&*reader_prefix(reader), b"f", key].concat()
}

pub(crate) fn left_out_key(reader: u64, key: &[u8]) -> Vec<u8> {
    [&*reader_prefix(reader), b"o", key].concat()
}

pub(crate) fn left_out_count_key(reader: u64) -> Vec<u8> {
    [&*reader_prefix(reader), b"O"].concat()
}

/// Without a number, the beginning of all of the reader's.
pub(crate) fn rejected_key(reader: u64, number: Option<u64>) -> Vec<u8> {
    numbered_key(reader, b'j', number)
}

pub(crate) fn due_key(reader: u64, number: Option<u64>) -> Vec<u8> {
    numbered_key(reader, b'q', number)
}

fn numbered_key(reader: u64, kind: u8, number: Option<u64>) -> Vec<u8> {
    let mut key = reader_prefix(reader);
    key.push(kind);
    key.extend(number.into_iter().flat_map(u64::to_be_bytes));
    key
}

/// Whether a restore has disabled one of a bucket's replication rules, which was not enabled since.
pub(crate) fn awaits_review(source: &impl Source, bucket: BucketId) -> Result<bool, MetadataError> {
    let state = source.row::<FeedState>(&state_key(bucket))?;
    let mut rules = state.iter().flat_map(|state| &state.rules.replication);
    Ok(rules.any(|rule| rule.options.awaits_review))
}

pub(crate) fn shared_attributes(
    rows: &impl Source,
    bucket: BucketId,
    info: &VersionInfo,
) -> Result<SharedAttributes, MetadataError> {
    let changed = rows.row(&times_key(bucket, &info.key, info.version))?;
    Ok(SharedAttributes::of(info.attributes.as_deref(), changed.unwrap_or_default()))
}

/// Whether a bucket has a replication rule of a user.
pub(crate) fn replicates(rows: &impl Source, bucket: BucketId) -> Result<bool, MetadataError> {
    if !rows.row::<HeadRow>(&head_key(bucket))?.is_some_and(|head| head.replicates) {
        return Ok(false);
    }
    let state = rows.row::<FeedState>(&state_key(bucket))?.ok_or(DAMAGED)?;
    Ok(state.rules.replication.iter().any(|rule| !rule.is_for_standby()))
}

/// `None` if the version is no replica, and no rule selects it.
pub(crate) fn status(
    rows: &impl Source,
    bucket: BucketId,
    info: &VersionInfo,
) -> Result<Option<ReplicationStatus>, MetadataError> {
    if info.replication.is_some() || !replicates(rows, bucket)? {
        return Ok(info.replication);
    }
    let state = rows.row::<FeedState>(&state_key(bucket))?.ok_or(DAMAGED)?;
    let (attributes, mut worst) = (shared_attributes(rows, bucket, info)?, None);
    let identity = VersionIdentity::of(info);
    for reader in state.readers.iter().filter(|it| !it.destination.is_standby()) {
        let rule = state.rules.select(&reader.destination, &info.key, Some(&attributes.tags));
        if rule.is_none_or(|rule| info.is_delete_marker && !rule.markers) {
            continue;
        }
        let record =
            rows.row::<ReplicaRecord>(&record_key(reader.id, bucket, &info.key, &identity))?;
        let is_current = |it: ReplicaRecord| {
            it.remote.is_some()
                && it.version == identity
                && it.attributes.as_ref() == Some(&attributes)
        };
        worst = worst.max(Some(if record.is_some_and(is_current) {
            ReplicationStatus::Completed
        } else if rows.value(EVENTS, &failure_key(reader.id, info.key.as_bytes()))?.is_some() {
            ReplicationStatus::Failed
        } else {
            ReplicationStatus::Pending
        }));
    }
    Ok(worst)
}

/// The buckets that have a feed.
pub(crate) fn buckets(rows: &impl Source) -> Result<Vec<BucketId>, MetadataError> {
    let id = |key: &[u8]| key.last_chunk().copied().map(BucketId::from_bytes).ok_or(DAMAGED);
    rows.below(FEEDS, STATES, None).map(|row| id(&row?.0)).collect()
}

/// The next thing that a feed no longer needs.
pub(crate) enum Garbage {
    /// Events before a number, as far as they were logged before a time.
    Events { before: u64, logged_before: Timestamp },
    /// The rows with this prefix.
    Rows(Vec<u8>),
    /// The last retired reader, whose rows are gone.
    Reader,
    /// The rules of a deleted bucket, whose events have all been read.
    Rules,
    /// The feed itself.
    Feed,
}

pub(crate) fn garbage(
    rows: &impl Source,
    bucket: BucketId,
    now: Timestamp,
) -> Result<Option<Garbage>, MetadataError> {
    let Some(head) = rows.row::<HeadRow>(&head_key(bucket))? else { return Ok(None) };
    let state = rows.row::<FeedState>(&state_key(bucket))?.ok_or(DAMAGED)?;
    if let Some(prefix) = state.retired.last().copied().map(reader_prefix) {
        let has_rows = rows.below(EVENTS, &prefix, None).next().is_some();
        return Ok(Some(if has_rows { Garbage::Rows(prefix) } else { Garbage::Reader }));
    }
    let period = match (head.notifies, head.is_watched(now)) {
        (true, _) => REPLAY_PERIOD,
        (false, true) => LISTENER_PERIOD,
        (false, false) => Duration::ZERO,
    };
    // Whole seconds, so that a steady stream of writes is trimmed in batches.
    let logged_before =
        Timestamp::from_millis(now.as_secs().saturating_sub(period.as_secs()) * 1_000);
    let before = state.readers.iter().map(|reader| reader.next).min().unwrap_or(head.next);
    let oldest = rows.row::<BucketEvent>(&event_key(bucket, head.first))?;
    if oldest.as_ref().is_some_and(|event| event.number < before && event.logged < logged_before) {
        return Ok(Some(Garbage::Events { before, logged_before }));
    }
    if state.readers.is_empty() {
        return Ok((oldest.is_none() && !head.is_watched(now)).then_some(Garbage::Feed));
    }
    // Rejected events wait for an operator, who cannot reach those of a deleted bucket.
    let mut replicators = state.readers.iter().filter(|it| it.destination.bucket.is_some());
    let is_done = before == head.next && replicators.all(|it| it.scan.is_none() && it.failed == 0);
    Ok((is_done && is_gone(rows, bucket)?).then_some(Garbage::Rules))
}

/// Whether a bucket is deleted, and no sweep can add events to its feed.
fn is_gone(rows: &impl Source, bucket: BucketId) -> Result<bool, MetadataError> {
    if rows.row::<BucketRow>(&bucket.to_bytes())?.is_some() {
        return Ok(false);
    }
    for row in rows.below(SWEEPS, &[], None) {
        if matches!(SweepRow::decode(&row?.1)?, SweepRow::Prefix(sweep) if sweep.bucket == bucket) {
            return Ok(false);
        }
    }
    Ok(true)
}
