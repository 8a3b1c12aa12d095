//! The cluster as the management API shows and changes it.

mod explain;
mod links;
mod merge;
mod names;
mod outages;
mod parity;
mod rate_usage;
mod reports;

use std::collections::BTreeMap;
use std::sync::Arc;

use coffer_access::{Access, Authorized, Server, action};
use coffer_cluster::{ChangeError, ClusterStatus, Node, NodeStatus};
use coffer_environment::config::node_address;
use coffer_frontend::observability::process::ServerProcess;
use coffer_mgmt_api::{
    BackgroundJob, BackgroundJobs, ListMetrics, Metrics, NodeDrain, NodeInfo, NodeRole, NodeState,
    Nodes, Overview, ParityChange, SetParity, Speed, StopCheck, Trace, TraceRequests,
};
use coffer_mgmt_server::{ClusterService, NodeChange, NodeChangeError, ScrubCommand, shown_drain};
use coffer_storage_engine::engine::Rebalancing;
use coffer_storage_engine::ports::network::Network;
use coffer_storage_engine::replica::Role;
use coffer_types::NodeId;
use futures::future::BoxFuture;

use self::reports::{Query, Report, Reports, local_drives, local_scrub};

/// The rate of smaller moves is mostly their fixed cost.
const RATE_SAMPLE_MIN: u128 = 8 << 20;

/// Connects the management API to this node and its peers.
pub(crate) struct ClusterAdmin {
    node: Node,
    reports: Arc<Reports>,
    outages: outages::Outages,
}

impl ClusterAdmin {
    /// Also serves this node's reports to its peers, until the result is dropped.
    pub(crate) fn start(
        node: Node,
        network: Arc<dyn Network>,
        process: Arc<ServerProcess>,
        access: Arc<Access>,
    ) -> Arc<dyn ClusterService> {
        let reports = Arc::new(Reports::start(node.clone(), network, process, access));
        tokio::spawn(rate_usage::share(Arc::downgrade(&reports)));
        let outages = outages::observe(Arc::downgrade(&reports));
        Arc::new(Self { node, reports, outages })
    }

    async fn readmit(&self, id: &str, address: &str) -> Result<NodeId, ChangeError> {
        let advice = "name the node by its id, which it prints when it is started";
        let id = id.parse().map_err(|_| ChangeError::Impossible(advice.to_owned()))?;
        let address =
            node_address(address).map_err(|error| ChangeError::Impossible(error.to_string()))?;
        self.node.readmit(id, address).await.map(|()| id)
    }
}

impl ClusterService for ClusterAdmin {
    fn nodes(
        &self,
        _: &Authorized<action::GetOverview, Server>,
        details: bool,
    ) -> BoxFuture<'_, Nodes> {
        Box::pin(async move {
            let status = self.node.status();
            let warnings = explain::problems(&status, &self.node.engine().rebalancing());
            let older = status.nodes.iter().filter(|node| self.node.runs_older_version(node.id));
            let older_version_on: Vec<_> = older.map(|node| node.address.clone()).collect();
            let advice = explain::advice(&self.node, &older_version_on);
            let mut drives = BTreeMap::new();
            let mut scrubs = BTreeMap::new();
            if details {
                drives.insert(status.this_node, local_drives(&self.node));
                scrubs.insert(status.this_node, local_scrub(&self.node));
                let (of_drives, of_scrubs) = tokio::join!(
                    self.reports.collect(&status, &Query::Drives),
                    self.reports.collect(&status, &Query::Scrub)
                );
                drives.extend(of_drives.into_iter().map(|report| (report.node, report.body)));
                scrubs.extend(of_scrubs.into_iter().map(|report| (report.node, report.body)));
            }
            let nodes = status.nodes.into_iter().map(|node| NodeInfo {
                drives: drives.remove(&node.id).unwrap_or_default(),
                clock_offset_millis: node.clock_offset_ms.filter(|_| details),
                offline_since: (node.state == coffer_cluster::NodeState::Away)
                    .then(|| self.outages.borrow().get(&node.id).copied())
                    .flatten(),
                scrub: scrubs.remove(&node.id).flatten(),
                stop: details
                    .then(|| StopCheck::unless(node.stop_blocker.map(|it| it.to_string()))),
                ..node_info(node)
            });
            Nodes {
                cluster: Some(status.cluster.to_string()),
                epoch: status.epoch,
                this_node: status.this_node.to_string(),
                leader: status.leader.map(|leader| leader.to_string()),
                healthy: status.healthy,
                tolerates: status.tolerates,
                tolerates_zone: status.tolerates_zone,
                advice,
                older_version_on,
                nodes: nodes.collect(),
                warnings,
            }
        })
    }

    fn change<'a>(
        &'a self,
        change: NodeChange<'a>,
        node: &'a str,
    ) -> BoxFuture<'a, Result<NodeId, NodeChangeError>> {
        Box::pin(async move {
            let members = self.node.status().nodes;
            let node = names::advertised(&members, node).await.unwrap_or(node);
            let result = match change {
                NodeChange::CheckDrain(_) => {
                    self.node.preview_drain(node).map(|preview| preview.node)
                }
                NodeChange::Drain(_) => self.node.drain(node).await,
                NodeChange::CancelDrain(_) => self.node.cancel_drain(node).await,
                NodeChange::Remove(_) => self.node.remove(node).await,
                NodeChange::RemoveAcceptingLoss(_) => self.node.remove_accepting_loss(node).await,
                NodeChange::Readmit(_, address) => self.readmit(node, address).await,
            };
            result.map_err(|error| change_error(&error))
        })
    }

    fn set_parity(
        &self,
        _: &Authorized<action::SetParity, Server>,
        request: SetParity,
    ) -> BoxFuture<'_, Result<ParityChange, NodeChangeError>> {
        Box::pin(async move {
            parity::set(&self.node, request).await.map_err(|error| change_error(&error))
        })
    }

    fn scrub_others(
        &self,
        command: ScrubCommand<'_>,
    ) -> BoxFuture<'_, Result<(), NodeChangeError>> {
        let query = match command {
            ScrubCommand::Begin(_) => Query::BeginScrub,
            ScrubCommand::Cancel(_) => Query::CancelScrub,
        };
        Box::pin(async move {
            let status = self.node.status();
            let reports = self.reports.collect::<bool>(&status, &query).await;
            let has_confirmed =
                |id| id == status.this_node || reports.iter().any(|it| it.node == id && it.body);
            match status.nodes.iter().find(|it| self.node.is_up(it.id) && !has_confirmed(it.id)) {
                None => Ok(()),
                Some(NodeStatus { address, .. }) => Err(NodeChangeError::Unavailable(format!(
                    "the node {address} did not confirm: try again or, if it runs an older \
                     version, upgrade all nodes or use `coffer scrub --this-node` on each"
                ))),
            }
        })
    }

    fn estimate_drain(&self, node: NodeId) -> NodeDrain {
        let engine = self.node.engine();
        let drain = engine.estimate_node_drain(node);
        NodeDrain {
            id: node.to_string(),
            effect: shown_drain(drain.effect),
            bytes_to_write: drain.to_write,
            seconds: seconds_to_write(drain.to_write, &engine.rebalancing()),
        }
    }

    fn members(&self) -> Vec<NodeId> {
        self.node.status().nodes.iter().map(|node| node.id).collect()
    }

    fn address(&self) -> Option<String> {
        self.node.peer(self.node.id()).map(|peer| peer.address)
    }

    fn add_to_overview<'a>(&'a self, overview: &'a mut Overview) -> BoxFuture<'a, Vec<String>> {
        Box::pin(async move {
            let status = self.node.status();
            let reports = self.reports.collect(&status, &Query::Overview).await;
            let missing = missing_nodes(&status, &reports);
            let address = self.address().unwrap_or_else(|| status.this_node.to_string());
            let alerts = explain::alerts(&self.node, &status, &address, &missing);
            let is_leader = status.leader == Some(status.this_node);
            merge::add_overviews(overview, address, is_leader, reports);
            merge::add_cluster_alerts(overview, status.healthy, alerts);
            missing
        })
    }

    fn background_jobs(&self, mut jobs: Vec<BackgroundJob>) -> BoxFuture<'_, BackgroundJobs> {
        Box::pin(async move {
            let status = self.node.status();
            let reports = self.reports.collect::<Vec<BackgroundJob>>(&status, &Query::Jobs).await;
            let missing_nodes = missing_nodes(&status, &reports);
            for job in &mut jobs {
                job.node = self.address();
            }
            for Report { address, body, .. } in reports {
                let on_node = |job| BackgroundJob { node: Some(address.clone()), ..job };
                jobs.extend(body.into_iter().map(on_node));
            }
            BackgroundJobs { jobs, missing_nodes }
        })
    }

    fn metrics(&self, mut local: Metrics, mut list: ListMetrics) -> BoxFuture<'_, Metrics> {
        Box::pin(async move {
            let mut status = self.node.status();
            local.nodes = status.nodes.iter().map(|node| node.address.clone()).collect();
            local.nodes.sort_unstable();
            local.nodes.dedup();
            if let Some(wanted) = list.node.take() {
                status.nodes.retain(|node| node.address == wanted);
                if self.address() != Some(wanted) {
                    local.periods.clear();
                }
            }
            let range = list.range;
            let reports = self.reports.collect(&status, &Query::Metrics(list)).await;
            local.missing_nodes = missing_nodes(&status, &reports);
            merge::sum_metrics(local, reports.into_iter().map(|report| report.body), range)
        })
    }

    fn trace(&self, local: Trace, request: TraceRequests) -> BoxFuture<'_, Trace> {
        Box::pin(async move {
            let status = self.node.status();
            // A node with too many watchers responds with null, and so counts as missing.
            let reports = self.reports.collect(&status, &Query::Trace(request)).await;
            let mut total =
                Trace { missing_nodes: missing_nodes(&status, &reports), ..Trace::default() };
            merge::add_trace(&mut total, local, &self.address().unwrap_or_default());
            for report in reports {
                merge::add_trace(&mut total, report.body, &report.address);
            }
            total.requests.sort_by_key(|request| request.time);
            total
        })
    }

    fn measure_links(&self) -> BoxFuture<'_, Vec<Speed>> {
        Box::pin(links::measure_all(&self.reports))
    }
}

/// The addresses of the other nodes that have sent no report.
fn missing_nodes<T>(status: &ClusterStatus, reports: &[Report<T>]) -> Vec<String> {
    let has_reported = |id| id == status.this_node || reports.iter().any(|it| it.node == id);
    status.nodes.iter().filter(|it| !has_reported(it.id)).map(|it| it.address.clone()).collect()
}

fn change_error(error: &ChangeError) -> NodeChangeError {
    match error {
        ChangeError::UnknownNode(_) => NodeChangeError::UnknownNode(error.to_string()),
        ChangeError::Unavailable(_) => NodeChangeError::Unavailable(error.to_string()),
        _ => NodeChangeError::Rejected(error.to_string()),
    }
}

/// At the rate of the running pass and the last ones.
fn seconds_to_write(bytes: u64, rebalancing: &Rebalancing) -> Option<u64> {
    let passes = || rebalancing.history.iter().map(|pass| pass.progress).chain(rebalancing.moving);
    let done: u128 = passes().map(|pass| u128::from(pass.done)).sum();
    let millis: u128 = passes().map(|pass| pass.elapsed.as_millis()).sum();
    if done < RATE_SAMPLE_MIN {
        return None;
    }
    (u128::from(bytes) * millis / done).div_ceil(1_000).try_into().ok()
}

fn node_info(node: NodeStatus) -> NodeInfo {
    NodeInfo {
        id: node.id.to_string(),
        address: Some(node.address),
        role: match node.role {
            Role::Voter => NodeRole::Voter,
            Role::Learner => NodeRole::Learner,
        },
        state: match node.state {
            coffer_cluster::NodeState::Joining => NodeState::Joining,
            coffer_cluster::NodeState::Up => NodeState::Up,
            coffer_cluster::NodeState::Draining => NodeState::Draining,
            coffer_cluster::NodeState::Away => NodeState::Away,
        },
        offline_since: None,
        version: node.version,
        applied: node.applied,
        stored: node.stored,
        drives: Vec::new(),
        clock_offset_millis: None,
        zone: node.zone,
        scrub: None,
        stop: None,
    }
}
