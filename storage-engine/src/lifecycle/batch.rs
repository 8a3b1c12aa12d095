//! Evaluates keys in one view, and collects the verdicts of one batch.

use coffer_types::{ObjectKey, Timestamp};

use super::keys;
use super::rules::OpenBucket;
use crate::format::command_header::LogTimes;
use crate::metadata::MetadataError;
use crate::metadata::command::{KeyVerdict, Scan, Schedule};
use crate::metadata::lifecycle::{ActiveRules, DueRow, HintRow, History, Source, Walk, due_hints};
use crate::model::{ClockHistory, RemovalKind};
use crate::store::resident::Residents;

/// After how many days a resident version is evaluated again. The deletion of its prefix's owner does
/// that at once; this only keeps the hint that every key with a pending transition must have.
const RESIDENT_DAYS: u32 = 365;

/// The evaluation of a key. One with a long history takes several batches; after a restart it
/// begins again.
#[derive(Debug)]
pub(super) struct Evaluation {
    key: ObjectKey,
    walk: Walk,
    /// What the hint of the key had recorded when the evaluation began, once that is needed.
    changed: Option<u64>,
}

/// Where the job is among the hints of a bucket.
#[derive(Debug, Default)]
pub(super) struct HintCursor {
    /// The row of the last hint. Removed rows stay in the overlay until a checkpoint, and reading
    /// past all of them for each batch would cost more than the batch.
    after: Option<Vec<u8>>,
    unfinished: Option<Evaluation>,
}

/// A batch while it is filled.
pub(super) struct Batch<'b> {
    pub(super) bucket: &'b OpenBucket,
    pub(super) rules: &'b ActiveRules<'b>,
    pub(super) residents: Residents,
    pub(super) revision: u64,
    /// The date up to which rules act, and log time.
    pub(super) now: LogTimes,
    pub(super) clock: &'b ClockHistory,
    /// How many more versions and uploads may be evaluated.
    pub(super) budget: usize,
    pub(super) verdicts: Vec<KeyVerdict>,
}

impl Evaluation {
    fn of(key: ObjectKey) -> Self {
        Self { key, walk: Walk::default(), changed: None }
    }
}

impl Batch<'_> {
    /// Adds the keys whose hints are due. Returns the date of the next hint, which is reached if
    /// there is more to do.
    pub(super) fn add_hinted(
        &mut self,
        cursor: &mut HintCursor,
    ) -> Result<Option<Timestamp>, MetadataError> {
        if let Some(evaluation) = cursor.unfinished.take() {
            cursor.unfinished = self.evaluate(evaluation)?;
        }
        let (view, from) = (&self.bucket.view, cursor.after.take());
        let mut last = None;
        let mut hints = due_hints(view, self.revision, from.as_deref());
        while self.budget > 0 {
            match hints.next().transpose()? {
                Some(hint) if hint.due <= self.now.clock => {
                    cursor.unfinished = self.evaluate(Evaluation::of(hint.key.clone()))?;
                    last = Some(hint);
                }
                // Changes can have left hints before the cursor, so the last look is from the start.
                _ if from.is_some() || last.is_some() => return Ok(Some(self.now.clock)),
                later => return Ok(later.map(|hint| hint.due)),
            }
        }
        cursor.after = last.map(|hint| DueRow::key(self.revision, hint.due, &hint.key)).or(from);
        Ok(Some(self.now.clock))
    }

    /// Adds the next keys of the scan, and returns its new state. On a full drive it only removes.
    pub(super) fn add_scanned(
        &mut self,
        mut after: Option<ObjectKey>,
        mut has_gaps: bool,
        unfinished: &mut Option<Evaluation>,
        is_full: bool,
    ) -> Result<Scan, MetadataError> {
        let OpenBucket { id, view, .. } = self.bucket;
        let resumed = unfinished.take();
        let behind = resumed.as_ref().map(|evaluation| &evaluation.key).or(after.as_ref());
        let fresh = keys::page(view, *id, &self.rules.prefixes(), behind, self.budget)?;
        for evaluation in resumed.into_iter().chain(fresh.into_iter().map(Evaluation::of)) {
            let key = evaluation.key.clone();
            *unfinished = self.evaluate(evaluation)?;
            if unfinished.is_none() {
                after = Some(key);
            }
            if self.budget == 0 {
                break;
            }
        }
        self.verdicts.retain(|verdict| {
            let writes_hint = verdict.schedule.is_some_and(|schedule| schedule.next.is_some());
            has_gaps |= writes_hint && is_full;
            !verdict.removals.is_empty() || (writes_hint && !is_full)
        });
        // Each key costs at least one row, so some budget is left only if the page was the last.
        Ok(match (self.budget, has_gaps) {
            (0, _) => Scan::Running { after, has_gaps },
            (_, true) => Scan::Repeat(self.rules.day.next(self.now.clock)),
            (_, false) => Scan::Done,
        })
    }

    /// Continues an evaluation. Returns it if the budget was not enough to finish it.
    fn evaluate(&mut self, evaluation: Evaluation) -> Result<Option<Evaluation>, MetadataError> {
        let Evaluation { key, mut walk, changed } = evaluation;
        let OpenBucket { id, settings, view, .. } = self.bucket;
        let (rules, now, clock) = (self.rules.for_key(&key)?, Some(self.now), Some(self.clock));
        let history =
            History { source: view, bucket: *id, settings, key: &key, rules: &rules, now, clock };
        let found = history.advance(&mut walk, &mut self.budget)?;
        let has = |kind| found.iter().any(|due| due.removal.kind == kind);
        let relies_on = if has(RemovalKind::Noncurrent) { walk.kept.clone() } else { Vec::new() };
        let mut removals = Vec::new();
        for due in &found {
            if self.residents.prevents(view, *id, &key, due.removal)? {
                walk.next.get_or_insert(rules.day.after(self.now.clock, RESIDENT_DAYS));
            } else {
                removals.push(due.removal);
            }
        }
        let mut verdict = KeyVerdict { key, relies_on, removals, schedule: None };
        // Expiring the current version changes the history that the walk has seen. The hint that
        // `apply` then writes is the better one.
        if walk.is_finished() && has(RemovalKind::Current) {
            self.verdicts.push(verdict);
            return Ok(None);
        }
        let changed = changed.map_or_else(|| self.last_change(&verdict.key), Ok)?;
        if walk.is_finished() {
            verdict.schedule = Some(Schedule { changed, next: walk.next, locked: walk.locked });
            self.verdicts.push(verdict);
            return Ok(None);
        }
        let key = verdict.key.clone();
        self.verdicts.push(verdict);
        Ok(Some(Evaluation { key, walk, changed: Some(changed) }))
    }

    fn last_change(&self, key: &ObjectKey) -> Result<u64, MetadataError> {
        let hint = self.bucket.view.row::<HintRow>(&HintRow::key(self.revision, key))?;
        Ok(hint.map_or(0, |hint| hint.changed))
    }
}
