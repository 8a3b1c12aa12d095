//! `GET /api/v1/metrics`: S3 requests over time.

use coffer_access::{Server, action};
use coffer_mgmt_api::{ListMetrics, Metrics};

use crate::api::Api;
use crate::failure::Failure;
use crate::route::{Asked, Handled, Reply};

impl Handled for ListMetrics {
    async fn handle(api: &Api, asked: Asked<Self>) -> Result<Reply<Metrics>, Failure> {
        let allowed = asked.may(action::ListMetrics, Server)?;
        let mut metrics = api.process.metrics(&allowed, &asked.what);
        if let Some(cluster) = &api.cluster {
            metrics = cluster.metrics(metrics, asked.what).await;
        }
        Ok(Reply::new(metrics))
    }
}
