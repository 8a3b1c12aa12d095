//! One job at a time, each on a thread of its own: a target that hangs holds up nothing else, not
//! even the end of the process.

use std::collections::VecDeque;
use std::io;
use std::panic::AssertUnwindSafe;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use coffer_mgmt_api::{BackupJob, JobState};
use coffer_mgmt_server::BackupRefusal;
use coffer_storage_engine::backup::{BackupError, Progress};
use coffer_types::Timestamp;
use futures::FutureExt;
use futures::future::{AbortHandle, Abortable};

use super::messages::{Ended, Pace};

/// Jobs that are remembered.
const KEPT: usize = 10;

/// The last jobs, the newest first. Only that one can be running. Cheap to clone.
#[derive(Clone, Default)]
pub(super) struct Jobs(Arc<Mutex<VecDeque<Job>>>);

struct Job {
    began: Timestamp,
    title: String,
    progress: Arc<Progress>,
    pace: Pace,
    abort: AbortHandle,
    ended: Option<Ended>,
}

impl Job {
    fn shown(&mut self) -> BackupJob {
        let (_, done, expected) = self.progress.read();
        let running = || (JobState::Running, self.pace.tell(self.progress.read()));
        let (state, message) = self.ended.clone().unwrap_or_else(running);
        BackupJob { began: self.began, title: self.title.clone(), state, message, done, expected }
    }
}

impl Jobs {
    pub(super) fn begin(
        &self,
        title: String,
        now: Timestamp,
        work: impl AsyncFnOnce(&Progress) -> Result<Ended, BackupError> + Send + 'static,
    ) -> Result<BackupJob, BackupRefusal> {
        let mut jobs = self.lock();
        if let Some(Job { title, ended: None, abort, .. }) = jobs.front() {
            let way_out = if abort.is_aborted() {
                "it stops as soon as its target answers; if that hangs, restart the server"
            } else {
                "wait for its end, or stop it with `coffer backup cancel`"
            };
            return Err(BackupRefusal::NotNow(format!(
                "another job is running ({title}): {way_out}"
            )));
        }
        let began =
            jobs.front().map_or(now, |last| now.max(last.began.plus(Duration::from_millis(1))));
        let ((abort, aborted), progress) = (AbortHandle::new_pair(), Arc::<Progress>::default());
        let (all, shared) = (self.clone(), Arc::clone(&progress));
        apart(async move || {
            let work = AssertUnwindSafe(work(&shared)).catch_unwind();
            let ended =
                Abortable::new(work, aborted).await.unwrap_or(Ok(Err(BackupError::Stopped)));
            let panicked = |_| Err(BackupError::Store("it panicked; see the server's log".into()));
            all.end(ended.unwrap_or_else(panicked));
        })?;
        jobs.truncate(KEPT - 1);
        jobs.push_front(Job { began, title, progress, pace: Pace::default(), abort, ended: None });
        Ok(jobs[0].shown())
    }

    fn end(&self, ended: Result<Ended, BackupError>) {
        let job = &mut self.lock()[0];
        let (state, message) = ended.unwrap_or_else(|error| (JobState::Failed, error.to_string()));
        if state == JobState::Done || job.abort.is_aborted() {
            tracing::info!(job = job.title, "{message}");
        } else {
            tracing::warn!(job = job.title, "{message}");
        }
        job.ended = Some((state, message));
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
pub(super) fn apart(work: impl AsyncFnOnce() + Send + 'static) -> Result<(), BackupRefusal> {
    let runtime = tokio::runtime::Handle::current();
    let thread = std::thread::Builder::new().name("backup".to_owned());
    let refused =
        |error: io::Error| BackupRefusal::NotNow(format!("no thread can be started: {error}"));
    thread.spawn(move || runtime.block_on(work())).map(drop).map_err(refused)
}
