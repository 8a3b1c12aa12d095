//! Lifecycle rules: storing them, keeping the hints of keys, and removing what is due.
//!
//! The rows are described in [`crate::metadata::lifecycle`].

mod class;
mod expire;
mod hint;

use coffer_types::BucketId;

use super::{LogPoint, Tables};
use crate::metadata::MetadataError;
use crate::metadata::command::Outcome;
use crate::metadata::command::{LifecycleCommand, LifecycleOutcome, RuleContext, Scan};
use crate::metadata::lifecycle::{
    ActiveRules, ConfigurationRow, DAMAGED, PackedRules, PurgeRow, Source, StateRow, hints_prefix,
    purges,
};
use crate::metadata::rows::BucketRow;
use crate::metadata::tables::LIFECYCLE_DUE;
use crate::model::{LifecycleProgress, LifecycleRules, RemovalCounts, TrustedClock};

pub(super) use class::set_class;
pub(super) use hint::key_changed;

const STALE: Outcome = Outcome::Lifecycle(LifecycleOutcome::Stale);

fn done() -> Outcome {
    Outcome::Lifecycle(LifecycleOutcome::Done(RemovalCounts::default()))
}

pub(super) fn apply(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    command: &LifecycleCommand,
) -> Result<Outcome, MetadataError> {
    match command {
        LifecycleCommand::Set { bucket, rules, context } => {
            set(tables, at, *bucket, rules, context)
        }
        LifecycleCommand::Remove { bucket } => remove(tables, at, *bucket),
        LifecycleCommand::SetContext { bucket, context } => {
            set_context(tables, at, *bucket, context)
        }
        LifecycleCommand::ObserveClock { bucket } => {
            Ok(observed_state(tables, at, *bucket)?.map_or(STALE, |_| done()))
        }
        LifecycleCommand::Expire(batch) => expire::apply(tables, at, batch),
        LifecycleCommand::Purge { limit } => purge(tables, *limit as usize),
    }
}

/// Removes the rules of a bucket, if it has any. Its hints are purged in the background.
pub(super) fn forget_bucket(
    tables: &mut Tables<'_, '_>,
    _at: LogPoint,
    bucket: BucketId,
) -> Result<(), MetadataError> {
    if let Some(state) = tables.get::<StateRow>(&StateRow::key(bucket))? {
        retire(tables, state.revision);
        for key in [StateRow::key(bucket), ConfigurationRow::key(bucket), PackedRules::key(bucket)]
        {
            tables.tx.remove(LIFECYCLE_DUE, &key);
        }
    }
    Ok(())
}

/// The state of a bucket with rules, after it has seen the times of this command.
fn observed_state(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    bucket: BucketId,
) -> Result<Option<StateRow>, MetadataError> {
    let key = StateRow::key(bucket);
    let Some(mut state) = tables.get::<StateRow>(&key)? else { return Ok(None) };
    let clock = state.clock.observe(at.times.clock, at.times.log);
    if clock != state.clock {
        state.clock = clock;
        tables.put(&key, &state);
    }
    Ok(Some(state))
}

fn set(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    bucket: BucketId,
    rules: &LifecycleRules,
    context: &RuleContext,
) -> Result<Outcome, MetadataError> {
    let Some(settings) = tables.open_bucket(bucket)? else { return Ok(Outcome::NoBucket) };
    // Only the first rules accept the clock as it is. Applications set their rules at each start,
    // which must not make a wrong clock count.
    let state = match observed_state(tables, at, bucket)? {
        Some(state) => state,
        None => StateRow {
            revision: at.index,
            clock: TrustedClock::new(at.times.clock, at.times.log),
            scan: Scan::NEW,
            latest: LifecycleProgress::default(),
            total: LifecycleProgress::default(),
            locked: 0,
        },
    };
    tables.put(&ConfigurationRow::key(bucket), &ConfigurationRow { rules: rules.clone() });
    activate(tables, at, bucket, settings, state, &ActiveRules::encode(rules, context))
}

fn set_context(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    bucket: BucketId,
    context: &RuleContext,
) -> Result<Outcome, MetadataError> {
    let Some(settings) = tables.open_bucket(bucket)? else { return Ok(Outcome::NoBucket) };
    let Some(state) = observed_state(tables, at, bucket)? else { return Ok(STALE) };
    let written = tables.get::<ConfigurationRow>(&ConfigurationRow::key(bucket))?.ok_or(DAMAGED)?;
    activate(tables, at, bucket, settings, state, &ActiveRules::encode(&written.rules, context))
}

/// Stores the active rules. If they differ from the earlier ones, a new revision begins with a scan.
fn activate(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    bucket: BucketId,
    settings: BucketRow,
    mut state: StateRow,
    packed: &[u8],
) -> Result<Outcome, MetadataError> {
    let key = PackedRules::key(bucket);
    if tables.tx.get(LIFECYCLE_DUE, &key)?.is_none_or(|stored| *stored != *packed) {
        if let Some(earlier) = settings.lifecycle {
            retire(tables, earlier);
        }
        state = StateRow { revision: at.index, scan: Scan::NEW, locked: 0, ..state };
        tables.tx.put(LIFECYCLE_DUE, &key, packed);
        tables.put(&bucket.to_bytes(), &BucketRow { lifecycle: Some(at.index), ..settings });
    }
    tables.put(&StateRow::key(bucket), &state);
    Ok(done())
}

fn remove(
    tables: &mut Tables<'_, '_>,
    at: LogPoint,
    bucket: BucketId,
) -> Result<Outcome, MetadataError> {
    let Some(settings) = tables.open_bucket(bucket)? else { return Ok(Outcome::NoBucket) };
    forget_bucket(tables, at, bucket)?;
    tables.put(&bucket.to_bytes(), &BucketRow { lifecycle: None, ..settings });
    Ok(done())
}

/// Marks the hints of a revision as obsolete.
fn retire(tables: &mut Tables<'_, '_>, revision: u64) {
    tables.put(&PurgeRow::key(revision), &PurgeRow { revision, after: None });
}

/// Removes some hints of the oldest obsolete revision.
fn purge(tables: &mut Tables<'_, '_>, limit: usize) -> Result<Outcome, MetadataError> {
    let Some(PurgeRow { revision, after }) = purges(&*tables.tx).next().transpose()? else {
        return Ok(STALE);
    };
    let rows = tables.tx.below(LIFECYCLE_DUE, &hints_prefix(revision), after.as_deref());
    let keys = rows.take(limit).map(|row| row.map(|(key, _)| key.to_vec()));
    let mut keys = keys.collect::<Result<Vec<_>, _>>()?;
    for key in &keys {
        tables.tx.remove(LIFECYCLE_DUE, key);
    }
    if keys.len() < limit {
        tables.remove::<PurgeRow>(&PurgeRow::key(revision));
    } else {
        tables.put(&PurgeRow::key(revision), &PurgeRow { revision, after: keys.pop() });
    }
    Ok(done())
}
