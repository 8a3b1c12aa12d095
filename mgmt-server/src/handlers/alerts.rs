//! `/api/v1/alerts` and `/api/v1/background-jobs`.

use std::sync::Arc;
use std::time::Duration;

use coffer_access::{Server, action};
use coffer_alerts::AlertError;
use coffer_mgmt_api::{
    Alerts, BackgroundJobs, Checks, ListAlerts, ListBackgroundJobs, SetAlertSettings, SilenceAlert,
    TestAlerts, UnsilenceAlert,
};
use coffer_storage_engine::jobs;
use coffer_types::TargetName;
use hyper::StatusCode;

use super::overview;
use crate::api::Api;
use crate::failure::Failure;
use crate::revision;
use crate::route::{ApiRequest, Handled, Reply};

/// The shortest time between two lists that nobody has asked for.
const INTERVAL_SECONDS: usize = 5;

/// Makes the list again and again, so that alerts have their true start, and are sent.
pub(crate) async fn keep_current(api: Arc<Api>) {
    loop {
        jobs::step(api.overview()).await;
        // Every node asks every other, so this keeps each at one query a second.
        let nodes = api.cluster.as_ref().map_or(1, |cluster| cluster.members().len());
        let pause = Duration::from_secs(nodes.max(INTERVAL_SECONDS) as u64);
        jobs::pause(api.browser.world.runtime.sleep(pause)).await;
    }
}

impl Handled for ListAlerts {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Alerts>, Failure> {
        let allowed = asked.may(action::GetOverview, Server)?;
        let overview = overview::for_caller(api, &allowed, &asked.visit.sent.client).await;
        let (silences, settings) = (api.alerts.silences()?, api.alerts.settings()?);
        let digest = revision::digest(&settings);
        Ok(Reply::with_revision(digest, Alerts { alerts: overview.alerts, silences, settings }))
    }
}

impl Handled for SetAlertSettings {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Checks>, Failure> {
        let allowed = asked.may(action::ConfigureAlerts, Server)?;
        // A user who chooses the recipients can read the alerts.
        let _reads = asked.may_also(action::GetOverview, Server)?;
        if let Some(name) = asked.what.target.as_deref().and_then(|it| TargetName::parse(it).ok()) {
            let _uses = asked.may_also(action::UseTarget, name)?;
        }
        Ok(Reply::new(api.alerts.configure(&allowed, asked.what).await?))
    }
}

impl Handled for TestAlerts {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Checks>, Failure> {
        let allowed = asked.may(action::ConfigureAlerts, Server)?;
        Ok(Reply::new(api.alerts.test_all(&allowed).await?))
    }
}

impl Handled for SilenceAlert {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<()>, Failure> {
        let allowed = asked.may(action::SilenceAlerts, Server)?;
        // IDs have the names of buckets and targets, which a guess must not confirm.
        let current = match asked.allowed(action::GetOverview, Server) {
            Ok(_) => api.overview().await.alerts,
            Err(_) => Vec::new(),
        };
        api.alerts.silence(&allowed, asked.what, &current).await?;
        Ok(Reply::new(()))
    }
}

impl Handled for UnsilenceAlert {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<()>, Failure> {
        let allowed = asked.may(action::SilenceAlerts, Server)?;
        api.alerts.unsilence(&allowed, asked.what.alert).await?;
        Ok(Reply::new(()))
    }
}

impl Handled for ListBackgroundJobs {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<BackgroundJobs>, Failure> {
        let _allowed = asked.may(action::GetOverview, Server)?;
        let jobs = api.alerts.background_jobs();
        let mut all = match &api.cluster {
            Some(cluster) => cluster.background_jobs(jobs).await,
            None => BackgroundJobs { jobs, missing_nodes: Vec::new() },
        };
        all.jobs.sort_by_cached_key(|job| (job.healthy, job.full_name(), job.node.clone()));
        Ok(Reply::new(all))
    }
}

impl From<AlertError> for Failure {
    fn from(error: AlertError) -> Self {
        let detail = error.to_string();
        match error {
            AlertError::Invalid { field, .. } => Self::invalid_field(field, detail),
            AlertError::NotSilenced(_) | AlertError::KindSilenced { .. } => {
                Self::new(StatusCode::NOT_FOUND, "no-such-silence", "Silence not found", detail)
            }
            AlertError::Target(error) => error.into(),
            AlertError::Store(error) => error.into(),
        }
    }
}
