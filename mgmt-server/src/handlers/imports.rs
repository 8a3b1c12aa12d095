//! `/api/v1/imports`. Imports are jobs, so the rules for seeing and canceling those apply too.

use coffer_access::{Server, action};
use coffer_control_plane::job::{Job, Status};
use coffer_mgmt_api::{
    CancelImport, GetImport, ImportJob, ImportReport, Imports, JobStatus, ListImports, StartImport,
};
use coffer_transfer::ImportError;

use super::caller::delegate;
use super::jobs::{find, not_found, shown_status};
use crate::api::Api;
use crate::failure::Failure;
use crate::route::{ApiRequest, Handled, Reply};

const LISTED_MAX: usize = 50;

impl Handled for StartImport {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<ImportJob>, Failure> {
        asked.may(action::ImportBuckets, Server)?;
        let job = api.imports.start(delegate(api, &asked)?, asked.what.clone()).await?;
        shown(&job).map(Reply::new)
    }
}

impl Handled for ListImports {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Imports>, Failure> {
        asked.may(action::ImportBuckets, Server)?;
        let visible = api.jobs.visible_to(&delegate(api, &asked)?, asked.account()?)?;
        let mut imports: Vec<_> =
            visible.iter().flat_map(|job| shown(job)).take(LISTED_MAX).collect();
        for import in &mut imports {
            import.report.buckets.clear();
            import.report.repositories.clear();
            import.report.findings.clear();
        }
        Ok(Reply::new(Imports { imports }))
    }
}

impl Handled for GetImport {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<ImportJob>, Failure> {
        asked.may(action::ImportBuckets, Server)?;
        shown(&*find(api, &asked)?).map(Reply::new)
    }
}

impl Handled for CancelImport {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<ImportJob>, Failure> {
        asked.may(action::ImportBuckets, Server)?;
        let job = find(api, &asked)?;
        let import = shown(&job)?;
        if job.progress().status == Status::Interrupted {
            return Err(Failure::unavailable("the import is about to resume: try again"));
        }
        api.jobs.cancel(&job, &delegate(api, &asked)?).await?;
        Ok(Reply::new(import))
    }
}

/// Fails for a job that is not an import.
pub(super) fn shown(job: &Job) -> Result<ImportJob, Failure> {
    let progress = job.progress();
    let resumes = progress.status == Status::Interrupted;
    let status = if resumes { JobStatus::Running } else { shown_status(progress.status) };
    let report: ImportReport = serde_json::from_str(&progress.report).unwrap_or_default();
    let outcome = match status {
        JobStatus::Running | JobStatus::Interrupted => "running",
        JobStatus::Succeeded => "succeeded",
        JobStatus::Failed if report.has_only_warnings() => ImportJob::WARNINGS,
        JobStatus::Failed => "failed",
        JobStatus::Canceled => "canceled",
    };
    let request: StartImport = serde_json::from_str(job.request()).map_err(|_| not_found())?;
    Ok(ImportJob {
        id: job.id().into(),
        request,
        created_by: job.created_by().to_owned(),
        created_at: job.created_at(),
        finished_at: progress.finished_at.filter(|_| !resumes),
        status,
        outcome: outcome.to_owned(),
        error: progress.error,
        report,
        options: (),
    })
}

impl From<ImportError> for Failure {
    fn from(error: ImportError) -> Self {
        match error {
            ImportError::Access(error) => error.into(),
            ImportError::Target(error) => error.into(),
            ImportError::Start(error) => error.into(),
            ImportError::Route(_) | ImportError::WrongKind => {
                Self::invalid_field("target", error.to_string())
            }
            ImportError::InvalidFetch => Self::invalid_field("fetch", error.to_string()),
            ImportError::InvalidOptions(_) => Self::invalid_field("options", error.to_string()),
            ImportError::Finished(_) | ImportError::UnknownPreview => {
                Self::conflict(error.to_string())
            }
            ImportError::TooSlow => Self::invalid_field("bytesPerSecond", error.to_string()),
            other => Self::unavailable(other.to_string()),
        }
    }
}
