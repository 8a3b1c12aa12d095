//! The audit: entries that are committed together with the changes that they describe.
//!
//! An entry lies in the group of its command, because only that is one commit. So a trail is spread
//! over all groups: readers merge its parts by log time, and trimming removes the oldest entries of
//! the whole trail, so that what is left has no holes.

mod span;
mod streams;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::time::Duration;

use coffer_types::{GroupId, Timestamp};

use self::span::Span;
use crate::metadata::rows::AuditRow;
use crate::metadata::tables::{TRAILS, parse_trail_key};
use crate::metadata::{Command, MetadataError, query};
use crate::model::all_groups;
use crate::store::Store;

pub use self::streams::AuditStream;
pub use crate::model::{AuditEntry, Trail};

/// The place of an entry among those of all groups and trails. Later entries have greater ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct AuditCursor {
    logged: Timestamp,
    group: GroupId,
    index: u64,
}

impl AuditCursor {
    fn of(group: GroupId, row: &AuditRow) -> Self {
        Self { logged: row.logged, group, index: row.index }
    }

    /// Reads what `Display` wrote; `None` for anything else.
    pub fn parse(text: &str) -> Option<Self> {
        let (logged, rest) = text.split_once('-')?;
        let (group, index) = rest.split_once('-')?;
        let logged = Timestamp::from_millis(logged.parse().ok()?);
        Some(Self { logged, group: GroupId(group.parse().ok()?), index: index.parse().ok()? })
    }
}

impl fmt::Display for AuditCursor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}-{}", self.logged.as_millis(), self.group.0, self.index)
    }
}

/// An entry that was committed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredEntry {
    /// Its place.
    pub cursor: AuditCursor,
    /// When it was committed, by the clock.
    pub time: Timestamp,
    /// Its contents.
    pub bytes: Vec<u8>,
}

/// How much of each trail is kept.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Retention {
    /// For how long, in log time: a clock that is wrong once deletes nothing.
    pub age: Duration,
    /// How many entries at most.
    pub entries: u64,
}

/// The newest `limit` entries of these trails that are older than `before`, the newest first.
pub(crate) fn read(
    store: &Store,
    trails: &[Trail],
    before: Option<AuditCursor>,
    limit: usize,
) -> Result<Vec<StoredEntry>, MetadataError> {
    let mut heads = BTreeMap::new();
    for trail in trails {
        for mut span in Span::all(store, *trail)? {
            if let Some(before) = before {
                span.keep_while(|row, group| AuditCursor::of(group, row) < before)?;
            }
            if let Some(row) = span.pop_newest()? {
                heads.insert(AuditCursor::of(span.group, &row), (row, span));
            }
        }
    }
    let mut entries = Vec::new();
    while entries.len() < limit
        && let Some((cursor, (row, mut span))) = heads.pop_last()
    {
        entries.push(StoredEntry { cursor, time: row.time, bytes: row.bytes });
        if let Some(row) = span.pop_newest()? {
            heads.insert(AuditCursor::of(span.group, &row), (row, span));
        }
    }
    Ok(entries)
}

/// Removes what is too old or too much from every trail, except entries younger than `grace`. Writes
/// nothing if there is nothing.
pub(crate) async fn trim(
    store: &Store,
    keep: Retention,
    grace: Duration,
) -> Result<(), MetadataError> {
    for trail in trails(store)? {
        loop {
            let step = surplus(store, trail, keep, grace)?;
            if step.is_empty() {
                break;
            }
            for (group, before) in step {
                store.propose(group, Command::TrimAudit { trail, before }).await?;
            }
        }
    }
    Ok(())
}

fn trails(store: &Store) -> Result<BTreeSet<Trail>, MetadataError> {
    let mut trails = BTreeSet::new();
    for group in all_groups() {
        for row in query::with_prefix(&store.view(group), TRAILS, &[]) {
            trails.insert(parse_trail_key(&row?.0).ok_or(MetadataError::Row { table: "trails" })?);
        }
    }
    Ok(trails)
}

/// One bounded step of trimming: for each group that loses entries, the first number that stays.
fn surplus(
    store: &Store,
    trail: Trail,
    keep: Retention,
    grace: Duration,
) -> Result<BTreeMap<GroupId, u64>, MetadataError> {
    let now = store.local().log.time.now();
    let (mut tails, mut left) = (BTreeMap::new(), 0);
    for mut span in Span::all(store, trail)? {
        left += span.numbers.end.saturating_sub(span.numbers.start);
        if let Some(row) = span.pop_oldest()? {
            tails.insert(AuditCursor::of(span.group, &row), span);
        }
    }
    let mut step = BTreeMap::new();
    for _ in 0..store.limits().sweep_rows {
        let Some((cursor, mut span)) = tails.pop_first() else { break };
        let is_recent = !grace.is_zero() && cursor.logged.plus(grace) > now;
        if is_recent || (left <= keep.entries && cursor.logged.plus(keep.age) > now) {
            break;
        }
        left -= 1;
        step.insert(span.group, span.numbers.start);
        if let Some(row) = span.pop_oldest()? {
            tails.insert(AuditCursor::of(span.group, &row), span);
        }
    }
    Ok(step)
}
