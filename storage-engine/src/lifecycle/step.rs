//! One step of the job in one bucket: at most one command, which changes a bounded number of rows.

use std::time::Duration;

use coffer_types::{AccountId, BucketId, BucketName, GroupId};

use super::batch::{Batch, Evaluation, HintCursor};
use super::rules::OpenBucket;
use crate::format::command_header::LogTimes;
use crate::metadata::MetadataError;
use crate::metadata::command::{Command, Outcome};
use crate::metadata::command::{ExpiryBatch, LifecycleCommand, LifecycleOutcome, Scan};
use crate::metadata::lifecycle::{PackedRules, Source, StateRow};
use crate::model::{ClockHistory, ClockJump};
use crate::planted::PlantedBug;
use crate::store::Store;
use crate::store::resident::Residents;

/// A batch evaluates this many times fewer versions than a step of a sweep changes rows. Each
/// removal changes about eight.
const ROWS_PER_VERSION: usize = 4;

/// A bucket with rules.
pub(super) struct RuledBucket {
    pub(super) id: BucketId,
    pub(super) group: GroupId,
    pub(super) name: BucketName,
    pub(super) owner: AccountId,
}

/// What the job remembers about a bucket between steps. Losing it only repeats some reading.
#[derive(Debug, Default)]
pub(super) struct Memory {
    revision: u64,
    hints: HintCursor,
    scanning: Option<Evaluation>,
    /// Hints and the scan take turns, so that neither waits for the other to end.
    is_turn_of_scan: bool,
    /// The setback of the clock after which the keys were scanned again.
    rescanned_after: Option<ClockJump>,
}

/// What a step has decided.
enum Plan {
    Propose(LifecycleCommand),
    Wait(Duration),
}

/// Takes a step. Returns how long the bucket needs no other; zero if there is more to do.
pub(super) async fn step(
    store: &Store,
    bucket: &RuledBucket,
    memory: &mut Memory,
) -> Result<Duration, MetadataError> {
    let command = match plan(store, bucket, memory)? {
        Plan::Propose(command) => command,
        Plan::Wait(duration) => return Ok(duration),
    };
    let locked = match &command {
        LifecycleCommand::Expire(batch) => {
            batch.keys.iter().filter_map(|verdict| verdict.schedule).map(|it| it.locked).sum()
        }
        _ => 0,
    };
    match store.propose(bucket.group, Command::Lifecycle(command)).await? {
        Outcome::Lifecycle(LifecycleOutcome::Done(removed)) => {
            let mut counters = store.lifecycle().counters();
            counters.removed.add(removed);
            counters.locked += locked;
        }
        // The cursors have passed keys whose verdicts were not applied.
        _ => *memory = Memory::default(),
    }
    Ok(Duration::ZERO)
}

fn plan(store: &Store, ruled: &RuledBucket, memory: &mut Memory) -> Result<Plan, MetadataError> {
    let Some(bucket) = OpenBucket::read(store, ruled.id, ruled.group)? else {
        return Ok(Plan::Wait(Duration::MAX));
    };
    let Some(state) = bucket.view.row::<StateRow>(&StateRow::key(bucket.id))? else {
        return Ok(Plan::Wait(Duration::MAX));
    };
    let packed = PackedRules::read(&bucket.view, bucket.id)?;
    let rules = packed.open()?;
    let context = store.lifecycle().context(&ruled.name, ruled.owner);
    if !rules.has_context(&context) {
        return Ok(Plan::Propose(LifecycleCommand::SetContext { bucket: bucket.id, context }));
    }
    let LogTimes { clock, log } = super::now(store);
    if state.clock.observe(clock, log) != state.clock {
        return Ok(Plan::Propose(LifecycleCommand::ObserveClock { bucket: bucket.id }));
    }
    let is_planted = store.limits().planted.is(PlantedBug::ExpiryByClockAlone);
    let history = if is_planted { ClockHistory::new(&[], clock) } else { store.clock_history() };
    let date = if is_planted { clock } else { state.clock.date(clock, log) };
    let date = date.min(history.confirmed());
    if memory.revision != state.revision {
        *memory = Memory { revision: state.revision, ..Memory::default() };
    }
    // Most buckets belong to no other service, and need not list the prefixes of all that do.
    let residents =
        if context.protected.is_empty() { Residents::default() } else { store.residents()? };
    let batch = Batch {
        bucket: &bucket,
        rules: &rules,
        residents,
        revision: state.revision,
        now: LogTimes { clock: date, log },
        clock: &history,
        budget: rules.step_len((store.limits().sweep_rows as usize).div_ceil(ROWS_PER_VERSION)),
        verdicts: Vec::new(),
    };
    fill(batch, state.scan, memory, store.refuse_if_full().is_err())
}

fn fill(
    mut batch: Batch<'_>,
    scan: Scan,
    memory: &mut Memory,
    is_full: bool,
) -> Result<Plan, MetadataError> {
    let (date, setback) = (batch.now.clock, batch.clock.recent_setback());
    let scan = match scan {
        // If the clock was ahead, it has left hints for dates that are far too late.
        Scan::Done if setback.is_some() && setback != memory.rescanned_after => {
            (memory.rescanned_after, memory.is_turn_of_scan) = (setback, false);
            Scan::NEW
        }
        Scan::Repeat(latest) if !is_full || latest <= date => Scan::NEW,
        other => other,
    };
    let is_scanning = matches!(scan, Scan::Running { .. });
    memory.is_turn_of_scan = is_scanning && !memory.is_turn_of_scan;
    let scan = match scan {
        Scan::Running { after, has_gaps } if memory.is_turn_of_scan => {
            Some(batch.add_scanned(after, has_gaps, &mut memory.scanning, is_full)?)
        }
        _ => {
            let next = batch.add_hinted(&mut memory.hints)?;
            if batch.verdicts.is_empty() {
                // Writes leave hints without telling the job, nearly all for the start of a day.
                let tomorrow = batch.rules.day.next(date);
                let until =
                    if is_scanning { date } else { next.map_or(tomorrow, |it| it.min(tomorrow)) };
                return Ok(Plan::Wait(until.since(date)));
            }
            None
        }
    };
    let (bucket, revision, keys) = (batch.bucket.id, batch.revision, batch.verdicts);
    Ok(Plan::Propose(LifecycleCommand::Expire(ExpiryBatch { bucket, revision, date, keys, scan })))
}
