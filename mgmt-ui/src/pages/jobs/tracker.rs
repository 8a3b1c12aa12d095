//! Starts jobs and follows them to their end, whichever page is open.

use coffer_mgmt_api::{CancelJob, CreateJob, GetJob, Job, JobId, JobKind, JobStatus};
use coffer_types::BucketName;
use leptos::prelude::*;
use leptos::task::spawn_local;

use crate::api::{self, Failed, Question};
use crate::browser;
use crate::live::Pulse;
use crate::session::Session;

/// Polling starts fast, because most jobs are short, and slows down to the second value.
const POLL_MILLIS: (i32, i32) = (50, 1_000);

/// Whether a job has ended after adding delete markers, which [`Tracker::undo`] reverts.
pub(super) fn can_undo(job: &Job) -> bool {
    let is_reversible = job.request.kind == JobKind::Delete && job.request.require_versioning;
    // An interrupted job may have deleted more than it has recorded.
    let has_deleted = job.done > 0 || job.status == JobStatus::Interrupted;
    is_reversible && has_deleted && job.status != JobStatus::Running
}

/// The jobs that were started in this tab.
#[derive(Clone, Copy)]
pub(crate) struct Tracker {
    pub(super) jobs: RwSignal<Vec<Job>>,
    /// Why the last action in the tray failed.
    pub(super) failed: RwSignal<Option<Failed>>,
    pulse: Pulse,
}

impl Tracker {
    /// An empty tracker. It forgets its jobs when the user changes.
    pub(crate) fn new(pulse: Pulse) -> Self {
        let tracker = Self { jobs: RwSignal::new(Vec::new()), failed: RwSignal::new(None), pulse };
        let session = Session::get();
        let user = Memo::new(move |_| session.me.with(|me| me.as_ref().map(|me| me.name.clone())));
        Effect::watch(move || user.get(), move |_, _, _| tracker.clear(), false);
        tracker
    }

    /// Takes the jobs that have succeeded out of the tray, to make room for new ones.
    pub(crate) fn dismiss_succeeded(self) {
        self.jobs.update(|jobs| jobs.retain(|it| it.status != JobStatus::Succeeded));
    }

    /// Starts a job, and shows it in the tray.
    pub(crate) async fn start(self, bucket: BucketName, request: CreateJob) -> Result<(), Failed> {
        // A rejection may mean that the page is out of date, for example about versioning.
        self.follow(api::call(&bucket, &request).await.inspect_err(|_| self.pulse.now())?);
        Ok(())
    }

    /// Restores the objects of a delete job that existed at its start and are deleted now.
    pub(super) async fn undo(self, deletion: Job) -> Result<(), Failed> {
        let request = CreateJob {
            // A job's delete markers are always later than its start.
            as_of: Some(deletion.created_at),
            only_deleted: true,
            ..CreateJob::new(JobKind::Restore, deletion.request.selection)
        };
        let job = api::call(&deletion.bucket, &request).await?;
        self.jobs.update(|jobs| jobs.retain(|it| it.id != deletion.id));
        self.follow(job);
        Ok(())
    }

    pub(super) async fn cancel(self, id: JobId) -> Result<(), Failed> {
        api::call(&id, &CancelJob {}).await?;
        self.pulse.now();
        Ok(())
    }

    /// Empties the tray. Running jobs continue on the server.
    pub(super) fn clear(self) {
        self.jobs.set(Vec::new());
        self.failed.set(None);
    }

    fn follow(self, job: Job) {
        let id = job.id.clone();
        self.jobs.update(|jobs| jobs.push(job));
        spawn_local(async move {
            let mut pause = POLL_MILLIS.0;
            loop {
                browser::sleep(pause).await;
                pause = (pause * 2).min(POLL_MILLIS.1);
                if !self.poll(&id).await {
                    return self.pulse.now();
                }
            }
        });
    }

    /// Updates one job, and returns whether to keep polling it.
    async fn poll(self, id: &JobId) -> bool {
        let response = api::poll(Question::of(id, &GetJob {}), false, None).await;
        let job = response.and_then(|it| api::read::<GetJob>(&it.ok_or(Failed::Away)?.0));
        let is_running = match &job {
            Ok(job) => job.status == JobStatus::Running,
            Err(failed) => matches!(failed.status(), 0 | 429 | 500..),
        };
        let shown = self.jobs.try_update(|jobs| {
            let index = jobs.iter().position(|it| it.id == *id)?;
            match job {
                Ok(job) => jobs[index] = job,
                Err(_) if is_running => {}
                Err(_) => drop(jobs.remove(index)),
            }
            Some(())
        });
        is_running && shown.flatten().is_some()
    }
}
