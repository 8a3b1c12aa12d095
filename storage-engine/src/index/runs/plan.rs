//! Decides at which level a checkpoint's rows enter, and which runs move down a level.
//!
//! Each level may have an eighth of the rows of the one below. So a table has few levels, and the
//! rows that newer ones hide are at most a seventh of it. Every checkpoint does merges in proportion
//! to its own rows. There is no backlog for a background job, and no merge needs much free space.

use std::sync::Arc;

use super::{Levels, Run};

const LEVEL_RATIO: u64 = 8;
/// A run moves down early if its tombstones number at least one in this many of the rows below it.
/// Otherwise listings would skip over an emptied prefix until the rest of the table had changed too.
const TOMBSTONE_RATIO: u64 = 4;

fn rows(runs: &[Arc<Run>]) -> u64 {
    runs.iter().map(|run| run.counts.rows).sum()
}

/// The runs of a level whose keys overlap with those of `run`.
pub(super) fn overlapping<'a>(level: &'a [Arc<Run>], run: &Run) -> &'a [Arc<Run>] {
    let rest = &level[level.partition_point(|other| other.last < run.first)..];
    &rest[..rest.partition_point(|other| other.first <= run.last)]
}

/// The merges of one checkpoint.
pub(super) struct Plan {
    incoming: u64,
    bottom_rows: u64,
    /// The smallest level that can hold the incoming rows. Those above it are emptied, because all
    /// their rows would be replaced by every checkpoint of this size.
    smallest: usize,
    /// Where the incoming rows go. No level above it has runs.
    pub(super) entry: usize,
}

impl Plan {
    pub(super) fn new(levels: &Levels, incoming: u64) -> Self {
        let bottom = levels.levels.first().map_or(&[][..], Vec::as_slice);
        let bottom_rows = rows(bottom);
        let quarter_run = bottom_rows / (4 * bottom.len() as u64).max(1);
        let smallest = (bottom_rows / incoming.max(quarter_run).max(1)).max(1).ilog(LEVEL_RATIO);
        let smallest = smallest as usize;
        let highest = levels.levels.iter().rposition(|level| !level.is_empty()).unwrap_or(0);
        Self { incoming, bottom_rows, smallest, entry: smallest.max(highest) }
    }

    /// The places in `level` of the runs to move down, in ascending order.
    pub(super) fn runs_to_move(&self, levels: &Levels, level: usize) -> Vec<usize> {
        struct Candidate<'a> {
            place: usize,
            run: &'a Run,
            rows_below: u64,
        }
        let (runs, below) = (&levels.levels[level], &levels.levels[level - 1]);
        let capacity = match level {
            _ if level > self.smallest => 0,
            _ => (0..level).fold(self.bottom_rows, |rows, _| rows / LEVEL_RATIO),
        };
        let excess = rows(runs).saturating_sub(capacity);
        let mut candidates: Vec<_> = (runs.iter().enumerate())
            .map(|(place, run)| Candidate { place, run, rows_below: rows(overlapping(below, run)) })
            .collect();
        // Those first that rewrite the fewest rows for each of their own.
        candidates.sort_by_key(|it| it.rows_below * 256 / it.run.counts.rows.max(1));
        let (mut places, mut moved) = (Vec::new(), 0);
        for Candidate { place, run, rows_below } in candidates {
            let tombstones = run.counts.tombstones;
            let hides_much = tombstones > 0 && tombstones * TOMBSTONE_RATIO >= rows_below;
            // Twice what comes in catches up with any excess, and bounds the transaction.
            if moved < 2 * self.incoming && (moved < excess || hides_much) {
                places.push(place);
                moved += run.counts.rows;
            }
        }
        places.sort_unstable();
        places
    }
}
