//! One job at a time, each on a thread of its own: a target that hangs holds up nothing else, not
//! even the end of the process.

use std::collections::VecDeque;
use std::io;
use std::panic::AssertUnwindSafe;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use coffer_mgmt_api::{BackupJob, JobState};
use coffer_mgmt_server::BackupRequestError;
use coffer_storage_engine::backup::{BackupError, Progress};
use coffer_types::Timestamp;
use futures::FutureExt;
use futures::future::{AbortHandle, Abortable};

use super::messages::{JobOutcome, ProgressSample, RateMeter};

/// Jobs that are remembered.
const KEPT: usize = 10;

/// The last jobs, the newest first. Only that one can be running. Cheap to clone.
#[derive(Clone, Default)]
pub(super) struct Jobs(Arc<Mutex<VecDeque<Job>>>);

struct Job {
    began: Timestamp,
    title: String,
    progress: Arc<Progress>,
    rate_meter: RateMeter,
    abort: AbortHandle,
    ended: Option<JobOutcome>,
}

impl Job {
    fn shown(&mut self) -> BackupJob {
        let sample = ProgressSample::of(&self.progress);
        let ProgressSample { done, expected, .. } = sample;
        let running = || JobOutcome::new(JobState::Running, self.rate_meter.describe(sample));
        let JobOutcome { state, message } = self.ended.clone().unwrap_or_else(running);
        let canceled = state == JobState::Failed && self.abort.is_aborted();
        BackupJob {
            began: self.began,
            title: self.title.clone(),
            state,
            canceled,
            message,
            done,
            expected,
        }
    }
}

impl Jobs {
    pub(super) fn begin(
        &self,
        title: String,
        now: Timestamp,
        work: impl AsyncFnOnce(&Progress) -> Result<JobOutcome, BackupError> + Send + 'static,
    ) -> Result<BackupJob, BackupRequestError> {
        let mut jobs = self.lock();
        if let Some(Job { title, ended: None, abort, .. }) = jobs.front() {
            let remedy = if abort.is_aborted() {
                "it stops as soon as its target responds; if that hangs, restart the server"
            } else {
                "wait for it to finish, or stop it with `coffer backup cancel`"
            };
            return Err(BackupRequestError::Unavailable(format!(
                "another job is running ({title}): {remedy}"
            )));
        }
        let began =
            jobs.front().map_or(now, |last| now.max(last.began.plus(Duration::from_millis(1))));
        let ((abort, aborted), progress) = (AbortHandle::new_pair(), Arc::<Progress>::default());
        let (all, shared) = (self.clone(), Arc::clone(&progress));
        spawn_thread(async move || {
            let work = AssertUnwindSafe(work(&shared)).catch_unwind();
            let ended =
                Abortable::new(work, aborted).await.unwrap_or(Ok(Err(BackupError::Stopped)));
            let panicked = |_| Err(BackupError::Store("it panicked; see the server's log".into()));
            all.end(ended.unwrap_or_else(panicked));
        })?;
        jobs.truncate(KEPT - 1);
        jobs.push_front(Job {
            began,
            title,
            progress,
            rate_meter: RateMeter::default(),
            abort,
            ended: None,
        });
        Ok(jobs[0].shown())
    }

    fn end(&self, ended: Result<JobOutcome, BackupError>) {
        let job = &mut self.lock()[0];
        let JobOutcome { state, message } =
            ended.unwrap_or_else(|error| JobOutcome::new(JobState::Failed, error.to_string()));
        if state == JobState::Done || job.abort.is_aborted() {
            tracing::info!(job = job.title, "{message}");
        } else {
            tracing::warn!(job = job.title, "{message}");
        }
        job.ended = Some(JobOutcome { state, message });
    }

    /// Asks the running job to stop, and returns its title.
    pub(super) fn cancel(&self) -> Option<String> {
        let jobs = self.lock();
        let running = jobs.front().filter(|job| job.ended.is_none())?;
        running.abort.abort();
        Some(running.title.clone())
    }

    pub(super) fn shown(&self) -> Vec<BackupJob> {
        self.lock().iter_mut().map(Job::shown).collect()
    }

    fn lock(&self) -> MutexGuard<'_, VecDeque<Job>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Runs work that may block. Its connections and timers are those of the server's runtime.
pub(super) fn spawn_thread(
    work: impl AsyncFnOnce() + Send + 'static,
) -> Result<(), BackupRequestError> {
    let runtime = tokio::runtime::Handle::current();
    let thread = std::thread::Builder::new().name("backup".to_owned());
    let refused = |error: io::Error| {
        BackupRequestError::Unavailable(format!("no thread can be started: {error}"))
    };
    thread.spawn(move || runtime.block_on(work())).map(drop).map_err(refused)
}
