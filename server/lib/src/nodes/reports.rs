//! Fetches the overviews, drives and request metrics of the other nodes, and controls their scrubs.
//!
//! A channel carries one [`Query`] and one response. Both are JSON, with the management API's types,
//! whose fields stay compatible between versions.

use std::sync::Arc;
use std::time::Duration;

use coffer_access::{Access, RateUsage};
use coffer_cluster::{ClusterStatus, Node};
use coffer_frontend::observability::process::ServerProcess;
use coffer_mgmt_api::{DriveInfo, ListMetrics, Overview, Scrub, TraceRequests};
use coffer_mgmt_server::{Process, shown_drives, shown_scrub};
use coffer_runtime::SystemClock;
use coffer_storage_engine::jobs::JobSpec;
use coffer_storage_engine::ports::network::{
    Channel, Network, NetworkError, Peer, Service, listener,
};
use coffer_types::{Clock, NodeId};
use futures::future::join_all;
use futures::stream::BoxStream;
use futures::{FutureExt, StreamExt};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::task::JoinHandle;
use tokio::time::timeout;

/// A node that takes longer is left out, so that it cannot stall the console.
const TIMEOUT: Duration = Duration::from_secs(2);
pub(super) const FILLER_MAX: usize = 256 << 10;
const CONCURRENT_QUERIES: usize = 16;

#[derive(Serialize, Deserialize)]
pub(super) enum Query {
    Overview,
    Drives,
    Metrics(ListMetrics),
    /// Not a question: what the sender has admitted under rate limits.
    RateUsage(Vec<RateUsage>),
    Scrub,
    /// The response to these two says whether the node has done it.
    BeginScrub,
    CancelScrub,
    Trace(TraceRequests),
    /// For speed tests. The response is not JSON, but so many bytes, up to [`FILLER_MAX`].
    Filler(usize),
    Jobs,
}

/// The response to [`Query::Overview`].
#[derive(Serialize)]
struct OverviewReport {
    #[serde(flatten)]
    overview: Overview,
    /// A node of release 9a1d7471 drops a report that lacks this list, although it reads `alerts`.
    /// Without it, that node would miss the alerts of upgraded ones during a rolling upgrade.
    needs: [(); 0],
}

/// The response of another node.
pub(super) struct Report<T> {
    pub(super) node: NodeId,
    pub(super) address: String,
    pub(super) is_leader: bool,
    pub(super) body: T,
}

/// Both ends of the service.
pub(super) struct Reports {
    pub(super) node: Node,
    pub(super) access: Arc<Access>,
    network: Arc<dyn Network>,
    server: JoinHandle<()>,
}

impl Reports {
    pub(super) fn start(
        node: Node,
        network: Arc<dyn Network>,
        process: Arc<ServerProcess>,
        access: Arc<Access>,
    ) -> Self {
        let listen = listener(Arc::clone(&network), Service::Reports);
        let (local, local_access) = (node.clone(), Arc::clone(&access));
        let body =
            move || serve(listen(), local.clone(), Arc::clone(&process), Arc::clone(&local_access));
        let spec = JobSpec::every_node("report-listener").event_driven();
        let server = tokio::spawn(node.engine().run_job(spec, body));
        Self { node, access, network, server }
    }

    /// The reports of the other nodes that respond in time.
    pub(super) async fn collect<T: DeserializeOwned>(
        &self,
        status: &ClusterStatus,
        query: &Query,
    ) -> Vec<Report<T>> {
        let mut others: Vec<_> = status.nodes.iter().map(|node| node.id).collect();
        others.retain(|id| *id != status.this_node && self.node.is_up(*id));
        let reports = others.into_iter().map(|id| async move {
            let peer = self.node.peer(id)?;
            let body = timeout(TIMEOUT, self.fetch(&peer, query)).await.ok()?;
            let body = body.inspect_err(|error| tracing::debug!(%error, node = %id, "no report"));
            Some(Report {
                node: id,
                address: peer.address,
                is_leader: status.leader == Some(id),
                body: body.ok()?,
            })
        });
        join_all(reports).await.into_iter().flatten().collect()
    }

    async fn fetch<T: DeserializeOwned>(
        &self,
        peer: &Peer,
        query: &Query,
    ) -> Result<T, NetworkError> {
        receive(&mut self.open(peer, query).await?).await
    }

    /// Sends a query, and returns the channel for its response.
    pub(super) async fn open(&self, peer: &Peer, query: &Query) -> Result<Channel, NetworkError> {
        let mut channel = self.network.open(peer, Service::Reports).await?;
        send(&mut channel, query).await?;
        Ok(channel)
    }
}

impl Drop for Reports {
    fn drop(&mut self) {
        self.server.abort();
    }
}

/// The drives of this node; none if its status cannot be read, which raises its own alert.
pub(super) fn local_drives(node: &Node) -> Vec<DriveInfo> {
    node.engine().status().map(|status| shown_drives(&status).drives).unwrap_or_default()
}

pub(super) fn local_scrub(node: &Node) -> Option<Scrub> {
    Some(shown_scrub(node.engine().scrub().ok()?, node.engine().index_check_percent()))
}

async fn serve(
    channels: BoxStream<'static, Channel>,
    node: Node,
    process: Arc<ServerProcess>,
    access: Arc<Access>,
) {
    let served = |channel| {
        timeout(TIMEOUT, respond(channel, &node, &process, &access)).map(|result| {
            if let Ok(Err(error)) = result {
                tracing::debug!(%error, "cannot send a report");
            }
        })
    };
    channels.for_each_concurrent(CONCURRENT_QUERIES, served).await;
}

async fn respond(
    mut channel: Channel,
    node: &Node,
    process: &ServerProcess,
    access: &Access,
) -> Result<(), NetworkError> {
    match receive(&mut channel).await? {
        Query::Overview => {
            let report = OverviewReport { overview: process.local_overview(), needs: [] };
            send(&mut channel, &report).await
        }
        Query::RateUsage(usage) => {
            access.add_rate_usage(&usage, SystemClock::new().wall());
            send(&mut channel, &()).await
        }
        Query::Scrub => send(&mut channel, &local_scrub(node)).await,
        Query::BeginScrub => send(&mut channel, &node.engine().begin_scrub().is_ok()).await,
        Query::CancelScrub => send(&mut channel, &node.engine().cancel_scrub().is_ok()).await,
        Query::Trace(request) => send(&mut channel, &process.local_trace(&request)).await,
        Query::Filler(len) => channel.sender.send(vec![vec![0; len.min(FILLER_MAX)].into()]).await,
        Query::Jobs => send(&mut channel, &coffer_alerts::jobs::shown(node.engine())).await,
        Query::Drives => send(&mut channel, &local_drives(node)).await,
        Query::Metrics(list) => send(&mut channel, &process.local_metrics(&list)).await,
    }
}

async fn send(channel: &mut Channel, message: &impl Serialize) -> Result<(), NetworkError> {
    let json = serde_json::to_vec(message).expect("the API's types always become JSON");
    channel.sender.send(vec![json.into()]).await
}

async fn receive<T: DeserializeOwned>(channel: &mut Channel) -> Result<T, NetworkError> {
    serde_json::from_slice(&channel.receive_frame().await?).map_err(|_| NetworkError::Malformed)
}
