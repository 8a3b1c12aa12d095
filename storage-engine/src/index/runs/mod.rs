//! A table as levels of sorted runs, inside its redb table (`docs/decisions/0054-sorted-runs.md`).
//!
//! A *run* is a few hundred KiB of rows in key order, and never changes. The runs of one *level* do
//! not overlap. Level 0 is the oldest and largest, and a row hides those with its key in lower
//! levels. A removal is a row too, a *tombstone*, until it reaches level 0. A checkpoint merges its
//! rows into a small level, and moves as many from each level to the next ([`plan`]).
//!
//! The redb table has these rows, with big-endian ids:
//!
//! | key | value |
//! |---|---|
//! | 0 ‖ run id | [`RunRow`], in postcard's encoding |
//! | 1 ‖ run id | the run's [`filter`] |
//! | 2 ‖ run id ‖ last key of a block | that [`block`] |

mod block;
mod filter;
mod plan;
mod read;
mod write;

use std::sync::{Arc, OnceLock};

use redb::ReadableTable;
use serde::{Deserialize, Serialize};

use self::filter::Filter;
pub(super) use self::read::MergedRows;
pub(super) use self::write::RunWriter;
use super::database::Stored;
use crate::planted::Planted;

/// Far more than any number of rows needs.
const LEVELS_MAX: usize = 32;

/// Which tables of an index can be sorted runs, and how they are written.
#[derive(Clone, Debug, Default)]
pub struct RunOptions {
    /// The names of those tables.
    pub tables: &'static [&'static str],
    /// The usual bytes of a run. Runs have half to one and a half times as many.
    pub run_len: usize,
    /// Whether an index that is created or restored gets runs at once.
    pub from_the_start: bool,
    /// A bug that a test planted.
    pub planted: Planted,
}

/// The first byte of a key in redb.
#[derive(Clone, Copy)]
enum RowKind {
    Run = 0,
    Filter = 1,
    Block = 2,
}

impl RowKind {
    const KEY_LEN: usize = 9;

    fn key(self, run: u64, rest: &[u8]) -> Vec<u8> {
        [&[self as u8][..], &run.to_be_bytes(), rest].concat()
    }
}

/// A run without its rows.
#[derive(Debug)]
struct Run {
    id: u64,
    first: Box<[u8]>,
    last: Box<[u8]>,
    counts: Counts,
    /// Loaded once a lookup has read the run in vain. So the filters of runs that have what is
    /// asked of them take no memory.
    filter: OnceLock<Filter>,
}

/// The size of a block or a run. The order of the fields is part of the format.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
struct Counts {
    /// Including tombstones.
    rows: u64,
    tombstones: u64,
    bytes: u64,
}

impl std::ops::AddAssign for Counts {
    fn add_assign(&mut self, other: Self) {
        self.rows += other.rows;
        self.tombstones += other.tombstones;
        self.bytes += other.bytes;
    }
}

/// The stored form of a [`Run`].
#[derive(Serialize, Deserialize)]
struct RunRow<'a> {
    level: usize,
    counts: Counts,
    first: &'a [u8],
    last: &'a [u8],
}

/// The runs of one table at one checkpoint.
#[derive(Clone, Debug, Default)]
pub(super) struct Levels {
    /// Oldest first. The runs of each are in key order.
    levels: Vec<Vec<Arc<Run>>>,
    next_id: u64,
}

impl Levels {
    /// Reads the list of runs, which takes one page for about every ten MiB of rows.
    pub(super) fn read(table: &Stored) -> Result<Self, redb::Error> {
        let mut this = Self::default();
        let end = [RowKind::Filter as u8];
        for row in ReadableTable::range(table, ..&end[..])? {
            let (key, value) = row?;
            let id = key.value().get(1..).and_then(|id| id.try_into().ok());
            let id = id.map(u64::from_be_bytes).ok_or_else(|| malformed("the id of a run"))?;
            let row = postcard::from_bytes::<RunRow<'_>>(value.value()).ok();
            let row = row.filter(|it| it.level < LEVELS_MAX).ok_or_else(|| malformed("a run"))?;
            let (first, last) = (row.first.into(), row.last.into());
            let run = Run { id, first, last, counts: row.counts, filter: OnceLock::new() };
            this.level_mut(row.level).push(Arc::new(run));
            this.next_id = id.saturating_add(1);
        }
        for level in &mut this.levels {
            level.sort_unstable_by(|a, b| a.first.cmp(&b.first));
        }
        Ok(this)
    }

    /// About how many rows the table has: a tombstone is assumed to hide one, and other rows none.
    pub(super) fn estimated_rows(&self) -> u64 {
        let mut total = Counts::default();
        self.levels.iter().flatten().for_each(|run| total += run.counts);
        total.rows.saturating_sub(2 * total.tombstones)
    }

    fn level_mut(&mut self, level: usize) -> &mut Vec<Arc<Run>> {
        if self.levels.len() <= level {
            self.levels.resize_with(level + 1, Vec::new);
        }
        &mut self.levels[level]
    }
}

fn malformed(what: &str) -> redb::Error {
    redb::Error::Corrupted(format!("{what} is malformed"))
}

#[cfg(test)]
mod tests;
