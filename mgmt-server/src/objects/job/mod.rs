//! Runs a job: counts its selection, then processes it in batches.
//!
//! Invariant: an object that was touched is always counted, also when the job is canceled, so
//! `total - done - skipped - failed` objects are untouched.

mod cutoff;
mod dates;
mod plan;
mod step;

use std::sync::{Arc, Mutex, OnceLock, PoisonError};

use coffer_access::{giving_way, one_by_one};
use coffer_control_plane::job::{DelegateError, Job, ObjectFailure, Outcome};
use coffer_storage_engine::object::ObjectError;
use futures::StreamExt;

pub(crate) use self::cutoff::Cutoff;
use self::dates::Dates;
use self::plan::Operation;
pub(crate) use self::plan::Plan;
use self::step::Step;
use super::client::OperationError;
use super::lister::{Found, Row};
use super::selection::{Walk, WalkCursor};

/// How many rows are listed before they are processed.
const BATCH: usize = 512;
/// Enough concurrent commits to share flushes, few enough to leave room for other requests.
const CONCURRENCY: usize = 64;
/// Copies of larger objects hold buffers and saturate the drives, so fewer of them run at once.
const SMALL_COPY_MAX: u64 = 256 << 10;
const LARGE_COPY_CONCURRENCY: usize = 2;
/// How many skipped keys a job names.
const SKIPPED_KEYS_MAX: usize = 10;

/// Runs a job. Returns whether it reached the end of its selection.
pub(crate) async fn run(plan: Plan, job: Arc<Job>) -> Result<bool, String> {
    let runner = Runner { plan, job, fatal: OnceLock::new(), skipped: Mutex::default() };
    let is_complete = runner.run().await.map_err(|error| error.to_string())?;
    runner.fatal.into_inner().map_or(Ok(is_complete), Err)
}

struct Runner {
    plan: Plan,
    job: Arc<Job>,
    /// An error that every further object would run into as well.
    fatal: OnceLock<String>,
    /// The first keys that were skipped.
    skipped: Mutex<Vec<String>>,
}

impl Runner {
    async fn run(&self) -> Result<bool, OperationError> {
        let (mut walk, mut total) = (self.walk(), 0);
        let mut dates = Dates::new(self.plan.counted_at.unwrap_or(self.job.created_at()));
        while let Some(row) = walk.next(&self.plan.client).await? {
            if self.should_stop() {
                return Ok(false);
            }
            if let Row::Object(found) = row {
                total += 1;
                dates.observe(found.modified, self.plan.client.caller.time());
            }
        }
        self.job.set_total(total);

        let (mut walk, mut deferred) = (self.walk(), None::<Found>);
        while !self.should_stop() {
            let (mut batch, is_last) = self.next_batch(&mut walk).await?;
            let mut latest = Vec::new();
            if matches!(self.plan.operation, Operation::DeleteVersions) {
                // The latest version of a key goes last. Otherwise an older one would become
                // current, and stay so if the job is canceled.
                let open_key = batch.last().filter(|_| !is_last).map(|found| found.key.clone());
                // A listing repeats a key if the null version that it stopped at is gone.
                batch.retain(|found| Some(found) != deferred.as_ref());
                latest.extend(deferred.take());
                latest.extend(batch.extract_if(.., |found| found.is_latest));
                deferred = latest.pop_if(|found| Some(&found.key) == open_key.as_ref());
            }
            self.process_all(batch, dates).await;
            self.process_all(latest, dates).await;
            if is_last {
                return Ok(!self.should_stop());
            }
        }
        Ok(false)
    }

    fn walk(&self) -> Walk {
        Walk::new(Arc::clone(&self.plan.selected), WalkCursor::default())
    }

    /// The objects among the next rows, and whether the walk has ended.
    async fn next_batch(&self, walk: &mut Walk) -> Result<(Vec<Found>, bool), OperationError> {
        let mut batch = Vec::new();
        while batch.len() < BATCH && !self.should_stop() {
            match walk.next(&self.plan.client).await? {
                Some(Row::Object(found)) => batch.push(found),
                Some(_) => {}
                None => return Ok((batch, true)),
            }
        }
        Ok((batch, false))
    }

    async fn process_all(&self, batch: Vec<Found>, dates: Dates) {
        let copies = !matches!(self.plan.operation, Operation::Delete | Operation::DeleteVersions);
        let (large, small): (Vec<_>, Vec<_>) =
            batch.into_iter().partition(|found| copies && found.size > SMALL_COPY_MAX);
        for (objects, concurrency) in [(small, CONCURRENCY), (large, LARGE_COPY_CONCURRENCY)] {
            let steps: Vec<_> =
                objects.into_iter().map(|found| self.process(found, dates)).collect();
            giving_way(one_by_one(steps).buffer_unordered(concurrency)).collect::<()>().await;
        }
    }

    async fn process(&self, found: Found, dates: Dates) {
        if self.should_stop() {
            return;
        }
        let step = Step { plan: &self.plan, job: &self.job, found: &found, dates };
        // Boxed, because a whole batch of these futures exists before any of them runs.
        match Box::pin(step.run()).await {
            Ok(Outcome::Skipped) => self.record_skipped(&found),
            Ok(outcome) => self.job.record(outcome),
            Err(OperationError::Stopped) => {}
            Err(error) if is_fatal(&error) => {
                self.fatal.get_or_init(|| error.to_string());
            }
            Err(error) => self.job.record(Outcome::Failed(ObjectFailure {
                key: found.key.as_str().to_owned(),
                version: found.version.map(|version| version.to_string()),
                error: error.to_string(),
            })),
        }
    }

    fn record_skipped(&self, found: &Found) {
        let mut keys = self.skipped.lock().unwrap_or_else(PoisonError::into_inner);
        // A restore is expected to skip the objects that are already as they were.
        let is_expected = matches!(self.plan.operation, Operation::Restore { .. });
        if !is_expected && keys.len() < SKIPPED_KEYS_MAX {
            keys.push(found.key.as_str().to_owned());
            self.job
                .set_report(&serde_json::to_string(&*keys).expect("strings always become JSON"));
        }
        self.job.record(Outcome::Skipped);
    }

    fn should_stop(&self) -> bool {
        self.job.should_stop() || self.fatal.get().is_some()
    }
}

fn is_fatal(error: &OperationError) -> bool {
    matches!(
        error,
        OperationError::Access(DelegateError::Revoked)
            | OperationError::VersioningSuspended
            | OperationError::Object(ObjectError::NoSuchBucket(_) | ObjectError::Metadata(_))
    )
}
