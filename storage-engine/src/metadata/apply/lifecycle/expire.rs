//! Carries out the verdicts of the background job.
//!
//! The job evaluates a view, and clients can change a key before the batch is applied. So each
//! removal is checked against what it relies on. One that no longer holds is skipped, and its key is
//! evaluated again on the next day; the rest of the batch is applied.

use coffer_types::{ObjectKey, Timestamp, UploadId, VersionSeq};

use super::hint::Hint;
use super::{STALE, observed_state, set_class};
use crate::metadata::apply::{LogPoint, Tables, batch};
use crate::metadata::command::{Command, Outcome};
use crate::metadata::command::{ExpiryBatch, KeyVerdict, LifecycleOutcome, Removal};
use crate::metadata::lifecycle::{DAMAGED, PackedRules, Source, StateRow, attributes_of};
use crate::metadata::rows::{BucketRow, ObjectRow, UploadRow, VersionRow};
use crate::metadata::tables::{VERSIONS, object_key, upload_key, version_key, version_prefix};
use crate::metadata::{MetadataError, bucket_feed, query};
use crate::model::{
    Cause, LifecycleProgress, RemovalCounts, RemovalKind, ReplicationStatus, WriteCondition,
};
use crate::planted::PlantedBug;

/// A batch while it is applied.
struct Run<'r> {
    batch: &'r ExpiryBatch,
    settings: BucketRow,
    /// The position of the latest removal.
    at: LogPoint,
    tomorrow: Timestamp,
    done: RemovalCounts,
}

/// The command that a removal stands for.
struct Deletion {
    command: Command,
    bytes: u64,
}

pub(super) fn apply(
    tables: &mut Tables<'_, '_>,
    last: LogPoint,
    batch: &ExpiryBatch,
) -> Result<Outcome, MetadataError> {
    let Some(settings) = tables.open_bucket(batch.bucket)? else { return Ok(Outcome::NoBucket) };
    let Some(state) = observed_state(tables, last, batch.bucket)? else { return Ok(STALE) };
    let is_reached = batch.date <= state.clock.date(last.times.clock, last.times.log)
        || tables.planted.is(PlantedBug::ExpiryByClockAlone);
    if state.revision != batch.revision || !is_reached {
        return Ok(STALE);
    }
    let day = PackedRules::read(&*tables.tx, batch.bucket)?.open()?.day;
    let at = LogPoint { index: last.index - batch.removals() as u64, ..last };
    let tomorrow = day.next(batch.date);
    let mut run = Run { batch, settings, at, tomorrow, done: RemovalCounts::default() };
    tables.cause = Cause::Lifecycle;
    for verdict in &batch.keys {
        run.key(tables, last, verdict)?;
    }
    // The hints have changed the row meanwhile.
    let key = StateRow::key(batch.bucket);
    let mut state = tables.get::<StateRow>(&key)?.ok_or(DAMAGED)?;
    let removals = batch.keys.iter().flat_map(|verdict| &verdict.removals);
    let due = removals.filter(|it| !matches!(it.kind, RemovalKind::Transition(_))).count() as u64;
    if due > 0 {
        if day.start(state.latest.date) != day.start(batch.date) {
            state.latest = LifecycleProgress::default();
        }
        let progress = LifecycleProgress { date: batch.date, due, done: run.done };
        state.latest.add(progress);
        state.total.add(progress);
    }
    if let Some(scan) = &batch.scan {
        state.scan = scan.clone();
    }
    tables.put(&key, &state);
    Ok(Outcome::Lifecycle(LifecycleOutcome::Done(run.done)))
}

impl Run<'_> {
    fn key(
        &mut self,
        tables: &mut Tables<'_, '_>,
        last: LogPoint,
        verdict: &KeyVerdict,
    ) -> Result<(), MetadataError> {
        let ExpiryBatch { bucket, revision, .. } = *self.batch;
        let hint = |tables: &Tables<'_, '_>| Hint::read(tables, bucket, revision, &verdict.key);
        let mut is_as_seen = match verdict.schedule {
            Some(seen) => hint(tables)?.row.map_or(0, |row| row.changed) == seen.changed,
            None => true,
        };
        let has_newer = self.all_exist(tables, &verdict.key, &verdict.relies_on)?;
        for removal in &verdict.removals {
            self.at.index += 1;
            let holds = has_newer || removal.kind != RemovalKind::Noncurrent;
            is_as_seen &= holds && self.remove(tables, &verdict.key, *removal)?;
        }
        match (verdict.schedule, is_as_seen) {
            (None, true) => Ok(()),
            (Some(seen), true) => hint(tables)?.set(tables, last, seen.next, seen.locked),
            // The hint must not stay due, or the job would never get past a key that is written all
            // the time.
            (seen, false) => {
                let hint = hint(tables)?;
                let due = hint.row.map_or(self.tomorrow, |row| row.due.max(self.tomorrow));
                let locked = seen.map_or(hint.locked(), |seen| seen.locked);
                hint.set(tables, last, Some(due), locked)
            }
        }
    }

    fn all_exist(
        &self,
        tables: &Tables<'_, '_>,
        key: &ObjectKey,
        versions: &[VersionSeq],
    ) -> Result<bool, MetadataError> {
        for seq in versions {
            let row_key = version_key(self.batch.bucket, key.as_bytes(), *seq);
            if tables.tx.get(VERSIONS, &row_key)?.is_none() {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Returns whether it was removed. The deletion itself rejects a locked version.
    fn remove(
        &mut self,
        tables: &mut Tables<'_, '_>,
        key: &ObjectKey,
        removal: Removal,
    ) -> Result<bool, MetadataError> {
        if !self.is_unchanged(tables, key, removal)?
            || self.awaits_replication(tables, key, removal)?
        {
            return Ok(false);
        }
        if let RemovalKind::Transition(class) = removal.kind {
            let seq = VersionSeq(removal.position);
            let exists = set_class(tables, self.at, self.batch.bucket, key, seq, class)?;
            if exists {
                self.done.count(removal.kind, 0);
            }
            return Ok(exists);
        }
        let Some(Deletion { command, bytes }) = self.deletion(tables, key, removal)? else {
            return Ok(false);
        };
        let is_removed = batch::run(tables, self.at, &command)?.is_none();
        if is_removed {
            self.done.count(removal.kind, bytes);
        }
        Ok(is_removed)
    }

    fn awaits_replication(
        &self,
        tables: &Tables<'_, '_>,
        key: &ObjectKey,
        removal: Removal,
    ) -> Result<bool, MetadataError> {
        let (rows, bucket, seq) = (&*tables.tx, self.batch.bucket, VersionSeq(removal.position));
        if bucket_feed::replicates(rows, bucket)?
            && let Some(row) = tables.get(&version_key(bucket, key.as_bytes(), seq))?
        {
            let attributes = attributes_of(rows, bucket, &self.settings, key, seq)?;
            let info = query::info(key.clone(), seq, row, attributes, false);
            return Ok(
                bucket_feed::status(rows, bucket, &info)? >= Some(ReplicationStatus::Pending)
            );
        }
        Ok(false)
    }

    /// Whether the version has neither been dropped nor got other attributes.
    fn is_unchanged(
        &self,
        tables: &Tables<'_, '_>,
        key: &ObjectKey,
        removal: Removal,
    ) -> Result<bool, MetadataError> {
        let seq = VersionSeq(removal.position);
        if seq.0 <= self.settings.floor(key) {
            return Ok(false);
        }
        let attributes = attributes_of(&*tables.tx, self.batch.bucket, &self.settings, key, seq)?;
        Ok(attributes.map_or(0, |row| row.revision) == removal.attributes)
    }

    /// `None` if the version or upload is no longer what the job saw.
    fn deletion(
        &self,
        tables: &Tables<'_, '_>,
        key: &ObjectKey,
        removal: Removal,
    ) -> Result<Option<Deletion>, MetadataError> {
        let (bucket, seq) = (self.batch.bucket, VersionSeq(removal.position));
        let delete = |version, bytes| {
            let (key, condition) = (key.clone(), WriteCondition::default());
            Deletion { command: Command::DeleteVersion { bucket, key, version, condition }, bytes }
        };
        Ok(match removal.kind {
            RemovalKind::Current => {
                let shown = tables.get::<ObjectRow>(&object_key(bucket, key.as_bytes()))?;
                shown.filter(|row| row.version == seq).map(|row| delete(None, row.size))
            }
            RemovalKind::Transition(_) => None,
            RemovalKind::Marker if !self.is_alone(tables, key, seq)? => None,
            RemovalKind::Marker | RemovalKind::Noncurrent => tables
                .get::<VersionRow>(&version_key(bucket, key.as_bytes(), seq))?
                .map(|row| delete(Some(row.name(seq)), row.size)),
            RemovalKind::Upload => {
                let upload = UploadId(removal.position);
                let row = tables.get::<UploadRow>(&upload_key(bucket, key.as_bytes(), upload))?;
                let command = Command::AbortUpload { bucket, key: key.clone(), upload };
                row.map(|row| Deletion { command, bytes: row.bytes })
            }
        })
    }

    /// Whether a key has no other version, except dropped ones.
    fn is_alone(
        &self,
        tables: &Tables<'_, '_>,
        key: &ObjectKey,
        seq: VersionSeq,
    ) -> Result<bool, MetadataError> {
        let row_key = |seq| version_key(self.batch.bucket, key.as_bytes(), seq);
        let (own, first_dropped) = (row_key(seq), row_key(VersionSeq(self.settings.floor(key))));
        let prefix = version_prefix(self.batch.bucket, key.as_bytes());
        for row in tables.tx.below(VERSIONS, &prefix, None).take(2) {
            let (other, _) = row?;
            if *other != *own && *other < *first_dropped {
                return Ok(false);
            }
        }
        Ok(true)
    }
}
