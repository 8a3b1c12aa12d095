//! `POST /api/v1/buckets/{bucket}/jobs` and `/api/v1/jobs`: starting, watching and canceling jobs.

use std::sync::Arc;

use coffer_control_plane::job::{self, NewJob, ObjectFailure, StartError, Status};
use coffer_mgmt_api::{
    CancelJob, CreateJob, Endpoint, GetJob, Job, JobFailure, JobFailures, JobId, JobKind,
    JobStatus, Jobs, ListJobFailures, ListJobs,
};
use futures::FutureExt;
use hyper::StatusCode;

use super::caller::{bucket_client, delegate};
use crate::api::Api;
use crate::failure::Failure;
use crate::objects::cursor;
use crate::objects::job::{Plan, run};
use crate::route::{ApiRequest, Handled, Reply};

/// The most jobs of a page.
const PAGE: usize = 50;

impl Handled for CreateJob {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Job>, Failure> {
        let (bucket, request) = (api.store.bucket(&asked.at)?, &asked.what);
        let plan =
            Plan::new(&api.jobs, bucket_client(api, &asked, &bucket)?, &bucket, request).await?;
        // A repetition is for the objects that exist by then.
        let stored = Self { counted_at: None, ..request.clone() };
        let new = NewJob {
            creator: plan.client.caller.clone(),
            bucket: Some(plan.client.bucket.clone()),
            resumes: false,
            request: serde_json::to_string(&stored).expect("plain fields always become JSON"),
            description: plan.description(request),
            frees_space: matches!(request.kind, JobKind::Delete | JobKind::DeleteVersions),
        };
        let job = api.jobs.start(new, Box::new(|job| run(plan, job).boxed())).await?;
        shown(&job).map(Reply::new).ok_or_else(not_found)
    }
}

impl Handled for ListJobs {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Jobs>, Failure> {
        let Self { bucket, kind, status, cursor } = &asked.what;
        let before = cursor.as_deref().map(|id| JobId::parse(id).ok_or_else(cursor::invalid));
        let before = before.transpose()?;
        let visible = api.jobs.visible_to(&delegate(api, &asked)?, asked.account()?)?;
        let mut jobs: Vec<_> = visible
            .iter()
            .filter(|job| {
                before.as_ref().is_none_or(|id| JobId::from(job.id()).as_str() < id.as_str())
            })
            .filter(|job| bucket.as_ref().is_none_or(|bucket| job.bucket() == Some(bucket)))
            .filter(|job| status.is_none_or(|it| it == shown_status(job.progress().status)))
            .filter_map(|job| shown(job))
            .filter(|job| kind.is_none_or(|kind| job.request.kind == kind))
            .take(PAGE + 1)
            .collect();
        let next = (jobs.len() > PAGE).then(|| jobs[PAGE - 1].id.to_string());
        jobs.truncate(PAGE);
        Ok(Reply::new(Jobs { jobs, next }))
    }
}

impl Handled for GetJob {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Job>, Failure> {
        shown(&*find(api, &asked)?).map(Reply::new).ok_or_else(not_found)
    }
}

impl Handled for CancelJob {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Job>, Failure> {
        let job = find(api, &asked)?;
        job.bucket().ok_or_else(not_found)?;
        api.jobs.cancel(&job, &delegate(api, &asked)?).await?;
        shown(&job).map(Reply::new).ok_or_else(not_found)
    }
}

impl Handled for ListJobFailures {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<JobFailures>, Failure> {
        let job = find(api, &asked)?;
        let failed = job.progress().failed;
        let failures: Vec<_> = job.failures().into_iter().map(shown_failure).collect();
        Ok(Reply::new(JobFailures { complete: failures.len() as u64 >= failed, failures }))
    }
}

/// The job in the path. One that the caller may not see does not exist.
pub(super) fn find<E: Endpoint<At = JobId>>(
    api: &Api,
    asked: &ApiRequest<E>,
) -> Result<Arc<job::Job>, Failure> {
    let id = u64::from_str_radix(asked.at.as_str(), 16).map_err(|_| not_found())?;
    let visible = api.jobs.visible_to(&delegate(api, asked)?, asked.account()?)?;
    visible.into_iter().find(|job| job.id() == id).ok_or_else(not_found)
}

/// Converts a job to the API's type; `None` for an import, an inventory, or a request of a newer release.
fn shown(job: &job::Job) -> Option<Job> {
    let progress = job.progress();
    let request: CreateJob = serde_json::from_str(job.request()).ok()?;
    Some(Job {
        id: job.id().into(),
        bucket: job.bucket()?.clone(),
        request,
        created_by: job.created_by().to_owned(),
        created_at: job.created_at(),
        finished_at: progress.finished_at,
        status: shown_status(progress.status),
        total: progress.total,
        done: progress.done,
        skipped: progress.skipped,
        skipped_keys: serde_json::from_str(&progress.report).unwrap_or_default(),
        failed: progress.failed,
        bytes: progress.bytes,
        error: progress.error,
        first_failure: job.first_failure().map(shown_failure),
    })
}

fn shown_failure(ObjectFailure { key, version, error }: ObjectFailure) -> JobFailure {
    JobFailure { key, version_id: version, error }
}

pub(super) fn shown_status(status: Status) -> JobStatus {
    match status {
        Status::Running => JobStatus::Running,
        Status::Succeeded => JobStatus::Succeeded,
        Status::Failed => JobStatus::Failed,
        Status::Canceled => JobStatus::Canceled,
        Status::Interrupted => JobStatus::Interrupted,
    }
}

pub(super) fn not_found() -> Failure {
    let detail = "the job does not exist, has expired, or belongs to another user";
    Failure::new(StatusCode::NOT_FOUND, "no-such-job", "Job not found", detail)
}

impl From<StartError> for Failure {
    fn from(error: StartError) -> Self {
        match error {
            StartError::TooManyForUser | StartError::TooMany => {
                let detail = error.to_string();
                Self::new(StatusCode::TOO_MANY_REQUESTS, "too-many-jobs", "Too many jobs", detail)
            }
            StartError::Busy(_) => Self::new(
                StatusCode::CONFLICT,
                "import-running",
                "An import is running",
                error.to_string(),
            ),
            StartError::Stopping => Self::unavailable("the server is shutting down"),
            StartError::Creator(error) => error.into(),
            StartError::Store(error) => error.into(),
        }
    }
}
